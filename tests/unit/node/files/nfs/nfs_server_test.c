/* The NFS server as clients see it, over loopback, from real state and real files. */
#include "node/files/nfs/nfs_server.h"
#include "tests/unit/node/files/content/content_fixture.h"
#include "tests/unit/node/files/nfs/nfs_kit.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <cmocka.h>

#define FILE_BYTES   3000001u
#define PORTMAP_PORT 11111
#define TICKS_AGAIN  31 /* until a port that was taken is tried again */

struct site {
	struct fixture *f;
	struct nfs_server *server;
	uint32_t address; /* 127.x.x.x of this process: the ports are free there */
	uint8_t *bytes;
	uint8_t sha256[32], digest[32], hidden[32], absent[32];
	uint8_t handle[24];
};

static struct sockaddr_in address_of(const struct site *s, uint16_t port)
{
	return (struct sockaddr_in){.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(s->address)};
}

static void serve(struct site *s, size_t places)
{
	const struct nfs_server_config config = {.content = s->f->content,
		.address = s->address,
		.portmap_port = PORTMAP_PORT,
		.places = places};
	assert_int_equal(nfs_server_open(&config, &s->server), 0);
	nfs_server_tick(s->server, true);
}

static int setup(void **state)
{
	static const uint8_t nowhere[32] = {9};
	struct site *s = calloc(1, sizeof *s);
	s->f = fixture_open(1);
	s->address = 0x7f000000u | ((uint32_t)getpid() & 0x3fffffu) << 2 | 2;
	s->bytes = malloc(FILE_BYTES);
	for (size_t i = 0; i < FILE_BYTES; i++)
		s->bytes[i] = (uint8_t)(i * 2654435761u >> 13);
	fixture_blob(s->f->blobs, s->bytes, FILE_BYTES, s->sha256);
	fixture_version(s->f, "img", 0x11, "live/root", s->sha256, FILE_BYTES, true, 1, s->digest);
	fixture_version(s->f, "img", 0x22, "root", s->sha256, FILE_BYTES, false, 1, s->hidden);
	fixture_version(s->f, "far", 0x33, "root", nowhere, 5000, true, 2, s->absent);
	fixture_image(s->f, "img", s->digest);
	fixture_image(s->f, "far", s->absent);
	fixture_sync(s->f);
	serve(s, 0);
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct site *s = *state;
	nfs_server_close(s->server);
	fixture_close(s->f);
	free(s->bytes);
	free(s);
	return 0;
}

/* ---- a client */

static int dial(const struct site *s)
{
	const struct sockaddr_in address = address_of(s, NFS_PORT);
	const struct timeval patience = {.tv_sec = 20};
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
	assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
	return fd;
}

static void send_call(int fd, const struct nfs_kit_call *call)
{
	uint8_t record[NFS_CALL_MAX + 4];
	nfs_rpc_mark((uint32_t)call->out.size, record);
	memcpy(record + 4, call->data, call->out.size);
	assert_int_equal(send(fd, record, call->out.size + 4, MSG_NOSIGNAL), call->out.size + 4);
}

/* The results of the next answer, to be freed; *ret_bytes of them. */
static uint8_t *receive(int fd, size_t *ret_bytes)
{
	uint8_t head[28];
	assert_int_equal(recv(fd, head, sizeof head, MSG_WAITALL), sizeof head);
	size_t bytes = ((size_t)(head[0] & 0x7f) << 24 | (size_t)head[1] << 16 |
			       (size_t)head[2] << 8 | head[3]) -
		       24;
	uint8_t *results = malloc(bytes + 1);
	assert_int_equal(head[27], NFS_RPC_SUCCESS);
	assert_int_equal(recv(fd, results, bytes, MSG_WAITALL), bytes);
	*ret_bytes = bytes;
	return results;
}

static uint32_t word(const uint8_t *data)
{
	return (uint32_t)data[0] << 24 | (uint32_t)data[1] << 16 | (uint32_t)data[2] << 8 | data[3];
}

