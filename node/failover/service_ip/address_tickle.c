#include "node/failover/service_ip/address_tickle.h"

#include "node/failover/service_ip/address_told.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/text.h"
#include "store/transport/timer_grid.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define TICKLE_OPEN_MAX 8192u /* connections of HTTP and NFS, on any address */
#define TICKLE_AGAIN_MS 2000u /* all are told again, for who has not heard */
#define TICKLE_SLICE    256u  /* packets for one address in one iteration of the event loop */
#define TICKLE_TIMES    3u
static const unsigned tickle_at_ms[TICKLE_TIMES] = {0, 250, 1000};
#define RELAY_TIMES 3u /* behind a placement; who is placed waits for longer than that */
static const unsigned relay_at_ms[RELAY_TIMES] = {0, 500, 1500};

_Static_assert(ADDRESS_TOLD_BYTES == REPLICA_CONNECTION_BYTES &&
		       ADDRESS_TOLD6_BYTES == REPLICA_CONNECTION6_BYTES &&
		       ADDRESS_TOLD_MAX <= REPLICA_CONNECTIONS_MAX,
	"members drop what is longer, or of another length");

/* An address that has moved to or from this node, and whose clients are to speak. */
struct taken {
	ipaddr ip;
	uint64_t since_ms;
	unsigned times;
	size_t done;                  /* connections of the present round */
	struct address_told_list own; /* the connections that this node had when it lost it */
};

struct address_tickle {
	struct address_tickle_config config;
	uv_timer_t timer;
	int fd, fd6; /* raw; negative: none. fd6 is opened when it is needed */
	uint64_t changes, told_ms;
	size_t told_count;
	struct address_told told;
	uint64_t place_serial, placed_ms;
	unsigned relayed; /* times since */
	struct taken taken[MODEL_SERVICE_MAX];
	size_t taken_count;
	struct tcp_connection scratch[TICKLE_OPEN_MAX];
	uint8_t packed[ADDRESS_TOLD_MAX * ADDRESS_TOLD6_BYTES];
};

/* ---- telling */

static void tell(struct address_tickle *tickle)
{
	Pxe__Connections message = PXE__CONNECTIONS__INIT;
	size_t count =
		tickle->config.connections(tickle->config.ctx, tickle->scratch, TICKLE_OPEN_MAX);
	count = address_told_choose(replica_model(tickle->config.replica), tickle->scratch, count);
	address_told_pack(tickle->scratch, count, tickle->packed, &message);
	tickle->told_count = count;
	replica_broadcast_connections(tickle->config.replica, &message);
}

/* What the members told us of theirs: who takes an address over may have missed it. */
static void relay(struct address_tickle *tickle)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		const struct address_told_member *member = &tickle->told.member[i];
		Pxe__Connections message = PXE__CONNECTIONS__INIT;
		if (member->own.count == 0)
			continue;
		message.of = member->id;
		address_told_pack(member->own.list, member->own.count, tickle->packed, &message);
		replica_broadcast_connections(tickle->config.replica, &message);
	}
}

static void relay_if_placed(struct address_tickle *tickle, uint64_t now_ms)
{
	uint64_t serial = model_place_serial(replica_model(tickle->config.replica));
	if (serial != tickle->place_serial) {
		tickle->place_serial = serial;
		tickle->placed_ms = now_ms;
		tickle->relayed = 0;
	}
	if (tickle->relayed < RELAY_TIMES &&
		now_ms - tickle->placed_ms >= relay_at_ms[tickle->relayed]) {
		relay(tickle);
		tickle->relayed++;
	}
}

void address_tickle_on_connections(
	struct address_tickle *tickle, uint64_t from, const Pxe__Connections *connections)
{
	const struct model *model = replica_model(tickle->config.replica);
	if (connections->of == 0)
		address_told_put(&tickle->told, model, from, connections);
	else if (model_member(model, connections->of) != NULL)
		address_told_relay(&tickle->told, model, connections->of, connections);
}

/* ---- making them speak */

static int open_raw(int family)
{
	return socket(family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW);
}

static int socket_for(struct address_tickle *tickle, ipaddr ip)
{
	if (ip_is6(ip) && tickle->fd6 < 0)
		tickle->fd6 = open_raw(AF_INET6);
	return ip_is6(ip) ? tickle->fd6 : tickle->fd;
}

/* *number counts the address's connections across the lists. Returns those of this list. */
static size_t speak(struct address_tickle *tickle, const struct address_told_list *told,
	const struct taken *taken, size_t *number)
{
	const size_t before = *number;
	for (size_t i = 0; i < told->count; i++) {
		uint8_t packet[TCP_ACK_BYTES_MAX];
		if (told->list[i].local_ip != taken->ip)
			continue;
		++*number;
		if (*number <= taken->done || *number > taken->done + TICKLE_SLICE)
			continue;
		union net_address client = net_address(told->list[i].client_ip, 0);
		size_t bytes = tcp_ack_encode(&told->list[i], packet);
		(void)sendto(socket_for(tickle, taken->ip), packet, bytes, MSG_DONTWAIT,
			&client.any, net_address_bytes(&client));
	}
	return *number - before;
}

