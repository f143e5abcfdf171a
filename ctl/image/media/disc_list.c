#include "ctl/image/media/disc_list.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>
#include <unistr.h>

struct disc_entry *disc_list_append(struct disc_list *list, const char *path, enum disc_kind kind)
{
	ARRAY_PUSH(list->entries, list->count,
		(struct disc_entry){.path = mem_strdup(path), .kind = kind});
	return &list->entries[list->count - 1];
}

int disc_list_add(struct disc_list *list, const struct unpack *unpack, size_t parent,
	const char *name, enum disc_kind kind)
{
	const char *above = list->entries[parent].path;
	char joined[2 * PATH_MAX], path[PATH_MAX];
	int result = unpack_check_count(unpack, list->count);

	snprintf(joined, sizeof joined, "%s%s%s", above, above[0] != '\0' ? "/" : "", name);
	if (result == CTL_OK &&
		(name[0] == '\0' || strcmp(name, ".") == 0 || strchr(name, '/') != NULL))
		result = unpack_refuse_source(unpack, joined, "a file name is corrupt");
	if (result == CTL_OK)
		result = unpack_path(unpack, joined, path);
	if (result == CTL_OK)
		disc_list_append(list, path, kind)->parent = parent;
	return result;
}

int disc_list_check_loop(const struct disc_list *list, const struct unpack *unpack, size_t index)
{
	const struct disc_entry *entry = &list->entries[index];

	while (index != 0) {
		index = list->entries[index].parent;
		if (list->entries[index].block == entry->block)
			return unpack_refuse_source(
				unpack, entry->path, "a directory contains itself");
	}
	return CTL_OK;
}

void disc_list_fini(struct disc_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		free(list->entries[i].path);
		free(list->entries[i].target);
		free(list->entries[i].udf_path);
		free(list->entries[i].extents);
	}
	free(list->entries);
	*list = (struct disc_list){0};
}

bool disc_list_decode(char text[PATH_MAX], const uint8_t *from, size_t bytes, size_t unit_bytes)
{
	uint16_t units[UINT8_MAX];
	const size_t count = bytes / unit_bytes, used = strlen(text);
	size_t length = 0;

	assert(bytes <= UINT8_MAX);
	for (size_t i = 0; i < count; i++)
		units[i] =
			unit_bytes == 1 ? from[i] : (uint16_t)(from[2 * i] << 8 | from[2 * i + 1]);
	uint8_t *name = u16_to_u8(units, count, NULL, &length);
	const bool is_valid =
		name != NULL && used + length < PATH_MAX && memchr(name, 0, length) == NULL;

	if (is_valid)
		*(char *)mempcpy(text + used, name, length) = '\0';
	free(name);
	return is_valid;
}
