/* With checksums, a reader gets what was written, or the process ends [P12]. */
#include "proto/base/file.h"
#include "tests/unit/store/kv/kv_fixture.h"
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

#define PAGE_BYTES  4096
#define DAMAGE_EXIT 33
#define WRONG_EXIT  34

struct disk {
	struct fixture f;
	struct kv_config config;
	struct history history;
	char path[96];
	char *sound; /* the file after disk_close() */
	size_t bytes;
};

static void exit_on_damage(void *ctx, const char *text)
{
	(void)ctx, (void)text;
	_exit(DAMAGE_EXIT);
}

static void disk_write(struct disk *d, unsigned units)
{
	for (unsigned i = 0; i < units; i++)
		history_step(&d->history, d->f.kv);
	fixture_wait(&d->f, kv_submit(d->f.kv, true));
}

static void disk_close(struct disk *d)
{
	fixture_close(&d->f);
	free(d->sound);
	assert_int_equal(file_read(d->path, SIZE_MAX / 2, &d->sound, &d->bytes), 0);
}

static void disk_patch(const struct disk *d, size_t offset, const void *data, size_t bytes)
{
	const int fd = open(d->path, O_WRONLY);

	assert_int_equal(pwrite(fd, data, bytes, (off_t)offset), bytes);
	close(fd);
}

static void disk_flip(const struct disk *d, size_t bit)
{
	const uint8_t byte = (uint8_t)((uint8_t)d->sound[bit / 8] ^ 1u << bit % 8);

	disk_patch(d, bit / 8, &byte, 1);
}

static int disk_try_open(struct disk *d)
{
	char error[512];

	d->f.durable = 0;
	return kv_open(&d->config, &d->f.kv, error, sizeof error);
}

static int disk_make_old(void **state)
{
	struct disk *d = *state = calloc(1, sizeof *d);

	assert_non_null(d);
	fixture_init(&d->f);
	d->config = fixture_config(&d->f);
	d->config.on_damage = exit_on_damage;
	snprintf(d->path, sizeof d->path, "%s/data.mdb", d->f.directory);
	fixture_open(&d->f, &d->config);
	disk_write(d, 20);
	return 0;
}

static int disk_make(void **state)
{
	(void)disk_make_old(state);
	struct disk *d = *state;

	kv_set_format(d->f.kv, KV_FORMAT_3);
	for (unsigned i = 0; i < 4; i++)
		disk_write(d, 2);
	return 0;
}

static int disk_remove(void **state)
{
	struct disk *d = *state;

	fixture_fini(&d->f);
	free(d->sound);
	free(d);
	return 0;
}

/* Returns true if the file is refused. Otherwise it must hold the whole history. */
static bool disk_is_refused(struct disk *d)
{
	const int result = disk_try_open(d);

	if (result != 0) {
		assert_int_equal(result, -EBADMSG);
		return true;
	}
	history_check(&d->history, d->f.kv);
	fixture_close(&d->f);
	return false;
}

static bool flip_is_refused(struct disk *d, size_t bit)
{
	disk_flip(d, bit);
	const bool is_refused = disk_is_refused(d);

	assert_int_equal(truncate(d->path, (off_t)d->bytes), 0);
	disk_patch(d, bit / 8, &d->sound[bit / 8], 1);
	return is_refused;
}

static void a_flipped_bit_is_refused_or_changes_nothing(void **state)
{
	struct disk *d = *state;
	uint64_t seed = 1;
	unsigned refused = 0;

	disk_close(d);
	for (unsigned round = 0; round < 300; round++) {
		const size_t page = history_random(&seed) % (d->bytes / PAGE_BYTES);
		const size_t span = round % 3 == 0 ? 160 : PAGE_BYTES;

		refused += flip_is_refused(
			d, 8 * page * PAGE_BYTES + history_random(&seed) % (8 * span));
	}
	assert_true(refused > 30);
}

/* Which bits swap the order of the two meta pages depends on the transaction id. */
static void a_flipped_transaction_id_does_not_undo_a_commit(void **state)
{
	struct disk *d = *state;

	for (unsigned round = 0; round < 4; round++) {
		disk_close(d);
		for (size_t bit = 0; bit < 8; bit++)
			assert_true(flip_is_refused(d, 8 * (bit / 4 * PAGE_BYTES + 144) + bit % 4));
		fixture_open(&d->f, &d->config);
		disk_write(d, 1);
	}
	disk_close(d);
}

static size_t disk_find(const struct disk *d, size_t from, const char *text)
{
	const char *at = memmem(d->sound + from, d->bytes - from, text, strlen(text));

	return at == NULL ? 0 : (size_t)(at - d->sound);
}

