/* The life of the daemon: configuration, event loop, start and cleanup.
 *
 * daemon_stop.c says how it stops. kill -9 is just as safe, only slower for the clients: the peers
 * notice after some hundred milliseconds.
 */
#include "node/boot/steer/steer.h"
#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/host/last_words.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <zmq.h>

/* ---- opening */

/* A TFTP transfer, a connection and an open blob are a descriptor each: take all that we may have.
 */
static void raise_descriptors(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
		limit.rlim_cur = limit.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &limit);
	}
}

static int load_conf(
	struct daemon *daemon, const char *directory, char *ret_error, size_t error_bytes)
{
	if (strlen(directory) >= sizeof daemon->directory)
		return error_set(-ENAMETOOLONG, ret_error, error_bytes,
			"the directory name is too long: %s", directory);
	snprintf(daemon->directory, sizeof daemon->directory, "%s", directory);
	int rc = node_conf_load(directory, &daemon->conf, ret_error, error_bytes);

	if (rc == -ENOENT)
		return error_set(rc, ret_error, error_bytes,
			"%s/%s does not exist: this host is not a node yet. Run 'pxectl cluster "
			"create' for a new cluster, or 'pxectl cluster join TOKEN'",
			directory, NODE_CONF_FILE);
	if (rc == 0)
		rc = node_start_load(directory, &daemon->start, ret_error, error_bytes);
	if (rc == 0 && daemon->start.kind == NODE_START_RESTORE)
		return error_set(-EINVAL, ret_error, error_bytes,
			"%s/%s: a restore did not complete. Remove %s/%s and %s, and run 'pxectl "
			"backup restore' again",
			directory, NODE_START_FILE, directory, NODE_CONF_FILE,
			daemon->conf.data_dir);
	if (rc == 0 && if_nametoindex(daemon->conf.interface) == 0)
		return error_set(-ENODEV, ret_error, error_bytes,
			"%s/%s: there is no interface '%s' on this host ('ip -br link' lists them)",
			directory, NODE_CONF_FILE, daemon->conf.interface);
	return rc;
}

/* Of what is called before the loop waits, the last begun comes first. So the parts end their turn
 * (the replica sends, writes and applies then), then its time is taken, then the loop gathers. */
static void open_loop(struct daemon *daemon)
{
	uv_loop_init(&daemon->loop);
	daemon->loop_open = true;
	daemon_gather_init(&daemon->gather, &daemon->loop);
	daemon_turns_init(&daemon->turns, &daemon->loop);
	daemon_end_init(daemon);
}

static void start_timers(struct daemon *daemon)
{
	uv_timer_init(&daemon->loop, &daemon->tick);
	daemon->tick.data = daemon;
	uv_timer_start(&daemon->tick, daemon_tick_on_timer, 0, DAEMON_TICK_MS);
	daemon_watch_start(daemon);
	daemon_stop_init(daemon);
}

/* ---- closing */

static void on_handle(uv_handle_t *handle, void *ctx)
{
	(void)ctx;
	if (!uv_is_closing(handle))
		uv_close(handle, NULL);
}

static void daemon_close(struct daemon *daemon)
{
	daemon_parts_close(daemon);
	if (daemon->loop_open) {
		/* Workers of the image services finish while the loop runs on. */
		uv_run(&daemon->loop, UV_RUN_NOWAIT);
	}
	daemon_events_close(daemon);
	daemon_state_close(daemon);
	events_close(daemon->events);
	if (daemon->loop_open) {
		/* A stopped handle does not keep the loop alive, but is to be closed as well. */
		do {
			uv_walk(&daemon->loop, on_handle, NULL);
		} while (uv_run(&daemon->loop, UV_RUN_ONCE) != 0);
		uv_loop_close(&daemon->loop);
	}
	relays_free(daemon->relays);
	image_guard_free(daemon->guard);
	if (daemon->zmq_context != NULL)
		zmq_ctx_term(daemon->zmq_context);
	node_start_fini(&daemon->start);
	nfs_readers_free(daemon->readers);
	observed_free(daemon->observed);
	steer_free(daemon->steer);
	free(daemon);
}

/* ---- the outside */

int daemon_open(
	const char *directory, struct daemon **ret_daemon, char *ret_error, size_t error_bytes)
{
	struct daemon *daemon = mem_calloc(1, sizeof *daemon);
	int rc;

	daemon->readers = nfs_readers_new();
	rc = load_conf(daemon, directory, ret_error, error_bytes);
	if (rc == 0) {
		/* A stall of the loop or of ZeroMQ's thread is an election: ask for more than our
		 * share before any thread starts, so that all inherit it; without the right to, go
		 * on. */
		(void)setpriority(PRIO_PROCESS, 0, DAEMON_NICE);
		raise_descriptors();
		daemon_watch_init(daemon);
		log_set_node(daemon->conf.name);
		log_set_level((enum log_level)daemon->conf.log_level);
		open_loop(daemon);
		daemon->zmq_context = zmq_ctx_new();
		/* One for the other nodes, one for everybody else: a flood at the doors of pxectl
		 * and of joiners is not to delay a heartbeat. */
		(void)zmq_ctx_set(daemon->zmq_context, ZMQ_IO_THREADS, 2);
		rc = daemon_state_open(daemon, ret_error, error_bytes);
	}
	if (rc == 0 && (rc = daemon_parts_open(daemon)) < 0)
		snprintf(ret_error, error_bytes, "%s", daemon->error);
	if (rc < 0) {
		last_words_put(daemon->conf.socket_path, ret_error);
		daemon_close(daemon);
		return rc;
	}
	last_words_clear(daemon->conf.socket_path);
	start_timers(daemon);
	*ret_daemon = daemon;
	return 0;
}

int daemon_run(struct daemon *daemon)
{
	struct replica_view view;

	replica_get_view(daemon->replica, &view);
	daemon_status_update_content(daemon, &view);
	admin_set_paused(daemon->admin, true);
	daemon->is_start_unannounced = true;
	daemon_news_announce_start(daemon, &view);
	log_start_thread();
	uv_run(&daemon->loop, UV_RUN_DEFAULT);
	log_info("stopped");
	/* First of all: the loop runs while the parts are closed, and no timer may find a closed part. */
	uv_timer_stop(&daemon->tick);
	uv_timer_stop(&daemon->vault_soon);
	daemon_watch_stop(daemon);
	daemon_stop_fini(daemon);
	daemon_stop_watch_reads();
	daemon_close(daemon);
	log_flush();
	return EXIT_SUCCESS;
}

int daemon_check(const char *directory, char *ret_error, size_t error_bytes)
{
	struct daemon *daemon = mem_calloc(1, sizeof *daemon);
	int rc = load_conf(daemon, directory, ret_error, error_bytes);

	node_start_fini(&daemon->start);
	free(daemon);
	return rc;
}
