/* What an operator should look after, one line each, with what to do. */
#include "node/admin/admin_authority.h"
#include "node/admin/admin_status_impl.h"
#include "node/admin/admin_uuid.h"

#include "node/cert/cert.h"
#include "node/vault/vault.h"
#include "node/webhook/hook_service.h"
#include "proto/base/text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define STATUS_DISK_LOW    (512ull * 1000 * 1000)
#define STATUS_REPAIRED_MS (24ull * 3600 * 1000) /* so long a repaired state is told */

__attribute__((format(printf, 2, 0))) static char *add_line(
	struct status *status, const char *format, va_list args)
{
	size_t i = status->message.n_warnings++;

	vsnprintf(status->warnings[i], sizeof status->warnings[i], format, args);
	status->warning_list[i] = status->warnings[i];
	return status->warnings[i];
}

void admin_status_warn(struct status *status, const char *format, ...)
{
	va_list args;

	if (status->message.n_warnings - status->message.n_problems == STATUS_WARNINGS_MAX)
		return;
	va_start(args, format);
	add_line(status, format, args);
	va_end(args);
}

void admin_status_problem(struct status *status, const char *kind, const char *format, ...)
{
	size_t i = status->message.n_problems;
	va_list args;

	if (i == STATUS_PROBLEMS_MAX)
		return;
	pxe__problem__init(&status->problems[i]);
	status->problems[i].kind = (char *)(uintptr_t)kind;
	va_start(args, format);
	status->problems[i].text = add_line(status, format, args);
	va_end(args);
	status->problem_list[i] = &status->problems[i];
	status->message.n_problems++;
}

static uint64_t counter_of(const struct status *status, const char *name)
{
	for (size_t i = 0; i < status->message.n_counters; i++)
		if (strcmp(status->counters[i].name, name) == 0)
			return status->counters[i].value;
	return 0;
}

/* Of the node that answers: its counters are here. */
void admin_status_warn_of_http(struct status *status)
{
	if (counter_of(status, "http_short_active") > 0) {
		admin_status_warn(status,
			"HTTP on %s: places for connections run short, %" PRIu64
			" are open: the longest idle are closed; its log names who has most",
			status->message.node, counter_of(status, "http_connections_active"));
	}
}

static bool is_short_of_room(const struct replica_view *view, uint64_t id)
{
	for (unsigned i = 0; i < view->member_count; i++)
		if (view->member[i].id == id)
			return view->member[i].live && view->member[i].status.short_of_room;
	return false;
}

/* What it knows of the others is old, and nothing to look after. */
bool admin_status_is_out(const struct status *status)
{
	return admin_is_removed(status->admin) || status->view.left_behind;
}

/* Alone, leaving, draining: what the node does, and what is to be done about it. */
static void warn_of_state(struct status *status, const Pxe__NodeStatus *node)
{
	char text[ADMIN_TEXT_BYTES];

	if (node->isolated && strcmp(node->state, "isolated") == 0) {
		admin_status_warn(status, "%.390s",
			admin_reserve_text(status->admin, node, text, sizeof text));
	} else if (status->view.has_quorum && strcmp(node->state, "down") == 0 &&
		   node->reserve_held > 0) {
		admin_status_warn(status,
			"%s is down and holds %" PRIu32
			" addresses in its fallback pool, which other nodes cannot lease. To free "
			"them, start it, or if it is permanently off: pxectl node remove %s --force",
			node->name, node->reserve_held, node->name);
	} else if (node->journal > 0) {
		admin_status_warn(status, "%" PRIu32 " leases that %s gave alone are being merged",
			node->journal, node->name);
	}
	if (strcmp(node->state, "removing") == 0 && !node->forced) {
		admin_status_warn(status,
			"%s leaves: %" PRIu32 " addresses and %" PRIu32
			" leases are to be handed back first",
			node->name, node->reserve_held, node->journal);
	} else if (node->draining) {
		admin_status_warn(status, "%s is draining; to end that: pxectl node undrain %s",
			node->name, node->name);
	}
}

static void warn_of_silence(struct status *status, const Pxe__NodeStatus *node)
{
	char age[TEXT_DURATION_BYTES];

	if (node->silent_ms == UINT64_MAX) {
		admin_status_warn(status,
			"node %s has not been heard from since this node started; to see why, run "
			"there: sudo pxectl doctor",
			node->name);
		return;
	}
	text_duration_short(admin_whole_seconds(node->silent_ms), age);
	if (node->ended[0] != '\0') {
		admin_status_warn(status, "node %s ended %s ago: %s", node->name, age, node->ended);
	} else {
		admin_status_warn(status,
			"node %s has been silent for %s; to see why, run there: sudo pxectl doctor",
			node->name, age);
	}
}

