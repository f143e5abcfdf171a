#include "node/failover/reach/reach_prober.h"

#include "node/failover/reach/reach_outcome.h"
#include "node/failover/reach/reach_peers.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/host/address_netlink.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/service/fetch_probe.h"
#include "proto/wire/service/tftp.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/transport/handles.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#define PERIOD_ROUNDS 5u
#define RARE_ROUNDS   120u /* for a node's own address, while machines use its service addresses */

/* ---- one probe of an address (proto/wire/service/fetch_probe.h)
 * A server that answers with an error passes: it is reachable, and may only be busy. */

#define REACH_FETCH_ROUNDS 4u /* after which a probe has failed */

struct reach_fetch_target {
	ipaddr ip;
	uint16_t tftp_port, http_port; /* 0: not probed */
};

#define STATUS_OK "HTTP/1.1 200"

struct reach_fetch {
	struct reach_fetch_target target;
	uint32_t blksize;
	unsigned rounds;
	unsigned sent, passed; /* ProbeKind, in both families */
	int udp, tcp;          /* -1: closed */
	uv_poll_t poll;        /* its data is NULL unless it is open */
	size_t http_bytes;
};

static int open_socket(ipaddr ip, int type, int interface_index)
{
	int fd = socket(net_family(ip), type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd >= 0)
		(void)setsockopt(
			fd, SOL_SOCKET, SO_BINDTOIFINDEX, &interface_index, sizeof interface_index);
	return fd;
}

/* ---- TFTP */

static bool send_to(const struct reach_fetch *fetch, uint16_t port, const void *data, size_t bytes)
{
	const union net_address to = net_address(fetch->target.ip, port);

	return sendto(fetch->udp, data, bytes, 0, &to.any, net_address_bytes(&to)) >= 0;
}

static bool send_request(const struct reach_fetch *fetch)
{
	const struct tftp_options options = {
		.present = TFTP_HAS_BLKSIZE, .blksize = fetch->blksize};
	char name[FETCH_PROBE_NAME_BYTES + 1] = FETCH_PROBE_PATH;
	uint8_t packet[TFTP_CONTROL_MAX_BYTES];

	memset(name + strlen(FETCH_PROBE_PATH), '/', sizeof name - sizeof FETCH_PROBE_PATH);
	return send_to(fetch, fetch->target.tftp_port, packet,
		tftp_encode_request(TFTP_RRQ, name, TFTP_OCTET, &options, packet, sizeof packet));
}

static void step_tftp(struct reach_fetch *fetch)
{
	union net_address from = {0};
	socklen_t from_bytes = sizeof from;

	if (recvfrom(fetch->udp, NULL, 0, MSG_TRUNC, &from.any, &from_bytes) >= TFTP_HEADER_BYTES &&
		net_address_ip(&from.any) == fetch->target.ip) {
		fetch->passed |= REACH_TFTP;
	} else if (fetch->rounds < REACH_FETCH_ROUNDS) {
		(void)send_to(fetch, FETCH_PROBE_DATA_PORT, "", 0); /* opens this host's firewall */
		(void)send_request(fetch);
	}
}

/* ---- HTTP */

/* Resets the connection, which leaves no state behind on either host. The descriptor must stay open
 * as long as its handle. */
static void end_http(struct reach_fetch *fetch)
{
	const struct sockaddr nobody = {.sa_family = AF_UNSPEC};

	uv_poll_stop(&fetch->poll);
	(void)connect(fetch->tcp, &nobody, sizeof nobody);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct reach_fetch *fetch = poll->data;
	char data[2 * FETCH_PROBE_HTTP_BYTES];
	const ssize_t got = recv(fetch->tcp, data, sizeof data, 0);
	(void)status;
	(void)events;

	if (got < 0 && errno == EAGAIN)
		return;
	const bool is_refusal =
		got <= 0 || (fetch->http_bytes == 0 && (size_t)got >= strlen(STATUS_OK) &&
				    memcmp(data, STATUS_OK, strlen(STATUS_OK)) != 0);

	fetch->http_bytes += got > 0 ? (size_t)got : 0;
	if (is_refusal || fetch->http_bytes > FETCH_PROBE_HTTP_BYTES) {
		fetch->passed |= REACH_HTTP;
		end_http(fetch);
	}
}

