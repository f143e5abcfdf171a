#include "ctl/image/media/unpack_archive.h"

#include "ctl/image/media/unpack_stream.h"
#include "proto/base/array.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/image.h"
#include "proto/host/task_child.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#define ZIP_END_BYTES       22 /* the end of central directory record, without its comment */
#define ZIP_LOCATOR_BYTES   20 /* precedes that record in a Zip64 archive */
#define ZIP_END_RANGE_BYTES (ZIP_LOCATOR_BYTES + ZIP_END_BYTES + UINT16_MAX)

struct reader {
	struct unpack *unpack;
	struct archive *archive;
	struct unpack_stream *stream; /* NULL for zip */
	size_t entry_count;
};

struct zip_end {
	uint16_t entry_count; /* UINT16_MAX: more */
	bool follows_directory;
};

static int refuse(const struct reader *reader, const char *path)
{
	const struct unpack_stream_state *state =
		reader->stream != NULL ? unpack_stream_state(reader->stream) : NULL;
	bool is_of_stream = state != NULL && state->error != NULL;
	const char *why = is_of_stream ? state->error : archive_error_string(reader->archive);

	/* libarchive's zip decoders report a failed allocation as an unknown error. */
	if (task_child_memory_mib() != 0 &&
		(is_of_stream ? strstr(why, "memory") != NULL : errno == ENOMEM)) {
		return ctl_fail(reader->unpack->ctl, CTL_REFUSED,
			"%s cannot be unpacked within the %u MiB of memory that a task may use; nothing "
			"was pushed. Compress it with a smaller dictionary or window, store it "
			"unchanged with as_file, or use pxectl on your own computer",
			reader->unpack->source, task_child_memory_mib());
	}
	if (is_of_stream ? state->is_unsupported : unpack_stream_is_unsupported(why)) {
		return ctl_fail_as(reader->unpack->ctl, CTL_USAGE, CODE(archive_unsupported),
			"%s cannot be unpacked: %s; nothing was pushed. Unpack it yourself and push the "
			"result",
			reader->unpack->source, why);
	}
	return unpack_refuse_source(reader->unpack, path, why);
}

static void advance(const struct reader *reader)
{
	unpack_advance(reader->unpack,
		reader->stream != NULL ? unpack_stream_state(reader->stream)->file_offset
				       : (uint64_t)archive_filter_bytes(reader->archive, -1));
}

/* ---- entries */

static int write_file(const struct reader *reader, struct archive_entry *entry, const char *path)
{
	int64_t size = archive_entry_size_is_set(entry) ? archive_entry_size(entry) : 0, offset;
	struct unpack_file file;
	const void *block;
	size_t bytes;
	int result = unpack_file_open(reader->unpack, path, (uint64_t)size, &file);

	if (result != CTL_OK)
		return result;
	while (result == CTL_OK) {
		int status = archive_read_data_block(reader->archive, &block, &bytes, &offset);
		if (status == ARCHIVE_EOF)
			break;
		result = status == ARCHIVE_OK ? unpack_file_write(reader->unpack, &file,
							(uint64_t)offset, block, bytes)
					      : refuse(reader, path);
		advance(reader);
	}
	return unpack_file_close(reader->unpack, &file, result);
}

static int take_entry(const struct reader *reader, struct archive_entry *entry)
{
	const char *name = archive_entry_pathname(entry), *hard = archive_entry_hardlink(entry);
	struct unpack *unpack = reader->unpack;
	char path[PATH_MAX];
	int result;

	if (name == NULL)
		name = archive_entry_pathname_utf8(entry);
	if (name == NULL)
		return refuse(reader, "(unreadable name)");
	result = unpack_path(unpack, name, path);
	if (result != CTL_OK || path[0] == '\0')
		return result;
	if (archive_entry_is_encrypted(entry))
		return unpack_refuse_entry(unpack, path, "is encrypted");
	if (hard != NULL)
		return unpack_hard_link(unpack, path, hard);
	switch (archive_entry_filetype(entry)) {
	case AE_IFREG: return write_file(reader, entry, path);
	case AE_IFDIR: return unpack_directories(unpack, path, true);
	case AE_IFLNK: return unpack_link_add(unpack, path, archive_entry_symlink(entry));
	default: unpack_leave_out(unpack, path, "neither a file nor a directory"); return CTL_OK;
	}
}

/* A name in another character set keeps its bytes, and images store no ACLs or extended attributes.
 * Any other warning may mean that a name, a size or data was lost. */
static bool is_harmless_warning(const char *text)
{
	static const char *const marks[] = {
		"be converted", "Parse error: SCHILY.acl", "ACL", "xattr"};

	return text != NULL && text_contains_any(text, marks, ARRAY_COUNT(marks));
}

static int take_entries(struct reader *reader)
{
	struct archive_entry *entry;
	int result = CTL_OK;

	while (result == CTL_OK) {
		int status = archive_read_next_header(reader->archive, &entry);
		if (status == ARCHIVE_EOF)
			break;
		if (status != ARCHIVE_OK &&
			(status != ARCHIVE_WARN ||
				!is_harmless_warning(archive_error_string(reader->archive))))
			return refuse(reader, NULL);
		result = unpack_check_count(reader->unpack, ++reader->entry_count);
		if (result == CTL_OK)
			result = take_entry(reader, entry);
		advance(reader);
	}
	if (result == CTL_OK && reader->entry_count == 0)
		return unpack_refuse_source(reader->unpack, NULL, "it has no entries");
	return result;
}

/* ---- tar */

/* Close the reader in every case. */
static bool open_tar(struct reader *reader, int fd)
{
	reader->stream = unpack_stream_new(fd);
	reader->archive = mem_check(archive_read_new());
	return unpack_stream_open_tar(reader->stream, reader->archive);
}

