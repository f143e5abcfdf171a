/* store/kv/kv_check.c: is the file a sound LMDB file? Before LMDB itself looks at it.
 *
 * LMDB trusts its file: a page that the disk changed makes it read outside of its map, or write
 * over pages in use. So each start walks all of the trees once, as the newest head page has them,
 * with every number checked: pages in range and used once, free ones not used at all, keys in
 * order, as many as there should be. kv_scan() repeats that while the node runs. The values have
 * checksums of their own.
 *
 * Format: LMDB 0.9, data version 1, 64 bit, native byte order (lmdb's mdb.c: MDB_page, MDB_node,
 * MDB_db, MDB_meta).
 */
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "store/kv/kv_internal.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAGIC          0xBEEFC0DEu
#define DATA_VERSION   1
#define NO_PAGE        UINT64_MAX
#define META_PAGES     2
#define DIRECT_BYTES   ((size_t)256 << 10) /* of one read that bypasses the page cache */
#define PAGE_HEAD      16
#define PAGE_HEAD_NEXT 24 /* in LMDB 1.0 */
#define NODE_HEAD      8
#define DB_BYTES       48
#define PAGE_MIN_BYTES 256
#define PAGE_MAX_BYTES 65536
#define DEPTH_MAX      32
#define PAGES_MAX      ((uint64_t)1 << 28)
#define PAGE_BRANCH    0x01
#define PAGE_LEAF      0x02
#define PAGE_OVERFLOW  0x04
#define PAGE_META      0x08
#define TREE_FLAGS     0x7e /* those that change how LMDB reads a tree */
#define NODE_BIG       0x01 /* the value stands in pages of its own */
#define NODE_SUB       0x02 /* the value is a tree */

struct tree {
	uint16_t flags, depth;
	uint64_t entries, root;
};

struct key {
	uint8_t byte[KV_KEY_MAX_BYTES];
	size_t bytes;
	bool known;
};

struct level {
	uint8_t *page; /* page_bytes */
	unsigned next, count;
};

struct check {
	int fd;
	uint64_t file_bytes, last_page;
	size_t page_bytes;
	uint8_t *seen;       /* a bit for each page that is used, or free */
	uint8_t *unused;     /* likewise, if it is free */
	uint64_t last_freed; /* the highest key of the free list: the transaction that wrote it */
	struct level level[DEPTH_MAX];
	struct tree sub[8]; /* trees named in the main tree */
	unsigned sub_count;
	const char *wrong; /* NULL: nothing yet */
};

static uint16_t u16_at(const uint8_t *at)
{
	uint16_t value;
	memcpy(&value, at, sizeof value);
	return value;
}

static uint32_t u32_at(const uint8_t *at)
{
	uint32_t value;
	memcpy(&value, at, sizeof value);
	return value;
}

static uint64_t u64_at(const uint8_t *at)
{
	uint64_t value;
	memcpy(&value, at, sizeof value);
	return value;
}

static struct tree tree_at(const uint8_t *at)
{
	return (struct tree){.flags = u16_at(at + 4),
		.depth = u16_at(at + 6),
		.entries = u64_at(at + 32),
		.root = u64_at(at + 40)};
}

static bool wrong(struct check *check, const char *what)
{
	if (!check->wrong)
		check->wrong = what;
	return false;
}

/* Mark a page; false: it is out of range, or marked. */
static bool take(struct check *check, uint64_t page)
{
	uint8_t bit;

	if (page < META_PAGES || page > check->last_page)
		return wrong(check, "a page number is out of range");
	bit = (uint8_t)(1u << page % 8);
	if (check->seen[page / 8] & bit)
		return wrong(check, "a page is used twice");
	check->seen[page / 8] |= bit;
	return true;
}

static bool read_at(struct check *check, uint64_t offset, void *to, size_t bytes)
{
	if (offset > check->file_bytes || bytes > check->file_bytes - offset)
		return wrong(check, "the file is truncated");
	if (pread(check->fd, to, bytes, (off_t)offset) != (ssize_t)bytes)
		return wrong(check, "a page cannot be read");
	return true;
}

/* ---- values */

