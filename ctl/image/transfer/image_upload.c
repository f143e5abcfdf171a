#include "ctl/image/transfer/image_upload.h"

#include "ctl/cli/progress.h"
#include "ctl/image/media/image_hash.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define UPLOAD_WINDOW      32u          /* requests under way: the node writes them together */
#define UPLOAD_SMALL_BYTES (64u * 1024) /* such files go together */
#define UPLOAD_BATCH_FILES 128u
#define UPLOAD_IDLE_MS     60000u  /* syncing a large file at the other end takes its time */
#define UPLOAD_BUSY_MS     120000u /* a file that somebody else writes there is waited for */
#define UPLOAD_PAUSE_MS    200u

struct item {
	size_t file; /* of the version */
	uint64_t next, have;
	uint64_t busy_since_ms, retry_ms; /* 0: not busy */
	unsigned flying;
	bool begun, heard, done, single, rewound;
	int fd;
};

struct flight {
	uint64_t sequence;
	size_t items[UPLOAD_BATCH_FILES], item_count;
	bool batch;
};

struct upload {
	struct ctl *ctl;
	const struct image_files *files;
	const struct image_upload_io *io;
	struct item *items;
	size_t item_count, done_count, low; /* all below `low` are done */
	struct flight flights[UPLOAD_WINDOW];
	size_t flight_count;
	uint8_t *buffer;
	uint64_t heard_ms;
	struct progress progress;
};

static const Pxe__ImageFile *file_of(const struct upload *upload, const struct item *item)
{
	return upload->files->version->files[item->file];
}

static const char *source_of(const struct upload *upload, const struct item *item)
{
	return upload->files->sources[item->file];
}

static void set_done(struct upload *upload, struct item *item);

/* ---- reading */

/* In a live push, the caller deals with a file that has changed, and the others are still sent. */
static int skip_stale(struct upload *upload, struct item *item)
{
	upload->files->churn[item->file].is_stale = true;
	set_done(upload, item);
	return CTL_OK;
}

/* As it was when it was hashed? */
static int check_stamp(struct upload *upload, struct item *item)
{
	struct image_stamp now;
	struct stat st;

	if (fstat(item->fd, &st) != 0) {
		return ctl_fail(upload->ctl, CTL_REFUSED, "cannot read %s: %s",
			source_of(upload, item), strerror(errno));
	}
	now = image_stamp_of(&st);
	if (image_stamp_same(&now, &upload->files->stamps[item->file]))
		return CTL_OK;
	if (upload->files->churn != NULL)
		return skip_stale(upload, item);
	return ctl_fail(upload->ctl, CTL_CONFLICT,
		"%s changed while it was being pushed; push it again when it is no longer being "
		"written",
		source_of(upload, item));
}

static void close_item(struct item *item)
{
	if (item->fd >= 0)
		close(item->fd);
	item->fd = -1;
}

static int read_part(
	struct upload *upload, struct item *item, uint64_t offset, uint8_t *to, size_t bytes)
{
	if (item->fd < 0)
		item->fd = hash_cache_open_source(source_of(upload, item), 0);
	int error = item->fd < 0 ? -errno : file_read_at(item->fd, offset, to, bytes);

	if (error == -ENOENT && upload->files->churn != NULL)
		return skip_stale(upload, item);
	/* -EIO may mean that the file was truncated. */
	int result = error == 0 || error == -EIO ? check_stamp(upload, item) : CTL_OK;

	if (result != CTL_OK || item->done || error == 0)
		return result;
	return image_refuse_read(upload->ctl, source_of(upload, item), -error);
}

/* ---- sending */

static bool is_small(const struct upload *upload, const struct item *item)
{
	return !item->single && !item->begun && file_of(upload, item)->bytes <= UPLOAD_SMALL_BYTES;
}

/* Something of it may be sent now. The first chunk of a file goes alone: the node may hold more of
 * it. */
static bool may_send(const struct upload *upload, const struct item *item, uint64_t now_ms)
{
	if (item->done || item->retry_ms > now_ms || (item->flying > 0 && !item->heard))
		return false;
	return !item->begun || item->next < file_of(upload, item)->bytes;
}

