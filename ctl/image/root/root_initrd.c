#include "ctl/image/root/root_initrd.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define NEWC_HEADER_BYTES 110
#define NEWC_SIZE_AT      54 /* eight hexadecimal digits each */
#define NEWC_NAME_AT      94

/* What an initrd is seen to hold. */
enum part {
	LIVE_BOOT = 1 << 0,
	CASPER = 1 << 1,
	/* dracut's modules, by a file of each */
	LIVENET = 1 << 2,
	NFS = 1 << 3,
	PROTOCOLS = 1 << 4, /* without them mount.nfs knows no TCP */
	NETWORKD = 1 << 5,  /* dracut 059 starts it, and then forgets the root, */
	NETROOT = 1 << 6,   /* which these mount when the network is up */
};

static const struct {
	const char *path; /* "*" in front: the last name of one */
	enum part part;
} marks[] = {
	{"scripts/live", LIVE_BOOT},
	{"scripts/casper", CASPER},
	{"*livenetroot", LIVENET},
	{"*mount.nfs", NFS},
	{"etc/protocols", PROTOCOLS},
	{"usr/etc/protocols", PROTOCOLS},
	{"*systemd-networkd", NETWORKD},
	{"*ifup", NETROOT},
	{"*nm-initrd-generator", NETROOT},
	{"*99-networkd-run.sh", NETROOT},
};

static void look_at(const char *path, unsigned *parts)
{
	const char *last = basename(path);

	path += strncmp(path, "./", 2) == 0 ? 2 : 0;
	for (size_t i = 0; i < ARRAY_COUNT(marks); i++) {
		const char *mark = marks[i].path;
		if (mark[0] == '*' ? strcmp(mark + 1, last) == 0 : strcmp(mark, path) == 0)
			*parts |= marks[i].part;
	}
}

static enum root_system system_of(unsigned parts)
{
	const unsigned dracut = LIVENET | NFS | PROTOCOLS;

	if ((parts & LIVE_BOOT) != 0)
		return ROOT_LIVE_BOOT;
	if ((parts & CASPER) != 0)
		return ROOT_CASPER;
	return (parts & dracut) == dracut && (parts & (NETWORKD | NETROOT)) != NETWORKD
		       ? ROOT_DRACUT
		       : ROOT_SYSTEM_NONE;
}

/* ---- archives that are not packed */

static unsigned long hex_at(const char *header, size_t at)
{
	char digits[9] = "";

	memcpy(digits, header + at, 8);
	return strtoul(digits, NULL, 16);
}

/* One entry; false: it is none, and the file stands where it was. */
static bool skip_entry(FILE *file, unsigned *parts)
{
	char header[NEWC_HEADER_BYTES], path[PATH_MAX];
	long at = ftell(file);
	unsigned long size = 0, name_size = 0;

	if (fread(header, 1, sizeof header, file) == sizeof header &&
		(memcmp(header, "070701", 6) == 0 || memcmp(header, "070702", 6) == 0)) {
		size = hex_at(header, NEWC_SIZE_AT);
		name_size = hex_at(header, NEWC_NAME_AT);
	}
	if (name_size == 0 || name_size > sizeof path ||
		fread(path, 1, name_size, file) != name_size) {
		fseek(file, at, SEEK_SET);
		return false;
	}
	path[name_size - 1] = '\0';
	look_at(path, parts);
	at += (long)((NEWC_HEADER_BYTES + name_size + 3) / 4 * 4 + (size + 3) / 4 * 4);
	return fseek(file, at, SEEK_SET) == 0;
}

static void skip_zeros(FILE *file)
{
	int byte;

	while ((byte = fgetc(file)) == 0) {
	}
	ungetc(byte, file);
}

/* ---- the packed one */

static int read_packed(FILE *file, unsigned *parts, char *ret_error, size_t error_bytes)
{
	struct archive *archive = mem_check(archive_read_new());
	struct archive_entry *entry;
	int status;

	archive_read_support_filter_gzip(archive);
	archive_read_support_filter_xz(archive);
	archive_read_support_filter_lzma(archive);
	archive_read_support_filter_zstd(archive);
	archive_read_support_filter_lz4(archive);
	archive_read_support_filter_bzip2(archive);
	archive_read_support_format_cpio(archive);
	status = archive_read_open_FILE(archive, file);
	while (status == ARCHIVE_OK &&
		((status = archive_read_next_header(archive, &entry)) == ARCHIVE_OK ||
			status == ARCHIVE_WARN)) {
		const char *path = archive_entry_pathname(entry);
		look_at(path != NULL ? path : "", parts);
		status = ARCHIVE_OK;
	}
	if (status != ARCHIVE_EOF) {
		const char *why = archive_error_string(archive);
		snprintf(ret_error, error_bytes, "%s", why != NULL ? why : "it cannot be read");
	}
	archive_read_free(archive);
	return status == ARCHIVE_EOF ? 0 : -EINVAL;
}

int root_initrd_read(
	const char *path, enum root_system *ret_system, char *ret_error, size_t error_bytes)
{
	unsigned parts = 0;
	FILE *file = fopen(path, "re");
	int err = 0, byte;

	assert(ret_system != NULL && ret_error != NULL && error_bytes > 0);
	if (file == NULL)
		return error_set(-EINVAL, ret_error, error_bytes, "%s", strerror(errno));
	do {
		skip_zeros(file);
	} while (skip_entry(file, &parts));
	byte = fgetc(file);
	if (byte != EOF) {
		ungetc(byte, file);
		err = read_packed(file, &parts, ret_error, error_bytes);
	}
	fclose(file);
	if (err == 0)
		*ret_system = system_of(parts);
	return err;
}