static void close_reader(const struct reader *reader)
{
	archive_read_free(reader->archive);
	unpack_stream_free(reader->stream);
}

bool unpack_archive_is_tar(int fd)
{
	struct reader reader = {0};
	struct archive_entry *entry;
	bool is_tar;

	if (open_tar(&reader, fd)) {
		/* A file that begins with zeros, such as a disk image, reads as an empty archive. If the
		 * sum of its first sector happens to be 0, it reads as an entry without a name. */
		int result = archive_read_next_header(reader.archive, &entry);
		const char *name = result == ARCHIVE_OK ? archive_entry_pathname(entry) : NULL;

		is_tar = result != ARCHIVE_EOF && (name == NULL || name[0] != '\0');
	} else {
		const struct unpack_stream_state *state = unpack_stream_state(reader.stream);
		is_tar = state->error != NULL && (state->is_at_file_end || state->is_unsupported);
	}
	close_reader(&reader);
	return is_tar;
}

int unpack_archive_tar(struct unpack *unpack)
{
	struct reader reader = {.unpack = unpack};
	int result = open_tar(&reader, unpack->source_fd) ? take_entries(&reader)
							  : refuse(&reader, NULL);
	const char *why =
		result == CTL_OK ? unpack_stream_end_tar(reader.stream, reader.archive) : NULL;

	if (why != NULL)
		result = unpack_stream_state(reader.stream)->error != NULL
				 ? refuse(&reader, NULL)
				 : unpack_refuse_source(unpack, NULL, why);
	close_reader(&reader);
	return result;
}

int unpack_archive_refuse(struct unpack *unpack)
{
	const char *refusal = unpack_stream_refusal(unpack->source_fd);
	struct reader reader = {.unpack = unpack};

	if (refusal != NULL)
		return ctl_fail(unpack->ctl, CTL_USAGE, "%s %s", unpack->source, refusal);
	(void)open_tar(&reader, unpack->source_fd);
	int result =
		unpack_stream_state(reader.stream)->error != NULL
			? refuse(&reader, NULL)
			: unpack_refuse_source(unpack, NULL,
				  "it is not an uncompressed ISO image, a tar or a zip archive");
	close_reader(&reader);
	return result;
}

/* ---- zip */

/* The end of central directory record (APPNOTE.TXT §4.3.16). */
static bool read_zip_end(int fd, uint64_t file_bytes, struct zip_end *ret_end)
{
	uint8_t tail[ZIP_END_RANGE_BYTES];
	size_t bytes = file_bytes < sizeof tail ? (size_t)file_bytes : sizeof tail;
	uint64_t start = file_bytes - bytes;

	if (pread(fd, tail, bytes, (off_t)start) != (ssize_t)bytes)
		return false;
	for (size_t back = ZIP_END_BYTES; back + ZIP_LOCATOR_BYTES <= bytes; back++) {
		const uint8_t *end = tail + bytes - back;
		if (memcmp(end, "PK\5\6", 4) != 0 ||
			little_endian_16(end + 20) > back - ZIP_END_BYTES)
			continue;
		ret_end->entry_count = little_endian_16(end + 10);
		ret_end->follows_directory =
			memcmp(end - ZIP_LOCATOR_BYTES, "PK\6\7", 4) == 0 ||
			(uint64_t)little_endian_32(end + 12) + little_endian_32(end + 16) ==
				file_bytes - back;
		return true;
	}
	return false;
}

bool unpack_archive_is_zip(int fd)
{
	char magic[4];

	return pread(fd, magic, 4, 0) == 4 && memcmp(magic, "PK\3\4", 4) == 0;
}

bool unpack_archive_ends_as_zip(int fd, uint64_t bytes)
{
	struct zip_end end;

	return read_zip_end(fd, bytes, &end);
}

/* Close the reader in every case. */
static bool open_zip(struct reader *reader, int fd)
{
	reader->archive = mem_check(archive_read_new());
	archive_read_support_format_zip_seekable(reader->archive);
	return archive_read_open_fd(reader->archive, fd, UNPACK_READ_BYTES) == ARCHIVE_OK;
}

int unpack_archive_zip(struct unpack *unpack)
{
	struct reader reader = {.unpack = unpack};
	struct zip_end end;
	int result;

	/* In a truncated archive, the record that is found may be that of a zip file inside it. */
	if (!read_zip_end(unpack->source_fd, unpack->source_bytes, &end) ||
		(!end.follows_directory && unpack_archive_is_zip(unpack->source_fd)))
		return unpack_refuse_source(
			unpack, NULL, "the zip directory at its end is missing");
	result = open_zip(&reader, unpack->source_fd) ? take_entries(&reader)
						      : refuse(&reader, NULL);
	if (result == CTL_OK && end.entry_count != UINT16_MAX &&
		end.entry_count != (uint16_t)reader.entry_count)
		result = unpack_refuse_source(unpack, NULL, "the zip directory is corrupt");
	close_reader(&reader);
	return result;
}

/* ---- either */

uint64_t unpack_archive_first_bytes(int fd)
{
	struct reader reader = {0};
	struct archive_entry *entry;
	int64_t bytes = 0;
	const bool is_open =
		unpack_archive_is_zip(fd) ? open_zip(&reader, fd) : open_tar(&reader, fd);

	while (is_open && bytes == 0 &&
		archive_read_next_header(reader.archive, &entry) == ARCHIVE_OK)
		bytes = archive_entry_filetype(entry) == AE_IFREG ? archive_entry_size(entry) : 0;
	close_reader(&reader);
	return bytes > 0 ? (uint64_t)bytes : 0;
}
