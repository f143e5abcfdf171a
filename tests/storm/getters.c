/* tests/storm/getters.c: so many clients that fetch one file over and over, for tests/bench/files.py.
 *
 *     pxe_getters --server IP --path PATH [--port 80] [--clients 64] [--seconds 3] [--files N]
 *     pxe_getters --server IP --path NAME --tftp edk2|ipxe|plain --from IP --copy FILE [...]
 *
 * HTTP: each client has one connection and asks again when it has all of an answer; the kernel throws
 * the bytes away, so that this machine's cores are the server's. With --files PATH is a folder, whose
 * files 00000 to N-1 are asked for one after the other, over and over. TFTP: as storm_tftp.h, every byte
 * compared with FILE. Prints one line of JSON: what came in which time. Exit code 1 if anything failed.
 */
#include "proto/base/text.h"
#include "tests/storm/storm_tftp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <getopt.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define GETTERS_CLIENTS_MAX 1024
#define GETTERS_HEAD_BYTES  4096
#define GETTERS_TAKE_BYTES  (1u << 20)

struct options {
	uint32_t server_ip, own_ip;
	uint64_t port, clients, seconds, files; /* files: 0: the path is one */
	const char *path, *tftp, *copy;
};

struct client {
	int fd;
	char head[GETTERS_HEAD_BYTES];
	size_t head_bytes;
	uint64_t left; /* of the body; 0: in the head */
};

struct getters {
	struct options options;
	uint64_t asked, requests, bytes, failed, began_us;
	uv_loop_t loop;
	struct storm_file file;
};

static int usage(const char *wrong)
{
	fprintf(stderr,
		"pxe_getters: %s\n"
		"usage: pxe_getters --server IP --path PATH [--port N] [--clients N] [--seconds N] "
		"[--files N] [--tftp edk2|ipxe|plain --from IP --copy FILE]\n",
		wrong);
	return 2;
}

/* 0, or 2 after saying what is wrong. */
static int read_options(int argc, char **argv, struct options *options)
{
	static const struct option known[] = {{"server", required_argument, NULL, 'i'},
		{"path", required_argument, NULL, 'p'}, {"port", required_argument, NULL, 'o'},
		{"clients", required_argument, NULL, 'n'},
		{"seconds", required_argument, NULL, 's'}, {"tftp", required_argument, NULL, 't'},
		{"from", required_argument, NULL, 'f'}, {"copy", required_argument, NULL, 'c'},
		{"files", required_argument, NULL, 'm'}, {NULL, 0, NULL, 0}};
	int code, err = 0;

	*options = (struct options){.port = 80, .clients = 64, .seconds = 3};
	while (err == 0 && (code = getopt_long(argc, argv, "", known, NULL)) != -1) {
		switch (code) {
		case 'i': err = text_ip4_parse(optarg, &options->server_ip); break;
		case 'f': err = text_ip4_parse(optarg, &options->own_ip); break;
		case 'p': options->path = optarg; break;
		case 'o': err = text_u64_parse(optarg, UINT16_MAX, &options->port); break;
		case 'n':
			err = text_u64_parse(optarg, GETTERS_CLIENTS_MAX, &options->clients);
			break;
		case 's': err = text_u64_parse(optarg, 3600, &options->seconds); break;
		case 'm': err = text_u64_parse(optarg, 100000, &options->files); break;
		case 't': options->tftp = optarg; break;
		case 'c': options->copy = optarg; break;
		default: return usage("an option that is not known");
		}
	}
	if (err != 0 || optind != argc)
		return usage("a number or address is wrong, or there is a word too much");
	if (options->server_ip == 0 || options->path == NULL ||
		strlen(options->path) >= STORM_PATH_MAX)
		return usage("--server and --path are needed");
	if (options->tftp != NULL && (options->own_ip == 0 || options->copy == NULL))
		return usage("--tftp needs --from and --copy");
	return 0;
}

static uint64_t ran_us(const struct getters *getters)
{
	return uv_hrtime() / 1000 - getters->began_us;
}

static bool is_over(const struct getters *getters)
{
	return ran_us(getters) >= getters->options.seconds * 1000000;
}

/* ---- HTTP */

static int fail(const char *what)
{
	fprintf(stderr, "pxe_getters: %s: %s\n", what, strerror(errno));
	return 1;
}

static bool ask(struct getters *getters, struct client *client)
{
	const struct options *options = &getters->options;
	char request[STORM_PATH_MAX + 128], name[16] = "", ip[TEXT_IP4_BYTES];
	int bytes;

	if (options->files > 0)
		snprintf(name, sizeof name, "/%05u", (unsigned)(getters->asked % options->files));
	bytes = snprintf(request, sizeof request, "GET %s%s HTTP/1.1\r\nHost: %s\r\n\r\n",
		options->path, name, text_ip4_format(options->server_ip, ip));
	getters->asked++;
	client->head_bytes = 0;
	return send(client->fd, request, (size_t)bytes, MSG_NOSIGNAL) == bytes;
}

/* All of the head is there, and `beyond` bytes of the body. */
static bool begin_body(struct client *client, size_t beyond)
{
	const char *length = strcasestr(client->head, "\r\nContent-Length:");

	if (strncmp(client->head, "HTTP/1.1 200", 12) != 0 || length == NULL)
		return false;
	client->left = strtoull(length + 17, NULL, 10);
	if (client->left < beyond)
		return false;
	client->left -= beyond;
	return true;
}

