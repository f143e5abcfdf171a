/* tests/golden/replay_node.c: the log on the disk of the node that made its cluster, from the
 * cluster's first state on, or from an earlier copy of that disk. */
#include "proto/cred/node_conf.h"
#include "store/kv/kv.h"
#include "store/raft/raft.h"
#include "tests/golden/replay.h"

#include <archive_entry.h>
#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define START_PATH  "pxe1/etc/start.yaml.done"
#define STATE_PATH  "pxe1/data/state.mdb/data.mdb"
#define FIRST_PATH  "first.mdb"
#define MAP_BYTES   ((size_t)1 << 32)
#define ENTRY_HEAD  12 /* of a stored log entry: term (8), type (4), both little endian */
#define DIGEST_HEAD 8  /* of the stored digest: the index that it is of */
#define TOLD_MAX    8
#define SHOWN_MAX   240 /* bytes of a record */

/* ---- what is in the archive */

struct node_files {
	struct node_start start;
	int state_fd; /* of state.mdb's data, in memory */
	int first_fd; /* likewise of the earlier copy; -1: there is none */
};

static void read_start(struct archive *archive, struct node_start *ret_start)
{
	char error[400];
	size_t bytes;
	uint8_t *text = replay_read(archive, &bytes);

	if (node_start_parse((const char *)text, START_PATH, ret_start, error, sizeof error) != 0)
		replay_unreadable("%s", error);
	if (ret_start->kind != NODE_START_BOOTSTRAP)
		replay_unreadable("%s: this node has not made the cluster", START_PATH);
	free(text);
}

static int read_database(struct archive *archive, const char *path)
{
	int fd = memfd_create("state", MFD_CLOEXEC);

	if (archive_read_data_into_fd(archive, fd) != ARCHIVE_OK)
		replay_unreadable("%s: %s", path, archive_error_string(archive));
	return fd;
}

static void read_files(struct archive *archive, struct node_files *ret_files)
{
	struct archive_entry *entry;

	*ret_files = (struct node_files){.state_fd = -1, .first_fd = -1};
	while (archive_read_next_header(archive, &entry) == ARCHIVE_OK) {
		const char *path = archive_entry_pathname(entry);

		if (strcmp(path, START_PATH) == 0)
			read_start(archive, &ret_files->start);
		else if (strcmp(path, STATE_PATH) == 0)
			ret_files->state_fd = read_database(archive, path);
		else if (strcmp(path, FIRST_PATH) == 0)
			ret_files->first_fd = read_database(archive, path);
	}
	if ((ret_files->start.kind == NODE_START_NONE && ret_files->first_fd < 0) ||
		ret_files->state_fd < 0)
		replay_unreadable("%s or %s is missing", START_PATH, STATE_PATH);
}

/* ---- what is on its disk */

struct node_disk {
	MDB_env *env;
	MDB_txn *txn;
	MDB_dbi log, state, meta;
};

static void disk_check(int status)
{
	if (status != 0)
		replay_unreadable("%s: %s", STATE_PATH, mdb_strerror(status));
}

static void disk_open(int fd, struct node_disk *disk)
{
	char path[40];

	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	disk_check(mdb_env_create(&disk->env));
	disk_check(mdb_env_set_maxdbs(disk->env, 8));
	disk_check(mdb_env_set_mapsize(disk->env, MAP_BYTES));
	disk_check(mdb_env_open(disk->env, path, MDB_RDONLY | MDB_NOLOCK | MDB_NOSUBDIR, 0));
	disk_check(mdb_txn_begin(disk->env, NULL, MDB_RDONLY, &disk->txn));
	disk_check(mdb_dbi_open(disk->txn, "log", MDB_INTEGERKEY, &disk->log));
	disk_check(mdb_dbi_open(disk->txn, "state", 0, &disk->state));
	disk_check(mdb_dbi_open(disk->txn, "meta", 0, &disk->meta));
}

static int disk_get(const struct node_disk *disk, MDB_dbi table, MDB_val *key, MDB_val *ret_value)
{
	const int status = mdb_get(disk->txn, table, key, ret_value);

	if (status == 0)
		ret_value->mv_size -= KV_CHECKSUM_BYTES;
	return status;
}

static void disk_close(struct node_disk *disk)
{
	mdb_txn_abort(disk->txn);
	mdb_env_close(disk->env);
}

/* The digest, behind the index that it is of. */
static const uint8_t *disk_digest(const struct node_disk *disk, uint64_t *ret_index)
{
	char name[] = "digest";
	MDB_val key = {.mv_data = name, .mv_size = strlen(name)}, value;

	disk_check(disk_get(disk, disk->meta, &key, &value));
	if (value.mv_size != DIGEST_HEAD + 32)
		replay_unreadable("%s: the stored digest has another form", STATE_PATH);
	*ret_index = replay_number(value.mv_data, DIGEST_HEAD);
	return (const uint8_t *)value.mv_data + DIGEST_HEAD;
}

