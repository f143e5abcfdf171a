/* tests/unit/node/files/images/relay_client.h: clients that read the file from the node. */
#ifndef TESTS_UNIT_NODE_FILES_IMAGES_RELAY_CLIENT_H
#define TESTS_UNIT_NODE_FILES_IMAGES_RELAY_CLIENT_H

#include "tests/unit/node/files/images/relay_rig.h"

#include <curl/curl.h>
#include <strings.h>
#include <sys/time.h>

/* By HTTP, on a thread of its own. */
struct client {
	struct node *node;
	pthread_t thread;
	pthread_mutex_t lock;
	const char *range; /* NULL: the whole file */
	uint8_t *got;
	uint64_t bytes;
	curl_off_t length;
	char etag[80];
	long status;
	CURLcode code;
	bool done;
};

static inline size_t client_data(char *data, size_t size, size_t count, void *ctx)
{
	struct client *c = ctx;

	pthread_mutex_lock(&c->lock);
	memcpy(c->got + c->bytes, data, size * count);
	c->bytes += size * count;
	pthread_mutex_unlock(&c->lock);
	return size * count;
}

static inline size_t client_header(char *line, size_t size, size_t count, void *ctx)
{
	struct client *c = ctx;

	if (size * count > 6 && strncasecmp(line, "ETag: ", 6) == 0)
		snprintf(c->etag, sizeof c->etag, "%.66s", line + 6);
	return size * count;
}

static inline void *client_run(void *ctx)
{
	struct client *c = ctx;
	CURL *curl = curl_easy_init();
	char url[64];

	snprintf(url, sizeof url, "http://127.0.0.1:%u/img/k", http_server_port(c->node->http));
	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(curl, CURLOPT_RANGE, c->range);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, client_data);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, c);
	curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, client_header);
	curl_easy_setopt(curl, CURLOPT_HEADERDATA, c);
	c->code = curl_easy_perform(curl);
	curl_easy_getinfo(curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &c->length);
	curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &c->status);
	curl_easy_cleanup(curl);
	pthread_mutex_lock(&c->lock);
	c->done = true;
	pthread_mutex_unlock(&c->lock);
	return NULL;
}

static inline void client_start(struct client *c, struct node *n, const char *range)
{
	memset(c, 0, sizeof *c);
	c->node = n;
	c->range = range;
	c->got = malloc(BYTES);
	pthread_mutex_init(&c->lock, NULL);
	assert_int_equal(pthread_create(&c->thread, NULL, client_run, c), 0);
}

static inline uint64_t client_bytes(struct client *c)
{
	pthread_mutex_lock(&c->lock);
	uint64_t bytes = c->bytes;
	pthread_mutex_unlock(&c->lock);
	return bytes;
}

static inline void client_await(struct client *c, uint64_t bytes)
{
	for (unsigned i = 0; client_bytes(c) < bytes; i++) {
		if (i > WATCH_MS)
			fail_msg(LATE_TEST);
		usleep(1000);
	}
}

static inline void client_end(struct client *c)
{
	pthread_join(c->thread, NULL);
	pthread_mutex_destroy(&c->lock);
}

static inline void expect_whole(struct client *c)
{
	client_end(c);
	assert_int_equal(c->code, CURLE_OK);
	assert_int_equal(c->bytes, BYTES);
	assert_int_equal(c->length, BYTES);
	assert_memory_equal(c->got, c->node->data, BYTES);
	free(c->got);
}

/* By TFTP, in blocks of 1400 bytes and windows of 4. */
struct tftp_client {
	int fd;
	struct sockaddr_in server;
	bool known; /* the transfer's port */
	uint64_t blocks, bytes;
	uint8_t *got;
	bool failed;
};

static inline void tftp_ack(struct tftp_client *c)
{
	const uint8_t ack[4] = {0, 4, (uint8_t)(c->blocks >> 8), (uint8_t)c->blocks};

	assert_int_equal(
		sendto(c->fd, ack, 4, 0, (struct sockaddr *)&c->server, sizeof c->server), 4);
}

static inline void tftp_start(struct tftp_client *c, struct node *n)
{
	static const char request[] =
		"\0\1img/k\0octet\0blksize\0001400\0windowsize\0004\0tsize\0000";
	const struct timeval patience = {.tv_sec = 20};

	memset(c, 0, sizeof *c);
	c->got = malloc(BYTES);
	c->fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	setsockopt(c->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
	c->server = (struct sockaddr_in){.sin_family = AF_INET,
		.sin_addr.s_addr = htonl(LOOPBACK),
		.sin_port = htons(tftp_server_port(n->tftp))};
	assert_int_equal(sendto(c->fd, request, sizeof request, 0, (struct sockaddr *)&c->server,
				 sizeof c->server),
		sizeof request);
}

/* Until so many bytes are there, or all, or an error. True: all. */
static inline bool tftp_receive(struct tftp_client *c, uint64_t until)
{
	uint8_t packet[1500];

	while (c->bytes < until) {
		struct sockaddr_in from;
		socklen_t from_bytes = sizeof from;
		ssize_t got = recvfrom(
			c->fd, packet, sizeof packet, 0, (struct sockaddr *)&from, &from_bytes);
		assert_true(got >= 4);
		c->server = from;
		if (packet[1] == 5) {
			c->failed = true;
			return false;
		}
		if (packet[1] == 6) {
			tftp_ack(c);
			continue;
		}
		if ((packet[2] << 8 | packet[3]) != (int)((c->blocks + 1) & 0xffff))
			continue;
		memcpy(c->got + c->bytes, packet + 4, (size_t)got - 4);
		c->blocks++;
		c->bytes += (uint64_t)got - 4;
		if (c->blocks % 4 == 0 || got < 1404)
			tftp_ack(c);
		if (got < 1404)
			return true;
	}
	return false;
}

#endif