static int post(struct upload *upload, const ProtobufCMessage *body, struct flight *flight)
{
	int result = upload->io->post(upload->ctl, body, &flight->sequence);

	if (result == CTL_OK) {
		upload->flights[upload->flight_count++] = *flight;
		for (size_t i = 0; i < flight->item_count; i++) {
			upload->items[flight->items[i]].flying++;
			upload->items[flight->items[i]].begun = true;
		}
	}
	return result;
}

static int send_chunk(struct upload *upload, size_t index)
{
	Pxe__PushData body = PXE__PUSH_DATA__INIT;
	struct item *item = &upload->items[index];
	const Pxe__ImageFile *file = file_of(upload, item);
	struct flight flight = {.items = {index}, .item_count = 1};
	uint64_t left = file->bytes - item->next;
	size_t bytes = left < IMAGE_UPLOAD_CHUNK_BYTES ? (size_t)left : IMAGE_UPLOAD_CHUNK_BYTES;
	int result = read_part(upload, item, item->next, upload->buffer, bytes);

	if (result != CTL_OK || item->done)
		return result;
	body.sha256 = file->sha256;
	body.offset = item->next;
	body.data = (ProtobufCBinaryData){bytes, upload->buffer};
	body.last = item->next + bytes == file->bytes;
	item->next += bytes;
	return post(upload, &body.base, &flight);
}

static int send_batch(struct upload *upload, size_t from, uint64_t now_ms)
{
	Pxe__PushFiles body = PXE__PUSH_FILES__INIT;
	Pxe__PushData files[UPLOAD_BATCH_FILES], *list[UPLOAD_BATCH_FILES];
	struct flight flight = {.batch = true};
	size_t used = 0;

	for (size_t i = from; i < upload->item_count && flight.item_count < UPLOAD_BATCH_FILES;
		i++) {
		struct item *item = &upload->items[i];
		const Pxe__ImageFile *file = file_of(upload, item);
		int result;
		if (!is_small(upload, item) || !may_send(upload, item, now_ms) ||
			used + file->bytes > IMAGE_UPLOAD_CHUNK_BYTES)
			continue;
		result = read_part(upload, item, 0, upload->buffer + used, (size_t)file->bytes);
		close_item(item);
		if (result != CTL_OK)
			return result;
		if (item->done)
			continue;
		pxe__push_data__init(&files[body.n_files]);
		files[body.n_files].sha256 = file->sha256;
		files[body.n_files].data =
			(ProtobufCBinaryData){(size_t)file->bytes, upload->buffer + used};
		files[body.n_files].last = true;
		list[body.n_files] = &files[body.n_files];
		body.n_files++;
		used += (size_t)file->bytes;
		flight.items[flight.item_count++] = i;
	}
	body.files = list;
	return body.n_files > 0 ? post(upload, &body.base, &flight) : CTL_OK;
}

/* Fill the window. */
static int send_more(struct upload *upload)
{
	uint64_t now_ms = clock_now_ms();
	int result = CTL_OK;

	while (upload->low < upload->item_count && upload->items[upload->low].done)
		upload->low++;
	for (size_t i = upload->low; i < upload->item_count && result == CTL_OK &&
				     upload->flight_count < UPLOAD_WINDOW;) {
		struct item *item = &upload->items[i];
		if (!may_send(upload, item, now_ms))
			i++;
		else if (is_small(upload, item))
			result = send_batch(upload, i, now_ms);
		else
			result = send_chunk(upload, i);
	}
	return result;
}

/* ---- answers */

static void set_done(struct upload *upload, struct item *item)
{
	uint64_t bytes = file_of(upload, item)->bytes;

	progress_add(&upload->progress, bytes > item->have ? bytes - item->have : 0);
	item->have = bytes;
	item->done = true;
	upload->done_count++;
	close_item(item);
}

/* The node may be copying that very file from another node, which a push before this one went to:
 * it has it soon, or gives it up and takes ours. */
