/* A machine keeps its slot from its admission to its last file. Before and between its files, a
 * reservation for its address stands for it. */
#include "node/files/admission/admission_impl.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>

#define RESERVATION_MS 3000
#define REST_BYTES     (256u << 10) /* a machine needs no slot for less */
#define SILENT_MS      3000
#define LASTING_MS     1000
#define TICK_FLOWS     256 /* each system call may wait for the lock of a busy socket */

struct admission_reservation {
	uint64_t key, bytes, until_ms;
	ipaddr ip;
	bool overtakes;
};

struct admission_flow {
	LIST_ENTRY(admission_flow) link; /* while is_listed */
	uint64_t number;                 /* decides its turn to be measured */
	int fd;
	ipaddr ip;
	bool is_listed;
	bool is_sending;                  /* the kernel does not have the whole response yet */
	bool is_admitted;                 /* it has taken a reservation */
	bool overtakes;                   /* as that reservation did */
	bool has_passed_on;               /* its slot is reserved for the machine's next file */
	bool is_slow;                     /* the client limits its rate */
	uint64_t left_bytes, later_bytes; /* of this response, and of the machine's further files */
	uint64_t delivered_bytes, retransmitted_bytes,
		window_limited_us; /* the kernel's counters */
	uint32_t round_trip_us, least_round_trip_us;
	uint64_t age_ms, silent_ms;
	uint64_t unmeasured_ms; /* 0: the last tick has measured it */
	uint64_t pace_bytes_per_s;
};

/* ---- reservations */

static struct admission_reservation *find_reservation(
	const struct admission_slots *slots, ipaddr ip)
{
	return ARRAY_FIND_BY(slots->reservations, slots->reservation_count, ip, ip);
}

static void add_reservation(struct admission_slots *slots, struct admission_reservation reservation)
{
	ARRAY_PUSH(slots->reservations, slots->reservation_count, reservation);
	slots->reserved_bytes += reservation.bytes;
	slots->overtaking += reservation.overtakes;
}

static void remove_reservation(
	struct admission_slots *slots, struct admission_reservation *reservation)
{
	slots->reserved_bytes -= reservation->bytes;
	slots->overtaking -= reservation->overtakes;
	*reservation = slots->reservations[--slots->reservation_count];
}

void admission_slots_reserve(struct admission_slots *slots, const struct admission_request *request,
	bool overtakes, uint64_t now_ms)
{
	add_reservation(slots, (struct admission_reservation){request->key, request->bytes,
				       now_ms + RESERVATION_MS, request->ip, overtakes});
}

static bool is_downloading(const struct admission_slots *slots, ipaddr ip)
{
	for (const struct admission_flow *flow = LIST_FIRST(&slots->flows); flow != NULL;
		flow = LIST_NEXT(flow, link))
		if (flow->ip == ip)
			return true;
	return false;
}

/* A tool that only reads the scripts of many machines needs one slot. Machines behind NAT need one each. */
bool admission_slots_is_reserved(
	const struct admission_slots *slots, const struct admission_request *request)
{
	for (size_t i = 0; i < slots->reservation_count; i++)
		if (slots->reservations[i].ip == request->ip &&
			slots->reservations[i].key == request->key)
			return true;
	return find_reservation(slots, request->ip) != NULL && !is_downloading(slots, request->ip);
}

bool admission_slots_serve_subnet(
	const struct admission_slots *slots, ipaddr network_ip, unsigned prefix_len)
{
	for (const struct admission_flow *flow = LIST_FIRST(&slots->flows); flow != NULL;
		flow = LIST_NEXT(flow, link))
		if (ip_in(flow->ip, network_ip, prefix_len))
			return true;
	for (size_t i = 0; i < slots->reservation_count; i++)
		if (ip_in(slots->reservations[i].ip, network_ip, prefix_len))
			return true;
	return false;
}

/* ---- flows */

