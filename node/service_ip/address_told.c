#include "node/service_ip/address_told.h"

#include "proto/msg/msg_ip.h"
#include "proto/wire/cursor.h"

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

size_t address_told_pack(const struct tcp4_connection *list, size_t count, uint8_t *ret_packed)
{
	struct cursor_writer writer;
	cursor_writer_init(&writer, ret_packed, count * ADDRESS_TOLD_BYTES);
	for (size_t i = 0; i < count; i++) {
		cursor_put_u32(&writer, list[i].local_ip);
		cursor_put_u32(&writer, list[i].client_ip);
		cursor_put_u16(&writer, list[i].local_port);
		cursor_put_u16(&writer, list[i].client_port);
	}
	return count * ADDRESS_TOLD_BYTES;
}

size_t address_told_unpack(
	const uint8_t *packed, size_t bytes, struct tcp4_connection *ret_list, size_t max)
{
	size_t count = bytes / ADDRESS_TOLD_BYTES < max ? bytes / ADDRESS_TOLD_BYTES : max;
	struct cursor_reader reader;
	cursor_reader_init(&reader, packed, bytes);
	for (size_t i = 0; i < count; i++) {
		ret_list[i].local_ip = cursor_u32(&reader);
		ret_list[i].client_ip = cursor_u32(&reader);
		ret_list[i].local_port = cursor_u16(&reader);
		ret_list[i].client_port = cursor_u16(&reader);
	}
	return count;
}
