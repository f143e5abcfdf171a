#include "node/link/observed/observed.h"

#include "node/link/observed/sighting.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/derived_ip.h"
#include "proto/wire/packet/ip6.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/state/levels.h"
#include "store/model/state/machine_map.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define WAYS            8 /* entries that an address can occupy */
#define SET_BITS        15
#define REFRESH_RECORDS 10000

_Static_assert(OBSERVED_ENTRIES == WAYS << SET_BITS, "the sets fill the table");
_Static_assert(OBSERVED_ENTRIES >= 2 * (MODEL_HOSTS_MAX + MODEL_MACHINES_MAX),
	"few sets overflow in a site of the largest size");

/* In order of precedence. */
enum source { SOURCE_NONE, SOURCE_UNCONFIRMED, SOURCE_RECORD, SOURCE_REQUEST };

struct owner {
	uint8_t mac[16];
	uint8_t mac_bytes; /* 0: none */
};

struct entry {
	uint64_t at_ms;
	ipaddr ip;
	struct owner owner, previous;
	uint8_t source;
};

struct observed {
	struct sightings *sightings;
	pthread_mutex_t lock;
	struct entry entry[OBSERVED_ENTRIES];
	size_t refresh_at; /* the index of the next machine record; only for the loop's thread */
};

struct observed *observed_new(void)
{
	struct observed *observed = mem_calloc(1, sizeof *observed);

	pthread_mutex_init(&observed->lock, NULL);
	observed->sightings = sightings_new();
	return observed;
}

void observed_free(struct observed *observed)
{
	if (observed == NULL)
		return;
	sightings_free(observed->sightings);
	pthread_mutex_destroy(&observed->lock);
	free(observed);
}

struct sightings *observed_sightings(struct observed *observed)
{
	return observed != NULL ? observed->sightings : NULL;
}

static bool is_proxied(const struct model *model, ipaddr ip)
{
	return ip != 0 &&
	       model_dhcp_mode(model, model_subnet_of(model, ip)) == PXE__DHCP_MODE__DHCP_PROXY;
}

/* The entry of the address, or else the oldest one of its set. */
static struct entry *find(struct observed *observed, ipaddr ip)
{
	struct entry *set =
		&observed->entry[(size_t)(ip_hash(ip) * 2654435761u >> (32 - SET_BITS)) * WAYS];
	struct entry *oldest = set;

	for (size_t i = 0; i < WAYS; i++) {
		if (set[i].ip == ip)
			return &set[i];
		if (set[i].at_ms < oldest->at_ms)
			oldest = &set[i];
	}
	return oldest;
}

static bool replaces(const struct entry *fresh, const struct entry *old)
{
	if (fresh->ip != old->ip)
		return fresh->source == SOURCE_REQUEST || fresh->at_ms >= old->at_ms;
	if (fresh->source != old->source && old->owner.mac_bytes > 0)
		return fresh->source > old->source;
	return fresh->at_ms >= old->at_ms;
}

static bool is_owner(const struct owner *owner, const uint8_t *mac, size_t mac_bytes)
{
	return owner->mac_bytes == mac_bytes && memcmp(owner->mac, mac, mac_bytes) == 0;
}

static void put(struct observed *observed, struct entry fresh, const uint8_t *mac, size_t mac_bytes)
{
	struct entry *old;

	if (observed == NULL || fresh.ip == 0 || mac_bytes == 0 ||
		mac_bytes > sizeof fresh.owner.mac)
		return;
	memcpy(fresh.owner.mac, mac, mac_bytes);
	fresh.owner.mac_bytes = (uint8_t)mac_bytes;
	pthread_mutex_lock(&observed->lock);
	old = find(observed, fresh.ip);
	if (old->ip == fresh.ip)
		fresh.previous = is_owner(&old->owner, mac, mac_bytes) ? old->previous : old->owner;
	if (replaces(&fresh, old))
		*old = fresh;
	pthread_mutex_unlock(&observed->lock);
}

