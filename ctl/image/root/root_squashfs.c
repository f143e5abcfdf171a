#include "ctl/image/root/root_squashfs.h"

#include "ctl/image/root/root_network.h"
#include "proto/base/little_endian.h"
#include "proto/host/process.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SUPERBLOCK_BYTES 96
#define USED_BYTES_AT    40 /* 64 bits, little end first */

/* False if the file is not a squashfs. *ret_is_whole: it is as long as its superblock says. */
static bool read_superblock(const char *path, bool *ret_is_whole)
{
	uint8_t block[SUPERBLOCK_BYTES];
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	bool done = fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
		    pread(fd, block, sizeof block, 0) == SUPERBLOCK_BYTES &&
		    memcmp(block, "hsqs", 4) == 0;

	if (fd >= 0)
		close(fd);
	*ret_is_whole = done && little_endian_64(block + USED_BYTES_AT) <= (uint64_t)st.st_size;
	return done;
}

bool root_squashfs_is(const char *path)
{
	bool is_whole;

	return read_superblock(path, &is_whole);
}

int root_squashfs_parts(const struct ctl *ctl, const char *path, const char *folder)
{
	const char *const words[] = {"unsquashfs", "-no-progress", "-no-xattrs", "-quiet", "-d",
		folder, path, "boot", "usr/lib/modules/*/vmlinuz", "usr/lib/modules/*/initr*",
		"lib/modules/*/vmlinuz", "lib/modules/*/initr*", "etc/ssh/ssh_host_*key",
		"etc/machine-id", "lib/systemd/system/networking.service",
		"usr/lib/systemd/system/networking.service",
		"etc/systemd/system/multi-user.target.wants/systemd-networkd.service",
		"etc/netplan", (ROOT_NETWORK_GENERATOR), NULL};
	bool is_whole;
	int error;
	pid_t pid;

	if (!read_superblock(path, &is_whole))
		return ctl_fail(ctl, CTL_USAGE, "cannot read %s", path);
	if (!is_whole)
		return ctl_fail(ctl, CTL_USAGE, "%s is truncated; nothing was pushed", path);
	error = process_start(words, NULL, PROCESS_NULL, PROCESS_NULL, PROCESS_INHERITED, &pid);
	if (error != 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot start unsquashfs: %s", strerror(-error));
	int code = process_wait(pid);
	/* The folder is made even when nothing in the file has these names. */
	return code >= 0 && code < 128 && access(folder, R_OK | X_OK) == 0
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_USAGE, "%s cannot be read as squashfs", path);
}
