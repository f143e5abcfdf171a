/* node/manage/task/upload.h: files that clients of the API send in parts, for a task to use.
 *
 * An upload is the directory ROOT/OWNER-ID, with the partial file and ".upload", which holds its name
 * and final size; ".used" marks one that a task has read. There is no other state, so it survives a
 * restart. A part may overlap what was received, so a retransmission needs no lock.
 *
 * Any thread; blocks on the disk. Functions return 0, or a negative errno and a message.
 */
#ifndef NODE_MANAGE_TASK_UPLOAD_H
#define NODE_MANAGE_TASK_UPLOAD_H

#include "node/manage/task/task_limits.h"

#include <stdbool.h>
#include <stddef.h>

#define UPLOAD_FILE_BYTES      201
#define UPLOAD_DIRECTORY_BYTES 512
#define UPLOAD_IDLE_MS         (UINT64_C(24) * 3600 * 1000)
#define UPLOADS_OF_KEY_MAX     64
#define UPLOADS_MAX            256

#define UPLOAD_NO_OFFSET UINT64_MAX
#define UPLOAD_UNKNOWN                                                                             \
	"your key has no such upload on this node: it is on another node, was used or removed, or has expired. Upload the file again"

struct upload_name {
	const char *root;
	const uint8_t *owner; /* a public key */
	const char *id;       /* untrusted */
};

struct upload {
	char id[TASK_ID_BYTES], file[UPLOAD_FILE_BYTES], directory[UPLOAD_DIRECTORY_BYTES];
	uint8_t owner[32];
	uint64_t bytes, received;
	uint64_t active_wall_ms; /* when it was last written to or used; only of upload_list() */
};

int upload_find(const struct upload_name *name, struct upload *ret_upload,
	char ret_error[TASK_ERROR_BYTES]);
/* Those of all keys, the least recently active first. The array is on the heap. */
struct upload *upload_list(const char *root, size_t *ret_count);
/* Returns the existing upload if it has the same file name and size, and -EEXIST if it has not. At a
 * limit, it replaces one of the same key that a task has used, or returns -EDQUOT. One call at a time. */
int upload_create(const struct upload_name *name, const char *file, uint64_t bytes,
	struct upload *ret_upload, char ret_error[TASK_ERROR_BYTES]);
void upload_mark_used(const char *directory);
/* Removes the uploads that were idle for UPLOAD_IDLE_MS, and those of keys that may no longer upload. */
void upload_expire(const char *root, uint64_t wall_ms,
	bool (*may_upload)(void *ctx, const uint8_t *key), void *ctx);

struct upload_writer;

/* -ERANGE if `offset` would leave a gap, or is UPLOAD_NO_OFFSET after the first part. */
int upload_writer_open(const struct upload_name *name, uint64_t offset,
	struct upload_writer **ret_writer, char ret_error[TASK_ERROR_BYTES]);
/* After an error, further data is discarded; upload_writer_finish() returns the error. */
void upload_writer_add(struct upload_writer *writer, const void *data, size_t bytes);
/* Whether the upload was removed, other than by an error of this writer. */
bool upload_writer_is_cancelled(const struct upload_writer *writer);
/* Makes the data durable. */
int upload_writer_finish(
	struct upload_writer *writer, struct upload *ret_upload, char ret_error[TASK_ERROR_BYTES]);
/* Accepts NULL. */
void upload_writer_close(struct upload_writer *writer);

#endif
