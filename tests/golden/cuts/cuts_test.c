/* tests/golden/cuts/cuts_test.c: golden_cuts FILE [EVERY]
 *
 * Converts the state before each entry of a recorded log, and applies the following entries as its tail.
 * The result is compared with the state that the old rules made of the same entries. Every cut gets a
 * short tail; the first one of a log and every EVERY-th one get the rest of their log.
 */
#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "store/migrate/migrate.h"
#include "store/migrate/old_key.h"
#include "store/migrate/old_once.h"
#include "store/model/lookup/lookup_rollout.h"
#include "tests/golden/cuts/cuts.h"
#include "tests/golden/log.h"
#include "tests/unit/store/model/model_check.h"

#include <archive.h>

#define SHORT_TAIL_MS 100 /* a running node stores its state this often */
#define READ_BYTES    65536

struct entry {
	Pxe__Batch *batch;
	struct model *before;
	const uint8_t *results; /* the first of its frames */
};

struct log {
	char name[64];
	struct entry *entries; /* the last one has only the final state */
	size_t count;
};

struct cut {
	const struct log *log;
	size_t first, next; /* the tail so far */
	struct kit_disk disk;
	struct model *model;
	const struct model *old; /* after the same entries */
	bool is_short;
	bool has_recovery; /* which now suspends the keys, and removes the tokens */
	bool has_bind;
	bool has_gained; /* a change that the old rules have refused */
};

static const char *path;
static size_t long_every = 32;
static unsigned long cut_count, failure_count;

__attribute__((format(printf, 2, 3))) static void differs(
	const struct cut *cut, const char *format, ...)
{
	va_list args;

	failure_count++;
	printf("%s, format %u, %s tail of the entries %zu to %zu: ", cut->log->name,
		model_state_level(cut->log->entries[cut->first].before),
		cut->is_short ? "short" : "long", cut->first, cut->next - 1);
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	putchar('\n');
}

static size_t refused_count(const struct cut *cut)
{
	const char *texts[MIGRATE_REFUSED_MAX + 1];

	return migrate_refused(cut->model, model_stamp_ms(cut->model), texts);
}

/* ---- leases */

static bool check_lease(void *ctx, const void *object)
{
	const struct cut *cut = ctx;
	const ipaddr ip = msg_ip_get(((const Pxe__Lease *)object)->ip);
	const uint64_t now_ms = model_stamp_ms(cut->old);
	struct lease old, now;

	assert_true(model_lease_of_ip(cut->old, ip, &old));
	const Pxe__LeaseState state = lease_state_at(&old, now_ms);

	/* An offer is no grant, and a Bind now withdraws more of them. */
	const bool is_new_offer =
		state == S(OFFERED) && cut->is_short && !cut->has_bind && old.started_ms == now_ms;

	if (state != S(BOUND) && !is_new_offer)
		return true;
	if (!model_lease_of_ip(cut->model, ip, &now) || lease_state_at(&now, now_ms) != state ||
		now.client_len != old.client_len ||
		memcmp(now.client, old.client, old.client_len) != 0)
		differs(cut, "the %s of %s is lost", state == S(BOUND) ? "lease" : "offer",
			TEXT_IP(ip));
	else if (state == S(BOUND) &&
		 (now.expires_ms < old.expires_ms || now.promised_ms < old.promised_ms))
		differs(cut, "the lease of %s ends earlier", TEXT_IP(ip));
	return true;
}

/* ---- changes */

/* Sets what the conversion is meant to change to its old value. */
static bool is_same_object(const ProtobufCMessage *old, const ProtobufCMessage *now)
{
	if (old->descriptor == &pxe__settings__descriptor) {
		Pxe__Settings settings = *(const Pxe__Settings *)old;

		settings.hold_installers |= ((const Pxe__Settings *)now)->hold_installers;
		return msg_equal(&settings.base, now);
	}
	if (old->descriptor == &pxe__operator__descriptor) {
		const Pxe__Operator key = old_key_read((const void *)old);

		return msg_equal(&key.base, now);
	}
	return msg_equal(old, now);
}

