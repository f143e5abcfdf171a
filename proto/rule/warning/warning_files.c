/* Warnings about the images and files that a profile names. */
#include "proto/rule/warning/warning_impl.h"

#include "proto/base/mem.h"
#include "proto/base/suggest.h"
#include "proto/codec/file_modes.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/image.h"
#include "proto/rule/field/field.h"
#include "proto/rule/profile/initrd.h"
#include "proto/rule/profile/memory_need.h"
#include "proto/wire/disk/disk_map.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* UEFI fails to load further files after a large one, and GRUB's waiting transfers time out. */
#define LARGE_INITRD_BYTES ((uint64_t)512 << 20)

bool warning_is_iso(const char *path)
{
	size_t bytes = strlen(path);

	return bytes > 4 && strcasecmp(path + bytes - 4, ".iso") == 0;
}

const Pxe__ImageFile *warning_find_file(const Pxe__ImageVersion *version, const char *path)
{
	const Pxe__ImageFile *found = NULL;
	size_t count = 0;

	for (size_t i = 0; i < version->n_files; i++) {
		if (strcmp(version->files[i]->path, path) == 0)
			return version->files[i];
		if (strcasecmp(version->files[i]->path, path) == 0) {
			found = version->files[i];
			count++;
		}
	}
	return count == 1 ? found : NULL;
}

/* False if the version may have the file. *ret_bytes is 0 unless its size is known. */
static bool lacks_file(const struct warning_check *check, const Pxe__ImageVersion *version,
	const char *path, uint64_t *ret_bytes)
{
	const Pxe__ImageFile *file = warning_find_file(version, path);

	*ret_bytes = file != NULL ? file->bytes : 0;
	if (version->list_files == 0)
		return file == NULL;
	return check->has_file != NULL &&
	       check->has_file(check->ctx, version, path, ret_bytes) == 0;
}

static const char *nearest_file(const Pxe__ImageVersion *version, const char *path)
{
	const char **names = mem_calloc(version->n_files, sizeof *names);

	for (size_t i = 0; i < version->n_files; i++)
		names[i] = version->files[i]->path;
	const char *nearest = suggest_nearest(path, names, version->n_files);
	free(names);
	return nearest;
}

void warning_check_file(const struct warning_check *check, const Pxe__ImageVersion *version,
	const char *path, const char *field, size_t index)
{
	uint64_t bytes;

	if (path[0] == '\0' || !lacks_file(check, version, path, &bytes))
		return;
	char *listed = version->list_files > 0 && check->suggest_file != NULL
			       ? check->suggest_file(check->ctx, version, path)
			       : NULL;
	const char *nearest = listed != NULL ? listed : nearest_file(version, path);

	warning_add(check, WARNING_FILE_MISSING, field, index,
		CODE(file_missing, nearest != NULL ? "did you mean '" : "",
			nearest != NULL ? nearest : "",
			nearest != NULL ? "'? All its files" : "its files", version->image),
		"image %s has no file '%.255s'", version->image, path);
	free(listed);
}

static void check_initrd(const struct warning_check *check, const Pxe__Profile *profile,
	size_t index, const Pxe__ImageVersion *version)
{
	const char *whole = profile->initrd[index];
	struct initrd_entry entry;
	uint64_t bytes;

	if (!lacks_file(check, version, whole, &bytes))
		return;
	if (!initrd_split(whole, &entry)) {
		warning_check_file(check, version, whole, "initrd", index);
		if (strchr(whole, '=') != NULL)
			warning_add(check, WARNING_INITRD_INVALID, "initrd", index,
				CODE_ONLY(initrd_invalid),
				"in PATH=NAME, the name may have only letters, digits and . _ + - /");
	} else if (lacks_file(check, version, entry.path, &bytes)) {
		if (initrd_template(profile, entry.path) == NULL)
			warning_check_file(check, version, entry.path, "initrd", index);
	} else if (bytes > INITRD_FILE_MAX) {
		warning_add(check, WARNING_INITRD_INVALID, "initrd", index,
			CODE_ONLY(initrd_invalid),
			"%.200s is too large for an initramfs, whose files must be smaller than 4 GiB: "
			"machines cannot boot this profile",
			entry.path);
	}
}

