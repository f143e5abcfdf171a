#include "ctl/image/media/disc.h"

#include "ctl/image/media/disc_iso.h"
#include "ctl/image/media/disc_udf.h"
#include "ctl/image/media/disc_whole.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <string.h>

struct disc {
	struct unpack *unpack;
	struct disc_list files; /* what is unpacked */
	struct disc_udf *udf;   /* NULL: the disc has no UDF */
};

/* ---- lookups */

static int by_block(const void *a, const void *b)
{
	uint32_t x = ((const struct disc_entry *)a)->block,
		 y = ((const struct disc_entry *)b)->block;

	return x < y ? -1 : x > y;
}

static int by_path(const void *a, const void *b)
{
	return strcmp(((const struct disc_entry *)a)->path, ((const struct disc_entry *)b)->path);
}

/* The entry of `list`, which is sorted by block, that is the same file as `entry`; else NULL. */
static const struct disc_entry *find_twin(
	const struct disc_list *list, const struct disc_entry *entry)
{
	const struct disc_entry *twin =
		bsearch(entry, list->entries, list->count, sizeof *entry, by_block);

	return entry->kind == DISC_FILE && entry->block != 0 && twin != NULL &&
			       twin->kind == DISC_FILE
		       ? twin
		       : NULL;
}

/* ---- discs with several directory trees */

static void take_content(struct disc_entry *entry, const struct disc_entry *from)
{
	free(entry->udf_path);
	free(entry->extents);
	entry->udf_path = from->udf_path != NULL ? mem_strdup(from->udf_path) : NULL;
	entry->extents = mem_dup(from->extents, from->extent_count * sizeof *from->extents);
	entry->extent_count = from->extent_count;
	entry->block = from->block;
	entry->bytes = from->bytes;
}

/* Add the files of `other` that `files` lacks. Empty files cannot be matched by their block, and may
 * stand for links, so only those of UDF, which has the full names, count. */
static void add_missing(struct disc_list *files, struct disc_list *other)
{
	size_t count = files->count;

	ARRAY_SORT(files->entries, files->count, by_block);
	for (size_t i = 0; i < other->count; i++)
		if (find_twin(files, &other->entries[i]) != NULL)
			other->entries[i].kind = DISC_OTHER;
	ARRAY_SORT(files->entries, files->count, by_path);
	for (size_t i = 0; i < other->count; i++) {
		const struct disc_entry *file = &other->entries[i];
		struct disc_entry *entry;
		if (file->kind != DISC_FILE || (file->bytes == 0 && file->udf_path == NULL))
			continue;
		entry = bsearch(file, files->entries, count, sizeof *entry, by_path);
		if (entry == NULL)
			take_content(disc_list_append(files, file->path, DISC_FILE), file);
		else if (entry->kind == DISC_FILE && entry->bytes < file->bytes &&
			 file->udf_path != NULL)
			take_content(entry, file);
	}
}

/* genisoimage -allow-limited-size records only 32 bits of a file's size outside UDF. */
static void restore_sizes(struct disc_list *files, struct disc_list *other)
{
	ARRAY_SORT(other->entries, other->count, by_block);
	for (size_t i = 0; i < files->count; i++) {
		const struct disc_entry *twin = find_twin(other, &files->entries[i]);
		if (twin != NULL && twin->udf_path != NULL && twin->bytes > files->entries[i].bytes)
			take_content(&files->entries[i], twin);
	}
}

/* Read an ISO 9660 tree, or with NULL that of UDF. The first tree becomes disc->files;
 * later ones complete it. */
static int read_tree(struct disc *disc, const struct disc_iso_tree *tree)
{
	struct disc_list other = {0};
	struct disc_list *list = disc->files.count == 0 ? &disc->files : &other;
	int result = tree != NULL ? disc_iso_list(disc->unpack, tree, list)
				  : disc_udf_list(disc->udf, list);

	if (result == CTL_OK && list == &other) {
		restore_sizes(&disc->files, &other);
		add_missing(&disc->files, &other);
	}
	disc_list_fini(&other);
	return result;
}

static int read_trees(struct disc *disc, const struct disc_volume *volume)
{
	bool has_rock = volume->primary.has_rock;
	int result = has_rock ? read_tree(disc, &volume->primary) : CTL_OK;

	if (result == CTL_OK && volume->has_udf) {
		disc->udf = disc_udf_new(disc->unpack);
		result = read_tree(disc, NULL);
	}
	if (result == CTL_OK && !has_rock && volume->joliet.root != 0)
		result = read_tree(disc, &volume->joliet);
	if (result == CTL_OK && !has_rock && (volume->has_iso || !volume->has_udf))
		result = read_tree(disc, &volume->primary);
	return result;
}

/* ---- writing */

/* Hard links, and duplicates that the mastering program stored once. */
static bool has_same_content(const struct disc_entry *a, const struct disc_entry *b)
{
	return a->kind == DISC_FILE && b->kind == DISC_FILE && a->block != 0 &&
	       a->block == b->block && a->bytes == b->bytes && a->is_zisofs == b->is_zisofs;
}

static int write_entry(const struct disc *disc, const struct disc_entry *entry)
{
	struct unpack *unpack = disc->unpack;

	switch (entry->kind) {
	case DISC_FILE:
		return entry->udf_path != NULL ? disc_udf_copy(disc->udf, entry)
					       : disc_iso_file_copy(unpack, entry);
	case DISC_DIRECTORY:
		return entry->path[0] != '\0' ? unpack_directories(unpack, entry->path, true)
					      : CTL_OK;
	case DISC_LINK: return unpack_link_add(unpack, entry->path, entry->target);
	case DISC_OTHER: break;
	}
	unpack_leave_out(unpack, entry->path, "neither a file nor a directory");
	return CTL_OK;
}

static int write_entries(struct disc *disc)
{
	struct disc_list *list = &disc->files;
	int result = CTL_OK;

	ARRAY_SORT(list->entries, list->count, by_block); /* read the image from front to back */
	for (size_t i = 0; result == CTL_OK && i < list->count; i++) {
		const struct disc_entry *entry = &list->entries[i];
		result = i > 0 && has_same_content(entry - 1, entry)
				 ? unpack_hard_link(disc->unpack, entry->path, entry[-1].path)
				 : write_entry(disc, entry);
	}
	return result;
}

bool disc_is(int fd)
{
	struct disc_volume volume;

	disc_iso_probe(fd, &volume);
	return volume.has_iso || volume.has_udf;
}

int disc_unpack(struct unpack *unpack)
{
	struct disc disc = {.unpack = unpack};
	struct disc_volume volume;
	int result;

	disc_iso_probe(unpack->source_fd, &volume);
	result = disc_whole_check(unpack->ctl, unpack->source);
	if (result == CTL_OK)
		result = read_trees(&disc, &volume);
	if (result == CTL_OK)
		result = write_entries(&disc);
	disc_udf_free(disc.udf);
	disc_list_fini(&disc.files);
	return result;
}
