/* node/files/images/fetch/fetch_impl.h: the parts of a fetch: fetch.c asks one source after another,
 * fetch_wide.c several at once. */
#ifndef NODE_FILES_IMAGES_FETCH_IMPL_H
#define NODE_FILES_IMAGES_FETCH_IMPL_H

#include "node/files/images/fetch/fetch.h"
#include "proto/download/download.h"

#define FETCH_WRONG_DATA "the data does not match the requested file"

/* ---- fetch_curl.c */
void fetch_set_common(CURL *curl);
/* `query` may be NULL. */
void fetch_set_url(CURL *curl, const char *base_url, const uint8_t sha256[32], const char *query);
/* All but what becomes of the bytes, and which of them are asked for. is_borne: however slow. */
void fetch_set_options(const struct fetch *fetch, CURL *curl, const char *base_url, bool is_borne);

/* ---- fetch_wide.c */
/* Several sources bring the blob from *have on, which goes up. 1: all of it is written, none is
 * proved; 0: no source is left; negative errno. ret_error: as fetch_run(), when it is not 1. */
int fetch_wide(const struct fetch *fetch, struct blob_writer *writer, uint64_t *have,
	uint64_t *received, char *ret_error, size_t error_bytes);

#endif