static int wait_busy(struct upload *upload, struct item *item, const char *message)
{
	uint64_t now_ms = clock_now_ms();

	if (item->busy_since_ms == 0) {
		item->busy_since_ms = now_ms;
		ctl_note(upload->ctl,
			"%s is being written on the node by another push or copy; waiting",
			file_of(upload, item)->path);
	}
	if (now_ms - item->busy_since_ms >= UPLOAD_BUSY_MS)
		return ctl_fail(upload->ctl, CTL_CONFLICT, "%s", message);
	item->retry_ms = now_ms + UPLOAD_PAUSE_MS;
	if (item->flying == 0) {
		item->next = item->have;
		item->begun = item->heard = false;
	}
	return CTL_OK;
}

static int on_chunk(struct upload *upload, struct item *item, const Pxe__AdminReply *reply)
{
	const Pxe__ImageFile *file = file_of(upload, item);
	uint64_t received;

	if (reply->status == PXE__ADMIN_STATUS__ADMIN_CONFLICT)
		return wait_busy(upload, item, reply->message);
	if (reply->status != PXE__ADMIN_STATUS__ADMIN_OK) {
		if (reply->status == PXE__ADMIN_STATUS__ADMIN_INVALID) {
			ctl_note(upload->ctl, "  the node rejected %s; the file may have changed",
				source_of(upload, item));
		}
		return ctl_fail_refusal(upload->ctl, ctl_exit_of(reply->status), reply->refusal,
			"%s", reply->message);
	}
	if (reply->body_case != PXE__ADMIN_REPLY__BODY_PROGRESS ||
		reply->progress->received > file->bytes)
		return ctl_fail(upload->ctl, CTL_REFUSED, "the node's reply is malformed");
	received = reply->progress->received;
	item->heard = true;
	item->busy_since_ms = 0;
	if (received == file->bytes) {
		set_done(upload, item);
		return CTL_OK;
	}
	if (received > item->have) {
		progress_add(&upload->progress, received - item->have);
		item->have = received;
		item->rewound = false;
	}
	item->next = received > item->next ? received : item->next;
	if (item->flying > 0 || received == item->next)
		return CTL_OK;
	if (item->rewound) {
		return ctl_fail(upload->ctl, CTL_CONFLICT,
			"the node does not accept %s; another push of it may be in progress. Try "
			"again in a moment",
			file->path);
	}
	item->rewound = true; /* what lies beyond was not taken: from there again */
	item->next = item->have = received;
	return CTL_OK;
}

/* What is wrong with one of them is told when they are sent one by one. */
static int on_batch(
	struct upload *upload, const struct flight *flight, const Pxe__AdminReply *reply)
{
	bool taken = reply->status == PXE__ADMIN_STATUS__ADMIN_OK;

	if (!taken && reply->status != PXE__ADMIN_STATUS__ADMIN_INVALID &&
		reply->status != PXE__ADMIN_STATUS__ADMIN_CONFLICT)
		return ctl_fail_refusal(upload->ctl, ctl_exit_of(reply->status), reply->refusal,
			"%s", reply->message);
	for (size_t i = 0; i < flight->item_count; i++) {
		struct item *item = &upload->items[flight->items[i]];
		if (taken) {
			set_done(upload, item);
		} else {
			item->single = true;
			item->begun = item->heard = false;
		}
	}
	return CTL_OK;
}

static int on_reply(struct upload *upload, const Pxe__AdminReply *reply)
{
	for (size_t i = 0; i < upload->flight_count; i++) {
		struct flight flight = upload->flights[i];
		if (flight.sequence != reply->sequence)
			continue;
		upload->flights[i] = upload->flights[--upload->flight_count];
		upload->heard_ms = clock_now_ms();
		for (size_t k = 0; k < flight.item_count; k++)
			upload->items[flight.items[k]].flying--;
		if (flight.batch)
			return on_batch(upload, &flight, reply);
		return upload->items[flight.items[0]].done
			       ? CTL_OK
			       : on_chunk(upload, &upload->items[flight.items[0]], reply);
	}
	return CTL_OK; /* of a request before these */
}

