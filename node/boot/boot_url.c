#include "node/boot/boot_url.h"

#include "proto/base/text.h"
#include "proto/base/url.h"

#include <stdio.h>
#include <string.h>

void boot_url_path(struct strbuf *out, const char *path)
{
	url_add_encoded(out, path, "/@+");
}

char *boot_url_mac(const struct boot_client *client, char ret_text[TEXT_HWADDR_BYTES])
{
	text_hwaddr_format(client->mac, client->mac_bytes, ret_text);
	for (char *c = ret_text; *c != '\0'; c++)
		*c = *c == ':' ? '-' : *c;
	return ret_text;
}

const char *boot_url_host(const char *url, char *ret_host, size_t host_bytes)
{
	const char *scheme_end = strstr(url, "://");
	const char *host = scheme_end != NULL ? scheme_end + 3 : url;
	size_t bytes = strcspn(host, ":/");

	snprintf(ret_host, host_bytes, "%.*s", (int)bytes, host);
	return host + bytes;
}
