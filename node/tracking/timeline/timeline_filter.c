#include "node/tracking/timeline/timeline_filter.h"

#include "proto/base/arena.h"
#include "proto/base/hash.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <fnmatch.h>
#include <string.h>

#define WILDCARDS  "*?[\\"
#define SEARCH_MAX 16 /* keys; searching for more costs as much as unpacking */

struct timeline_filter {
	const char *pattern;
	struct hash_table names, macs; /* of ProtobufCBinaryData */
	bool is_searchable;            /* every event that it takes contains one of these keys */
	struct arena arena;
};

static void set_add(
	struct timeline_filter *filter, struct hash_table *set, const void *data, size_t bytes)
{
	ProtobufCBinaryData *key = arena_alloc(&filter->arena, sizeof *key);

	*key = (ProtobufCBinaryData){bytes, (uint8_t *)arena_copy(&filter->arena, data, bytes)};
	hash_table_put(set, (uint32_t)hash_mixed(data, bytes, 0), key);
}

static bool set_has(const struct hash_table *set, const void *data, size_t bytes)
{
	const ProtobufCBinaryData *key;
	size_t cursor = 0;

	while (bytes > 0 &&
		(key = hash_table_next(set, (uint32_t)hash_mixed(data, bytes, 0), &cursor)) != NULL)
		if (key->len == bytes && memcmp(key->data, data, bytes) == 0)
			return true;
	return false;
}

static bool add_cards(void *ctx, const void *object)
{
	struct timeline_filter *filter = ctx;
	const Pxe__Host *host = object;

	if (host != NULL && timeline_filter_takes(filter, (ProtobufCBinaryData){0}, host->name))
		for (size_t i = 0; i < host->n_mac; i++)
			set_add(filter, &filter->macs, host->mac[i].data, host->mac[i].len);
	return true;
}

struct timeline_filter *timeline_filter_new(
	const struct model *model, const char *pattern, char *const *hosts, size_t host_count)
{
	struct timeline_filter *filter = mem_calloc(1, sizeof *filter);
	uint8_t mac[16];
	size_t mac_bytes;

	filter->pattern = arena_copy(&filter->arena, pattern, strlen(pattern));
	set_add(filter, &filter->names, pattern, strlen(pattern));
	if (text_hwaddr_parse(pattern, mac, &mac_bytes) == 0)
		set_add(filter, &filter->macs, mac, mac_bytes);
	for (size_t i = 0; i < host_count; i++) {
		if (strchr(hosts[i], ':') != NULL &&
			text_hwaddr_parse(hosts[i], mac, &mac_bytes) == 0)
			set_add(filter, &filter->macs, mac, mac_bytes);
		set_add(filter, &filter->names, hosts[i], strlen(hosts[i]));
		if (model != NULL)
			(void)add_cards(filter, model_host(model, hosts[i]));
	}
	if (model != NULL && strpbrk(pattern, WILDCARDS) != NULL)
		model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, add_cards, filter);
	else if (model != NULL)
		(void)add_cards(filter, model_host(model, pattern));
	filter->is_searchable = pattern[0] != '\0' && strpbrk(pattern, WILDCARDS) == NULL &&
				filter->names.count + filter->macs.count <= SEARCH_MAX;
	return filter;
}

void timeline_filter_free(struct timeline_filter *filter)
{
	if (filter == NULL)
		return;
	hash_table_fini(&filter->names);
	hash_table_fini(&filter->macs);
	arena_fini(&filter->arena);
	free(filter);
}

bool timeline_filter_takes(
	const struct timeline_filter *filter, ProtobufCBinaryData mac, const char *host)
{
	return filter->pattern[0] == '\0' || set_has(&filter->macs, mac.data, mac.len) ||
	       set_has(&filter->names, host, strlen(host)) ||
	       fnmatch(filter->pattern, host, 0) == 0;
}

static bool set_occurs_in(const struct hash_table *set, const uint8_t *data, size_t bytes)
{
	for (size_t i = 0; i < set->count; i++) { /* no key is ever removed */
		const ProtobufCBinaryData *key = set->nodes[i].item;

		if (memmem(data, bytes, key->data, key->len) != NULL)
			return true;
	}
	return false;
}

bool timeline_filter_may_take(
	const struct timeline_filter *filter, const uint8_t *packed, size_t bytes)
{
	return !filter->is_searchable || set_occurs_in(&filter->names, packed, bytes) ||
	       set_occurs_in(&filter->macs, packed, bytes);
}
