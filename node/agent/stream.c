#include "node/agent/stream.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#define SLOTS       6
#define PROGRESS_MS 10000
#define CORRUPT     "chunk %zu of image %s arrived corrupt"

struct slot {
	const struct stream *stream;
	size_t index; /* of its chunk */
	uint8_t *frame, *raw;
	pthread_t thread;
	bool is_busy;
};

struct stream {
	const struct target *target;
	const struct disk_map *map;
	struct slot slots[SLOTS];
	size_t next, received; /* the chunk that is arriving, and how much of its frame */
	uint64_t logged_ms;
};

static void download(struct job *job, uint64_t offset, uint64_t end, job_sink *sink, void *ctx)
{
	char *path = mem_printf("%s/" DISK_MAP_DATA, job->disk_image);

	job_download(job, path, offset, end, sink, ctx);
	free(path);
}

static void decompress(struct job *job, const struct disk_map *map, size_t index,
	const uint8_t *frame, uint8_t *ret_raw)
{
	size_t bytes = disk_map_chunk_bytes(map, index);

	if (ZSTD_decompress(ret_raw, bytes, frame, map->chunks[index].frame_bytes) != bytes)
		job_fail(job, CORRUPT, index, job->disk_image);
}

static void append(void *ctx, const uint8_t *data, size_t bytes)
{
	uint8_t **end = ctx;

	*end = mempcpy(*end, data, bytes);
}

uint8_t *stream_fetch(struct job *job, const struct disk_map *map, size_t index)
{
	uint8_t *frame = mem_alloc(DISK_MAP_FRAME_MAX), *end = frame,
		*raw = target_buffer(DISK_MAP_CHUNK_BYTES);
	uint64_t offset = 0;

	for (size_t i = 0; i < index; i++)
		offset += map->chunks[i].frame_bytes;
	download(job, offset, offset + map->chunks[index].frame_bytes, append, &end);
	decompress(job, map, index, frame, raw);
	if (disk_map_hash(raw, disk_map_chunk_bytes(map, index)) != map->chunks[index].hash)
		job_fail(job, CORRUPT, index, job->disk_image);
	free(frame);
	return raw;
}

uint8_t *stream_open(struct job *job, struct disk_map *ret_map)
{
	char *path = mem_printf("%s/" DISK_MAP_FILE, job->disk_image),
	     *text = job_request(job, path, NULL);

	if (!disk_map_decode(text, ret_map))
		job_fail(job, "%s is not valid: push the image again with --disk", path);
	free(text);
	free(path);
	return stream_fetch(job, ret_map, 0);
}

/* The chunk is compared with its hash when it is read back. */
static void *write_chunk(void *ctx)
{
	const struct slot *slot = ctx;
	const struct stream *stream = slot->stream;
	size_t offset = slot->index * DISK_MAP_CHUNK_BYTES,
	       bytes = disk_map_chunk_bytes(stream->map, slot->index);

	if (stream->map->chunks[slot->index].hash == DISK_MAP_HOLE) {
		target_zero(stream->target, offset, slot->raw, bytes);
	} else {
		decompress(stream->target->job, stream->map, slot->index, slot->frame, slot->raw);
		target_write(stream->target, offset, slot->raw, bytes);
	}
	return NULL;
}

static void *verify_chunk(void *ctx)
{
	const struct slot *slot = ctx;
	const struct disk_map *map = slot->stream->map;

	target_verify(slot->stream->target, slot->index * DISK_MAP_CHUNK_BYTES, slot->raw,
		disk_map_chunk_bytes(map, slot->index), map->chunks[slot->index].hash);
	return NULL;
}

/* Waits until the slot for this chunk is free. */
static struct slot *acquire(struct stream *stream, size_t index)
{
	struct slot *slot = &stream->slots[index % SLOTS];

	if (slot->is_busy)
		pthread_join(slot->thread, NULL);
	slot->is_busy = false;
	slot->index = index;
	return slot;
}

static void start(struct stream *stream, struct slot *slot, void *(*work)(void *), const char *verb)
{
	if (pthread_create(&slot->thread, NULL, work, slot) != 0)
		job_fail(stream->target->job, "cannot start a thread");
	slot->is_busy = true;
	if (clock_now_ms() >= stream->logged_ms + PROGRESS_MS) {
		job_log(stream->target->job, "%s %s: %zu%% of %s", verb, stream->target->path,
			100 * slot->index / stream->map->count, TEXT_SIZE(stream->map->bytes));
		stream->logged_ms = clock_now_ms();
	}
}

static void on_data(void *ctx, const uint8_t *data, size_t bytes)
{
	struct stream *stream = ctx;

	while (bytes > 0) {
		struct slot *slot = acquire(stream, stream->next);
		size_t missing = stream->map->chunks[stream->next].frame_bytes - stream->received;
		size_t taken = bytes < missing ? bytes : missing;

		memcpy(slot->frame + stream->received, data, taken);
		stream->received += taken;
		data += taken;
		bytes -= taken;
		if (taken == missing) {
			start(stream, slot, write_chunk, "writing");
			stream->next++;
			stream->received = 0;
		}
	}
}

void stream_copy(const struct target *target, const struct disk_map *map)
{
	struct stream stream = {
		.target = target, .map = map, .next = 1, .logged_ms = clock_now_ms()};
	uint64_t end = 0;

	for (size_t i = 0; i < SLOTS; i++)
		stream.slots[i] = (struct slot){.stream = &stream,
			.frame = mem_alloc(DISK_MAP_FRAME_MAX),
			.raw = target_buffer(DISK_MAP_CHUNK_BYTES)};
	for (size_t i = 0; i < map->count; i++)
		end += map->chunks[i].frame_bytes;
	download(target->job, map->chunks[0].frame_bytes, end, on_data, &stream);
	for (size_t i = 0; i < SLOTS; i++)
		acquire(&stream, i);
	target_flush(target);
	job_log(target->job, "verifying %s", target->path);
	for (size_t i = 1; i < map->count; i++)
		start(&stream, acquire(&stream, i), verify_chunk, "verifying");
	for (size_t i = 0; i < SLOTS; i++) {
		struct slot *slot = acquire(&stream, i);

		free(slot->frame);
		free(slot->raw);
	}
}
