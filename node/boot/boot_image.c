/* The files of a profile's image, as HTTP and TFTP will find them. */
#include "node/boot/boot_choice.h"

#include <string.h>
#include <strings.h>

bool boot_image_open(const struct boot_source *source, const char *text,
	struct boot_image *ret_image, char *ret_problem, size_t problem_bytes)
{
	if (!boot_image_find(source, text, ret_image, ret_problem, problem_bytes))
		return false;
	if (ret_image->version == NULL && source->pinned != NULL) {
		ret_image->version = source->pinned(
			source->ctx, ret_image->name, strchr(ret_image->reference, '@') + 1);
	}
	return true;
}

int boot_image_file(const struct boot_image *image, const char *path, uint64_t *ret_bytes)
{
	const Pxe__ImageVersion *version = image->version;
	const struct boot_lists *lists = &image->lists;
	size_t folded = 0;

	if (version == NULL)
		return -1;
	if (version->list_files != 0)
		return lists->has != NULL ? lists->has(lists->ctx, version, path, ret_bytes) : -1;
	for (size_t i = 0; i < version->n_files; i++) {
		if (strcasecmp(version->files[i]->path, path) != 0)
			continue;
		*ret_bytes = version->files[i]->bytes;
		if (strcmp(version->files[i]->path, path) == 0)
			return 1;
		folded++;
	}
	return folded == 1;
}

int boot_image_look(const struct boot_image *image, const char *path)
{
	uint64_t bytes;

	return boot_image_file(image, path, &bytes);
}

bool boot_image_has(const struct boot_image *image, const char *path)
{
	return boot_image_look(image, path) != 0;
}