static void on_connected(uv_poll_t *poll, int status, int events)
{
	static const char request[] = "GET " FETCH_PROBE_PATH " HTTP/1.1\r\nHost: node\r\n\r\n";
	struct reach_fetch *fetch = poll->data;
	(void)status;
	(void)events;

	if (send(fetch->tcp, request, sizeof request - 1, MSG_NOSIGNAL) > 0) {
		uv_poll_start(poll, UV_READABLE, on_readable);
		return;
	}
	if (errno == ECONNRESET || errno == EPIPE) /* the server is at its limit of connections */
		fetch->passed |= REACH_HTTP;
	end_http(fetch);
}

static void begin_http(struct reach_fetch *fetch, uv_loop_t *loop, int interface_index)
{
	const union net_address to = net_address(fetch->target.ip, fetch->target.http_port);

	fetch->tcp = open_socket(fetch->target.ip, SOCK_STREAM, interface_index);
	if (fetch->tcp < 0 ||
		(connect(fetch->tcp, &to.any, net_address_bytes(&to)) != 0 &&
			errno != EINPROGRESS) ||
		uv_poll_init(loop, &fetch->poll, fetch->tcp) != 0)
		return;
	fetch->poll.data = fetch;
	fetch->sent |= REACH_HTTP;
	uv_poll_start(&fetch->poll, UV_WRITABLE, on_connected);
}

/* ---- both */

static struct reach_fetch *reach_fetch_open(
	uv_loop_t *loop, const struct address_link *link, struct reach_fetch_target target)
{
	struct reach_fetch *fetch = mem_calloc(1, sizeof *fetch);

	fetch->target = target;
	fetch->blksize = tftp_blksize_for_mtu(link->mtu, ip_is6(target.ip));
	fetch->udp = fetch->tcp = -1;
	if (target.tftp_port != 0) {
		fetch->udp = open_socket(target.ip, SOCK_DGRAM, link->index);
		/* This host's firewall may forbid requests. Only UDP reports that. */
		if (fetch->udp < 0 || !send_request(fetch))
			return fetch;
		fetch->sent |= REACH_TFTP;
	}
	if (target.http_port != 0)
		begin_http(fetch, loop, link->index);
	return fetch;
}

/* Call it in each later round. Returns true when the probe has ended. */
static bool reach_fetch_step(struct reach_fetch *fetch, struct reach_result *ret_result)
{
	const unsigned family = reach_kinds_of_family(ip_is6(fetch->target.ip));

	fetch->rounds++;
	if ((fetch->sent & ~fetch->passed & REACH_TFTP) != 0)
		step_tftp(fetch);
	if (fetch->passed != fetch->sent && fetch->rounds < REACH_FETCH_ROUNDS)
		return false;
	*ret_result = (struct reach_result){
		fetch->passed & family, fetch->sent & ~fetch->passed & family};
	return true;
}

/* Memory goes when the loop has run once more. NULL is allowed. */
static void reach_fetch_close(struct reach_fetch *fetch)
{
	if (fetch == NULL)
		return;
	if (fetch->poll.data != NULL)
		handles_close(free, fetch, &fetch->poll, NULL);
	if (fetch->udp >= 0)
		close(fetch->udp);
	if (fetch->tcp >= 0)
		close(fetch->tcp);
	if (fetch->poll.data == NULL)
		free(fetch);
}

/* ---- which addresses are probed */

static_assert(PERIOD_ROUNDS + REACH_FETCH_ROUNDS + REACH_CONFIRM_ROUNDS <= REACH_NOTICE_ROUNDS,
	"failing probes are found in time");

static bool is_doubted(const struct reach_member *member)
{
	return member->seen.is_doubted || member->status->failed_probes != 0;
}

static bool is_target(const struct reach_reports *reports, size_t member)
{
	if (member >= reports->count || member == reports->self ||
		reports->member[member].status == NULL)
		return false;
	size_t before = member;

	/* The probes of a node that is in doubt may not get out. */
	do
		before = (before + reports->count - 1) % reports->count;
	while (before != reports->self &&
		(reports->member[before].status == NULL || is_doubted(&reports->member[before])));
	return before == reports->self || is_doubted(&reports->member[member]);
}

static void forget(struct reach_probe *probe)
{
	reach_fetch_close(probe->fetch);
	*probe = (struct reach_probe){0};
}

