#include "node/tracking/timeline/timeline_history.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PATH_BYTES 512

struct timeline_history {
	char directory[PATH_BYTES - 32];
	unsigned first, last; /* numbers of the segments; last is written to */
	int fd;               /* of the last; -1: none is open */
	size_t bytes;         /* of the last */
};

static void path_of(const struct timeline_history *history, unsigned number, char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%s/events.%08u", history->directory, number);
}

/* Opens the last segment to append, without what was torn off. */
static int open_last(struct timeline_history *history)
{
	char path[PATH_BYTES];
	char *data = NULL;
	size_t bytes = 0, whole = 0;

	path_of(history, history->last, path);
	if (file_read(path, SIZE_MAX, &data, &bytes) == 0)
		whole = event_bytes_each((const uint8_t *)data, bytes, NULL, NULL, NULL);
	free(data);
	history->fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
	if (history->fd < 0 || (whole < bytes && ftruncate(history->fd, (off_t)whole) != 0))
		return -errno;
	history->bytes = whole;
	return 0;
}

static int find_segments(struct timeline_history *history)
{
	DIR *directory = opendir(history->directory);
	struct dirent *entry;
	unsigned number;
	char tail;
	bool any = false;

	if (directory == NULL)
		return -errno;
	while ((entry = readdir(directory)) != NULL) {
		if (sscanf(entry->d_name, "events.%8u%c", &number, &tail) != 1)
			continue;
		history->first = !any || number < history->first ? number : history->first;
		history->last = !any || number > history->last ? number : history->last;
		any = true;
	}
	closedir(directory);
	return 0;
}

int timeline_history_open(const char *directory, struct timeline_history **ret_history,
	char *ret_error, size_t error_bytes)
{
	struct timeline_history *history = mem_calloc(1, sizeof *history);
	int rc = 0;

	assert(directory != NULL && ret_history != NULL && ret_error != NULL);
	history->fd = -1;
	snprintf(history->directory, sizeof history->directory, "%s", directory);
	rc = file_make_directories(directory, 0750, 0750);
	rc = rc == 0 ? find_segments(history) : rc;
	rc = rc == 0 ? open_last(history) : rc;
	if (rc < 0) {
		snprintf(ret_error, error_bytes, "cannot store the boot history in %s: %s",
			directory, strerror(-rc));
		timeline_history_close(history);
		return rc;
	}
	*ret_history = history;
	return 0;
}

void timeline_history_close(struct timeline_history *history)
{
	if (history != NULL) {
		if (history->fd >= 0)
			close(history->fd);
		free(history);
	}
}

int timeline_history_each(struct timeline_history *history, event_bytes_filter_fn *filter,
	bool (*visit)(void *ctx, const Pxe__Event *event), void *ctx)
{
	int result = 0;

	for (unsigned number = history->first; number <= history->last; number++) {
		char path[PATH_BYTES], *data = NULL;
		size_t bytes = 0;

		path_of(history, number, path);
		int rc = file_read(path, SIZE_MAX, &data, &bytes);
		if (rc == 0)
			(void)event_bytes_each((const uint8_t *)data, bytes, filter, visit, ctx);
		else if (rc != -ENOENT)
			result = rc;
		free(data);
	}
	return result;
}

static int rotate(struct timeline_history *history)
{
	char path[PATH_BYTES];
	int rc;

	close(history->fd);
	history->fd = -1;
	history->last++;
	rc = open_last(history);
	while (history->last - history->first >= HISTORY_SEGMENTS) {
		path_of(history, history->first++, path);
		(void)unlink(path);
	}
	return rc;
}

int timeline_history_write(struct timeline_history *history, const uint8_t *data, size_t bytes)
{
	int rc = 0;

	if (history->bytes > 0 && history->bytes + bytes > HISTORY_SEGMENT_BYTES)
		rc = rotate(history);
	else if (history->fd < 0)
		rc = open_last(history);
	if (rc == 0)
		rc = file_write_all(history->fd, data, bytes);
	if (rc < 0 && history->fd >= 0 && ftruncate(history->fd, (off_t)history->bytes) != 0) {
		close(history->fd); /* opened anew, without the torn tail, by the next write */
		history->fd = -1;
	}
	history->bytes += rc == 0 ? bytes : 0;
	return rc;
}
