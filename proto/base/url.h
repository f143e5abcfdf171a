/* proto/base/url.h: percent-encoding (RFC 3986 §2.1). Pure. */
#ifndef PROTO_BASE_URL_H
#define PROTO_BASE_URL_H

#include "proto/base/strbuf.h"

/* Appends `text` with every byte encoded, except the unreserved characters and those in `keep`. */
void url_add_encoded(struct strbuf *out, const char *text, const char *keep);

#endif
