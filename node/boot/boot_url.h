/* node/boot/boot_url.h: parts of URLs. Pure. */
#ifndef NODE_BOOT_BOOT_URL_H
#define NODE_BOOT_BOOT_URL_H

#include "node/boot/boot.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/url.h"

#define BOOT_URL_BASE_BYTES URL_BASE_BYTES
#define BOOT_URL_PATH_BYTES (3 * 512) /* enough for any path that a node serves */

/* Appends a path, percent-encoded. */
void boot_url_path(struct strbuf *out, const char *path);
/* "52-54-00-aa-00-01"; "" if the client's MAC address is not known. Returns ret_text. */
char *boot_url_mac(const struct boot_client *client, char ret_text[TEXT_HWADDR_BYTES]);
/* "10.0.0.1" of "http://10.0.0.1:8080"; an IPv6 address keeps its brackets. It is "" if the URL
 * is malformed. Returns the port, or 0 if the URL names none. */
unsigned boot_url_host(const char *url, char *ret_host, size_t host_bytes);
/* The address that a URL names; 0 if its host is a name. */
ipaddr boot_url_ip(const char *url);

#endif
