#include "node/failover/service_ip/address_told.h"

#include "proto/wire/cursor.h"

#include <stdlib.h>

static void list_clear(struct address_told_list *list)
{
	free(list->list);
	*list = (struct address_told_list){0};
}

static void list_set(struct address_told_list *list, const Pxe__Connections *message)
{
	size_t count =
		message->ip4.len / ADDRESS_TOLD_BYTES + message->ip6.len / ADDRESS_TOLD6_BYTES;
	list_clear(list);
	if (count == 0)
		return;
	list->list = calloc(count, sizeof *list->list);
	if (list->list != NULL)
		list->count = address_told_unpack(message, list->list, ADDRESS_TOLD_MAX);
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
	const Pxe__Connections *message)
{
	struct address_told_member *member = find(told, model, id);
	if (member == NULL)
		return;
	member->process = message->process;
	list_set(&member->own, message);
	list_clear(&member->relayed);
}

void address_told_relay(struct address_told *told, const struct model *model, uint64_t id,
	const Pxe__Connections *message)
{
	struct address_told_member *member = find(told, model, id);
	if (member != NULL)
		list_set(&member->relayed, message);
}

static void list_age(struct address_told_list *list, unsigned max_s)
{
	if (list->age_s++ == max_s)
		for (size_t i = 0; i < list->count; i++)
			list->list[i].numbers.window = 0;
}

void address_told_age(struct address_told *told, unsigned max_s)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		list_age(&told->member[i].own, max_s);
		list_age(&told->member[i].relayed, max_s);
	}
}

size_t address_told_choose(const struct model *model, struct tcp_connection *list, size_t count)
{
	size_t chosen = 0;
	for (size_t i = 0; i < count && chosen < ADDRESS_TOLD_MAX; i++) {
		uint8_t ip[IP_BYTES_MAX];
		if (model_place(model, ip, ip_write(list[i].local_ip, ip)) != NULL)
			list[chosen++] = list[i];
	}
	return chosen;
}

/* ---- messages */

static ProtobufCBinaryData pack_family(const struct tcp_connection *list, size_t count, bool is6,
	uint8_t *storage, struct cursor_writer *numbers)
{
	struct cursor_writer writer;
	uint8_t ip[IP_BYTES_MAX];
	cursor_writer_init(&writer, storage, count * ADDRESS_TOLD6_BYTES);
	for (size_t i = 0; i < count; i++) {
		if (ip_is6(list[i].local_ip) != is6)
			continue;
		cursor_put_bytes(&writer, ip, ip_write(list[i].local_ip, ip));
		cursor_put_bytes(&writer, ip, ip_write(list[i].client_ip, ip));
		cursor_put_u16(&writer, list[i].local_port);
		cursor_put_u16(&writer, list[i].client_port);
		cursor_put_u32(numbers, list[i].numbers.sequence);
		cursor_put_u32(numbers, list[i].numbers.client_sequence);
		cursor_put_u32(numbers, list[i].numbers.window);
	}
	return (ProtobufCBinaryData){writer.size, storage};
}

void address_told_pack(const struct tcp_connection *list, size_t count, uint8_t *storage,
	Pxe__Connections *message)
{
	struct cursor_writer numbers;
	message->numbers = (ProtobufCBinaryData){count * ADDRESS_TOLD_NUMBERS_BYTES, storage};
	cursor_writer_init(&numbers, storage, message->numbers.len);
	storage += message->numbers.len;
	message->ip4 = pack_family(list, count, false, storage, &numbers);
	message->ip6 = pack_family(list, count, true, storage + message->ip4.len, &numbers);
}

static size_t unpack_family(ProtobufCBinaryData packed, size_t ip_bytes,
	struct cursor_reader *numbers, struct tcp_connection *ret_list, size_t max)
{
	size_t count = 0, bytes = 2 * ip_bytes + 2 * sizeof(uint16_t);
	for (size_t at = 0; at + bytes <= packed.len && count < max; at += bytes) {
		struct tcp_connection *connection = &ret_list[count];
		struct cursor_reader ports;
		connection->local_ip = ip_read(packed.data + at, ip_bytes);
		connection->client_ip = ip_read(packed.data + at + ip_bytes, ip_bytes);
		cursor_reader_init(&ports, packed.data + at + 2 * ip_bytes, 2 * sizeof(uint16_t));
		connection->local_port = cursor_u16(&ports);
		connection->client_port = cursor_u16(&ports);
		connection->numbers.sequence = cursor_u32(numbers);
		connection->numbers.client_sequence = cursor_u32(numbers);
		connection->numbers.window = cursor_u32(numbers);
		count += ip_same_family(connection->local_ip, connection->client_ip);
	}
	return count;
}

size_t address_told_unpack(
	const Pxe__Connections *message, struct tcp_connection *ret_list, size_t max)
{
	struct cursor_reader numbers; /* yields zeros if the sender has none */
	cursor_reader_init(&numbers, message->numbers.data, message->numbers.len);
	size_t count = unpack_family(message->ip4, sizeof(uint32_t), &numbers, ret_list, max);
	return count +
	       unpack_family(message->ip6, IP_BYTES_MAX, &numbers, ret_list + count, max - count);
}