/* The pages of a value too large for a leaf; ret_value (bytes) may be NULL. */
static bool check_overflow(struct check *check, uint64_t page, size_t bytes, uint8_t *ret_value)
{
	uint64_t count = (PAGE_HEAD - 1 + (uint64_t)bytes) / check->page_bytes + 1;
	uint64_t offset = page * check->page_bytes;
	uint8_t head[PAGE_HEAD];

	if (!take(check, page) || !read_at(check, offset, head, sizeof head))
		return false;
	if (u64_at(head) != page || u16_at(head + 10) != PAGE_OVERFLOW || u32_at(head + 12) < count)
		return wrong(check, "a page is invalid");
	for (uint64_t i = 1; i < u32_at(head + 12); i++)
		if (!take(check, page + i))
			return false;
	if (ret_value)
		return read_at(check, offset + PAGE_HEAD, ret_value, bytes);
	return offset + PAGE_HEAD + bytes <= check->file_bytes ||
	       wrong(check, "the file is truncated");
}

/* A list of free pages: their count, then their numbers, falling. */
static bool check_free(struct check *check, const uint8_t *value, size_t bytes)
{
	uint64_t count, above = NO_PAGE;

	if (bytes < 8 || (count = u64_at(value)) > bytes / 8 - 1)
		return wrong(check, "the list of free pages is invalid");
	for (uint64_t i = 1; i <= count; i++) {
		uint64_t page = u64_at(value + 8 * i);

		if (page >= above)
			return wrong(check, "the list of free pages is invalid");
		if (!take(check, page))
			return false;
		check->unused[page / 8] |= (uint8_t)(1u << page % 8);
		above = page;
	}
	return true;
}

enum purpose { PURPOSE_FREE, PURPOSE_MAIN, PURPOSE_DATA };

static bool check_value(struct check *check, enum purpose purpose, const uint8_t *value,
	size_t bytes, unsigned flags, size_t room_bytes)
{
	uint8_t *copy = NULL;
	bool sound;

	if ((flags & ~(unsigned)(NODE_BIG | NODE_SUB)) != 0)
		return wrong(check, "a record is invalid");
	if (flags & NODE_SUB) {
		if (purpose != PURPOSE_MAIN || bytes != DB_BYTES || bytes > room_bytes ||
			check->sub_count == ARRAY_COUNT(check->sub))
			return wrong(check, "the list of databases is invalid");
		check->sub[check->sub_count++] = tree_at(value);
		return true;
	}
	if (!(flags & NODE_BIG)) {
		if (bytes > room_bytes)
			return wrong(check, "a record extends beyond its page");
		return purpose != PURPOSE_FREE || check_free(check, value, bytes);
	}
	if (room_bytes < 8)
		return wrong(check, "a record extends beyond its page");
	if (bytes > check->file_bytes)
		return wrong(check, "a record is larger than the file");
	if (purpose == PURPOSE_FREE)
		copy = mem_alloc(bytes);
	sound = check_overflow(check, u64_at(value), bytes, copy) &&
		(!copy || check_free(check, copy, bytes));
	free(copy);
	return sound;
}

/* ---- trees */

/* Integer keys have 8 bytes, which the callers make sure of. */
static int compare(
	const struct tree *tree, const uint8_t *a, size_t a_bytes, const uint8_t *b, size_t b_bytes)
{
	size_t common = a_bytes < b_bytes ? a_bytes : b_bytes;
	int order;

	if (tree->flags & MDB_INTEGERKEY)
		return u64_at(a) < u64_at(b) ? -1 : u64_at(a) > u64_at(b);
	order = memcmp(a, b, common);
	return order ? order : a_bytes < b_bytes ? -1 : a_bytes > b_bytes;
}

/* Keys come in order; `at_least` the last one, or beyond it. */
static bool check_key(struct check *check, const struct tree *tree, struct key *last,
	const uint8_t *key, size_t bytes, bool at_least)
{
	int order;

	if (bytes == 0 || bytes > KV_KEY_MAX_BYTES || (tree->flags & MDB_INTEGERKEY && bytes != 8))
		return wrong(check, "a key is invalid");
	order = last->known ? compare(tree, last->byte, last->bytes, key, bytes) : -1;
	if (order > 0 || (order == 0 && !at_least))
		return wrong(check, "keys are out of order");
	memcpy(last->byte, key, bytes);
	last->bytes = bytes;
	last->known = true;
	return true;
}

/* Bytes of the node at `at`, of which the head lies inside of the page. */
static size_t node_bytes(const uint8_t *page, unsigned at, bool leaf)
{
	size_t bytes = NODE_HEAD + (size_t)u16_at(page + at + 6);

	if (leaf)
		bytes += u16_at(page + at + 4) & NODE_BIG ? 8 : u32_at(page + at);
	return bytes + bytes % 2;
}

