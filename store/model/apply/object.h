/* store/model/apply/object.h: the table of the kinds of object that operators put and delete. Pure.
 *
 * A new kind needs its row in proto/rule/kind.c, and a row and its checks in object.c. Storage,
 * loading, listing, removal, undo and change sets follow from the rows.
 */
#ifndef STORE_MODEL_UPDATE_OBJECT_H
#define STORE_MODEL_UPDATE_OBJECT_H

#include "store/model/state/internal.h"

/* Whether a kind may be part of a ChangeSet, and when its objects are removed there. */
enum object_in_set {
	OBJECT_NOT_IN_SETS,
	OBJECT_ONLY_PUT,
	OBJECT_REMOVED_FIRST, /* before the puts, which may need its addresses */
	OBJECT_REMOVED_LAST,  /* after the puts, which may drop the references to it */
};

/* Each row follows the kinds that its objects refer to: a set puts in this order, and removes in
 * the opposite one. The order decides which refusal is returned, so it must not change. */
struct object_kind {
	enum record_kind record;
	const char *noun; /* as in pxectl's commands */
	enum object_in_set in_set;
	/* Validates and stores the object. NULL: Put cannot contain this kind. */
	Pxe__Verdict (*put)(struct apply *a, const Pxe__Put *put);
	/* Before an existing object is removed: refuses, or removes what belongs to it. May be NULL. */
	Pxe__Verdict (*on_delete)(struct apply *a, const Pxe__Delete *remove);
};

/* NULL if there is no such row, or if the command is NULL. */
const struct object_kind *object_kind_of(enum record_kind record);
const struct object_kind *object_kind_of_put(const Pxe__Put *put);
const struct object_kind *object_kind_of_delete(const Pxe__Delete *remove);
/* One object of any kind; the revision does not change. */
Pxe__Verdict object_put(struct apply *a, const Pxe__Put *put);
Pxe__Verdict object_delete(struct apply *a, const Pxe__Delete *remove);
/* Does the profile agree with the rest of the configuration? A set asks this when all is in place. */
bool object_check_profile(struct apply *a, const Pxe__Profile *profile, bool was_installer);

#endif
