/* store/migrate/migrate_tail.c: applies the commands of an old program under the rules of STATE_LEVEL_MIN. Pure. */
#include "store/migrate/migrate_impl.h"

#include "store/model/update/once.h"
#include "store/model/update/rollout.h"

#include <stdio.h>

#define OP(name)      PXE__COMMAND__OP_##name
#define VERDICT(name) PXE__VERDICT__VERDICT_##name
#define END(name)     PXE__BOOT_END_KIND__BOOT_END_##name
/* Asker.who in the audit log. No key can have this name. */
#define CONVERSION       "data conversion"
#define REFUSED_SHOWN_MS (UINT64_C(7) * 24 * 3600 * 1000)

/* ---- translation */

static void shift_revision(const struct migrate_tail *tail, uint64_t *if_revision)
{
	if (*if_revision != 0)
		*if_revision += tail->revision_shift;
}

static void translate_set(const struct migrate_tail *tail, Pxe__ChangeSet *set)
{
	shift_revision(tail, &set->if_revision);
	for (size_t i = 0; i < set->n_parts; i++)
		if (set->parts[i]->change_case == PXE__CHANGE_SET__PART__CHANGE_PUT)
			shift_revision(tail, &set->parts[i]->put->if_revision);
		else if (set->parts[i]->change_case == PXE__CHANGE_SET__PART__CHANGE_REMOVE)
			shift_revision(tail, &set->parts[i]->remove->if_revision);
}

/* Up to format 4, a report has no token. It belongs to the newest try, unless it arrived before that. */
static void add_token(const struct model *model, Pxe__BootEnd *end)
{
	const Pxe__Host *host = model_once_host(model, end->mac, end->host);
	const Pxe__OnceTry last =
		once_last_try(host != NULL ? model_once(model, host->name) : NULL);

	if (end->arrived_ms != 0 && end->arrived_ms < last.claimed_ms)
		return;
	end->once_ms = last.armed_ms;
	end->attempt = last.number;
}

/* An Agree of format 7 names the pair, whose servers may extend leases alone from then on, and confirms
 * the proposed time up to which leases have ended. The leader drops a former member later. */
static void agree_as_pair(struct apply *a, const Pxe__Agree *agree)
{
	struct agreement *agreement = &a->model->agreement;
	bool is_frozen = false;

	for (unsigned i = 0; i < agreement->count; i++)
		is_frozen = is_frozen || agreement->member[i].until_ms > a->now_ms;
	if (agree->agreed_ms == agreement->proposed_ms && !is_frozen)
		agreement->agreed_ms = agree->agreed_ms;
	if (agree->proposes)
		agreement->proposed_ms = a->now_ms;
	if (agreement->count == 0)
		agreement->agreed_ms = agreement->proposed_ms = a->now_ms;
	for (size_t i = 0; i < agree->n_pair; i++)
		agreement_add(agreement, agree->pair[i], a->now_ms);
	mutate_put_clock(a);
}

/* Up to format 7, an ended lease leaves no record. The tail may give its address to another client. */
static void forget_leases(struct apply *a, uint64_t until_ms)
{
	struct lease_record *record;

	while ((record = lease_table_first(&a->model->leases)) != NULL &&
		record->free_at_ms <= until_ms)
		mutate_remove_lease(a, record);
}

/* Returns false for a command that must not be applied. */
static bool translate(struct apply *a, struct migrate_tail *tail, Pxe__Command *command)
{
	const Pxe__Command__OpCase op = command->op_case;
	const bool is_pair = tail->format == 7 && a->model->agreement.count > 0;

	if (op == OP(LEVEL_RAISE) && command->level_raise->level > tail->format) {
		tail->format = command->level_raise->level;
		tail->revision_shift--;
	}
	if (op == OP(PUT))
		shift_revision(tail, &command->put->if_revision);
	if (op == OP(REMOVE))
		shift_revision(tail, &command->remove->if_revision);
	if (op == OP(CHANGE_SET))
		translate_set(tail, command->change_set);
	if (op == OP(BOOT_END) && tail->format <= 4)
		add_token(a->model, command->boot_end);
	if (is_pair || (op == OP(SWEEP) && tail->format <= 7))
		forget_leases(a, is_pair ? a->model->agreement.agreed_ms : a->now_ms);
	if (op == OP(AGREE) && tail->format <= 7) {
		agree_as_pair(a, command->agree);
		return false;
	}
	return op != OP(LEVEL_RAISE) && !(op == OP(SWEEP) && is_pair);
}

