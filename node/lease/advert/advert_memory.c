#include "node/lease/advert/advert_memory.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PREFIX_BYTES        (IP6_ADDRESS_BYTES + 1)
#define PREFIX_OPTION_BYTES 32
#define DNS_OVERHEAD_BYTES  15 /* of an option: its header, and at most 7 bytes of padding */
#define HOUR_MS             UINT64_C(3600000)
#define HOURS_MAX           24 /* the longest lifetime that a node advertises */

static const char *const kind_names[ADVERT_ITEM_KINDS] = {
	"on-link", "autonomous", "server", "domain"};

static bool is_prefix(const struct advert_item *item)
{
	return item->kind == ADVERT_ITEM_ON_LINK || item->kind == ADVERT_ITEM_AUTONOMOUS;
}

static uint8_t flag_of(enum advert_item_kind kind)
{
	return kind == ADVERT_ITEM_ON_LINK ? ND_PREFIX_ON_LINK : ND_PREFIX_AUTONOMOUS;
}

static bool has_same_value(const struct advert_item *one, const struct advert_item *other)
{
	return one->size == other->size && memcmp(one->value, other->value, one->size) == 0;
}

/* Its index, or memory->count. */
static size_t find(const struct advert_memory *memory, const struct advert_item *item)
{
	size_t at = 0;

	while (at < memory->count &&
		(memory->items[at].kind != item->kind || !has_same_value(&memory->items[at], item)))
		at++;
	return at;
}

/* ---- the items of an advertisement */

struct visitor {
	/* `item` has its kind, value, until_ms and network. */
	void (*visit)(void *ctx, const struct advert_item *item);
	void *ctx;
	uint64_t now_ms;
	ipaddr network; /* for servers and domains; a prefix has its own */
};

static void visit_prefixes(const struct nd_message *message, const struct visitor *visitor)
{
	struct nd_prefix prefix;

	for (size_t at = 0; nd_next_prefix(message, &at, &prefix);) {
		struct advert_item item = {.size = PREFIX_BYTES,
			.network = prefix.network,
			.until_ms = visitor->now_ms + prefix.valid_seconds * UINT64_C(1000)};

		ip_write(prefix.network, item.value);
		item.value[IP6_ADDRESS_BYTES] = prefix.length;
		for (item.kind = ADVERT_ITEM_ON_LINK; is_prefix(&item); item.kind++)
			if (prefix.flags & flag_of(item.kind))
				visitor->visit(visitor->ctx, &item);
	}
}

/* The size of the uncompressed name at the cursor; 0 at the padding. */
static size_t name_size(struct cursor_reader list)
{
	const size_t first = list.at;

	for (uint8_t label; (label = cursor_u8(&list)) != 0;)
		cursor_bytes(&list, label);
	return list.failed || list.at - first == 1 ? 0 : list.at - first;
}

static void visit_dns(
	const struct nd_message *message, enum advert_item_kind kind, const struct visitor *visitor)
{
	const bool is_server = kind == ADVERT_ITEM_SERVER;
	struct cursor_reader list;

	for (size_t at = 0; nd_next_option(message, is_server ? ND_RDNSS : ND_DNSSL, &at, &list);) {
		struct advert_item item = {.kind = kind, .network = visitor->network};

		cursor_u16(&list);
		item.until_ms = visitor->now_ms + cursor_u32(&list) * UINT64_C(1000);
		while ((item.size = is_server ? IP6_ADDRESS_BYTES : name_size(list)) > 0 &&
			item.size <= cursor_left(&list) && item.size <= ADVERT_ITEM_BYTES) {
			cursor_copy(&list, item.value, item.size);
			visitor->visit(visitor->ctx, &item);
		}
	}
}

static void visit_items(const uint8_t *options, size_t bytes, const struct visitor *visitor)
{
	const struct nd_message message = {.options = options, .options_bytes = bytes};

	visit_prefixes(&message, visitor);
	visit_dns(&message, ADVERT_ITEM_SERVER, visitor);
	visit_dns(&message, ADVERT_ITEM_DOMAIN, visitor);
}

/* ---- remembering */

