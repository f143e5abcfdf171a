#include "proto/wire/service/http1.h"

#include "proto/base/text.h"

#include <sodium.h>
#include <string.h>
#include <strings.h>

/* ---- the head */

/* Empty lines before a request are not its end (§2.2). */
static size_t skip_empty_lines(const char *data, size_t bytes)
{
	size_t at = 0;

	while (at < bytes && (data[at] == '\r' || data[at] == '\n'))
		at++;
	return at;
}

size_t http1_head_bytes(const char *data, size_t bytes, size_t seen)
{
	size_t at = skip_empty_lines(data, bytes);
	/* The line feed before the empty line may have been seen, with its carriage return. */
	const char *end = data + (seen > at + 2 ? seen - 2 : at);

	while ((end = memchr(end, '\n', (size_t)(data + bytes - end))) != NULL) {
		size_t next = (size_t)(++end - data);
		if (next < bytes && data[next] == '\n')
			return next + 1;
		if (next + 1 < bytes && data[next] == '\r' && data[next + 1] == '\n')
			return next + 2;
	}
	return 0;
}

static bool is_blank(char c)
{
	return c == ' ' || c == '\t';
}

/* Ends the line in a NUL and returns the next one; NULL: a control character that no line has. A
 * line that begins with a blank goes on the one before (§5.2). */
static char *cut_line(char *line, char *end)
{
	char *at = line;

	for (;;) {
		char *feed = memchr(at, '\n', (size_t)(end - at));
		char *last = feed > line && feed[-1] == '\r' ? feed - 1 : feed;
		if (memchr(at, '\0', (size_t)(feed - at)) != NULL ||
			memchr(at, '\r', (size_t)(last - at)) != NULL)
			return NULL;
		if (feed + 1 == end || !is_blank(feed[1]) || last == line) {
			*last = '\0';
			return feed + 1;
		}
		*last = *feed = ' ';
		at = feed + 1;
	}
}

static enum http1_result parse_first_line(char *line, struct http1_head *head)
{
	char *target = strchr(line, ' '), *version = strrchr(line, ' ');

	if (target == NULL || target == line || version - target < 2 ||
		strcspn(line, "\t:/") < (size_t)(target - line))
		return HTTP1_BAD;
	*target = *version = '\0';
	head->method = line;
	head->target = target + 1;
	version++;
	if (strncmp(version, "HTTP/", 5) != 0)
		return HTTP1_BAD;
	if (strlen(version) != 8 || strncmp(version, "HTTP/1.", 7) != 0 || version[7] < '0' ||
		version[7] > '9')
		return HTTP1_VERSION;
	head->is_1_0 = version[7] == '0';
	return HTTP1_OK;
}

static bool parse_header(char *line, struct http1_header *ret_header)
{
	size_t name_bytes = strcspn(line, ": \t");
	char *value = line + name_bytes, *end;

	if (name_bytes == 0 || *value != ':')
		return false;
	*value++ = '\0';
	value += strspn(value, " \t");
	end = value + strlen(value);
	while (end > value && is_blank(end[-1]))
		end--;
	*end = '\0';
	*ret_header = (struct http1_header){line, value};
	return true;
}

static bool has_token(const char *list, const char *token)
{
	size_t token_bytes = strlen(token);

	while (*list != '\0') {
		size_t bytes;
		list += strspn(list, ", \t");
		bytes = strcspn(list, ", \t");
		if (bytes == token_bytes && strncasecmp(list, token, bytes) == 0)
			return true;
		list += bytes;
	}
	return false;
}

/* What headers say of the request itself. How long its body is must be beyond doubt (§6.3). */
static bool understand(struct http1_head *head)
{
	bool has_length = false, keeps = false, closes = false;

	for (size_t i = 0; i < head->header_count; i++) {
		const char *name = head->header[i].name, *value = head->header[i].value;
		uint64_t bytes;
		if (strcasecmp(name, "Connection") == 0) {
			closes = closes || has_token(value, "close");
			keeps = keeps || has_token(value, "keep-alive");
		} else if (strcasecmp(name, "Expect") == 0) {
			head->expects_continue = strcasecmp(value, "100-continue") == 0;
		} else if (strcasecmp(name, "Transfer-Encoding") == 0) {
			if (head->is_chunked || strcasecmp(value, "chunked") != 0)
				return false;
			head->is_chunked = true;
		} else if (strcasecmp(name, "Content-Length") == 0) {
			if (text_u64_parse(value, UINT64_MAX / 10 * 10 - 1, &bytes) != 0 ||
				(has_length && bytes != head->body_bytes))
				return false;
			has_length = true;
			head->body_bytes = bytes;
		}
	}
	head->stays = !closes && (keeps || !head->is_1_0);
	return !(has_length && head->is_chunked);
}