uint32_t admission_round_trip_us(int fd)
{
	struct tcp_info info = {.tcpi_rtt = 0};

	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
	return info.tcpi_rtt;
}

uint32_t admission_slots_least_round_trip_us(const struct admission_slots *slots)
{
	uint32_t least = UINT32_MAX;

	for (const struct admission_flow *flow = LIST_FIRST(&slots->flows); flow != NULL;
		flow = LIST_NEXT(flow, link))
		if (flow->least_round_trip_us < least)
			least = flow->least_round_trip_us;
	return least;
}

/* A flow is taken out of the sums before each change (-1), and added again afterwards (1). */
static void account(struct admission_slots *slots, const struct admission_flow *flow, int sign)
{
	if (!flow->is_listed || flow->has_passed_on)
		return;
	if (flow->is_slow) {
		slots->slow += (uint32_t)sign;
		slots->silent += flow->silent_ms >= SILENT_MS ? (uint32_t)sign : 0;
		slots->slow_left_bytes +=
			flow->silent_ms < SILENT_MS ? (uint64_t)sign * flow->left_bytes : 0;
		return;
	}
	*(flow->is_admitted ? &slots->admitted : &slots->unasked) += (uint32_t)sign;
	slots->overtaking += flow->overtakes ? (uint32_t)sign : 0;
	slots->round_trips_us += (uint64_t)sign * flow->round_trip_us;
	slots->lasting += flow->age_ms >= LASTING_MS ? (uint32_t)sign : 0;
	slots->left_bytes += (uint64_t)sign * (flow->left_bytes + flow->later_bytes);
}

struct progress {
	uint64_t bytes, retransmitted_bytes, window_limited_us;
	bool is_drained;
};

/* Segments behind a gap count at once. Otherwise the rate would jump whenever a gap is closed. */
static struct progress measure(struct admission_flow *flow)
{
	struct tcp_info info = {.tcpi_state = 0};
	socklen_t size = sizeof info;

