#include "ctl/site/plan/site_lock.h"

#include "ctl/client/client.h"
#include "proto/base/text_set.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/field/field.h"
#include "proto/rule/profile/erases.h"
#include "proto/value/edit_message.h"
#include "store/plan/plan_state.h"

#include <string.h>

static bool is_locked(const ProtobufCMessage *object)
{
	const protobuf_c_boolean *locked = object != NULL ? field_at(object, "locked", NULL) : NULL;

	return locked != NULL && *locked;
}

/* The cluster adds the checksum to an old profile of `add-os`, so the exported file may lack it. */
static void keep_checksum(const Pxe__Profile *before, Pxe__Profile *after)
{
	char checksum[ERASING_CHECKSUM_BYTES];

	erasing_permit_checksum(after, checksum);
	if (strcmp(before->permit, checksum) == 0)
		edit_set_text(&after->permit, checksum);
}

void site_lock_keep(const struct site_object *object, const struct model *state,
	const ProtobufCMessage *before, ProtobufCMessage *after)
{
	protobuf_c_boolean *locked = field_at(after, "locked", NULL);
	struct plan_former former = {0};

	if (object->kind == KIND(PROFILE) && before != NULL &&
		yaml_tree_get(object->node, "erases") == NULL)
		((Pxe__Profile *)(void *)after)->erases =
			erases_carried_over((const void *)before, (const void *)after);
	if (object->kind == KIND(PROFILE) && before != NULL &&
		yaml_tree_get(object->node, "permit") == NULL)
		keep_checksum((const void *)before, (void *)after);
	if (locked == NULL || yaml_tree_get(object->node, "locked") != NULL)
		return;
	*locked = is_locked(before);
	while (object->kind == KIND(HOST) &&
		plan_state_next_former(state, (const void *)after, &former))
		*locked = *locked || (former.host != NULL && former.host->locked);
}

/* ---- the lost locks that the file shows */

/* Returns a locked group that `old` names and `next` does not, or NULL. */
static const char *group_left(
	const struct site_have *have, const Pxe__Host *old, const Pxe__Host *next)
{
	for (size_t i = 0; i < old->n_groups; i++) {
		const Pxe__Group *group =
			(const void *)site_plan_find(have, KIND(GROUP), old->groups[i]);

		if (group != NULL && group->locked && !msg_host_names_group(next, group->name))
			return group->name;
	}
	return NULL;
}

/* `old` had the name or the machine of `next`, and may be NULL. Returns true if it has added a line. */
static bool note_host_unlock(const struct site_have *have, const Pxe__Host *old,
	const Pxe__Host *next, struct strbuf *lines)
{
	const char *group = old != NULL && !next->locked ? group_left(have, old, next) : NULL;

	if (old != NULL && old->locked && !next->locked)
		strbuf_printf(lines, "host %s will be unlocked\n", next->name);
	else if (group != NULL)
		strbuf_printf(lines, "host %s will leave the locked group %s\n", next->name, group);
	else
		return false;
	return true;
}

/* `old` is locked. `next` is NULL if the group is removed. */
static void note_group_unlock(const Pxe__Group *old, const Pxe__Group *next, struct strbuf *lines)
{
	if (next == NULL || !next->locked)
		strbuf_printf(lines, "group %s will be %s\n", old->name,
			next == NULL ? "removed, and its lock with it" : "unlocked");
	else if (old->match != NULL &&
		 (next->match == NULL || !msg_equal(&old->match->base, &next->match->base)))
		strbuf_printf(lines,
			"the match of the locked group %s will change, which unlocks the "
			"machines that it no longer selects\n",
			old->name);
}

/* ---- removals */

/* The cluster lets a host that the plan leaves alone give up a card only if its lock still covers it. */
static bool stays_with_host(const struct text_set *changed, const struct plan_former *machine)
{
	return msg_cards_is_from_inventory(machine->host, machine->id) &&
	       !text_set_has(changed, machine->host->name);
}

/* The hosts with cards from an inventory that the plan changes or removes. */
static struct text_set list_changed_hosts(const struct site_plan *plan)
{
	struct text_set names = {0};

	for (size_t i = 0; i < plan->count; i++) {
		const Pxe__Host *old = (const void *)plan->steps[i].before;

		if (plan->steps[i].kind == KIND(HOST) && old != NULL && old->n_inventory_mac > 0)
			text_set_add(&names, old->name);
	}
	return names;
}

/* A host that takes only a further card of another host does not take its machine over. */
static bool is_first_id(const struct plan_former *former)
{
	const ProtobufCBinaryData first = msg_host_id(former->host, 0);

	return first.len == former->id.len && memcmp(first.data, former->id.data, first.len) == 0;
}

/* Only the node knows the groups that select a host by their rules. */
static void check_removal(struct site *site, const struct site_have *have, const Pxe__Host *old)
{
	const char *lock = client_list_lock(have->list[KIND(HOST)], old->name);

	if (lock != NULL)
		site_error(site, NULL,
			"--prune would remove host %s, but %s is locked. Put the host back into the file, "
			"or first unlock it or run pxectl host remove %s",
			old->name, lock, old->name);
}

/* A host that names the group has its own check. Only the match says which other machines are locked. */
static void check_group_removal(
	struct site *site, const struct site_plan *plan, const Pxe__Group *old)
{
	if (!old->locked || old->match == NULL)
		return;
	for (size_t i = 0; i < plan->count; i++) {
		const Pxe__Group *heir = (const void *)plan->steps[i].after;

		if (plan->steps[i].kind == KIND(GROUP) && is_locked(plan->steps[i].after) &&
			heir->match != NULL && msg_equal(&heir->match->base, &old->match->base))
			return;
	}
	site_error(site, NULL,
		"--prune would remove the locked group %s, and unlock the machines that it matches. Put the "
		"group back into the file, or first run pxectl group set %s --locked no",
		old->name, old->name);
}

void site_lock_check(struct site *site, const struct site_have *have, struct site_plan *plan)
{
	struct text_set changed = list_changed_hosts(plan), taken_over = {0};

	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];
		const Pxe__Host *next = site_step_host(step);
		bool has_warned = next != NULL && note_host_unlock(have, (const void *)step->before,
							  next, &plan->unlocks);
		struct plan_former former = {0};

		while (next != NULL && plan_state_next_former(plan->state, next, &former)) {
			if (former.host == NULL || stays_with_host(&changed, &former))
				continue;
			if (is_first_id(&former))
				text_set_add(&taken_over, former.host->name);
			has_warned = has_warned ||
				     note_host_unlock(have, former.host, next, &plan->unlocks);
		}
		if (step->kind == KIND(GROUP) && step->step == SITE_REMOVE)
			check_group_removal(site, plan, (const void *)step->before);
		if (step->kind == KIND(GROUP) && is_locked(step->before))
			note_group_unlock((const void *)step->before, (const void *)step->after,
				&plan->unlocks);
	}
	for (size_t i = 0; i < plan->count; i++)
		if (plan->steps[i].kind == KIND(HOST) && plan->steps[i].step == SITE_REMOVE &&
			!text_set_has(&taken_over, plan->steps[i].name))
			check_removal(site, have, (const void *)plan->steps[i].before);
	text_set_fini(&changed);
	text_set_fini(&taken_over);
}