/* The nodes of a page fill it from `upper` to its end, side by side: LMDB moves them as one block.
 */
static bool tiles(struct check *check, const struct level *level, unsigned upper, bool leaf)
{
	uint8_t starts[PAGE_MAX_BYTES / 2 / 8] = {0};
	unsigned nodes = 0;
	size_t at;

	for (unsigned i = 0; i < level->count; i++) {
		at = u16_at(level->page + PAGE_HEAD + 2 * i);
		if (at % 2 || at < upper || at + NODE_HEAD > check->page_bytes)
			return false;
		starts[at / 2 / 8] |= (uint8_t)(1u << at / 2 % 8);
	}
	for (at = upper; at < check->page_bytes; nodes++) {
		if (at % 2 || !(starts[at / 2 / 8] & 1u << at / 2 % 8))
			return false;
		at += node_bytes(level->page, (unsigned)at, leaf);
	}
	return at == check->page_bytes && nodes == level->count;
}

/* Read the page of a tree at this depth, and see that its nodes' places are inside of it. */
static bool enter(struct check *check, const struct tree *tree, unsigned depth, uint64_t page)
{
	struct level *level = &check->level[depth];
	unsigned kind = depth + 1 == tree->depth ? PAGE_LEAF : PAGE_BRANCH, lower, upper;

	if (!level->page)
		level->page = mem_alloc(PAGE_MAX_BYTES);
	if (!take(check, page) ||
		!read_at(check, page * check->page_bytes, level->page, check->page_bytes))
		return false;
	lower = u16_at(level->page + 12);
	upper = u16_at(level->page + 14);
	if (u64_at(level->page) != page || u16_at(level->page + 10) != kind || lower <= PAGE_HEAD ||
		lower % 2 || upper < lower || upper > check->page_bytes)
		return wrong(check, "a page is invalid");
	level->next = 0;
	level->count = (lower - PAGE_HEAD) / 2;
	return tiles(check, level, upper, kind == PAGE_LEAF) ||
	       wrong(check, "the records of a page are inconsistent");
}

static unsigned flags_of_table(const struct key *name)
{
	const char *log = kv_table_name(KV_LOG);

	return name->bytes == strlen(log) && memcmp(name->byte, log, name->bytes) == 0
		       ? MDB_INTEGERKEY
		       : 0;
}

static bool check_leaf(struct check *check, const struct tree *tree, enum purpose purpose,
	struct level *level, struct key *last, bool *below, uint64_t *count)
{
	for (; level->next < level->count; level->next++) {
		const uint8_t *node =
			level->page + u16_at(level->page + PAGE_HEAD + 2 * level->next);
		size_t key_bytes = u16_at(node + 6);
		const uint8_t *value = node + NODE_HEAD + key_bytes;

		if (!check_key(check, tree, last, node + NODE_HEAD, key_bytes, *below) ||
			!check_value(check, purpose, value, u32_at(node), u16_at(node + 4),
				(size_t)(level->page + check->page_bytes - value)))
			return false;
		if (purpose == PURPOSE_FREE)
			check->last_freed = u64_at(last->byte);
		if ((u16_at(node + 4) & NODE_SUB) && tree_at(value).flags != flags_of_table(last))
			return wrong(check, "the list of databases is invalid");
		*below = false;
		(*count)++;
	}
	return true;
}

static bool check_tree(struct check *check, const struct tree *tree, enum purpose purpose)
{
	struct key last = {.known = false};
	uint64_t count = 0;
	unsigned depth = 0;
	bool below = false; /* a branch's key went before: the next leaf's is not below it */

	if (tree->root == NO_PAGE)
		return (tree->entries == 0 && tree->depth == 0) ||
		       wrong(check, "a tree is missing");
	if (tree->depth == 0 || tree->depth > DEPTH_MAX)
		return wrong(check, "a tree is invalid");
	if (!enter(check, tree, 0, tree->root))
		return false;
	for (;;) {
		struct level *level = &check->level[depth];

		if (depth + 1 == tree->depth &&
			!check_leaf(check, tree, purpose, level, &last, &below, &count))
			return false;
		if (level->next == level->count) {
			if (depth == 0)
				break;
			depth--;
			continue;
		}
		const uint8_t *node =
			level->page + u16_at(level->page + PAGE_HEAD + 2 * level->next);
		uint64_t child = u32_at(node) | (uint64_t)u16_at(node + 4) << 32;
		/* The first key of a branch says nothing. */
		if (level->next++ > 0) {
			if (!check_key(
				    check, tree, &last, node + NODE_HEAD, u16_at(node + 6), false))
				return false;
			below = true;
		}
		if (!enter(check, tree, ++depth, child))
			return false;
	}
	return count == tree->entries || wrong(check, "records are missing");
}

