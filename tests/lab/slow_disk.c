/* tests/lab/slow_disk.c: a slow disk for one pxed (LD_PRELOAD).
 *
 * Each fdatasync() takes as many milliseconds as the file $PXE_SYNC_MS says. The file is read again
 * while the call waits, so a test can end a stall by lowering the number.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define STEP_MS 20

static long delay_ms(void)
{
	const char *path = getenv("PXE_SYNC_MS");
	int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	char text[16] = "";

	if (fd < 0)
		return 0;
	ssize_t bytes = read(fd, text, sizeof text - 1);
	close(fd);
	return bytes > 0 ? strtol(text, NULL, 10) : 0;
}

int fdatasync(int fildes)
{
	int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");

	if (real == NULL)
		abort();
	for (long waited_ms = 0; waited_ms < delay_ms(); waited_ms += STEP_MS)
		usleep(STEP_MS * 1000);
	return real(fildes);
}
