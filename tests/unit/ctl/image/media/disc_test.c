/* Disc images that genisoimage made and the test then changed: UDF structures that genisoimage does not
 * write, and seeded damage to the metadata. */
#include "ctl/image/media/temp_tree.h"
#include "ctl/image/transfer/image_archive.h"
#include "proto/base/little_endian.h"

#include <fcntl.h>
#include <setjmp.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define BLOCK               ((size_t)2048)
#define MUTATIONS           500
#define TAG_FILE_IDENTIFIER 257
#define TAG_FILE_ENTRY      261

/* Each file consists of one letter, and has a size of its own. */
static const struct {
	const char *path;
	char letter;
	size_t bytes;
} files[] = {{"top", 't', 5000}, {"dir/inner", 'i', 300}, {"dir/sub/deep", 'd', 2048}};
#define FILE_COUNT (sizeof files / sizeof files[0])

struct rig {
	struct ctl ctl;
	struct temp_tree tree;
	char image[300], out[300];
	char *text;
	size_t text_bytes, bytes, last_text;
	uint8_t *data; /* the image's file, mapped */
	unsigned runs;
};

static void make_files(const char *top)
{
	static const char *const directories[] = {"", "dir", "dir/sub"};
	char path[400];

	for (size_t i = 0; i < sizeof directories / sizeof directories[0]; i++) {
		snprintf(path, sizeof path, "%s/%s", top, directories[i]);
		assert_int_equal(mkdir(path, 0700), 0);
	}
	for (size_t i = 0; i < FILE_COUNT; i++) {
		snprintf(path, sizeof path, "%s/%s", top, files[i].path);
		FILE *file = fopen(path, "w");
		assert_non_null(file);
		for (size_t k = 0; k < files[i].bytes; k++)
			fputc(files[i].letter, file);
		fclose(file);
	}
}

