#include "ctl/site/site_apply.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/image_guard.h"
#include "ctl/image/image_needs.h"
#include "ctl/image/image_push.h"
#include "ctl/image/image_source.h"
#include "ctl/site/site_impl.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define REQUEST_CHANGES 512           /* of one request: the node takes no more */
#define REQUEST_BYTES   (1024 * 1024) /* likewise 2 MB: what is larger goes alone */
#define IDLE_MS         20000
#define TOTAL_MS        90000

/* One request: steps first to first + count. */
struct batch {
	const struct site_plan *plan;
	size_t first, count;
	size_t most; /* steps in it */
	struct site_command *commands;
	Pxe__Command **list;
	uint8_t (*ids)[16];
	struct site_outcome *outcome;
};

static void keep_done(struct batch *batch, const Pxe__ChangesDone *done)
{
	for (size_t i = 0; i < done->n_done; i++) {
		batch->outcome->made++;
		if (done->done[i]->revision > batch->outcome->revision)
			batch->outcome->revision = done->done[i]->revision;
	}
	if (done->refused > 0 && done->refused <= batch->count)
		batch->outcome->refused = &batch->plan->steps[batch->first + done->refused - 1];
}

static bool on_reply(void *ctx, const Pxe__AdminReply *reply)
{
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_CHANGES_DONE)
		keep_done(ctx, reply->changes_done);
	return true;
}

static void on_refused(void *ctx, const Pxe__AdminReply *reply)
{
	on_reply(ctx, reply);
}

/* As many steps as fit. */
static void fill(struct batch *batch)
{
	size_t bytes = 0, left = batch->plan->count - batch->first;

	batch->count = 0;
	while (batch->count < batch->most && batch->count < left) {
		size_t i = batch->count;
		struct site_command *command = &batch->commands[i];

		site_plan_command(&batch->plan->steps[batch->first + i], command);
		command->command.request_id = (ProtobufCBinaryData){16, batch->ids[i]};
		bytes += pxe__command__get_packed_size(&command->command);
		if (i > 0 && bytes > REQUEST_BYTES && !batch->plan->together)
			break;
		batch->list[i] = &command->command;
		batch->count++;
	}
}

static int send_batch(struct ctl *ctl, struct batch *batch, uint64_t guard)
{
	Pxe__Changes changes = PXE__CHANGES__INIT;
	struct client_call call = {.idle_ms = IDLE_MS,
		.total_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms : TOTAL_MS,
		.on_reply = on_reply,
		.on_refused = on_refused,
		.ctx = batch};
	size_t made = batch->outcome->made;
	int result;

	changes.commands = batch->list;
	changes.n_commands = batch->count;
	changes.if_revision = guard;
	changes.together = batch->plan->together;
	result = client_try_stream(ctl, &changes.base, &call);
	bool is_malformed = result == CTL_OK && batch->outcome->made - made != batch->count;
	snprintf(batch->outcome->text, sizeof batch->outcome->text, "%s",
		is_malformed ? CLIENT_MALFORMED : client_error(ctl));
	return is_malformed ? CTL_REFUSED : result;
}

int site_apply(struct ctl *ctl, const struct site_plan *plan, uint64_t guard,
	struct site_outcome *ret_outcome)
{
	struct batch batch = {.plan = plan,
		.outcome = ret_outcome,
		.most = plan->together ? plan->count : REQUEST_CHANGES};
	int result = CTL_OK;

	memset(ret_outcome, 0, sizeof *ret_outcome);
	batch.commands = mem_calloc(batch.most, sizeof *batch.commands);
	batch.list = mem_calloc(batch.most, sizeof *batch.list);
	batch.ids = mem_calloc(batch.most, sizeof *batch.ids);
	while (batch.first < plan->count && result == CTL_OK) {
		randombytes_buf(batch.ids, batch.most * sizeof *batch.ids);
		fill(&batch);
		result = send_batch(ctl, &batch, guard);
		/* What others change from now on, they change after us. */
		guard = 0;
		batch.first += batch.count;
	}
	free(batch.commands);
	free(batch.list);
	free(batch.ids);
	return result;
}

/* ---- images */

static bool begins_with(const ProtobufCBinaryData *digest, const char *digits)
{
	char text[2 * 32 + 1] = "";

	text_hex_format(digest->data, digest->len, text, sizeof text);
	return strncmp(text, digits, strlen(digits)) == 0;
}

static json_t *push_json(
	const char *name, const Pxe__Image *image, const ProtobufCBinaryData *digest)
{
	char before[2 * 32 + 1] = "", after[sizeof before] = "";

	if (image != NULL)
		text_hex_format(image->current_digest.data, image->current_digest.len, before,
			sizeof before);
	text_hex_format(digest->data, digest->len, after, sizeof after);
	return json_pack("{s:s, s:s, s:o, s:[{s:s, s:s, s:s}]}", "action", "push", "kind", "image",
		"name", msg_json_text(name), "fields", "field", "digest", "before", before, "after",
		after);
}

static int do_image(struct ctl *ctl, struct site *site, const struct site_object *object,
	const Pxe__Image *image, bool push, FILE *out, struct site_images *images)
{
	struct image_source source;
	struct image_files files;
	char was[SHOW_BYTES], is[SHOW_BYTES], bytes[SHOW_BYTES];
	int result = image_source_open(ctl, object->from, IMAGE_UNPACK_BY_NAME, &source);

	if (result != CTL_OK)
		return result;
	result = image_files_read(ctl, object->name, source.path, &files);
	if (result == CTL_OK) {
		const ProtobufCBinaryData *digest = &files.version->digest;
		if (object->digest != NULL && !begins_with(digest, object->digest)) {
			site_error(site, site_key_node(object, "digest"),
				"the files in %s are sha256:%s", object->from,
				show_digest(digest, is));
		} else if (image == NULL || image->current_digest.len != digest->len ||
			   memcmp(image->current_digest.data, digest->data, digest->len) != 0) {
			bool is_suspect = false;

			fprintf(out, "%c image %-13s files: %s%s -> sha256:%s (%zu file%s, %s)\n",
				image == NULL ? '+' : '~', object->name,
				image == NULL ? "(none)" : "sha256:",
				image == NULL ? "" : show_digest(&image->current_digest, was),
				show_digest(digest, is), files.version->n_files,
				files.version->n_files == 1 ? "" : "s",
				show_size(files.version->bytes, bytes));
			result = push ? image_push(ctl, &files)
				      : image_guard_warn(ctl, &files, &is_suspect);
			json_array_append_new(
				images->changes, push_json(object->name, image, digest));
			images->count++;
			images->has_suspect = images->has_suspect || is_suspect;
		}
		image_files_fini(&files);
	}
	image_source_close(&source);
	return result;
}

int site_apply_images(struct ctl *ctl, struct site *site, const struct site_have *have, bool push,
	FILE *out, struct site_images *ret_images)
{
	int result = CTL_OK;

	*ret_images = (struct site_images){.changes = json_array()};
	for (size_t i = 0; i < site_count(site) && result == CTL_OK; i++) {
		const struct site_object *object = site_at(site, i);
		if (object->kind == KIND(IMAGE) && object->from != NULL) {
			result = do_image(ctl, site, object,
				(const void *)site_plan_find(have, KIND(IMAGE), object->name), push,
				out, ret_images);
		}
	}
	return result;
}

void site_apply_check_images(struct ctl *ctl, struct site *site)
{
	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);
		if (object->kind == KIND(IMAGE) && object->from != NULL)
			image_needs_warn(ctl, object->name);
	}
}
