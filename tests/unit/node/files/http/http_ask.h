/* tests/unit/node/files/http/http_ask.h: requests written by hand, over loopback. */
#ifndef TESTS_UNIT_NODE_FILES_HTTP_HTTP_ASK_H
#define TESTS_UNIT_NODE_FILES_HTTP_HTTP_ASK_H

#include "node/files/http/http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

/* A server on loopback, with the rest as it is told. */
static inline struct http_server *http_serve(struct http_config config)
{
	static const ipaddr loopback = INADDR_LOOPBACK;
	struct http_server *server = NULL;
	char error[256] = "";

	config.address = loopback;
	assert_int_equal(http_server_open(&config, &server, error, sizeof error), 0);
	return server;
}

/* A new connection, on which the request was sent. */
static inline int http_ask(const struct http_server *server, const char *request)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
		.sin_port = htons(http_server_port(server))};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(send(fd, request, strlen(request), MSG_NOSIGNAL), strlen(request));
	return fd;
}

/* What comes until the server ends the connection, however long that takes: a busy machine may stand
 * still for seconds. */
static inline void http_read_all(int fd, char *answer, size_t room)
{
	size_t used = 0;
	ssize_t got;

	do {
		got = recv(fd, answer + used, room - 1 - used, 0);
		used += got > 0 ? (size_t)got : 0;
	} while (used + 1 < room && (got > 0 || (got < 0 && errno == EINTR)));
	answer[used] = '\0';
	if (used == 0 && got < 0)
		print_error("no answer: %s\n", strerror(errno));
	close(fd);
}

static inline void http_expect(int fd, const char *status, const char *part)
{
	char answer[8192];

	http_read_all(fd, answer, sizeof answer);
	if (strncmp(answer, status, strlen(status)) != 0 || strstr(answer, part) == NULL)
		fail_msg("'%s' and '%s' are not in:\n%s", status, part, answer);
}

/* The head of the next answer, and the length that it tells. */
static inline size_t http_read_head(int fd, char *head, size_t room)
{
	size_t used = 0;
	const char *length;

	while (used < 4 || memcmp(head + used - 4, "\r\n\r\n", 4) != 0) {
		assert_true(used + 1 < room);
		assert_int_equal(recv(fd, head + used, 1, 0), 1);
		used++;
	}
	head[used] = '\0';
	length = strstr(head, "Content-Length: ");
	return length != NULL ? strtoul(length + 16, NULL, 10) : 0;
}

static inline void http_read_body(int fd, uint8_t *body, size_t bytes)
{
	for (size_t used = 0; used < bytes;) {
		ssize_t got = recv(fd, body + used, bytes - used, 0);
		assert_true(got > 0);
		used += (size_t)got;
	}
}

#endif