static void check_objects(const struct cut *cut)
{
	static const enum record_kind kinds[] = {RECORD_SETTINGS, RECORD_MEMBER, RECORD_SUBNET,
		RECORD_POOL, RECORD_HOST, RECORD_GROUP, RECORD_PROFILE, RECORD_IMAGE,
		RECORD_OPERATOR, RECORD_TOKEN, RECORD_SECRET, RECORD_VAULT};

	for (size_t k = 0; k < ARRAY_COUNT(kinds); k++) {
		const ProtobufCMessage *old, *now;

		if (cut->has_recovery && (kinds[k] == RECORD_OPERATOR || kinds[k] == RECORD_TOKEN))
			continue;
		for (size_t i = 0; (old = internal_at(cut->old, kinds[k], i)) != NULL; i++)
			if ((now = internal_find_same(cut->model, kinds[k], old)) == NULL ||
				!is_same_object(old, now))
				differs(cut, "a record of the kind %c differs", kinds[k]);
		if (cut->model->shelf[kinds[k]].count > cut->old->shelf[kinds[k]].count)
			differs(cut, "a record of the kind %c is added", kinds[k]);
	}
}

static size_t frame_bytes(const uint8_t *frame)
{
	return frame[1] | (size_t)frame[2] << 8 | (size_t)frame[3] << 16 | (size_t)frame[4] << 24;
}

/* The current rules may refuse to start or resume an erasure, and a stopped boot cannot be cancelled. */
static bool may_be_refused(const Pxe__Command *command)
{
	return command->op_case == PXE__COMMAND__OP_ROLLOUT_ADD ||
	       command->op_case == PXE__COMMAND__OP_ROLLOUT_CHANGE ||
	       command->op_case == PXE__COMMAND__OP_BOOT_CANCEL;
}

static void check_requests(struct cut *cut, const struct entry *entry)
{
	const uint8_t *frame = entry->results;

	for (size_t i = 0; i < entry->batch->n_commands; i++) {
		const Pxe__Command *command = entry->batch->commands[i];
		const bool was_accepted = frame[LOG_FRAME_BYTES] == V(OK);
		const Pxe__RequestOutcome *outcome =
			command->request_id.len == 16
				? model_request(cut->model, command->request_id.data)
				: NULL;

		cut->has_bind |= command->op_case == PXE__COMMAND__OP_BIND;
		cut->has_recovery |= command->op_case == PXE__COMMAND__OP_RECOVER;
		cut->has_gained |= !was_accepted && outcome != NULL && outcome->verdict == V(OK) &&
				   command->op_case == PXE__COMMAND__OP_PUT;
		if (was_accepted && outcome != NULL && outcome->verdict != V(OK) &&
			!((may_be_refused(command) || cut->has_gained) && refused_count(cut) > 0))
			differs(cut, "command %u is refused with the verdict %u", command->op_case,
				outcome->verdict);
		frame += LOG_FRAME_BYTES + frame_bytes(frame);
	}
}

/* ---- installations */

static bool will_boot(const struct model *model, const char *host)
{
	return once_is_open(model_once(model, host)) || model_rollout_awaiting(model, host) != NULL;
}