static void remember(struct advert_memory *memory, const struct advert_item *item)
{
	size_t at = find(memory, item);
	const uint64_t router_until_ms = at < memory->count ? memory->items[at].router_until_ms : 0;

	if (at == ADVERT_ITEMS_MAX) {
		at = 0;
		for (size_t i = 1; i < memory->count; i++)
			at = memory->items[i].until_ms < memory->items[at].until_ms ? i : at;
	}
	memory->count += at == memory->count;
	memory->items[at] = *item;
	memory->items[at].router_until_ms = router_until_ms;
}

static void on_advertised(void *ctx, const struct advert_item *item)
{
	remember(ctx, item);
}

void advert_memory_add(struct advert_memory *memory, const struct advert_content *content,
	ipaddr network, uint64_t now_ms)
{
	visit_items(content->options, content->options_bytes,
		&(struct visitor){on_advertised, memory, now_ms, network});
}

static void on_heard(void *ctx, const struct advert_item *item)
{
	struct advert_memory *memory = ctx;
	const size_t at = find(memory, item);

	if (at < memory->count)
		memory->items[at].router_until_ms = item->until_ms;
}

void advert_memory_hear(
	struct advert_memory *memory, const struct nd_message *advertisement, uint64_t now_ms)
{
	visit_items(advertisement->options, advertisement->options_bytes,
		&(struct visitor){on_heard, memory, now_ms, 0});
}

/* ---- what is stale */

struct search {
	const struct advert_item *wanted;
	bool is_found;
};

static void on_searched(void *ctx, const struct advert_item *item)
{
	struct search *search = ctx;

	search->is_found |=
		item->kind == search->wanted->kind && has_same_value(item, search->wanted);
}

static bool content_has(const struct advert_content *content, const struct advert_item *item)
{
	struct search search = {item, false};

	visit_items(content->options, content->options_bytes,
		&(struct visitor){on_searched, &search, 0, 0});
	return search.is_found;
}

/* The item's own subnet decides, not this node's link: a node that has only lost or changed its
 * address must not withdraw what the others advertise. A prefix stays on the link for as long as its
 * subnet exists, so that machines with a lease can still reach each other. */
static bool is_configured(
	const struct advert_item *item, const struct model *model, const char *interface)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, item->network);
	struct advert_link link;

	if (subnet == NULL || strcmp(msg_subnet_interface(subnet), interface) != 0)
		return false;
	if (item->kind == ADVERT_ITEM_ON_LINK)
		return subnet->prefix_len == item->value[IP6_ADDRESS_BYTES];
	advert_link_of_subnet(model, subnet, &link);
	return content_has(&link.alone, item);
}

static bool is_withdrawn(const struct advert_item *item, uint64_t now_ms)
{
	return item->is_stale && now_ms >= item->router_until_ms;
}

bool advert_memory_review(struct advert_memory *memory, const struct model *model,
	const char *interface, const struct advert_link *link, uint64_t now_ms)
{
	bool has_withdrawn = false;
	size_t kept = 0;

	for (size_t i = 0; i < memory->count; i++) {
		struct advert_item *item = &memory->items[i];

		if (now_ms >= item->until_ms)
			continue;
		/* `alone` counts beside a router, too: its arrival must not withdraw anything. */
		item->is_stale = !content_has(&link->alone, item) &&
				 !content_has(&link->beside_router, item) &&
				 !is_configured(item, model, interface);
		has_withdrawn |= is_withdrawn(item, now_ms);
		memory->items[kept++] = *item;
	}
	memory->count = kept;
	return has_withdrawn;
}

/* ---- withdrawing */

/* One option has both flags of a prefix, as the option that advertised it did. */
static void withdraw_prefix(const struct advert_memory *memory, size_t index,
	struct cursor_writer *options, uint64_t now_ms)
{
	const struct advert_item *item = &memory->items[index];
	struct nd_prefix prefix = {.network = item->network,
		.length = item->value[IP6_ADDRESS_BYTES],
		.flags = flag_of(item->kind)};