/* False: that is no answer, or the connection is over. */
static bool take(struct getters *getters, struct client *client)
{
	static uint8_t nowhere[1];
	bool in_body = client->left > 0, whole = false;
	ssize_t got = in_body ? recv(client->fd, nowhere,
					client->left < GETTERS_TAKE_BYTES ? client->left
									  : GETTERS_TAKE_BYTES,
					MSG_TRUNC | MSG_DONTWAIT)
			      : recv(client->fd, client->head + client->head_bytes,
					sizeof client->head - 1 - client->head_bytes, MSG_DONTWAIT);

	if (got <= 0)
		return got < 0 && errno == EAGAIN;
	getters->bytes += (uint64_t)got;
	if (in_body) {
		client->left -= (uint64_t)got;
		whole = client->left == 0;
	} else {
		const char *end;
		client->head_bytes += (size_t)got;
		client->head[client->head_bytes] = '\0';
		end = strstr(client->head, "\r\n\r\n");
		if (end == NULL)
			return client->head_bytes + 1 < sizeof client->head;
		if (!begin_body(client, client->head_bytes - (size_t)(end + 4 - client->head)))
			return false;
		whole = client->left == 0;
	}
	getters->requests += whole;
	return !whole || ask(getters, client);
}

static int connect_client(struct getters *getters, int epoll, struct client *client)
{
	struct sockaddr_in server = {.sin_family = AF_INET,
		.sin_port = htons((uint16_t)getters->options.port),
		.sin_addr.s_addr = htonl(getters->options.server_ip)};
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};

	client->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (client->fd < 0 || connect(client->fd, (struct sockaddr *)&server, sizeof server) != 0 ||
		epoll_ctl(epoll, EPOLL_CTL_ADD, client->fd, &event) != 0 || !ask(getters, client))
		return fail("cannot ask the server");
	return 0;
}

static int run_http(struct getters *getters)
{
	struct client *client = calloc(getters->options.clients, sizeof *client);
	int epoll = epoll_create1(EPOLL_CLOEXEC), err = client == NULL || epoll < 0, count;
	struct epoll_event event[64];

	for (size_t i = 0; err == 0 && i < getters->options.clients; i++)
		err = connect_client(getters, epoll, &client[i]);
	while (err == 0 && !is_over(getters)) {
		count = epoll_wait(epoll, event, 64, 100);
		for (int i = 0; err == 0 && i < count; i++)
			if (!take(getters, event[i].data.ptr))
				err = fail("no sound answer");
	}
	getters->failed = (uint64_t)err;
	free(client);
	close(epoll);
	return err;
}

/* ---- TFTP */

static void start_tftp(struct getters *getters);

static void on_tftp_done(void *ctx, const struct storm_result *result)
{
	struct getters *getters = ctx;

	getters->bytes += result->bytes;
	getters->requests += result->ok;
	if (!result->ok) {
		fprintf(stderr, "pxe_getters: %s\n", result->why);
		getters->failed++;
	} else if (!is_over(getters)) {
		start_tftp(getters);
	}
}

static void start_tftp(struct getters *getters)
{
	const char *manner = getters->options.tftp;
	struct storm_fetch fetch = {.loop = &getters->loop,
		.source_ip = getters->options.own_ip,
		.server_ip = getters->options.server_ip,
		.expect = &getters->file,
		.ctx = getters,
		.on_done = on_tftp_done};

	snprintf(fetch.path, sizeof fetch.path, "%s", getters->options.path);
	storm_tftp_start(&fetch, strcmp(manner, "edk2") == 0   ? STORM_TFTP_EDK2
				 : strcmp(manner, "ipxe") == 0 ? STORM_TFTP_IPXE
							       : STORM_TFTP_PLAIN);
}

static int read_copy(const char *path, struct storm_file *file)
{
	FILE *stream = fopen(path, "rb");
	long size = -1;

	if (stream != NULL && fseek(stream, 0, SEEK_END) == 0)
		size = ftell(stream);
	if (size < 0)
		return fail(path);
	rewind(stream);
	file->size = (size_t)size;
	file->bytes = malloc(file->size + 1);
	if (file->bytes == NULL || fread(file->bytes, 1, file->size, stream) != file->size)
		return fail(path);
	fclose(stream);
	return 0;
}

/* Transfers that run when the time is over are waited for, and counted, time and all. */
static int run_tftp(struct getters *getters)
{
	if (read_copy(getters->options.copy, &getters->file) != 0 ||
		uv_loop_init(&getters->loop) != 0)
		return 1;
	getters->began_us = uv_hrtime() / 1000;
	for (size_t i = 0; i < getters->options.clients; i++)
		start_tftp(getters);
	uv_run(&getters->loop, UV_RUN_DEFAULT);
	free(getters->file.bytes);
	return getters->failed > 0;
}

int main(int argc, char **argv)
{
	static struct getters getters;
	int err = read_options(argc, argv, &getters.options);

	if (err != 0)
		return err;
	getters.began_us = uv_hrtime() / 1000;
	err = getters.options.tftp != NULL ? run_tftp(&getters) : run_http(&getters);
	printf("{\"requests\": %llu, \"bytes\": %llu, \"seconds\": %.3f, \"failed\": %llu}\n",
		(unsigned long long)getters.requests, (unsigned long long)getters.bytes,
		(double)ran_us(&getters) / 1e6, (unsigned long long)getters.failed);
	return err;
}