/* ---- refusals */

static void pause_rollout(struct apply *a, const Pxe__Rollout *stored)
{
	if (stored == NULL || !rollout_is_open(stored))
		return;
	Pxe__Rollout rollout = *stored;

	rollout_stop(a, &rollout, ROLLOUT_STOP(RECOVERY));
	rollout_put(a, &rollout);
}

/* The host whose installation the command concerns, if that is open or still to come; otherwise NULL. */
static const Pxe__Host *pending_host(const struct model *model, const Pxe__Command *command)
{
	const Pxe__Command__OpCase op = command->op_case;
	const ProtobufCBinaryData no_mac = {0, NULL};
	const Pxe__Host *host = NULL;

	if (op == OP(BOOT_CLAIM))
		host = model_once_host(model, no_mac, command->boot_claim->host);
	if (op == OP(BOOT_PERMIT))
		host = model_once_host(
			model, command->boot_permit->mac, command->boot_permit->host);
	if (op == OP(BOOT_END) &&
		(command->boot_end->kind == END(OK) || command->boot_end->kind == END(FAILED)))
		host = model_once_host(model, command->boot_end->mac, command->boot_end->host);
	if (op == OP(BOOT_ONCE))
		host = model_once_host(model, no_mac, command->boot_once->host);
	if (host == NULL || once_is_open(model_once(model, host->name)))
		return host;
	/* A host that has failed in a rollout may well repeat its report. */
	const Pxe__Rollout *rollout = op == OP(BOOT_END) ? model_rollout_awaiting(model, host->name)
							 : model_rollout_holding(model, host->name);

	return rollout != NULL ? host : NULL;
}

/* Format 7 begins a try when an installer from another medium fetches its answers. The current rules do
 * not, so they would refuse the token of its report. */
static bool misses_try(const struct apply *a, const struct migrate_tail *tail, const char *host)
{
	const Pxe__Once *once = model_once(a->model, host);

	if (tail->format != 7 || a->command->op_case != OP(BOOT_CLAIM) ||
		!a->command->boot_claim->by_installer || !once_is_open(once))
		return false;
	return !once_is_under_way(once) ||
	       (once_last_try(once).by_answers &&
		       a->now_ms >= internal_after(once->claimed_ms, ONCE_SAME_BOOT_MS));
}

/* The old program may have accepted the command, so the host may be installed. Nothing may arm it again. */
static void stop_host(struct apply *a, const char *host)
{
	const Pxe__Once *once = model_once(a->model, host);
	const uint64_t rollout = once != NULL ? once->rollout : 0;

	(void)once_stop(a, once, ONCE_STOP(RECOVERY), NULL);
	rollout_follow(a, false);
	pause_rollout(a, model_rollout(a->model, rollout));
	pause_rollout(a, model_rollout_awaiting(a->model, host));
	rollout_withdraw(a, host, ROLLOUT_CAUSE(CANCELLED),
		"may have been installed before the data was converted");
	rollout_follow(a, false);
}

/* After a refusal, the state no longer shows whether the old program has started this rollout. */
static bool may_start_unasked(const Pxe__Command *command, const struct migrate_tail *tail)
{
	return tail->refused_count > 0 &&
	       (command->op_case == OP(ROLLOUT_ADD) ||
		       (command->op_case == OP(ROLLOUT_CHANGE) &&
			       command->rollout_change->action ==
				       PXE__ROLLOUT_ACTION__ROLLOUT_ACTION_RESUME));
}

