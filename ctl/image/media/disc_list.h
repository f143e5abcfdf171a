/* ctl/image/media/disc_list.h: the entries of one file system of a disc image, in memory.
 *
 * A reader starts with the root, then visits the entries in order and appends the children of each
 * directory. Depth is limited by the length of a path, and breadth by UNPACK_ENTRIES_MAX. */
#ifndef CTL_IMAGE_MEDIA_DISC_LIST_H
#define CTL_IMAGE_MEDIA_DISC_LIST_H

#include "ctl/image/media/unpack.h"

#define DISC_BLOCK_BYTES 2048u
/* Limit on all directories and file entries that one reader reads. */
#define DISC_METADATA_BYTES_MAX (UINT64_C(512) << 20)

enum disc_kind { DISC_FILE, DISC_DIRECTORY, DISC_LINK, DISC_OTHER };

struct disc_extent {
	uint64_t offset;
	uint32_t bytes;
};

/* All pointers are heap, and belong to the list. */
struct disc_entry {
	char *path; /* "" for the root */
	enum disc_kind kind;
	size_t parent;  /* index, until the list is sorted */
	uint32_t block; /* where the content begins; 0: it has no block of its own */
	uint64_t bytes; /* as stored */
	char *target;   /* of a link */
	/* A file is read through UDF if it has a path there, else from its extents. */
	char *udf_path;
	struct disc_extent *extents;
	size_t extent_count;
	bool is_zisofs;
};

struct disc_list {
	struct disc_entry *entries;
	size_t count;
};

/* Append a zeroed entry with this path. Entries may move. */
struct disc_entry *disc_list_append(struct disc_list *list, const char *path, enum disc_kind kind);
/* Append the child `name` of the directory at index `parent`, if its name and the number of entries are
 * valid. CTL_OK, or an exit code after printing the error. */
int disc_list_add(struct disc_list *list, const struct unpack *unpack, size_t parent,
	const char *name, enum disc_kind kind);
/* Refuses the directory at `index` if it has the block of a directory above it. */
int disc_list_check_loop(const struct disc_list *list, const struct unpack *unpack, size_t index);
void disc_list_fini(struct disc_list *list);

/* Append up to 255 `bytes` of UTF-16BE, or with `unit_bytes` 1 of Latin-1, to the string `text` as
 * UTF-8. False if that does not fit, or contains a null character or half of a surrogate pair. */
bool disc_list_decode(char text[PATH_MAX], const uint8_t *from, size_t bytes, size_t unit_bytes);

#endif
