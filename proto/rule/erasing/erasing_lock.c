/* Finds the usual profiles of locked hosts and groups about which it is not known whether they erase. */
#include "proto/rule/erasing/erasing_impl.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/erasure.h"
#include "proto/rule/kind.h"

#include <stdio.h>
#include <string.h>

struct erasing_locks {
	struct erasing_view view;   /* of all profiles */
	struct erasing_view before; /* likewise, before a change */
};

void erasing_lock_text(const char *lock, const char *profile, struct diag *ret_warning)
{
	diag_set(ret_warning, ABOUT("profile", profile, CODE(lock_uncovered, profile)),
		"the lock of %.70s does not cover profile %.63s, because the cluster cannot tell "
		"whether it erases a disk",
		lock, profile);
}

static const Pxe__Profile *find_profile(const Pxe__ObjectList *list, const char *name)
{
	for (size_t i = 0; i < list->n_profiles; i++)
		if (strcmp(list->profiles[i]->name, name) == 0)
			return list->profiles[i];
	return NULL;
}

/* The profile itself, or else the first such item of its menu; NULL: there is none. A locked machine
 * gets the menu even if other items erase. */
static const Pxe__Profile *find_unknown(const Pxe__ObjectList *config, const Pxe__Profile *profile)
{
	if (profile->erases != ERASES(UNKNOWN))
		return NULL;
	if (erases_of(profile, NULL).erases == ERASES(UNKNOWN))
		return profile;
	for (size_t i = 0; profile->menu != NULL && i < profile->menu->n_items; i++) {
		const Pxe__Profile *item = find_profile(config, profile->menu->items[i]->profile);

		if (item != NULL && erases_of(item, NULL).erases == ERASES(UNKNOWN))
			return item;
	}
	return NULL;
}

static struct erasing_uses uses_of(const struct erasing_view *view, const ProtobufCMessage *scope)
{
	struct erasing_uses uses = {0};

	if (erasing_is_locked(view->config, scope)) {
		erasing_add_own(view, scope, &uses);
		erasing_add_inherited(view, scope, false, &uses);
	}
	return uses;
}

static bool has_profile(const struct erasing_uses *uses, const char *name)
{
	for (size_t i = 0; i < uses->count; i++)
		if (strcmp(uses->use[i].entry->name, name) == 0)
			return true;
	return false;
}

struct erasing_locks *erasing_locks_of_change(
	const Pxe__ObjectList *before, const Pxe__ObjectList *after)
{
	const struct erasing_locks locks = {
		erasing_view_of_all(after), erasing_view_of_all(before)};

	return mem_dup(&locks, sizeof locks);
}

void erasing_locks_free(struct erasing_locks *locks)
{
	if (locks == NULL)
		return;
	free(locks->before.entry);
	free(locks->view.entry);
	free(locks);
}

void erasing_lock_check(struct erasing_locks *locks, const ProtobufCMessage *old,
	const ProtobufCMessage *next, erasing_warn *warn, void *ctx)
{
	struct erasing_uses known = uses_of(&locks->before, old),
			    uses = uses_of(&locks->view, next);
	char lock[80];
	struct diag diag;

	snprintf(lock, sizeof lock, "%s %.63s", kind_of_type(next->descriptor)->noun,
		kind_object_name(next));
	for (size_t i = 0; i < uses.count; i++) {
		if (has_profile(&known, uses.use[i].entry->name))
			continue;
		const Pxe__Profile *unknown =
			find_unknown(locks->view.config, uses.use[i].entry->profile);

		ARRAY_PUSH(known.use, known.count, uses.use[i]);
		if (unknown != NULL) {
			erasing_lock_text(lock, unknown->name, &diag);
			warn(ctx, &diag);
		}
	}
	free(uses.use);
	free(known.use);
}
