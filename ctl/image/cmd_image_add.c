/* image add: downloads and verifies the file of each URL, and then continues as image push does. */
#include "ctl/image/cmd_push.h"
#include "ctl/image/download/checksum_option.h"
#include "ctl/image/download/fetch_file.h"
#include "ctl/image/download/fetch_proxy.h"
#include "ctl/image/named/named.h"
#include "ctl/image/transfer/image_secrets.h"
#include "proto/base/mem.h"

#include <string.h>

static int check_urls(const struct ctl *ctl, const char *const *urls, size_t count)
{
	char error[FETCH_ERROR_BYTES];

	for (size_t i = 0; i < count; i++) {
		if (fetch_file_check_url(urls[i], error) != CTL_OK)
			return ctl_fail(ctl, CTL_USAGE, "%s", error);
		for (size_t k = 0; k < i; k++)
			if (strcmp(urls[k], urls[i]) == 0)
				return ctl_fail(ctl, CTL_USAGE, "%s is given twice", urls[i]);
	}
	return CTL_OK;
}

/* One download for each URL, with its checksum. */
static int read_arguments(struct ctl *ctl, const struct invocation *in, struct fetch_file *files)
{
	const char *const *urls = in->args + 1;
	const size_t count = in->arg_count - 1;
	struct checksum *checksums = mem_calloc(count, sizeof *checksums);
	int result = check_urls(ctl, urls, count);

	if (result == CTL_OK)
		result = cmd_push_check(ctl, in);
	if (result == CTL_OK)
		result = fetch_proxy_exempt_nodes(ctl, urls, count);
	if (result == CTL_OK)
		result = checksum_option_read(ctl, in, urls, count, checksums);
	for (size_t i = 0; i < count; i++)
		files[i] = (struct fetch_file){.url = urls[i], .checksum = checksums[i]};
	free(checksums);
	return result;
}

static int obtain(const struct ctl *ctl, struct fetch_file *file)
{
	char error[FETCH_ERROR_BYTES];
	int result = fetch_file_get(ctl, file, error);

	if (result == CTL_OK) {
		cmd_push_note_verified(ctl, file->path, &file->checksum);
		return CTL_OK;
	}
	return ctl_fail(ctl, (enum ctl_exit)result, "%s%s", error,
		file->is_mismatch ? "\n  nothing was pushed" : "");
}

static int add_urls(struct ctl *ctl, const struct invocation *in)
{
	size_t count = in->arg_count - 1;
	struct fetch_file *files = mem_calloc(count, sizeof *files);
	const char *paths[COMMAND_ARGS_MAX];
	int result = read_arguments(ctl, in, files);

	for (size_t i = 0; i < count && result == CTL_OK; i++) {
		result = obtain(ctl, &files[i]);
		paths[i] = files[i].path;
	}
	if (result == CTL_OK) {
		/* A checksum confirms the content, even if that is a web page or empty. */
		ctl->trusts_content = files[0].checksum.kind != CHECKSUM_NONE;
		result = cmd_push_paths(ctl, in, paths, true);
		/* A refused push may have lacked disk space: the next run uses the same files. */
		for (size_t i = 0; i < count; i++)
			files[i].is_discarded = result == CTL_OK || result == CTL_USAGE;
	}
	for (size_t i = 0; i < count; i++)
		fetch_file_close(ctl, &files[i], result);
	free(files);
	return result;
}

static int add_named(struct ctl *ctl, const struct invocation *in)
{
	static const char *const of_urls[] = {
		"checksum", "sha256", "only", "as-file", "keep-iso", "detect", "files"};
	struct named named;

	for (size_t i = 0; i < ARRAY_COUNT(of_urls); i++)
		if (command_flag(in, of_urls[i]))
			return ctl_fail_field(ctl, of_urls[i], CTL_USAGE,
				"--%s applies only to URLs; a system that is named is verified and "
				"stored as its recipe says",
				of_urls[i]);
	int result = named_open(ctl, in, in->args[1],
		command_flag(in, "disk") ? CATALOG_DISK : CATALOG_INSTALLER, &named);

	if (result == CTL_OK)
		result = cmd_push_check(ctl, in);
	if (result == CTL_OK)
		result = named_push(&named, in->args[0]);
	named_close(&named, result);
	return result;
}

static int cmd_image_add(struct ctl *ctl, const struct invocation *in)
{
	ctl->publishing = in;
	for (size_t i = 1; i < in->arg_count; i++)
		if (catalog_is_name(in->args[i]))
			return in->arg_count == 2
				       ? add_named(ctl, in)
				       : ctl_fail(ctl, CTL_USAGE,
						 "%s makes an image by itself: remove the other sources",
						 in->args[i]);
	int result = named_refuse_incomplete(ctl, in, in->args[1], CTL_USAGE);

	if (result == CTL_OK)
		result = named_refuse_mirror(ctl, in);
	return result == CTL_OK ? add_urls(ctl, in) : result;
}

static const struct command_option image_add_options[] = {
	CHECKSUM_OPTIONS,
	{"only", "PATTERN", true, "only files that match, such as \"*.efi\""},
	{"as-file", NULL, false, "keep an ISO image or archive as one file, do not unpack it"},
	{"keep-iso", NULL, false, "also store the whole ISO, as image.iso beside its files"},
	{"disk", NULL, false, "a raw or qcow2 disk image, for pxectl profile add --disk-image"},
	{"detect", NULL, false,
		"imply --disk for a disk image, and --keep-iso for an ISO that no recipe recognises"},
	FILES_OPTION,
	NAMED_MIRROR_OPTION,
	PUBLISH_OPTION,
};

const struct command image_add_commands[] = {
	{"image", "add", "NAME SYSTEM|URL ...", 2, COMMAND_ARGS_MAX,
		"download a system by its name, or files from HTTP servers, as an image",
		"A system, such as debian:13, is verified against its publisher's checksums; pxectl system list "
		"shows the names. Repeat the command to get a newer file.\n\n"
		"Several URLs, such as a kernel and its initrd, are combined into one image. ISO "
		"images, tar and zip archives are recognised by their content and unpacked.\n\n"
		"The next run resumes an interrupted download; the partial file is kept in "
		"~/.cache/pxectl.",
		"  pxectl image add debian-13 debian:13\n"
		"  pxectl image add rescue https://example.org/rescue.iso",
		OPTIONS(image_add_options), cmd_image_add},
	{0},
};
