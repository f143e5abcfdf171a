#include "node/daemon/daemon_backup.h"

#include "node/log/log.h"
#include "node/manage/admin/cluster/admin_backup.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/cred/node_conf.h"
#include "store/migrate/migrate.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#define DAILY_COUNT        14
#define DAILY_BYTES        (UINT64_C(1) << 30) /* of all daily backups together */
#define DAILY_SPACE_FACTOR 10                  /* a backup may take a tenth of the free space */
#define DAILY_DELAY_MS     3600000u /* after the start, so that a new cluster has a configuration */
#define DAILY_DAY_MS       86400000u

struct kept_state {
	uv_work_t work;
	struct backup_writer writer;
	struct still *records; /* those that are yet to be copied */
	const char *subject;   /* for the log */
	uv_work_cb write;
	char directory[NODE_CONF_PATH_BYTES], path[NODE_CONF_PATH_BYTES + 48];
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

static int is_daily(const struct dirent *entry)
{
	return fnmatch("daily-[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9].pxb", entry->d_name, 0) ==
	       0;
}

/* The new backup always stays, even if a wrong clock has given others a later date. */
static void prune_daily(const struct kept_state *kept)
{
	struct dirent **entries = NULL;
	uint64_t count = 1, bytes = kept->used;

	for (int i = scandir(kept->directory, &entries, is_daily, alphasort); i-- > 0;) {
		char *path = mem_printf("%s/%s", kept->directory, entries[i]->d_name);
		struct stat file;

		if (strcmp(path, kept->path) != 0 && stat(path, &file) == 0) {
			bytes += (uint64_t)file.st_size;
			if (++count > DAILY_COUNT || bytes > DAILY_BYTES)
				(void)unlink(path);
		}
		free(path);
		free(entries[i]);
	}
	free(entries);
}

/* On a worker. A restart does not replace the day's backup, which may precede a mistake. */
static void write_daily(uv_work_t *work)
{
	struct kept_state *kept = work->data;
	struct statvfs disk;

	if (access(kept->path, F_OK) == 0)
		return;
	if (statvfs(kept->directory, &disk) == 0 &&
		(uint64_t)disk.f_bavail * disk.f_frsize / DAILY_SPACE_FACTOR < kept->used) {
		kept->result = error_set(-ENOSPC, kept->error, sizeof kept->error,
			"%s has too little free space", kept->directory);
		return;
	}
	write_file(work);
	if (kept->result == 0)
		prune_daily(kept);
}

static void on_written(uv_work_t *work, int status)
{
	struct kept_state *kept = work->data;

	if (status != 0 || kept->result != 0)
		log_warn("cannot back up %s: %s", kept->subject,
			status != 0 ? "the node is stopping" : kept->error);
	else
		log_info("%s is saved in %s", kept->subject, kept->path);
	free_state(kept);
}

/* Records a shortage of memory as the result. */
static bool has_failed(struct kept_state *kept)
{
	if (kept->no_memory || kept->writer.failed)
		kept->result = error_set(-ENOMEM, kept->error, sizeof kept->error, "out of memory");
	return kept->result != 0;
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
	if (has_failed(kept))
		on_written(work, 0);
	else
		(void)uv_queue_work(
			work->loop, work, more ? pass : kept->write, more ? on_passed : on_written);
}

static void write_at_once(struct kept_state *kept)
{
	while (admin_backup_next(kept->records, &kept->writer))
		continue;
	if (!has_failed(kept))
		write_file(&kept->work);
}

static struct kept_state *begin_backup(
	const struct replica *replica, const char *directory, const char *name)
{
	struct kept_state *kept = mem_calloc(1, sizeof *kept);

	kept->work.data = kept;
	snprintf(kept->directory, sizeof kept->directory, "%s", directory);
	snprintf(kept->path, sizeof kept->path, "%s/%s", directory, name);
	kept->records = admin_backup_begin(
		replica, (ProtobufCBinaryData){0}, &kept->writer, kept, on_bytes);
	return kept;
}

void daemon_backup_before_level(
	uv_loop_t *loop, const struct replica *replica, const char *directory, uint32_t level)
{
	char name[32];

	snprintf(name, sizeof name, "before-level-%u.pxb", level);
	struct kept_state *kept = begin_backup(replica, directory, name);

	kept->subject = "the state from before the feature level was raised";
	kept->write = write_file;
	if (migrate_is_needed(replica_model(replica))) {
		log_info("storing the converted state; from now on, older versions cannot use %s",
			directory);
		/* This node serves no machine, so it can finish before its state is replaced. */
		write_at_once(kept);
		on_written(&kept->work, 0);
	} else {
		(void)uv_queue_work(loop, &kept->work, pass, on_passed);
	}
}

void daemon_backup_before_damage(const struct replica *replica, const char *directory)
{
	struct kept_state *kept = begin_backup(replica, directory, "before-damage.pxb");

	write_at_once(kept);
	if (kept->result == 0)
		log_warn("the state in memory is saved as the backup %s", kept->path);
	else
		log_error("cannot save the state in memory as a backup: %s", kept->error);
	free_state(kept);
}

/* Without a quorum, copies of an outdated state would displace the older backups. */
static bool has_current_state(const struct replica *replica)
{
	const struct model *model = replica_model(replica);
	struct replica_view view;

	replica_get_view(replica, &view);
	return view.has_quorum && !fitness_is(view.fitness, FITNESS_NO_FILES) &&
	       model_settings(model) != NULL && !migrate_is_needed(model);
}

void daemon_backup_daily(struct daily_backup *daily, uv_loop_t *loop, const struct replica *replica,
	const char *directory)
{
	const uint64_t now_ms = replica_now_ms(replica), date_ms = replica_date_ms(replica);
	const time_t date_s = (time_t)(date_ms / 1000);
	char name[32];
	struct tm parts;

	if (date_ms / DAILY_DAY_MS == daily->day || now_ms < daily->first_ms ||
		!has_current_state(replica))
		return;
	if (daily->first_ms == 0) {
		daily->first_ms = now_ms + DAILY_DELAY_MS;
		return;
	}
	daily->day = date_ms / DAILY_DAY_MS;
	strftime(name, sizeof name, "daily-%F.pxb", gmtime_r(&date_s, &parts));
	struct kept_state *kept = begin_backup(replica, directory, name);

	kept->subject = "today's state";
	kept->write = write_daily;
	(void)uv_queue_work(loop, &kept->work, pass, on_passed);
}
