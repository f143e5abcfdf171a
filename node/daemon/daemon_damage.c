/* The backups that remain if a damaged database cannot be replaced from other nodes [P12]. */
#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "node/manage/admin/cluster/admin_backup.h"
#include "proto/base/file.h"
#include "proto/base/strbuf.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define DAMAGE_BACKUP_NAME "before-damage.pxb"
#define DAMAGE_TIMER_FILES "/var/backups/pxecluster/*.pxb" /* of pxecluster-backup.timer */

static void damage_on_bytes(void *ctx, const uint8_t *data, size_t bytes)
{
	(void)fwrite(data, 1, bytes, ctx); /* ferror() reports a failure */
}

/* Returns false without memory. The caller frees *ret_data in either case. */
static bool damage_pack_backup(const struct replica *replica, char **ret_data, size_t *ret_bytes)
{
	struct backup_writer writer;
	FILE *memory = open_memstream(ret_data, ret_bytes);

	if (memory == NULL)
		return false;
	struct still *records = admin_backup_begin(
		replica, (ProtobufCBinaryData){0}, &writer, memory, damage_on_bytes);

	while (admin_backup_next(records, &writer))
		;
	still_free(records);
	const bool is_whole = !writer.failed && !ferror(memory);

	return fclose(memory) == 0 && is_whole;
}

void daemon_damage_save_state(const struct daemon *daemon)
{
	char path[NODE_CONF_PATH_BYTES + 32], error[256] = "out of memory", *data = NULL;
	struct replica_view view;
	size_t bytes = 0;

	replica_get_view(daemon->replica, &view);
	if (fitness_is(view.fitness, FITNESS_NO_FILES) ||
		model_settings(replica_model(daemon->replica)) == NULL)
		return;
	snprintf(path, sizeof path, "%s/" DAMAGE_BACKUP_NAME, daemon->conf.data_dir);
	if (damage_pack_backup(daemon->replica, &data, &bytes) &&
		file_replace(path, 0600, data, bytes, error, sizeof error) == 0)
		log_warn("the state in memory is saved as the backup %s", path);
	else
		log_error("cannot save the state in memory as a backup: %s", error);
	free(data);
	log_flush();
}

void daemon_damage_name_backup(const struct daemon *daemon, struct strbuf *text)
{
	char pattern[NODE_CONF_PATH_BYTES + 32], date[32];
	const char *newest = NULL;
	time_t newest_s = 0;
	glob_t found = {0};
	struct tm parts;

	snprintf(pattern, sizeof pattern, "%s/*.pxb", daemon->conf.data_dir);
	(void)glob(pattern, 0, NULL, &found);
	(void)glob(DAMAGE_TIMER_FILES, GLOB_APPEND, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		struct stat file;

		if (stat(found.gl_pathv[i], &file) != 0 || file.st_mtime < newest_s)
			continue;
		newest = found.gl_pathv[i];
		newest_s = file.st_mtime;
	}
	if (newest != NULL &&
		strftime(date, sizeof date, "%F %R UTC", gmtime_r(&newest_s, &parts)) > 0)
		strbuf_printf(text, ". The newest backup that pxed can find is %s, from %s", newest,
			date);
	globfree(&found);
}