/* ---- the file */

static uint64_t transaction_of(const uint8_t *head)
{
	return u64_at(head + 144);
}

static bool read_head(int fd, uint64_t offset, uint8_t ret_head[KV_META_BYTES])
{
	return pread(fd, ret_head, KV_META_BYTES, (off_t)offset) == KV_META_BYTES &&
	       u16_at(ret_head + 10) == PAGE_META && u32_at(ret_head + 16) == MAGIC &&
	       u32_at(ret_head + 20) == DATA_VERSION;
}

const char *kv_check_heads(int fd, struct kv_heads *ret_heads)
{
	uint8_t head[META_PAGES][KV_META_BYTES];

	if (!read_head(fd, 0, head[0]))
		return "a meta page is invalid";
	const uint32_t page_bytes = u32_at(head[0] + 40);

	if (page_bytes < PAGE_MIN_BYTES || page_bytes > PAGE_MAX_BYTES / 2 ||
		(page_bytes & (page_bytes - 1)))
		return "its page size is invalid";
	if (!read_head(fd, page_bytes, head[1]))
		return "a meta page is invalid";
	if (u32_at(head[1] + 40) != page_bytes)
		return "its meta pages differ in page size";
	const unsigned newer = transaction_of(head[0]) < transaction_of(head[1]);

	memcpy(ret_heads->newer, head[newer], KV_META_BYTES);
	memcpy(ret_heads->older, head[1 - newer], KV_META_BYTES);
	const uint64_t transaction = transaction_of(ret_heads->newer);

	/* The two pages take turns. */
	if (transaction != 0 &&
		(transaction % 2 != newer || transaction_of(ret_heads->older) != transaction - 1))
		return "a meta page is outdated";
	return NULL;
}

/* Begins the check of the trees that this meta page names, with the list of free pages. */
static bool check_begin(struct check *check, int fd, const uint8_t *head)
{
	const struct tree free_pages = tree_at(head + 40);
	struct stat file;

	*check = (struct check){
		.fd = fd, .page_bytes = u32_at(head + 40), .last_page = u64_at(head + 136)};
	if (fstat(fd, &file) != 0)
		return wrong(check, "its size cannot be read");
	check->file_bytes = (uint64_t)file.st_size;
	if (check->last_page < META_PAGES - 1 || check->last_page > PAGES_MAX ||
		check->last_page > u64_at(head + 32) / check->page_bytes)
		return wrong(check, "its number of pages is invalid");
	if ((free_pages.flags & TREE_FLAGS) != MDB_INTEGERKEY || tree_at(head + 88).flags != 0)
		return wrong(check, "a meta page is invalid");
	check->seen = mem_calloc(1, check->last_page / 8 + 1);
	check->unused = mem_calloc(1, check->last_page / 8 + 1);
	return check_tree(check, &free_pages, PURPOSE_FREE);
}

static void check_end(struct check *check)
{
	for (unsigned i = 0; i < DEPTH_MAX; i++)
		free(check->level[i].page);
	free(check->seen);
	free(check->unused);
}

/* LMDB uses the meta page with the higher transaction id, so a flipped bit there would silently undo the
 * last commit. Each transaction also leaves its id in the list of free pages. */
static bool check_transaction(struct check *check, const struct kv_heads *heads)
{
	const uint64_t transaction = transaction_of(heads->newer);
	struct check older;
	const bool is_superseded =
		check_begin(&older, check->fd, heads->older) && older.last_freed > transaction;

	check_end(&older);
	if (is_superseded || (check->last_freed != 0 && check->last_freed != transaction))
		return wrong(check, "a meta page is outdated");
	return true;
}

static bool is_in_use(const struct check *check, uint64_t page)
{
	return page <= check->last_page && (page + 1) * check->page_bytes <= check->file_bytes &&
	       ((check->seen[page / 8] & ~check->unused[page / 8]) >> page % 8 & 1) != 0;
}

