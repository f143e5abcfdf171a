#include "ctl/image/root/root_squashfs.h"

#include "ctl/image/root/root_added.h"
#include "ctl/image/root/root_firmware.h"
#include "proto/base/little_endian.h"
#include "proto/host/process.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SUPERBLOCK_BYTES 96
#define USED_BYTES_AT    40 /* 64 bits, little end first */
#define LISTED_TOP       " squashfs-root"
#define BATCH_WORDS      4 /* of the command, before the names */
#define BATCH_FILES      1000
#define BATCH_BYTES      (16u << 20)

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
		"etc/netplan", (ROOT_NETWORK_GENERATOR), ROOT_FIRMWARE_FOLDERS, NULL};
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

/* ---- private keys */

/* Small files whose contents one run of unsquashfs prints in a row. */
struct batch {
	const char *words[BATCH_WORDS + BATCH_FILES + 1];
	size_t sizes[BATCH_FILES];
	size_t count, bytes;
};

static void scan_batch(struct batch *batch, struct key_scan *scan)
{
	char *data = NULL;
	size_t bytes = 0;

	if (batch->count == 0)
		return;
	batch->words[BATCH_WORDS + batch->count] = NULL;
	const bool is_read =
		process_run(batch->words, NULL, &data, &bytes) == 0 && bytes == batch->bytes;

	scan->is_incomplete |= !is_read;
	for (size_t i = 0, at = 0; i < batch->count; at += batch->sizes[i++])
		key_scan_add(scan, batch->words[BATCH_WORDS + i] + 1, is_read ? data + at : NULL,
			is_read ? batch->sizes[i] : 0);
	free(data);
	batch->count = batch->bytes = 0;
}

/* "-rw------- 0/0   411 2026-01-31 12:00 squashfs-root/root/.ssh/id_ed25519" */
static void scan_line(const char *line, struct batch *batch, struct key_scan *scan)
{
	const char *name = strstr(line, LISTED_TOP "/"), *owner = strchr(line, '/');

	if (line[0] != '-' || name == NULL || owner == NULL)
		return;
	const uint64_t bytes = strtoull(owner + strcspn(owner, " "), NULL, 10);

	name += strlen(LISTED_TOP);
	if (bytes > KEY_SCAN_FILE_BYTES) {
		key_scan_add(scan, name + 1, NULL, 0);
	} else if (bytes > 0) {
		batch->words[BATCH_WORDS + batch->count] = name;
		batch->sizes[batch->count++] = (size_t)bytes;
		batch->bytes += (size_t)bytes;
	}
	if (batch->count == BATCH_FILES || batch->bytes >= BATCH_BYTES)
		scan_batch(batch, scan);
}

void root_squashfs_scan(const char *path, struct key_scan *ret_scan)
{
	struct batch batch = {.words = {"unsquashfs", "-no-wildcards", "-cat", path}};
	char *listing = NULL;

	memset(ret_scan, 0, sizeof *ret_scan);
	if (process_run(PROCESS_WORDS("unsquashfs", "-lln", path), NULL, &listing, NULL) != 0) {
		ret_scan->is_incomplete = true;
		return;
	}
	for (char *rest = listing; rest != NULL;)
		scan_line(strsep(&rest, "\n"), &batch, ret_scan);
	scan_batch(&batch, ret_scan);
	free(listing);
}