static void give_up(
	struct observed *observed, const struct observed_address *address, uint64_t now_ms)
{
	const struct owner nobody = {.mac_bytes = 0};
	struct entry *entry;

	pthread_mutex_lock(&observed->lock);
	entry = find(observed, address->ip);
	if (entry->ip == address->ip && is_owner(&entry->owner, address->mac, address->mac_bytes)) {
		entry->owner = address->claim == OBSERVED_DECLINES ? entry->previous : nobody;
		entry->previous = nobody;
		entry->at_ms = now_ms;
	}
	pthread_mutex_unlock(&observed->lock);
}

void observed_note(
	struct observed *observed, const struct observed_address *address, uint64_t now_ms)
{
	const struct entry fresh = {.at_ms = now_ms,
		.ip = address->ip,
		.source = address->claim == OBSERVED_USES ? SOURCE_REQUEST : SOURCE_UNCONFIRMED};

	if (address->claim == OBSERVED_USES || address->claim == OBSERVED_REMEMBERS)
		put(observed, fresh, address->mac, address->mac_bytes);
	else if (observed != NULL)
		give_up(observed, address, now_ms);
}

void observed_on_event(
	struct observed *observed, const struct model *model, const Pxe__Event *event)
{
	const struct entry fresh = {
		.at_ms = event->at_ms, .ip = msg_ip_get(event->ip), .source = SOURCE_REQUEST};

	if ((event->kind == PXE__EVENT_KIND__EVENT_DHCP_OBSERVED ||
		    event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY) &&
		is_proxied(model, fresh.ip))
		put(observed, fresh, event->mac.data, event->mac.len);
}

static void put_record(
	struct observed *observed, const struct model *model, const Pxe__Machine *machine)
{
	const struct entry fresh = {
		.at_ms = machine->last_ms, .ip = msg_ip_get(machine->ip), .source = SOURCE_RECORD};

	if (is_proxied(model, fresh.ip))
		put(observed, fresh, machine->mac.data, machine->mac.len);
}

bool observed_refresh(struct observed *observed, const struct model *model)
{
	bool has_proxy = model_dhcp_mode(model, NULL) == PXE__DHCP_MODE__DHCP_PROXY;
	const Pxe__Subnet *subnet;

	for (size_t i = 0; !has_proxy && (subnet = model_at(model, RECORD_SUBNET, i)) != NULL; i++)
		has_proxy = subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY;
	if (observed == NULL || !has_proxy)
		return false;
	for (size_t i = 0; i < REFRESH_RECORDS; i++) {
		const Pxe__Machine *machine = model_machine_at(model, observed->refresh_at++);

		if (machine == NULL) {
			observed->refresh_at = 0;
			return false;
		}
		put_record(observed, model, machine);
	}
	return true;
}

size_t observed_mac_of_ip(struct observed *observed, const struct model *model, ipaddr ip,
	uint64_t now_ms, uint8_t ret_mac[16])
{
	const Pxe__Host *reserver;
	struct entry found;

	if (observed == NULL || !is_proxied(model, ip))
		return 0;
	pthread_mutex_lock(&observed->lock);
	found = *find(observed, ip);
	pthread_mutex_unlock(&observed->lock);
	if (found.ip != ip || found.owner.mac_bytes == 0)
		return 0;
	reserver = now_ms > found.at_ms + OBSERVED_FRESH_MS ? model_host_of_ip(model, ip) : NULL;
	if (reserver != NULL &&
		reserver != model_bound_host_of_mac(model, found.owner.mac, found.owner.mac_bytes))
		return 0;
	memcpy(ret_mac, found.owner.mac, found.owner.mac_bytes);
	return found.owner.mac_bytes;
}

/* The EUI-64 of a MAC address that begins with 02:0 also has the form of a derived address. */
bool observed_mac_in_ip(ipaddr ip, uint8_t ret_mac[6])
{
	return ip_is6(ip) && (ip6_eui64_mac(ip, ret_mac) || derived_ip_mac(ip, ret_mac));
}
