/* tests/storm/readers.c: many machines that read a file by NFS, whatever happens to the node that
 * they read from.
 *
 *     pxe_readers --server IP --folder PATH --name FILE --copy FILE [--port PORT]
 *                 [--mount-port PORT] [--readers 300] [--least 1] [--most 64K] [--rest 100ms]
 *                 [--for 1h]
 *
 * Each asks for random ranges of `least` to `most` bytes, one after the other, and rests up to
 * `rest` in between. Every byte is compared with the copy. It treats its connection as Linux does:
 * when that ends, it opens a new one from the same port and asks again what was not answered. What
 * was sent is repeated by TCP alone. It comes back at once; who is refused then waits for 3 s, or
 * for 6 s if the connection had ended with a FIN instead of a reset.
 *
 * Says four times a second, as one JSON object a line: `reads` and `bytes` of all so far,
 * `connections` that were opened, `longest_s`, the longest wait for an answer that ended since the
 * last line, and `all_since_s`: each reader has asked for something after this moment (of
 * CLOCK_MONOTONIC) and got it. Ends with exit code 0 at SIGTERM or after `for`, with 1 at the first
 * wrong byte or error of the server.
 */
#include "node/files/nfs/nfs_answer.h"
#include "proto/base/text.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define READERS_MAX     4096
#define HANDLE_MAX      64u
#define ANSWER_HEAD_MAX 256u
#define BACKOFF_MS      3000
#define TELL_MS         250
#define TICK_MS         5
#define PROCEDURE_MNT   1
#define PROCEDURE_FIND  3
#define PROCEDURE_READ  6

struct handle {
	uint8_t data[HANDLE_MAX];
	uint32_t bytes;
};

struct reader {
	int fd; /* -1: there is no connection */
	uint16_t port;
	bool is_connected, is_asking;
	uint32_t xid;
	uint64_t offset;
	uint32_t count;
	uint64_t asked_ms;              /* for the first time */
	uint64_t due_ms;                /* to connect, or to ask for something new */
	uint64_t dialed_ms, backoff_ms; /* from then on, before it connects again */
	uint64_t since_ms;              /* when it asked for what it got last */
	uint8_t *answer;
	size_t answer_bytes;
};

struct readers {
	const char *folder, *name, *copy;
	struct sockaddr_in server, mount;
	uint64_t count, least, most, rest_ms, for_ms;
	const uint8_t *file;
	uint64_t file_bytes;
	struct handle handle;
	struct reader *reader;
	int epoll;
	uint64_t reads, bytes, connections, longest_ms;
};

static volatile sig_atomic_t is_told_to_end;

static void on_signal(int signal)
{
	(void)signal;
	is_told_to_end = 1;
}

static uint64_t clock_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static _Noreturn void fail(const char *what, uint64_t value)
{
	fprintf(stderr, "pxe_readers: %s (%" PRIu64 ")\n", what, value);
	exit(1);
}

/* ---- calls and answers */

struct call {
	uint8_t data[512];
	struct cursor_writer out;
};

static void begin_call(struct call *call, uint32_t xid, uint32_t program, uint32_t procedure)
{
	const uint32_t words[] = {xid, 0, 2, program, NFS_VERSION, procedure, 0, 0, 0, 0};

	cursor_writer_init(&call->out, call->data, sizeof call->data);
	cursor_put_fill(&call->out, 0, NFS_MARK_BYTES);
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		cursor_put_u32(&call->out, words[i]);
}

static bool send_call(int fd, struct call *call)
{
	nfs_rpc_mark((uint32_t)call->out.size - NFS_MARK_BYTES, call->data);
	return send(fd, call->data, call->out.size, MSG_NOSIGNAL) == (ssize_t)call->out.size;
}

/* Of the answer that begins there, with its mark; 0: not even that is here. */
static size_t answer_size(const uint8_t *data, size_t bytes)
{
	struct cursor_reader in;

	cursor_reader_init(&in, data, bytes);
	return bytes < NFS_MARK_BYTES ? 0 : (cursor_u32(&in) & 0x7fffffff) + NFS_MARK_BYTES;
}

/* Up to and with the status, which must be good. */
static void begin_answer(struct cursor_reader *in, const uint8_t *data, size_t bytes, uint32_t xid)
{
	cursor_reader_init(in, data, bytes);
	(void)cursor_u32(in);
	if (cursor_u32(in) != xid || cursor_u32(in) != 1 || cursor_u32(in) != 0)
		fail("this is no answer to the call", xid);
	(void)cursor_u32(in); /* who answers need not prove it */
	(void)cursor_bytes(in, cursor_u32(in));
	if (cursor_u32(in) != NFS_RPC_SUCCESS)
		fail("the call was not carried out", xid);
	uint32_t status = cursor_u32(in);
	if (status != NFS_OK)
		fail("the server answers with an error", status);
}