enum http1_result http1_head_parse(char *data, size_t bytes, struct http1_head *ret_head)
{
	char *line = data + skip_empty_lines(data, bytes), *end = data + bytes, *next;
	enum http1_result result;

	*ret_head = (struct http1_head){.method = ""};
	next = cut_line(line, end);
	if (next == NULL)
		return HTTP1_BAD;
	result = parse_first_line(line, ret_head);
	if (result != HTTP1_OK)
		return result;
	for (line = next; line < end; line = next) {
		next = cut_line(line, end);
		if (next == NULL)
			return HTTP1_BAD;
		if (*line == '\0') /* the end */
			break;
		if (ret_head->header_count == HTTP1_HEADERS_MAX)
			return HTTP1_MANY;
		if (!parse_header(line, &ret_head->header[ret_head->header_count++]))
			return HTTP1_BAD;
	}
	return understand(ret_head) ? HTTP1_OK : HTTP1_BAD;
}

const char *http1_header(const struct http1_head *head, const char *name)
{
	for (size_t i = 0; i < head->header_count; i++)
		if (strcasecmp(head->header[i].name, name) == 0)
			return head->header[i].value;
	return NULL;
}

/* ---- chunks */

enum {
	CHUNK_SIZE,
	CHUNK_REST_OF_LINE,
	CHUNK_DATA,
	CHUNK_DATA_END,
	CHUNK_TRAILER,
	CHUNK_TRAILER_LINE
};

static int hex_digit(char c)
{
	uint8_t value;

	return sodium_hex2bin(&value, 1, (char[]){'0', c}, 2, NULL, NULL, NULL) == 0 ? value : -1;
}

/* A byte that is none of the body's. */
static enum http1_result step(struct http1_chunks *chunks, char c)
{
	int digit = hex_digit(c);

	switch (chunks->state) {
	case CHUNK_SIZE:
		if (digit >= 0 && chunks->digits < 15) {
			chunks->left = chunks->left * 16 + (unsigned)digit;
			chunks->digits++;
			return HTTP1_MORE;
		}
		if (chunks->digits == 0 || digit >= 0 || strchr("\r\n; \t", c) == NULL || c == '\0')
			return HTTP1_BAD;
		chunks->state = CHUNK_REST_OF_LINE;
		return step(chunks, c);
	case CHUNK_REST_OF_LINE:
		if (c == '\n')
			chunks->state = chunks->left > 0 ? CHUNK_DATA : CHUNK_TRAILER;
		return HTTP1_MORE;
	case CHUNK_DATA_END:
		if (c == '\n')
			*chunks = (struct http1_chunks){.state = CHUNK_SIZE};
		return c == '\n' || c == '\r' ? HTTP1_MORE : HTTP1_BAD;
	case CHUNK_TRAILER:
		if (c == '\n')
			return HTTP1_OK;
		chunks->state = c == '\r' ? CHUNK_TRAILER : CHUNK_TRAILER_LINE;
		return HTTP1_MORE;
	default:
		if (c == '\n')
			chunks->state = CHUNK_TRAILER;
		return HTTP1_MORE;
	}
}

enum http1_result http1_chunks_next(struct http1_chunks *chunks, const char *data, size_t bytes,
	size_t *ret_used, const char **ret_part, size_t *ret_part_bytes)
{
	size_t at = 0;

	*ret_part = data;
	*ret_part_bytes = 0;
	while (at < bytes && chunks->state != CHUNK_DATA) {
		enum http1_result result = step(chunks, data[at++]);
		if (result != HTTP1_MORE) {
			*ret_used = at;
			return result;
		}
	}
	if (at < bytes) {
		size_t part = chunks->left < bytes - at ? (size_t)chunks->left : bytes - at;
		*ret_part = data + at;
		*ret_part_bytes = part;
		at += part;
		chunks->left -= part;
		chunks->state = chunks->left > 0 ? CHUNK_DATA : CHUNK_DATA_END;
	}
	*ret_used = at;
	return HTTP1_MORE;
}
