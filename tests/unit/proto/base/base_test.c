/* Arrays, string buffers, hashes, files and sockets of the base library. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/sha256.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

static void an_array_moves_only_when_it_doubles(void **state)
{
	size_t *items = mem_alloc(sizeof *items), count = 0, moves = 0;
	(void)state;

	for (size_t i = 0; i < 100000; i++) {
		uintptr_t before = (uintptr_t)items;

		ARRAY_PUSH(items, count, i);
		moves += (uintptr_t)items != before;
	}
	assert_in_range(moves, 0, 20);
	for (size_t i = 0; i < count; i++)
		assert_int_equal(items[i], i);
	free(items);
}

static void a_search_finds_the_first_equal_value_within_the_count(void **state)
{
	const uint64_t numbers[] = {UINT64_C(1) << 32, 7, 9};
	const struct {
		uint8_t before;
		uint16_t id;
	} items[] = {{2, 1}, {1, 2}, {0, 2}};
	(void)state;

	assert_true(ARRAY_HAS(numbers, 3, 9));
	assert_false(ARRAY_HAS(numbers, 2, 9));
	assert_false(ARRAY_HAS(numbers, 3, 0));
	assert_ptr_equal(ARRAY_FIND_BY(items, 3, id, 2), &items[1]);
	assert_null(ARRAY_FIND_BY(items, 3, id, 0));
	assert_null(ARRAY_FIND_BY(items, 0, id, 1));
}

static void insertion_and_removal_keep_the_order(void **state)
{
	int *items = NULL;
	unsigned count = 0;
	(void)state;

	*ARRAY_APPEND(items, count) = 1;
	ARRAY_PUSH(items, count, 2);
	ARRAY_PUSH(items, count, 3);
	ARRAY_INSERT(items, count, 1);
	assert_int_equal(count, 4);
	assert_memory_equal(items, ((int[]){1, 0, 2, 3}), 4 * sizeof *items);
	ARRAY_REMOVE(items, count, 0);
	ARRAY_REMOVE(items, count, count - 1);
	assert_int_equal(*ARRAY_APPEND(items, count), 0);
	assert_int_equal(count, 3);
	assert_memory_equal(items, ((int[]){0, 2, 0}), 3 * sizeof *items);
	free(items);
}

static void a_fixed_buffer_truncates_as_snprintf_does(void **state)
{
	static const char whole[] = "ab, 12, c!";
	(void)state;

	for (size_t capacity = 1; capacity <= sizeof whole + 1; capacity++) {
		char *buffer = mem_alloc(capacity);
		struct strbuf buf = strbuf_over(buffer, capacity);

		strbuf_item(&buf, ", ", "ab");
		strbuf_item(&buf, ", ", "%d", 12);
		strbuf_add(&buf, ", c");
		strbuf_add_char(&buf, '!');
		assert_int_equal(buf.overflowed, capacity < sizeof whole);
		assert_int_equal(buf.bytes, (buf.overflowed ? capacity : sizeof whole) - 1);
		assert_int_equal(strlen(buffer), buf.bytes);
		assert_memory_equal(buffer, whole, buf.bytes);
		assert_int_equal(strbuf_resume(buffer, capacity).bytes, buf.bytes);
		free(buffer);
	}
}

static void a_heap_buffer_grows(void **state)
{
	struct strbuf buf = {0};
	char *text = strbuf_take(&buf);
	(void)state;

	assert_string_equal(text, "");
	free(text);
	for (unsigned i = 0; i < 10000; i++)
		strbuf_printf(&buf, "%04u", i);
	assert_false(buf.overflowed);
	text = strbuf_take(&buf);
	assert_int_equal(strlen(text), 40000);
	assert_string_equal(text + 39992, "99989999");
	assert_int_equal(buf.bytes, 0);
	free(text);
}

/* The published test vectors of FNV-1a and of FIPS 180. */
static void hashes_have_their_standard_values(void **state)
{
	uint8_t digest[SHA256_BYTES], in_parts[SHA256_BYTES];
	struct sha256 *hash = sha256_new();
	char hex[2 * SHA256_BYTES + 1];
	(void)state;

	assert_int_equal(hash_string("foobar"), 0xbf9cf968);
	assert_int_equal(
		hash_fnv64(hash_fnv64(HASH_FNV64_START, "foo", 3), "bar", 3), 0x85944171f73967e8);
	sha256_of("abc", 3, digest);
	assert_string_equal(text_hex_format(digest, sizeof digest, hex, sizeof hex),
		"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
	sha256_update(hash, "a", 1);
	sha256_update(hash, NULL, 0);
	sha256_update(hash, "bc", 2);
	sha256_finish(hash, in_parts);
	assert_memory_equal(digest, in_parts, sizeof digest);
}

static void a_file_is_replaced_and_read_within_its_limit(void **state)
{
	char root[] = "/tmp/pxe-base-XXXXXX", error[200], part[4], *data = NULL;
	struct stat status;
	size_t bytes = 0;
	(void)state;

	assert_non_null(mkdtemp(root));
	char *parent = mem_printf("%s/a", root), *directory = mem_printf("%s/a//b/", root);
	char *path = mem_printf("%sfile", directory);

	assert_int_equal(file_replace_text(path, 0600, "x", error, sizeof error), -ENOENT);
	assert_non_null(strstr(error, path));
	assert_int_equal(file_make_directories(directory, 0700, 0700), 0);
	assert_int_equal(file_make_directories(directory, 0700, 0700), 0);
	assert_int_equal(file_replace_text(path, 0600, "the old text", error, sizeof error), 0);
	assert_int_equal(file_replace(path, 0666, "ab\0cd", 5, error, sizeof error), 0);
	assert_int_equal(stat(path, &status), 0);
	assert_int_equal(status.st_mode & 0777, 0666);
	assert_int_equal(file_read(path, 4, &data, &bytes), -EFBIG);
	assert_int_equal(file_read_text(path, 5, &data, error, sizeof error), -EINVAL);
	assert_int_equal(file_read(directory, 5, &data, &bytes), -EISDIR);
	assert_int_equal(file_read(path, 5, &data, &bytes), 0);
	assert_int_equal(bytes, 5);
	assert_memory_equal(data, "ab\0cd", 6);

	int fd = open(path, O_RDONLY | O_CLOEXEC);
	assert_int_equal(file_read_at(fd, 3, part, 2), 0);
	assert_memory_equal(part, "cd", 2);
	assert_int_equal(file_read_at(fd, 3, part, 3), -EIO);
	assert_int_equal(file_write_all(fd, "x", 1), -EBADF);
	close(fd);
	assert_int_equal(unlink(path) | rmdir(directory) | rmdir(parent) | rmdir(root), 0);
	free(data);
	free(path);
	free(directory);
	free(parent);
}

static void a_port_is_shared_only_on_request(void **state)
{
	uint16_t udp = 0, tcp = 0;
	int first = net_bind_udp(INADDR_LOOPBACK, &udp, NET_PACKET_INFO);
	int listener = net_listen_tcp(INADDR_LOOPBACK, &tcp, NET_REUSE_PORT | NET_NO_DELAY, 1);
	int second = net_listen_tcp(INADDR_LOOPBACK, &tcp, NET_REUSE_PORT, 1);
	(void)state;

	assert_true(first >= 0 && listener >= 0 && second >= 0 && udp != 0 && tcp != 0);
	assert_int_equal(net_bind_udp(INADDR_LOOPBACK, &udp, 0), -EADDRINUSE);
	assert_int_equal(net_listen_tcp(INADDR_LOOPBACK, &tcp, 0, 1), -EADDRINUSE);
	close(first);
	close(listener);
	close(second);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_array_moves_only_when_it_doubles),
		cmocka_unit_test(a_search_finds_the_first_equal_value_within_the_count),
		cmocka_unit_test(insertion_and_removal_keep_the_order),
		cmocka_unit_test(a_fixed_buffer_truncates_as_snprintf_does),
		cmocka_unit_test(a_heap_buffer_grows),
		cmocka_unit_test(hashes_have_their_standard_values),
		cmocka_unit_test(a_file_is_replaced_and_read_within_its_limit),
		cmocka_unit_test(a_port_is_shared_only_on_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
