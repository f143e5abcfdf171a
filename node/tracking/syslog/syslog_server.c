#include "node/tracking/syslog/syslog_server.h"

#include "node/log/log.h"
#include "node/tracking/machines/machines_who.h"
#include "node/tracking/syslog/syslog_line.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/host/port_holder.h"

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
#define LINE_BYTES  2048 /* of a longer one the rest is cut off */

struct listener {
	struct syslog_server *server;
	uv_poll_t poll;
	int fd;
};

struct syslog_server {
	struct syslog_server_config config;
	uv_timer_t tick;
	struct listener *listener4, *listener6; /* NULL: the port is not open */
	unsigned wait;                          /* ticks until the port is tried again */
	bool told;                              /* that it cannot be had */
	uint64_t second;                        /* of the loop's clock, and the lines in it */
	unsigned lines;
	struct syslog_rate rate;
	struct syslog_server_stats stats;
	uint8_t buffer[BATCH][LINE_BYTES];
};

/* Whose address is it? */
static bool find_sender(const struct syslog_server *server, ipaddr ip, struct event *event)
{
	const struct timeline_boot *boot;

	if (machines_mac_of_ip(replica_model(server->config.replica), server->config.observed, ip,
		    replica_now_ms(server->config.replica), event->mac, &event->mac_bytes))
		return true;
	boot = timeline_boot_of_ip(timeline_service_timeline(server->config.timelines), ip);
	if (boot == NULL)
		return false;
	memcpy(event->mac, boot->mac, sizeof event->mac);
	event->mac_bytes = boot->mac_bytes;
	return true;
}

static void post(struct syslog_server *server, ipaddr ip, const char *severity, const char *text)
{
	const struct model *model = replica_model(server->config.replica);
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_SYSLOG, .ip = ip};
	const Pxe__Host *host;

	if (!find_sender(server, ip, &event)) {
		server->stats.unknown++;
		return;
	}
	host = model_host_of_mac(model, event.mac, event.mac_bytes);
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

static void take(struct syslog_server *server, ipaddr ip, const uint8_t *data, size_t bytes)
{
	struct syslog_line line;

	if (!syslog_rate_allows(&server->rate, ip, uv_now(server->config.loop)) ||
		is_over(server)) {
		server->stats.left_out++;
		return;
	}
	if (!syslog_line_parse(data, bytes, &line)) {
		server->stats.empty++;
		return;
	}
	/* That something went wrong is worth a word. */
	post(server, ip, line.severity <= 4 ? syslog_line_severity(line.severity) : "", line.text);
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
		part[i] = (struct iovec){server->buffer[i], LINE_BYTES};
		message[i].msg_hdr.msg_iov = &part[i];
		message[i].msg_hdr.msg_iovlen = 1;
		message[i].msg_hdr.msg_name = &from[i];
		message[i].msg_hdr.msg_namelen = sizeof from[i];
	}
	count = recvmmsg(listener->fd, message, BATCH, MSG_DONTWAIT, NULL);
	for (int i = 0; i < count; i++)
		take(server, net_address_ip(&from[i].any), server->buffer[i], message[i].msg_len);
}

/* ---- the port, as the settings say */

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void stop_listening(struct listener **listener)
{
	if (*listener == NULL)
		return;
	uv_close((uv_handle_t *)&(*listener)->poll, on_closed);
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

int syslog_server_set_ip6(struct syslog_server *server, ipaddr address)
{
	if (address == 0 || !is_enabled(server))
		stop_listening(&server->listener6);
	else if (server->listener6 == NULL)
		return listen_on(server, address, &server->listener6);
	return 0;
}

static void complain(struct syslog_server *server, int rc)
{
	char holder[128] = "";

	if (rc == -EADDRINUSE)
		(void)port_holder(IPPROTO_UDP, server->config.port, holder, sizeof holder);
	log_warn("cannot receive syslog messages on UDP port %u: %s%s%s; stop that program, or "
		 "disable syslog: pxectl cluster set syslog=no",
		server->config.port, strerror(-rc), holder[0] != '\0' ? ", in use by " : "",
		holder);
}

static void open_port(struct syslog_server *server)
{
	int rc = listen_on(server, INADDR_ANY, &server->listener4);

	if (rc != 0) {
		if (!server->told)
			complain(server, rc);
		server->told = true;
		server->wait = AGAIN_TICKS;
		return;
	}
	server->told = false;
	log_info("receiving syslog messages on UDP port %u", server->config.port);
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

static void on_tick(uv_timer_t *timer)
{
	struct syslog_server *server = timer->data;

	tell_left_out(server);
	if (!is_enabled(server)) {
		stop_listening(&server->listener4);
		server->wait = 0;
		server->told = false;
	} else if (server->listener4 == NULL && (server->wait == 0 || --server->wait == 0)) {
		open_port(server);
	}
}

/* ---- open and close */

int syslog_server_open(const struct syslog_server_config *config, struct syslog_server **ret_server)
{
	struct syslog_server *server = mem_calloc(1, sizeof *server);

	assert(config != NULL && config->loop != NULL && config->replica != NULL &&
		config->events != NULL && config->timelines != NULL && ret_server != NULL);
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

void syslog_server_close(struct syslog_server *server)
{
	if (server != NULL) {
		stop_listening(&server->listener4);
		stop_listening(&server->listener6);
		uv_close((uv_handle_t *)&server->tick, on_closed);
	}
}