static int run(struct upload *upload)
{
	int result = CTL_OK;

	upload->heard_ms = clock_now_ms();
	while (result == CTL_OK && upload->done_count < upload->item_count) {
		Pxe__AdminReply *reply = NULL;
		result = send_more(upload);
		if (result == CTL_OK)
			result = upload->io->take(upload->ctl, UPLOAD_PAUSE_MS, &reply);
		if (result == CTL_OK && reply != NULL) {
			result = on_reply(upload, reply);
		} else if (result == CTL_OK && upload->flight_count > 0 &&
			   clock_now_ms() - upload->heard_ms >= UPLOAD_IDLE_MS) {
			result = ctl_fail(upload->ctl, CTL_UNREACHABLE,
				"the node has not responded for %u s", UPLOAD_IDLE_MS / 1000);
		}
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	return result;
}

/* ---- what is to be sent */

struct wanted {
	const uint8_t *sha256;
	bool chosen; /* files of one content are sent once */
};

static int compare_wanted(const void *a, const void *b)
{
	return memcmp(((const struct wanted *)a)->sha256, ((const struct wanted *)b)->sha256, 32);
}

/* What is missing, by hash; heap. */
static struct wanted *sort_missing(const Pxe__PushMissing *missing, size_t *ret_count)
{
	struct wanted *wanted = mem_calloc(missing->n_sha256 + 1, sizeof *wanted);
	size_t count = 0, once = 0;

	for (size_t i = 0; i < missing->n_sha256; i++)
		if (missing->sha256[i].len == 32)
			wanted[count++].sha256 = missing->sha256[i].data;
	qsort(wanted, count, sizeof *wanted, compare_wanted);
	for (size_t i = 0; i < count; i++)
		if (i == 0 || compare_wanted(&wanted[i], &wanted[once - 1]) != 0)
			wanted[once++] = wanted[i];
	*ret_count = once;
	return wanted;
}

/* NULL: the node has it. */
static struct wanted *find_wanted(struct wanted *wanted, size_t count, const Pxe__ImageFile *file)
{
	const struct wanted key = {.sha256 = file->sha256.data};

	return bsearch(&key, wanted, count, sizeof key, compare_wanted);
}

uint64_t image_upload_there_bytes(const Pxe__ImageVersion *version, const Pxe__PushMissing *missing)
{
	size_t count;
	struct wanted *wanted = sort_missing(missing, &count);
	uint64_t bytes = 0;

	for (size_t i = 0; i < version->n_files; i++)
		if (find_wanted(wanted, count, version->files[i]) == NULL)
			bytes += version->files[i]->bytes;
	free(wanted);
	return bytes;
}

static uint64_t choose_items(struct upload *upload, const Pxe__PushMissing *missing)
{
	const Pxe__ImageVersion *version = upload->files->version;
	size_t count;
	struct wanted *wanted = sort_missing(missing, &count);
	uint64_t total = 0;

	for (size_t i = 0; i < version->n_files; i++) {
		struct wanted *one = find_wanted(wanted, count, version->files[i]);
		if (one == NULL || one->chosen)
			continue;
		one->chosen = true;
		upload->items[upload->item_count++] = (struct item){.file = i, .fd = -1};
		total += version->files[i]->bytes;
	}
	free(wanted);
	return total;
}

/* Each request is allocated and freed. By default, glibc returns that memory to the kernel whenever
 * the window drains, and the next requests fault it in again. */
static void keep_window_memory(void)
{
	(void)mallopt(M_MMAP_THRESHOLD, 2 * IMAGE_UPLOAD_CHUNK_BYTES);
	(void)mallopt(M_TRIM_THRESHOLD, 2 * UPLOAD_WINDOW * IMAGE_UPLOAD_CHUNK_BYTES);
}

int image_upload(struct ctl *ctl, const struct image_files *files, const Pxe__PushMissing *missing,
	const struct image_upload_io *io)
{
	struct upload upload = {.ctl = ctl, .files = files, .io = io};
	uint64_t total;
	int result;

	assert(files != NULL && files->version != NULL && missing != NULL && io != NULL);
	keep_window_memory();
	upload.items = mem_calloc(files->version->n_files, sizeof *upload.items);
	upload.buffer = mem_alloc(IMAGE_UPLOAD_CHUNK_BYTES);
	total = choose_items(&upload, missing);
	progress_start(&upload.progress, ctl, "upload", total);
	result = run(&upload);
	if (result == CTL_OK)
		progress_end(&upload.progress);
	for (size_t i = 0; i < upload.item_count; i++)
		close_item(&upload.items[i]);
	free(upload.items);
	free(upload.buffer);
	return result;
}
