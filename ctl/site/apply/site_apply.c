#include "ctl/site/apply/site_apply.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/image/named/named.h"
#include "ctl/image/named/origin.h"
#include "ctl/image/root/files_image.h"
#include "ctl/image/root/root_facts.h"
#include "ctl/image/root/root_image.h"
#include "ctl/image/transfer/image_archive.h"
#include "ctl/image/transfer/image_guard.h"
#include "ctl/image/transfer/image_needs.h"
#include "ctl/image/transfer/image_push.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/image.h"
#include "proto/wording/event_text.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS_BYTES (2 * 32 + 1)

static const char *digits_of(ProtobufCBinaryData digest, char ret_text[DIGITS_BYTES])
{
	return text_hex_format(digest.data, digest.len, ret_text, DIGITS_BYTES);
}

/* Records that the image will be pushed, because of this field. */
static void add_change(struct site_images *images, const char *image, const char *field,
	const char *before, const char *after)
{
	json_array_append_new(
		images->changes, json_pack("{s:s, s:s, s:o, s:[{s:s, s:s, s:s}]}", "action", "push",
					 "kind", "image", "name", msg_json_text(image), "fields",
					 "field", field, "before", before, "after", after));
	images->count++;
}

static int preview_push(
	struct ctl *ctl, struct site *site, const struct image_files *files, bool *ret_is_suspect)
{
	struct image_planned planned = {
		.profiles = mem_calloc(site_count(site), sizeof(Pxe__Profile *))};

	for (size_t i = 0; i < site_count(site); i++)
		if (site_at(site, i)->kind == KIND(PROFILE))
			planned.profiles[planned.count++] = (const void *)site_at(site, i)->message;
	const int result = image_guard_warn(ctl, files, planned, ret_is_suspect);

	free(planned.profiles);
	return result;
}

/* The files are in `source` or `root`, which the caller closes in any case. */
static int read_files(struct ctl *ctl, const struct site_object *object,
	struct image_source *source, struct root_image *root, struct image_files *ret_files)
{
	bool is_root = object->is_root, is_files = object->is_files;
	int result = root_facts_must_pack(ctl, object->name, object->from, &is_root);

	if (result == CTL_OK && !is_root)
		result = files_image_is_implied(ctl, object->name, object->from, &is_files);
	if (result == CTL_OK)
		result = is_files  ? files_image_make(ctl, object->from, root)
			 : is_root ? root_image_make(
					     ctl, object->from, &(struct root_wanted){0}, root)
				   : image_source_open(
					     ctl, object->from, IMAGE_UNPACK_BY_NAME, source);
	if (result != CTL_OK)
		return result;
	return is_root || is_files
		       ? image_files_of(ctl, object->name, root->files, root->file_count, ret_files)
		       : image_files_read(ctl, object->name, source->path, ret_files);
}

static int do_image(struct ctl *ctl, struct site *site, const struct site_object *object,
	const Pxe__Image *image, bool push, FILE *out, struct site_images *images)
{
	struct image_source source = {0};
	struct root_image root = {0};
	struct image_files files;
	char was[SHOW_BYTES], is[SHOW_BYTES], bytes[SHOW_BYTES];
	struct image_live live = {.tries = 0};

	if (push)
		image_live_begin(ctl, object->name, &live);
	int result = read_files(ctl, object, &source, &root, &files);

	if (result == CTL_OK) {
		const ProtobufCBinaryData *digest = &files.version->digest;
		const char *before =
			image != NULL ? digits_of(image->current_digest, (char[DIGITS_BYTES]){0})
				      : "";
		const char *after = digits_of(*digest, (char[DIGITS_BYTES]){0});
		if (object->digest != NULL && !text_begins_with(after, object->digest)) {
			site_error(site, site_key_node(object, "digest"),
				"the files in %s are sha256:%s", object->from,
				show_digest(digest, is));
		} else if (strcmp(before, after) != 0) {
			bool is_suspect = false;

			fprintf(out, "%c image %-13s files: %s%s -> sha256:%s (%zu file%s, %s)\n",
				image == NULL ? '+' : '~', object->name,
				image == NULL ? "(none)" : "sha256:",
				image == NULL ? "" : show_digest(&image->current_digest, was),
				show_digest(digest, is), files.version->n_files,
				files.version->n_files == 1 ? "" : "s",
				show_size(files.version->bytes, bytes));
			result = push ? image_live_settle(ctl, &live, &files)
				      : preview_push(ctl, site, &files, &is_suspect);
			if (push && result == CTL_OK)
				result = image_push(ctl, &files);
			add_change(images, object->name, "digest", before, after);
			images->has_suspect = images->has_suspect || is_suspect;
		}
		image_files_fini(&files);
	}
	image_source_close(&source);
	root_image_fini(&root);
	return result;
}

