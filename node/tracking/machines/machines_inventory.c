#include "node/tracking/machines/machines_inventory.h"

#include "proto/base/hash.h"
#include "proto/base/text_copy.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <string.h>

#define PROBES 8 /* slots that an address may be in */

static size_t hash_of(const uint8_t *mac, size_t bytes)
{
	uint32_t hash = hash_fnv32(HASH_FNV32_START, mac, bytes);

	return hash ^ hash >> 15;
}

static struct machines_entry *find(
	struct machines_inventory *inventory, const struct event *event, bool *ret_is_there)
{
	size_t at = hash_of(event->mac, event->mac_bytes);
	struct machines_entry *room = NULL;

	*ret_is_there = false;
	for (size_t i = 0; i < PROBES; i++) {
		struct machines_entry *entry = &inventory->slot[(at + i) % MACHINES_SLOTS];
		if (entry->mac_bytes == event->mac_bytes &&
			memcmp(entry->mac, event->mac, event->mac_bytes) == 0) {
			*ret_is_there = true;
			return entry;
		}
		if (entry->mac_bytes == 0 && room == NULL)
			room = entry;
	}
	return room;
}

static bool is_dhcp(Pxe__EventKind kind)
{
	return kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_OFFER ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_REQUEST ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_ACK ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_INFORM ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_REFUSED ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_OBSERVED;
}

/* A machine that gets no reply gets no record either, but an existing one follows it to that link. */
static bool is_ignored_on_link(const struct event *event, const Pxe__Machine *known)
{
	return event->kind == PXE__EVENT_KIND__EVENT_DHCP_IGNORED && known != NULL &&
	       event->arrival_ip != 0;
}

static bool tells_address(const struct event *event)
{
	return event->ip != 0 && event->ip != IP6_ANY &&
	       (event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK ||
		       event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY ||
		       event->kind == PXE__EVENT_KIND__EVENT_DHCP_OBSERVED);
}

/* The machine boots what we say: some profiles have no script, their boot program is all. */
static bool is_boot(const struct event *event)
{
	return event_is_script(event) ||
	       ((event->kind == PXE__EVENT_KIND__EVENT_TFTP_START ||
			event->kind == PXE__EVENT_KIND__EVENT_HTTP_START) &&
		       event->stage == PXE__BOOT_STAGE__STAGE_LOADER && event->profile[0] != '\0');
}

/* An iPXE that was loaded may be of another architecture than the firmware. */
static bool tells_arch(const struct event *event, const Pxe__Machine *known)
{
	return event->arch != 0 && event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM &&
	       (known == NULL || !known->has_arch || !event->is_ipxe);
}

/* The class of a system counts only for a device without boot firmware, such as a switch. */
static bool tells_class(const struct event *event, const Pxe__Machine *known)
{
	return tells_arch(event, known) || known == NULL || !known->has_arch;
}

bool machines_inventory_is_urgent(const struct event *event, const Pxe__Machine *known)
{
	/* It may have chosen this profile from a menu, and is about to fetch its templates. */
	if (event_is_script(event) &&
		(known == NULL || strcmp(known->profile, event->profile) != 0))
		return true;
	return is_dhcp(event->kind) && tells_arch(event, known) &&
	       (known == NULL || !known->has_arch || known->arch != event->arch - 1);
}

/* What the event says that the record does not. Firmware knows the architecture, a system its name;
 * an iPXE that was loaded tells its own class, which is not the machine's. */
