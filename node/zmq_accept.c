/* Replaces the C library's accept4() in pxed, for a node that has run out of file descriptors.
 *
 * The listener for Unix sockets of libzmq 4.3 aborts the process on EMFILE, so a local pxectl would kill
 * the node. On ENFILE it retries, as its TCP listener does for both. libzmq and libmicrohttpd retry at
 * once, so their threads pause here. The pause is short, because one of them also carries heartbeats.
 */
#include "proto/base/clock.h"

#include <errno.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ACCEPT_PAUSE_MS 10

static bool is_unix_socket(int fd)
{
	int domain = AF_UNSPEC;
	socklen_t bytes = sizeof domain;

	return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &bytes) == 0 && domain == AF_UNIX;
}

int accept4(int fd, __SOCKADDR_ARG addr, socklen_t *restrict addr_len, int flags)
{
	const int accepted = (int)syscall(SYS_accept4, fd, addr.__sockaddr__, addr_len, flags);
	const int error = errno;

	if (accepted >= 0 || (error != EMFILE && error != ENFILE))
		return accepted;
	if (gettid() != getpid()) /* the event loop accepts on a timer, and must not sleep */
		clock_sleep_ms(ACCEPT_PAUSE_MS);
	errno = is_unix_socket(fd) ? ENFILE : error;
	return -1;
}
