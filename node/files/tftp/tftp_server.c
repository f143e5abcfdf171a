/* The server's port and thread. Requests come in by recvmmsg() with the address they were sent to
 * (IP_PKTINFO); each is answered by a job (tftp_job.h), or by one ERROR from the port itself. All
 * of that runs in the loop of on_thread(); what other threads call leaves word in `peers`, which
 * has a lock, and wakes it. */
#include "node/files/tftp/tftp_server_impl.h"

#include "node/files/tftp/tftp_server.h"
#include "node/link/confine/confine.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/host/packet_info.h"
#include "proto/host/port_holder.h"
#include "proto/wire/packet/firewall_probe.h"
#include "store/transport/handles.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define REQUESTS_AT_ONCE 16u
#define RETRY_MS         50u /* a port that was taken may be free again */
#define EXPIRE_MS        10000u
/* So many clients that were taken over are sought at 2 MB/s each; more share that. */
#define SWEEPS_AT_FULL_PACE 10u
#define RECEIVE_BYTES       (1 << 20) /* a rack that powers on asks all at once */

/* Single-port mode: what a transfer's socket got for us. */
static void on_passed_request(
	void *ctx, const struct tftp_handover *from, const uint8_t *bytes, size_t size)
{
	struct tftp_server *server = ctx;
	struct tftp_arrival arrival = {
		.listener = ip_is6(from->local_ip) ? server->listener6 : &server->listener,
		.bytes = bytes,
		.size = size,
		.client_ip = from->client_ip,
		.client_port = from->client_port,
		.local_ip = from->local_ip,
		.scope = from->scope,
		.is_admitted = true,
	};
	if (arrival.listener != NULL) /* else IPv6 is no longer served */
		tftp_request_on_packet(server, &arrival);
}

struct tftp_inbox {
	uint8_t bytes[REQUESTS_AT_ONCE][TFTP_REQUEST_MAX_BYTES];
	union net_address client[REQUESTS_AT_ONCE];
	_Alignas(struct cmsghdr) char control[REQUESTS_AT_ONCE][PACKET_INFO_BYTES];
	struct iovec iov[REQUESTS_AT_ONCE];
	struct mmsghdr message[REQUESTS_AT_ONCE];
};

static int inbox_receive(struct tftp_inbox *inbox, int fd)
{
	for (unsigned i = 0; i < REQUESTS_AT_ONCE; i++) {
		inbox->iov[i] = (struct iovec){inbox->bytes[i], sizeof inbox->bytes[i]};
		inbox->message[i].msg_hdr = (struct msghdr){.msg_name = &inbox->client[i],
			.msg_namelen = sizeof inbox->client[i],
			.msg_iov = &inbox->iov[i],
			.msg_iovlen = 1,
			.msg_control = inbox->control[i],
			.msg_controllen = sizeof inbox->control[i]};
	}
	return recvmmsg(fd, inbox->message, REQUESTS_AT_ONCE, MSG_DONTWAIT, NULL);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct tftp_listener *listener = poll->data;
	struct tftp_inbox inbox;
	(void)status;
	(void)events;
	int received = inbox_receive(&inbox, listener->fd);
	for (int i = 0; i < received; i++) {
		if (firewall_probe_is_payload(inbox.bytes[i], inbox.message[i].msg_len))
			continue;
		struct msghdr *header = &inbox.message[i].msg_hdr;
		struct packet_info info = packet_info_get(header);
		struct tftp_arrival arrival = {
			.listener = listener,
			.bytes = inbox.bytes[i],
			.size = inbox.message[i].msg_len,
			.client_ip = net_address_ip(&inbox.client[i].any),
			.client_port = net_address_port(&inbox.client[i].any),
			.local_ip = info.local_ip,
			.scope = info.interface_index,
		};
		if (header->msg_flags & MSG_TRUNC)
			tftp_count_add(&listener->server->counts,
				TFTP_COUNT_MALFORMED + (unsigned)TFTP_NO_NUL, 1);
		else if (arrival.client_port == 0 || arrival.local_ip == 0 ||
			 ip_is_multicast(arrival.local_ip) ||
			 !ip_same_family(arrival.client_ip, arrival.local_ip))
			tftp_count_add(&listener->server->counts, TFTP_COUNT_STRAYS, 1);
		else
			tftp_request_on_packet(listener->server, &arrival);
	}
}

