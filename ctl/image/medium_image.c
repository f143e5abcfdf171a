#include "ctl/image/medium_image.h"

#include "ctl/image/image_fetch.h"
#include "ctl/image/image_list.h"
#include "ctl/image/temp_tree.h"

#include <errno.h>
#include <string.h>

static bool read_path(
	const char *path, uint64_t bytes, char *ret_data, char *ret_error, size_t error_bytes)
{
	FILE *file = fopen(path, "re");
	bool is_read = file != NULL && fread(ret_data, 1, bytes, file) == bytes;

	if (!is_read) {
		snprintf(ret_error, error_bytes, "cannot read %.500s: %s", path,
			file != NULL && feof(file) ? "the file was truncated" : strerror(errno));
	}
	if (file != NULL)
		fclose(file);
	return is_read;
}

static bool read_local(void *ctx, const struct medium_file *file, char *ret_data, char *ret_error,
	size_t error_bytes)
{
	(void)ctx;
	return read_path(file->origin, file->bytes, ret_data, ret_error, error_bytes);
}

void medium_image_local(const struct image_file_at *list, size_t count, struct medium *ret_medium)
{
	medium_init(ret_medium, count, read_local, NULL);
	for (size_t i = 0; i < count; i++)
		medium_add(ret_medium, list[i].path, list[i].bytes, list[i].source);
}

static bool read_remote(void *ctx, const struct medium_file *file, char *ret_data, char *ret_error,
	size_t error_bytes)
{
	const struct medium_image *image = ctx;
	char error[IMAGE_FETCH_ERROR_BYTES] = "";
	struct image_fetch fetch;
	struct temp_tree tree;
	char path[sizeof tree.path + 8];
	bool is_read = false;

	if (image_fetch_open(image->ctl, image->lists, image->version, &fetch) == CTL_OK &&
		temp_tree_open(image->ctl, &tree) == CTL_OK) {
		fetch.by_hash = true;
		snprintf(path, sizeof path, "%s/file", tree.path);
		is_read = image_fetch_try(&fetch, file->origin, path, error, sizeof error) ==
				  CTL_OK &&
			  read_path(path, file->bytes, ret_data, error, sizeof error);
		temp_tree_close(&tree);
	}
	image_fetch_close(&fetch);
	if (!is_read) {
		snprintf(ret_error, error_bytes,
			"cannot fetch %s of image %s from a node by HTTP. %.600s", file->path,
			image->version->image, error);
	}
	return is_read;
}

int medium_image_open(const struct ctl *ctl, struct image_lists *lists,
	const Pxe__ImageVersion *version, struct medium_image *ret_image)
{
	int result = image_list_fill(ctl, lists, version);

	if (result != CTL_OK)
		return result;
	*ret_image = (struct medium_image){.ctl = ctl, .lists = lists, .version = version};
	medium_init(&ret_image->medium, version->n_files, read_remote, ret_image);
	for (size_t i = 0; i < version->n_files; i++) {
		const Pxe__ImageFile *file = version->files[i];
		medium_add(&ret_image->medium, file->path, file->bytes, file);
	}
	return CTL_OK;
}
