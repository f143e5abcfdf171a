/* Makes the timestamps of received packets follow set_clock.c, beside which it is preloaded. The kernel
 * stamps packets by the real clock, so the node would otherwise drop every request as too old.
 */
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* The offset is a whole number of seconds, so rounding down removes the time between the two readings. */
static time_t offset_s(void)
{
	struct timespec real = {0}, set = {0};

	(void)syscall(SYS_clock_gettime, CLOCK_REALTIME, &real);
	(void)clock_gettime(CLOCK_REALTIME, &set);
	return set.tv_sec - real.tv_sec - (set.tv_nsec < real.tv_nsec);
}

static void restamp(struct msghdr *header)
{
	struct cmsghdr *control = CMSG_FIRSTHDR(header);

	while (control != NULL &&
		(control->cmsg_level != SOL_SOCKET || control->cmsg_type != SCM_TIMESTAMPNS))
		control = CMSG_NXTHDR(header, control);
	if (control == NULL)
		return;
	struct timespec stamp;

	memcpy(&stamp, CMSG_DATA(control), sizeof stamp);
	stamp.tv_sec += offset_s();
	memcpy(CMSG_DATA(control), &stamp, sizeof stamp);
}

ssize_t recvmsg(int fd, struct msghdr *header, int flags)
{
	const long length = syscall(SYS_recvmsg, fd, header, flags);

	if (length >= 0)
		restamp(header);
	return length;
}

int recvmmsg(int fd, struct mmsghdr *batch, unsigned room, int flags, struct timespec *timeout)
{
	const long received = syscall(SYS_recvmmsg, fd, batch, room, flags, timeout);

	for (long i = 0; i < received; i++)
		restamp(&batch[i].msg_hdr);
	return (int)received;
}