static void start_listener(struct tftp_listener *listener)
{
	uv_poll_init(&listener->server->loop, &listener->poll, listener->fd);
	listener->poll.data = listener;
	uv_poll_start(&listener->poll, UV_READABLE, on_readable);
}

static void start_deferred_listener(struct tftp_server *server)
{
	const int fd = atomic_exchange(&server->next_fd4, -1);
	if (fd < 0)
		return;
	assert(server->listener.fd < 0);
	server->listener.fd = fd;
	start_listener(&server->listener);
}

/* `fd` as in next_fd6. */
static void replace_listener6(struct tftp_server *server, int fd)
{
	if (fd == TFTP_KEEP6)
		return;
	if (server->listener6 != NULL) {
		handles_close(free, server->listener6, &server->listener6->poll, NULL);
		close(server->listener6->fd);
		server->listener6 = NULL;
	}
	if (fd == TFTP_CLOSE6)
		return;
	server->listener6 = mem_alloc(sizeof *server->listener6);
	*server->listener6 = (struct tftp_listener){.server = server, .fd = fd};
	start_listener(server->listener6);
}

/* ---- service addresses */

/* The very bytes that its client is getting. 0 or negative errno. */
static int file_of_handover(struct tftp_server *server, const struct tftp_handover *handover,
	struct tftp_file **ret_file)
{
	char path[5 + 64 + 1] = "blob/";
	struct content content = {.file.fd = -1};
	if (!handover->is_blob) {
		*ret_file = tftp_file_of_text(handover->text, (size_t)handover->file_bytes);
		return *ret_file != NULL ? 0 : -ENOMEM;
	}
	text_hex_format(handover->sha256, sizeof handover->sha256, path + 5, sizeof path - 5);
	struct content_request request = {.path = path,
		.client_ip = handover->client_ip,
		.local_ip = handover->local_ip,
		.relay_bytes = handover->netascii ? 0 : handover->file_bytes};
	int status = server->content.open(server->content.source, &request, &content);
	if (status != 0)
		return status;
	if (content.kind == CONTENT_FILE || content.kind == CONTENT_RELAY)
		status =
			tftp_file_open(&server->jobs.files, &content, handover->netascii, ret_file);
	else
		status = -ENOENT;
	server->content.fini(&content);
	if (status == 0 && (*ret_file)->bytes != handover->file_bytes) {
		tftp_file_release(&server->jobs.files, *ret_file);
		status = -EIO;
	}
	return status;
}

static void on_retry(uv_timer_t *retry);

/* Whatever cannot be gone on with, its client has to begin anew. But some program may have our port
 * for a moment, which is waited for. */
static void adopt_all(struct tftp_server *server)
{
	struct tftp_taken *taken;
	size_t taken_count = tftp_peers_take(&server->peers, uv_now(&server->loop), &taken);
	unsigned share = 1 + (unsigned)(taken_count / SWEEPS_AT_FULL_PACE);
	for (size_t i = 0; i < taken_count; i++) {
		struct tftp_file *file = NULL;
		if (server->jobs.active >= TFTP_SERVER_TRANSFERS_MAX ||
			file_of_handover(server, &taken[i].handover, &file) != 0)
			continue;
		if (ip_is_link_local(taken[i].handover.client_ip))
			taken[i].handover.scope = confine_interface_index(
				server->confine, taken[i].handover.local_ip);
		if (tftp_job_adopt(&server->jobs, &taken[i].handover, file, share) == -EADDRINUSE) {
			tftp_peers_put_back(&server->peers, &taken[i].handover);
			uv_timer_start(&server->retry, on_retry, RETRY_MS, 0);
		}
	}
	tftp_peers_free_taken(taken, taken_count);
}

