#include "store/transport/tcp_counts.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#define STATE_ESTABLISHED 1 /* TCP_ESTABLISHED of netinet/tcp.h */

bool tcp_counts_get(int fd, struct tcp_counts *ret_counts)
{
	struct tcp_info info = {.tcpi_state = 0};
	socklen_t bytes = sizeof info;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) != 0 ||
		info.tcpi_state != STATE_ESTABLISHED)
		return false;
	*ret_counts = (struct tcp_counts){.sent = info.tcpi_data_segs_out,
		.retransmitted = info.tcpi_total_retrans,
		.acked_bytes = info.tcpi_bytes_acked,
		.unanswered_ms = info.tcpi_unacked > 0 ? info.tcpi_last_ack_recv : 0,
		.is_held_up = info.tcpi_notsent_bytes > 0 ||
			      (info.tcpi_unacked > 0 && info.tcpi_ca_state != TCP_CA_Open)};
	return true;
}
