#include "node/failover/takeover/takeover_socket.h"

#include "node/failover/service_ip/address_filter.h"
#include "proto/base/net.h"

#include <errno.h>
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

/* <netinet/tcp.h> has most of these, but conflicts with <linux/tcp.h>. */
enum { STATE_ESTABLISHED = 1, STATE_CLOSE = 7, STATE_CLOSE_WAIT = 8 };
enum { OPTION_MSS = 2, OPTION_SCALE = 3, OPTION_SACK = 4, OPTION_TIMESTAMPS = 8 };
#define INFO_MICROSECONDS 64 /* TCPI_OPT_USEC_TS of Linux 6.7 */

#define USER_MSS_MAX 32767u
#define WINDOW_BYTES 65535u
/* Thousands of rebuilt sockets would otherwise each queue megabytes at the same moment. */
#define UNSENT_BYTES 65536u

#ifndef TCP_RTO_MAX_MS
#define TCP_RTO_MAX_MS 44 /* Linux 6.15 */
#endif
#define RTO_SHORT_MS 1000u /* the least that the kernel accepts */
#define RTO_USUAL_MS 120000u

#define GUARD_S      2u
#define GUARD_PROBES 60u

static bool put(int fd, int level, int option, uint32_t value)
{
	return setsockopt(fd, level, option, &value, sizeof value) == 0;
}

static bool put_tcp(int fd, int option, uint32_t value)
{
	return put(fd, IPPROTO_TCP, option, value);
}

static bool get_tcp(int fd, int option, uint32_t *ret_value)
{
	return getsockopt(fd, IPPROTO_TCP, option, ret_value, &(socklen_t){sizeof *ret_value}) == 0;
}

static bool get_info(int fd, struct tcp_info *ret_info)
{
	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, ret_info, &(socklen_t){sizeof *ret_info}) == 0;
}

static bool enter_repair(int fd)
{
	return put_tcp(fd, TCP_REPAIR, TCP_REPAIR_ON);
}

/* The kernel clears SO_REUSEADDR here. Without that option, what remains of the connection would keep
 * the next process from listening on the port. */
static bool leave_repair(int fd, int how)
{
	return put_tcp(fd, TCP_REPAIR, (uint32_t)how) && put(fd, SOL_SOCKET, SO_REUSEADDR, 1);
}

static int fail(int fd)
{
	int error = errno;

	close(fd);
	return -error;
}

static int open_in_repair(int family)
{
	int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -errno;
	return enter_repair(fd) ? fd : fail(fd);
}

int takeover_socket_test(void)
{
	int fd = open_in_repair(AF_INET);

	if (fd < 0)
		return fd;
	if (!leave_repair(fd, TCP_REPAIR_OFF_NO_WP))
		return fail(fd);
	close(fd);
	return 0;
}

/* ---- reading */

static bool get_progress(
	int fd, const struct tcp_info *info, struct takeover_progress *ret_progress)
{
	uint32_t timestamp = 0;

	if (!get_tcp(fd, TCP_TIMESTAMP, &timestamp))
		return false;
	*ret_progress = (struct takeover_progress){.acked_bytes = info->tcpi_bytes_acked,
		.received_bytes = info->tcpi_bytes_received,
		.segments = info->tcpi_segs_in,
		.silent_ms = info->tcpi_last_ack_recv,
		.window = info->tcpi_snd_wnd,
		.timestamp = timestamp};
	return true;
}

bool takeover_socket_progress(int fd, struct takeover_progress *ret_progress)
{
	struct tcp_info info = {0};

	return get_info(fd, &info) && info.tcpi_state != STATE_CLOSE &&
	       get_progress(fd, &info, ret_progress);
}

static bool is_all_read(int fd)
{
	int bytes = 0;

	return ioctl(fd, SIOCINQ, &bytes) == 0 && bytes == 0;
}

static bool get_sequence(int fd, uint32_t queue, uint32_t *ret_sequence)
{
	return put_tcp(fd, TCP_REPAIR_QUEUE, queue) && get_tcp(fd, TCP_QUEUE_SEQ, ret_sequence);
}

bool takeover_socket_client_sequence(int fd, uint32_t *ret_sequence)
{
	if (!enter_repair(fd))
		return false;
	bool is_read = get_sequence(fd, TCP_RECV_QUEUE, ret_sequence);

	return leave_repair(fd, TCP_REPAIR_OFF_NO_WP) && is_read;
}

