#include "node/lease/dhcp4/dhcp4_socket_impl.h"

#include "node/link/packet/packet.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/host/port_holder.h"
#include <assert.h>
#include <errno.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* To the interface that has the name now. */
static int bind_to_interface(const struct dhcp4_socket *sock, int fd)
{
	return setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, sock->interface,
		(socklen_t)strlen(sock->interface));
}

static int set_flag(int fd, int level, int option)
{
	int on = 1;
	return setsockopt(fd, level, option, &on, sizeof on);
}

/* The two sockets that only send. */
static int open_senders(struct dhcp4_socket *sock, char *ret_error, size_t error_bytes)
{
	sock->raw = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (sock->raw < 0)
		return error_set(-errno, ret_error, error_bytes,
			"cannot open a packet socket: %s (pxed requires CAP_NET_RAW or root)",
			strerror(errno));
	sock->ip = socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW);
	if (sock->ip < 0 || bind_to_interface(sock, sock->ip) < 0 ||
		set_flag(sock->ip, SOL_SOCKET, SO_BROADCAST) < 0)
		return error_set(-errno, ret_error, error_bytes,
			"cannot open a raw socket: %s (pxed requires CAP_NET_RAW or root)",
			strerror(errno));
	packet_priority_raise(sock->raw);
	packet_priority_raise(sock->ip);
	return 0;
}

static int bind_udp(struct dhcp4_socket *sock, int fd, enum dhcp4_door door, char *ret_error,
	size_t error_bytes)
{
	uint16_t port = dhcp4_socket_port(door);
	struct sockaddr_in any = net_address4(INADDR_ANY, port);
	if (bind(fd, (const struct sockaddr *)&any, sizeof any) == 0)
		return 0;
	int error = errno;
	if (error == EADDRINUSE) {
		char *holder = sock->holder[door];
		if (port_holder(IPPROTO_UDP, port, holder, DHCP4_SOCKET_HOLDER) < 0)
			snprintf(holder, DHCP4_SOCKET_HOLDER, "another process");
		return error_set(-error, ret_error, error_bytes,
			"port %u on %s is in use by %s: stop it, or move it to another interface",
			(unsigned)port, sock->interface, holder);
	}
	if (error == EACCES || error == EPERM)
		return error_set(-error, ret_error, error_bytes,
			"no permission for port %u on %s: pxed requires CAP_NET_BIND_SERVICE or "
			"root",
			(unsigned)port, sock->interface);
	return error_set(-error, ret_error, error_bytes, "cannot bind port %u on %s: %s",
		(unsigned)port, sock->interface, strerror(error));
}

static int set_options(struct dhcp4_socket *sock, int fd, char *ret_error, size_t error_bytes)
{
	/* No SO_REUSEADDR: two servers on one port would each get a part of the packets. */
	if (bind_to_interface(sock, fd) < 0 || set_flag(fd, SOL_SOCKET, SO_BROADCAST) < 0 ||
		set_flag(fd, IPPROTO_IP, IP_PKTINFO) < 0 ||
		set_flag(fd, SOL_SOCKET, SO_TIMESTAMPNS) < 0)
		return error_set(-errno, ret_error, error_bytes, "cannot use interface %s: %s",
			sock->interface, strerror(errno));
	packet_buffer_enlarge(fd);
	return 0;
}

static int open_udp(
	struct dhcp4_socket *sock, enum dhcp4_door door, char *ret_error, size_t error_bytes)
{
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return error_set(-errno, ret_error, error_bytes, "cannot open a UDP socket: %s",
			strerror(errno));
	int result = set_options(sock, fd, ret_error, error_bytes);
	if (result == 0)
		result = bind_udp(sock, fd, door, ret_error, error_bytes);
	if (result < 0) {
		close(fd);
		return result;
	}
	packet_priority_raise(fd);
	sock->udp[door] = fd;
	sock->holder[door][0] = '\0';
	return 0;
}

/* What comes to port 67, and to 4011 if that is another's, too. */
static int open_beside(struct dhcp4_socket *sock, char *ret_error, size_t error_bytes)
{
	static const uint16_t ports[] = {DHCP4_SERVER_PORT, DHCP4_PXE_PORT};
	struct packet_filter filter;
	packet_filter_udp(0, ports, sock->udp[DHCP4_DOOR_PXE] < 0 ? 2 : 1, &filter);
	int fd = packet_open(sock->interface_index, ETHERTYPE_IP, &filter);
	if (fd < 0)
		return error_set(fd, ret_error, error_bytes,
			"cannot open a packet socket on %s: %s", sock->interface, strerror(-fd));
	sock->beside = fd;
	return 0;
}

