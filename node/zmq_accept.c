/* Replaces the C library's accept4() in pxed, to work around a fault of libzmq 4.3.
 *
 * Its listener for Unix sockets aborts the process on EMFILE, so a local pxectl would kill a node that
 * has run out of file descriptors. On ENFILE it tries again, as its TCP listener does for both.
 * That keeps one I/O thread busy until a descriptor is free.
 */
#include <errno.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_unix_socket(int fd)
{
	int domain = AF_UNSPEC;
	socklen_t bytes = sizeof domain;

	return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &bytes) == 0 && domain == AF_UNIX;
}

int accept4(int fd, __SOCKADDR_ARG addr, socklen_t *restrict addr_len, int flags)
{
	const int accepted = (int)syscall(SYS_accept4, fd, addr.__sockaddr__, addr_len, flags);

	if (accepted < 0 && errno == EMFILE)
		errno = is_unix_socket(fd) ? ENFILE : EMFILE;
	return accepted;
}
