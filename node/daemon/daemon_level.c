#include "node/daemon/daemon_level.h"

#include "node/log/log.h"
#include "node/manage/admin/cluster/admin_backup.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/cred/node_conf.h"
#include "store/migrate/migrate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct kept_state {
	uv_work_t work;
	struct backup_writer writer;
	struct still *records; /* those that are yet to be copied */
	char path[NODE_CONF_PATH_BYTES + 48];
	uint8_t *data;
	size_t used, capacity;
	bool no_memory;
	int result;
	char error[256];
};

static void free_state(struct kept_state *kept)
{
	still_free(kept->records);
	free(kept->data);
	free(kept);
}

/* Not a strbuf: the backup is optional, so a shortage of memory must not end the process. */
static void on_bytes(void *ctx, const uint8_t *data, size_t bytes)
{
	struct kept_state *kept = ctx;

	if (kept->used + bytes > kept->capacity && !kept->no_memory) {
		size_t capacity = 2 * (kept->used + bytes) + 65536;
		uint8_t *larger = realloc(kept->data, capacity);
		kept->no_memory = larger == NULL;
		kept->data = larger != NULL ? larger : kept->data;
		kept->capacity = larger != NULL ? capacity : kept->capacity;
	}
	if (!kept->no_memory) {
		memcpy(kept->data + kept->used, data, bytes);
		kept->used += bytes;
	}
}

/* On a worker. */
static void write_file(uv_work_t *work)
{
	struct kept_state *kept = work->data;

	kept->result = file_replace(
		kept->path, 0600, kept->data, kept->used, kept->error, sizeof kept->error);
}

static void on_written(uv_work_t *work, int status)
{
	struct kept_state *kept = work->data;

	if (status != 0 || kept->result != 0) {
		log_warn("cannot back up the state from before the feature level was raised: %s",
			status != 0 ? "the node is stopping" : kept->error);
	} else {
		log_info("the state from before the feature level was raised is saved in %s",
			kept->path);
	}
	free_state(kept);
}

static void give_up(struct kept_state *kept)
{
	log_warn(
		"cannot back up the state from before the feature level was raised: out of memory");
	free_state(kept);
}

/* On a worker. The way there and back lets the loop turn; unlike a timer it holds up the end of a
 * node that stops, until the backup is whole. */
static void pass(uv_work_t *work)
{
	(void)work;
}

static void on_passed(uv_work_t *work, int status)
{
	struct kept_state *kept = work->data;
	bool more = admin_backup_next(kept->records, &kept->writer);

	(void)status; /* nobody cancels it */
	if (kept->no_memory || kept->writer.failed ||
		uv_queue_work(work->loop, work, more ? pass : write_file,
			more ? on_passed : on_written) != 0)
		give_up(kept);
}

/* A node that converts serves no machine, so it can finish the backup before its state is replaced. */
static void keep_at_once(struct kept_state *kept)
{
	while (admin_backup_next(kept->records, &kept->writer))
		continue;
	if (kept->no_memory || kept->writer.failed) {
		give_up(kept);
		return;
	}
	write_file(&kept->work);
	on_written(&kept->work, 0);
}

void daemon_level_keep(
	uv_loop_t *loop, const struct replica *replica, const char *directory, uint32_t level)
{
	struct kept_state *kept = mem_calloc(1, sizeof *kept);

	kept->work.data = kept;
	snprintf(kept->path, sizeof kept->path, "%s/before-level-%u.pxb", directory, level);
	kept->records = admin_backup_begin(replica, &kept->writer, kept, on_bytes);
	if (migrate_is_needed(replica_model(replica))) {
		log_info("storing the converted state; from now on, older versions cannot use %s",
			directory);
		keep_at_once(kept);
	} else if (uv_queue_work(loop, &kept->work, pass, on_passed) != 0) {
		give_up(kept);
	}
}
