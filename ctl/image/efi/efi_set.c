#include "ctl/image/efi/efi_set.h"

#include "ctl/image/transfer/image_fetch.h"
#include "ctl/image/transfer/image_list.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/rule/warning/warning.h"

#include <string.h>

static bool ends_with(const char *text, const char *end)
{
	size_t bytes = strlen(text), end_bytes = strlen(end);

	return bytes >= end_bytes && strcasecmp(text + bytes - end_bytes, end) == 0;
}

bool efi_is_loader_name(const char *path)
{
	return ends_with(path, ".efi") || ends_with(path, ".efi.signed") ||
	       strcmp(basename(path), "wimboot") == 0;
}

bool efi_second_stage(const struct efi_program *shim, char ret_path[EFI_PATH_BYTES])
{
	const char *name = basename(shim->path), *hyphen = strrchr(name, '-');
	bool is_derived =
		shim->info.is_ipxe_shim && hyphen != NULL && strncasecmp(hyphen, "-shim", 5) == 0;
	int bytes = snprintf(ret_path, EFI_PATH_BYTES, "%.*s%s",
		(int)((is_derived ? hyphen : name) - shim->path), shim->path,
		is_derived ? ".efi" : shim->info.second_stage);

	return shim->info.second_stage[0] != '\0' && bytes < EFI_PATH_BYTES;
}

int efi_read_file(const char *source, struct pe_info *ret_info)
{
	size_t bytes;
	char *data;
	int err = file_read(source, EFI_FILE_MAX, &data, &bytes);

	if (err != 0)
		return err;
	pe_info_read((const uint8_t *)data, bytes, ret_info);
	free(data);
	return 0;
}

/* ---- the set */

const struct efi_program *efi_set_find(const struct efi_set *set, const char *path)
{
	for (size_t i = 0; i < set->count; i++)
		if (strcasecmp(set->programs[i]->path, path) == 0)
			return set->programs[i];
	return NULL;
}

struct efi_program *efi_set_add(
	struct efi_set *set, const char *image, const char *path, const struct pe_info *info)
{
	struct efi_program *program = mem_calloc(1, sizeof *program);

	snprintf(program->path, sizeof program->path, "%.140s/%.255s", image, path);
	program->info = *info;
	set->programs = array_reserve(set->programs, set->count + 1, sizeof(struct efi_program *));
	set->programs[set->count++] = program;
	return program;
}

void efi_set_fini(struct efi_set *set)
{
	for (size_t i = 0; i < set->count; i++)
		free(set->programs[i]);
	free(set->programs);
	*set = (struct efi_set){.count = 0};
}

/* ---- from the nodes */

bool efi_image_find(const struct ctl *ctl, struct image_lists *lists, const char *name,
	struct efi_image *ret_image)
{
	*ret_image = (struct efi_image){.ctl = ctl, .members = lists->members, .name = name};
	ret_image->version = image_lists_version(lists, name);
	if (ret_image->version == NULL)
		return false;
	image_list_try(ctl, lists, ret_image->version);
	return true;
}

static bool download(struct efi_set *set, const struct efi_image *image, const Pxe__ImageFile *file,
	struct pe_info *ret_info)
{
	uint8_t *data;
	bool is_read;

	for (size_t i = 0; i < set->count; i++) {
		if (memcmp(set->programs[i]->sha256, file->sha256.data, SHA256_BYTES) == 0) {
			*ret_info = set->programs[i]->info;
			return true;
		}
	}
	if (set->error[0] != '\0')
		return false;
	if (file->bytes == 0 || file->bytes > EFI_FILE_MAX) {
		*ret_info = (struct pe_info){.kind = PE_NONE};
		return true;
	}
	data = mem_alloc(file->bytes);
	is_read = image_fetch_peek(image->ctl, image->members, file, data, file->bytes, set->error);
	if (is_read)
		pe_info_read(data, file->bytes, ret_info);
	free(data);
	return is_read;
}

const struct efi_program *efi_set_fetch(
	struct efi_set *set, const struct efi_image *image, const char *path, bool is_kernel)
{
	const Pxe__ImageFile *file = warning_find_file(image->version, path);
	const struct efi_program *known;
	struct efi_program *program;
	char whole[EFI_PATH_BYTES];
	struct pe_info info;

	if (file == NULL || file->sha256.len != SHA256_BYTES)
		return NULL;
	snprintf(whole, sizeof whole, "%.140s/%.255s", image->name, file->path);
	known = efi_set_find(set, whole);
	if (known != NULL && memcmp(known->sha256, file->sha256.data, SHA256_BYTES) == 0)
		return known;
	if (!download(set, image, file, &info))
		return NULL;
	program = efi_set_add(set, image->name, file->path, &info);
	memcpy(program->sha256, file->sha256.data, SHA256_BYTES);
	program->is_kernel = is_kernel;
	return program;
}

const struct efi_program *efi_set_fetch_loader(
	struct efi_set *set, const struct efi_image *image, const char *path)
{
	const struct efi_program *loader = efi_set_fetch(set, image, path, false);
	char second[EFI_PATH_BYTES];

	if (loader != NULL && efi_second_stage(loader, second))
		efi_set_fetch(set, image, second + strcspn(second, "/") + 1, false);
	return loader;
}

void efi_set_fetch_all(struct efi_set *set, const struct efi_image *image)
{
	size_t count = 0;

	for (size_t i = 0; i < image->version->n_files; i++) {
		const char *path = image->version->files[i]->path;
		if (!efi_is_loader_name(path))
			continue;
		if (count++ < EFI_LOADERS_MAX)
			efi_set_fetch(set, image, path, false);
		else
			set->skipped++;
	}
}