/* ---- the file's handle, asked for once */

static void ask_handle(const struct sockaddr_in *server, struct call *call, struct handle *ret)
{
	uint8_t answer[1024];
	size_t bytes = 0, size;
	struct cursor_reader in;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (connect(fd, (const struct sockaddr *)server, sizeof *server) != 0 ||
		!send_call(fd, call))
		fail("no connection to the server", ntohs(server->sin_port));
	while ((size = answer_size(answer, bytes)) == 0 || bytes < size) {
		ssize_t got = recv(fd, answer + bytes, sizeof answer - bytes, 0);
		if (got <= 0)
			fail("the server ends the connection", ntohs(server->sin_port));
		bytes += (size_t)got;
	}
	close(fd);
	begin_answer(&in, answer, bytes, 1);
	const uint8_t *data = nfs_rpc_opaque(&in, HANDLE_MAX, &ret->bytes);
	if (data == NULL)
		fail("there is no handle in the answer", bytes);
	memcpy(ret->data, data, ret->bytes);
}

static void find_file(struct readers *readers)
{
	struct call call;

	begin_call(&call, 1, NFS_MOUNT_PROGRAM, PROCEDURE_MNT);
	nfs_rpc_put_opaque(&call.out, readers->folder, (uint32_t)strlen(readers->folder));
	ask_handle(&readers->mount, &call, &readers->handle);
	begin_call(&call, 1, NFS_PROGRAM, PROCEDURE_FIND);
	nfs_rpc_put_opaque(&call.out, readers->handle.data, readers->handle.bytes);
	nfs_rpc_put_opaque(&call.out, readers->name, (uint32_t)strlen(readers->name));
	ask_handle(&readers->server, &call, &readers->handle);
}

/* ---- one reader */

/* For at least `rest_ms`. */
static void hang_up(struct reader *reader, uint64_t now_ms, uint64_t rest_ms)
{
	uint64_t again_ms = reader->dialed_ms + reader->backoff_ms;

	close(reader->fd);
	reader->fd = -1;
	reader->is_connected = false;
	reader->answer_bytes = 0;
	reader->due_ms = again_ms > now_ms + rest_ms ? again_ms : now_ms + rest_ms;
}

