#include "node/tracking/syslog/syslog_server.h"

#include "node/log/log.h"
#include "node/tracking/machines/machines_who.h"
#include "node/tracking/syslog/syslog_frame.h"
#include "node/tracking/syslog/syslog_line.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/host/port_holder.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define TICK_MS     1000
#define AGAIN_TICKS 30 /* between two tries to get the port */
#define BATCH       32

struct listener {
	struct syslog_server *server;
	uv_poll_t poll;
	int fd;
};

/* The attempts to open a port, which the host's own syslog daemon may have. */
struct attempts {
	unsigned wait; /* ticks until the next one */
	bool has_failed;
};

struct syslog_server {
	struct syslog_server_config config;
	uv_timer_t tick;
	struct listener *listener4, *listener6; /* NULL: the port is not open */
	struct syslog_tcp *tcp;
	ipaddr address6; /* 0: IPv6 is not served */
	struct attempts udp4, tcp4, tcp6;
	uint64_t second; /* of the loop's clock, and the lines in it */
	unsigned lines;
	struct syslog_rate rate;
	struct syslog_server_stats stats;
	uint8_t buffer[BATCH][SYSLOG_MESSAGE_BYTES];
};

/* Whose address is it? An unknown sender is counted. */
static bool find_sender(struct syslog_server *server, ipaddr ip, struct event *event)
{
	const struct timeline_boot *boot;

	if (machines_mac_of_ip(replica_model(server->config.replica), server->config.observed, ip,
		    replica_now_ms(server->config.replica), event->mac, &event->mac_bytes))
		return true;
	boot = timeline_boot_of_ip(timeline_service_timeline(server->config.timelines), ip);
	if (boot == NULL) {
		server->stats.unknown++;
		return false;
	}
	memcpy(event->mac, boot->mac, sizeof event->mac);
	event->mac_bytes = boot->mac_bytes;
	return true;
}

static void post(struct syslog_server *server, ipaddr ip, const char *severity, const char *text)
{
	const struct model *model = replica_model(server->config.replica);
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_SYSLOG, .ip = ip};
	const Pxe__Host *host;

	if (!find_sender(server, ip, &event))
		return;
	host = model_bound_host_of_mac(model, event.mac, event.mac_bytes);
	snprintf(event.host, sizeof event.host, "%s", host != NULL ? host->name : "");
	snprintf(event.text, sizeof event.text, "%s%s%.240s", severity,
		severity[0] != '\0' ? ": " : "", text);
	server->stats.lines++;
	events_post(server->config.events, &event);
}

static bool is_over(struct syslog_server *server)
{
	uint64_t second = uv_now(server->config.loop) / 1000;

	if (server->second != second) {
		server->second = second;
		server->lines = 0;
	}
	if (server->lines++ < SYSLOG_SERVER_LINES_PER_S)
		return false;
	server->stats.over_limit++;
	return true;
}

static void take_message(void *ctx, ipaddr ip, const uint8_t *data, size_t bytes)
{
	struct syslog_server *server = ctx;
	struct syslog_line line;

	if (!syslog_line_parse(data, bytes, &line)) {
		server->stats.empty++;
		return;
	}
	/* That something went wrong is worth a word. */
	post(server, ip, line.severity <= 4 ? syslog_line_severity(line.severity) : "", line.text);
}

static void take_datagram(
	struct syslog_server *server, ipaddr ip, const uint8_t *data, size_t bytes)
{
	if (!syslog_rate_allows(&server->rate, ip, uv_now(server->config.loop)) || is_over(server))
		server->stats.left_out++;
	else
		take_message(server, ip, data, bytes);
}

/* A refused connection counts as one dropped line. */
static bool admit_sender(void *ctx, ipaddr ip)
{
	return find_sender(ctx, ip, &(struct event){0});
}

static void on_readable(uv_poll_t *handle, int status, int events)
{
	const struct listener *listener = handle->data;
	struct syslog_server *server = listener->server;
	struct mmsghdr message[BATCH];
	union net_address from[BATCH];
	struct iovec part[BATCH];
	int count;
	(void)events;

	if (status < 0)
		return;
	memset(message, 0, sizeof message);
	for (size_t i = 0; i < BATCH; i++) {
		part[i] = (struct iovec){server->buffer[i], SYSLOG_MESSAGE_BYTES};
		message[i].msg_hdr.msg_iov = &part[i];
		message[i].msg_hdr.msg_iovlen = 1;
		message[i].msg_hdr.msg_name = &from[i];
		message[i].msg_hdr.msg_namelen = sizeof from[i];
	}
	count = recvmmsg(listener->fd, message, BATCH, MSG_DONTWAIT, NULL);
	for (int i = 0; i < count; i++)
		take_datagram(server, net_address_ip(&from[i].any), server->buffer[i],
			message[i].msg_len);
}

/* ---- the port, as the settings say */

static void stop_listening(struct listener **listener)
{
	if (*listener == NULL)
		return;
	handles_close(free, *listener, &(*listener)->poll, NULL);
	close((*listener)->fd);
	*listener = NULL;
}

static int listen_on(struct syslog_server *server, ipaddr address, struct listener **ret_listener)
{
	int fd = net_bind_udp(address, &server->config.port, 0), receive_bytes = 1 << 20;

	if (fd < 0)
		return fd;
	struct listener *listener = mem_alloc(sizeof *listener);
	*listener = (struct listener){.server = server, .fd = fd};
	int rc = uv_poll_init(server->config.loop, &listener->poll, fd);
	if (rc != 0) {
		close(fd);
		free(listener);
		return rc;
	}
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof receive_bytes);
	listener->poll.data = listener;
	uv_poll_start(&listener->poll, UV_READABLE, on_readable);
	*ret_listener = listener;
	return 0;
}

