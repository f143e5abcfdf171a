/* store/replica/replica_bytes.c: memory, and what is packed by more than one part. Pure. */
#include "proto/base/array_value.h"
#include "proto/codec/msg_wire.h"
#include "store/replica/replica_impl.h"

uint8_t *replica_copy(const uint8_t *bytes, size_t count)
{
	return count == 0 ? NULL : mem_dup(bytes, count);
}

bool replica_conf_unpack(const Pxe__Configuration *message, struct raft_conf *ret_conf)
{
	struct raft_conf conf = {0};
	if (message == NULL || message->n_members == 0 || message->n_members > RAFT_MEMBERS_MAX)
		return false;
	bool voter = false;
	for (size_t i = 0; i < message->n_members; i++) {
		const Pxe__Configuration__Entry *entry = message->members[i];
		if (entry->id == 0 || ARRAY_FIND_BY(conf.member, conf.count, id, entry->id) != NULL)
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

Pxe__Configuration *replica_conf_view(
	const struct raft_conf *conf, struct replica_conf_view *ret_view)
{
	pxe__configuration__init(&ret_view->message);
	for (unsigned i = 0; i < conf->count; i++) {
		pxe__configuration__entry__init(&ret_view->entry[i]);
		ret_view->entry[i].id = conf->member[i].id;
		ret_view->entry[i].voter = conf->member[i].voter;
		ret_view->pointer[i] = &ret_view->entry[i];
	}
	ret_view->message.members = ret_view->pointer;
	ret_view->message.n_members = conf->count;
	return &ret_view->message;
}

ProtobufCBinaryData replica_conf_pack(const struct raft_conf *conf)
{
	struct replica_conf_view view;
	return msg_pack(&replica_conf_view(conf, &view)->base);
}

bool replica_conf_read(const uint8_t *bytes, size_t count, struct raft_conf *ret_conf)
{
	Pxe__Configuration *message = pxe__configuration__unpack(NULL, count, bytes);
	bool is_valid = replica_conf_unpack(message, ret_conf);
	pxe__configuration__free_unpacked(message, NULL);
	return is_valid;
}

ProtobufCBinaryData replica_batch_pack(const ProtobufCMessage *op, uint64_t stamp_ms)
{
	Pxe__Command command = msg_command(op), *commands[] = {&command};
	Pxe__Batch batch = PXE__BATCH__INIT;

	batch.stamp_ms = stamp_ms;
	batch.commands = commands;
	batch.n_commands = 1;
	return msg_pack(&batch.base);
}

uint64_t replica_batch_stamp_ms(const uint8_t *bytes, size_t count)
{
	struct msg_wire_field first; /* whoever packs a Batch writes its stamp first */

	return count > 0 && msg_wire_next(&(struct msg_wire){bytes, bytes + count}, &first) &&
			       first.number == 1
		       ? first.value
		       : 0;
}

static void bytes_copy_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	if (model_load(ctx, key, key_bytes, value, value_bytes) != 0)
		abort(); /* it came out of a model */
}

struct model *replica_model_copy(const struct model *model)
{
	struct model *copy = model_new();
	const struct model_sink visitor = {.ctx = copy, .put = bytes_copy_record};
	model_each_record(model, &visitor);
	return copy;
}