static void begin(struct rig *rig, const char *option)
{
	char top[300], words[][16] = {"genisoimage", "-quiet", "-no-pad", "", "-o"};
	char *argv[] = {words[0], words[1], words[2], words[3], words[4], rig->image, top, NULL};
	struct stat st;
	int status, fd;
	pid_t pid;

	if (access("/usr/bin/genisoimage", X_OK) != 0)
		skip();
	memset(rig, 0, sizeof *rig);
	rig->ctl.err = rig->ctl.out = open_memstream(&rig->text, &rig->text_bytes);
	assert_int_equal(temp_tree_open(&rig->ctl, &rig->tree), CTL_OK);
	snprintf(top, sizeof top, "%s/top", rig->tree.path);
	snprintf(rig->image, sizeof rig->image, "%s/a.iso", rig->tree.path);
	snprintf(words[3], sizeof words[3], "%s", option);
	make_files(top);
	assert_int_equal(posix_spawnp(&pid, argv[0], NULL, NULL, argv, environ), 0);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	fd = open(rig->image, O_RDWR);
	assert_int_equal(fstat(fd, &st), 0);
	rig->bytes = (size_t)st.st_size;
	rig->data = mmap(NULL, rig->bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	assert_true(rig->data != MAP_FAILED);
	close(fd);
}

/* Without the ISO 9660 descriptors, the recognition sequence of UDF begins at block 16. */
static void begin_udf_only(struct rig *rig)
{
	begin(rig, "-udf");
	assert_memory_equal(rig->data + 18 * BLOCK + 1, "BEA01", 5);
	memmove(rig->data + 16 * BLOCK, rig->data + 18 * BLOCK, 3 * BLOCK);
	memset(rig->data + 19 * BLOCK, 0, 2 * BLOCK);
}

static void end(struct rig *rig)
{
	fclose(rig->ctl.err);
	free(rig->text);
	munmap(rig->data, rig->bytes);
	temp_tree_close(&rig->tree);
}

static int unpack(struct rig *rig)
{
	int result;

	snprintf(rig->out, sizeof rig->out, "%s/out%u", rig->tree.path, rig->runs++);
	assert_int_equal(mkdir(rig->out, 0700), 0);
	rig->last_text = rig->text_bytes;
	result = image_archive_unpack(&rig->ctl, rig->image, rig->out, 1 << 20);
	fflush(rig->ctl.err);
	return result;
}

static void assert_refused(struct rig *rig, const char *reason)
{
	assert_int_equal(unpack(rig), CTL_USAGE);
	assert_non_null(strstr(rig->text + rig->last_text, reason));
}

static void assert_holds(const struct rig *rig, const char *path, size_t file)
{
	char name[400], data[8192], expected[sizeof data];
	int fd;

	snprintf(name, sizeof name, "%s/%s", rig->out, path);
	fd = open(name, O_RDONLY);
	assert_true(fd >= 0);
	assert_int_equal(read(fd, data, sizeof data), files[file].bytes);
	close(fd);
	memset(expected, files[file].letter, sizeof expected);
	assert_memory_equal(data, expected, files[file].bytes);
}

/* ---- UDF descriptors */

static void put(uint8_t *at, uint64_t value, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		at[i] = (uint8_t)(value >> (8 * i));
}

/* Give a changed descriptor a valid CRC and tag checksum. */
static void seal(uint8_t *tag)
{
	size_t bytes = little_endian_16(tag + 10) % (BLOCK - 15);
	unsigned crc = 0, sum = 0;

	for (size_t i = 0; i < bytes; i++) {
		unsigned x = (crc >> 8 ^ tag[16 + i]) & 0xff;
		x ^= x >> 4;
		crc = (crc << 8 ^ x << 12 ^ x << 5 ^ x) & 0xffff;
	}
	put(tag + 8, crc, 2);
	tag[4] = 0;
	for (size_t i = 0; i < 16; i++)
		sum += tag[i];
	tag[4] = (uint8_t)sum;
}

static uint8_t *entry_of(const struct rig *rig, size_t file)
{
	for (uint8_t *at = rig->data; at < rig->data + rig->bytes; at += BLOCK)
		if (little_endian_16(at) == TAG_FILE_ENTRY && at[27] == 5 &&
			little_endian_64(at + 56) == files[file].bytes)
			return at;
	abort();
}

static uint8_t *identifier_of(const struct rig *rig, const char *name)
{
	for (uint8_t *at = rig->data; at < rig->data + rig->bytes - BLOCK; at += 4)
		if (little_endian_16(at) == TAG_FILE_IDENTIFIER && at[19] == strlen(name) + 1 &&
			memcmp(at + 39, name, strlen(name)) == 0)
			return at;
	abort();
}

/* Make a file entry hold its own content. */
static void embed(uint8_t *entry, uint8_t type, const void *data, size_t bytes)
{
	entry[27] = type;
	entry[34] |= 3;
	put(entry + 56, bytes, 8);
	put(entry + 172, bytes, 4);
	memcpy(entry + 176, data, bytes);
	put(entry + 10, 160 + bytes, 2);
	seal(entry);
}

/* ---- tests */

static void test_udf_without_iso_9660_is_read_unless_it_is_truncated(void **state)
{
	struct rig rig;

	(void)state;
	begin_udf_only(&rig);
	assert_int_equal(unpack(&rig), CTL_OK);
	for (size_t i = 0; i < FILE_COUNT; i++)
		assert_holds(&rig, files[i].path, i);
	assert_int_equal(truncate(rig.image, (off_t)(rig.bytes - 2 * BLOCK)), 0);
	assert_refused(&rig, "shorter than its UDF partition");
	end(&rig);
}

static void test_udf_links_and_embedded_files_are_read(void **state)
{
	static const char absolute[] = "\2\0\0\0\5\4\0\0\10dir\5\13\0\0\20\0i\0n\0n\0e\0r";
	char letters[300];
	struct rig rig;

	(void)state;
	begin_udf_only(&rig);
	memset(letters, 'i', sizeof letters);
	embed(entry_of(&rig, 1), 5, letters, sizeof letters);
	embed(entry_of(&rig, 2), 12, absolute, sizeof absolute - 1);
	assert_int_equal(unpack(&rig), CTL_OK);
	assert_holds(&rig, "dir/inner", 1);
	assert_holds(&rig, "dir/sub/deep", 1);
	end(&rig);
}

static void test_a_udf_file_that_is_longer_than_its_extents_is_refused(void **state)
{
	struct rig rig;
	uint8_t *entry;

	(void)state;
	begin_udf_only(&rig);
	entry = entry_of(&rig, 0);
	put(entry + 56, 9000, 8);
	seal(entry);
	assert_refused(&rig, "(entry 'top')");
	end(&rig);
}

static void test_udf_names_follow_the_rules_of_other_archives(void **state)
{
	static const char *const names[] = {"../", "a/b", "a\\b", "a\nb", "dir"};
	struct rig rig;
	uint8_t *identifier;

	(void)state;
	begin_udf_only(&rig);
	identifier = identifier_of(&rig, "top");
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		memcpy(identifier + 39, names[i], 3);
		seal(identifier);
		assert_refused(&rig, "entry '");
	}
	end(&rig);
}

static void test_a_udf_directory_that_contains_itself_is_refused(void **state)
{
	struct rig rig;
	uint8_t *sub;

	(void)state;
	begin_udf_only(&rig);
	sub = identifier_of(&rig, "sub");
	memcpy(sub + 20, identifier_of(&rig, "dir") + 20, 16);
	seal(sub);
	assert_refused(&rig, "contains itself");
	end(&rig);
}