static void check_files(const struct warning_check *check, const Pxe__Profile *profile,
	const Pxe__ImageVersion *version)
{
	warning_check_file(check, version, profile->kernel, "kernel", 0);
	for (size_t i = 0; i < profile->n_initrd; i++)
		check_initrd(check, profile, i, version);
	warning_check_file(check, version, profile->iso, "iso", 0);
	warning_check_file(check, version, profile->shim, "shim", 0);
}

/* A profile may be added before its image, but a mistyped name looks the same. */
static const Pxe__ImageVersion *find_image(const struct warning_check *check, const char *field,
	const char *reference, const char *source)
{
	const int bytes = (int)strcspn(reference, "@");
	const Pxe__ImageVersion *version;
	bool is_missing = false;

	if (check->image == NULL || reference[0] == '\0')
		return NULL;
	version = check->image(check->ctx, reference, &is_missing);
	if (is_missing)
		warning_add(check, WARNING_IMAGE_MISSING, field, 0,
			CODE(image_missing, bytes, reference, source), "there is no image %.*s yet",
			bytes, reference);
	return version;
}

struct sized_image {
	const struct warning_check *check;
	const Pxe__ImageVersion *version;
};

static uint64_t file_bytes(const void *ctx, const char *path)
{
	const struct sized_image *image = ctx;
	uint64_t bytes;

	return lacks_file(image->check, image->version, path, &bytes) ? 0 : bytes;
}

static void check_memory(const struct warning_check *check, const Pxe__Profile *profile,
	const Pxe__ImageVersion *version)
{
	const struct memory_need need =
		memory_need_of(profile, file_bytes, &(struct sized_image){check, version});

	if (need.reason[0] != '\0')
		warning_add(check, WARNING_MEMORY_NEED, "memory_mib", 0, CODE(memory_need),
			"the machine needs %s of memory: %s", MEMORY_SIZE(need.bytes), need.reason);
}

static void check_initrd_order(const struct warning_check *check, const Pxe__Profile *profile,
	const Pxe__ImageVersion *version)
{
	struct initrd_entry entry;

	for (size_t i = 0; i + 1 < profile->n_initrd; i++)
		if (initrd_split(profile->initrd[i], &entry) &&
			file_bytes(&(struct sized_image){check, version}, entry.path) >=
				LARGE_INITRD_BYTES)
			warning_add(check, WARNING_INITRD_INVALID, "initrd", i,
				CODE(initrd_invalid),
				"UEFI and GRUB may fail to load the initrds that follow %.200s, which is "
				"large",
				entry.path);
}

void warning_check_images(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__ImageVersion *version = find_image(check, "image", profile->image, "DIR");
	uint64_t bytes;

	if (version != NULL) {
		check_files(check, profile, version);
		check_memory(check, profile, version);
		check_initrd_order(check, profile, version);
	}
	version = find_image(check, "disk_image", profile->disk_image, "FILE --disk");
	if (version != NULL && lacks_file(check, version, DISK_MAP_FILE, &bytes))
		warning_add(check, WARNING_FILE_MISSING, "disk_image", 0, CODE(image_not_disk),
			"image %s is not a disk image", version->image);
}

void warning_check_system_files(const struct warning_check *check, const ProtobufCMessage *object)
{
	size_t *count;
	char ***names = field_at(object, "files", &count);

	for (size_t i = 0; names != NULL && check->image != NULL && i < *count; i++) {
		const char *name = (*names)[i];
		bool is_missing = false;
		const Pxe__ImageVersion *version = check->image(check->ctx, name, &is_missing);

		if (is_missing ||
			(version != NULL && warning_find_file(version, FILE_MODES) == NULL))
			warning_add(check, WARNING_FILE_MISSING, "files", i,
				CODE(files_unusable, name),
				"image %s %s, so the diskless machines of this scope would not start",
				name,
				is_missing ? "does not exist" : "was not pushed with --files");
	}
}
