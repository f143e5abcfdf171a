#include "ctl/cluster/others_ask.h"

#include "ctl/cli/ctl.h"
#include "proto/base/clock.h"
#include "proto/base/ip_port.h"
#include "proto/base/net.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#define OTHERS_DOORS_MAX 32 /* two of each member */

struct doors {
	struct pollfd at[OTHERS_DOORS_MAX]; /* fd below 0: closed, nobody is there */
	const Pxe__Member *of[OTHERS_DOORS_MAX];
	size_t count;
};

static void knock(
	struct doors *doors, const Pxe__Member *member, const char *address, ipaddr own_ip)
{
	union net_address to;
	ipaddr ip;
	uint16_t port;
	int fd;

	if (doors->count == OTHERS_DOORS_MAX || !ip_port_parse(address, &ip, &port) || ip == own_ip)
		return;
	to = net_address(ip, port);
	fd = socket(net_family(ip), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return;
	if (connect(fd, &to.any, net_address_bytes(&to)) != 0 && errno != EINPROGRESS) {
		close(fd);
		return;
	}
	doors->at[doors->count] = (struct pollfd){.fd = fd, .events = POLLOUT};
	doors->of[doors->count++] = member;
}

/* Who has opened; the doors that refused are closed. */
static const Pxe__Member *look(struct doors *doors, size_t *ret_left)
{
	*ret_left = 0;
	for (size_t i = 0; i < doors->count; i++) {
		struct pollfd *at = &doors->at[i];
		int error = 0;
		socklen_t bytes = sizeof error;

		if (at->fd >= 0 && at->revents != 0) {
			if (getsockopt(at->fd, SOL_SOCKET, SO_ERROR, &error, &bytes) == 0 &&
				error == 0)
				return doors->of[i];
			close(at->fd);
			at->fd = -1;
		}
		*ret_left += at->fd >= 0;
	}
	return NULL;
}

const Pxe__Member *others_ask(
	Pxe__Member *const *members, size_t count, ipaddr own_ip, unsigned wait_ms)
{
	struct doors doors = {.count = 0};
	const Pxe__Member *found = NULL;
	uint64_t now_ms = clock_now_ms(), until_ms = now_ms + wait_ms;
	size_t left;

	for (size_t i = 0; i < count; i++) {
		if (members[i]->role != PXE__MEMBER_ROLE__MEMBER_WITNESS) {
			knock(&doors, members[i], members[i]->peer_address, own_ip);
			knock(&doors, members[i], members[i]->api_address, own_ip);
		}
	}
	left = doors.count;
	while (found == NULL && left > 0 && now_ms < until_ms) {
		if (poll(doors.at, doors.count, (int)(until_ms - now_ms)) > 0)
			found = look(&doors, &left);
		now_ms = clock_now_ms();
	}
	for (size_t i = 0; i < doors.count; i++)
		if (doors.at[i].fd >= 0)
			close(doors.at[i].fd);
	return found;
}
