#include "proto/base/url.h"

#include "proto/base/text.h"

#include <stdio.h>
#include <string.h>

void url_add_encoded(struct strbuf *out, const char *text, const char *keep)
{
	for (; *text != '\0'; text++) {
		char c = *text;
		if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
			strchr("-._~", c) != NULL || strchr(keep, c) != NULL)
			strbuf_add_char(out, c);
		else
			strbuf_printf(out, "%%%02X", (unsigned char)c);
	}
}

char *url_base(const char *scheme, ipaddr ip, unsigned port, char ret_url[URL_BASE_BYTES])
{
	snprintf(ret_url, URL_BASE_BYTES, "%s://%s:%u", scheme, TEXT_IP_HOST(ip), port);
	return ret_url;
}