static void warn_of_nodes(struct status *status)
{
	char size[TEXT_SIZE_BYTES];

	if (admin_status_is_out(status))
		return;
	for (size_t i = 0; i < status->message.n_nodes; i++) {
		const Pxe__NodeStatus *node = &status->nodes[i];
		bool named = !status->view.has_quorum && strcmp(node->raft_role, "learner") != 0;

		/* The line about the quorum names who is silent, not why. */
		if (strcmp(node->state, "down") == 0 && (!named || node->ended[0] != '\0'))
			warn_of_silence(status, node);
		warn_of_state(status, node);
		if (is_short_of_room(&status->view, node->id)) {
			admin_status_warn(status,
				"the disk of node %s is nearly full; once it is full, the "
				"node stops: free space there",
				node->name);
		} else if (node->disk_full) {
			admin_status_warn(status, "the disk of node %s is full; free space there",
				node->name);
		} else if (node->free_bytes > 0 && node->free_bytes < STATUS_DISK_LOW) {
			admin_status_warn(status,
				"node %s has little disk left: %s; free space there", node->name,
				text_size_format(node->free_bytes, size));
		}
	}
	if (status->view.refusing) {
		admin_status_warn(status,
			"no space: the disks of a majority are nearly full; new leases and changes "
			"are refused until there is room");
	}
}

/* A fault that mended itself is worth a look, too. */
static void warn_of_differences(struct status *status)
{
	uint64_t now_ms = status->message.cluster_ms;
	char age[TEXT_DURATION_BYTES];

	for (size_t i = 0; i < status->message.n_nodes && !admin_status_is_out(status); i++) {
		const Pxe__NodeStatus *node = &status->nodes[i];
		bool lately =
			node->repaired_ms != 0 && now_ms < node->repaired_ms + STATUS_REPAIRED_MS;
		uint64_t ago_ms = now_ms > node->repaired_ms ? now_ms - node->repaired_ms : 0;

		if (!node->differs && !lately)
			continue;
		text_duration_short(admin_whole_seconds(ago_ms), age);
		if (node->differs && lately) {
			admin_status_warn(status,
				"the state of %s differs again, %s after it took the others': it "
				"serves nothing; its memory or disk may be faulty: pxectl node "
				"remove %s --force, check them, join it anew",
				node->name, age, node->name);
		} else if (node->differs) {
			admin_status_warn(status,
				"the state of %s differs from the others': it is taking theirs",
				node->name);
		} else {
			admin_status_warn(status,
				"the state of %s differed from the others' %s ago; it took theirs "
				"and serves; if that comes again, check its memory and disk",
				node->name, age);
		}
	}
}

/* Disks that went back in time. */
static void warn_of_disks(struct status *status)
{
	const struct replica_view *view = &status->view;

	for (unsigned i = 0; i < view->member_count && !admin_status_is_out(status); i++) {
		const struct replica_member_view *node = &view->member[i];
		const Pxe__Member *known = model_member(admin_model(status->admin), node->id);

		if (known == NULL || !node->live || node->status.owed == 0)
			continue;
		if (node->status.owed == UINT64_MAX) {
			admin_status_warn(status,
				"%s has changes that the others have lost with a disk: "
				"it serves nothing more; pxectl node remove %s --force, "
				"wipe it, join it anew",
				known->name, known->name);
		} else {
			admin_status_warn(status,
				"the disk of %s has gone back in time: it serves nothing and has "
				"no vote until the others have given it the rest%s",
				known->name,
				view->has_quorum
					? ""
					: ". Start those that are down; only if they are lost for "
					  "good: pxectl cluster recover");
		}
	}
}

static void warn_of_voters(struct status *status)
{
	unsigned voters = status->message.voters;

	if (!status->view.has_quorum || admin_status_is_out(status))
		return; /* too late for that advice */
	if (voters == 2) {
		admin_status_warn(status,
			"2 voters: losing one stops changes (leases already granted keep working); "
			"add a third, a witness is enough: pxectl cluster token create --witness");
	} else if (voters > 2 && voters % 2 == 0) {
		admin_status_warn(status,
			"%u voters survive as many failures as %u; add one or remove one", voters,
			voters - 1);
	}
}

static void warn_of_conflicts(struct status *status)
{
	if (status->message.merge_conflicts > 0) {
		admin_status_warn(status,
			"%" PRIu64
			" addresses were leased twice while nodes were apart; this must not "
			"happen: keep the logs of all nodes and report it",
			status->message.merge_conflicts);
	}
}

