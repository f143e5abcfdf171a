#include "node/agent/target.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/wire/disk/disk_map.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

void target_open(struct job *job, const char *path, struct target *ret_target)
{
	int fd = open(path, O_RDWR | O_EXCL | O_CLOEXEC), sector_bytes = 512;
	off_t bytes = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;

	if (bytes < 0 ||
		(ioctl(fd, BLKSSZGET, &sector_bytes) == 0 && fcntl(fd, F_SETFL, O_DIRECT) != 0))
		job_fail(job, "cannot open %s: %s", path, strerror(errno));
	*ret_target = (struct target){job, path, fd, (uint64_t)bytes, (unsigned)sector_bytes};
}

uint8_t *target_buffer(size_t bytes)
{
	return mem_check(aligned_alloc(4096, (bytes + 4095) / 4096 * 4096));
}

void target_write(const struct target *target, uint64_t offset, const uint8_t *data, size_t bytes)
{
	ssize_t written = pwrite(target->fd, data, bytes, (off_t)offset);

	if (written != (ssize_t)bytes)
		job_fail(target->job, "cannot write %s at byte %" PRIu64 ": %s", target->path,
			offset, strerror(written < 0 ? errno : EIO));
}

/* Unlike a discard, punching a hole succeeds only on a device that then reads zeros. */
void target_zero(const struct target *target, uint64_t offset, uint8_t *scratch, size_t bytes)
{
	if (fallocate(target->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
		    (off_t)bytes) != 0)
		target_write(target, offset, memset(scratch, 0, bytes), bytes);
}

void target_verify(
	const struct target *target, uint64_t offset, uint8_t *scratch, size_t bytes, uint64_t hash)
{
	int error = file_read_at(target->fd, offset, scratch, bytes);

	if (error != 0 || disk_map_hash(scratch, bytes) != hash)
		job_fail(target->job, "verification of %s failed after byte %" PRIu64 ": %s",
			target->path, offset,
			error != 0 ? strerror(-error)
				   : "the disk's content differs from the image");
}

void target_flush(const struct target *target)
{
	if (fsync(target->fd) != 0)
		job_fail(target->job, "cannot flush %s: %s", target->path, strerror(errno));
}
