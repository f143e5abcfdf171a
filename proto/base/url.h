/* proto/base/url.h: percent-encoding (RFC 3986 §2.1), and the base URL of a server. Pure. */
#ifndef PROTO_BASE_URL_H
#define PROTO_BASE_URL_H

#include "proto/base/ip.h"
#include "proto/base/strbuf.h"

#define URL_BASE_BYTES 64

/* Appends `text` with every byte encoded, except the unreserved characters and those in `keep`. */
void url_add_encoded(struct strbuf *out, const char *text, const char *keep);
/* "http://10.0.0.1:80", "https://[2001:db8::1]:443". Returns ret_url. */
char *url_base(const char *scheme, ipaddr ip, unsigned port, char ret_url[URL_BASE_BYTES]);

#endif
