#include "node/failover/segment/segment_neighbours.h"

#include "proto/base/mem.h"
#include "proto/host/address_netlink.h"
#include "store/transport/timer_grid.h"

#include <libmnl/libmnl.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>

#define READ_EVERY_MS 2000
#define DUMP_BYTES    32768 /* the kernel fills a message of a dump up to this size */

struct segment_neighbours {
	uv_timer_t timer;
	uv_work_t work;
	bool is_reading, is_closed;
	struct segment_neighbour_table reading[2]; /* the worker's, while is_reading */
	struct segment_neighbour_table first[2], newest[2];
};

static int on_attribute(const struct nlattr *attribute, void *ctx)
{
	struct segment_neighbour_table *table = ctx;
	const void *payload = mnl_attr_get_payload(attribute);
	size_t bytes = mnl_attr_get_payload_len(attribute);
	uint16_t type = mnl_attr_get_type(attribute);
	struct ndt_config config;
	struct ndt_stats stats;

	if (type == NDTA_THRESH3 && bytes == sizeof table->max) {
		table->max = mnl_attr_get_u32(attribute);
	} else if (type == NDTA_CONFIG && bytes >= sizeof config) {
		memcpy(&config, payload, sizeof config);
		table->entries = config.ndtc_entries;
	} else if (type == NDTA_STATS && bytes >= sizeof stats) {
		memcpy(&stats, payload, sizeof stats);
		table->overflows = stats.ndts_table_fulls;
	}
	return MNL_CB_OK;
}

void segment_neighbours_parse(
	const struct nlmsghdr *message, struct segment_neighbour_table tables[2])
{
	const struct ndtmsg *head = mnl_nlmsg_get_payload(message);

	if (message->nlmsg_type == RTM_NEWNEIGHTBL &&
		(head->ndtm_family == AF_INET || head->ndtm_family == AF_INET6))
		(void)mnl_attr_parse(message, sizeof *head, on_attribute,
			&tables[head->ndtm_family == AF_INET6]);
}

static int on_message(const struct nlmsghdr *message, void *tables)
{
	segment_neighbours_parse(message, tables);
	return MNL_CB_OK;
}

/* After a failure, the previous values remain. */
static void read_tables(uv_work_t *work)
{
	struct segment_neighbours *neighbours = work->data;
	_Alignas(struct nlmsghdr) uint8_t buffer[DUMP_BYTES];
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	struct mnl_socket *socket;

	if (address_netlink_socket(NETLINK_ROUTE, &socket) != 0)
		return;
	request->nlmsg_type = RTM_GETNEIGHTBL;
	request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
	(void)mnl_nlmsg_put_extra_header(request, sizeof(struct ndtmsg));
	for (bool more = mnl_socket_sendto(socket, request, request->nlmsg_len) > 0; more;) {
		ssize_t bytes = mnl_socket_recvfrom(socket, buffer, sizeof buffer);
		more = bytes > 0 && mnl_cb_run(buffer, (size_t)bytes, 0, 0, on_message,
					    neighbours->reading) == MNL_CB_OK;
	}
	mnl_socket_close(socket);
}

static void on_read(uv_work_t *work, int status)
{
	struct segment_neighbours *neighbours = work->data;
	(void)status;

	neighbours->is_reading = false;
	for (size_t i = 0; i < 2; i++) {
		neighbours->newest[i] = neighbours->reading[i];
		if (neighbours->first[i].max == 0)
			neighbours->first[i] = neighbours->reading[i];
	}
	if (neighbours->is_closed)
		free(neighbours);
}

static void on_timer(uv_timer_t *timer)
{
	struct segment_neighbours *neighbours = timer->data;

	timer_grid_align(timer, on_timer);
	if (!neighbours->is_reading)
		neighbours->is_reading =
			uv_queue_work(timer->loop, &neighbours->work, read_tables, on_read) == 0;
}

struct segment_neighbours *segment_neighbours_open(uv_loop_t *loop)
{
	struct segment_neighbours *neighbours = mem_calloc(1, sizeof *neighbours);

	uv_timer_init(loop, &neighbours->timer);
	neighbours->timer.data = neighbours->work.data = neighbours;
	uv_timer_start(&neighbours->timer, on_timer, 0, READ_EVERY_MS);
	return neighbours;
}

struct segment_neighbour_table segment_neighbours_get(
	const struct segment_neighbours *neighbours, bool is6)
{
	struct segment_neighbour_table table = neighbours->newest[is6];

	table.overflows -= neighbours->first[is6].overflows;
	return table;
}

static void on_closed(uv_handle_t *handle)
{
	struct segment_neighbours *neighbours = handle->data;

	neighbours->is_closed = true;
	if (!neighbours->is_reading)
		free(neighbours);
}

void segment_neighbours_close(struct segment_neighbours *neighbours)
{
	uv_close((uv_handle_t *)&neighbours->timer, on_closed);
}
