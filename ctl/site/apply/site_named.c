#include "ctl/site/apply/site_named.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/image/named/named.h"
#include "ctl/image/named/origin.h"
#include "ctl/site/read/site_impl.h"
#include "proto/diag/codes/image.h"
#include "proto/wording/event_text.h"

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
	json_array_append_new(images->changes,
		json_pack("{s:s, s:s, s:o, s:[{s:s, s:s, s:s}]}", "action", "push", "kind", "image",
			"name", msg_json_text(image), "fields", "field", "from", "before", before,
			"after", download->name));
	images->count++;
}

static void warn_of_unknown_origin(const struct ctl *ctl, const struct site_object *object)
{
	ctl_warn(ctl, "origin", CODE_ONLY(image_kept),
		"image %s is kept, although it is not known to be a download of %s. To replace it: "
		"pxectl image add %s %s%s",
		object->name, object->from, object->name, object->from,
		object->is_disk ? " --disk" : "");
}

int site_named_image(struct ctl *ctl, const struct site_object *object, bool push, FILE *out,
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
