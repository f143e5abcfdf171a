/* Leases of another server, many in a request.
 *
 *   known here as they are -> counted, no log entry
 *   the others             -> one command -> taken, or refused each for its own reason
 *
 * An import is thousands of leases: the events hear of it once, when no more have come for a
 * moment.
 */
#include "node/manage/admin/server/admin_impl.h"

#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define IMPORT_QUIET_MS 1500

struct admin_import {
	struct admin_pending *pending;   /* ours */
	Pxe__LeaseImport *leases;        /* ours: those that were not known */
	size_t count;                    /* of them */
	uint32_t index[RULE_IMPORT_MAX]; /* of each in the request */
	uint32_t known;
};

static void free_import(struct admin_import *import)
{
	if (import->pending != NULL)
		admin_pending_free(import->pending);
	pxe__lease_import__free_unpacked(import->leases, NULL);
	free(import);
}

/* ---- the event */

static void post(struct admin *admin)
{
	struct admin_imported *imported = &admin->imported;

	events_printf(admin->config.events, PXE__EVENT_KIND__EVENT_CONFIG_CHANGED, 0,
		"%zu lease%s imported from another server, %s (revision %" PRIu64 ")",
		imported->taken, imported->taken == 1 ? "" : "s", imported->who,
		model_revision(admin_model(admin)));
	imported->taken = 0;
}

void admin_import_close(struct admin *admin)
{
	if (admin->imported.taken > 0)
		post(admin);
}

void admin_import_tick(struct admin *admin, uint64_t now_ms)
{
	if (admin->imported.taken > 0 && now_ms - admin->imported.newest_ms >= IMPORT_QUIET_MS)
		post(admin);
}

void admin_import_count(struct admin *admin, const struct admin_client *client, size_t taken)
{
	struct admin_imported *imported = &admin->imported;
	char who[ADMIN_USER_BYTES + 8];

	if (taken == 0)
		return;
	admin_asker(admin, client, who, sizeof who);
	if (imported->taken > 0 && strcmp(imported->who, who) != 0)
		post(admin);
	snprintf(imported->who, sizeof imported->who, "%s", who);
	imported->taken += taken;
	imported->newest_ms = uv_now(admin->config.loop);
}

/* ---- the answer */

/* Those that are not taken over, and why. */
struct refusals {
	size_t count;
	Pxe__LeaseRefused refused[RULE_IMPORT_MAX], *list[RULE_IMPORT_MAX];
	char why[RULE_IMPORT_MAX][sizeof((struct model_result *)NULL)->detail];
};

/* index: of the lease in the request. */
static void refuse(struct refusals *refusals, uint32_t index, const struct model_result *judged)
{
	size_t i = refusals->count++;

	snprintf(refusals->why[i], sizeof refusals->why[i], "%s",
		judged->detail[0] != '\0'
			? judged->detail
			: "it was refused, but the cause no longer applies; run the import again");
	pxe__lease_refused__init(&refusals->refused[i]);
	refusals->refused[i].index = index;
	refusals->refused[i].why = refusals->why[i];
	refusals->refused[i].verdict = judged->verdict;
	refusals->list[i] = &refusals->refused[i];
}

/* refusals: NULL: none. */
static void reply_done(const struct admin_client *client, uint64_t revision, uint32_t known,
	struct refusals *refusals)
{
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;

	done.revision = revision;
	done.known = known;
	if (refusals != NULL) {
		done.n_refused = refusals->count;
		done.refused = refusals->list;
	}
	admin_reply_body(client, &done.base);
}

static void answer(const struct admin_import *import, const struct model_result *result)
{
	struct admin *admin = import->pending->admin;
	struct refusals *refusals = mem_calloc(1, sizeof *refusals);

	/* Why a lease was refused is asked of the state again: the outcome says only which. */
	for (size_t i = 0; i < import->count; i++) {
		struct model_result judged;
		if (!model_import_refused(result, i))
			continue;
		model_import_judge(admin_model(admin), import->leases->leases[i], &judged);
		refuse(refusals, import->index[i], &judged);
	}
	reply_done(&import->pending->client, result->revision, import->known, refusals);
	if (refusals->count > 0 && !import->leases->have_ended)
		log_info("refused to import %zu of %zu leases; the first: %s", refusals->count,
			import->count, refusals->why[0]);
	if (!import->leases->have_ended)
		admin_import_count(
			admin, &import->pending->client, import->count - refusals->count);
	free(refusals);
}