static void warn_of_secrets(struct status *status)
{
	struct vault *vault = status->admin->config.vault;
	const char *names[4];
	size_t found = vault == NULL ? 0 : vault_lost(vault, names, 4), count = found, used = 0;
	char text[4 * (MODEL_SECRET_NAME_MAX + 2)] = "";

	if (found > 0 && vault_is_lost(vault, CERT_SECRET))
		count--; /* the leader sees to it (node/api/api.c) */
	for (size_t i = 0, told = 0; i < found && i < 4 && told < 3; i++)
		if (strcmp(names[i], CERT_SECRET) != 0)
			used += (size_t)snprintf(text + used, sizeof text - used, "%s%s",
				told++ == 0 ? "" : ", ", names[i]);
	if (count > 0) {
		admin_status_warn(status,
			"%zu secret%s came from a backup, which has no key for them; set them "
			"again: %.200s%s",
			count, count == 1 ? "" : "s", text, count > 3 ? ", ..." : "");
	}
}

/* Who does not come by until the first of them ends may know the cluster no more. */
static void warn_of_api_key(struct status *status)
{
	const Pxe__ApiKeys *keys = model_api_keys(admin_model(status->admin));
	uint64_t now_ms = status->message.cluster_ms, until_ms = UINT64_MAX;
	char left[TEXT_DURATION_BYTES];

	for (size_t i = 0; keys != NULL && i < keys->n_old; i++)
		if (keys->old[i]->until_ms > now_ms && keys->old[i]->until_ms < until_ms)
			until_ms = keys->old[i]->until_ms;
	if (until_ms == UINT64_MAX)
		return;
	admin_status_warn(status,
		"the API key was changed%s; the old one is good for %s more: use pxectl once until "
		"then on each machine that has a context",
		keys->by_removal ? " as a node was removed" : "",
		text_duration_short(admin_whole_seconds(until_ms - now_ms), left));
}

/* The leader tells the others. */
static void warn_of_dns(struct status *status)
{
	for (unsigned i = 0; i < status->view.member_count; i++) {
		const struct replica_member_view *node = &status->view.member[i];
		if (node->id == status->view.leader && node->status.dns_trouble) {
			status->message.dns_trouble = true;
			admin_status_warn(status,
				"names of machines are missing from DNS; which, and what to "
				"do: pxectl dns status");
		}
	}
}

static void warn_of_hooks(struct status *status)
{
	struct hook_service *hooks = status->admin->config.hooks;
	const char *trouble = hooks != NULL ? hook_service_trouble(hooks) : "";

	if (trouble[0] != '\0')
		admin_status_warn(status, "%s", trouble);
}

void admin_status_warn_of_settings(struct status *status, const Pxe__Settings *settings)
{
	const struct model *model = admin_model(status->admin);
	char text[ADMIN_TEXT_BYTES];

	if (admin_is_removed(status->admin)) {
		admin_status_warn(status, "%s", ADMIN_REMOVED);
	} else if (status->view.left_behind) {
		admin_status_warn(status, "%s", ADMIN_LEFT_BEHIND);
	} else if (settings == NULL) {
		admin_status_warn(status,
			"this node has no state yet: it waits for the other nodes to send it");
	}
	if (settings == NULL)
		return;
	if (!admin_status_is_out(status) && !status->view.has_quorum) {
		admin_quorum_line(&status->view, model, text, sizeof text);
		admin_status_warn(status, "%.390s", text);
		admin_quorum_advice(&status->view, model, text, sizeof text);
		admin_status_warn(status, "%.390s", text);
	}
	warn_of_conflicts(status);
	warn_of_secrets(status);
	warn_of_api_key(status);
	warn_of_dns(status);
	warn_of_hooks(status);
	if (toggle_is_on(settings->api, DEFAULT_API) &&
		admin_authority_check_addresses(status->admin, text))
		admin_status_warn(status, "%.390s", text);
	if (settings->dhcp == PXE__DHCP_MODE__DHCP_OFF) {
		admin_status_warn(status,
			"DHCP is off: no machine is answered; to change that: pxectl cluster set "
			"dhcp=on, or dhcp=proxy beside another server");
	}
}

static void warn_of_uuid(void *status, const char *text)
{
	admin_status_warn(status, "%.390s", text);
}

void admin_status_warn_of_nodes(struct status *status)
{
	warn_of_nodes(status);
	warn_of_differences(status);
	warn_of_disks(status);
	warn_of_voters(status);
	admin_uuid_each(admin_model(status->admin), warn_of_uuid, status);
}
