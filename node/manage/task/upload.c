#include "node/manage/task/upload.h"

#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HEADER     ".upload" /* "BYTES/FILE" */
#define USED       ".used"
#define PATH_BYTES (UPLOAD_DIRECTORY_BYTES + UPLOAD_FILE_BYTES)
#define COPIES     3 /* of an image on the disk at once: uploaded, unpacked and stored */
/* More dirty pages than this would delay the commits of leases on the same disk. */
#define SYNC_BYTES (UINT64_C(8) << 20)

struct upload_writer {
	struct upload upload;
	int fd, err;
	uint64_t offset, synced;
};

static char *path_of(const struct upload *upload, const char *file, char ret_path[PATH_BYTES])
{
	snprintf(ret_path, PATH_BYTES, "%s/%s", upload->directory, file);
	return ret_path;
}

/* Sets the id and the directory. False if the id is malformed. */
static bool locate(const struct upload_name *name, struct upload *ret_upload)
{
	size_t digits = strspn(name->id, "0123456789abcdef");
	char owner[65];

	*ret_upload = (struct upload){.bytes = 0};
	if (digits != TASK_ID_BYTES - 1 || name->id[digits] != '\0')
		return false;
	memcpy(ret_upload->id, name->id, TASK_ID_BYTES);
	memcpy(ret_upload->owner, name->owner, sizeof ret_upload->owner);
	snprintf(ret_upload->directory, sizeof ret_upload->directory, "%s/%s-%s", name->root,
		text_hex_format(name->owner, 32, owner, sizeof owner), name->id);
	return true;
}

static bool read_header(struct upload *upload)
{
	char path[PATH_BYTES], *text, *file;
	bool good;

	if (file_read_text(path_of(upload, HEADER, path), PATH_BYTES, &text, NULL, 0) != 0)
		return false;
	file = text;
	good = text_u64_parse(strsep(&file, "/"), INT64_MAX, &upload->bytes) == 0 && file != NULL;
	if (good)
		snprintf(upload->file, sizeof upload->file, "%s", file);
	free(text);
	return good;
}

int upload_find(
	const struct upload_name *name, struct upload *ret_upload, char ret_error[TASK_ERROR_BYTES])
{
	char path[PATH_BYTES];
	struct stat st;

	if (!locate(name, ret_upload) || !read_header(ret_upload))
		return error_set(-ENOENT, ret_error, TASK_ERROR_BYTES, UPLOAD_UNKNOWN);
	if (stat(path_of(ret_upload, ret_upload->file, path), &st) == 0)
		ret_upload->received = (uint64_t)st.st_size;
	return 0;
}

/* ---- all of them */

/* From the name of an upload's directory. */
static bool parse_owner(const char *entry, uint8_t ret_owner[32])
{
	char digits[65];
	size_t bytes;

	snprintf(digits, sizeof digits, "%.64s", entry);
	return text_hex_parse(digits, ret_owner, 32, &bytes) == 0 && bytes == 32 &&
	       entry[64] == '-';
}

static uint64_t active_wall_ms(const struct stat *st)
{
	return (uint64_t)st->st_mtim.tv_sec * 1000 + (uint64_t)st->st_mtim.tv_nsec / 1000000;
}

static int by_activity(const void *a, const void *b)
{
	const struct upload *first = a, *second = b;

	if (first->active_wall_ms == second->active_wall_ms)
		return strcmp(first->id, second->id);
	return first->active_wall_ms < second->active_wall_ms ? -1 : 1;
}

struct upload *upload_list(const char *root, size_t *ret_count)
{
	DIR *directory = opendir(root);
	const struct dirent *entry;
	struct upload *list = NULL, upload;
	char error[TASK_ERROR_BYTES];
	uint8_t owner[32];
	struct stat st;
	size_t count = 0;

	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		if (!parse_owner(entry->d_name, owner) ||
			upload_find(&(struct upload_name){root, owner, entry->d_name + 65}, &upload,
				error) != 0 ||
			lstat(upload.directory, &st) != 0)
			continue;
		upload.active_wall_ms = active_wall_ms(&st);
		ARRAY_PUSH(list, count, upload);
	}
	if (directory != NULL)
		closedir(directory);
	ARRAY_SORT(list, count, by_activity);
	*ret_count = count;
	return list;
}

