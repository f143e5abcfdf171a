/* node/manage/api/server/api_local.h: the paths that the API's threads serve without the event loop: uploads, tasks,
 * the field table, long lists of files and the last hour's activity. Edge; blocks on the disk,
 * unless stated otherwise.
 */
#ifndef NODE_MANAGE_API_API_LOCAL_H
#define NODE_MANAGE_API_API_LOCAL_H

#include "node/manage/api/route/api_call.h"
#include "node/manage/api/route/api_keys.h"
#include "node/manage/api/stream/api_activity.h"
#include "node/manage/task/tasks.h"
#include "node/manage/task/upload.h"
#include "store/blob/blob.h"

#include <pthread.h>

struct api_local {
	char *uploads;            /* their directory */
	pthread_mutex_t creating; /* of an upload */
	struct api_keys *keys;
	struct tasks *tasks;
	struct api_activity activity;
	uint64_t expire_at_ms;
	const struct blob_store *blobs; /* borrowed; set by the owner */
};

/* These two do not block. The directories are the node's, and the keys are borrowed. */
struct api_local *api_local_new(const char *directory, const char *data_dir, struct api_keys *keys);
void api_local_free(struct api_local *local);

/* Periodic work, on one thread. It ends the tasks and uploads of keys that have lost their right. */
void api_local_turn(struct api_local *local);

/* Sets the answer of a call that came to API_NEXT_LOCAL. `authorization` is the valid header,
 * and `caller` its key. False: there is no answer yet; call it again after api_local_turn(). */
bool api_local_answer(struct api_local *local, struct api_call *call, const char *authorization,
	const struct known_key *caller, const char *address);
/* Instead, for API_UPLOAD_WRITE, before its body arrives. NULL: the call's answer is a refusal. */
struct upload_writer *api_local_upload_begin(
	const struct api_local *local, struct api_call *call, const uint8_t key[KEYFILE_KEY_BYTES]);
void api_local_upload_end(struct upload_writer *writer, struct api_answer *answer);

#endif
