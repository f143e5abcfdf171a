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
#include <sys/mman.h>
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