static void speak_slice(struct address_tickle *tickle, struct taken *taken)
{
	size_t sent = 0, number = 0;
	(void)speak(tickle, &taken->own, taken, &number);
	for (size_t i = 0; taken->own.list == NULL && tickle->fd >= 0 && i < MODEL_MEMBERS_MAX;
		i++) {
		const struct address_told_member *member = &tickle->told.member[i];
		size_t own = speak(tickle, &member->own, taken, &number);
		size_t relayed = speak(tickle, &member->relayed, taken, &number);
		sent += own > relayed ? own : relayed;
	}
	taken->done += TICKLE_SLICE;
	if (taken->done < number)
		return;
	taken->done = 0;
	taken->times++;
	if (sent > 0 && taken->times == 1)
		log_info("%s: the previous owner had %zu connections; resetting those that "
			 "cannot be continued",
			TEXT_IP(taken->ip), sent);
}

/* Takes over own.list. */
static void begin(struct address_tickle *tickle, ipaddr ip, struct address_told_list own)
{
	struct taken *taken = NULL;
	for (size_t i = 0; i < tickle->taken_count; i++)
		if (tickle->taken[i].ip == ip)
			taken = &tickle->taken[i];
	if (taken == NULL && tickle->taken_count < MODEL_SERVICE_MAX)
		taken = &tickle->taken[tickle->taken_count++];
	if (taken == NULL) {
		free(own.list);
		return;
	}
	free(taken->own.list);
	*taken = (struct taken){.ip = ip, .since_ms = uv_now(tickle->config.loop), .own = own};
	speak_slice(tickle, taken);
}

void address_tickle_on_held(struct address_tickle *tickle, ipaddr ip)
{
	begin(tickle, ip, (struct address_told_list){0});
}

void address_tickle_on_left(struct address_tickle *tickle, ipaddr ip)
{
	size_t count =
		tickle->config.connections(tickle->config.ctx, tickle->scratch, TICKLE_OPEN_MAX);
	if (count == 0 || tickle->fd < 0)
		return;
	struct tcp_connection *list = mem_dup(tickle->scratch, count * sizeof *list);
	begin(tickle, ip, (struct address_told_list){.list = list, .count = count});
}

static void on_timer(uv_timer_t *timer)
{
	struct address_tickle *tickle = timer->data;
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	uint64_t now_ms = uv_now(tickle->config.loop);
	timer_grid_align(timer, on_timer);
	if (model_places(replica_model(tickle->config.replica), places) == 0)
		return;
	for (size_t i = 0; i < tickle->taken_count; i++) {
		struct taken *taken = &tickle->taken[i];
		if (taken->times >= TICKLE_TIMES) {
			free(taken->own.list);
			*taken = tickle->taken[--tickle->taken_count];
			tickle->taken[tickle->taken_count].own.list = NULL;
			i--;
		} else if (now_ms - taken->since_ms >= tickle_at_ms[taken->times]) {
			speak_slice(tickle, taken);
		}
	}
	relay_if_placed(tickle, now_ms);
	uint64_t changes = tickle->config.changes(tickle->config.ctx);
	uint64_t pause_ms = tickle->told_count > ADDRESS_TICKLE_FEW ? ADDRESS_TICKLE_MANY_MS : 0;
	if ((changes != tickle->changes && now_ms - tickle->told_ms >= pause_ms) ||
		now_ms - tickle->told_ms >= TICKLE_AGAIN_MS) {
		tickle->changes = changes;
		tickle->told_ms = now_ms;
		tell(tickle);
	}
}

/* ---- */

struct address_tickle *address_tickle_new(const struct address_tickle_config *config)
{
	struct address_tickle *tickle = mem_calloc(1, sizeof *tickle);
	tickle->config = *config;
	tickle->fd = open_raw(AF_INET);
	tickle->fd6 = -1;
	if (tickle->fd < 0)
		log_warn("cannot open a raw socket (%s): connections will not be reset immediately "
			 "when this node takes over a service address",
			strerror(errno));
	uv_timer_init(config->loop, &tickle->timer);
	tickle->timer.data = tickle;
	uv_timer_start(&tickle->timer, on_timer, ADDRESS_TICKLE_MS, ADDRESS_TICKLE_MS);
	return tickle;
}

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

void address_tickle_close(struct address_tickle *tickle)
{
	if (tickle == NULL)
		return;
	address_told_fini(&tickle->told);
	for (size_t i = 0; i < tickle->taken_count; i++)
		free(tickle->taken[i].own.list);
	if (tickle->fd >= 0)
		close(tickle->fd);
	if (tickle->fd6 >= 0)
		close(tickle->fd6);
	uv_close((uv_handle_t *)&tickle->timer, on_closed);
}
