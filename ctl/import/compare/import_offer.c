#include "ctl/import/compare/import_offer.h"

#include "ctl/import/compare/import_servers.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"
#include "proto/wire/dhcp/dhcp4_build.h"

#include <stdlib.h>
#include <string.h>

#define TEXT_BYTES 1024
#define RANGES_MAX RULE_POOLS_MAX /* of one link */
#define YEAR_S     (365u * 86400) /* as the importer writes a lease without end */

/* ---- the request */

static void put_sent(const struct old_asker *asker, struct dhcp4_builder *builder)
{
	const uint8_t *last[UINT8_MAX + 1] = {NULL};

	for (size_t at = 0; at < asker->bytes; at += 2u + asker->options[at + 1])
		last[asker->options[at]] = asker->options + at;
	for (unsigned code = 1; code < DHCP4_END; code++)
		if (last[code] != NULL && (code < DHCP4_REQUESTED_ADDRESS || code > 57))
			dhcp4_build_option(builder, (uint8_t)code, last[code] + 2, last[code][1]);
}

bool import_offer_question(const struct old *old, const struct old_client *client, uint16_t arch,
	bool is_ipxe, struct import_question *question)
{
	const struct old_asker *asker = &question->asker;
	struct dhcp4_header header = {.op = DHCP4_BOOTREQUEST, .htype = 1};
	struct dhcp4_builder builder;
	uint8_t wanted[DHCP4_END - 1];

	if ((is_ipxe && !old_kind_has_ipxe(arch)) ||
		!old_client_asker(old, client, arch, is_ipxe, &question->asker))
		return false;
	question->client = client;
	question->arch = arch;
	question->is_ipxe = is_ipxe;
	header.hlen = (uint8_t)asker->mac_bytes;
	memcpy(header.chaddr, asker->mac, asker->mac_bytes);
	for (size_t i = 0; i < sizeof wanted; i++)
		wanted[i] = (uint8_t)(i + 1);
	dhcp4_build_init(&builder, question->packet, IMPORT_OFFER_BYTES, IMPORT_OFFER_BYTES);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, DHCP4_DISCOVER);
	dhcp4_build_u16(&builder, DHCP4_MAX_MESSAGE_BYTES, 1500);
	dhcp4_build_option(&builder, DHCP4_PARAMETER_LIST, wanted, sizeof wanted);
	for (const struct old_range *at = asker->pool != NULL ? asker->pool->range : NULL;
		at != NULL; at = at->next) {
		if (old_is_in(client->subnet, at->first)) {
			dhcp4_build_ip4(&builder, DHCP4_REQUESTED_ADDRESS, ip_v4(at->first));
			break;
		}
	}
	put_sent(asker, &builder);
	question->size = dhcp4_build_finish(&builder);
	return question->size > 0;
}

/* ---- addresses */

struct ranges {
	uint64_t range[RANGES_MAX]; /* the first address, then the last */
	size_t count;
};

static void add_range(struct ranges *ranges, uint32_t first, uint32_t last)
{
	if (ranges->count < RANGES_MAX)
		ranges->range[ranges->count++] = (uint64_t)first << 32 | last;
}

static int by_address(const void *a, const void *b)
{
	uint64_t one = *(const uint64_t *)a, other = *(const uint64_t *)b;

	return (one > other) - (one < other);
}

static const char *ranges_text(struct ranges *ranges, char ret_text[TEXT_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, TEXT_BYTES);

	qsort(ranges->range, ranges->count, sizeof ranges->range[0], by_address);
	for (size_t i = 0; i < ranges->count; i++)
		strbuf_item(&text, ", ", "%s-%s", TEXT_IP4((uint32_t)(ranges->range[i] >> 32)),
			TEXT_IP4((uint32_t)ranges->range[i]));
	return ranges->count > 0 ? ret_text : NULL;
}

/* Its reservation, or the ranges of its link that admit it; NULL: it gets no address. */
static const char *old_address(const struct import_pair *pair, char ret_text[TEXT_BYTES])
{
	const struct old *old = pair->rows->old;
	const struct old_client *client = pair->question->client;
	struct old_client there = *client;
	struct ranges ranges = {.count = 0};
	uint32_t ip = ip_v4(old_client_address(client));

	if (ip != 0)
		return text_ip4_format(ip, ret_text);
	for (there.subnet = old->first[OLD_SUBNET]; there.subnet != NULL;
		there.subnet = there.subnet->next) {
		if (old_link_of(there.subnet) != old_link_of(client->subnet))
			continue;
		if ((ip = ip_v4(old_client_address(&there))) != 0)
			return text_ip4_format(ip, ret_text);
		for (const struct old_scope *pool = old->first[OLD_POOL]; pool != NULL;
			pool = pool->next) {
			if (!old_client_is_admitted(
				    old, &pair->question->asker, there.subnet, pool))
				continue;
			for (const struct old_range *at = pool->range; at != NULL; at = at->next)
				if (old_is_in(there.subnet, at->first))
					add_range(&ranges, ip_v4(at->first), ip_v4(at->last));
		}
	}
	return ranges_text(&ranges, ret_text);
}

