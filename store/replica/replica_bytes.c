/* store/replica/replica_bytes.c: memory, and what is packed by more than one part. Pure. */
#include "store/replica/replica_impl.h"

#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

void *replica_alloc(size_t bytes)
{
	void *memory = calloc(1, bytes == 0 ? 1 : bytes);
	if (memory == NULL)
		abort(); /* a node without memory is a dead node: the others go on, the service
			    manager restarts it */
	return memory;
}

uint8_t *replica_copy(const uint8_t *bytes, size_t count)
{
	if (count == 0)
		return NULL;
	uint8_t *copy = mem_alloc(count);
	memcpy(copy, bytes, count);
	return copy;
}

bool replica_conf_unpack(const Pxe__Configuration *message, struct raft_conf *ret_conf)
{
	struct raft_conf conf = {0};
	if (message == NULL || message->n_members == 0 || message->n_members > RAFT_MEMBERS_MAX)
		return false;
	bool voter = false;
	for (size_t i = 0; i < message->n_members; i++) {
		const Pxe__Configuration__Entry *entry = message->members[i];
		for (unsigned j = 0; j < conf.count; j++)
			if (conf.member[j].id == entry->id)
				return false;
		if (entry->id == 0)
			return false;
		conf.member[conf.count++] =
			(struct raft_member){.id = entry->id, .voter = entry->voter};
		voter = voter || entry->voter;
	}
	if (!voter)
		return false;
	*ret_conf = conf;
	return true;
}

void replica_conf_pack(const struct raft_conf *conf, uint8_t **ret_bytes, size_t *ret_count)
{
	Pxe__Configuration message = PXE__CONFIGURATION__INIT;
	Pxe__Configuration__Entry entry[RAFT_MEMBERS_MAX];
	Pxe__Configuration__Entry *pointer[RAFT_MEMBERS_MAX];
	for (unsigned i = 0; i < conf->count; i++) {
		pxe__configuration__entry__init(&entry[i]);
		entry[i].id = conf->member[i].id;
		entry[i].voter = conf->member[i].voter;
		pointer[i] = &entry[i];
	}
	message.members = pointer;
	message.n_members = conf->count;
	*ret_count = pxe__configuration__get_packed_size(&message);
	*ret_bytes = replica_alloc(*ret_count);
	pxe__configuration__pack(&message, *ret_bytes);
}

uint64_t replica_batch_stamp_ms(const uint8_t *bytes, size_t count)
{
	uint64_t value = 0;
	if (count < 2 ||
		bytes[0] != 0x08) /* field 1, varint: written first by whoever packs a Batch */
		return 0;
	for (size_t i = 1; i < count && i < 10; i++) {
		value |= (uint64_t)(bytes[i] & 0x7f) << (7 * (i - 1));
		if ((bytes[i] & 0x80) == 0)
			return value;
	}
	return 0;
}