/* The status; on NFS_OK the handle is in ret_handle. */
static uint32_t mount(int fd, const char *path, uint8_t ret_handle[24])
{
	struct nfs_kit_call call;
	size_t bytes;
	nfs_kit_begin(&call, NFS_MOUNT_PROGRAM, 3, 1);
	nfs_kit_text(&call, path);
	send_call(fd, &call);
	uint8_t *results = receive(fd, &bytes);
	uint32_t status = word(results);
	if (status == NFS_OK)
		memcpy(ret_handle, results + 8, 24);
	free(results);
	return status;
}

static void ask_read(int fd, uint8_t tag, uint32_t node, uint64_t offset, uint32_t count)
{
	struct nfs_kit_call call;
	nfs_kit_begin(&call, NFS_PROGRAM, 3, NFS_KIT_READ);
	nfs_kit_handle(&call, tag, node);
	cursor_put_u64(&call.out, offset);
	cursor_put_u32(&call.out, count);
	send_call(fd, &call);
}

/* Returns the status; what was read is compared with the file. */
static uint32_t expect_read(int fd, const struct site *s, uint64_t offset, uint32_t count)
{
	size_t bytes;
	uint8_t *results = receive(fd, &bytes);
	uint32_t status = word(results);
	if (status == NFS_OK) {
		assert_int_equal(word(results + 92), count);
		assert_int_equal(bytes, 104 + ((count + 3) & ~3u));
		assert_memory_equal(results + 104, s->bytes + offset, count);
	}
	free(results);
	return status;
}

static bool is_ended(int fd)
{
	uint8_t byte;
	ssize_t got = recv(fd, &byte, 1, 0);
	return got == 0 || (got < 0 && errno != EAGAIN);
}

/* ---- what it shows */

static void an_image_is_mounted_and_read(void **state)
{
	struct site *s = *state;
	struct nfs_server_stats stats;
	uint8_t handle[24];
	int fd = dial(s);
	assert_int_equal(mount(fd, "/img", handle), NFS_OK);
	assert_memory_equal(handle, "PXF1\x11\x11\x11\x11", 8);
	assert_int_equal(handle[23], 0);
	assert_int_equal(mount(fd, "/img/live", handle), NFS_OK);
	assert_int_equal(handle[23], 1);
	for (uint32_t at = 0; at < FILE_BYTES; at += 700001) {
		uint32_t count = FILE_BYTES - at < 700001 ? FILE_BYTES - at : 700001;
		ask_read(fd, 0x11, 2, at, count);
		assert_int_equal(expect_read(fd, s, at, count), NFS_OK);
	}
	nfs_server_get_stats(s->server, &stats);
	assert_int_equal(stats.bytes, FILE_BYTES);
	assert_int_equal(stats.requests, 2 + 5);
	assert_int_equal(stats.connections, 1);
	assert_int_equal(stats.errors, 0);
	close(fd);
}

static void versions_are_seen_as_by_http(void **state)
{
	struct site *s = *state;
	uint8_t handle[24];
	int fd = dial(s);
	assert_int_equal(mount(fd, "img@111111111111", handle), NFS_OK);
	assert_int_equal(mount(fd, "/img@222222222222", handle), NFS_NOENT); /* not published */
	assert_int_equal(mount(fd, "/img@11111111111", handle), NFS_NOENT);
	assert_int_equal(mount(fd, "/no", handle), NFS_NOENT);
	assert_int_equal(mount(fd, "/", handle), NFS_NOENT);
	assert_int_equal(mount(fd, "/img/../far", handle), NFS_NOENT);
	ask_read(fd, 0x22, 1, 0, 10);
	assert_int_equal(expect_read(fd, s, 0, 10), NFS_STALE);
	close(fd);
}

static void a_version_that_is_removed_is_stale(void **state)
{
	struct site *s = *state;
	uint8_t key[RECORD_KEY_MAX];
	int fd = dial(s);
	ask_read(fd, 0x11, 2, 5, 10);
	assert_int_equal(expect_read(fd, s, 5, 10), NFS_OK);
	kv_state_remove(s->f->kv, key, record_key_version("img", s->digest, key));
	fixture_sync(s->f);
	ask_read(fd, 0x11, 2, 5, 10);
	assert_int_equal(expect_read(fd, s, 5, 10), NFS_STALE);
	close(fd);
}

