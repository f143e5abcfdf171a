#include "proto/base/url_mask.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <string.h>
#include <strings.h>

#define MASK   "***"
#define DIGITS "0123456789"

static bool ends_with(const char *text, const char *end, const char *suffix)
{
	const size_t bytes = strlen(suffix);

	return (size_t)(end - text) >= bytes && strncasecmp(end - bytes, suffix, bytes) == 0;
}

/* What a text has up to the next white space. A word may hold many URLs, and is searched only once. */
struct word {
	const char *end;
	const char *last_at; /* its last '@'; NULL: none */
	bool is_at_harmless; /* a version of an image or the name of a file follows it */
};

/* "prev/", or hexadecimal digits and a slash after an optional "sha256:" */
static bool is_version(const char *text)
{
	const char *digits = text + (text_begins_with(text, "sha256:") ? strlen("sha256:") : 0);
	const size_t count = strspn(digits, DIGITS "abcdef");

	return text_begins_with(text, "prev/") || (count > 0 && digits[count] == '/');
}

static struct word word_at(const char *text)
{
	const size_t bytes = strcspn(text, " \t\r\n");
	const char *end = text + bytes, *at = memrchr(text, '@', bytes);

	return (struct word){end, at,
		at != NULL && (memchr(at, '/', (size_t)(end - at)) == NULL || is_version(at + 1))};
}

/* "localhost:", or an IPv4 address and a colon */
static bool is_plainly_host(const char *authority)
{
	const char *dot = authority + strspn(authority, DIGITS);
	const size_t rest = dot > authority && *dot == '.' ? strspn(dot + 1, DIGITS ".") : 0;

	return text_begins_with(authority, "localhost:") || (rest > 0 && dot[1 + rest] == ':');
}

/* The '@' that ends the credentials at the start of `authority`; NULL if there are none. */
static const char *find_credentials_end(const char *authority, const struct word *word, bool is_web)
{
	const size_t bytes = strcspn(authority, "/?# \t\r\n");
	const char *at = memrchr(authority, '@', bytes), *colon = memchr(authority, ':', bytes);

	if (colon == NULL || authority[0] == '[')
		return is_web ? at : NULL;
	if (at != NULL && at < colon)
		return is_web ? at : NULL;
	/* "a:12/b@c/" is either a port and a path, or a password with a slash. */
	if (at == NULL && colon + 1 + strspn(colon + 1, DIGITS) == authority + bytes &&
		colon[1] != '/' && colon[1] != '?' && colon[1] != '#' &&
		(word->is_at_harmless || is_plainly_host(authority)))
		return NULL;
	/* A password that was not percent-encoded may contain any of "/?#@". */
	return word->last_at != NULL && word->last_at >= authority ? word->last_at : NULL;
}

char *url_mask_text(const char *text)
{
	struct strbuf out = {0};
	struct word word = {.end = text};

	for (const char *mark; (mark = strstr(text, "://")) != NULL;) {
		const char *authority = mark + 3;

		if (authority > word.end)
			word = word_at(authority);
		const char *end = find_credentials_end(authority, &word,
			ends_with(text, mark, "http") || ends_with(text, mark, "https"));

		strbuf_add_bytes(&out, text, (size_t)(authority - text));
		if (end != NULL)
			strbuf_add(&out, MASK);
		text = end != NULL ? end : authority;
	}
	strbuf_add(&out, text);
	return strbuf_take(&out);
}

char *url_mask_invalid(const char *word)
{
	const char *at = strrchr(word, '@'), *colon = strchr(word, ':');

	if (at == NULL || colon == NULL || colon > at)
		return mem_strdup(word);
	const int scheme_bytes = strncmp(colon, "://", 3) == 0 ? (int)(colon - word) + 3 : 0;
	return mem_printf("%.*s" MASK "%s", scheme_bytes, word, at);
}
