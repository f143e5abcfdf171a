#include "store/model/apply/tentative.h"

#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "store/model/update/mutate.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct model *tentative_begin(struct tentative *tentative, const struct model *model)
{
	tentative->model = (struct model *)(uintptr_t)model;
	model_digest(model, tentative->digest);
	tentative->request_next = model->request_next;
	/* Clients that list the changes since a cursor must not see these removals. */
	tentative->recent = model->recent;
	tentative->model->recent = (struct recent){.version = model->recent.version};
	undo_open(&tentative->undo, tentative->model);
	return tentative->model;
}

bool tentative_apply(struct tentative *tentative, const Pxe__Command *command)
{
	struct model_result result = {0};
	struct apply a = {.model = tentative->model,
		.command = command,
		.result = &result,
		.now_ms = tentative->model->stamp_ms};

	if (command->op_case == PXE__COMMAND__OP_SECRET_REMOVE)
		return apply_secret_remove(&a, command->secret_remove) == OK;
	if (command->op_case == PXE__COMMAND__OP_IMAGE_TAG)
		return apply_image_tag(&a, command->image_tag) == OK;
	if (apply_image_stage(&a, command->image_stage) != OK)
		return false;
	const Pxe__Image *image = model_image(a.model, command->image_stage->version->image);

	if (image->staged_digest.len > 0)
		apply_image_publish_staged(&a, image);
	/* A real version is published only when a node has its files. */
	const Pxe__ImageVersion *staged = command->image_stage->version;
	Pxe__ImageVersion *held =
		msg_copy(&model_image_version(a.model, staged->image, staged->digest.data)->base);

	if (held->n_holders == 0)
		ARRAY_PUSH(held->holders, held->n_holders, command->origin);
	mutate_put(&a, RECORD_IMAGE_VERSION, &held->base);
	return true;
}

void tentative_revert(struct tentative *tentative)
{
	uint8_t digest[DIGEST_BYTES];

	assert(tentative->model->undo == &tentative->undo);
	mutate_revert(tentative->model, &tentative->undo);
	/* A rollout that the changes have paused took a number for its entry in the audit log. */
	tentative->model->request_next = tentative->request_next;
	tentative->recent.version = tentative->model->recent.version;
	free(tentative->model->recent.removal);
	tentative->model->recent = tentative->recent;
	model_digest(tentative->model, digest);
	assert(memcmp(digest, tentative->digest, sizeof digest) == 0);
}
