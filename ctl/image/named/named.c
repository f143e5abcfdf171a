#include "ctl/image/named/named.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/download/fetch_proxy.h"
#include "ctl/image/named/origin.h"
#include "ctl/image/transfer/disk_image.h"
#include "ctl/image/transfer/image_system.h"
#include "ctl/object/edit.h"
#include "ctl/object/image_ref.h"
#include "proto/diag/codes/image.h"

#include <string.h>
#include <unistd.h>

int named_open(struct ctl *ctl, const struct invocation *in, const char *name,
	enum catalog_kind kind, struct named *ret_named)
{
	struct diag error;

	*ret_named = (struct named){
		.ctl = ctl, .mirror = in != NULL ? command_text(in, "mirror") : NULL};
	int result = catalog_load(ctl, in, &ret_named->catalog);

	if (result != CTL_OK)
		return result;
	ret_named->download = catalog_find(&ret_named->catalog, name, kind, &error);
	return ret_named->download != NULL ? CTL_OK
					   : ctl_fail_as(ctl, CTL_NOT_FOUND, DIAG_AS(&error));
}

void named_close(struct named *named, int result)
{
	/* A push that failed may have lacked disk space or a node, so the next run gets the file. */
	if (result == CTL_OK || result == CTL_USAGE)
		named->file.is_discarded = true;
	fetch_file_close(named->ctl, &named->file, result);
	named_list_fini(&named->list);
	catalog_fini(&named->catalog);
}

void named_print_needs(const struct ctl *ctl, const struct catalog_download *download)
{
	if (download->needs[0] != '\0')
		ctl_hint(ctl, "the %s of %s needs %s", catalog_kind_text(download->kind),
			download->name, download->needs);
}

int named_refuse_mirror(const struct ctl *ctl, const struct invocation *in)
{
	if (command_text(in, "mirror") == NULL)
		return CTL_OK;
	return ctl_fail_field(ctl, "mirror", CTL_USAGE,
		"--mirror applies only to the name of a system, such as debian:13");
}

int named_refuse_incomplete(
	const struct ctl *ctl, const struct invocation *in, const char *word, enum ctl_exit failure)
{
	struct diag error;
	struct catalog catalog;

	if (strpbrk(word, "/:") != NULL || access(word, F_OK) == 0)
		return CTL_OK;
	int result = catalog_load(ctl, in, &catalog);

	for (size_t i = 0; i < catalog.count && result == CTL_OK; i++) {
		if (!catalog_is_selected(&catalog.downloads[i], word))
			continue;
		catalog_explain_unknown(&catalog, word, &error);
		result = ctl_fail_as(ctl, failure, DIAG_AS(&error));
	}
	catalog_fini(&catalog);
	return result;
}

/* ---- the file */

static int refuse(const struct named *named, int result, const char *error)
{
	const bool is_plain = strncasecmp(named->download->base, "http:", strlen("http:")) == 0;
	const char *advice =
		is_plain ? ". Without internet access, use a proxy (http_proxy) or a mirror"
			 : ". Without internet access, use a proxy (https_proxy) or a mirror";

	return ctl_fail(named->ctl, (enum ctl_exit)result, "%s: %s\n  Nothing was stored%s",
		named->download->name, error,
		result == CTL_UNREACHABLE && named->mirror == NULL ? advice : "");
}

static int read_list(struct named *named)
{
	char error[FETCH_ERROR_BYTES];
	int result = named->mirror != NULL ? fetch_proxy_exempt_nodes(named->ctl, &named->mirror, 1)
					   : CTL_OK;

	if (result != CTL_OK)
		return result;
	named_list_fini(&named->list);
	result = named_list_read(named->ctl, named->download, named->mirror, &named->list, error);

	return result == CTL_OK ? CTL_OK : refuse(named, result, error);
}

/* A directory is the operator's own, but anyone on the path can change a list that comes by HTTP. */
static int confirm_unprotected(const struct named *named)
{
	const Pxe__ImageOrigin *origin = named->list.origin;

	if (origin->verified_by != VERIFIED_BY(CHECKSUM) ||
		strncasecmp(origin->url, "http:", strlen("http:")) != 0)
		return CTL_OK;
	return (int)ctl_confirm(named->ctl,
		"The publisher does not sign the checksums of this file, and the mirror does not use "
		"HTTPS, so a forged file would be accepted. Prefer an https URL or a directory.");
}

static int get_file(struct named *named, char *ret_error)
{
	named->file = (struct fetch_file){.url = named->list.url, .checksum = named->list.checksum};
	ctl_note(named->ctl, "%s: %s", named->download->name, named->list.origin->url);
	return fetch_file_get(named->ctl, &named->file, ret_error);
}

/* A publisher may replace the file and its list during the download. */
static int download_listed(struct named *named)
{
	char error[FETCH_ERROR_BYTES], text[ORIGIN_TEXT_BYTES];
	int result = confirm_unprotected(named);

	if (result != CTL_OK)
		return result;
	result = get_file(named, error);
	if (named->file.is_mismatch) {
		ctl_note(named->ctl,
			"the file does not match the checksum list; fetching both again");
		fetch_file_close(named->ctl, &named->file, result);
		result = read_list(named);
		if (result != CTL_OK)
			return result;
		result = get_file(named, error);
	}
	if (result != CTL_OK)
		return refuse(named, result, error);
	ctl_note(named->ctl, "%s: %s", named->download->name,
		origin_verification(named->list.origin, text));
	named_print_needs(named->ctl, named->download);
	return CTL_OK;
}

