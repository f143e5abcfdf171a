#include "node/failover/reach/reach_echo.h"

#include "node/failover/reach/reach_peers.h"
#include "proto/host/echo.h"

#include <unistd.h>

uint16_t reach_echo_step(struct reach_echo *echo, const char *interface, ipaddr gateway_ip,
	uint16_t bytes, uint64_t now_ms)
{
	if (gateway_ip == 0 || ip_is6(gateway_ip) || bytes <= ECHO_BYTES_MIN ||
		bytes > ECHO_BYTES_MAX) {
		reach_echo_fini(echo);
		return 0;
	}
	if (echo->fd < 0)
		echo->fd = echo_open(interface, gateway_ip);
	if (echo->fd < 0)
		return 0;
	uint16_t echoed_bytes = echo_receive(echo->fd);

	if (echoed_bytes != 0) {
		echo->bytes = echoed_bytes;
		echo->heard_ms = now_ms;
	}
	echo_send(echo->fd, bytes);
	return now_ms - echo->heard_ms < REACH_SILENT_MS ? echo->bytes : 0;
}

void reach_echo_fini(struct reach_echo *echo)
{
	if (echo->fd >= 0)
		close(echo->fd);
	*echo = (struct reach_echo){.fd = -1};
}
