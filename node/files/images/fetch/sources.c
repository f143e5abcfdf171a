#include "node/files/images/fetch/sources.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define SOURCES_MEASURED_MIN (UINT64_C(256) << 10) /* shorter requests say nothing about speed */
#define SOURCES_SLOW_PART    16 /* less than this part of the best's speed is not borne */
#define SOURCES_HINDER_PART  4  /* ... is not asked besides better ones */

/* The worst counts most. */
enum { DEMERIT_SLOW = 1, DEMERIT_BUSY = 2, DEMERIT_FAILED = 4, DEMERITS_END = 8 };

/* sources->count: it is not known. */
static size_t index_of(const struct sources *sources, const char *base_url)
{
	size_t i = 0;

	while (i < sources->count && strcmp(sources->node[i].base_url, base_url) != 0)
		i++;
	return i;
}

/* Addresses have changed often: those that nobody asks now are forgotten. */
static void forget(struct sources *sources)
{
	size_t kept = 0;

	for (size_t i = 0; i < sources->count; i++)
		if (sources->node[i].active > 0)
			sources->node[kept++] = sources->node[i];
	sources->count = kept;
}

/* NULL: it is not known, and there is no room for another one. */
static struct sources_node *find_or_add(struct sources *sources, const char *base_url)
{
	size_t i = index_of(sources, base_url);
	struct sources_node *node;

	if (i < sources->count)
		return &sources->node[i];
	if (sources->count == SOURCES_MAX)
		forget(sources);
	if (sources->count == SOURCES_MAX)
		return NULL;
	node = &sources->node[sources->count++];
	*node = (struct sources_node){0};
	snprintf(node->base_url, sizeof node->base_url, "%s", base_url);
	return node;
}

static uint64_t best_speed(const struct sources *sources)
{
	uint64_t best = 0;

	for (size_t i = 0; i < sources->count; i++)
		if (sources->node[i].bytes_per_s > best)
			best = sources->node[i].bytes_per_s;
	return best;
}

/* 0 is best. */
static unsigned demerits(const struct sources *sources, const char *base_url, uint64_t now_ms)
{
	size_t i = index_of(sources, base_url);
	const struct sources_node *node = &sources->node[i];
	unsigned result = 0;

	if (i == sources->count)
		return 0;
	if (node->failed_ms != 0 && now_ms - node->failed_ms < SOURCES_SHUN_MS)
		result += DEMERIT_FAILED;
	if (node->active >= SOURCES_REQUESTS_MAX)
		result += DEMERIT_BUSY;
	if (node->bytes_per_s != 0 && node->bytes_per_s < best_speed(sources) / 2)
		result += DEMERIT_SLOW;
	return result;
}

void sources_sort(const struct sources *sources, const char (*urls)[FETCH_URL_BYTES], size_t count,
	uint64_t now_ms, char (*ret_urls)[FETCH_URL_BYTES])
{
	size_t sorted = 0;

	assert(sources != NULL && ret_urls != NULL && count <= SOURCES_MAX);
	for (unsigned level = 0; level < DEMERITS_END; level++)
		for (size_t i = 0; i < count; i++)
			if (demerits(sources, urls[i], now_ms) == level)
				memcpy(ret_urls[sorted++], urls[i], FETCH_URL_BYTES);
	assert(sorted == count);
}

/* Its piece would hold up those of the others. What was measured is believed for a while. */
static bool is_hindrance(const struct sources *sources, const char *base_url, uint64_t now_ms)
{
	size_t i = index_of(sources, base_url);
	const struct sources_node *node = &sources->node[i];

	return i < sources->count && node->bytes_per_s != 0 &&
	       node->bytes_per_s < best_speed(sources) / SOURCES_HINDER_PART &&
	       now_ms - node->seen_ms < SOURCES_SHUN_MS;
}

size_t sources_choose(const struct sources *sources, const char (*urls)[FETCH_URL_BYTES],
	size_t count, const bool *asked, bool must, uint64_t now_ms)
{
	unsigned best = must ? DEMERIT_FAILED : DEMERIT_BUSY, level;
	size_t result = count;

	assert(sources != NULL && urls != NULL && asked != NULL);
	for (size_t i = 0; i < count; i++) {
		if (asked[i] || (!must && is_hindrance(sources, urls[i], now_ms)))
			continue;
		level = demerits(sources, urls[i], now_ms);
		if (level < best) {
			best = level;
			result = i;
		}
	}
	return result;
}

void sources_begin(struct sources *sources, const char *base_url)
{
	struct sources_node *node = find_or_add(sources, base_url);

	if (node != NULL)
		node->active++;
}

void sources_end(struct sources *sources, const char *base_url, uint64_t bytes, uint64_t took_ms,
	bool failed, uint64_t now_ms)
{
	struct sources_node *node = find_or_add(sources, base_url);
	uint64_t speed = bytes * 1000 / (took_ms > 0 ? took_ms : 1);

	if (node == NULL)
		return;
	if (node->active > 0) /* there may have been no room for it when it began */
		node->active--;
	node->failed_ms = failed ? now_ms : 0;
	node->seen_ms = now_ms;
	if (bytes >= SOURCES_MEASURED_MIN) {
		node->bytes_per_s =
			node->bytes_per_s == 0 ? speed : (3 * node->bytes_per_s + speed) / 4;
	}
}

void sources_blame(struct sources *sources, const char *base_url, uint64_t now_ms)
{
	struct sources_node *node = find_or_add(sources, base_url);

	if (node != NULL)
		node->failed_ms = now_ms;
}

uint64_t sources_slow_bytes(const struct sources *sources)
{
	return best_speed(sources) / SOURCES_SLOW_PART;
}
