#include "node/boot/boot_url.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/url.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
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

unsigned boot_url_host(const char *url, char *ret_host, size_t host_bytes)
{
	CURLU *parsed = mem_check(curl_url());
	char *host = NULL, *port = NULL;

	if (curl_url_set(parsed, CURLUPART_URL, url,
		    CURLU_NON_SUPPORT_SCHEME | CURLU_ALLOW_SPACE) == CURLUE_OK) {
		(void)curl_url_get(parsed, CURLUPART_HOST, &host, 0);
		(void)curl_url_get(parsed, CURLUPART_PORT, &port, 0);
	}
	const unsigned number = port != NULL ? (unsigned)strtoul(port, NULL, 10) : 0;

	snprintf(ret_host, host_bytes, "%s", host != NULL ? host : "");
	curl_free(host);
	curl_free(port);
	curl_url_cleanup(parsed);
	return number;
}

ipaddr boot_url_ip(const char *url)
{
	char host[TEXT_IP_HOST_BYTES + 8]; /* a truncated name is too long for an address */
	ipaddr ip;

	boot_url_host(url, host, sizeof host);
	host[strcspn(host, "]")] = '\0';
	return text_ip_parse(host + (host[0] == '['), &ip) == 0 ? ip : 0;
}
