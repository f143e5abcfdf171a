/* store/leader/duty_tidy.c: what has run out is swept away, and an image that only dead nodes hold up
 * is published. If no running node has its current version, machines get its fallback. Pure. */
#include "store/leader/duty.h"

#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_copies.h"

#include <assert.h>

#define TIDY_SWEEP_MAX 1024 /* records of one command */
#define TIDY_DEAD_MS   5000 /* a server that is silent for this long does not delay an image */

void duty_tidy_sweep(const struct duty_view *view, struct duty_commands *commands)
{
	assert(view != NULL && commands != NULL);
	if (!model_sweep_due(view->model, view->cluster_ms) || duty_agree_awaits_merges(view))
		return;
	Pxe__Sweep sweep = PXE__SWEEP__INIT;
	sweep.max = TIDY_SWEEP_MAX;
	(void)duty_put(
		commands, &(struct duty_command){.op = PXE__COMMAND__OP_SWEEP, .sweep = sweep});
}

/* ---- images */

/* A node that has only just become the leader may not have heard the others yet. */
static bool tidy_is_down(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	if (peer == NULL || peer->live || view->now_ms - view->lead_since_ms < TIDY_DEAD_MS)
		return false;
	const bool has_withdrawn =
		peer->status != NULL && peer->status->fault != PXE__NODE_FAULT__NODE_FAULT_NONE;
	return has_withdrawn || !peer->heard || view->now_ms - peer->heard_ms >= TIDY_DEAD_MS;
}

static bool tidy_is_reachable(
	const struct duty_view *view, const Pxe__Image *image, ProtobufCBinaryData digest)
{
	const Pxe__ImageVersion *version =
		model_image_version(view->model, image->name, digest.data);
	for (size_t i = 0; version != NULL && i < version->n_holders; i++)
		if (duty_is_live(view, version->holders[i]))
			return true;
	return false;
}

static bool tidy_may_publish(
	const struct duty_view *view, const Pxe__Image *image, const struct duty_commands *commands)
{
	if (image->staged_digest.len != 32 || !tidy_is_reachable(view, image, image->staged_digest))
		return false;
	const Pxe__ImageVersion *version =
		model_image_version(view->model, image->name, image->staged_digest.data);
	const struct model_copies running =
		model_count_copies(view->model, version, commands->down, commands->down_count);
	return running.awaited == 0 &&
	       model_copies_suffice(view->model, version, commands->down, commands->down_count);
}

static bool tidy_needs_fallback(const struct duty_view *view, const Pxe__Image *image)
{
	return image->fallback_digest.len == 32 &&
	       !tidy_is_reachable(view, image, image->current_digest) &&
	       tidy_is_reachable(view, image, image->fallback_digest) &&
	       model_image_may_fall_back(view->model, image);
}

/* Returns false if there is no room for more commands. */
static bool tidy_publish_image(
	const struct duty_view *view, const Pxe__Image *image, struct duty_commands *commands)
{
	Pxe__ImagePublish publish = PXE__IMAGE_PUBLISH__INIT;
	publish.image = image->name;
	if (tidy_may_publish(view, image, commands)) {
		publish.digest = image->staged_digest;
		publish.down = commands->down;
		publish.n_down = commands->down_count;
	} else if (tidy_needs_fallback(view, image) != image->serves_fallback) {
		publish.digest = image->current_digest;
		publish.serves_fallback = !image->serves_fallback;
	} else {
		return true;
	}
	return duty_put(commands, &(struct duty_command){.op = PXE__COMMAND__OP_IMAGE_PUBLISH,
					  .image_publish = publish});
}

void duty_tidy_publish(const struct duty_view *view, struct duty_commands *commands)
{
	assert(view != NULL && commands != NULL);
	const Pxe__Image *image;
	commands->down_count = 0;
	for (unsigned i = 0; i < view->peer_count; i++)
		if (tidy_is_down(view, view->peer[i].id))
			commands->down[commands->down_count++] = view->peer[i].id;
	for (size_t i = 0; (image = model_at(view->model, RECORD_IMAGE, i)) != NULL; i++)
		if (!tidy_publish_image(view, image, commands))
			break;
}