static const char *new_address(
	const struct import_pair *pair, const Pxe__DhcpPreview *preview, char ret_text[TEXT_BYTES])
{
	struct ranges ranges = {.count = 0};

	if (preview->reserved)
		return text_ip4_format(pair->offer->header.yiaddr, ret_text);
	for (size_t i = 0; i < preview->n_ranges; i++)
		add_range(&ranges, msg_ip4_get(preview->ranges[i]->first_ip),
			msg_ip4_get(preview->ranges[i]->last_ip));
	return ranges_text(&ranges, ret_text);
}

static void compare_time(
	const struct import_pair *pair, const char *name, uint32_t old_s, uint8_t code)
{
	char old[TEXT_DURATION_BYTES], new[TEXT_DURATION_BYTES];
	uint32_t new_s = 0;
	bool is_sent = dhcp4_u32(pair->offer, code, &new_s);

	import_offer_row(pair, name, text_duration_format(old_s * UINT64_C(1000), old),
		is_sent ? text_duration_format(new_s * UINT64_C(1000), new) : NULL);
}

/* Timers that the old server left to the client follow from the lease. */
static void compare_times(const struct import_pair *pair)
{
	uint32_t lease_s = old_lease_s(pair->rows->old, pair->answer), new_s = 0;

	lease_s = lease_s == UINT32_MAX ? YEAR_S : lease_s;
	struct old_timers timers = old_timers_of(pair->answer, lease_s);
	bool is_same = dhcp4_u32(pair->offer, DHCP4_LEASE_SECONDS, &new_s) && new_s == lease_s;
	compare_time(pair, "lease", lease_s, DHCP4_LEASE_SECONDS);
	if (is_same || timers.value[0] != NULL)
		compare_time(pair, "renew", timers.seconds[0], DHCP4_RENEWAL_SECONDS);
	if (timers.value[1] != NULL || (is_same && timers.seconds[0] < timers.seconds[1]))
		compare_time(pair, "rebind", timers.seconds[1], DHCP4_REBINDING_SECONDS);
}

/* ---- all of one kind */

static void compare_replies(const struct import_pair *pair, const Pxe__DhcpPreview *preview)
{
	const struct import_question *question = pair->question;
	char old[TEXT_BYTES], new[TEXT_BYTES];
	bool is_proxy = question->client->subnet->is_proxy;
	const char *address = is_proxy ? NULL : old_address(pair, old);
	bool was_answered =
		!old_is_silent(pair->answer) &&
		(is_proxy ? old_kind_is_pxe(question->arch) &&
					(pair->load.file != NULL || pair->load.menu != NULL)
			  : address != NULL);

	/* A proxy is silent towards a client for which it has nothing to boot. */
	if (is_proxy && (was_answered || pair->offer != NULL)) {
		static const struct dhcp4_message none;
		struct import_pair both = *pair;

		both.offer = pair->offer != NULL ? pair->offer : &none;
		both.load = was_answered ? pair->load : (struct old_load){.file = NULL};
		import_offer_boot(&both, preview);
	} else if (!was_answered || pair->offer == NULL) {
		snprintf(new, sizeof new, "no: %s", preview->problem);
		import_offer_row(pair, "answered", was_answered ? "yes" : "no",
			pair->offer != NULL ? "yes"
			: was_answered      ? new
					    : "no");
	} else {
		import_offer_row(pair, "address", address, new_address(pair, preview, new));
		/* Else the client is compared in that other subnet of its link. */
		if (question->asker.pool == NULL && old_client_address(question->client) == 0)
			return;
		compare_times(pair);
		import_offer_options(pair);
		import_offer_boot(pair, preview);
	}
}

void import_offer_compare(struct import_rows *rows, const struct import_question *question,
	const Pxe__DhcpPreview *preview)
{
	struct dhcp4_message offer;
	struct old_answer answer;
	struct import_pair pair = {.rows = rows, .question = question, .answer = &answer};

	if (preview->offer.len > 0 &&
		dhcp4_decode(preview->offer.data, preview->offer.len, &offer) == DHCP4_OK)
		pair.offer = &offer;
	old_ask(rows->old, &question->asker, &answer);
	old_load_of(rows->old, &answer, question->arch, &pair.load);
	compare_replies(&pair, preview);
	import_offer_root(&pair);
	if (pair.offer != NULL)
		import_servers_search_reply(rows->servers, pair.offer, preview->script);
	if (rows->kinds++ == 0)
		rows->first_kind_end = rows->count;
}