static struct machines_entry news_of(
	const struct event *event, const Pxe__Machine *known, const char *subnet, uint64_t now_ms)
{
	struct machines_entry news = {.mac_bytes = event->mac_bytes, .seen_ms = now_ms};
	bool firmware = event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM;

	memcpy(news.mac, event->mac, event->mac_bytes);
	if (event->system_state != 0) {
		news.system =
			(struct machines_report){event->system_state, event->revision, now_ms, ""};
		text_copy(news.system.text, sizeof news.system.text, event->text);
		return news;
	}
	if (is_boot(event)) {
		news.boot_ms = now_ms;
		text_copy(news.profile, sizeof news.profile, event->profile);
		return news;
	}
	news.link_ip[ip_is6(event->arrival_ip)] = event->arrival_ip;
	if (firmware || tells_class(event, known))
		news.traits[event->traits.bytes > 0 && (event->traits.data[0] & TRAITS_IPXE) != 0] =
			event->traits;
	if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_IGNORED)
		return news;
	if (tells_arch(event, known)) {
		news.has_arch = true;
		news.arch = (uint16_t)(event->arch - 1);
	}
	if (tells_class(event, known))
		text_copy(news.vendor_class, sizeof news.vendor_class, event->vendor_class);
	/* The UUID in the DUID of an operating system need not be that of SMBIOS. */
	if (event->has_uuid && (firmware || !ip_is6(event->ip))) {
		news.has_uuid = true;
		memcpy(news.uuid, event->uuid, sizeof news.uuid);
	}
	if (!firmware)
		text_copy(news.hostname, sizeof news.hostname, event->hostname);
	if (tells_address(event)) {
		text_copy(news.host, sizeof news.host, event->host);
		*(ip_is6(event->ip) ? &news.ip6 : &news.ip) = event->ip;
		/* A dual-stack machine keeps the subnet of its IPv4 address. */
		if (news.ip != 0 || known == NULL || known->ip.len == 0)
			text_copy(news.subnet, sizeof news.subnet, subnet);
	}
	return news;
}

static bool text_differs(const char *news, const char *known)
{
	return news[0] != '\0' && strcmp(news, known) != 0;
}

static bool is_of_boot(const struct traits *traits)
{
	return traits->bytes > 0 && (traits->data[0] & TRAITS_SYSTEM) == 0;
}

/* A system may run several DHCP clients in each start, so its traits wait for another change. */
static bool traits_differ(const struct traits *news, const Pxe__Machine *known)
{
	if (!is_of_boot(news))
		return false;
	const size_t at = traits_find(known, news->data[0]);

	return at == known->n_traits || known->traits[at].len != news->bytes ||
	       memcmp(known->traits[at].data, news->data, news->bytes) != 0;
}

static bool differs(const struct machines_entry *news, const Pxe__Machine *known)
{
	return known == NULL || news->boot_ms != 0 || news->system.state != 0 ||
	       traits_differ(&news->traits[0], known) || traits_differ(&news->traits[1], known) ||
	       (news->link_ip[0] != 0 && msg_ip_get(known->link_ip) != news->link_ip[0]) ||
	       (news->link_ip[1] != 0 && msg_ip_get(known->link_ip6) != news->link_ip[1]) ||
	       known->last_ms + MACHINES_REFRESH_MS <= news->seen_ms ||
	       (news->has_arch && (!known->has_arch || known->arch != news->arch)) ||
	       (news->has_uuid &&
		       (known->uuid.len != sizeof news->uuid ||
			       memcmp(known->uuid.data, news->uuid, sizeof news->uuid) != 0)) ||
	       (news->ip != 0 && msg_ip_get(known->ip) != news->ip) ||
	       (news->ip6 != 0 && msg_ip_get(known->ip6) != news->ip6) ||
	       (news->ip != 0 ? strcmp(news->host, known->host) != 0
			      : text_differs(news->host, known->host)) ||
	       text_differs(news->vendor_class, known->vendor_class) ||
	       text_differs(news->hostname, known->hostname) ||
	       text_differs(news->subnet, known->subnet);
}

static void take_text(char *text, const char *news)
{
	if (news[0] != '\0')
		text_copy(text, 64, news);
}

