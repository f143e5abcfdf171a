#include "proto/host/tcp_ends.h"

#include "proto/base/net.h"

#include <sys/socket.h>

bool tcp_ends_get(int fd, struct tcp_connection *ret_ends)
{
	union net_address local, client;
	socklen_t local_bytes = sizeof local, client_bytes = sizeof client;

	if (getsockname(fd, &local.any, &local_bytes) != 0 ||
		getpeername(fd, &client.any, &client_bytes) != 0)
		return false;
	*ret_ends = (struct tcp_connection){.local_ip = net_address_ip(&local.any),
		.client_ip = net_address_ip(&client.any),
		.local_port = net_address_port(&local.any),
		.client_port = net_address_port(&client.any)};
	return true;
}
