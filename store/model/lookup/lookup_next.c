#include "store/model/lookup/lookup_next.h"

#include "store/model/state/internal.h"

#include <assert.h>
#include <string.h>

/* With a zero byte at its end, a key sorts directly after itself. */
static const void *record_after(
	const struct model *model, enum record_kind kind, const void *name, size_t name_bytes)
{
	uint8_t key[MODEL_NAME_MAX + 2] = {(uint8_t)kind};

	assert(name_bytes <= MODEL_NAME_MAX);
	memcpy(key + 1, name, name_bytes);
	return internal_at(
		model, kind, shelf_lower_bound(&model->shelf[kind], key, name_bytes + 2));
}

const Pxe__Host *model_host_after(const struct model *model, const char *name)
{
	return record_after(model, RECORD_HOST, name, strnlen(name, MODEL_NAME_MAX));
}

const Pxe__Host *model_group_host_after(
	const struct model *model, const char *group, const char *name)
{
	return group_members_after(&model->census.group_members, group, name);
}

const Pxe__Machine *model_machine_after(
	const struct model *model, const uint8_t *mac, size_t mac_bytes)
{
	return record_after(model, RECORD_MACHINE, mac, mac_bytes);
}

/* ---- The addresses that the state knows, some at a time. */

/* Leases keep their place in the table, so what comes or goes moves no other. */
static size_t ips_of_leases(
	const struct model *model, struct model_ips *ips, ipaddr *ret_ips, size_t max)
{
	const struct hash_table *table = &model->leases.by_ip;
	size_t count = 0;
	for (; count < max && ips->lease < table->node_end; ips->lease++) {
		const struct lease_record *record = table->nodes[ips->lease].item;
		if (record != NULL)
			ret_ips[count++] = record->ip;
	}
	return count;
}

static size_t ips_of_hosts(
	const struct model *model, struct model_ips *ips, ipaddr *ret_ips, size_t max)
{
	const struct shelf *reserved = &model->shelf[RECORD_HOST_IP];
	uint8_t key[RECORD_KEY_MAX];
	size_t count = 0, key_bytes = record_key_ip(RECORD_HOST_IP, ips->reserved_ip, key);
	key[key_bytes++] = 0; /* the lowest key after it */
	for (size_t i = shelf_lower_bound(reserved, key, key_bytes);
		i < reserved->count && count < max; i++) {
		const struct shelf_record *record = reserved->records[i];
		ips->reserved_ip = ip_read(record->key + 1, record->key_bytes - 1);
		ret_ips[count++] = ips->reserved_ip;
	}
	return count;
}

ipaddr model_ip_of_mac(const struct model *model, const uint8_t *mac, size_t mac_bytes)
{
	ipaddr ip = 0;
	const ProtobufCBinaryData wanted = {mac_bytes, (uint8_t *)(uintptr_t)mac};
	const struct lease_record *record;
	size_t cursor = 0;
	while ((record = lease_table_next_of_mac(&model->leases, wanted, &cursor)) != NULL)
		if (ip == 0 || record->ip < ip)
			ip = record->ip;
	return ip;
}

size_t model_next_ips(const struct model *model, struct model_ips *ips, ipaddr *ret_ips, size_t max)
{
	assert(max > 0);
	size_t count = ips_of_leases(model, ips, ret_ips, max);
	return count < max ? count + ips_of_hosts(model, ips, ret_ips + count, max - count) : count;
}
