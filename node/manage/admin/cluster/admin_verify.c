/* What this node finds when it reads its blobs: ImageVerifyQuery -> ImageVerified of each version,
 * the last with more = false. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/files/images/puller/puller.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/object.h"

#include <errno.h>

static void on_verified(void *ctx, const struct image_puller_verified *verified, bool more)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;
	Pxe__ImageVerified body = PXE__IMAGE_VERIFIED__INIT;
	const Pxe__Member *self;

	if (admin != NULL && verified == NULL) {
		admin_reply_text(&pending->client, PXE__ADMIN_STATUS__ADMIN_OK,
			"there are no images to verify");
	} else if (admin != NULL && pending->number > 0) {
		if (!more)
			admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
				CODE(verify_incomplete), "some results could not be sent");
	} else if (admin != NULL) {
		self = admin_self(admin);
		body.node = self != NULL ? self->name : body.node;
		body.image = (char *)(uintptr_t)verified->image;
		body.digest = (ProtobufCBinaryData){32, (uint8_t *)(uintptr_t)verified->digest};
		body.files = verified->files;
		body.bytes = verified->bytes;
		body.missing = verified->missing;
		body.n_missing = verified->missing_count;
		body.damaged = verified->damaged;
		body.n_damaged = verified->damaged_count;
		pending->number += admin_reply_part(&pending->client, &body.base, more) != 0;
	}
	if (!more)
		admin_pending_free(pending);
}

void admin_on_image_verify(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__ImageVerifyQuery *query = request->image_verify;
	struct admin_pending *pending;
	int err;

	if (admin->config.puller == NULL) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_INVALID, CODE(node_not_serving),
			"this node stores no images");
		return;
	}
	pending = admin_pending_new(client, ADMIN_PENDING_VERIFY);
	if (pending == NULL)
		return;
	err = image_puller_verify(admin->config.puller,
		query->image != NULL && query->image[0] != '\0' ? query->image : NULL, on_verified,
		pending);
	if (err == 0)
		return;
	if (err == -EBUSY) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_CONFLICT, CODE_ONLY(busy),
			"this node is already verifying its images; retry when that has finished");
	} else {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			ABOUT("image", query->image, CODE_ONLY(object_not_found)),
			"there is no image %s: see pxectl image list", query->image);
	}
	admin_pending_free(pending);
}