int named_fetch(struct named *named)
{
	int result = read_list(named);

	return result == CTL_OK ? download_listed(named) : result;
}

/* ---- the image */

int named_current_version(struct ctl *ctl, const char *image, const Pxe__ImageVersion **ret_version)
{
	struct image_lists lists;
	int result = image_lists_load(ctl, &lists);

	if (result == CTL_OK)
		*ret_version = image_lists_version(&lists, image);
	return result;
}

static int push_installer(const struct named *named, const char *image, bool is_step)
{
	struct image_set set = {0};
	struct image_system system = {0};
	struct ctl *ctl = named->ctl;
	int result = image_set_add(ctl, &set, named->file.path, IMAGE_UNPACK_BY_CONTENT, NULL, 0);

	if (result == CTL_OK)
		system = image_system_of(ctl, image, &set, true);
	/* No option adds the ISO later, so one that no recipe recognises is kept whole, too. */
	if (result == CTL_OK && (system.needs_iso || system.json == NULL) &&
		image_set_iso(&set) != NULL)
		result = image_set_keep_iso(ctl, &set);
	if (result == CTL_OK)
		result = image_push_list(
			ctl, image, set.files, set.file_count, system.json, named->list.origin);
	if (result == CTL_OK && !is_step && !ctl->quiet)
		image_system_print(ctl, &system);
	image_system_fini(&system);
	image_set_fini(&set);
	return result;
}

static int report_unchanged(const struct named *named, const Pxe__ImageVersion *version)
{
	char digest[SHOW_BYTES], text[ORIGIN_TEXT_BYTES];

	ctl_note(named->ctl, "%s: %s", named->download->name,
		origin_verification(named->list.origin, text));
	ctl_record_done(named->ctl,
		json_pack("{s:o, s:b, s:o}", "image", msg_json_text(version->image), "unchanged",
			true, "origin", report_part_message(&version->origin->base)));
	fprintf(named->ctl->out, "image %s is sha256:%s, the newest %s\n", version->image,
		show_digest(&version->digest, digest), named->download->name);
	return CTL_OK;
}

/* `current` may be NULL. If no node has an intact copy of it, the push repairs it. */
static int update(
	struct named *named, const char *image, const Pxe__ImageVersion *current, bool is_step)
{
	struct ctl *ctl = named->ctl;
	const bool trusted = ctl->trusts_content;
	int result = read_list(named);

	if (result != CTL_OK)
		return result;
	if (current != NULL && current->n_holders > 0 &&
		origin_is_of(current->origin, named->download) &&
		strcmp(current->origin->checksum, named->list.origin->checksum) == 0)
		return report_unchanged(named, current);
	result = download_listed(named);
	if (result != CTL_OK)
		return result;
	ctl->trusts_content = true;
	result = named->download->kind == CATALOG_DISK
			 ? disk_image_push(ctl, image, named->file.path, named->list.origin)
			 : push_installer(named, image, is_step);
	ctl->trusts_content = trusted;
	return result;
}

int named_push(struct named *named, const char *image)
{
	const Pxe__ImageVersion *current;
	int result = named_current_version(named->ctl, image, &current);

	return result == CTL_OK ? update(named, image, current, false) : result;
}

int named_push_as_step(struct named *named, const char *image, const Pxe__ImageVersion *current)
{
	FILE *out = named->ctl->out;

	named->ctl->out = named->ctl->err;
	int result = update(named, image, current, true);

	named->ctl->out = out;
	return result;
}

static int refuse_other_origin(const struct named *named, const char *image)
{
	const struct catalog_download *download = named->download;

	return ctl_fail_as(named->ctl, CTL_CONFLICT,
		CODE(image_exists, download->kind == CATALOG_DISK ? "--disk-image" : "--image",
			image, image, download->name,
			download->kind == CATALOG_DISK ? " --disk" : ""),
		"image %s exists, and is not known to be a download of %s", image, download->name);
}

int named_provide(struct named *named, const char *image, bool updates)
{
	const struct catalog_download *download = named->download;
	const Pxe__ImageVersion *current = NULL;
	struct ctl *ctl = named->ctl;
	int result = edit_check_name(ctl, "image", image);

	ctl->reads_newest = true;
	if (result == CTL_OK)
		result = named_current_version(ctl, image, &current);
	if (result != CTL_OK)
		return result;
	if (current != NULL && !origin_is_of(current->origin, download))
		return refuse_other_origin(named, image);
	if (current != NULL && !updates) {
		named_print_needs(ctl, download);
		ctl_advise(ctl, CTL_HINT,
			CODE(image_kept, image, download->name,
				download->kind == CATALOG_DISK ? " --disk" : ""),
			"image %s is used as it is", image);
		return CTL_OK;
	}
	return named_push_as_step(named, image, current);
}
