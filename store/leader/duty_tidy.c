/* store/leader/duty_tidy.c: sweeping, and publishing for the dead. Pure. */
#include "store/leader/duty_tidy.h"

#include <assert.h>

#define TIDY_SWEEP_MAX 1024  /* records of one command */
#define TIDY_DEAD_MS   30000 /* holders dead for so long do not hold up an image */

void duty_tidy_sweep(const struct duty_view *view, struct duty_commands *commands)
{
	assert(view != NULL && commands != NULL);
	if (!model_sweep_due(view->model, view->cluster_ms))
		return;
	Pxe__Sweep sweep = PXE__SWEEP__INIT;
	sweep.max = TIDY_SWEEP_MAX;
	(void)duty_put(
		commands, &(struct duty_command){.op = PXE__COMMAND__OP_SWEEP, .sweep = sweep});
}

/* ---- images */

static bool tidy_lists(const uint64_t *members, size_t count, uint64_t id)
{
	for (size_t i = 0; i < count; i++)
		if (members[i] == id)
			return true;
	return false;
}

/* Neither heard for so long; a leader that leads for less does not know yet. */
static bool tidy_is_long_dead(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	if (id == view->self || peer == NULL || view->now_ms - view->lead_since_ms < TIDY_DEAD_MS)
		return false;
	return !peer->heard || view->now_ms - peer->heard_ms >= TIDY_DEAD_MS;
}

static bool tidy_may_publish(const struct duty_view *view, const Pxe__ImageVersion *version)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	size_t count = model_members(view->model, member, MODEL_MEMBERS_MAX), full = 0, holders = 0;
	for (size_t i = 0; i < count; i++) {
		if (member[i]->role != PXE__MEMBER_ROLE__MEMBER_FULL || member[i]->removing)
			continue;
		full++;
		if (tidy_lists(version->holders, version->n_holders, member[i]->id))
			holders++;
		else if (!tidy_lists(version->no_room, version->n_no_room, member[i]->id) &&
			 !tidy_is_long_dead(view, member[i]->id))
			return false;
	}
	return holders < full && holders * 2 > full;
}

struct tidy_publish {
	const struct duty_view *view;
	struct duty_commands *commands;
};

static bool tidy_publish_image(void *ctx, const void *object)
{
	const struct tidy_publish *tidy = ctx;
	const Pxe__Image *image = object;
	if (image->staged_digest.len != 32)
		return true;
	const Pxe__ImageVersion *version =
		model_image_version(tidy->view->model, image->name, image->staged_digest.data);
	if (version == NULL || version->published || !tidy_may_publish(tidy->view, version))
		return true;
	Pxe__ImagePublish publish = PXE__IMAGE_PUBLISH__INIT;
	publish.image = image->name;
	publish.digest = image->staged_digest;
	return duty_put(tidy->commands, &(struct duty_command){.op = PXE__COMMAND__OP_IMAGE_PUBLISH,
						.image_publish = publish});
}

void duty_tidy_publish(const struct duty_view *view, struct duty_commands *commands)
{
	assert(view != NULL && commands != NULL);
	struct tidy_publish tidy = {view, commands};
	model_each(view->model, PXE__OBJECT_KIND__OBJECT_IMAGE, tidy_publish_image, &tidy);
}
