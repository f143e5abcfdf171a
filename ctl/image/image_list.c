#include "ctl/image/image_list.h"

#include "ctl/client/client.h"
#include "ctl/image/image_fetch.h"
#include "ctl/image/temp_tree.h"
#include "ctl/object/edit.h"
#include "proto/msg/manifest_list.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- to be pushed */

static int write_all(int fd, const char *text, size_t bytes)
{
	while (bytes > 0) {
		ssize_t written = write(fd, text, bytes);
		if (written < 0)
			return -errno;
		text += written;
		bytes -= (size_t)written;
	}
	return 0;
}

/* An image of one file, which is the text. */
static void take_text(struct image_list *list, const struct stat *st)
{
	Pxe__ImageFile *file = edit_new(&pxe__image_file__descriptor);
	struct image_files *files = &list->files;

	edit_set_text(&file->path, "the list of files");
	edit_set_bytes(&file->sha256, list->record.digest.data, 32);
	file->bytes = list->record.list_bytes;
	files->version = edit_new(&pxe__image_version__descriptor);
	files->version->files = calloc(1, sizeof(Pxe__ImageFile *));
	files->sources = calloc(1, sizeof(char *));
	files->stamps = calloc(1, sizeof *files->stamps);
	assert(files->version->files != NULL && files->sources != NULL && files->stamps != NULL);
	files->version->files[0] = file;
	files->version->n_files = 1;
	if (asprintf(&files->sources[0], "/proc/self/fd/%d", list->fd) < 0)
		abort();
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
	list.record.list_files = (uint32_t)version->n_files;
	list.record.list_bytes = bytes;
	list.fd = memfd_create("pxectl-list", MFD_CLOEXEC);
	err = list.fd < 0 ? -errno : write_all(list.fd, text, bytes);
	free(text);
	if (err != 0 || fstat(list.fd, &st) != 0) {
		if (list.fd >= 0)
			close(list.fd);
		return ctl_fail(ctl, CTL_REFUSED, "cannot keep the list of files in memory: %s",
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

static Pxe__ImageVersion *own_version(
	const struct image_lists *lists, const Pxe__ImageVersion *version)
{
	for (size_t i = 0; i < lists->versions->n_image_versions; i++)
		if (lists->versions->image_versions[i] == version)
			return lists->versions->image_versions[i];
	return NULL;
}

static bool read_list(const char *path, Pxe__ImageVersion *version)
{
	char *text = malloc(version->list_bytes + 1);
	FILE *file = fopen(path, "re");
	bool right;

	assert(text != NULL);
	right = file != NULL && fread(text, 1, version->list_bytes, file) == version->list_bytes &&
		manifest_list_fill(version, text, version->list_bytes) == 0;
	if (file != NULL)
		fclose(file);
	free(text);
	return right;
}

static int fetch_list(const struct ctl *ctl, struct image_fetch *fetch, Pxe__ImageVersion *version)
{
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT;
	char name[] = "the list of files";
	struct temp_tree tree;
	char path[sizeof tree.path + 8];
	int result = temp_tree_open(ctl, &tree);

	if (result != CTL_OK)
		return result;
	file.path = name;
	file.sha256 = version->digest;
	file.bytes = version->list_bytes;
	snprintf(path, sizeof path, "%s/list", tree.path);
	result = image_fetch_file(fetch, &file, path);
	if (result == CTL_OK && !read_list(path, version))
		result = ctl_fail(ctl, CTL_REFUSED, "the list of files of image %s is malformed",
			version->image);
	temp_tree_close(&tree);
	return result;
}

int image_list_fill(
	const struct ctl *ctl, struct image_lists *lists, const Pxe__ImageVersion *version)
{
	Pxe__ImageVersion *own = own_version(lists, version);
	struct image_fetch fetch;
	int result;

	if (own == NULL || own->list_files == 0)
		return CTL_OK;
	if (own->digest.len != 32 ||
		own->list_bytes > (uint64_t)MANIFEST_MANY_MAX * MANIFEST_LINE_MAX)
		return ctl_fail(ctl, CTL_REFUSED, "the node's list of versions is malformed");
	result = image_fetch_open(ctl, lists, version, &fetch);
	fetch.by_hash = true;
	if (result == CTL_OK)
		result = fetch_list(ctl, &fetch, own);
	image_fetch_close(&fetch);
	if (result == CTL_OK)
		own->list_files = 0;
	own->list_bytes = result == CTL_OK ? 0 : own->list_bytes;
	return result;
}

void image_list_try(
	const struct ctl *ctl, struct image_lists *lists, const Pxe__ImageVersion *version)
{
	struct ctl silent = *ctl;

	silent.quiet = true;
	silent.err = fopen("/dev/null", "we");
	if (silent.err == NULL)
		return;
	if (version->list_files != 0 &&
		(lists->members != NULL || client_list(&silent, PXE__OBJECT_KIND__OBJECT_MEMBER,
						   NULL, &lists->members) == CTL_OK))
		(void)image_list_fill(&silent, lists, version);
	fclose(silent.err);
}
