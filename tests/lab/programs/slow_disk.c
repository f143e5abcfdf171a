/* tests/lab/programs/slow_disk.c: a slow disk for one pxed (LD_PRELOAD).
 *
 * Each fdatasync() and fsync() takes as many milliseconds as the file $PXE_SYNC_MS says, and each read
 * of an image file as many as the file $PXE_READ_MS says. The file is read again while the call waits,
 * so a test can end a stall by lowering the number.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <unistd.h>

#define STEP_MS 20

static long delay_ms(const char *variable)
{
	const char *path = getenv(variable);
	int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	char text[16] = "";

	if (fd < 0)
		return 0;
	ssize_t bytes = read(fd, text, sizeof text - 1);
	close(fd);
	return bytes > 0 ? strtol(text, NULL, 10) : 0;
}

static void delay(const char *variable)
{
	for (long waited_ms = 0; waited_ms < delay_ms(variable); waited_ms += STEP_MS)
		usleep(STEP_MS * 1000);
}

static void delay_read(int fd)
{
	char link[32], path[512] = "";

	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/blobs/") != NULL)
		delay("PXE_READ_MS");
}

static void *next(const char *name)
{
	void *function = dlsym(RTLD_NEXT, name);

	if (function == NULL)
		abort();
	return function;
}

int fdatasync(int fildes)
{
	delay("PXE_SYNC_MS");
	return ((int (*)(int))next("fdatasync"))(fildes);
}

int fsync(int fd)
{
	delay("PXE_SYNC_MS");
	return ((int (*)(int))next("fsync"))(fd);
}

ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
	delay_read(fd);
	return ((ssize_t(*)(int, void *, size_t, off_t))next("pread"))(fd, buf, nbytes, offset);
}

ssize_t sendfile(int out_fd, int in_fd, off_t *offset, size_t count)
{
	delay_read(in_fd);
	return ((ssize_t(*)(int, int, off_t *, size_t))next("sendfile"))(
		out_fd, in_fd, offset, count);
}