/* The port is the same each time, so what is left of the old connection has to be gone. */
static void dial(struct readers *readers, struct reader *reader, uint64_t now_ms)
{
	const struct linger none = {1, 0};
	const int yes = 1;
	struct sockaddr_in own = {.sin_family = AF_INET, .sin_port = htons(reader->port)};
	struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET, .data.ptr = reader};

	reader->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	(void)setsockopt(reader->fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
	(void)setsockopt(reader->fd, SOL_SOCKET, SO_LINGER, &none, sizeof none);
	(void)setsockopt(reader->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
	if (bind(reader->fd, (const struct sockaddr *)&own, sizeof own) != 0 ||
		epoll_ctl(readers->epoll, EPOLL_CTL_ADD, reader->fd, &event) != 0)
		fail("no port for a reader", (uint64_t)errno);
	readers->connections++;
	reader->dialed_ms = now_ms;
	reader->backoff_ms = reader->backoff_ms == 0 ? BACKOFF_MS : reader->backoff_ms * 2;
	if (connect(reader->fd, (const struct sockaddr *)&readers->server,
		    sizeof readers->server) != 0 &&
		errno != EINPROGRESS)
		hang_up(reader, now_ms, BACKOFF_MS);
}

static void send_read(const struct readers *readers, struct reader *reader, uint64_t now_ms)
{
	struct call call;

	begin_call(&call, reader->xid, NFS_PROGRAM, PROCEDURE_READ);
	nfs_rpc_put_opaque(&call.out, readers->handle.data, readers->handle.bytes);
	cursor_put_u64(&call.out, reader->offset);
	cursor_put_u32(&call.out, reader->count);
	if (!send_call(reader->fd, &call))
		hang_up(reader, now_ms, 0);
}

static uint64_t choose(uint64_t least, uint64_t most)
{
	return least + ((uint64_t)random() << 31 | (uint64_t)random()) % (most - least + 1);
}

static void ask(const struct readers *readers, struct reader *reader, uint64_t now_ms)
{
	reader->xid++;
	reader->offset = choose(0, readers->file_bytes - 1);
	reader->count = (uint32_t)choose(readers->least, readers->most);
	reader->asked_ms = now_ms;
	reader->is_asking = true;
	send_read(readers, reader, now_ms);
}

static void on_connected(const struct readers *readers, struct reader *reader, uint64_t now_ms)
{
	struct sockaddr_in own;
	socklen_t bytes = sizeof own;

	(void)getsockname(reader->fd, (struct sockaddr *)&own, &bytes);
	reader->port = ntohs(own.sin_port);
	reader->is_connected = true;
	reader->backoff_ms = 0;
	if (reader->is_asking)
		send_read(readers, reader, now_ms);
}

static void check_answer(struct readers *readers, struct reader *reader, uint64_t now_ms)
{
	struct cursor_reader in;
	uint64_t left = readers->file_bytes - reader->offset;
	uint64_t count = reader->count < left ? reader->count : left;

	begin_answer(&in, reader->answer, reader->answer_bytes, reader->xid);
	if (cursor_u32(&in) != 0)
		(void)cursor_bytes(&in, 84); /* attributes */
	if (cursor_u32(&in) != count || cursor_u32(&in) != (count == left) ||
		cursor_u32(&in) != count)
		fail("the answer is of another length", reader->offset);
	const uint8_t *data = cursor_bytes(&in, (size_t)count);
	if (data == NULL || memcmp(data, readers->file + reader->offset, (size_t)count) != 0)
		fail("wrong bytes", reader->offset);
	readers->reads++;
	readers->bytes += count;
	if (now_ms - reader->asked_ms > readers->longest_ms)
		readers->longest_ms = now_ms - reader->asked_ms;
	reader->since_ms = reader->asked_ms;
	reader->is_asking = false;
	reader->answer_bytes = 0;
	reader->due_ms = now_ms + choose(0, readers->rest_ms);
}

static void receive(struct readers *readers, struct reader *reader, uint64_t now_ms)
{
	size_t room = (size_t)readers->most + ANSWER_HEAD_MAX, size;

	while (reader->fd >= 0) {
		ssize_t got = recv(reader->fd, reader->answer + reader->answer_bytes,
			room - reader->answer_bytes, 0);
		if (got < 0 && errno == EAGAIN)
			return;
		if (got <= 0) {
			reader->backoff_ms = got == 0 ? BACKOFF_MS : 0;
			hang_up(reader, now_ms, 0);
			return;
		}
		reader->answer_bytes += (size_t)got;
		size = answer_size(reader->answer, reader->answer_bytes);
		if (size > room || (size > 0 && reader->answer_bytes > size))
			fail("more was answered than asked for", size);
		if (reader->answer_bytes == size) {
			check_answer(readers, reader, now_ms);
			if (reader->due_ms <= now_ms)
				ask(readers, reader, now_ms);
		}
	}
}

static void on_event(
	struct readers *readers, struct reader *reader, uint32_t events, uint64_t now_ms)
{
	if (!reader->is_connected && (events & (EPOLLERR | EPOLLHUP)) != 0) {
		hang_up(reader, now_ms, BACKOFF_MS);
		return;
	}
	if (!reader->is_connected)
		on_connected(readers, reader, now_ms);
	if (reader->fd >= 0)
		receive(readers, reader, now_ms);
}

static void on_tick(struct readers *readers, uint64_t now_ms)
{
	for (uint64_t i = 0; i < readers->count; i++) {
		struct reader *reader = &readers->reader[i];
		if (reader->due_ms > now_ms)
			continue;
		if (reader->fd < 0)
			dial(readers, reader, now_ms);
		else if (reader->is_connected && !reader->is_asking)
			ask(readers, reader, now_ms);
	}
}

/* ---- all of them */

static void tell(struct readers *readers)
{
	uint64_t since_ms = UINT64_MAX;

	for (uint64_t i = 0; i < readers->count; i++)
		if (readers->reader[i].since_ms < since_ms)
			since_ms = readers->reader[i].since_ms;
	printf("{\"reads\": %" PRIu64 ", \"bytes\": %" PRIu64 ", \"connections\": %" PRIu64
	       ", \"longest_s\": %.3f, \"all_since_s\": %.3f}\n",
		readers->reads, readers->bytes, readers->connections,
		(double)readers->longest_ms / 1000, (double)since_ms / 1000);
	fflush(stdout);
	readers->longest_ms = 0;
}

static void run(struct readers *readers)
{
	struct epoll_event events[64];
	uint64_t now_ms = clock_ms(), end_ms = now_ms + readers->for_ms;
	uint64_t tick_ms = 0, tell_ms = now_ms + TELL_MS;

	while (!is_told_to_end && now_ms < end_ms) {
		int count = epoll_wait(readers->epoll, events, 64, TICK_MS);
		now_ms = clock_ms();
		for (int i = 0; i < count; i++)
			on_event(readers, events[i].data.ptr, events[i].events, now_ms);
		if (now_ms >= tick_ms) {
			on_tick(readers, now_ms);
			tick_ms = now_ms + TICK_MS;
		}
		if (now_ms >= tell_ms) {
			tell(readers);
			tell_ms = now_ms + TELL_MS;
		}
	}
	tell(readers);
}

static void start(struct readers *readers)
{
	struct stat about;
	int fd = open(readers->copy, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || fstat(fd, &about) != 0 || about.st_size == 0)
		fail("the copy cannot be read, or is empty", (uint64_t)errno);
	readers->file_bytes = (uint64_t)about.st_size;
	readers->file = mmap(NULL, (size_t)about.st_size, PROT_READ, MAP_SHARED, fd, 0);
	readers->reader = calloc((size_t)readers->count, sizeof *readers->reader);
	readers->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (readers->file == MAP_FAILED || readers->reader == NULL || readers->epoll < 0)
		fail("no memory", readers->file_bytes);
	close(fd);
	for (uint64_t i = 0; i < readers->count; i++) {
		readers->reader[i].fd = -1;
		readers->reader[i].answer = malloc((size_t)readers->most + ANSWER_HEAD_MAX);
		if (readers->reader[i].answer == NULL)
			fail("no memory", i);
	}
}

/* ---- options */

static int parse_server(const char *text, struct sockaddr_in *ret)
{
	uint32_t ip;
	int err = text_ip4_parse(text, &ip);

	if (err == 0)
		ret->sin_addr.s_addr = htonl(ip);
	return err;
}

static int parse_port(const char *text, struct sockaddr_in *ret)
{
	uint64_t port;
	int err = text_u64_parse(text, UINT16_MAX, &port);

	if (err == 0)
		ret->sin_port = htons((uint16_t)port);
	return err;
}

static int take_option(struct readers *readers, int code)
{
	switch (code) {
	case 's': return parse_server(optarg, &readers->server);
	case 'p': return parse_port(optarg, &readers->server);
	case 'P': return parse_port(optarg, &readers->mount);
	case 'f': readers->folder = optarg; return 0;
	case 'n': readers->name = optarg; return 0;
	case 'c': readers->copy = optarg; return 0;
	case 'r': return text_u64_parse(optarg, READERS_MAX, &readers->count);
	case 'l': return text_size_parse(optarg, &readers->least);
	case 'm': return text_size_parse(optarg, &readers->most);
	case 'R': return text_duration_parse(optarg, &readers->rest_ms);
	case 't': return text_duration_parse(optarg, &readers->for_ms);
	default: return -EINVAL;
	}
}

static bool read_options(int argc, char **argv, struct readers *readers)
{
	static const struct option known[] = {{"server", required_argument, NULL, 's'},
		{"port", required_argument, NULL, 'p'},
		{"mount-port", required_argument, NULL, 'P'},
		{"folder", required_argument, NULL, 'f'}, {"name", required_argument, NULL, 'n'},
		{"copy", required_argument, NULL, 'c'}, {"readers", required_argument, NULL, 'r'},
		{"least", required_argument, NULL, 'l'}, {"most", required_argument, NULL, 'm'},
		{"rest", required_argument, NULL, 'R'}, {"for", required_argument, NULL, 't'},
		{NULL, 0, NULL, 0}};
	int code, err = 0;

	while (err == 0 && (code = getopt_long(argc, argv, "", known, NULL)) != -1)
		err = take_option(readers, code);
	readers->mount.sin_addr = readers->server.sin_addr;
	return err == 0 && optind == argc && readers->server.sin_addr.s_addr != 0 &&
	       readers->folder != NULL && strlen(readers->folder) <= 128 && readers->name != NULL &&
	       strlen(readers->name) <= 128 && readers->copy != NULL && readers->count > 0 &&
	       readers->least > 0 && readers->least <= readers->most &&
	       readers->most <= NFS_READ_MAX;
}

int main(int argc, char **argv)
{
	const struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons(NFS_PORT)};
	struct readers readers = {.server = server,
		.mount = server,
		.count = 300,
		.least = 1,
		.most = 64 << 10,
		.rest_ms = 100,
		.for_ms = 3600000};

	if (!read_options(argc, argv, &readers)) {
		fputs("pxe_readers: an option is wrong or missing: "
		      "tests/storm/readers.c tells them\n",
			stderr);
		return 2;
	}
	signal(SIGTERM, on_signal);
	find_file(&readers);
	start(&readers);
	run(&readers);
	return 0;
}
