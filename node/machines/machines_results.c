#include "node/machines/machines_results.h"

#include "node/log/log.h"
#include "node/machines/machines_change.h"
#include "node/machines/machines_end.h"
#include "node/machines/machines_inventory.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENDS_MAX       4096   /* that wait for a quorum */
#define END_KEEP_MS    600000 /* how long they wait */
#define PROPOSE_END_MS 5000
/* After the quorum has returned, queued results are replicated within this time. */
#define RESULTS_DUE_MS (PROPOSE_END_MS + 2 * MACHINES_PACE_MS)

/* While it is proposed, only its outcome frees it, which may come after machines_results_fini(). */
struct machines_result {
	struct machines_results *results; /* NULL: closed */
	LIST_ENTRY(machines_result) link;
	bool is_proposed;
	char host[64], text[256];
	Pxe__BootEndKind kind;
	uint64_t arrived_ms;  /* cluster time */
	uint64_t deadline_ms; /* by the loop's clock */
	uint64_t armed_ms;    /* with `mac`, identifies the boot if its host is renamed */
	uint8_t mac[16];
	size_t mac_bytes;
	bool has_ticket; /* the log accepts it only for the boot that `armed_ms` and `boot` name */
	char boot[24];
	struct machines_change change;
};

static const struct model *model_of(const struct machines_results *results)
{
	return replica_model(results->config->replica);
}

static bool is_ending(
	const struct machines_results *results, const char *host, Pxe__BootEndKind kind)
{
	for (const struct machines_result *entry = LIST_FIRST(&results->queue); entry != NULL;
		entry = LIST_NEXT(entry, link))
		if (entry->kind == kind && strcmp(entry->host, host) == 0)
			return true;
	return false;
}

static void watch_quorum(struct machines_results *results)
{
	struct replica_view view;

	replica_get_view(results->config->replica, &view);
	if (!view.has_quorum)
		results->no_quorum_ms = uv_now(results->config->loop);
}

static void drop_end(struct machines_result *entry)
{
	LIST_REMOVE(entry, link);
	entry->results->count--;
	free(entry);
}

/* Returns true, and updates the entry, if the host was renamed while its report waited. */
static bool follow_rename(struct machines_result *entry)
{
	const struct model *model = model_of(entry->results);
	const Pxe__Host *host = entry->mac_bytes > 0
					? model_host_of_mac(model, entry->mac, entry->mac_bytes)
					: NULL;
	const Pxe__Once *once = host != NULL ? model_once(model, host->name) : NULL;

	if (once == NULL || once->armed_ms != entry->armed_ms ||
		strcmp(once->host, entry->host) == 0)
		return false;
	snprintf(entry->host, sizeof entry->host, "%s", once->host);
	return true;
}

static void on_ended(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct machines_result *entry = ctx;

	if (entry->results == NULL) {
		free(entry);
	} else if (outcome == REPLICA_APPLIED &&
		   (result->verdict == PXE__VERDICT__VERDICT_OK || !follow_rename(entry))) {
		if (result->verdict == PXE__VERDICT__VERDICT_OK)
			machines_change_report(&entry->change, entry->results->config, entry->host);
		drop_end(entry);
	} else {
		entry->is_proposed = false; /* the next tick retries it */
	}
}

static void propose_end(struct machines_result *entry)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.host = entry->host;
	end.kind = entry->kind;
	end.text = entry->text;
	end.arrived_ms = entry->arrived_ms;
	if (entry->has_ticket) {
		end.armed_ms = entry->armed_ms;
		end.boot = entry->boot;
	}
	command.op_case = PXE__COMMAND__OP_BOOT_END;
	command.boot_end = &end;
	machines_change_begin(&entry->change, entry->results->config, entry->host);
	entry->is_proposed = true;
	if (replica_propose(entry->results->config->replica, &command, PROPOSE_END_MS, on_ended,
		    entry) != REPLICA_APPLIED)
		entry->is_proposed = false;
}

/* How long a message waits for a quorum. An installer does not repeat its result, and a machine
 * whose result was lost would be installed again. */
static uint64_t keep_ms_of(const Pxe__Once *once, Pxe__BootEndKind kind)
{
	if (kind == PXE__BOOT_END_KIND__BOOT_END_PROGRESS)
		return 0;
	return once->installation ? UINT64_C(1000) * RULE_TIME_LIMIT_MAX_S : END_KEEP_MS;
}