	for (size_t i = 0; i < memory->count; i++) {
		const struct advert_item *other = &memory->items[i];

		if (!is_prefix(other) || !has_same_value(item, other) ||
			!is_withdrawn(other, now_ms))
			continue;
		if (i < index)
			return;
		prefix.flags |= flag_of(other->kind);
	}
	nd_put_prefix(options, &prefix);
}

static bool has_prefix(const struct advert_content *content, const struct advert_item *item)
{
	struct advert_item on_link = *item;

	on_link.kind = ADVERT_ITEM_ON_LINK; /* a node advertises every prefix with this flag */
	return is_prefix(item) && content_has(content, &on_link);
}

bool advert_memory_withdraw(const struct advert_memory *memory, size_t *at,
	struct advert_content *content, uint64_t now_ms)
{
	struct cursor_writer room;
	bool has_skipped = false;

	cursor_writer_init(&room, content->options + content->options_bytes,
		sizeof content->options - content->options_bytes);
	for (; *at < memory->count; ++*at) {
		const struct advert_item *item = &memory->items[*at];
		const size_t bytes =
			is_prefix(item) ? PREFIX_OPTION_BYTES : DNS_OVERHEAD_BYTES + item->size;

		if (!is_withdrawn(item, now_ms))
			continue;
		if (room.capacity - room.size < bytes)
			break;
		if (has_prefix(content, item))
			has_skipped = true;
		else if (is_prefix(item))
			withdraw_prefix(memory, *at, &room, now_ms);
		else
			nd_put_dns(&room, item->kind == ADVERT_ITEM_SERVER ? ND_RDNSS : ND_DNSSL, 0,
				item->value, item->size);
	}
	content->options_bytes += room.size;
	return *at == memory->count && !has_skipped;
}

/* ---- text: kind, network, hours that are left, value */

char *advert_memory_text(const struct advert_memory *memory, uint64_t now_ms)
{
	struct strbuf text = {0};
	char value[2 * ADVERT_ITEM_BYTES + 1];

	for (size_t i = 0; i < memory->count; i++) {
		const struct advert_item *item = &memory->items[i];

		if (item->until_ms > now_ms)
			strbuf_printf(&text, "%s %s %" PRIu64 " %s\n", kind_names[item->kind],
				TEXT_IP(item->network),
				(item->until_ms - now_ms + HOUR_MS - 1) / HOUR_MS,
				text_hex_format(item->value, item->size, value, sizeof value));
	}
	return strbuf_take(&text);
}

static bool has_valid_value(const struct advert_item *item)
{
	struct cursor_reader value;

	cursor_reader_init(&value, item->value, item->size);
	if (is_prefix(item))
		return item->size == PREFIX_BYTES && item->value[IP6_ADDRESS_BYTES] <= 128 &&
		       ip_read(item->value, IP6_ADDRESS_BYTES) == item->network;
	return item->size > 0 &&
	       item->size ==
		       (item->kind == ADVERT_ITEM_SERVER ? IP6_ADDRESS_BYTES : name_size(value));
}

static void read_line(struct advert_memory *memory, const char *line, uint64_t now_ms)
{
	char kind[16], network[48], hours_text[8], value[2 * ADVERT_ITEM_BYTES + 1];
	struct advert_item item = {.kind = 0};
	uint64_t hours;

	if (sscanf(line, "%15s %47s %7s %510s", kind, network, hours_text, value) != 4)
		return;
	while (item.kind < ADVERT_ITEM_KINDS && strcmp(kind, kind_names[item.kind]) != 0)
		item.kind++;
	if (item.kind == ADVERT_ITEM_KINDS || text_ip_parse(network, &item.network) != 0 ||
		!ip_is6(item.network) || text_u64_parse(hours_text, HOURS_MAX, &hours) != 0 ||
		text_hex_parse(value, item.value, sizeof item.value, &item.size) != 0 ||
		!has_valid_value(&item))
		return;
	item.until_ms = now_ms + hours * HOUR_MS;
	remember(memory, &item);
}

void advert_memory_read(struct advert_memory *memory, const char *text, uint64_t now_ms)
{
	for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1)
		read_line(memory, text, now_ms);
}
