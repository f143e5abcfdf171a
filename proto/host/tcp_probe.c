#include "proto/host/tcp_probe.h"

#include "proto/base/clock.h"
#include "proto/base/net.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

/* Returns the socket, or -1 if the target cannot be reached. *error is set if that is not known. */
static int start_connecting(const struct tcp_probe_target *target, int *error)
{
	const union net_address to = net_address(target->ip, target->port);
	const int fd =
		socket(net_family(target->ip), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0) {
		*error = -errno;
	} else if (connect(fd, &to.any, net_address_bytes(&to)) != 0 && errno != EINPROGRESS) {
		close(fd);
		return -1;
	}
	return fd;
}

/* Returns the index of an established connection, or -1. It closes those that were refused. */
static int find_established(struct pollfd *sockets, size_t count, size_t *left)
{
	for (size_t i = 0; i < count; i++) {
		int error = 0;
		socklen_t bytes = sizeof error;

		if (sockets[i].fd < 0 || sockets[i].revents == 0)
			continue;
		if (getsockopt(sockets[i].fd, SOL_SOCKET, SO_ERROR, &error, &bytes) == 0 &&
			error == 0)
			return (int)i;
		close(sockets[i].fd);
		sockets[i].fd = -1;
		--*left;
	}
	return -1;
}

int tcp_probe(const struct tcp_probe_target *targets, size_t count, unsigned wait_ms)
{
	struct pollfd sockets[TCP_PROBE_MAX];
	uint64_t now_ms = clock_now_ms();
	const uint64_t until_ms = now_ms + wait_ms;
	int found = -1, error = -ETIMEDOUT;
	size_t left = 0;

	assert(count <= TCP_PROBE_MAX);
	for (size_t i = 0; i < count; i++) {
		sockets[i] = (struct pollfd){start_connecting(&targets[i], &error), POLLOUT, 0};
		left += sockets[i].fd >= 0;
	}
	for (; found < 0 && left > 0 && now_ms < until_ms; now_ms = clock_now_ms())
		if (poll(sockets, count, (int)(until_ms - now_ms)) > 0)
			found = find_established(sockets, count, &left);
	for (size_t i = 0; i < count; i++)
		if (sockets[i].fd >= 0)
			close(sockets[i].fd);
	return found >= 0 ? found : error;
}
