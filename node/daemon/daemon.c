/* The life of the daemon: configuration, event loop, start and cleanup.
 *
 * kill -9 is just as safe as an orderly stop, only slower for the clients: the peers notice
 * after some hundred milliseconds.
 */
#include "node/boot/steer/steer.h"
#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/host/last_words.h"
#include "proto/msg/msg_ip.h"
#include "store/blob/blob_watch.h"

#include <errno.h>
#include <net/if.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include <zmq.h>

#define STOP_LEADER_MS  1000  /* for another leader */
#define STOP_MOVE_MS    12000 /* for the service addresses: who leads lets them finish for 10 s */
#define STOP_FINISH_MS  10000 /* for transfers that get on */
#define STOP_PROGRESS_S 1     /* a transfer that does not get on for so long is not waited for */
#define STOP_CLOSE_MS   2000  /* for the parts that close ahead of a read that hangs */
#define STOP_RESET_MS   1000  /* for clients that have missed their first reset */
#define STOP_LOOK_MS    50

/* ---- stopping */

/* An orderly stop (SIGTERM): tell the others, who answer our clients at once; hand leadership over;
 * wait until the service addresses are somewhere else and what runs has ended, both only for so
 * long; then the loop ends and everything is closed. What a boot downloads is not cut by a restart,
 * and TFTP transfers from service addresses go on at the next holder. A second signal ends the
 * waiting. */

static uint64_t waited_ms(const struct daemon *daemon)
{
	return uv_now((uv_loop_t *)(uintptr_t)&daemon->loop) - daemon->stop_since_ms;
}

/* Files and scripts that are under way. Those of TFTP count while blocks are acknowledged: its
 * clients leave without a word. */
static uint64_t running(struct daemon *daemon)
{
	struct tftp_server_stats tftp = {0};
	struct http_stats http = {0};

	if (daemon->tftp != NULL)
		tftp_server_get_stats(daemon->tftp, &tftp);
	if (daemon->http != NULL)
		http_server_get_stats(daemon->http, &http);
	if (tftp.sent_blocks != daemon->stop_blocks) {
		daemon->stop_blocks = tftp.sent_blocks;
		daemon->stop_progress_ms = waited_ms(daemon);
	}
	if (waited_ms(daemon) - daemon->stop_progress_ms >= 1000 * STOP_PROGRESS_S)
		tftp.active = 0;
	return http.active + tftp.active;
}

static bool do_reads_hang(void)
{
	return blob_watch_wait_ms() >= REPLICA_STALL_MS;
}

/* What there is to wait for; NULL: nothing. */
static const char *waits_for(struct daemon *daemon)
{
	struct replica_view view;
	uint64_t ms = waited_ms(daemon), transfers = running(daemon);

	replica_get_view(daemon->replica, &view);
	if (view.is_leader && ms < STOP_LEADER_MS)
		return "another leader";
	if (view.member[0].status.held_slots != 0 && replica_has_heir(&view) && ms < STOP_MOVE_MS)
		return "another node to take over the service addresses";
	return transfers > 0 && ms < STOP_FINISH_MS && !do_reads_hang()
		       ? "running transfers to finish"
		       : NULL;
}

/* Without an heir, the downloads are reset while this node still has their addresses. Returns true if
 * there are any. */
static bool reset_downloads(struct daemon *daemon)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(replica_model(daemon->replica), places);
	struct http_stats http = {0};
	struct replica_view view;

	replica_get_view(daemon->replica, &view);
	if (daemon->http != NULL)
		http_server_get_stats(daemon->http, &http);
	if (http.active_service == 0 || replica_has_heir(&view))
		return false;
	for (size_t i = 0; i < count; i++) {
		address_tickle_on_closing(daemon->tickle, msg_ip_get(places[i]->ip));
		http_server_leave(daemon->http, msg_ip_get(places[i]->ip));
	}
	return true;
}

static void on_look(uv_timer_t *timer)
{
	struct daemon *daemon = timer->data;
	const char *text = waits_for(daemon);

	if (text == NULL && daemon->stop_resets_ms == 0 && reset_downloads(daemon))
		daemon->stop_resets_ms = waited_ms(daemon) + STOP_RESET_MS;
	if (waited_ms(daemon) < daemon->stop_resets_ms)
		text = "the clients of unfinished downloads to be reset";
	if (text == NULL)
		uv_stop(&daemon->loop);
	else if (text != daemon->stop_waits)
		log_info("stopping: waiting for %s", text);
	daemon->stop_waits = text;
}

static void on_signal(uv_signal_t *signal, int number)
{
	struct daemon *daemon = signal->data;
	(void)number;

	if (daemon->stopping) {
		log_warn("stopping immediately: received a second signal");
		uv_stop(&daemon->loop);
		return;
	}
	log_info("stopping: handing over to the other nodes");
	sd_notify(0, "STOPPING=1");
	daemon->stopping = true;
	daemon->stop_since_ms = uv_now(&daemon->loop);
	daemon_tick_on_timer(&daemon->tick);
	replica_step_down(daemon->replica);
	uv_timer_start(&daemon->stop_look, on_look, STOP_LOOK_MS, STOP_LOOK_MS);
}

/* Signals that end the daemon. */
static void daemon_stop_init(struct daemon *daemon)
{
	uv_timer_init(&daemon->loop, &daemon->stop_look);
	daemon->stop_look.data = daemon;
	uv_signal_init(&daemon->loop, &daemon->term);
	daemon->term.data = daemon;
	uv_signal_start(&daemon->term, on_signal, SIGTERM);
	uv_signal_init(&daemon->loop, &daemon->interrupt);
	daemon->interrupt.data = daemon;
	uv_signal_start(&daemon->interrupt, on_signal, SIGINT);
}

static void *watch_reads(void *unused)
{
	(void)unused;
	clock_sleep_ms(STOP_CLOSE_MS);
	while (!do_reads_hang())
		clock_sleep_ms(STOP_LOOK_MS);
	log_warn("stopping without waiting for a read of an image file that hangs");
	log_flush();
	_exit(EXIT_SUCCESS);
}

/* Closing waits for the threads that read files. From this call on, a read that hangs ends the process
 * instead, which loses nothing that was acknowledged. */
static void daemon_stop_watch_reads(void)
{
	pthread_t thread;

	if (pthread_create(&thread, NULL, watch_reads, NULL) == 0)
		pthread_detach(thread);
}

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
	uv_timer_stop(&daemon->stop_look);
	uv_signal_stop(&daemon->term);
	uv_signal_stop(&daemon->interrupt);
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

/* Holding DHCP at the start, while `pxectl serve` checks the settings of an earlier run. */

static void on_release(uv_signal_t *signal, int number)
{
	struct daemon *daemon = signal->data;

	(void)number;
	if (daemon->dhcp != NULL)
		dhcp_service_set_held(dhcp_server_service(daemon->dhcp), false);
	log_info("DHCP is released");
}

void daemon_hold_dhcp(struct daemon *daemon)
{
	if (daemon->dhcp != NULL)
		dhcp_service_set_held(dhcp_server_service(daemon->dhcp), true);
	uv_signal_init(&daemon->loop, &daemon->release_dhcp);
	daemon->release_dhcp.data = daemon;
	uv_signal_start(&daemon->release_dhcp, on_release, SIGUSR1);
	uv_unref((uv_handle_t *)&daemon->release_dhcp);
	log_info("DHCP is held until SIGUSR1 arrives");
}