/* When the cluster was made: its first member joined then. */
static uint64_t disk_first_ms(const struct node_disk *disk)
{
	uint8_t first[] = {'m', 0, 0, 0, 0, 0, 0, 0, 1};
	MDB_val key = {.mv_data = first, .mv_size = sizeof first}, value;

	disk_check(disk_get(disk, disk->state, &key, &value));
	Pxe__Member *member = pxe__member__unpack(NULL, value.mv_size, value.mv_data);
	if (member == NULL)
		replay_unreadable("%s: the first member cannot be read", STATE_PATH);
	uint64_t joined_ms = member->joined_ms;
	pxe__member__free_unpacked(member, NULL);
	return joined_ms;
}

/* A cluster without an earlier copy is new: it ends at the level at which it began. */
static uint32_t disk_level(const struct node_disk *disk)
{
	uint8_t clock = 'c';
	MDB_val key = {.mv_data = &clock, .mv_size = 1}, value;

	disk_check(disk_get(disk, disk->state, &key, &value));
	Pxe__Clock *message = pxe__clock__unpack(NULL, value.mv_size, value.mv_data);
	if (message == NULL)
		replay_unreadable("%s: the clock cannot be read", STATE_PATH);
	uint32_t level = message->level;
	pxe__clock__free_unpacked(message, NULL);
	return level;
}

/* Starts from the state of an earlier copy of the disk, and closes `fd`. */
static void load_first(struct replay *replay, int fd)
{
	struct node_disk first;
	MDB_cursor *cursor;
	MDB_val key, value;

	disk_open(fd, &first);
	(void)disk_digest(&first, &replay->index);
	disk_check(mdb_cursor_open(first.txn, first.state, &cursor));
	while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0)
		if (model_load(replay->model, key.mv_data, key.mv_size, value.mv_data,
			    value.mv_size - KV_CHECKSUM_BYTES) != 0)
			replay_unreadable("%s: a record cannot be read", FIRST_PATH);
	mdb_cursor_close(cursor);
	disk_close(&first);
	close(fd);
}

static void apply_entry(struct replay *replay, const struct node_disk *disk, uint64_t index)
{
	MDB_val key = {.mv_data = &index, .mv_size = sizeof index}, value;

	disk_check(disk_get(disk, disk->log, &key, &value));
	const uint8_t *entry = value.mv_data;
	if (value.mv_size < ENTRY_HEAD)
		replay_unreadable("%s: a log entry is too short", STATE_PATH);
	if (replay_number(entry + 8, 4) == RAFT_DATA)
		replay_batch(replay, index, entry + ENTRY_HEAD, value.mv_size - ENTRY_HEAD);
}

/* ---- which records differ */

struct difference {
	const struct node_disk *disk;
	size_t records, told;
};

/* Names and texts in it can be read. */
static void print_bytes(const char *what, const void *bytes, size_t count)
{
	const uint8_t *byte = bytes;

	printf("  %-12s ", what);
	for (size_t i = 0; i < count && i < SHOWN_MAX; i++)
		putchar(byte[i] >= ' ' && byte[i] < 0x7f ? byte[i] : '.');
	putchar('\n');
}

static void compare_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct difference *difference = ctx;
	MDB_val at = {.mv_data = (void *)key, .mv_size = key_bytes}, stored = {0};
	int status = disk_get(difference->disk, difference->disk->state, &at, &stored);

	difference->records++;
	if (status == 0 && stored.mv_size == value_bytes &&
		memcmp(stored.mv_data, value, value_bytes) == 0)
		return;
	if (difference->told++ >= TOLD_MAX)
		return;
	print_bytes("record", key, key_bytes);
	print_bytes("  was", stored.mv_data, stored.mv_size);
	print_bytes("  is", value, value_bytes);
}

static void tell_difference(const struct replay *replay, const struct node_disk *disk)
{
	struct difference difference = {.disk = disk};
	const struct model_sink visitor = {.ctx = &difference, .put = compare_record};
	MDB_stat stored;

	model_each_record(replay->model, &visitor);
	disk_check(mdb_stat(disk->txn, disk->state, &stored));
	printf("  %zu records, of which %zu are not those of the release, which has %zu\n",
		difference.records, difference.told, stored.ms_entries);
}

bool replay_node(struct replay *replay, struct archive *archive)
{
	struct node_files files;
	struct node_disk disk;
	uint64_t last;

	read_files(archive, &files);
	disk_open(files.state_fd, &disk);
	const uint8_t *digest = disk_digest(&disk, &last);
	if (files.first_fd >= 0) {
		load_first(replay, files.first_fd);
	} else {
		model_bootstrap(replay->model, files.start.settings, files.start.self,
			disk_level(&disk), disk_first_ms(&disk), NULL);
		replay->index = 1; /* that state is in no log */
	}
	while (replay->index < last) {
		uint64_t index = replay->index + 1;

		apply_entry(replay, &disk, index);
		replay->index = index;
	}
	bool same = replay_is(replay, digest, 32);
	if (!same)
		tell_difference(replay, &disk);
	disk_close(&disk);
	close(files.state_fd);
	node_start_fini(&files.start);
	return same;
}