bool takeover_socket_first_numbers(int fd, struct tcp_numbers *ret_numbers)
{
	struct tcp_numbers numbers = {0};
	struct tcp_info info = {0};

	if (!enter_repair(fd))
		return false;
	bool is_read = get_sequence(fd, TCP_SEND_QUEUE, &numbers.sequence) &&
		       get_sequence(fd, TCP_RECV_QUEUE, &numbers.client_sequence);

	if (!leave_repair(fd, TCP_REPAIR_OFF_NO_WP) || !is_read || !get_info(fd, &info))
		return false;
	numbers.client_sequence -= (uint32_t)info.tcpi_bytes_received;
	numbers.window = info.tcpi_snd_wnd;
	*ret_numbers = numbers;
	return true;
}

/* The result is valid if nothing is unacknowledged, and no data has arrived since `info` was read. */
static bool get_origin(int fd, const struct tcp_info *info, struct takeover_origin *origin)
{
	if (!enter_repair(fd))
		return false;
	bool is_read = get_sequence(fd, TCP_SEND_QUEUE, &origin->sequence) &&
		       get_sequence(fd, TCP_RECV_QUEUE, &origin->client_sequence) &&
		       get_tcp(fd, TCP_MAXSEG, &origin->mss);

	origin->sequence -= (uint32_t)info->tcpi_bytes_acked;
	origin->client_sequence -= (uint32_t)info->tcpi_bytes_received;
	return leave_repair(fd, TCP_REPAIR_OFF_NO_WP) && is_read;
}

bool takeover_socket_capture(int fd, struct takeover_origin *origin, size_t head_bytes,
	struct takeover_record *record, struct takeover_progress *ret_progress)
{
	struct tcp_info info = {0};

	if (!get_info(fd, &info) || info.tcpi_unacked != 0 || info.tcpi_notsent_bytes != 0 ||
		(info.tcpi_state != STATE_ESTABLISHED && info.tcpi_state != STATE_CLOSE_WAIT) ||
		(info.tcpi_options & INFO_MICROSECONDS) != 0)
		return false;
	/* The input is checked last, so that client_sequence cannot include another request. */
	origin->is_known = (origin->is_known || get_origin(fd, &info, origin)) && is_all_read(fd);
	if (!origin->is_known)
		return false;
	record->sequence = origin->sequence + (uint32_t)(info.tcpi_bytes_acked + head_bytes);
	record->client_sequence = origin->client_sequence + (uint32_t)info.tcpi_bytes_received;
	record->mss = (uint16_t)origin->mss;
	record->client_scale = info.tcpi_snd_wscale;
	record->local_scale = info.tcpi_rcv_wscale;
	record->has_timestamps = (info.tcpi_options & TCPI_OPT_TIMESTAMPS) != 0;
	record->has_sack = (info.tcpi_options & TCPI_OPT_SACK) != 0;
	record->closes = record->closes || info.tcpi_state == STATE_CLOSE_WAIT;
	return get_progress(fd, &info, ret_progress);
}

/* ---- rebuilding */

static bool put_sequence(int fd, uint32_t queue, uint32_t sequence)
{
	return put_tcp(fd, TCP_REPAIR_QUEUE, queue) && put_tcp(fd, TCP_QUEUE_SEQ, sequence);
}

/* In the repair mode, connect() sends nothing. A segment that arrives between the last two calls is
 * answered with a reset, so nothing else happens there. */
static bool establish(int fd, const struct takeover_record *record, int placeholder)
{
	union net_address local = net_address(record->ends.local_ip, record->ends.local_port);
	union net_address client = net_address(record->ends.client_ip, record->ends.client_port);
	const struct sockaddr nobody = {.sa_family = AF_UNSPEC};
	uint32_t sequence = takeover_record_sequence(record, record->position) - 1;

	return put_sequence(fd, TCP_SEND_QUEUE, sequence) &&
	       put_sequence(fd, TCP_RECV_QUEUE, record->client_sequence) &&
	       bind(fd, &local.any, net_address_bytes(&local)) == 0 &&
	       (placeholder < 0 || connect(placeholder, &nobody, sizeof nobody) == 0) &&
	       connect(fd, &client.any, net_address_bytes(&client)) == 0;
}

int takeover_socket_reserve(const struct takeover_record *record)
{
	int fd = open_in_repair(net_family(record->ends.local_ip));

	if (fd < 0)
		return fd;
	return put(fd, IPPROTO_IP, IP_TRANSPARENT, 1) && establish(fd, record, -1) ? fd : fail(fd);
}

