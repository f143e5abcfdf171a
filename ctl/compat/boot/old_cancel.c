#include "ctl/compat/boot/old_cancel.h"

#include "ctl/client/client.h"
#include "ctl/client/rollout_copy.h"
#include "ctl/client/select.h"
#include "proto/base/text_set.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/kind.h"

struct cancel {
	struct text_set words;
	struct select_names names;
	const Pxe__ObjectList *boots;
	struct rollout_pending pending;
};

static void add_hosts(const struct cancel *cancel, bool are_waiting, struct old_plan *old)
{
	for (size_t i = 0; i < cancel->names.count; i++) {
		const char *name = cancel->names.name[i];

		if ((rollout_pending_waits(&cancel->pending, name) != 0) != are_waiting)
			continue;
		const struct rollout_pending_host *held =
			rollout_pending_find(&cancel->pending, name);
		Pxe__PlannedHost *host = old_hosts_add(old, name);

		host->is_named = text_set_has(&cancel->words, name);
		host->is_idle = held == NULL && !once_is_open((const void *)kind_find(
							cancel->boots, KIND(ONCE), name));
		if (held != NULL && held->state != ROLLOUT_HOST(ARMED) &&
			held->state != ROLLOUT_HOST(RUNNING))
			host->rollout = held->number;
	}
}

int old_cancel_plan(struct ctl *ctl, const struct invocation *in, struct old_plan *old)
{
	struct cancel cancel = {0};
	int result = command_flag(in, "matching")
			     ? select_ask_matching(ctl, in->args, in->arg_count, &cancel.names)
			     : select_ask(ctl, in->args, in->arg_count, &cancel.names);

	for (size_t i = 0; i < in->arg_count; i++)
		text_set_add(&cancel.words, in->args[i]);
	if (result == CTL_OK)
		result = client_report(ctl, rollout_pending_read(ctl, true, &cancel.pending));
	if (result == CTL_OK)
		result = client_objects(ctl, KIND(ONCE), "", &cancel.boots);
	if (result == CTL_OK) {
		/* Cancelling the last active host of a rollout would start its next batch. */
		add_hosts(&cancel, true, old);
		add_hosts(&cancel, false, old);
	}
	rollout_pending_fini(&cancel.pending);
	select_names_fini(&cancel.names);
	text_set_fini(&cancel.words);
	return result;
}
