#include "node/observed/observed.h"

#include "proto/msg/msg_ip4.h"
#include "store/model/levels.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define WAYS     8 /* entries that an address can occupy */
#define SET_BITS 13

_Static_assert(OBSERVED_ENTRIES == WAYS << SET_BITS, "the sets fill the table");

/* In order of precedence. */
enum source { SOURCE_NONE, SOURCE_UNCONFIRMED, SOURCE_RECORD, SOURCE_REQUEST };

struct entry {
	uint64_t at_ms;
	uint32_t ip;
	uint8_t mac[16];
	uint8_t mac_bytes;
	uint8_t source;
};

struct observed {
	pthread_mutex_t lock;
	struct entry entry[OBSERVED_ENTRIES];
};

struct observed *observed_new(void)
{
	struct observed *observed = calloc(1, sizeof *observed);

	if (observed != NULL && pthread_mutex_init(&observed->lock, NULL) != 0) {
		free(observed);
		return NULL;
	}
	return observed;
}

void observed_free(struct observed *observed)
{
	if (observed != NULL)
		pthread_mutex_destroy(&observed->lock);
	free(observed);
}

static bool is_proxied(const struct model *model, uint32_t ip)
{
	return ip != 0 &&
	       model_dhcp_mode(model, model_subnet_of(model, ip)) == PXE__DHCP_MODE__DHCP_PROXY;
}

/* The entry of the address, or else the oldest one of its set. */
static struct entry *find(struct observed *observed, uint32_t ip)
{
	struct entry *set = &observed->entry[(size_t)(ip * 2654435761u >> (32 - SET_BITS)) * WAYS];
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
	if (fresh->source != old->source)
		return fresh->source > old->source;
	return fresh->at_ms >= old->at_ms;
}

static void put(struct observed *observed, struct entry fresh, const uint8_t *mac, size_t mac_bytes)
{
	struct entry *old;

	if (observed == NULL || fresh.ip == 0 || mac_bytes == 0 || mac_bytes > sizeof fresh.mac)
		return;
	memcpy(fresh.mac, mac, mac_bytes);
	fresh.mac_bytes = (uint8_t)mac_bytes;
	pthread_mutex_lock(&observed->lock);
	old = find(observed, fresh.ip);
	if (replaces(&fresh, old))
		*old = fresh;
	pthread_mutex_unlock(&observed->lock);
}

void observed_note(
	struct observed *observed, const struct observed_address *address, uint64_t now_ms)
{
	const struct entry fresh = {.at_ms = now_ms,
		.ip = address->ip,
		.source = address->unconfirmed ? SOURCE_UNCONFIRMED : SOURCE_REQUEST};

	put(observed, fresh, address->mac, address->mac_bytes);
}

void observed_on_event(
	struct observed *observed, const struct model *model, const Pxe__Event *event)
{
	const struct entry fresh = {
		.at_ms = event->at_ms, .ip = msg_ip4_get(event->ip), .source = SOURCE_REQUEST};

	if ((event->kind == PXE__EVENT_KIND__EVENT_DHCP_OBSERVED ||
		    event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY) &&
		is_proxied(model, fresh.ip))
		put(observed, fresh, event->mac.data, event->mac.len);
}

struct refresh {
	struct observed *observed;
	const struct model *model;
};

static bool put_record(void *ctx, const void *object)
{
	const struct refresh *refresh = ctx;
	const Pxe__Machine *machine = object;
	const struct entry fresh = {
		.at_ms = machine->last_ms, .ip = msg_ip4_get(machine->ip), .source = SOURCE_RECORD};

	if (is_proxied(refresh->model, fresh.ip))
		put(refresh->observed, fresh, machine->mac.data, machine->mac.len);
	return true;
}

static bool find_proxy_subnet(void *ctx, const void *object)
{
	const Pxe__Subnet *subnet = object;
	bool *found = ctx;

	*found = *found || subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY;
	return !*found;
}

void observed_refresh(struct observed *observed, const struct model *model)
{
	struct refresh refresh = {observed, model};
	bool has_proxy = model_dhcp_mode(model, NULL) == PXE__DHCP_MODE__DHCP_PROXY;

	model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, find_proxy_subnet, &has_proxy);
	if (has_proxy)
		model_each(model, PXE__OBJECT_KIND__OBJECT_MACHINE, put_record, &refresh);
}

size_t observed_mac_of_ip(
	struct observed *observed, const struct model *model, uint32_t ip, uint8_t ret_mac[16])
{
	struct entry found;

	if (observed == NULL || !is_proxied(model, ip))
		return 0;
	pthread_mutex_lock(&observed->lock);
	found = *find(observed, ip);
	pthread_mutex_unlock(&observed->lock);
	if (found.ip != ip)
		return 0;
	memcpy(ret_mac, found.mac, found.mac_bytes);
	return found.mac_bytes;
}