static bool is_enabled(const struct syslog_server *server)
{
	const Pxe__Settings *settings = model_settings(replica_model(server->config.replica));

	return settings != NULL && toggle_is_on(settings->syslog, DEFAULT_SYSLOG);
}

static int follow_udp6(struct syslog_server *server)
{
	if (server->address6 == 0 || !is_enabled(server))
		stop_listening(&server->listener6);
	else if (server->listener6 == NULL)
		return listen_on(server, server->address6, &server->listener6);
	return 0;
}

int syslog_server_set_ip6(struct syslog_server *server, ipaddr address)
{
	server->address6 = address;
	return follow_udp6(server);
}

static bool is_due(struct attempts *attempts)
{
	return attempts->wait == 0 || --attempts->wait == 0;
}

/* Logs a success, and the first of a series of failures. */
static void record_attempt(
	const struct syslog_server *server, struct attempts *attempts, int protocol, int rc)
{
	const char *name = protocol == IPPROTO_UDP ? "UDP" : "TCP";
	const char *family = attempts == &server->tcp6 ? " for IPv6" : "";
	char holder[128] = "";

	if (rc == 0) {
		log_info("receiving syslog messages on %s port %u%s", name, server->config.port,
			family);
	} else if (!attempts->has_failed) {
		if (rc == -EADDRINUSE)
			(void)port_holder(protocol, server->config.port, holder, sizeof holder);
		log_warn("cannot receive syslog messages on %s port %u%s: %s%s%s; stop that "
			 "program, or disable syslog: pxectl cluster set syslog=no",
			name, server->config.port, family, strerror(-rc),
			holder[0] != '\0' ? ", in use by " : "", holder);
	}
	*attempts = (struct attempts){.wait = rc != 0 ? AGAIN_TICKS : 0, .has_failed = rc != 0};
}

static void follow_udp4(struct syslog_server *server, bool is_wanted)
{
	if (!is_wanted) {
		stop_listening(&server->listener4);
		server->udp4 = (struct attempts){0};
	} else if (server->listener4 == NULL && is_due(&server->udp4)) {
		record_attempt(server, &server->udp4, IPPROTO_UDP,
			listen_on(server, INADDR_ANY, &server->listener4));
	}
}

static void follow_tcp(struct syslog_server *server, bool is6, bool is_wanted)
{
	struct attempts *attempts = is6 ? &server->tcp6 : &server->tcp4;
	ipaddr address = is6 ? server->address6 : INADDR_ANY;

	if (!is_wanted) {
		syslog_tcp_stop(server->tcp, is6);
		*attempts = (struct attempts){0};
	} else if (!syslog_tcp_is_listening(server->tcp, is6) && is_due(attempts)) {
		record_attempt(server, attempts, IPPROTO_TCP,
			syslog_tcp_listen(server->tcp, address, &server->config.port));
	}
}

static void tell_left_out(struct syslog_server *server)
{
	char text[64];
	ipaddr ip;
	unsigned left_out;

	while ((left_out = syslog_rate_left_out(&server->rate, uv_now(server->config.loop), &ip)) >
		0) {
		snprintf(text, sizeof text, "%u lines from this machine were dropped", left_out);
		post(server, ip, "", text);
	}
}

void syslog_server_follow_settings(struct syslog_server *server)
{
	bool is_on = is_enabled(server);

	follow_udp4(server, is_on);
	(void)follow_udp6(server); /* the next syslog_server_set_ip6() reports a failure */
	follow_tcp(server, false, is_on);
	follow_tcp(server, true, is_on && server->address6 != 0);
}

static void on_tick(uv_timer_t *timer)
{
	timer_grid_align(timer, on_tick);
	tell_left_out(timer->data);
	syslog_server_follow_settings(timer->data);
}

/* ---- open and close */

int syslog_server_open(const struct syslog_server_config *config, struct syslog_server **ret_server)
{
	struct syslog_server *server = mem_calloc(1, sizeof *server);

	assert(config != NULL && config->loop != NULL && config->replica != NULL &&
		config->events != NULL && config->timelines != NULL && ret_server != NULL);
	const struct syslog_tcp_config tcp = {.loop = config->loop,
		.confine = config->confine,
		.ctx = server,
		.admits = admit_sender,
		.on_message = take_message};
	int rc = syslog_tcp_open(&tcp, &server->tcp);
	if (rc != 0) {
		free(server);
		return rc;
	}
	server->config = *config;
	server->config.port = config->port != 0 ? config->port : SYSLOG_PORT;
	uv_timer_init(config->loop, &server->tick);
	server->tick.data = server;
	uv_timer_start(&server->tick, on_tick, 0, TICK_MS);
	*ret_server = server;
	return 0;
}

void syslog_server_get_stats(
	const struct syslog_server *server, struct syslog_server_stats *ret_stats)
{
	*ret_stats = server->stats;
}

const struct syslog_tcp *syslog_server_tcp(const struct syslog_server *server)
{
	return server->tcp;
}

void syslog_server_close(struct syslog_server *server)
{
	if (server != NULL) {
		stop_listening(&server->listener4);
		stop_listening(&server->listener6);
		syslog_tcp_close(server->tcp);
		handles_close(free, server, &server->tick, NULL);
	}
}