static void a_file_that_is_not_here_yet_is_to_be_asked_for_again(void **state)
{
	struct site *s = *state;
	int fd = dial(s);
	ask_read(fd, 0x33, 1, 0, 10);
	assert_int_equal(expect_read(fd, s, 0, 10), NFS_JUKEBOX);
	close(fd);
}

/* ---- connections */

static void who_asks_for_much_before_it_reads_gets_all_in_order(void **state)
{
	enum { CALLS = 60 };
	struct site *s = *state;
	int fd = dial(s);
	for (uint32_t i = 0; i < CALLS; i++)
		ask_read(fd, 0x11, 2, i * 1000, NFS_READ_MAX);
	for (uint32_t i = 0; i < CALLS; i++)
		assert_int_equal(expect_read(fd, s, i * 1000, NFS_READ_MAX), NFS_OK);
	close(fd);
}

static void an_address_that_left_ends_its_connections_alone(void **state)
{
	struct site *s = *state;
	struct tcp_connection list[4];
	int fd = dial(s);
	ask_read(fd, 0x11, 2, 0, 10);
	assert_int_equal(expect_read(fd, s, 0, 10), NFS_OK);
	uint64_t changes = nfs_server_connection_changes(s->server);
	assert_int_equal(nfs_server_get_connections(s->server, list, 4), 1);
	assert_int_equal(list[0].local_ip, s->address);
	assert_int_equal(list[0].local_port, NFS_PORT);
	nfs_server_leave(s->server, s->address + 1);
	ask_read(fd, 0x11, 2, 0, 10);
	assert_int_equal(expect_read(fd, s, 0, 10), NFS_OK);
	nfs_server_leave(s->server, s->address);
	errno = 0;
	assert_true(is_ended(fd));
	assert_int_equal(errno, ECONNRESET); /* no FIN, which would wait for an answer */
	while (nfs_server_get_connections(s->server, list, 4) > 0)
		usleep(1000);
	assert_true(nfs_server_connection_changes(s->server) > changes);
	close(fd);
}

/* As the kernel does for a daemon that was killed: a client that met a FIN would wait longer before
 * it found the next node. */
static void who_closes_resets_unless_the_client_was_first(void **state)
{
	struct site *s = *state;
	int fd[2] = {dial(s), dial(s)};
	for (unsigned i = 0; i < 2; i++) {
		ask_read(fd[i], 0x11, 2, 0, 10);
		assert_int_equal(expect_read(fd[i], s, 0, 10), NFS_OK);
	}
	ask_read(fd[0], 0x11, 2, 0, 10);
	assert_int_equal(shutdown(fd[0], SHUT_WR), 0);
	assert_int_equal(expect_read(fd[0], s, 0, 10), NFS_OK);
	errno = 0;
	assert_true(is_ended(fd[0]));
	assert_int_equal(errno, 0);
	nfs_server_close(s->server);
	s->server = NULL;
	assert_true(is_ended(fd[1]));
	assert_int_equal(errno, ECONNRESET);
	close(fd[0]);
	close(fd[1]);
}

static void bytes_that_are_no_call_end_the_connection(void **state)
{
	static const char *const wrong[] = {
		"GET / HTTP/1.1\r\n\r\n", "\x80\0\0\x08\0\0\0\0\0\0\0\1"};
	static const size_t bytes[] = {18, 12};
	struct site *s = *state;
	for (size_t i = 0; i < 2; i++) {
		int fd = dial(s);
		assert_int_equal(send(fd, wrong[i], bytes[i], MSG_NOSIGNAL), bytes[i]);
		assert_true(is_ended(fd));
		close(fd);
	}
}