void upload_expire(const char *root, uint64_t wall_ms,
	bool (*may_upload)(void *ctx, const uint8_t *key), void *ctx)
{
	DIR *directory = opendir(root);
	const struct dirent *entry;
	uint8_t owner[32];
	struct stat st;

	if (directory == NULL)
		return;
	while ((entry = readdir(directory)) != NULL) {
		char *path = mem_printf("%s/%s", root, entry->d_name);
		if (parse_owner(entry->d_name, owner) && lstat(path, &st) == 0 &&
			(active_wall_ms(&st) + UPLOAD_IDLE_MS < wall_ms || !may_upload(ctx, owner)))
			file_remove_tree(path);
		free(path);
	}
	closedir(directory);
}

void upload_mark_used(const char *directory)
{
	char *path = mem_printf("%s/" USED, directory);
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd >= 0)
		close(fd);
	free(path);
}

/* ---- creating one */

/* Clients need not remove an upload that a task has read, so such uploads must not use up the limit. */
static int make_room(const struct upload_name *name, char ret_error[TASK_ERROR_BYTES])
{
	size_t count, own = 0;
	struct upload *list = upload_list(name->root, &count);
	const struct upload *used = NULL;
	char path[PATH_BYTES];
	int err = 0;

	for (size_t i = 0; i < count; i++) {
		if (memcmp(list[i].owner, name->owner, sizeof list[i].owner) != 0)
			continue;
		own++;
		if (used == NULL && access(path_of(&list[i], USED, path), F_OK) == 0)
			used = &list[i];
	}
	if (used != NULL && (own >= UPLOADS_OF_KEY_MAX || count >= UPLOADS_MAX))
		file_remove_tree(used->directory);
	else if (own >= UPLOADS_OF_KEY_MAX)
		err = error_set(-EDQUOT, ret_error, TASK_ERROR_BYTES,
			"your key already has %d uploads on this node. List them with GET /uploads, and remove one with DELETE /uploads/ID",
			UPLOADS_OF_KEY_MAX);
	else if (count >= UPLOADS_MAX)
		err = error_set(-EDQUOT, ret_error, TASK_ERROR_BYTES,
			"this node already has %d uploads; use another node. An admin can list them with GET /uploads?all=true, and remove one with DELETE /uploads/ID",
			UPLOADS_MAX);
	free(list);
	return err;
}

static bool is_file_name(const char *file)
{
	for (const char *at = file; *at != '\0'; at++)
		if ((unsigned char)*at < ' ' || *at == '/')
			return false;
	return file[0] != '\0' && file[0] != '.' && strlen(file) < UPLOAD_FILE_BYTES;
}

static int write_error(int err, char ret_error[TASK_ERROR_BYTES])
{
	return error_set(-EIO, ret_error, TASK_ERROR_BYTES, "this node cannot store the upload: %s",
		strerror(-err));
}

static int check_space(const char *root, uint64_t bytes, char ret_error[TASK_ERROR_BYTES])
{
	uint64_t available = file_free_bytes(root);
	char size[TEXT_SIZE_BYTES], reserve[TEXT_SIZE_BYTES];

	if (available > TASK_DISK_RESERVE && bytes <= (available - TASK_DISK_RESERVE) / COPIES)
		return 0;
	return error_set(-ENOSPC, ret_error, TASK_ERROR_BYTES,
		"this node has %s free, but an upload needs %d times its size plus %s. Use another node, or pxectl on your own computer",
		text_size_format(available, size), COPIES,
		text_size_format(TASK_DISK_RESERVE, reserve));
}

int upload_create(const struct upload_name *name, const char *file, uint64_t bytes,
	struct upload *ret_upload, char ret_error[TASK_ERROR_BYTES])
{
	char path[PATH_BYTES], header[PATH_BYTES];
	int err;

