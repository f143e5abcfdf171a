/* An orderly stop (SIGTERM): tell the others, who answer our clients at once; hand leadership over;
 * wait until the service addresses are somewhere else and what runs has ended, both only for so
 * long; then the loop ends and everything is closed. What a boot downloads is not cut by a restart,
 * and TFTP transfers from service addresses go on at the next holder. A second signal ends the
 * waiting. */
#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/msg/msg_ip.h"
#include "store/blob/blob_watch.h"

#include <pthread.h>
#include <stdlib.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#define STOP_LEADER_MS  1000  /* for another leader */
#define STOP_MOVE_MS    12000 /* for the service addresses: who leads lets them finish for 10 s */
#define STOP_FINISH_MS  10000 /* for transfers that get on */
#define STOP_PROGRESS_S 1     /* a transfer that does not get on for so long is not waited for */
#define STOP_CLOSE_MS   2000  /* for the parts that close ahead of a read that hangs */
#define STOP_RESET_MS   1000  /* for clients that have missed their first reset */
#define STOP_LOOK_MS    50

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

void daemon_stop_init(struct daemon *daemon)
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

void daemon_stop_watch_reads(void)
{
	pthread_t thread;

	if (pthread_create(&thread, NULL, watch_reads, NULL) == 0)
		pthread_detach(thread);
}

void daemon_stop_fini(struct daemon *daemon)
{
	uv_timer_stop(&daemon->stop_look);
	uv_signal_stop(&daemon->term);
	uv_signal_stop(&daemon->interrupt);
}