static bool check_boot(void *ctx, const void *object)
{
	const struct cut *cut = ctx;
	const char *host = ((const Pxe__Host *)object)->name;
	const Pxe__Once *old = model_once(cut->old, host), *now = model_once(cut->model, host);

	if (old == NULL)
		return true;
	const Pxe__OnceTry last = once_last_try(old), known = once_last_try(now);

	if (old->tries > 0 && !will_boot(cut->old, host) && will_boot(cut->model, host))
		differs(cut, "the finished boot of %s is armed again", host);
	/* The report of this installer will be refused, so nothing may repeat it. */
	if (once_is_under_way(old) && old->erases != PXE__ERASES__ERASES_NO &&
		(last.armed_ms != known.armed_ms || last.number != known.number ||
			last.has_permit > known.has_permit) &&
		(will_boot(cut->model, host) || model_rollout_holding(cut->model, host) != NULL ||
			refused_count(cut) == 0))
		differs(cut, "the running try of %s is lost, but its host is not stopped", host);
	if (old->serial > (now != NULL ? now->serial : 0))
		differs(cut, "the serial of %s is lost", host);
	return true;
}

/* ---- cuts */

/* Converting a record changes nothing that it says, but a lock or a new profile may disarm an open boot. */
static void check_meaning(const Pxe__Once *old, const Pxe__Once *now)
{
	const Pxe__OnceTry before = once_last_try(old), after = once_last_try(now);

	assert_false(old_once_is(now));
	if (once_is_open(old) && once_phase(now) == ONCE_PHASE(CANCELLED))
		return;
	assert_int_equal(once_phase(now), once_phase(old));
	assert_int_equal(once_ends(now), once_ends(old));
	assert_string_equal(once_published(now).text, once_published(old).text);
	assert_true(after.armed_ms == before.armed_ms && after.number == before.number);
	assert_true(after.has_permit == before.has_permit && after.end == before.end);
}

static void check_records(const struct model *old, const struct model *model)
{
	const Pxe__Once *once;
	const Pxe__DetachedOnce *detached;
	const Pxe__RolloutHost *host;

	for (size_t i = 0; (once = internal_at(old, RECORD_ONCE, i)) != NULL; i++)
		check_meaning(once, model_once(model, once->host));
	for (size_t i = 0; (detached = internal_at(old, RECORD_DETACHED_ONCE, i)) != NULL; i++) {
		once = model_detached_once(model, detached->id)->once;
		assert_int_equal(
			once_may_run_detached(once), once_may_run_detached(detached->once));
		assert_true(!old_once_is(once) || once_phase(once) == ONCE_PHASE(NONE));
	}
	for (size_t i = 0; (host = internal_at(model, RECORD_ROLLOUT_HOST, i)) != NULL; i++)
		assert_false(old_once_is(host->boot));
}

static void check_result(struct cut *cut)
{
	cut->old = cut->log->entries[cut->next].before;
	model_each(cut->old, PXE__OBJECT_KIND__OBJECT_LEASE, check_lease, cut);
	model_each(cut->old, PXE__OBJECT_KIND__OBJECT_HOST, check_boot, cut);
	if (!cut->has_gained)
		check_objects(cut);
}

static void check_state(const struct cut *cut)
{
	struct model *loaded = kit_load(&cut->disk);

	assert_int_equal(model_state_level(loaded), state_level_max());
	kit_assert_same_digest(loaded, cut->model);
	model_free(loaded);
	check_configuration(cut->model);
	check_reserves(cut->model);
	model_each_block(cut->model, 0, check_block, cut->model);
}

static void check_cut(const struct log *log, size_t first)
{
	const struct entry *entries = log->entries;
	struct cut cut = {log, first, first, .is_short = true};
	const struct model_sink sink = kit_sink(&cut.disk);
	const bool has_long_tail = cut_count++ % long_every == 0 || first == 0;

	kit_dump(entries[first].before, &cut.disk);
	cut.model = kit_load(&cut.disk);
	struct migrate_tail tail = migrate_state(cut.model, STATE_LEVEL_MIN, &sink);
	const unsigned long failures = failure_count;

	struct model *without_tail = kit_load(&cut.disk);

	migrate_raise(without_tail, state_level_max(), 0, NULL);
	check_records(entries[first].before, without_tail);
	model_free(without_tail);
	while (entries[cut.next].batch != NULL && failure_count == failures) {
		const struct entry *entry = &entries[cut.next];

		cut.is_short =
			entry->batch->stamp_ms <= entries[first].batch->stamp_ms + SHORT_TAIL_MS;
		if (!cut.is_short && !has_long_tail)
			break;
		migrate_batch(cut.model, &tail, entry->batch, &sink);
		cut.next++;
		check_requests(&cut, entry);
		check_result(&cut);
	}
	migrate_raise(cut.model, state_level_max(), 0, &sink);
	if (failure_count == failures)
		check_result(&cut);
	check_state(&cut);
	model_free(cut.model);
	kit_disk_fini(&cut.disk);
}