	if (!is_file_name(file))
		return error_set(-EINVAL, ret_error, TASK_ERROR_BYTES,
			"file: write a name of up to %d bytes, without '/' or a leading '.'",
			UPLOAD_FILE_BYTES - 1);
	if (bytes == 0)
		return error_set(-EINVAL, ret_error, TASK_ERROR_BYTES, "%s is empty", file);
	if (upload_find(name, ret_upload, ret_error) == 0) {
		if (ret_upload->bytes == bytes && strcmp(ret_upload->file, file) == 0)
			return 0;
		return error_set(-EEXIST, ret_error, TASK_ERROR_BYTES,
			"this Idempotency-Key belongs to the upload of another file");
	}
	err = file_make_directories(name->root, 0700, 0700);
	if (err == 0 && check_space(name->root, bytes, ret_error) != 0)
		return -ENOSPC;
	if (err == 0 && make_room(name, ret_error) != 0)
		return -EDQUOT;
	snprintf(header, sizeof header, "%" PRIu64 "/%s", bytes, file);
	if (err == 0)
		err = file_make_directories(ret_upload->directory, 0700, 0700);
	if (err == 0)
		err = file_replace_text(path_of(ret_upload, HEADER, path), 0600, header, NULL, 0);
	return err == 0 ? upload_find(name, ret_upload, ret_error) : write_error(err, ret_error);
}

/* ---- writing */

int upload_writer_open(const struct upload_name *name, uint64_t offset,
	struct upload_writer **ret_writer, char ret_error[TASK_ERROR_BYTES])
{
	struct upload_writer writer = {.offset = offset == UPLOAD_NO_OFFSET ? 0 : offset};
	int err = upload_find(name, &writer.upload, ret_error);
	char path[PATH_BYTES];

	if (err != 0)
		return err;
	writer.synced = writer.offset;
	if (offset == UPLOAD_NO_OFFSET ? writer.upload.received > 0
				       : offset > writer.upload.received)
		return error_set(-ERANGE, ret_error, TASK_ERROR_BYTES,
			"the offset is missing or would leave a gap: continue at offset=%" PRIu64,
			writer.upload.received);
	writer.fd = open(path_of(&writer.upload, writer.upload.file, path),
		O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (writer.fd < 0)
		return write_error(-errno, ret_error);
	if (lseek(writer.fd, (off_t)writer.offset, SEEK_SET) < 0)
		writer.err = -errno;
	*ret_writer = mem_dup(&writer, sizeof writer);
	return 0;
}

static int sync_data(struct upload_writer *writer)
{
	int err = fdatasync(writer->fd) == 0 ? 0 : -errno;

	if (err != 0) {
		file_remove_tree(writer->upload.directory); /* its size would count lost data */
		return err;
	}
	writer->synced = writer->offset;
	(void)utimensat(AT_FDCWD, writer->upload.directory, NULL, 0); /* for upload_expire() */
	return 0;
}

void upload_writer_add(struct upload_writer *writer, const void *data, size_t bytes)
{
	if (writer->err != 0)
		return;
	if (writer->offset + bytes > writer->upload.bytes)
		writer->err = -EMSGSIZE;
	else if (writer->offset == writer->synced &&
		 file_free_bytes(writer->upload.directory) < TASK_DISK_RESERVE)
		writer->err = -ENOSPC;
	else
		writer->err = file_write_all(writer->fd, data, bytes);
	writer->offset += bytes;
	if (writer->err == 0 && writer->offset - writer->synced >= SYNC_BYTES)
		writer->err = sync_data(writer);
	/* The client sends another file, or at a wrong offset: what was written cannot be trusted. */
	if (writer->err == -EMSGSIZE)
		file_remove_tree(writer->upload.directory);
}

bool upload_writer_is_cancelled(const struct upload_writer *writer)
{
	struct stat st;

	return writer->err == 0 && fstat(writer->fd, &st) == 0 && st.st_nlink == 0;
}

int upload_writer_finish(
	struct upload_writer *writer, struct upload *ret_upload, char ret_error[TASK_ERROR_BYTES])
{
	int err = writer->err != 0 ? writer->err : sync_data(writer);

	if (err == 0 && upload_writer_is_cancelled(writer))
		return error_set(-ENOENT, ret_error, TASK_ERROR_BYTES, UPLOAD_UNKNOWN);
	if (err == -EMSGSIZE)
		return error_set(-EINVAL, ret_error, TASK_ERROR_BYTES,
			"this part ends after the file's %" PRIu64
			" bytes, so the upload was discarded. Begin a new one",
			writer->upload.bytes);
	if (err != 0)
		return write_error(err, ret_error);
	*ret_upload = writer->upload;
	if (writer->offset > ret_upload->received)
		ret_upload->received = writer->offset;
	return 0;
}

void upload_writer_close(struct upload_writer *writer)
{
	if (writer != NULL)
		close(writer->fd);
	free(writer);
}
