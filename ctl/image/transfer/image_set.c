#include "ctl/image/transfer/image_set.h"

#include "proto/base/array.h"
#include "proto/diag/codes/image.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

static int check_unique(const struct ctl *ctl, const struct image_set *set, const char *added)
{
	for (size_t i = 1; i < set->file_count; i++) {
		if (strcmp(set->files[i - 1].path, set->files[i].path) == 0) {
			return ctl_fail(ctl, CTL_USAGE,
				"%s and an earlier source both provide '%s'; nothing was pushed. "
				"Put the files in one directory under different names, and push that",
				added, set->files[i].path);
		}
	}
	return CTL_OK;
}

int image_set_add(const struct ctl *ctl, struct image_set *set, const char *path,
	enum image_unpack unpack, const char *const *patterns, size_t pattern_count)
{
	struct image_source *source = ARRAY_APPEND(set->sources, set->source_count);
	struct image_file_at *files;
	size_t count;
	int result = image_source_open(ctl, path, unpack, source);

	if (result != CTL_OK)
		return result;
	result = image_files_find(ctl, source->path, patterns, pattern_count, &files, &count);
	for (size_t i = 0; i < count; i++) {
		files[i].is_download = set->has_downloads && strcmp(files[i].source, path) == 0;
		ARRAY_PUSH(set->files, set->file_count, files[i]);
	}
	free(files);
	image_files_sort(set->files, set->file_count);
	return result == CTL_OK ? check_unique(ctl, set, path) : result;
}

const char *image_set_iso(const struct image_set *set)
{
	const char *iso = NULL;

	for (size_t i = 0; i < set->source_count; i++) {
		if (set->sources[i].iso[0] == '\0')
			continue;
		if (iso != NULL)
			return NULL;
		iso = set->sources[i].iso;
	}
	return iso;
}

int image_set_keep_iso(const struct ctl *ctl, struct image_set *set)
{
	const struct image_file_at *kept =
		ARRAY_FIND(set->files, set->file_count, path, IMAGE_SET_ISO);
	const char *iso = image_set_iso(set);
	struct stat st;

	if (iso == NULL) {
		return ctl_fail(ctl, CTL_USAGE,
			"--keep-iso requires exactly one ISO image among the sources; nothing was "
			"pushed");
	}
	if (kept != NULL && strcmp(kept->source, iso) == 0)
		return CTL_OK;
	if (kept != NULL)
		return ctl_fail_as(ctl, CTL_USAGE, CODE(iso_name_taken),
			"cannot keep %s whole: the image already has a file named " IMAGE_SET_ISO,
			iso);
	if (stat(iso, &st) != 0)
		return image_refuse_read(ctl, iso, errno);
	image_files_add(&set->files, &set->file_count, IMAGE_SET_ISO, iso, (uint64_t)st.st_size);
	image_files_sort(set->files, set->file_count);
	return CTL_OK;
}

void image_set_fini(struct image_set *set)
{
	image_files_free_list(set->files, set->file_count);
	/* In reverse order: the cleanup process of a temporary tree inherits the descriptors that keep
	 * the earlier trees alive. */
	while (set->source_count > 0)
		image_source_close(&set->sources[--set->source_count]);
	free(set->sources);
	memset(set, 0, sizeof *set);
}

int image_set_push_directory(
	struct ctl *ctl, const char *image, const char *path, const Pxe__ImageOrigin *origin)
{
	struct image_set set = {0};
	int result = image_set_add(ctl, &set, path, IMAGE_UNPACK_NEVER, NULL, 0);

	if (result == CTL_OK)
		result = image_push_list(ctl, image, set.files, set.file_count, NULL, origin);
	image_set_fini(&set);
	return result;
}