/* ---- systems by name */

static enum catalog_kind kind_of_download(const struct site_object *object)
{
	return object->is_disk ? CATALOG_DISK : CATALOG_INSTALLER;
}

static void check_keys(struct site *site, const struct site_object *object)
{
	if (object->is_named && object->digest != NULL)
		site_error(site, site_key_node(object, "digest"),
			"digest cannot be combined with the name of a system, whose files change; the "
			"image is never updated by itself");
	if (object->is_root && (object->is_named || object->from == NULL))
		site_error(site, site_key_node(object, "root"),
			"this key requires 'from' with a directory, a tar archive or a squashfs file");
	if (object->is_files && (object->is_root || object->is_named || object->from == NULL))
		site_error(site, site_key_node(object, "files"),
			"this key requires 'from' with a directory or a tar archive, and excludes 'root'");
	if (!object->is_named && (object->is_disk || object->mirror != NULL))
		site_error(site, site_key_node(object, object->is_disk ? "disk" : "mirror"),
			"this key requires the name of a system, such as 'from: debian:13'");
}

void site_named_check(const struct ctl *ctl, struct site *site)
{
	struct diag error;
	struct catalog catalog;
	bool has_name = false;

	for (size_t i = 0; i < site_count(site); i++) {
		check_keys(site, site_at(site, i));
		has_name = has_name || site_at(site, i)->is_named;
	}
	if (!has_name)
		return;
	const bool is_loaded = catalog_load(ctl, NULL, &catalog) == CTL_OK;

	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);

		if (object->is_named &&
			(!is_loaded || catalog_find(&catalog, object->from,
					       kind_of_download(object), &error) == NULL))
			site_error(site, site_key_node(object, "from"), "%s",
				is_loaded ? error.text : "a file downloads.yaml is invalid");
	}
	catalog_fini(&catalog);
}

/* `current` is NULL, or has an origin. */
static void record_change(const char *image, const Pxe__ImageVersion *current,
	const struct catalog_download *download, FILE *out, struct site_images *images)
{
	char before[ORIGIN_TEXT_BYTES] = "";

	if (current != NULL)
		event_text_clean(current->origin->name, before, sizeof before);
	fprintf(out, "%c image %-13s from: %s -> %s (download of its %s)\n",
		current == NULL ? '+' : '~', image, current == NULL ? "(none)" : before,
		download->name, catalog_kind_text(download->kind));
	add_change(images, image, "from", before, download->name);
}

static void warn_of_unknown_origin(const struct ctl *ctl, const struct site_object *object)
{
	ctl_warn(ctl, "origin", CODE_ONLY(image_kept),
		"image %s is kept, although it is not known to be a download of %s. To replace it: "
		"pxectl image add %s %s%s",
		object->name, object->from, object->name, object->from,
		object->is_disk ? " --disk" : "");
}

/* As site_apply_images(), for one such image. */
static int site_named_image(struct ctl *ctl, const struct site_object *object, bool push, FILE *out,
	struct site_images *images)
{
	const Pxe__ImageVersion *current = NULL;
	struct named named;
	int result = named_open(ctl, NULL, object->from, kind_of_download(object), &named);

	named.mirror = object->mirror;
	if (result == CTL_OK)
		result = named_current_version(ctl, object->name, &current);
	if (result == CTL_OK && current != NULL && current->origin == NULL) {
		if (!push)
			warn_of_unknown_origin(ctl, object);
	} else if (result == CTL_OK &&
		   (current == NULL || !origin_is_of(current->origin, named.download))) {
		record_change(object->name, current, named.download, out, images);
		if (push)
			result = named_push_as_step(&named, object->name, current);
	}
	named_close(&named, result);
	return result;
}

/* ---- all images */

int site_apply_images(struct ctl *ctl, struct site *site, const struct site_have *have, bool push,
	FILE *out, struct site_images *ret_images)
{
	int result = CTL_OK;

	*ret_images = (struct site_images){.changes = json_array()};
	for (size_t i = 0; i < site_count(site) && result == CTL_OK; i++) {
		const struct site_object *object = site_at(site, i);
		if (object->is_named) {
			result = site_named_image(ctl, object, push, out, ret_images);
		} else if (object->kind == KIND(IMAGE) && object->from != NULL) {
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
