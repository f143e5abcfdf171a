/* tests/lab/programs/set_clock.c: a wall clock that a test sets, for one process (LD_PRELOAD).
 *
 * The file that PXE_CLOCK names holds 64-bit numbers: the seconds to add to the clock, whether it is
 * synchronised, and optionally the seconds to add to CLOCK_BOOTTIME, which ends the node's long waits.
 * A change takes effect at once.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

struct setting {
	int64_t offset_s, is_synchronised, skipped_s;
};

static const volatile struct setting *setting;
static int (*real_gettime)(clockid_t, struct timespec *);

__attribute__((constructor)) static void map_setting(void)
{
	const char *path = getenv("PXE_CLOCK");
	int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	void *mapped = mmap(NULL, sizeof *setting, PROT_READ, MAP_SHARED, fd, 0);

	if (mapped == MAP_FAILED)
		abort();
	close(fd);
	setting = mapped;
}

int clock_gettime(clockid_t id, struct timespec *now)
{
	if (real_gettime == NULL)
		real_gettime =
			(int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
	int result = real_gettime(id, now);

	if (setting != NULL && id == CLOCK_REALTIME)
		now->tv_sec += setting->offset_s;
	if (setting != NULL && id == CLOCK_BOOTTIME)
		now->tv_sec += setting->skipped_s;
	return result;
}

time_t time(time_t *ret_now)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (ret_now != NULL)
		*ret_now = now.tv_sec;
	return now.tv_sec;
}

int adjtimex(struct timex *clock)
{
	clock->status = setting->is_synchronised ? 0 : STA_UNSYNC;
	return setting->is_synchronised ? TIME_OK : TIME_ERROR;
}

/* The kernel stamps packets by the real clock. If the stamps did not follow the test's clock, the node
 * would drop every request as too old. */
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
	stamp.tv_sec += setting->offset_s;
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
