/* node/files/images/fetch/sources.h: which node to ask for a blob, by what was seen of it.
 *
 * A source is known by its URL. Those that failed of late, that are asked for two things already
 * and that were measured to be slow come later. Where a blob comes from several at once, those are
 * not asked at all.
 *
 * Pure.
 */
#ifndef NODE_FILES_IMAGES_SOURCES_H
#define NODE_FILES_IMAGES_SOURCES_H

#include "node/files/images/fetch/fetch.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SOURCES_MAX          16 /* that are remembered */
#define SOURCES_REQUESTS_MAX 2  /* to one at a time, while others have fewer */
#define SOURCES_SHUN_MS                                                                            \
	10000 /* one that failed comes last for so long; one that is slow may try again */

struct sources {
	struct sources_node {
		char base_url[FETCH_URL_BYTES];
		uint64_t bytes_per_s; /* 0: not measured */
		uint64_t failed_ms;   /* 0: it did not fail */
		uint64_t seen_ms;     /* when the newest request ended */
		unsigned active;      /* requests that run */
	} node[SOURCES_MAX];
	size_t count;
};

/* The order in which to ask: ret_urls has room for `count`. Equals stay as they are. */
void sources_sort(const struct sources *sources, const char (*urls)[FETCH_URL_BYTES], size_t count,
	uint64_t now_ms, char (*ret_urls)[FETCH_URL_BYTES]);

/* Which to ask besides others for a blob that comes from several: an index, or `count`: none.
 * asked[i]: it is asked for it already. must: nobody is; then none is too busy or too slow. */
size_t sources_choose(const struct sources *sources, const char (*urls)[FETCH_URL_BYTES],
	size_t count, const bool *asked, bool must, uint64_t now_ms);

/* A request begins; one sources_end() belongs to it. */
void sources_begin(struct sources *sources, const char *base_url);
/* It brought so many bytes in so many milliseconds. */
void sources_end(struct sources *sources, const char *base_url, uint64_t bytes, uint64_t took_ms,
	bool failed, uint64_t now_ms);
/* What it sent was wrong, as was found later. */
void sources_blame(struct sources *sources, const char *base_url, uint64_t now_ms);

/* One that sends fewer bytes/s is better left for another. 0: none was measured. */
uint64_t sources_slow_bytes(const struct sources *sources);

#endif
