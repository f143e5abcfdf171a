/* tests/golden/cuts/record.c: golden_cuts_record FILE... | xz -9e >VERSION.cuts.xz
 *
 * Replays a release's logs and archives like golden_replay, and writes them in the form of cuts.h. It
 * fails unless the recorded digests come out. It requires a model that has the rules of that release.
 */
int replay_main(int argc, char **argv);
#define main         replay_main
#define replay_batch replay_plain_batch
#include "tests/golden/replay.c"
#undef main
#undef replay_batch

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "tests/golden/cuts/cuts.h"

#include <unistd.h>

void replay_batch(struct replay *replay, uint64_t index, const uint8_t *batch, size_t bytes);

struct change {
	uint8_t *data; /* as in CUTS_PUT */
	size_t bytes;
	bool is_removed;
};

static FILE *out;
static const char *log_name;
static uint8_t written_digest[32];
static struct change *changes;
static size_t change_count;

static void write_frame(enum cuts_frame kind, const void *data, size_t bytes)
{
	fputc((int)kind, out);
	for (unsigned i = 0; i < 4; i++)
		fputc((uint8_t)(bytes >> 8 * i), out);
	fwrite(data, 1, bytes, out);
}

static void on_put(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct change change = {mem_alloc(1 + key_bytes + value_bytes), 1 + key_bytes + value_bytes,
		.is_removed = ctx != NULL};

	change.data[0] = (uint8_t)key_bytes;
	memcpy(change.data + 1, key, key_bytes);
	if (value_bytes > 0)
		memcpy(change.data + 1 + key_bytes, value, value_bytes);
	for (size_t i = 0; i < change_count; i++)
		if (changes[i].data[0] == key_bytes &&
			memcmp(changes[i].data + 1, key, key_bytes) == 0) {
			free(changes[i].data);
			changes[i] = change;
			return;
		}
	ARRAY_PUSH(changes, change_count, change);
}

static void on_remove(void *ctx, const uint8_t *key, size_t key_bytes)
{
	on_put(&ctx, key, key_bytes, NULL, 0);
}

static void write_changes(void)
{
	for (size_t i = 0; i < change_count; i++) {
		if (changes[i].is_removed)
			write_frame(CUTS_REMOVE, changes[i].data + 1, changes[i].bytes - 1);
		else
			write_frame(CUTS_PUT, changes[i].data, changes[i].bytes);
		free(changes[i].data);
	}
	free(changes);
	changes = NULL;
	change_count = 0;
}

void replay_batch(struct replay *replay, uint64_t index, const uint8_t *batch, size_t bytes)
{
	const struct model_sink sink = {.put = on_put, .remove = on_remove};
	Pxe__Batch *message = pxe__batch__unpack(NULL, bytes, batch);
	uint8_t digest[32];

	model_digest(replay->model, digest);
	if (replay->entries++ == 0 || memcmp(digest, written_digest, sizeof digest) != 0) {
		write_frame(CUTS_STATE, log_name, strlen(log_name));
		model_each_record(replay->model, &sink);
		write_changes();
	}
	write_frame(CUTS_ENTRY, batch, bytes);
	model_begin(replay->model, message->stamp_ms, &sink);
	for (size_t i = 0; i < message->n_commands; i++) {
		struct model_result result;
		uint8_t frame[2 + IP_BYTES_MAX];

		model_apply(replay->model, message->commands[i], &sink, &result);
		frame[0] = (uint8_t)result.verdict;
		frame[1] = result.was_known;
		write_frame(CUTS_RESULT, frame,
			2 + (result.lease.ip != 0 ? ip_write(result.lease.ip, frame + 2) : 0));
	}
	write_changes();
	model_digest(replay->model, written_digest);
	replay->index = index;
	replay->commands += (unsigned)message->n_commands;
	pxe__batch__free_unpacked(message, NULL);
}

int main(int argc, char **argv)
{
	out = fdopen(dup(STDOUT_FILENO), "w");
	if (argc < 2 || out == NULL || dup2(STDERR_FILENO, STDOUT_FILENO) < 0 || sodium_init() < 0)
		replay_unreadable("usage: golden_cuts_record FILE...");
	fputs(CUTS_HEAD, out);
	for (int i = 1; i < argc; i++) {
		log_name = basename(argv[i]);
		if (!replay_file(argv[i], false))
			return 1;
	}
	return fclose(out) == 0 ? 0 : 2;
}
