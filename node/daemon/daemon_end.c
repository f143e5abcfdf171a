/* A process that cannot go on: its disk fails, or its version is too old for the cluster's log.
 * Nothing may be acknowledged any more, so it ends at once, and the service manager starts it again
 * from what is durable. Its last words go to the log, to the other nodes, whose `pxectl status` shows
 * them, and to a file for `pxectl doctor` here. */
#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "proto/base/strbuf.h"
#include "proto/host/last_words.h"

#include <glob.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* The longest wait for the message to the other nodes. The loop or ZeroMQ's thread may hang, too. */
#define END_LIMIT_MS  3000
#define END_BACKUP_MS 7000 /* more, for the backup of a large state */

#define DAMAGE_TIMER_FILES "/var/backups/pxecluster/*.pxb" /* of pxecluster-backup.timer */

/* The backups that remain if a damaged database cannot be replaced from other nodes [P12]. */

/* Writes the state in memory to a backup in the data directory, unless it is known to be wrong. */
static void daemon_damage_save_state(const struct daemon *daemon)
{
	struct replica_view view;

	replica_get_view(daemon->replica, &view);
	if (fitness_is(view.fitness, FITNESS_NO_FILES) ||
		model_settings(replica_model(daemon->replica)) == NULL)
		return;
	daemon_backup_before_damage(daemon->replica, daemon->conf.data_dir);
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

/* ---- the end */

static _Noreturn void tell_and_exit(struct daemon *daemon)
{
	if (daemon->replica != NULL && daemon->transport != NULL) {
		replica_tell_end(daemon->replica, daemon->end_text);
		transport_flush(daemon->transport, END_LIMIT_MS);
		if (atomic_load(&daemon->is_damaged))
			daemon_damage_save_state(daemon);
	}
	_exit(EXIT_FAILURE);
}

static void on_end(uv_async_t *async)
{
	tell_and_exit(async->data);
}

static struct daemon *end_daemon; /* a signal handler has no argument for it */

/* LMDB reads through a mapping, so a truncated file or an unreadable sector raises SIGBUS in the reading
 * thread. That thread holds no lock of the C library then, and the handler never returns. */
static void on_bus_error(int number)
{
	(void)number;
	atomic_store(&end_daemon->is_damaged, true);
	daemon_end(end_daemon,
		"cannot read a file that is mapped into memory, such as the database: it is corrupt, "
		"or its disk is failing",
		"stopping immediately; the next start checks the database");
}

void daemon_end_init(struct daemon *daemon)
{
	end_daemon = daemon;
	(void)sigaction(SIGBUS, &(struct sigaction){.sa_handler = on_bus_error}, NULL);
	daemon->loop_thread = pthread_self();
	uv_async_init(&daemon->loop, &daemon->end, on_end);
	uv_unref((uv_handle_t *)&daemon->end);
	daemon->end.data = daemon;
}

/* Several threads may get here, the event loop's among them. The first one's text counts. */
void daemon_end(struct daemon *daemon, const char *text, const char *and_now)
{
	if (!atomic_exchange(&daemon->ending, true)) {
		log_error("%s; %s", text, and_now);
		last_words_put(daemon->conf.socket_path, text);
		snprintf(daemon->end_text, sizeof daemon->end_text, "%s", text);
		atomic_store(&daemon->has_end_text, true);
	}
	while (!atomic_load(&daemon->has_end_text))
		uv_sleep(1);
	if (pthread_equal(daemon->loop_thread, pthread_self()))
		tell_and_exit(daemon);
	uv_async_send(&daemon->end);
	uv_sleep(END_LIMIT_MS + (atomic_load(&daemon->is_damaged) ? END_BACKUP_MS : 0));
	_exit(EXIT_FAILURE);
}
