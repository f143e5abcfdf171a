#include "ctl/serve/serve_file.h"

#include "ctl/image/transfer/image_archive.h"
#include "proto/base/array.h"
#include "proto/base/file.h"

#include <ctype.h>
#include <endian.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The Linux/x86 boot protocol. */
#define X86_SETUP_SECTORS_AT 0x1f1
#define X86_SYSTEM_SIZE_AT   0x1f4 /* in units of 16 bytes, rounded up */
#define X86_MAGIC_AT         0x202

struct magic {
	unsigned offset;
	char text[24];
};

static bool has_magic(const char *path, const struct magic *magics, size_t count)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char data[sizeof magics->text];
	bool found = false;

	if (fd < 0)
		return false;
	for (size_t i = 0; i < count && !found; i++) {
		size_t bytes = strlen(magics[i].text);
		found = file_read_at(fd, magics[i].offset, data, bytes) == 0 &&
			memcmp(data, magics[i].text, bytes) == 0;
	}
	close(fd);
	return found;
}

bool serve_file_is_kernel(const char *path)
{
	static const struct magic magics[] = {{X86_MAGIC_AT, "HdrS"}, {0x38, "ARM\x64"}, {0, "MZ"}};

	return has_magic(path, magics, ARRAY_COUNT(magics));
}

bool serve_file_is_truncated_kernel(const char *path)
{
	int fd = has_magic(path, &(struct magic){X86_MAGIC_AT, "HdrS"}, 1)
			 ? open(path, O_RDONLY | O_CLOEXEC)
			 : -1;
	uint32_t units;
	uint8_t sectors;

	if (fd < 0)
		return false;
	bool is_truncated =
		file_read_at(fd, X86_SETUP_SECTORS_AT, &sectors, sizeof sectors) == 0 &&
		file_read_at(fd, X86_SYSTEM_SIZE_AT, &units, sizeof units) == 0 &&
		lseek(fd, 0, SEEK_END) < (off_t)sectors * 512 + (off_t)le32toh(units) * 16;

	close(fd);
	return is_truncated;
}

bool serve_file_is_initrd(const char *path)
{
	static const struct magic magics[] = {
		{0, "07070"},            /* cpio */
		{0, "\x1f\x8b"},         /* gzip */
		{0, "BZh"},              /* bzip2 */
		{0, "\x5d"},             /* LZMA */
		{1, "7zXZ"},             /* xz */
		{1, "LZO"},              /* lzop */
		{0, "\x02\x21\x4c\x18"}, /* LZ4 */
		{0, "\x28\xb5\x2f\xfd"}, /* Zstandard */
	};

	return has_magic(path, magics, ARRAY_COUNT(magics));
}

void serve_file_stem(const char *path, char ret_stem[SERVE_FILE_STEM_BYTES])
{
	const char *name = basename(path), *end = strchr(name, '\0'),
		   *tar = strcasestr(name, ".tar.");
	size_t bytes = 0;

	if (image_archive_is(name))
		end = tar != NULL ? tar : strrchr(name, '.');
	for (; name < end && bytes + 1 < SERVE_FILE_STEM_BYTES; name++)
		if (isalnum((unsigned char)*name))
			ret_stem[bytes++] = (char)tolower((unsigned char)*name);
		else if (bytes > 0 && isalnum((unsigned char)ret_stem[bytes - 1]))
			ret_stem[bytes++] = *name == '.' || *name == '_' ? *name : '-';
	if (bytes > 0 && !isalnum((unsigned char)ret_stem[bytes - 1]))
		bytes--;
	strcpy(ret_stem + bytes, bytes > 0 ? "" : "system");
}