static int open_doors(struct dhcp4_socket *sock, bool beside, char *ret_error, size_t error_bytes)
{
	char ignored[256];
	if (!beside) {
		int result = open_udp(sock, DHCP4_DOOR_SERVER, ret_error, error_bytes);
		if (result < 0)
			return result;
	}
	if (open_udp(sock, DHCP4_DOOR_PXE, ignored, sizeof ignored) < 0 &&
		sock->holder[DHCP4_DOOR_PXE][0] == '\0')
		snprintf(sock->holder[DHCP4_DOOR_PXE], DHCP4_SOCKET_HOLDER,
			"no known process (%.100s)", ignored);
	if (!beside)
		return 0;
	char *holder = sock->holder[DHCP4_DOOR_SERVER];
	(void)port_holder_on(
		sock->interface, 0, IPPROTO_UDP, DHCP4_SERVER_PORT, holder, DHCP4_SOCKET_HOLDER);
	return open_beside(sock, ret_error, error_bytes);
}

static void know_interface(struct dhcp4_socket *sock, int interface_index)
{
	uint8_t mac[ETHER_ADDR_LEN];
	sock->interface_index = interface_index;
	sock->is_ethernet = packet_mac(sock->interface, mac) == 0;
}

int dhcp4_socket_open(const struct dhcp4_socket_config *config, struct dhcp4_socket **ret_socket,
	char *ret_error, size_t error_bytes)
{
	assert(config->interface != NULL && ret_socket != NULL && error_bytes > 0);
	unsigned index = if_nametoindex(config->interface);
	if (index == 0)
		return error_set(-ENODEV, ret_error, error_bytes,
			"interface %s does not exist: see `ip link`, and `interface` in node.yaml",
			config->interface);
	struct dhcp4_socket *sock = mem_calloc(1, sizeof *sock);
	sock->udp[DHCP4_DOOR_SERVER] = sock->udp[DHCP4_DOOR_PXE] = -1;
	sock->beside = sock->raw = sock->ip = -1;
	sock->own_ip = config->own_ip;
	snprintf(sock->interface, sizeof sock->interface, "%s", config->interface);
	know_interface(sock, (int)index);
	int result = open_doors(sock, config->beside, ret_error, error_bytes);
	if (result == 0)
		result = open_senders(sock, ret_error, error_bytes);
	if (result < 0) {
		dhcp4_socket_close(sock);
		return result;
	}
	*ret_socket = sock;
	return 0;
}

void dhcp4_socket_close(struct dhcp4_socket *sock)
{
	if (sock == NULL)
		return;
	const int fds[] = {sock->udp[DHCP4_DOOR_SERVER], sock->udp[DHCP4_DOOR_PXE], sock->beside,
		sock->raw, sock->ip};
	for (size_t i = 0; i < ARRAY_COUNT(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
	free(sock);
}

bool dhcp4_socket_follow(struct dhcp4_socket *sock, int interface_index)
{
	const int fds[] = {sock->udp[DHCP4_DOOR_SERVER], sock->udp[DHCP4_DOOR_PXE], sock->ip};
	if (interface_index == sock->interface_index)
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(fds); i++)
		if (fds[i] >= 0 && bind_to_interface(sock, fds[i]) < 0)
			return false;
	if (sock->beside >= 0 && packet_bind(sock->beside, interface_index, ETHERTYPE_IP) < 0)
		return false;
	know_interface(sock, interface_index);
	return true;
}

int dhcp4_socket_fd(const struct dhcp4_socket *sock, enum dhcp4_door door)
{
	bool beside = door == DHCP4_DOOR_SERVER && sock->udp[door] < 0;
	return beside ? sock->beside : sock->udp[door];
}

const char *dhcp4_socket_holder(const struct dhcp4_socket *sock, enum dhcp4_door door)
{
	return sock->udp[door] < 0 && sock->holder[door][0] != '\0' ? sock->holder[door] : NULL;
}

bool dhcp4_socket_is_beside(const struct dhcp4_socket *sock)
{
	return sock->beside >= 0;
}

bool dhcp4_socket_step_aside(struct dhcp4_socket *sock, int *ret_old_fd)
{
	if (sock->beside >= 0 || open_beside(sock, NULL, 0) < 0)
		return false;
	*ret_old_fd = sock->udp[DHCP4_DOOR_SERVER];
	sock->udp[DHCP4_DOOR_SERVER] = -1;
	return true;
}

bool dhcp4_socket_take_port(struct dhcp4_socket *sock, int *ret_old_fd)
{
	if (sock->beside < 0 || open_udp(sock, DHCP4_DOOR_SERVER, NULL, 0) < 0)
		return false;
	*ret_old_fd = sock->beside;
	sock->beside = -1;
	return true;
}