static void queue_end(struct machines_results *results, const Pxe__Once *once,
	Pxe__BootEndKind kind, const char *text)
{
	bool is_result = kind == PXE__BOOT_END_KIND__BOOT_END_OK ||
			 kind == PXE__BOOT_END_KIND__BOOT_END_FAILED;
	const Pxe__Host *host = model_host(model_of(results), once->host);
	struct machines_result *entry;

	/* The other kinds are repeated or dispensable, so they leave room for results. */
	if (results->count >= (is_result ? ENDS_MAX : ENDS_MAX / 8))
		return;
	if (kind == PXE__BOOT_END_KIND__BOOT_END_SILENT && is_ending(results, once->host, kind))
		return;
	entry = mem_calloc(1, sizeof *entry);
	entry->results = results;
	snprintf(entry->host, sizeof entry->host, "%s", once->host);
	snprintf(entry->text, sizeof entry->text, "%s", text);
	if (host != NULL && host->n_mac > 0 && host->mac[0].len <= sizeof entry->mac) {
		entry->mac_bytes = host->mac[0].len;
		memcpy(entry->mac, host->mac[0].data, entry->mac_bytes);
	}
	entry->armed_ms = once->armed_ms;
	entry->has_ticket = once->secrets;
	snprintf(entry->boot, sizeof entry->boot, "%s", once->boot);
	entry->kind = kind;
	entry->arrived_ms = replica_now_ms(results->config->replica);
	entry->deadline_ms = uv_now(results->config->loop) + keep_ms_of(once, kind);
	LIST_INSERT_HEAD(&results->queue, entry, link);
	results->count++;
	propose_end(entry);
}

void machines_results_on_event(
	struct machines_results *results, const struct event *event, const Pxe__Host *host)
{
	const Pxe__Once *once = model_once(model_of(results), host->name);
	struct boot_ticket ticket = event->ticket;
	Pxe__Once named = PXE__ONCE__INIT;
	Pxe__BootEndKind kind;
	char text[256];

	/* This node may lag behind the boot that a ticket names, so the log decides. */
	if (ticket.armed_ms != 0 && !machines_end_knows(once, &ticket)) {
		named.host = host->name;
		named.state = PXE__ONCE_STATE__ONCE_CLAIMED;
		named.installation = named.secrets = true;
		named.armed_ms = ticket.armed_ms;
		named.boot = ticket.boot;
		once = &named;
	}
	kind = machines_end_of(
		once, event, replica_now_ms(results->config->replica), text, sizeof text);
	if (kind != PXE__BOOT_END_KIND__BOOT_END_NONE)
		queue_end(results, once, kind, text);
}

/* Every node proposes this, because the leader may be a witness. The first proposal counts. */
static bool end_if_overdue(void *ctx, const void *once)
{
	struct machines_results *results = ctx;

	if (model_once_is_overdue(once, replica_now_ms(results->config->replica)))
		queue_end(results, once, PXE__BOOT_END_KIND__BOOT_END_SILENT, "");
	return true;
}

static void retry_ends(struct machines_results *results)
{
	struct machines_result *next;

	for (struct machines_result *entry = LIST_FIRST(&results->queue); entry != NULL;
		entry = next) {
		next = LIST_NEXT(entry, link);
		if (entry->is_proposed)
			continue;
		if (uv_now(results->config->loop) < entry->deadline_ms) {
			propose_end(entry);
			continue;
		}
		if (entry->kind != PXE__BOOT_END_KIND__BOOT_END_PROGRESS)
			log_warn("cannot record the boot result of %s: no quorum", entry->host);
		drop_end(entry);
	}
}

void machines_results_tick(struct machines_results *results)
{
	watch_quorum(results);
	retry_ends(results);
	model_each(model_of(results), PXE__OBJECT_KIND__OBJECT_ONCE, end_if_overdue, results);
}

bool machines_results_may_be_pending(struct machines_results *results, const char *host)
{
	watch_quorum(results);
	return uv_now(results->config->loop) < results->no_quorum_ms + RESULTS_DUE_MS ||
	       is_ending(results, host, PXE__BOOT_END_KIND__BOOT_END_OK) ||
	       is_ending(results, host, PXE__BOOT_END_KIND__BOOT_END_FAILED);
}

void machines_results_init(struct machines_results *results, const struct machines_config *config)
{
	*results =
		(struct machines_results){.config = config, .no_quorum_ms = uv_now(config->loop)};
}

void machines_results_fini(struct machines_results *results)
{
	struct machines_result *next;

	for (struct machines_result *entry = LIST_FIRST(&results->queue); entry != NULL;
		entry = next) {
		next = LIST_NEXT(entry, link);
		if (entry->is_proposed)
			entry->results = NULL;
		else
			free(entry);
	}
	LIST_INIT(&results->queue);
	results->count = 0;
}