	if (getsockopt(flow->fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
		return (struct progress){.is_drained = true};
	const uint64_t bytes =
		info.tcpi_bytes_acked + (uint64_t)info.tcpi_sacked * info.tcpi_snd_mss;
	const struct progress progress = {
		.bytes = bytes > flow->delivered_bytes ? bytes - flow->delivered_bytes : 0,
		.retransmitted_bytes = info.tcpi_bytes_retrans - flow->retransmitted_bytes,
		.window_limited_us = info.tcpi_rwnd_limited - flow->window_limited_us,
		.is_drained = info.tcpi_unacked == 0 && info.tcpi_notsent_bytes == 0};

	flow->delivered_bytes += progress.bytes;
	flow->retransmitted_bytes = info.tcpi_bytes_retrans;
	flow->window_limited_us = info.tcpi_rwnd_limited;
	flow->round_trip_us = info.tcpi_rtt;
	flow->least_round_trip_us = info.tcpi_min_rtt;
	return progress;
}

static void add_progress(struct admission_slots *slots, struct progress progress)
{
	slots->sent_bytes += progress.bytes;
	slots->retransmitted_bytes += progress.retransmitted_bytes;
}

static void set_pace(struct admission_flow *flow, uint64_t bytes_per_s)
{
	const uint32_t rate =
		bytes_per_s != 0 && bytes_per_s < UINT32_MAX ? (uint32_t)bytes_per_s : UINT32_MAX;

	if (bytes_per_s != flow->pace_bytes_per_s)
		(void)setsockopt(flow->fd, SOL_SOCKET, SO_MAX_PACING_RATE, &rate, sizeof rate);
	flow->pace_bytes_per_s = bytes_per_s;
}

void admission_slots_pace(struct admission_slots *slots, uint64_t bytes_per_s)
{
	slots->pace_bytes_per_s = bytes_per_s;
	for (struct admission_flow *flow = LIST_FIRST(&slots->flows); flow != NULL;
		flow = LIST_NEXT(flow, link))
		if (flow->unmeasured_ms == 0)
			set_pace(flow, bytes_per_s);
}

void admission_slots_begin(struct admission_slots *slots, struct admission_flow **kept, int fd,
	ipaddr client_ip, uint64_t bytes)
{
	struct admission_reservation *reservation = find_reservation(slots, client_ip);

	if (*kept == NULL)
		*kept = mem_calloc(1, sizeof **kept);
	struct admission_flow *flow = *kept;

	account(slots, flow, -1);
	if (!flow->is_listed) {
		*flow = (struct admission_flow){
			.number = slots->begun++, .fd = fd, .ip = client_ip, .is_listed = true};
		(void)measure(flow);
		LIST_INSERT_HEAD(&slots->flows, flow, link);
		set_pace(flow, slots->pace_bytes_per_s);
	}
	flow->is_sending = true;
	flow->has_passed_on = false;
	flow->is_admitted = reservation != NULL;
	flow->overtakes = reservation != NULL && reservation->overtakes;
	flow->age_ms = 0;
	flow->left_bytes = bytes;
	flow->later_bytes =
		reservation != NULL && reservation->bytes > bytes ? reservation->bytes - bytes : 0;
	if (reservation != NULL)
		remove_reservation(slots, reservation);
	account(slots, flow, 1);
}

void admission_slots_sent(
	struct admission_slots *slots, struct admission_flow *flow, uint64_t now_ms)
{
	if (flow->is_sending && flow->later_bytes >= REST_BYTES) {
		account(slots, flow, -1);
		flow->has_passed_on = true;
		add_reservation(slots, (struct admission_reservation){0, flow->later_bytes,
					       now_ms + RESERVATION_MS, flow->ip, flow->overtakes});
	}
	flow->is_sending = false;
}

void admission_slots_close(struct admission_slots *slots, struct admission_flow *flow)
{
	account(slots, flow, -1);
	if (flow->is_listed) {
		add_progress(slots, measure(flow));
		LIST_REMOVE(flow, link);
	}
	free(flow);
}

static void follow(struct admission_slots *slots, struct admission_flow *flow, uint64_t now_ms)
{
	const uint64_t elapsed_ms = flow->unmeasured_ms;
	struct admission_reservation *next =
		flow->has_passed_on ? find_reservation(slots, flow->ip) : NULL;

	account(slots, flow, -1);
	const struct progress progress = measure(flow);

	add_progress(slots, progress);
	flow->left_bytes -= progress.bytes < flow->left_bytes ? progress.bytes : flow->left_bytes;
	flow->unmeasured_ms = 0;
	flow->age_ms += elapsed_ms;
	flow->silent_ms = progress.bytes > 0 ? 0 : flow->silent_ms + elapsed_ms;
	flow->is_slow = flow->silent_ms >= SILENT_MS ||
			progress.window_limited_us / 1000 > elapsed_ms - elapsed_ms / 8;
	if (next != NULL && !flow->is_slow)
		next->until_ms = now_ms + RESERVATION_MS;
	if (progress.is_drained && !flow->is_sending) {
		LIST_REMOVE(flow, link);
		flow->is_listed = false;
		set_pace(flow, 0);
	}
	account(slots, flow, 1);
}

void admission_slots_tick(struct admission_slots *slots, uint64_t elapsed_ms, uint64_t now_ms)
{
	const uint32_t turns = 1 + (slots->admitted + slots->unasked + slots->slow) / TICK_FLOWS;

	slots->ticks++;
	for (struct admission_flow *flow = LIST_FIRST(&slots->flows), *next; flow != NULL;
		flow = next) {
		next = LIST_NEXT(flow, link);
		flow->unmeasured_ms += elapsed_ms;
		if ((flow->number + slots->ticks) % turns == 0)
			follow(slots, flow, now_ms);
	}
	for (size_t i = slots->reservation_count; i-- > 0;)
		if (now_ms >= slots->reservations[i].until_ms)
			remove_reservation(slots, &slots->reservations[i]);
}