static void an_older_value_with_its_checksum_is_refused(void **state)
{
	struct disk *d = *state;
	char older[sizeof "voteA" - 1 + KV_CHECKSUM_BYTES];

	kv_meta_put(d->f.kv, "vote", (const uint8_t *)"A", 1);
	disk_close(d);
	memcpy(older, d->sound + disk_find(d, 0, "voteA"), sizeof older);
	fixture_open(&d->f, &d->config);
	kv_meta_put(d->f.kv, "vote", (const uint8_t *)"B", 1);
	disk_close(d);
	for (size_t at = 0; (at = disk_find(d, at + 1, "voteB")) != 0;)
		disk_patch(d, at, older, sizeof older);
	assert_true(disk_is_refused(d));
}

static int wait_for_exit(pid_t child)
{
	int status;

	assert_int_equal(waitpid(child, &status, 0), child);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Flips a bit of each copy of the text while the file is open, and looks the fact "target" up. */
static int read_after_flip(struct disk *d, const char *text, size_t bit)
{
	const pid_t child = fork();
	uint8_t value[8];
	size_t bytes;

	if (child == 0) {
		if (uv_loop_init(&d->f.loop) != 0 || disk_try_open(d) != 0)
			_exit(1);
		for (size_t at = 0; (at = disk_find(d, at + 1, text)) != 0;)
			disk_flip(d, 8 * at + bit);
		(void)kv_meta_get(d->f.kv, "target", value, sizeof value, &bytes);
		_exit(WRONG_EXIT);
	}
	const int code = wait_for_exit(child);

	disk_patch(d, 0, d->sound, d->bytes);
	return code;
}

static void damage_in_an_open_file_never_reads_as_absent(void **state)
{
	struct disk *d = *state;

	kv_meta_put(d->f.kv, "target", (const uint8_t *)"sda", 3);
	disk_close(d);
	for (size_t bit = 0; bit < 8 * strlen("targetsda"); bit += 3)
		assert_int_equal(read_after_flip(d, "targetsda", bit), DAMAGE_EXIT);
	assert_int_equal(read_after_flip(d, "meta", 25), DAMAGE_EXIT);
}

/* Reads a large record and misses a key behind it, flips a bit of the text, and then reads `key`. */
static int read_again_after_flip(struct disk *d, const char *text, const char *key)
{
	const pid_t child = fork();
	uint8_t *value;
	size_t bytes;

	if (child == 0) {
		if (uv_loop_init(&d->f.loop) != 0 || disk_try_open(d) != 0 ||
			kv_state_get(d->f.kv, (const uint8_t *)"~large", 6, &value, &bytes) != 0 ||
			kv_state_get(d->f.kv, (const uint8_t *)"~later", 6, &value, &bytes) == 0)
			_exit(1);
		for (size_t at = 0; (at = disk_find(d, at + 1, text)) != 0;)
			disk_flip(d, 8 * (at + strlen(text) - 1));
		const int result =
			kv_state_get(d->f.kv, (const uint8_t *)key, strlen(key), &value, &bytes);

		_exit(result == -ENOENT ? 0 : WRONG_EXIT);
	}
	const int code = wait_for_exit(child);

	disk_patch(d, 0, d->sound, d->bytes);
	return code;
}

static void a_large_record_is_verified_when_it_is_read_and_not_when_it_is_passed(void **state)
{
	static const uint8_t value[100000] = "a list of files";
	struct disk *d = *state;

	kv_state_put(d->f.kv, (const uint8_t *)"~large", 6, value, sizeof value);
	disk_close(d);
	assert_int_equal(read_again_after_flip(d, "~large", "~large"), DAMAGE_EXIT);
	assert_int_equal(read_again_after_flip(d, "~large", "~later"), DAMAGE_EXIT);
	assert_int_equal(read_again_after_flip(d, "a list of files", "~large"), DAMAGE_EXIT);
	assert_int_equal(read_again_after_flip(d, "a list of files", "~later"), 0);
}

static _Noreturn void convert_until_killed(struct disk *d, int ready_fd)
{
	if (uv_loop_init(&d->f.loop) != 0 || disk_try_open(d) != 0)
		_exit(1);
	kv_set_format(d->f.kv, KV_FORMAT_3);
	close(ready_fd);
	(void)kv_submit(d->f.kv, true);
	for (;;)
		pause();
}

static void an_interrupted_conversion_loses_nothing(void **state)
{
	struct disk *d = *state;

	disk_write(d, 300);
	disk_close(d);
	for (unsigned delay_us = 1; delay_us < 20000; delay_us *= 2) {
		int ends[2];
		char unused;

		assert_int_equal(pipe(ends), 0);
		const pid_t child = fork();

		if (child == 0)
			convert_until_killed(d, ends[1]);
		close(ends[1]);
		assert_int_equal(read(ends[0], &unused, 1), 0);
		close(ends[0]);
		usleep(delay_us);
		assert_int_equal(kill(child, SIGKILL), 0);
		assert_int_equal(wait_for_exit(child), -1);
		assert_false(disk_is_refused(d));
		disk_patch(d, 0, d->sound, d->bytes);
	}
}

static const uint64_t rescued_unit = 7;

static void disk_set_rescue(struct disk *d, bool is_healing)
{
	const struct kv_record record = {
		(const uint8_t *)"unit", (const uint8_t *)&rescued_unit, 4, sizeof rescued_unit};
	struct kv_records records = {0};

	assert_int_equal(kv_records_put(&records, &record), 0);
	kv_set_rescue(d->f.kv, &records, is_healing);
	kv_records_fini(&records);
}

/* Replaces the database. Returns true if the old one has become the file with this suffix. */
static bool disk_rescue_keeps(struct disk *d, bool is_healing, const char *suffix)
{
	char path[128], *kept;
	size_t bytes;

	disk_set_rescue(d, is_healing);
	disk_close(d);
	d->config.rescues = true;
	assert_int_equal(disk_try_open(d), 0);
	d->history = (struct history){.unit = rescued_unit};
	snprintf(path, sizeof path, "%s%s", d->path, suffix);
	assert_int_equal(file_read(path, SIZE_MAX / 2, &kept, &bytes), 0);
	const bool is_kept = bytes == d->bytes && memcmp(kept, d->sound, bytes) == 0;

	free(kept);
	return is_kept;
}

static void the_kept_file_stays_until_the_healing_has_ended(void **state)
{
	struct disk *d = *state;

	for (unsigned healing = 0; healing < 2; healing++) {
		assert_true(disk_rescue_keeps(d, false, KV_DAMAGED_SUFFIX));
		assert_false(disk_rescue_keeps(d, true, KV_DAMAGED_SUFFIX));
		disk_write(d, 40);
		assert_true(disk_rescue_keeps(d, true, KV_DAMAGED_SUFFIX ".2"));
		assert_false(disk_rescue_keeps(d, true, KV_DAMAGED_SUFFIX ".2"));
		disk_write(d, 5);
	}
	disk_close(d);
}

static void a_file_of_another_lmdb_is_not_damage(void **state)
{
	struct disk *d = *state;
	const uint32_t version = 2;

	disk_close(d);
	disk_patch(d, 20, &version, sizeof version);
	assert_int_equal(disk_try_open(d), -EBADMSG);
	disk_patch(d, PAGE_BYTES + 20, &version, sizeof version);
	assert_int_equal(disk_try_open(d), -EPROTONOSUPPORT);
	/* LMDB 1.0 has a transaction id after the number of each page. */
	for (size_t page = 0; page <= PAGE_BYTES; page += PAGE_BYTES) {
		disk_patch(d, page + 8, &(uint64_t){0}, 8);
		disk_patch(d, page + 16, d->sound + page + 8, 12);
		disk_patch(d, page + 28, &version, sizeof version);
	}
	assert_int_equal(disk_try_open(d), -EPROTONOSUPPORT);
}

static void an_interrupted_rescue_is_repeated_and_keeps_the_damaged_file(void **state)
{
	struct disk *d = *state;
	char kept[128];
	struct stat file;

	disk_set_rescue(d, false);
	disk_close(d);
	snprintf(kept, sizeof kept, "%s" KV_DAMAGED_SUFFIX, d->path);
	assert_int_equal(rename(d->path, kept), 0);
	assert_true(disk_is_refused(d));
	d->config.rescues = true;
	d->history = (struct history){.unit = rescued_unit};
	assert_false(disk_is_refused(d));
	assert_int_equal(stat(kept, &file), 0);
	assert_int_equal(file.st_size, d->bytes);
}

static void without_a_rescue_file_nothing_is_set_aside(void **state)
{
	struct disk *d = *state;

	disk_close(d);
	d->config.rescues = true;
	assert_int_equal(disk_try_open(d), -ENOENT);
	d->config.rescues = false;
	assert_false(disk_is_refused(d));
}

#define DISK_TEST(name) cmocka_unit_test_setup_teardown(name, disk_make, disk_remove)

int main(void)
{
	const struct CMUnitTest tests[] = {
		DISK_TEST(a_flipped_bit_is_refused_or_changes_nothing),
		DISK_TEST(a_flipped_transaction_id_does_not_undo_a_commit),
		DISK_TEST(an_older_value_with_its_checksum_is_refused),
		DISK_TEST(damage_in_an_open_file_never_reads_as_absent),
		DISK_TEST(a_large_record_is_verified_when_it_is_read_and_not_when_it_is_passed),
		cmocka_unit_test_setup_teardown(
			an_interrupted_conversion_loses_nothing, disk_make_old, disk_remove),
		DISK_TEST(an_interrupted_rescue_is_repeated_and_keeps_the_damaged_file),
		DISK_TEST(the_kept_file_stays_until_the_healing_has_ended),
		DISK_TEST(a_file_of_another_lmdb_is_not_damage),
		DISK_TEST(without_a_rescue_file_nothing_is_set_aside),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
