/* tests/golden/replay.c: golden_replay [--trials] FILE...
 *
 * Exit code 0: all states came out as they were stored; 1: another one did; 2: a file cannot be
 * read. For each file that matches, further lines name the commands that succeeded (commands.py)
 * and the lowest feature level (golden_make_logs.py).
 */
#include "tests/golden/replay.h"

#include "proto/rule/rule_level.h"
#include "store/model/state_level.h"

#include <archive_entry.h>
#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READ_BYTES 65536

void replay_unreadable(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fputs("golden_replay: ", stderr);
	vfprintf(stderr, format, args);
	fputc('\n', stderr);
	va_end(args);
	exit(2);
}

uint8_t *replay_read(struct archive *archive, size_t *ret_bytes)
{
	uint8_t *data = NULL;
	size_t used = 0;
	la_ssize_t count;

	do {
		data = realloc(data, used + READ_BYTES + 1);
		if (data == NULL)
			abort();
		count = archive_read_data(archive, data + used, READ_BYTES);
		if (count < 0)
			replay_unreadable("%s", archive_error_string(archive));
		used += (size_t)count;
	} while (count > 0);
	data[used] = '\0';
	*ret_bytes = used;
	return data;
}

uint64_t replay_number(const uint8_t *bytes, unsigned count)
{
	uint64_t value = 0;

	for (unsigned i = 0; i < count; i++)
		value |= (uint64_t)bytes[i] << (8 * i);
	return value;
}

static void name_commands(struct replay *replay, const Pxe__Batch *batch)
{
	size_t at = 0;

	replay->newest[0] = '\0';
	for (size_t i = 0; i < batch->n_commands && at < sizeof replay->newest; i++) {
		const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field(
			&pxe__command__descriptor, batch->commands[i]->op_case);

		at += (size_t)snprintf(replay->newest + at, sizeof replay->newest - at, " %s",
			field == NULL ? "?" : field->name);
	}
}

void replay_batch(struct replay *replay, uint64_t index, const uint8_t *batch, size_t bytes)
{
	Pxe__Batch *message = pxe__batch__unpack(NULL, bytes, batch);
	struct model_result result;

	if (message == NULL)
		replay_unreadable("entry %" PRIu64 " is no batch", index);
	const uint32_t level = model_state_level(replay->model);

	if (level < STATE_LEVEL_MIN)
		replay_unreadable("entry %" PRIu64 " was applied at feature level %" PRIu32
				  ", which is older than the previous release",
			index, level);
	if (level < replay->lowest_level)
		replay->lowest_level = level;
	if (replay->has_trials)
		replay_trial(replay->model, index);
	model_begin(replay->model, message->stamp_ms, NULL);
	for (size_t i = 0; i < message->n_commands; i++) {
		const Pxe__Command *command = message->commands[i];

		result = (struct model_result){0};
		model_apply(replay->model, command, NULL, &result);
		assert(command->op_case < REPLAY_OPS_MAX);
		if (result.verdict == PXE__VERDICT__VERDICT_OK && !result.was_known)
			replay->has_succeeded[command->op_case] = true;
	}
	name_commands(replay, message);
	replay->index = index;
	replay->entries++;
	replay->commands += (unsigned)message->n_commands;
	pxe__batch__free_unpacked(message, NULL);
}

bool replay_is(struct replay *replay, const uint8_t *digest, size_t digest_bytes)
{
	uint8_t own[32];

	model_digest(replay->model, own);
	if (digest_bytes > 0 && digest_bytes <= sizeof own &&
		memcmp(own, digest, digest_bytes) == 0) {
		replay->same_index = replay->index;
		return true;
	}
	printf("after entry %" PRIu64 " (%s) the state is not the one that the release made",
		replay->index, replay->newest + (replay->newest[0] == ' '));
	if (replay->same_index > 0)
		printf("; after entry %" PRIu64 " it was", replay->same_index);
	putchar('\n');
	return false;
}

static void print_summary(const struct replay *replay)
{
	printf("the same state after %u commands in %u entries\n  succeeded:", replay->commands,
		replay->entries);
	for (unsigned i = 0; i < pxe__command__descriptor.n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &pxe__command__descriptor.fields[i];

		if (field->id < REPLAY_OPS_MAX && replay->has_succeeded[field->id])
			printf(" %s", field->name);
	}
	printf("\n  lowest feature level: %" PRIu32 " of %" PRIu32 "\n", replay->lowest_level,
		rule_level_max());
}

static bool replay_file(const char *path, bool has_trials)
{
	struct replay replay = {
		.model = model_new(), .has_trials = has_trials, .lowest_level = rule_level_max()};
	struct archive *archive = archive_read_new();

	printf("%s: ", path);
	archive_read_support_filter_all(archive);
	archive_read_support_format_tar(archive);
	archive_read_support_format_raw(archive);
	if (archive_read_open_filename(archive, path, READ_BYTES) != ARCHIVE_OK)
		replay_unreadable("%s: %s", path, archive_error_string(archive));
	bool is_log = strstr(path, ".log") != NULL;
	bool same = is_log ? replay_log(&replay, archive) : replay_node(&replay, archive);
	if (same)
		print_summary(&replay);
	archive_read_free(archive);
	model_free(replay.model);
	return same;
}

int main(int argc, char **argv)
{
	const bool has_trials = argc > 1 && strcmp(argv[1], "--trials") == 0;
	bool same = true;

	if (argc < 2 + has_trials || sodium_init() < 0)
		replay_unreadable("usage: golden_replay [--trials] FILE...");
	for (int i = 1 + has_trials; i < argc; i++)
		same = replay_file(argv[i], has_trials) && same;
	return same ? 0 : 1;
}