/* Returns false if the comparison cannot or need not continue. */
static bool compare_with_disk(struct check *check, int direct_fd, uint64_t first, uint8_t *buffer)
{
	const off_t offset = (off_t)(first * check->page_bytes);
	const ssize_t stored = pread(direct_fd, buffer, DIRECT_BYTES, offset);

	if (stored < 0)
		return errno == EIO ? wrong(check, "a page cannot be read") : false;
	const ssize_t cached = pread(check->fd, buffer + DIRECT_BYTES, (size_t)stored, offset);

	for (size_t at = 0; (ssize_t)(at + check->page_bytes) <= cached; at += check->page_bytes)
		if (is_in_use(check, first + at / check->page_bytes) &&
			memcmp(buffer + at, buffer + DIRECT_BYTES + at, check->page_bytes) != 0)
			return wrong(check, "a page on the disk differs from its copy in memory");
	return true;
}

/* All other reads come from the page cache, which would hide damage on the disk until the next reboot.
 * A file system without direct I/O is not compared. */
static void check_disk(struct check *check)
{
	char path[32];

	snprintf(path, sizeof path, "/proc/self/fd/%d", check->fd);
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT);
	uint8_t *buffer = fd >= 0 ? aligned_alloc(PAGE_MAX_BYTES, 2 * DIRECT_BYTES) : NULL;

	for (uint64_t page = 0; buffer != NULL && page <= check->last_page; page++) {
		if (!is_in_use(check, page))
			continue;
		if (!compare_with_disk(check, fd, page, buffer))
			break;
		page += DIRECT_BYTES / check->page_bytes - 1;
	}
	free(buffer);
	if (fd >= 0)
		close(fd);
}

const char *kv_check_pages(int fd, const struct kv_heads *heads)
{
	const struct tree names = tree_at(heads->newer + 88);
	struct check check;
	bool is_sound = check_begin(&check, fd, heads->newer) && check_transaction(&check, heads) &&
			check_tree(&check, &names, PURPOSE_MAIN);

	for (unsigned i = 0; is_sound && i < check.sub_count; i++)
		is_sound = check_tree(&check, &check.sub[i], PURPOSE_DATA);
	if (is_sound)
		check_disk(&check);
	check_end(&check);
	return check.wrong;
}

/* Returns the magic number and the data version that follow a page's header, or 0 if it is no meta page. */
static uint64_t read_signature(int fd, size_t header_end)
{
	uint8_t bytes[14]; /* the header ends with its flags and two bounds */

	return pread(fd, bytes, sizeof bytes, (off_t)header_end - 6) == sizeof bytes &&
			       u16_at(bytes) == PAGE_META
		       ? (uint64_t)u32_at(bytes + 6) << 32 | u32_at(bytes + 10)
		       : 0;
}

/* Damage does not give both meta pages the same wrong signature. */
bool kv_check_is_foreign(int fd)
{
	const size_t header = read_signature(fd, PAGE_HEAD) != 0 ? PAGE_HEAD : PAGE_HEAD_NEXT;
	const uint64_t signature = read_signature(fd, header);

	if (signature == 0 || signature == ((uint64_t)MAGIC << 32 | DATA_VERSION))
		return false;
	for (size_t page_bytes = PAGE_MIN_BYTES; page_bytes <= PAGE_MAX_BYTES; page_bytes *= 2)
		if (read_signature(fd, page_bytes + header) == signature)
			return true;
	return false;
}

int kv_check_file(const struct kv *kv, char *ret_error, size_t error_bytes)
{
	const int fd = open(kv->file, O_RDONLY | O_CLOEXEC);
	const char *why = NULL;
	struct kv_heads heads;

	if (fd < 0)
		return 0; /* new, or LMDB says why it cannot be opened */
	if (kv_check_is_foreign(fd)) {
		close(fd);
		return error_set(-EPROTONOSUPPORT, ret_error, error_bytes,
			"%s was written by an LMDB with another file format, which the installed library "
			"(%s) cannot read. No data was changed: put back the file that LMDB 0.9 wrote or, if "
			"another node has the state, move this file away and start the node again",
			kv->file, mdb_version(NULL, NULL, NULL));
	}
	if (lseek(fd, 0, SEEK_END) > 0 && (why = kv_check_heads(fd, &heads)) == NULL)
		why = kv_check_pages(fd, &heads);
	close(fd);
	if (why == NULL)
		return 0;
	kv_damage_text(kv, "cannot use", why, ret_error, error_bytes);
	return -EBADMSG;
}
