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
	size_t bytes = host[0] == '[' ? strcspn(host, "]/") : 0;

	bytes += strcspn(host + bytes, ":/");

	snprintf(ret_host, host_bytes, "%.*s", (int)bytes, host);
	return host + bytes;
}

ipaddr boot_url_ip(const char *url)
{
	char host[TEXT_IP_HOST_BYTES + 8]; /* a truncated name is too long for an address */
	ipaddr ip;

	boot_url_host(url, host, sizeof host);
	host[strcspn(host, "]")] = '\0';
	return text_ip_parse(host + (host[0] == '['), &ip) == 0 ? ip : 0;
}
