/* tests/unit/node/files/images/relay_source.h: another node, which has the file. It answers one
 * GET at a time and connection, and sends as far as its gate. */
#ifndef TESTS_UNIT_NODE_FILES_IMAGES_RELAY_SOURCE_H
#define TESTS_UNIT_NODE_FILES_IMAGES_RELAY_SOURCE_H

#include <arpa/inet.h>
#include <netinet/in.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define BYTES    (6u << 20) /* more than a socket takes at once */
#define HALF     (BYTES / 2)
#define LOOPBACK 0x7f000001u

struct source {
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t moved;
	int fd;
	uint16_t port;
	const uint8_t *data;
	uint64_t gate; /* bytes of the file that it sends now */
	bool dies;     /* at the gate, instead of waiting there */
	bool lies;     /* one byte is wrong */
	bool stop;
	unsigned requests;
	uint64_t asked_from; /* by the newest request */
};

static inline void source_send(struct source *s, int fd, uint64_t at)
{
	char head[200], range[80] = "";
	int head_bytes;
	uint8_t piece[65536];

	if (at > 0) {
		snprintf(range, sizeof range, "Content-Range: bytes %llu-%u/%u\r\n",
			(unsigned long long)at, BYTES - 1, BYTES);
	}
	head_bytes = snprintf(head, sizeof head,
		"HTTP/1.1 %s\r\nContent-Length: %llu\r\n%sConnection: close\r\n\r\n",
		at > 0 ? "206 Partial Content" : "200 OK", (unsigned long long)(BYTES - at), range);
	(void)!write(fd, head, (size_t)head_bytes);
	pthread_mutex_lock(&s->lock);
	while (at < BYTES && !s->stop) {
		size_t bytes = sizeof piece;
		if (at >= s->gate) {
			if (s->dies)
				break;
			pthread_cond_wait(&s->moved, &s->lock);
			continue;
		}
		bytes = bytes < s->gate - at ? bytes : (size_t)(s->gate - at);
		memcpy(piece, s->data + at, bytes);
		piece[0] ^= s->lies;
		pthread_mutex_unlock(&s->lock);
		bool gone = send(fd, piece, bytes, MSG_NOSIGNAL) != (ssize_t)bytes;
		pthread_mutex_lock(&s->lock);
		if (gone)
			break;
		at += bytes;
	}
	pthread_mutex_unlock(&s->lock);
}

static inline void *source_run(void *ctx)
{
	struct source *s = ctx;
	char request[2048];
	int fd;

	while ((fd = accept(s->fd, NULL, NULL)) >= 0) {
		ssize_t got = recv(fd, request, sizeof request - 1, 0);
		const char *range;
		request[got > 0 ? got : 0] = '\0';
		range = strstr(request, "Range: bytes=");
		pthread_mutex_lock(&s->lock);
		bool stop = s->stop;
		s->requests++;
		s->asked_from = range != NULL ? strtoull(range + 13, NULL, 10) : 0;
		pthread_mutex_unlock(&s->lock);
		if (!stop && got > 0)
			source_send(s, fd, s->asked_from);
		close(fd);
	}
	return NULL;
}

static inline void source_start(struct source *s, const uint8_t *data, uint64_t gate)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(LOOPBACK)};
	socklen_t bytes = sizeof address;

	s->data = data;
	s->gate = gate;
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->moved, NULL);
	s->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(s->fd, (struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(listen(s->fd, 16), 0);
	assert_int_equal(getsockname(s->fd, (struct sockaddr *)&address, &bytes), 0);
	s->port = ntohs(address.sin_port);
	assert_int_equal(pthread_create(&s->thread, NULL, source_run, s), 0);
}

static inline void source_open_gate(struct source *s, uint64_t gate)
{
	pthread_mutex_lock(&s->lock);
	s->gate = gate;
	pthread_cond_broadcast(&s->moved);
	pthread_mutex_unlock(&s->lock);
}

static inline void source_get(struct source *s, unsigned *ret_requests, uint64_t *ret_asked_from)
{
	pthread_mutex_lock(&s->lock);
	*ret_requests = s->requests;
	*ret_asked_from = s->asked_from;
	pthread_mutex_unlock(&s->lock);
}

static inline void source_stop(struct source *s)
{
	pthread_mutex_lock(&s->lock);
	s->stop = true;
	pthread_cond_broadcast(&s->moved);
	pthread_mutex_unlock(&s->lock);
	shutdown(s->fd, SHUT_RDWR);
	pthread_join(s->thread, NULL);
	close(s->fd);
	pthread_cond_destroy(&s->moved);
	pthread_mutex_destroy(&s->lock);
}

#endif