static void step_probe(struct reach_probe *probe, const struct reach_scene *scene,
	const Pxe__Member *member, ipaddr ip, unsigned period_rounds)
{
	const struct firewall_flow *flow = scene->plan->flow;
	const bool needs_http =
		flow[ip_is6(ip) ? FIREWALL_HTTP6 : FIREWALL_HTTP].destination_port != 0;

	if (probe->ip != ip || probe->member != member->id || !needs_http)
		forget(probe);
	if (ip == 0 || !needs_http)
		return;
	if (probe->fetch != NULL && reach_fetch_step(probe->fetch, &probe->result)) {
		reach_fetch_close(probe->fetch);
		probe->fetch = NULL;
	}
	if ((++probe->rounds < period_rounds && probe->ip != 0) || probe->fetch != NULL)
		return;
	const struct reach_fetch_target target = {ip,
		flow[ip_is6(ip) ? FIREWALL_TFTP6 : FIREWALL_TFTP].destination_port,
		(uint16_t)member->http_port};

	probe->member = member->id;
	probe->ip = ip;
	probe->rounds = 0;
	probe->fetch = reach_fetch_open(scene->loop, scene->link, target);
}

/* The index of the member that has the address now; else the number of members. */
static size_t owner_of(const struct reach_scene *scene, const Pxe__Place *place)
{
	const struct reach_reports *reports = &scene->reports;

	for (size_t i = 0; place != NULL && i < reports->count; i++) {
		const struct reach_member *member = &reports->member[i];

		if (member->record->id == place->holder && place->taken && member->status != NULL &&
			(member->status->held_slots >> place->slot & 1) != 0 &&
			model_ip_is_on(scene->model, msg_ip_get(place->ip), scene->additional))
			return i;
	}
	return reports->count;
}

static uint64_t bits_for(size_t member, unsigned kinds)
{
	return (uint64_t)kinds << member * REACH_KIND_BITS;
}

/* A node passes only if all its service addresses of a family do. */
static void step_service(struct reach_prober *prober, const struct reach_scene *scene)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX] = {NULL};
	uint64_t unproven = 0;

	(void)model_places(scene->model, places);
	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++) {
		struct reach_probe *probe = &prober->service[i];
		const size_t owner = owner_of(scene, places[i]);

		if (places[i] == NULL || !is_target(&scene->reports, owner)) {
			forget(probe);
			continue;
		}
		const ipaddr ip = msg_ip_get(places[i]->ip);

		step_probe(probe, scene, scene->reports.member[owner].record, ip, PERIOD_ROUNDS);
		prober->results.service_passed |= bits_for(owner, probe->result.passed);
		prober->results.service_failed |= bits_for(owner, probe->result.failed);
		unproven |=
			bits_for(owner, reach_kinds_of_family(ip_is6(ip)) & ~probe->result.passed);
	}
	prober->results.service_passed &= ~unproven;
}

static void step_own(
	struct reach_prober *prober, const struct reach_scene *scene, size_t index, bool is6)
{
	struct reach_probe *probe = &prober->own[index][is6];
	const struct reach_member *member = &scene->reports.member[index];

	if (!is_target(&scene->reports, index)) {
		forget(probe);
		return;
	}
	const bool is_rare = !is_doubted(member) &&
			     (member->seen.service.passed & reach_kinds_of_family(is6)) != 0;

	step_probe(probe, scene, member->record,
		msg_member_ip_on(member->record, scene->additional, is6),
		is_rare ? RARE_ROUNDS : PERIOD_ROUNDS);
	prober->results.own_passed |= bits_for(index, probe->result.passed);
	prober->results.own_failed |= bits_for(index, probe->result.failed);
}

void reach_prober_step(struct reach_prober *prober, const struct reach_scene *scene)
{
	prober->results = (struct reach_prober_results){0};
	step_service(prober, scene);
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++) {
		step_own(prober, scene, i, false);
		step_own(prober, scene, i, true);
	}
}

void reach_prober_reset(struct reach_prober *prober)
{
	prober->results = (struct reach_prober_results){0};
	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++)
		forget(&prober->service[i]);
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++) {
		forget(&prober->own[i][0]);
		forget(&prober->own[i][1]);
	}
}