static bool put_options(int fd, const struct takeover_record *record)
{
	struct tcp_repair_opt options[4] = {{OPTION_MSS, record->mss},
		{OPTION_SCALE, record->client_scale | (uint32_t)record->local_scale << 16}};
	size_t count = 2;

	if (record->has_sack)
		options[count++].opt_code = OPTION_SACK;
	if (record->has_timestamps)
		options[count++].opt_code = OPTION_TIMESTAMPS;
	return setsockopt(fd, IPPROTO_TCP, TCP_REPAIR_OPTIONS, options,
		       (socklen_t)(count * sizeof *options)) == 0;
}

int takeover_socket_rebuild(const struct takeover_record *record, uint32_t window, int placeholder)
{
	const struct tcp_repair_window windows = {.snd_wl1 = record->client_sequence,
		.snd_wnd = window + 1,
		.max_window = MAX(window + 1, WINDOW_BYTES),
		.rcv_wnd = WINDOW_BYTES,
		.rcv_wup = record->client_sequence};
	int fd = open_in_repair(net_family(record->ends.local_ip));

	if (fd < 0)
		return fd;
	/* connect() fixes the segment size, before the options can be set. An odd timestamp would
	 * select microseconds. */
	if (!put_tcp(fd, TCP_MAXSEG, MIN(record->mss, USER_MSS_MAX)) ||
		!put_tcp(fd, TCP_NODELAY, 1) || !establish(fd, record, placeholder) ||
		!put_tcp(fd, TCP_TIMESTAMP, record->timestamp & ~1u) || !put_options(fd, record) ||
		setsockopt(fd, IPPROTO_TCP, TCP_REPAIR_WINDOW, &windows, sizeof windows) != 0 ||
		!leave_repair(fd, TCP_REPAIR_OFF_NO_WP))
		return fail(fd);
	(void)put_tcp(fd, TCP_NOTSENT_LOWAT, UNSENT_BYTES);
	/* All sockets start together, so a full port drops some first segments. Without a round-trip
	 * time they would be repeated after 3, 9 and 21 s. The kernel must not give up sooner for it. */
	if (put_tcp(fd, TCP_RTO_MAX_MS, RTO_SHORT_MS))
		(void)put_tcp(fd, TCP_USER_TIMEOUT, RTO_USUAL_MS);
	return fd;
}

/* ---- while it sends */

void takeover_socket_back_off(int fd)
{
	(void)put_tcp(fd, TCP_RTO_MAX_MS, RTO_USUAL_MS);
	(void)put_tcp(fd, TCP_USER_TIMEOUT, 0);
}

void takeover_socket_make_room(int fd, uint32_t bytes)
{
	uint32_t has = 0, needs = bytes + bytes / 4 + WINDOW_BYTES; /* with the kernel's overhead */

	(void)put_tcp(fd, TCP_NOTSENT_LOWAT, needs);
	if (getsockopt(fd, SOL_SOCKET, SO_SNDBUF, &has, &(socklen_t){sizeof has}) != 0 ||
		has >= needs)
		return;
	(void)put(fd, SOL_SOCKET, SO_SNDBUFFORCE, needs / 2); /* the kernel doubles it */
	(void)put(fd, SOL_SOCKET, SO_BUF_LOCK, 0);            /* and may still enlarge it */
}

/* Setting TCP_NODELAY pushes the queue, which sends nothing in the repair mode. */
void takeover_socket_assume_sent(int fd)
{
	if (!enter_repair(fd))
		return;
	if (put_tcp(fd, TCP_REPAIR_QUEUE, TCP_SEND_QUEUE))
		(void)put_tcp(fd, TCP_NODELAY, 1);
	(void)leave_repair(fd, TCP_REPAIR_OFF);
	(void)put_tcp(fd, TCP_NOTSENT_LOWAT, UNSENT_BYTES);
}

void takeover_socket_mark(int fd, bool is_marked)
{
	(void)put(fd, SOL_SOCKET, SO_MARK, is_marked ? ADDRESS_FILTER_MARK : 0);
}

void takeover_socket_silence(int fd)
{
	(void)enter_repair(fd);
}

void takeover_socket_guard(int fd, bool is_guarded)
{
	if (is_guarded) {
		(void)put_tcp(fd, TCP_KEEPIDLE, GUARD_S);
		(void)put_tcp(fd, TCP_KEEPINTVL, GUARD_S);
		(void)put_tcp(fd, TCP_KEEPCNT, GUARD_PROBES);
	}
	(void)put(fd, SOL_SOCKET, SO_KEEPALIVE, is_guarded);
	(void)put(fd, IPPROTO_IP, IP_TRANSPARENT, is_guarded);
}
