#include "node/manage/select/row_values.h"

#include "proto/base/array.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/once_status.h"
#include "proto/rule/machine/bmc.h"
#include "proto/rule/machine/hardware.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

struct sink {
	struct row *row;
	enum filter_key key; /* that the caller has named */
	void (*visit)(void *ctx, const char *text);
	void *ctx;
	size_t count;
};

static void put(struct sink *sink, const char *text)
{
	if (text == NULL || text[0] == '\0')
		return;
	sink->count++;
	sink->visit(sink->ctx, text);
}

/* NULL if the card is another machine's, or was never seen. */
static const Pxe__Machine *own_card(const struct row *row, size_t index)
{
	return row->cards[index].is_own ? row->cards[index].machine : NULL;
}

/* ---- names and addresses */

/* Also the name with its domain, or without. The latter is ambiguous, so name= does not have it. */
static void put_dns_name(struct sink *sink, const struct row *row, const char *name)
{
	const Pxe__Settings *settings = model_settings(row->model);
	const char *domain = settings != NULL ? settings->domain : "", *dot = strchr(name, '.');
	char other[512] = "";

	if (row->subnet != NULL && row->subnet->domain[0] != '\0')
		domain = row->subnet->domain;
	if (dot != NULL && sink->key != FILTER_NAME)
		snprintf(other, sizeof other, "%.*s", (int)(dot - name), name);
	else if (dot == NULL && name[0] != '\0' && domain[0] != '\0')
		snprintf(other, sizeof other, "%s.%s", name, domain);
	put(sink, name);
	put(sink, other);
}

/* A machine may call itself anything, so that is no name of a declared host. */
static void put_names(struct sink *sink, const struct row *row)
{
	const Pxe__Host *host = row->host;

	if (host == NULL) {
		put(sink, row->machine->hostname);
	} else if (host->hostname[0] == '\0') {
		put_dns_name(sink, row, host->name);
	} else {
		put(sink, host->name);
		put_dns_name(sink, row, host->hostname);
	}
}

static void put_dhcp_names(struct sink *sink, const struct row *row)
{
	for (size_t i = 0; i < row->card_count; i++)
		if (own_card(row, i) != NULL)
			put_dns_name(sink, row, row->cards[i].machine->hostname);
}

/* A search finds a part of any spelling. */
static void put_mac(struct sink *sink, ProtobufCBinaryData mac)
{
	static const struct {
		char separator;
		size_t bytes; /* between two separators */
	} spellings[] = {{':', 1}, {'-', 1}, {'.', 2}, {' ', 16}};
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < (sink->key == FILTER_TEXT ? ARRAY_COUNT(spellings) : 1); i++) {
		char text[TEXT_HWADDR_BYTES], *out = text;

		for (size_t k = 0; k < mac.len && k < 16; k++) {
			if (k > 0 && k % spellings[i].bytes == 0)
				*out++ = spellings[i].separator;
			*out++ = digits[mac.data[k] >> 4];
			*out++ = digits[mac.data[k] & 15];
		}
		*out = '\0';
		put(sink, text);
	}
}

static void put_macs(struct sink *sink, const struct row *row)
{
	if (row->card_count > 1)
		put_mac(sink, row->mac);
	for (size_t i = 0; i < row->card_count; i++)
		if (row->cards[i].is_own)
			put_mac(sink, row->cards[i].mac);
	for (size_t i = 0; row->hardware != NULL && i < row->hardware->n_nics; i++)
		put_mac(sink, row->hardware->nics[i]->mac);
}

static void put_ip(struct sink *sink, ipaddr ip)
{
	if (ip != 0)
		put(sink, TEXT_IP(ip));
}

static void put_subnet_of(struct sink *sink, ipaddr ip)
{
	const Pxe__Subnet *subnet = ip != 0 ? model_subnet_of(sink->row->model, ip) : NULL;

	put(sink, subnet != NULL ? subnet->name : NULL);
}

static void each_ip(struct sink *sink, const struct row *row, void (*take)(struct sink *, ipaddr))
{
	for (size_t i = 0; i < row->card_count; i++) {
		take(sink, row_card_ip(row, own_card(row, i), false));
		take(sink, row_card_ip(row, own_card(row, i), true));
	}
	for (size_t i = 0; row->host != NULL && msg_host_ip(row->host, i) != 0; i++)
		take(sink, msg_host_ip(row->host, i));
}

static void put_uuid(struct sink *sink, ProtobufCBinaryData uuid)
{
	char text[TEXT_UUID_BYTES];

	if (uuid.len == 16)
		put(sink, text_uuid_format(uuid.data, text));
}

static void put_uuids(struct sink *sink, const struct row *row)
{
	if (row->host != NULL)
		put_uuid(sink, row->host->uuid);
	for (size_t i = 0; i < row->card_count; i++)
		if (own_card(row, i) != NULL)
			put_uuid(sink, row->cards[i].machine->uuid);
}