static void on_retry(uv_timer_t *retry)
{
	adopt_all(retry->data);
}

static void on_wake(uv_async_t *wake)
{
	struct tftp_server *server = wake->data;
	struct tftp_peers_change changes[TFTP_PEERS_ADDRESSES_MAX];
	size_t change_count = tftp_peers_take_changes(&server->peers, changes);
	start_deferred_listener(server);
	replace_listener6(server, atomic_exchange(&server->next_fd6, TFTP_KEEP6));
	for (size_t i = 0; i < change_count; i++) {
		if (changes[i].left)
			tftp_job_leave_address(&server->jobs, changes[i].ip);
		if (changes[i].held)
			tftp_job_serve_address(&server->jobs, changes[i].ip);
	}
	tftp_peers_flush_now(&server->peers, uv_now(&server->loop)); /* the next holder waits */
	adopt_all(server);
}

/* on_turn() follows. */
static void on_pause_over(uv_timer_t *pause)
{
	(void)pause;
}

/* Before the loop waits again: what was told leaves, or is to leave soon. */
static void on_turn(uv_prepare_t *turn)
{
	struct tftp_server *server = turn->data;
	uint64_t now_ms = uv_now(&server->loop);
	unsigned pause_ms = tftp_peers_flush(&server->peers, now_ms);
	if (pause_ms > 0 && !uv_is_active((uv_handle_t *)&server->pause))
		uv_timer_start(&server->pause, on_pause_over, pause_ms, 0);
	if (now_ms - server->expired_ms >= EXPIRE_MS) {
		server->expired_ms = now_ms;
		tftp_peers_expire(&server->peers, now_ms);
		tftp_claims_expire(&server->claims, now_ms);
	}
}

void tftp_server_on_held(struct tftp_server *server, ipaddr ip)
{
	tftp_peers_change(&server->peers, ip, true);
	uv_async_send(&server->wake);
}

void tftp_server_on_left(struct tftp_server *server, ipaddr ip)
{
	tftp_peers_change(&server->peers, ip, false);
	uv_async_send(&server->wake);
}

void tftp_server_on_transfers(struct tftp_server *server, const Pxe__Transfers *transfers)
{
	if (tftp_peers_on_transfers(&server->peers, transfers, clock_now_ms()))
		uv_async_send(&server->wake);
}

void tftp_server_on_heard(struct tftp_server *server, uint64_t number)
{
	atomic_store_explicit(&server->peers.heard, number, memory_order_relaxed);
}

void tftp_server_tell_all(struct tftp_server *server, void *ctx, tftp_tell_cb *tell)
{
	tftp_peers_tell_all(&server->peers, clock_now_ms(), ctx, tell);
}

static void on_stop(uv_async_t *stop)
{
	struct tftp_server *server = stop->data;
	on_wake(&server->wake); /* an address that was left just now */
	tftp_job_end_all(&server->jobs);
	replace_listener6(server, TFTP_CLOSE6);
	tftp_peers_flush_now(&server->peers, uv_now(&server->loop));
	if (server->listener.fd >= 0)
		uv_close((uv_handle_t *)&server->listener.poll, NULL);
	uv_close((uv_handle_t *)&server->wake, NULL);
	uv_close((uv_handle_t *)&server->turn, NULL);
	uv_close((uv_handle_t *)&server->retry, NULL);
	uv_close((uv_handle_t *)&server->pause, NULL);
	uv_close((uv_handle_t *)stop, NULL);
}

static void *on_thread(void *argument)
{
	struct tftp_server *server = argument;
	uv_run(&server->loop, UV_RUN_DEFAULT); /* until on_stop() has closed every handle */
	return NULL;
}

