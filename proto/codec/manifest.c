#include "proto/codec/manifest.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/manifest_list.h"
#include "proto/wording/event_text.h"

#include <assert.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

static int compare_files(const void *a, const void *b)
{
	return strcmp((*(Pxe__ImageFile *const *)a)->path, (*(Pxe__ImageFile *const *)b)->path);
}

/* The files in order of path; heap. */
static Pxe__ImageFile **sorted_files(const Pxe__ImageVersion *version)
{
	Pxe__ImageFile **files =
		mem_dup(version->files, version->n_files * sizeof(Pxe__ImageFile *));

	qsort(files, version->n_files, sizeof(Pxe__ImageFile *), compare_files);
	return files;
}

int manifest_path_normalise(
	const char *path, bool allows_parents, char *ret_path, size_t path_bytes)
{
	size_t used = 0;

	assert(path != NULL && ret_path != NULL);
	if (strnlen(path, 2 * path_bytes) == 2 * path_bytes)
		return -EINVAL;
	while (*path != '\0') {
		size_t bytes = 0;
		for (; path[bytes] != '\0' && path[bytes] != '/' && path[bytes] != '\\'; bytes++)
			if ((unsigned char)path[bytes] < ' ' || path[bytes] == 0x7f)
				return -EINVAL;
		if (bytes == 2 && memcmp(path, "..", 2) == 0) {
			if (!allows_parents || used == 0)
				return -EINVAL;
			const char *slash = memrchr(ret_path, '/', used);

			used = slash != NULL ? (size_t)(slash - ret_path) : 0;
		} else if (bytes > 0 && !(bytes == 1 && path[0] == '.')) {
			if (used + 1 + bytes >= path_bytes)
				return -EINVAL;
			if (used > 0)
				ret_path[used++] = '/';
			memcpy(ret_path + used, path, bytes);
			used += bytes;
		}
		path += bytes;
		path += *path != '\0';
	}
	ret_path[used] = '\0';
	return 0;
}

/* Does it contain a MAC address, a UUID, a serial number or an IP address in hexadecimal? */
static bool names_machine(const char *name)
{
	size_t digits = 0;

	for (; *name != '\0' && digits < 8; name++)
		if (strchr("0123456789abcdefABCDEF", *name) != NULL)
			digits++;
		else if (strchr("-:_", *name) == NULL)
			digits = 0;
	return digits == 8;
}

bool manifest_path_is_miscased(const char *path, const char *name)
{
	static const char *const tried[] = {"pxelinux.cfg/+([0-9a-f])", "pxelinux.cfg/default-*",
		"grub.cfg-*", "autoexec.ipxe"};

	if (strcmp(path, name) == 0)
		return false;
	const char *tail = strcasestr(name, "pxelinux.cfg/");

	if (tail == NULL)
		tail = names_machine(name) && !names_machine(basename(name)) ? name
									     : basename(name);
	if (strcmp(path + (tail - name), tail) == 0)
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(tried); i++)
		if (fnmatch(tried[i], tail, FNM_EXTMATCH | FNM_CASEFOLD) == 0)
			return true;
	return names_machine(tail);
}

bool manifest_name_is_taken(const char *image)
{
	static const char *const taken[] = {
		"t", "boot", "blob", "phone-home", "boot.ipxe", "autoexec.ipxe"};

	return ARRAY_HAS_TEXT(taken, ARRAY_COUNT(taken), image);
}

static int check_sorted(Pxe__ImageFile *const *files, size_t count, uint64_t *ret_sum,
	char *ret_error, size_t error_bytes)
{
	struct manifest_order order = {.count = 0};
	char name[96];
	uint64_t sum = 0;

	for (size_t i = 0; i < count; i++) {
		const Pxe__ImageFile *file = files[i];
		if (!manifest_path_is_plain(file->path))
			return error_set(-EINVAL, ret_error, error_bytes,
				"'%s' is not a valid path in an image: use a relative path of at "
				"most %d bytes without '..', backslashes or control characters",
				event_text_clean(file->path, name, sizeof name), MANIFEST_PATH_MAX);
		if (file->sha256.len != 32)
			return error_set(-EINVAL, ret_error, error_bytes, "file %s has no SHA-256",
				file->path);
		if (file->bytes > UINT64_MAX - sum || file->bytes > INT64_MAX)
			return error_set(-EINVAL, ret_error, error_bytes, "file %s is too large",
				file->path);
		sum += file->bytes;
		if (!manifest_order_next(&order, file->path, strlen(file->path)))
			return error_set(-EINVAL, ret_error, error_bytes,
				"path %s occurs twice, or as both a file and a directory",
				file->path);
	}
	*ret_sum = sum;
	return 0;
}

static int check_version(
	const Pxe__ImageVersion *version, size_t files_max, char *ret_error, size_t error_bytes)
{
	Pxe__ImageFile **files;
	uint64_t sum = 0;
	int err;

	assert(version != NULL && ret_error != NULL && error_bytes > 0);
	if (manifest_name_is_taken(version->image))
		return error_set(-EINVAL, ret_error, error_bytes,
			"image name %s is reserved for URLs: choose another", version->image);
	if (version->n_files == 0)
		return error_set(-EINVAL, ret_error, error_bytes, "the image has no files");
	if (version->n_files > files_max)
		return error_set(-E2BIG, ret_error, error_bytes,
			"the image has %zu files, more than %zu: pack some of them into an archive",
			version->n_files, files_max);
	files = sorted_files(version);
	err = check_sorted(files, version->n_files, &sum, ret_error, error_bytes);
	free(files);
	if (err == 0 && version->bytes != 0 && version->bytes != sum)
		return error_set(-EINVAL, ret_error, error_bytes,
			"the image should have %" PRIu64 " bytes, but its files have %" PRIu64,
			version->bytes, sum);
	return err;
}

int manifest_check(const Pxe__ImageVersion *version, char *ret_error, size_t error_bytes)
{
	if (version->n_files <= MANIFEST_FILES_MAX && manifest_is_many(version))
		return error_set(-E2BIG, ret_error, error_bytes,
			"the names of the image's %zu files are too long in total: pack some of "
			"the files into an archive, or shorten their paths",
			version->n_files);
	return check_version(version, MANIFEST_FILES_MAX, ret_error, error_bytes);
}

int manifest_check_many(const Pxe__ImageVersion *version, char *ret_error, size_t error_bytes)
{
	return check_version(version, MANIFEST_MANY_MAX, ret_error, error_bytes);
}

bool manifest_is_many(const Pxe__ImageVersion *version)
{
	return version->n_files > MANIFEST_FILES_MAX ||
	       pxe__image_version__get_packed_size(version) > MANIFEST_LIST_MAX;
}

int manifest_text(const Pxe__ImageVersion *version, char **ret_text, size_t *ret_bytes)
{
	char error[256], hex[65];
	struct strbuf out = {0};
	int err = manifest_check_many(version, error, sizeof error);

	if (err != 0)
		return err;
	Pxe__ImageFile **files = sorted_files(version);
	for (size_t i = 0; i < version->n_files; i++) {
		strbuf_printf(&out, "%s  %" PRIu64 "  %s\n",
			text_hex_format(files[i]->sha256.data, 32, hex, sizeof hex),
			files[i]->bytes, files[i]->path);
	}
	free(files);
	*ret_bytes = out.bytes;
	*ret_text = strbuf_take(&out);
	return 0;
}