static void test_an_endless_chain_of_udf_extents_is_refused(void **state)
{
	struct rig rig;
	uint8_t *entry, *next;

	(void)state;
	begin_udf_only(&rig);
	entry = entry_of(&rig, 0);
	/* The file's first block becomes an allocation extent descriptor that continues in itself. */
	next = entry + (little_endian_32(entry + 180) - little_endian_32(entry + 12)) * BLOCK;
	put(entry + 176, UINT32_C(3) << 30 | BLOCK, 4);
	seal(entry);
	memset(next, 0, BLOCK);
	put(next, 258, 2);
	put(next + 10, 16, 2);
	put(next + 20, 8, 4);
	memcpy(next + 24, entry + 176, 8);
	seal(next);
	assert_refused(&rig, "(entry 'top')");
	end(&rig);
}

static uint32_t next_random(uint64_t *seed)
{
	*seed = *seed * 6364136223846793005u + 1442695040888963407u;
	return (uint32_t)(*seed >> 33);
}

/* Change one byte of metadata: one that is not zero, or one of the next three. */
static size_t mutate(struct rig *rig, uint64_t *seed)
{
	for (;;) {
		size_t at = next_random(seed) % (rig->bytes - BLOCK);
		const uint8_t *block = rig->data + at / BLOCK * BLOCK;
		bool is_content = block[0] != 0 && memcmp(block, block + 1, 16) == 0;
		if (rig->data[at] == 0 || is_content || at % BLOCK > 600)
			continue;
		at += next_random(seed) % 4;
		rig->data[at] ^= (uint8_t)(1 + next_random(seed) % 255);
		return at;
	}
}

/* With is_whole, an image that is accepted must have all its files. Returns how many were refused. */
static unsigned run_mutations(struct rig *rig, bool is_sealed, bool is_whole)
{
	uint8_t *original = malloc(rig->bytes);
	uint64_t seed = 1;
	unsigned refused = 0;

	memcpy(original, rig->data, rig->bytes);
	for (unsigned i = 0; i < MUTATIONS; i++) {
		size_t start = mutate(rig, &seed) / BLOCK * BLOCK;
		uint8_t *block = rig->data + start;
		/* A directory has several descriptors in its block. */
		for (size_t at = 4; is_sealed && at < 200; at += 4)
			if (little_endian_16(block + at) == TAG_FILE_IDENTIFIER)
				seal(block + at);
		if (is_sealed)
			seal(block);
		if (unpack(rig) != CTL_OK)
			refused++;
		else if (is_whole)
			for (size_t k = 0; k < FILE_COUNT; k++)
				assert_holds(rig, files[k].path, k);
		memcpy(block, original + start, BLOCK);
	}
	free(original);
	return refused;
}

static void test_damaged_udf_metadata_is_refused_or_has_no_effect(void **state)
{
	struct rig rig;

	(void)state;
	begin_udf_only(&rig);
	assert_in_range(run_mutations(&rig, false, true), MUTATIONS / 10, MUTATIONS - 1);
	end(&rig);
}

/* The sanitizers are the judges of these two. */
static void test_wrong_udf_metadata_with_valid_checksums_is_survived(void **state)
{
	struct rig rig;

	(void)state;
	begin_udf_only(&rig);
	assert_in_range(run_mutations(&rig, true, false), MUTATIONS / 50, MUTATIONS - 1);
	end(&rig);
}

static void test_damaged_iso_9660_metadata_is_survived(void **state)
{
	static const char *const options[] = {"-R", "-J"};
	struct rig rig;

	(void)state;
	for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
		begin(&rig, options[i]);
		assert_in_range(run_mutations(&rig, false, false), MUTATIONS / 50, MUTATIONS - 1);
		end(&rig);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_udf_without_iso_9660_is_read_unless_it_is_truncated),
		cmocka_unit_test(test_udf_links_and_embedded_files_are_read),
		cmocka_unit_test(test_a_udf_file_that_is_longer_than_its_extents_is_refused),
		cmocka_unit_test(test_udf_names_follow_the_rules_of_other_archives),
		cmocka_unit_test(test_a_udf_directory_that_contains_itself_is_refused),
		cmocka_unit_test(test_an_endless_chain_of_udf_extents_is_refused),
		cmocka_unit_test(test_damaged_udf_metadata_is_refused_or_has_no_effect),
		cmocka_unit_test(test_wrong_udf_metadata_with_valid_checksums_is_survived),
		cmocka_unit_test(test_damaged_iso_9660_metadata_is_survived),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