/* A socket on one address, or negative errno; sets *port if it was 0. */
static int open_socket(ipaddr address, uint16_t *port, bool single_port)
{
	int on = 1, receive_bytes = RECEIVE_BYTES;
	int fd = net_bind_udp(address, port, NET_PACKET_INFO | NET_FREE_BIND);
	if (fd < 0)
		return fd;
	/* The kernel may grant less. */
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof receive_bytes);
	/* Only now: another program's socket at our port is still noticed. */
	if (single_port)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	return fd;
}

int tftp_server_listen(struct tftp_server *server)
{
	uint16_t port = server->port;
	const int fd = open_socket(INADDR_ANY, &port, server->jobs.single_port != 0);
	if (fd < 0)
		return fd;
	atomic_store(&server->next_fd4, fd);
	uv_async_send(&server->wake);
	return 0;
}

int tftp_server_set_ip6(struct tftp_server *server, ipaddr address)
{
	uint16_t port = server->port;
	int fd = TFTP_CLOSE6;
	if (server->serves6 == (address != 0))
		return 0;
	if (address != 0) {
		fd = open_socket(address, &port, server->jobs.single_port != 0);
		if (fd < 0)
			return fd;
	}
	server->serves6 = address != 0;
	int unused = atomic_exchange(&server->next_fd6, fd);
	if (unused >= 0)
		close(unused);
	uv_async_send(&server->wake);
	return 0;
}

static int listen_now(struct tftp_server *server, const struct tftp_server_config *config,
	char *ret_error, size_t error_bytes)
{
	const int fd = open_socket(config->address, &server->port, config->single_port);
	char holder[128] = "";

	if (fd >= 0) {
		server->listener.fd = fd;
		return 0;
	}
	if (fd == -EADDRINUSE && port_holder(IPPROTO_UDP, server->port, holder, sizeof holder) == 0)
		return error_set(fd, ret_error, error_bytes, "TFTP: %s port %u is in use by %s",
			TEXT_IP(config->address), server->port, holder);
	return error_set(fd, ret_error, error_bytes, "TFTP: cannot use %s port %u: %s",
		TEXT_IP(config->address), server->port, strerror(-fd));
}

/* Everything but the loop. */
static void free_server(struct tftp_server *server)
{
	if (server->listener.fd >= 0)
		close(server->listener.fd);
	tftp_claims_fini(&server->claims);
	tftp_peers_fini(&server->peers);
	hash_table_fini(&server->jobs.files);
	free(server);
}

/* The thread takes no signals: they are the main loop's. */
static int start_thread(struct tftp_server *server)
{
	sigset_t all, before;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	int status = pthread_create(&server->thread, NULL, on_thread, server);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return -status;
}

static int start_loop(struct tftp_server *server)
{
	int status = uv_loop_init(&server->loop);
	if (status != 0)
		return status;
	uv_async_init(&server->loop, &server->stop, on_stop);
	uv_async_init(&server->loop, &server->wake, on_wake);
	uv_prepare_init(&server->loop, &server->turn);
	uv_prepare_start(&server->turn, on_turn);
	uv_timer_init(&server->loop, &server->retry);
	uv_timer_init(&server->loop, &server->pause);
	server->stop.data = server->wake.data = server->turn.data = server->retry.data = server;
	if (server->listener.fd >= 0)
		start_listener(&server->listener);
	status = start_thread(server);
	if (status != 0) {
		on_stop(&server->stop);
		uv_run(&server->loop, UV_RUN_DEFAULT);
		uv_loop_close(&server->loop);
	}
	return status;
}

