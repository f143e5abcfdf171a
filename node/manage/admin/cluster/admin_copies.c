#include "node/manage/admin/cluster/admin_copies.h"

#include "proto/diag/remedy.h"
#include "store/blob/blob_writable.h"
#include "store/model/lookup/lookup_copies.h"

#include <stdio.h>

struct model_keepers admin_copies_keepers(const struct replica_view *view)
{
	struct model_keepers keepers = {.count = 0};

	for (unsigned i = 0; i < view->member_count; i++)
		if (view->member[i].live && !replica_has_fault(&view->member[i]))
			keepers.id[keepers.count++] = view->member[i].id;
	return keepers;
}

char *admin_copies_sole(const struct model *model, const struct replica_view *view,
	const Pxe__Member *member, char ret_text[ADMIN_SOLE_COPY_BYTES])
{
	const struct model_keepers keepers = admin_copies_keepers(view);
	const Pxe__ImageVersion *version = model_sole_image(model, member->id, &keepers);

	ret_text[0] = '\0';
	if (version != NULL)
		snprintf(ret_text, ADMIN_SOLE_COPY_BYTES, "image %.63s", version->image);
	else if (model_has_sole_key(model, member, &keepers))
		snprintf(ret_text, ADMIN_SOLE_COPY_BYTES, "the key of the secrets");
	return ret_text;
}

/* The leader waits for the copies too. But a removal cannot be undone. */
const char *admin_copies_refuse_removal(const struct model *model, const struct replica_view *view,
	const Pxe__MemberRemove *removal, char ret_text[ADMIN_COPIES_BYTES])
{
	const Pxe__Member *member = model_member_named(model, removal->name);
	const struct model_keepers keepers = admin_copies_keepers(view);

	if (removal->force || !view->has_quorum || member == NULL || member->removing ||
		!model_has_other_store(model, member->id))
		return NULL;
	const Pxe__ImageVersion *version = model_sole_image(model, member->id, &keepers);

	if (version == NULL)
		return NULL;
	snprintf(ret_text, ADMIN_COPIES_BYTES,
		"%.63s is not removed, because no other running node has a copy of image %.63s. Try "
		"again when it has been copied, or remove the image; see: pxectl status",
		member->name, version->image);
	return ret_text;
}

bool admin_copies_fault(
	const struct model *model, const struct replica_member_view *seen, struct diag *ret_fault)
{
	const Pxe__Member *member = model_member(model, seen->id);

	if (member == NULL || member->removing || !seen->live)
		return false;
	if (seen->status.images_errno != 0)
		diag_set(ret_fault,
			REMEDY(". Check the disk and the permissions of blobs/ in its data directory; the node then catches up by itself"),
			"node %.63s cannot store images: %s", member->name,
			blob_writable_text((int)seen->status.images_errno));
	else if (seen->status.images_unfetched)
		diag_set(ret_fault,
			REMEDY(". Check that it reaches their HTTP port; its log has the error"),
			"node %.63s cannot copy images from the other nodes", member->name);
	else
		return false;
	return true;
}