/* ---- the file */

static void check_log(struct log *log, const struct kit_disk *last)
{
	ARRAY_PUSH(log->entries, log->count, (struct entry){.before = kit_load(last)});
	for (size_t i = 0; i + 1 < log->count; i++)
		if (migrate_is_needed(log->entries[i].before))
			check_cut(log, i);
	for (size_t i = 0; i < log->count; i++) {
		pxe__batch__free_unpacked(log->entries[i].batch, NULL);
		model_free(log->entries[i].before);
	}
	free(log->entries);
	*log = (struct log){0};
}

static uint8_t *read_file(size_t *ret_bytes)
{
	struct archive *archive = archive_read_new();
	struct archive_entry *entry;
	uint8_t *data = NULL;
	la_ssize_t count = 1;

	archive_read_support_filter_xz(archive);
	archive_read_support_format_raw(archive);
	assert_int_equal(archive_read_open_filename(archive, path, READ_BYTES), ARCHIVE_OK);
	assert_int_equal(archive_read_next_header(archive, &entry), ARCHIVE_OK);
	for (*ret_bytes = 0; count > 0; *ret_bytes += (size_t)count) {
		assert_non_null(data = realloc(data, *ret_bytes + READ_BYTES));
		count = archive_read_data(archive, data + *ret_bytes, READ_BYTES);
		assert_true(count >= 0);
	}
	archive_read_free(archive);
	return data;
}

static void test_cuts(void **state)
{
	struct kit_disk disk = {0};
	struct log log = {0};
	size_t bytes;
	uint8_t *file = read_file(&bytes);

	(void)state;
	assert_memory_equal(file, CUTS_HEAD, strlen(CUTS_HEAD));
	for (const uint8_t *frame = file + strlen(CUTS_HEAD); frame < file + bytes;) {
		const uint8_t kind = frame[0], *data = frame + LOG_FRAME_BYTES;
		const size_t size = frame_bytes(frame);

		frame = data + size;
		if (kind == CUTS_STATE) {
			check_log(&log, &disk);
			kit_disk_fini(&disk);
			snprintf(log.name, sizeof log.name, "%.*s", (int)size, (const char *)data);
		} else if (kind == CUTS_PUT) {
			kit_disk_put(
				&disk, data + 1, data[0], data + 1 + data[0], size - 1 - data[0]);
		} else if (kind == CUTS_REMOVE && kit_disk_find(&disk, data, size) < disk.count) {
			kit_disk_remove(&disk, data, size);
		} else if (kind == CUTS_ENTRY) {
			const struct entry entry = {
				pxe__batch__unpack(NULL, size, data), kit_load(&disk), frame};

			assert_non_null(entry.batch);
			ARRAY_PUSH(log.entries, log.count, entry);
		}
	}
	check_log(&log, &disk);
	kit_disk_fini(&disk);
	free(file);
	printf("%lu cuts\n", cut_count);
	assert_true(cut_count > 0);
	assert_int_equal(failure_count, 0);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_cuts)};

	if (argc > 2)
		long_every = strtoul(argv[2], NULL, 10);
	if (argc < 2 || long_every == 0 || sodium_init() < 0) {
		fputs("usage: golden_cuts FILE [EVERY]\n", stderr);
		return 2;
	}
	path = argv[1];
	setvbuf(stdout, NULL, _IOLBF, 0);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
