#include "ctl/image/media/disc_compressed.h"

#include "ctl/cli/progress.h"
#include "ctl/image/media/image_hash.h"
#include "ctl/image/media/unpack_stream.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define ISO_MAGIC        "CD001"
#define ISO_MAGIC_OFFSET (16u * 2048 + 1)

static const struct {
	const char *magic, *program, *suffix;
} formats[] = {
	{"\x1f\x8b", "gzip", ".gz"},
	{"\3757zXZ", "xz", ".xz"},
	{"\x28\xb5\x2f\xfd", "zstd", ".zst"},
	{"BZh", "bzip2", ".bz2"},
};

static bool holds_iso(int fd)
{
	struct unpack_stream *stream = unpack_stream_new(fd);
	char head[ISO_MAGIC_OFFSET + sizeof ISO_MAGIC - 1];
	const void *block;
	size_t filled = 0;
	ssize_t result;

	while (filled < sizeof head && (result = unpack_stream_read(stream, &block)) > 0) {
		size_t room = sizeof head - filled;
		size_t bytes = (size_t)result < room ? (size_t)result : room;
		memcpy(head + filled, block, bytes);
		filled += bytes;
	}
	unpack_stream_free(stream);
	return filled == sizeof head &&
	       memcmp(head + ISO_MAGIC_OFFSET, ISO_MAGIC, strlen(ISO_MAGIC)) == 0;
}

const char *disc_compressed_program(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	const char *program = NULL;
	char magic[8];

	if (fd < 0)
		return NULL;
	bool has_magic = file_read_at(fd, 0, magic, sizeof magic) == 0;

	for (size_t i = 0; has_magic && i < ARRAY_COUNT(formats); i++)
		if (memcmp(magic, formats[i].magic, strlen(formats[i].magic)) == 0 && holds_iso(fd))
			program = formats[i].program;
	close(fd);
	return program;
}

static size_t stem_bytes(const char *name)
{
	const char *dot = strrchr(name, '.');

	for (size_t i = 0; dot != NULL && dot > name && i < ARRAY_COUNT(formats); i++)
		if (strcasecmp(dot, formats[i].suffix) == 0)
			return (size_t)(dot - name);
	return strlen(name);
}

static int refuse_write(const struct ctl *ctl, const char *path, int error)
{
	return ctl_fail(ctl, CTL_REFUSED,
		"cannot write %s: %s. Choose another directory with TMPDIR=DIR", path,
		strerror(error));
}

static int copy(const struct ctl *ctl, const char *from, int from_fd, const char *to, int to_fd)
{
	struct unpack_stream *stream = unpack_stream_new(from_fd);
	const struct unpack_stream_state *state = unpack_stream_state(stream);
	struct progress progress;
	const void *block;
	ssize_t bytes = 0;
	int err = 0, result = CTL_OK;

	progress_start(&progress, ctl, "unpack", (uint64_t)lseek(from_fd, 0, SEEK_END));
	while (err == 0 && (bytes = unpack_stream_read(stream, &block)) > 0) {
		err = file_write_all(to_fd, block, (size_t)bytes);
		if (state->file_offset > progress.done)
			progress_add(&progress, state->file_offset - progress.done);
	}
	progress_end(&progress);
	if (err != 0)
		result = refuse_write(ctl, to, -err);
	else if (bytes < 0)
		result = ctl_fail(ctl, CTL_USAGE,
			"%s cannot be decompressed: %s. Download or copy it again", from,
			state->error);
	unpack_stream_free(stream);
	return result;
}

int disc_compressed_unpack(
	const struct ctl *ctl, const char *path, const char *directory, char **ret_path)
{
	const char *name = basename(path);

	*ret_path = mem_printf("%s/%.*s", directory, (int)stem_bytes(name), name);
	int from_fd = open(path, O_RDONLY | O_CLOEXEC);

	if (from_fd < 0)
		return image_refuse_read(ctl, path, errno);
	int to_fd = open(*ret_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int result = to_fd >= 0 ? copy(ctl, path, from_fd, *ret_path, to_fd)
				: refuse_write(ctl, *ret_path, errno);

	if (to_fd >= 0)
		close(to_fd);
	close(from_fd);
	return result;
}
