#include "node/service_ip/address_told.h"

#include "proto/msg/msg_ip4.h"

#include <stdlib.h>

static void list_clear(struct address_told_list *list)
{
	free(list->list);
	*list = (struct address_told_list){0};
}

static void list_set(struct address_told_list *list, const uint8_t *packed, size_t bytes)
{
	list_clear(list);
	if (bytes < ADDRESS_TOLD_BYTES)
		return;
	list->list = calloc(bytes / ADDRESS_TOLD_BYTES, sizeof *list->list);
	if (list->list != NULL)
		list->count = address_told_unpack(packed, bytes, list->list, ADDRESS_TOLD_MAX);
}

static void member_clear(struct address_told_member *member)
{
	list_clear(&member->own);
	list_clear(&member->relayed);
	member->id = 0;
}

void address_told_fini(struct address_told *told)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++)
		member_clear(&told->member[i]);
}

/* The entry of a member, made if there is room; NULL: none. */
static struct address_told_member *find(
	struct address_told *told, const struct model *model, uint64_t id)
{
	struct address_told_member *unused = NULL;
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		struct address_told_member *member = &told->member[i];
		if (member->id == id)
			return member;
		if (unused == NULL && (member->id == 0 || model_member(model, member->id) == NULL))
			unused = member;
	}
	if (unused != NULL) {
		member_clear(unused);
		unused->id = id;
	}
	return unused;
}

void address_told_put(struct address_told *told, const struct model *model, uint64_t id,
	const uint8_t *packed, size_t bytes)
{
	struct address_told_member *member = find(told, model, id);
	if (member == NULL)
		return;
	list_set(&member->own, packed, bytes);
	list_clear(&member->relayed);
}

void address_told_relay(struct address_told *told, const struct model *model, uint64_t id,
	const uint8_t *packed, size_t bytes)
{
	struct address_told_member *member = find(told, model, id);
	if (member != NULL)
		list_set(&member->relayed, packed, bytes);
}

size_t address_told_choose(const struct model *model, struct tcp4_connection *list, size_t count)
{
	size_t chosen = 0;
	for (size_t i = 0; i < count && chosen < ADDRESS_TOLD_MAX; i++) {
		uint8_t ip[4];
		msg_ip4_put(list[i].local_ip, ip);
		if (model_place(model, ip, sizeof ip) != NULL)
			list[chosen++] = list[i];
	}
	return chosen;
}

/* ---- messages */

static uint8_t *put(uint8_t *at, uint32_t value, unsigned bytes)
{
	for (unsigned i = 0; i < bytes; i++)
		at[i] = (uint8_t)(value >> (8 * (bytes - 1 - i)));
	return at + bytes;
}

static uint32_t get(const uint8_t *at, unsigned bytes)
{
	uint32_t value = 0;
	for (unsigned i = 0; i < bytes; i++)
		value = value << 8 | at[i];
	return value;
}

size_t address_told_pack(const struct tcp4_connection *list, size_t count, uint8_t *ret_packed)
{
	uint8_t *at = ret_packed;
	for (size_t i = 0; i < count; i++) {
		at = put(at, list[i].local_ip, 4);
		at = put(at, list[i].client_ip, 4);
		at = put(at, list[i].local_port, 2);
		at = put(at, list[i].client_port, 2);
	}
	return (size_t)(at - ret_packed);
}

size_t address_told_unpack(
	const uint8_t *packed, size_t bytes, struct tcp4_connection *ret_list, size_t max)
{
	size_t count = bytes / ADDRESS_TOLD_BYTES < max ? bytes / ADDRESS_TOLD_BYTES : max;
	for (size_t i = 0; i < count; i++, packed += ADDRESS_TOLD_BYTES)
		ret_list[i] = (struct tcp4_connection){.local_ip = get(packed, 4),
			.client_ip = get(packed + 4, 4),
			.local_port = (uint16_t)get(packed + 8, 2),
			.client_port = (uint16_t)get(packed + 10, 2)};
	return count;
}