/* Has no rule for this refusal changed, so that the old program has given it too? */
static bool is_ordinary(const struct apply *a, const struct migrate_tail *tail)
{
	const Pxe__Command *command = a->command;
	const Pxe__Verdict verdict = a->result->verdict;

	if (a->result->was_known || verdict == VERDICT(DUPLICATE) || verdict == VERDICT(STALE))
		return true;
	if (command->op_case == OP(BOOT_END))
		return verdict == DENIED; /* it lacks its ticket */
	if (command->op_case == OP(BOOT_CLAIM)) {
		const Pxe__Once *once = model_once(a->model, command->boot_claim->host);

		/* It has found no try left. */
		return once_last_try(once).end == TRY_END(RESTART) && once->ended_ms == a->now_ms;
	}
	/* An earlier refusal may be the reason why an object is missing, or is still there. */
	return command->request_id.len != 0 && tail->refused_count == 0 &&
	       (verdict == NOT_FOUND || verdict == VERDICT(EXISTS));
}

/* `host` is the one that was stopped, or NULL. */
static void record_refusal(struct apply *a, struct migrate_tail *tail, const Pxe__Host *host)
{
	const Pxe__Command *command = a->command;
	const ProtobufCFieldDescriptor *op = protobuf_c_message_descriptor_get_field(
		&pxe__command__descriptor, command->op_case);
	const char *name = command->asker != NULL ? command->asker->what
			   : op != NULL           ? op->name
						  : "";
	char who[] = CONVERSION, what[2 * MODEL_ASKED_MAX] = "refused further commands";
	Pxe__Asker asker = PXE__ASKER__INIT;

	if (++tail->refused_count <= MIGRATE_REFUSED_MAX)
		snprintf(what, sizeof what, "refused '%.60s'%s%.63s: %s", name,
			host != NULL ? " and stopped host " : "", host != NULL ? host->name : "",
			a->result->detail);
	asker.who = who;
	asker.what = what;
	if (tail->refused_count <= MIGRATE_REFUSED_MAX + 1)
		dedup_audit(a, &asker);
}

size_t migrate_refused(
	const struct model *model, uint64_t now_ms, const char *ret_texts[MIGRATE_REFUSED_MAX + 1])
{
	const Pxe__RequestOutcome *entry;
	size_t count = 0;

	for (size_t i = 0; (entry = model_request_newest(model, i)) != NULL &&
			   now_ms < internal_after(entry->at_ms, REFUSED_SHOWN_MS) &&
			   count <= MIGRATE_REFUSED_MAX;
		i++)
		if (entry->asker != NULL && strcmp(entry->asker->who, CONVERSION) == 0)
			ret_texts[count++] = entry->asker->what;
	return count;
}

/* ---- entries */

static void apply_command(struct apply *a, struct migrate_tail *tail)
{
	const Pxe__Host *pending = pending_host(a->model, a->command);
	uint64_t revision = a->model->revision;

	if (may_start_unasked(a->command, tail)) {
		(void)internal_refuse(a, CONFLICT, "an earlier command was refused");
		record_refusal(a, tail, NULL);
		return;
	}
	model_apply(a->model, a->command, a->sink, a->result);
	if (a->model->revision != revision) {
		revision = a->model->revision;
		migrate_hold_installers(a, tail->format);
		tail->revision_shift += a->model->revision - revision;
	}
	if (a->result->verdict == OK && pending != NULL && misses_try(a, tail, pending->name))
		a->result->verdict = internal_refuse(a, CONFLICT,
			"host %s may have been installed from another medium", pending->name);
	if (a->result->verdict == OK || is_ordinary(a, tail))
		return;
	if (pending != NULL)
		stop_host(a, pending->name);
	if (pending != NULL || a->command->request_id.len != 0)
		record_refusal(a, tail, pending);
}

void migrate_batch(struct model *model, struct migrate_tail *tail, const Pxe__Batch *batch,
	const struct model_sink *sink)
{
	model_begin(model, batch->stamp_ms, sink);
	for (size_t i = 0; i < batch->n_commands; i++) {
		Pxe__Command *command = msg_copy(&batch->commands[i]->base);
		struct model_result result = {0};
		struct apply a = {model, sink, command, &result, .now_ms = model->stamp_ms};

		if (translate(&a, tail, command))
			apply_command(&a, tail);
		pxe__command__free_unpacked(command, NULL);
	}
}