static void put_bmc(struct sink *sink, const struct row *row)
{
	struct bmc bmc;

	if (row->host != NULL && row->host->bmc[0] != '\0' &&
		bmc_parse(row->host->bmc, &bmc) == NULL)
		put(sink, bmc.ip6 != 0 ? TEXT_IP(bmc.ip6) : bmc.address);
	if (row->hardware != NULL)
		put_ip(sink, msg_ip_get(row->hardware->bmc_ip));
}

/* ---- other facts */

static void put_groups(struct sink *sink, const struct row_scopes *scopes)
{
	for (size_t i = 0; i < scopes->group_count; i++)
		put(sink, scopes->groups[i]);
}

/* The built-in profile "none" boots nothing, so it is the same as no profile. */
static void put_profile(struct sink *sink, const char *name)
{
	put(sink, strcmp(name, "none") != 0 ? name : NULL);
}

static void put_hardware(struct sink *sink, const Pxe__Hardware *hardware, enum filter_key key)
{
	char buffer[HARDWARE_TEXT_BYTES];

	if (hardware == NULL)
		return;
	put(sink, hardware_fact(hardware, filter_key_info(key)->name, buffer));
	for (size_t i = 0; key == FILTER_SERIAL && i < hardware->n_disks; i++)
		put(sink, hardware->disks[i]->serial);
	for (size_t i = 0; key == FILTER_DISK_TYPE && i < hardware->n_disks; i++)
		put(sink, hardware->disks[i]->type);
}

/* A wait in a rollout hides only a success, so that a search for failed hosts misses none. */
static void put_phases(struct sink *sink, const struct row *row)
{
	const Pxe__OnceStatus last = row_last_status(row);
	const char *phase = row_phase(row);

	put(sink, phase);
	if (last != ONCE_STATUS(NONE) && last != ONCE_STATUS(SUCCEEDED) &&
		strcmp(phase, once_status_name(last)) != 0)
		put(sink, once_status_name(last));
}

static void put_values(struct sink *sink, enum filter_key key)
{
	struct row *row = sink->row;
	const Pxe__Machine *machine = row->machine;
	struct model_lock lock;

	switch ((int)key) {
	case FILTER_KIND: put(sink, row->host != NULL ? "host" : "unknown"); break;
	case FILTER_NAME: put_names(sink, row); break;
	case FILTER_DHCP_NAME: put_dhcp_names(sink, row); break;
	case FILTER_MAC: put_macs(sink, row); break;
	case FILTER_IP: each_ip(sink, row, put_ip); break;
	case FILTER_UUID: put_uuids(sink, row); break;
	case FILTER_BMC: put_bmc(sink, row); break;
	case FILTER_GROUP: put_groups(sink, row_scopes(row)); break;
	case FILTER_PROFILE: put_profile(sink, row_scopes(row)->profile); break;
	case FILTER_PHASE: put_phases(sink, row); break;
	case FILTER_SYSTEM: put(sink, row_system(row)); break;
	case FILTER_LOCKED: put(sink, row_find_lock(row, &lock) ? "yes" : "no"); break;
	case FILTER_BOOTED: put(sink, machine != NULL ? machine->profile : NULL); break;
	case FILTER_SUBNET:
		put(sink, row->subnet != NULL ? row->subnet->name : NULL);
		each_ip(sink, row, put_subnet_of);
		break;
	case FILTER_ARCH:
		if (machine != NULL && machine->has_arch)
			put(sink, dhcp4_arch_name((uint16_t)machine->arch));
		break;
	default: put_hardware(sink, row->hardware, key); break;
	}
}

static void put_identities(struct sink *sink)
{
	static const enum filter_key keys[] = {
		FILTER_NAME, FILTER_MAC, FILTER_IP, FILTER_UUID, FILTER_BMC, FILTER_SERIAL};

	for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
		put_values(sink, keys[i]);
}

static void put_searched(struct sink *sink, const struct row *row)
{
	static const enum filter_key keys[] = {FILTER_DHCP_NAME, FILTER_GROUP, FILTER_PROFILE,
		FILTER_PHASE, FILTER_BOOTED, FILTER_VENDOR, FILTER_MODEL};

	put_identities(sink);
	for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
		put_values(sink, keys[i]);
	for (size_t i = 0; i < row->card_count; i++)
		if (own_card(row, i) != NULL)
			put(sink, row->cards[i].machine->vendor_class);
}

size_t row_values_each(
	struct row *row, enum filter_key key, void (*visit)(void *ctx, const char *text), void *ctx)
{
	struct sink sink = {row, key, visit, ctx, 0};

	if (key == FILTER_TEXT)
		put_searched(&sink, row);
	else
		put_values(&sink, key);
	row->work += 1 + sink.count;
	return sink.count;
}

void row_values_each_identity(
	struct row *row, void (*visit)(void *ctx, const char *text), void *ctx)
{
	struct sink sink = {row, FILTER_TEXT, visit, ctx, 0};

	put_identities(&sink);
	row->work += 1 + sink.count;
}

uint32_t row_values_hash(const char *text)
{
	char folded[64] = "";

	for (size_t i = 0; text[i] != '\0' && i + 1 < sizeof folded; i++)
		folded[i] = (char)tolower((unsigned char)text[i]);
	return hash_string(folded);
}
