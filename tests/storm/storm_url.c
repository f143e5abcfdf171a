#include "tests/storm/storm_url.h"

#include "proto/base/text.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define URL_SCHEME_BYTES 7 /* of "http://" and "tftp://" */

bool storm_url_parse(const char *url, struct storm_url *ret_url)
{
	struct storm_url parsed = {.ip = 0};
	const char *from = url + URL_SCHEME_BYTES, *path;
	char host[64], *colon;
	uint64_t port;

	assert(url != NULL && ret_url != NULL);
	parsed.is_tftp = strncmp(url, "tftp://", URL_SCHEME_BYTES) == 0;
	if (!parsed.is_tftp && strncmp(url, "http://", URL_SCHEME_BYTES) != 0)
		return false;
	parsed.port = parsed.is_tftp ? 69 : 80;
	path = from + strcspn(from, "/");
	if ((size_t)(path - from) >= sizeof host || strlen(path) >= sizeof parsed.path)
		return false;
	snprintf(host, sizeof host, "%.*s", (int)(path - from), from);
	colon = strchr(host, ':');
	if (colon != NULL) {
		if (text_u64_parse(colon + 1, UINT16_MAX, &port) != 0)
			return false;
		parsed.port = (uint16_t)port;
		*colon = '\0';
	}
	if (text_ip4_parse(host, &parsed.ip) != 0)
		return false;
	path += parsed.is_tftp && *path == '/';
	strcpy(parsed.path, *path != '\0' || parsed.is_tftp ? path : "/");
	*ret_url = parsed;
	return true;
}
