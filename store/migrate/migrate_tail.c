/* store/migrate/migrate_tail.c: applies the commands of an old program under the current rules. Pure. */
#include "store/migrate/migrate_impl.h"

#include "store/model/update/once.h"
#include "store/model/update/rollout.h"

#include <stdio.h>

#define OP(name)  PXE__COMMAND__OP_##name
#define END(name) PXE__BOOT_END_KIND__BOOT_END_##name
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

/* Returns false for a command that is skipped. */
static bool translate(const struct model *model, struct migrate_tail *tail, Pxe__Command *command)
{
	if (command->op_case == OP(LEVEL_RAISE) && command->level_raise->level > tail->format) {
		tail->format = command->level_raise->level;
		tail->revision_shift--;
	}
	if (command->op_case == OP(PUT))
		shift_revision(tail, &command->put->if_revision);
	if (command->op_case == OP(REMOVE))
		shift_revision(tail, &command->remove->if_revision);
	if (command->op_case == OP(CHANGE_SET))
		translate_set(tail, command->change_set);
	if (command->op_case == OP(BOOT_END) && tail->format <= 4)
		add_token(model, command->boot_end);
	return command->op_case != OP(LEVEL_RAISE) &&
	       (command->op_case != OP(AGREE) || tail->format > 7);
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

/* The old program may have accepted the command, so the host may be installed. Nothing may arm it again.
 * Returns false if nothing would have. */
static bool stop_host(struct apply *a, ProtobufCBinaryData mac, const char *name)
{
	const Pxe__Host *host = model_once_host(a->model, mac, name);
	const Pxe__Once *once = host != NULL ? model_once(a->model, host->name) : NULL;
	const Pxe__Rollout *next =
		host != NULL ? model_rollout_awaiting(a->model, host->name) : NULL;

	if (!once_is_open(once) && next == NULL)
		return false;
	const uint64_t own = once_is_open(once) ? once->rollout : 0;

	pause_rollout(a, next);
	rollout_withdraw(a, host->name, ROLLOUT_CAUSE(CANCELLED),
		"may have been installed before the data was converted");
	(void)once_stop(a, model_once(a->model, host->name), ONCE_STOP(RECOVERY), NULL);
	rollout_follow(a, false);
	pause_rollout(a, model_rollout(a->model, own));
	return true;
}

/* Returns whether the operator must know of the refusal. */
static bool contain_refusal(struct apply *a)
{
	const Pxe__Command *command = a->command;
	const ProtobufCBinaryData no_mac = {0, NULL};

	if (command->op_case == OP(BOOT_CLAIM))
		return stop_host(a, command->boot_claim->mac, command->boot_claim->host);
	if (command->op_case == OP(BOOT_GIVE))
		return stop_host(a, no_mac, command->boot_give->host);
	if (command->op_case == OP(BOOT_PERMIT))
		return stop_host(a, command->boot_permit->mac, command->boot_permit->host);
	if (command->op_case == OP(BOOT_END))
		return (command->boot_end->kind == END(OK) ||
			       command->boot_end->kind == END(FAILED)) &&
		       stop_host(a, command->boot_end->mac, command->boot_end->host);
	return command->request_id.len != 0;
}

static void record_refusal(struct apply *a, struct migrate_tail *tail)
{
	const Pxe__Command *command = a->command;
	const ProtobufCFieldDescriptor *op = protobuf_c_message_descriptor_get_field(
		&pxe__command__descriptor, command->op_case);
	char who[] = CONVERSION, what[MODEL_ASKED_MAX + 1] = "refused further commands";
	Pxe__Asker asker = PXE__ASKER__INIT;

	if (++tail->refused_count <= MIGRATE_REFUSED_MAX)
		snprintf(what, sizeof what, "refused %.60s: %.130s",
			command->asker != NULL ? command->asker->what
			: op != NULL           ? op->name
					       : "",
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
	uint64_t revision = a->model->revision;

	model_apply(a->model, a->command, a->sink, a->result);
	if (a->model->revision != revision) {
		revision = a->model->revision;
		migrate_hold_installers(a, tail->format);
		tail->revision_shift += a->model->revision - revision;
	}
	if (a->result->verdict != OK && a->result->verdict != PXE__VERDICT__VERDICT_DUPLICATE &&
		!a->result->was_known && contain_refusal(a))
		record_refusal(a, tail);
	rollout_follow(a, false);
}

void migrate_batch(struct model *model, struct migrate_tail *tail, const Pxe__Batch *batch,
	const struct model_sink *sink)
{
	model_begin(model, batch->stamp_ms, sink);
	for (size_t i = 0; i < batch->n_commands; i++) {
		Pxe__Command *command = msg_copy(&batch->commands[i]->base);
		struct model_result result;
		struct apply a = {model, sink, command, &result, .now_ms = model->stamp_ms};

		if (translate(model, tail, command))
			apply_command(&a, tail);
		pxe__command__free_unpacked(command, NULL);
	}
}