static void on_applied(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_import *import = ctx;
	struct admin *admin = import->pending->admin;

	if (admin != NULL && outcome != REPLICA_APPLIED)
		admin_reply_unproposed(&import->pending->client, outcome);
	else if (admin != NULL && result->verdict != PXE__VERDICT__VERDICT_OK)
		admin_reply_as(&import->pending->client, admin_status_of_verdict(result->verdict),
			(struct diag_advice){.code = result->refusal.code}, "%s", result->detail);
	else if (admin != NULL)
		answer(import, result);
	free_import(import);
}

/* ---- the request */

/* Those that are not known, as a copy: the request's memory goes with it. */
static struct admin_import *import_new(const struct admin *admin, const Pxe__LeaseImport *request)
{
	const struct model *model = admin_model(admin);
	/* Otherwise a lease that has ended since may seem to be there. */
	bool may_skip = admin_is_current(admin);
	struct admin_import *import = mem_calloc(1, sizeof *import);
	Pxe__LeaseImport news = PXE__LEASE_IMPORT__INIT;
	Pxe__Lease *list[RULE_IMPORT_MAX];

	for (size_t i = 0; i < request->n_leases; i++) {
		if (may_skip && model_import_is_known(model, request->leases[i])) {
			import->known++;
			continue;
		}
		import->index[news.n_leases] = (uint32_t)i;
		list[news.n_leases++] = request->leases[i];
	}
	news.leases = list;
	news.have_ended = request->have_ended;
	import->leases = msg_copy(&news.base);
	import->count = news.n_leases;
	return import;
}

bool admin_import_is_known(
	struct admin *admin, const struct admin_client *client, const Pxe__LeaseImport *request)
{
	if (request->lease == NULL || !admin_is_current(admin) ||
		!model_import_is_known(admin_model(admin), request->lease))
		return false;
	reply_done(client, model_revision(admin_model(admin)), 1, NULL);
	return true;
}

void admin_on_import(
	struct admin *admin, const struct admin_client *client, const Pxe__LeaseImport *request)
{
	char text[ADMIN_TEXT_BYTES];

	if (request->lease != NULL || request->n_leases > RULE_IMPORT_MAX) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"a request must contain one lease, or a list of 1 to %d", RULE_IMPORT_MAX);
		return;
	}
	struct admin_import *import = import_new(admin, request);
	if (import->count == 0)
		reply_done(client, model_revision(admin_model(admin)), import->known, NULL);
	else
		import->pending = admin_pending_new(client, ADMIN_PENDING_CHANGE);
	if (import->pending == NULL) {
		free_import(import);
		return;
	}
	Pxe__Command command = msg_command(&import->leases->base);

	snprintf(text, sizeof text, "%zu %sleases imported from another server", import->count,
		request->have_ended ? "ended " : "");
	admin_audit(admin, client, text, &command, &import->pending->asked);
	if (!admin_try_propose(client, &command, on_applied, import))
		free_import(import);
}

void admin_on_lease_judge(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__LeaseImport *query = request->lease_judge;
	const struct model *model = admin_model(admin);
	struct refusals *refusals;
	uint32_t known = 0;

	if (query->n_leases > RULE_IMPORT_MAX) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"a request must contain a list of 1 to %d leases", RULE_IMPORT_MAX);
		return;
	}
	refusals = mem_calloc(1, sizeof *refusals);
	for (size_t i = 0; i < query->n_leases; i++) {
		struct model_result judged;
		if (model_import_is_known(model, query->leases[i])) {
			known++;
			continue;
		}
		model_import_judge(model, query->leases[i], &judged);
		if (judged.verdict != PXE__VERDICT__VERDICT_OK)
			refuse(refusals, (uint32_t)i, &judged);
	}
	reply_done(client, model_revision(model), known, refusals);
	free(refusals);
}