int tftp_server_open(const struct tftp_server_config *config, struct tftp_server **ret_server,
	char *ret_error, size_t error_bytes)
{
	assert(config->content.open != NULL && config->content.fini != NULL);
	struct tftp_server *server = mem_calloc(1, sizeof *server);
	tftp_peers_init(&server->peers, config->tell_ctx, config->tell);
	server->content = config->content;
	server->confine = config->confine;
	server->port = config->port;
	server->listener = (struct tftp_listener){.server = server, .fd = -1};
	atomic_init(&server->next_fd4, -1);
	atomic_init(&server->next_fd6, TFTP_KEEP6);
	TAILQ_INIT(&server->jobs.unanswered);
	server->jobs.loop = &server->loop;
	server->jobs.counts = &server->counts;
	server->jobs.ctx = config->ctx;
	server->jobs.on_event = config->on_event;
	server->jobs.peers = &server->peers;
	server->jobs.source = config->content.source;
	server->jobs.suspect = config->content.suspect;
	server->claims.ctx = config->claim_ctx;
	server->claims.claim = config->claim;
	int status = config->is_deferred ? 0 : listen_now(server, config, ret_error, error_bytes);
	if (config->single_port) {
		server->jobs.single_port = server->port;
		server->jobs.server = server;
		server->jobs.on_request = on_passed_request;
	}
	if (status == 0) {
		status = start_loop(server);
		if (status != 0)
			snprintf(ret_error, error_bytes, "TFTP: cannot start: %s",
				strerror(-status));
	}
	if (status != 0) {
		free_server(server);
		return status;
	}
	*ret_server = server;
	return 0;
}

uint16_t tftp_server_port(const struct tftp_server *server)
{
	return server->port;
}

static uint64_t counted(const struct tftp_server *server, unsigned which)
{
	return atomic_load_explicit(&server->counts.value[which], memory_order_relaxed);
}

void tftp_server_get_stats(const struct tftp_server *server, struct tftp_server_stats *ret_stats)
{
	*ret_stats = (struct tftp_server_stats){
		.requests = counted(server, TFTP_COUNT_REQUESTS),
		.started = counted(server, TFTP_COUNT_STARTED),
		.done = counted(server, TFTP_COUNT_DONE),
		.probed = counted(server, TFTP_COUNT_PROBED),
		.failed = counted(server, TFTP_COUNT_FAILED),
		.not_found = counted(server, TFTP_COUNT_NOT_FOUND),
		.refused = counted(server, TFTP_COUNT_REFUSED),
		.limited = counted(server, TFTP_COUNT_LIMITED),
		.adopted = counted(server, TFTP_COUNT_ADOPTED),
		.left = counted(server, TFTP_COUNT_LEFT),
		.elsewhere = counted(server, TFTP_COUNT_ELSEWHERE),
		.strays = counted(server, TFTP_COUNT_STRAYS),
		.sent_bytes = counted(server, TFTP_COUNT_SENT_BYTES),
		.sent_blocks = counted(server, TFTP_COUNT_SENT_BLOCKS),
		.resent_blocks = counted(server, TFTP_COUNT_RESENT_BLOCKS),
		.active = counted(server, TFTP_COUNT_ACTIVE),
		.active_service = counted(server, TFTP_COUNT_ACTIVE_SERVICE),
	};
	for (unsigned reason = 0; reason < TFTP_REASON_COUNT; reason++)
		ret_stats->malformed[reason] = counted(server, TFTP_COUNT_MALFORMED + reason);
}

void tftp_server_close(struct tftp_server *server)
{
	uv_async_send(&server->stop);
	pthread_join(server->thread, NULL);
	int status = uv_loop_close(&server->loop);
	assert(status == 0);
	(void)status;
	free_server(server);
}

/* ---- request_route() as the server takes it */

static int route_request(
	void *source, const struct content_request *request, struct content *ret_content)
{
	return request_route(source, request, ret_content);
}

static void suspect(void *source, const uint8_t sha256[32])
{
	content_suspect(request_context_content(source), sha256);
}

struct tftp_content tftp_content_of(struct request_context *context)
{
	return (struct tftp_content){
		.source = context, .open = route_request, .fini = content_fini, .suspect = suspect};
}
