#include "ctl/image/transfer/medium_image.h"

#include "ctl/image/transfer/image_fetch.h"
#include "ctl/image/transfer/image_list.h"
#include "proto/base/strbuf.h"

#include <errno.h>
#include <string.h>

static bool read_local(void *ctx, const struct medium_file *file, char *ret_data, char *ret_error,
	size_t error_bytes)
{
	FILE *stream = fopen(file->origin, "re");
	bool is_read = stream != NULL && fread(ret_data, 1, file->bytes, stream) == file->bytes;

	(void)ctx;
	if (!is_read) {
		snprintf(ret_error, error_bytes, "cannot read %.500s: %s",
			(const char *)file->origin,
			stream != NULL && feof(stream) ? "the file was truncated"
						       : strerror(errno));
	}
	if (stream != NULL)
		fclose(stream);
	return is_read;
}

void medium_image_local(const struct image_file_at *list, size_t count, struct medium *ret_medium)
{
	*ret_medium = (struct medium){.read = read_local};
	for (size_t i = 0; i < count; i++)
		medium_add(ret_medium, list[i].path, list[i].bytes, list[i].source);
}

static bool read_remote(void *ctx, const struct medium_file *file, char *ret_data, char *ret_error,
	size_t error_bytes)
{
	const struct medium_image *image = ctx;
	char error[IMAGE_FETCH_ERROR_BYTES];

	if (image_fetch_read(image->ctl, image->lists->members, NULL, file->origin, ret_data,
		    error) == CTL_OK)
		return true;
	return error_set(false, ret_error, error_bytes,
		"cannot fetch %s of image %s from a node by HTTP: %.600s", file->path,
		image->version->image, error);
}

int medium_image_open(const struct ctl *ctl, struct image_lists *lists,
	const Pxe__ImageVersion *version, struct medium_image *ret_image)
{
	int result = image_list_fill(ctl, lists->members, version);

	if (result != CTL_OK)
		return result;
	*ret_image = (struct medium_image){.ctl = ctl, .lists = lists, .version = version};
	ret_image->medium = (struct medium){.read = read_remote, .ctx = ret_image};
	for (size_t i = 0; i < version->n_files; i++) {
		const Pxe__ImageFile *file = version->files[i];
		medium_add(&ret_image->medium, file->path, file->bytes, file);
	}
	return CTL_OK;
}