static void merge(struct machines_entry *entry, const struct machines_entry *news)
{
	entry->seen_ms = news->seen_ms;
	if (news->system.state != 0)
		entry->system = news->system;
	if (news->has_arch) {
		entry->has_arch = true;
		entry->arch = news->arch;
	}
	if (news->has_uuid) {
		entry->has_uuid = true;
		memcpy(entry->uuid, news->uuid, sizeof entry->uuid);
	}
	entry->ip = news->ip != 0 ? news->ip : entry->ip;
	entry->ip6 = news->ip6 != 0 ? news->ip6 : entry->ip6;
	for (size_t i = 0; i < 2; i++)
		entry->link_ip[i] = news->link_ip[i] != 0 ? news->link_ip[i] : entry->link_ip[i];
	for (size_t i = 0; i < 2; i++)
		if (is_of_boot(&news->traits[i]) || entry->traits[i].bytes == 0)
			entry->traits[i] = news->traits[i];
	entry->boot_ms = news->boot_ms != 0 ? news->boot_ms : entry->boot_ms;
	if (news->has_arch || !entry->has_arch)
		take_text(entry->vendor_class, news->vendor_class);
	take_text(entry->hostname, news->hostname);
	if (news->ip != 0 || entry->ip == 0)
		take_text(entry->subnet, news->subnet);
	if (news->ip != 0)
		entry->host[0] = '\0';
	take_text(entry->host, news->host);
	take_text(entry->profile, news->profile);
}

bool machines_inventory_sees_boots(const struct machines_inventory *inventory, uint64_t now_ms)
{
	return now_ms - inventory->booting_ms < MACHINES_PACE_MS;
}

static bool may_be_new(struct machines_inventory *inventory, uint64_t now_ms)
{
	if (inventory->new_second != now_ms / 1000) {
		uint64_t refill = (now_ms / 1000 - inventory->new_second) * MACHINES_NEW_PER_S;
		inventory->burst_used -=
			refill < inventory->burst_used ? refill : inventory->burst_used;
		inventory->new_second = now_ms / 1000;
		inventory->new_count = 0;
	}
	if (inventory->new_count++ < MACHINES_NEW_PER_S)
		return true;
	if (!machines_inventory_sees_boots(inventory, now_ms) ||
		inventory->burst_used == MACHINES_NEW_BURST)
		return false;
	inventory->burst_used++;
	return true;
}

enum machines_news machines_inventory_step(struct machines_inventory *inventory,
	const struct event *event, const Pxe__Machine *known, bool is_exempt, const char *subnet,
	uint64_t now_ms)
{
	struct machines_entry news, *entry;
	bool is_there;

	assert(inventory != NULL && event != NULL && subnet != NULL);
	if (event->mac_bytes == 0 || event->mac_bytes > sizeof event->mac ||
		(!is_dhcp(event->kind) && !is_boot(event) && event->system_state == 0 &&
			!is_ignored_on_link(event, known)))
		return MACHINES_NOTHING;
	if (known == NULL && event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM)
		inventory->booting_ms = now_ms;
	news = news_of(event, known, subnet, now_ms);
	entry = find(inventory, event, &is_there);
	if (is_there) {
		merge(entry, &news);
		return MACHINES_KEPT;
	}
	if (!differs(&news, known))
		return MACHINES_NOTHING;
	if (entry == NULL || (known == NULL && !is_exempt && !may_be_new(inventory, now_ms))) {
		inventory->left_out++;
		return MACHINES_LEFT_OUT;
	}
	*entry = news;
	inventory->count++;
	return known == NULL ? MACHINES_NEW : MACHINES_KEPT;
}

size_t machines_inventory_take(
	struct machines_inventory *inventory, struct machines_entry *ret_entries, size_t max)
{
	size_t count = 0;

	assert(inventory != NULL && ret_entries != NULL);
	for (size_t i = 0; i < MACHINES_SLOTS && count < max && inventory->count > 0; i++) {
		if (inventory->slot[i].mac_bytes != 0) {
			ret_entries[count++] = inventory->slot[i];
			inventory->slot[i].mac_bytes = 0;
			inventory->count--;
		}
	}
	return count;
}