static void when_places_are_taken_the_one_that_rests_longest_gives_way(void **state)
{
	struct site *s = *state;
	int fd[4];
	nfs_server_close(s->server);
	serve(s, 3);
	for (unsigned i = 0; i < 4; i++) {
		fd[i] = dial(s);
		ask_read(fd[i], 0x11, 2, 0, 10);
		assert_int_equal(expect_read(fd[i], s, 0, 10), NFS_OK);
		usleep(3000);
		if (i == 2) { /* the first one is busy again */
			ask_read(fd[0], 0x11, 2, 0, 10);
			assert_int_equal(expect_read(fd[0], s, 0, 10), NFS_OK);
		}
	}
	assert_true(is_ended(fd[1]));
	ask_read(fd[0], 0x11, 2, 0, 10);
	assert_int_equal(expect_read(fd[0], s, 0, 10), NFS_OK);
	for (unsigned i = 0; i < 4; i++)
		close(fd[i]);
}

/* ---- ports */

static void the_port_is_told_by_udp_and_tcp(void **state)
{
	struct site *s = *state;
	const struct sockaddr_in address = address_of(s, PORTMAP_PORT);
	struct nfs_kit_call call;
	size_t bytes;
	uint8_t answer[64];
	nfs_kit_begin(&call, NFS_PORTMAP, 2, 3);
	const uint32_t words[] = {NFS_PROGRAM, 3, IPPROTO_TCP, 0};
	for (size_t i = 0; i < 4; i++)
		cursor_put_u32(&call.out, words[i]);
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(send(fd, call.data, call.out.size, 0), call.out.size);
	assert_int_equal(recv(fd, answer, sizeof answer, 0), 28);
	assert_int_equal(word(answer + 24), NFS_PORT);
	close(fd);
	fd = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
	send_call(fd, &call);
	uint8_t *results = receive(fd, &bytes);
	assert_int_equal(bytes, 4);
	assert_int_equal(word(results), NFS_PORT);
	free(results);
	close(fd);
}

static bool is_open(const struct site *s)
{
	const struct sockaddr_in address = address_of(s, NFS_PORT);
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	bool open = connect(fd, (const struct sockaddr *)&address, sizeof address) == 0;
	close(fd);
	return open;
}

static void it_is_turned_off_and_on(void **state)
{
	struct site *s = *state;
	int fd = dial(s);
	ask_read(fd, 0x11, 2, 0, 10);
	assert_int_equal(expect_read(fd, s, 0, 10), NFS_OK);
	nfs_server_tick(s->server, false);
	assert_true(is_ended(fd));
	assert_false(is_open(s));
	nfs_server_tick(s->server, true);
	assert_true(is_open(s));
	close(fd);
}

static void a_port_that_another_program_has_is_taken_when_it_is_free(void **state)
{
	struct site *s = *state;
	const struct sockaddr_in address = address_of(s, NFS_PORT);
	nfs_server_close(s->server);
	int other = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	assert_int_equal(setsockopt(other, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
	assert_int_equal(bind(other, (const struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(listen(other, 1), 0);
	serve(s, 0);
	close(other);
	assert_false(is_open(s));
	for (unsigned i = 0; i < TICKS_AGAIN; i++)
		nfs_server_tick(s->server, true);
	assert_true(is_open(s));
}

#define ON_SITE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		ON_SITE(an_image_is_mounted_and_read),
		ON_SITE(versions_are_seen_as_by_http),
		ON_SITE(a_version_that_is_removed_is_stale),
		ON_SITE(a_file_that_is_not_here_yet_is_to_be_asked_for_again),
		ON_SITE(who_asks_for_much_before_it_reads_gets_all_in_order),
		ON_SITE(an_address_that_left_ends_its_connections_alone),
		ON_SITE(who_closes_resets_unless_the_client_was_first),
		ON_SITE(bytes_that_are_no_call_end_the_connection),
		ON_SITE(when_places_are_taken_the_one_that_rests_longest_gives_way),
		ON_SITE(the_port_is_told_by_udp_and_tcp),
		ON_SITE(it_is_turned_off_and_on),
		ON_SITE(a_port_that_another_program_has_is_taken_when_it_is_free),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
