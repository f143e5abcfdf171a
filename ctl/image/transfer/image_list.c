#include "ctl/image/transfer/image_list.h"

#include "ctl/client/client.h"
#include "ctl/image/transfer/image_fetch.h"
#include "ctl/object/edit.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/codec/manifest_list.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- to be pushed */

/* An image of one file, which is the text. */
static void take_text(struct image_list *list, const struct stat *st)
{
	Pxe__ImageFile *file = edit_new(&pxe__image_file__descriptor);
	struct image_files *files = &list->files;

	edit_set_text(&file->path, "the list of files");
	edit_set_bytes(&file->sha256, list->record.digest.data, 32);
	file->bytes = list->record.list_bytes;
	files->version = edit_new(&pxe__image_version__descriptor);
	ARRAY_PUSH(files->version->files, files->version->n_files, file);
	files->sources = mem_alloc(sizeof *files->sources);
	files->stamps = mem_alloc(sizeof *files->stamps);
	files->sources[0] = mem_printf("/proc/self/fd/%d", list->fd);
	files->stamps[0] = image_stamp_of(st);
}

int image_list_make(
	const struct ctl *ctl, const struct image_files *files, struct image_list *ret_list)
{
	const Pxe__ImageVersion *version = files->version;
	struct image_list list = {.record = PXE__IMAGE_VERSION__INIT};
	struct stat st;
	size_t bytes;
	char *text;
	int err;

	if (manifest_text(version, &text, &bytes) != 0)
		return ctl_fail(ctl, CTL_REFUSED, "the list of files is not valid");
	list.record.image = version->image;
	list.record.digest = version->digest;
	list.record.bytes = version->bytes;
	list.record.origin = version->origin;
	list.record.order = version->order;
	list.record.list_files = (uint32_t)version->n_files;
	list.record.list_bytes = bytes;
	list.fd = memfd_create("pxectl-list", MFD_CLOEXEC);
	err = list.fd < 0 ? -errno : file_write_all(list.fd, text, bytes);
	free(text);
	if (err != 0 || fstat(list.fd, &st) != 0) {
		if (list.fd >= 0)
			close(list.fd);
		return ctl_fail(ctl, CTL_REFUSED, "cannot store the list of files in memory: %s",
			strerror(err != 0 ? -err : errno));
	}
	take_text(&list, &st);
	*ret_list = list;
	return CTL_OK;
}

void image_list_fini(struct image_list *list)
{
	image_files_fini(&list->files);
	close(list->fd);
}

/* ---- of the cluster */

int image_list_find(struct ctl *ctl, struct image_lists *lists, const char *text,
	const Pxe__ImageVersion **ret_version)
{
	struct image_ref ref;
	char error[400];

	if (image_ref_parse(text, &ref, error, sizeof error) != 0)
		return ctl_fail(ctl, CTL_USAGE, "%s", error);
	int result = lists->images == NULL ? image_lists_load(ctl, lists) : CTL_OK;
	if (result != CTL_OK)
		return result;
	*ret_version = image_lists_find(lists, &ref, error, sizeof error);
	return *ret_version != NULL ? CTL_OK : ctl_fail(ctl, CTL_NOT_FOUND, "%s", error);
}

int image_list_fill(
	const struct ctl *ctl, const Pxe__ObjectList *members, const Pxe__ImageVersion *version)
{
	Pxe__ImageVersion *filled = (Pxe__ImageVersion *)(uintptr_t)version;
	char name[] = "the list of files", error[IMAGE_FETCH_ERROR_BYTES];
	const Pxe__ImageFile file = {
		.path = name, .sha256 = version->digest, .bytes = version->list_bytes};

	if (version->list_files == 0)
		return CTL_OK;
	if (file.sha256.len != 32 || file.bytes > (uint64_t)MANIFEST_MANY_MAX * MANIFEST_LINE_MAX)
		return ctl_fail(ctl, CTL_REFUSED, "the node's list of versions is malformed");
	char *text = mem_calloc(file.bytes + 1, 1);
	int result = image_fetch_read(ctl, members, NULL, &file, text, error);
	if (result != CTL_OK) {
		ctl_fail(ctl, (enum ctl_exit)result, "%s", error);
	} else if (manifest_list_fill(filled, text, file.bytes) != 0) {
		result = ctl_fail(ctl, CTL_REFUSED, "the list of files of image %s is malformed",
			version->image);
	} else {
		filled->list_files = 0;
		filled->list_bytes = 0;
	}
	free(text);
	return result;
}

void image_list_try(
	const struct ctl *ctl, struct image_lists *lists, const Pxe__ImageVersion *version)
{
	const Pxe__ObjectList *members = lists->members;
	struct ctl silent = *ctl;

	silent.quiet = true;
	silent.err = fopen("/dev/null", "we");
	if (silent.err == NULL)
		return;
	if (version->list_files != 0 &&
		(members != NULL || client_objects(&silent, PXE__OBJECT_KIND__OBJECT_MEMBER, NULL,
					    &members) == CTL_OK))
		(void)image_list_fill(&silent, members, version);
	fclose(silent.err);
}
