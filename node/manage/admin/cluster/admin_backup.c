/* Backups: all records of the model as of one applied entry; they are visited over several turns of
 * the loop (admin_long.c), and leave in parts. A backup contains neither image files nor this node's
 * own files. */
#include "node/manage/admin/cluster/admin_backup.h"

#include "node/keys/vault/vault.h"
#include "node/log/log.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/base/mem.h"
#include "proto/base/version.h"
#include "proto/diag/codes/cluster.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/variable/private_key.h"
#include "proto/rule/variable/ssh_key.h"
#include "store/migrate/migrate.h"
#include "store/model/state/real_time.h"
#include "store/model/state/record.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define BACKUP_PART_BYTES (256u * 1024)
#define BACKUP_BEHIND_MS  10000u

struct backup {
	const struct admin_client *client;
	struct backup_writer writer;
	struct still *records; /* those that are yet to be written */
	size_t used;
	uint64_t bytes;
	bool is_stale, has_secrets;
	bool failed; /* the client is gone, or too slow */
	uint8_t data[BACKUP_PART_BYTES];
};

static void send_part(struct backup *backup, bool more)
{
	Pxe__BackupPart part = PXE__BACKUP_PART__INIT;

	if (backup->failed)
		return;
	part.data = (ProtobufCBinaryData){backup->used, backup->data};
	part.stale = backup->is_stale;
	backup->failed = admin_reply_part(backup->client, &part.base, more) != 0;
	backup->bytes += backup->used;
	backup->used = 0;
}

static void on_bytes(void *ctx, const uint8_t *data, size_t bytes)
{
	struct backup *backup = ctx;

	while (bytes > 0) {
		size_t room = BACKUP_PART_BYTES - backup->used;
		size_t step = bytes < room ? bytes : room;
		memcpy(backup->data + backup->used, data, step);
		backup->used += step;
		data += step;
		bytes -= step;
		if (backup->used == BACKUP_PART_BYTES)
			send_part(backup, true);
	}
}

/* As private_key_hide(), for a packed record. */
static ProtobufCMessage *without_private_key(uint8_t kind, const uint8_t *value, size_t value_bytes)
{
	const ProtobufCMessageDescriptor *type = record_type_of((enum record_kind)kind).descriptor;

	if (type == NULL || value_bytes == 0 ||
		memmem(value, value_bytes, SSH_KEY_VARIABLE, strlen(SSH_KEY_VARIABLE)) == NULL)
		return NULL;
	ProtobufCMessage *record = protobuf_c_message_unpack(type, NULL, value_bytes, value);
	ProtobufCMessage *hidden = record != NULL ? private_key_hide(record) : NULL;

	protobuf_c_message_free_unpacked(record, NULL);
	return hidden;
}

static void on_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	/* A viewer may take a backup, but may not read the output of other keys' tasks. */
	if (key[0] == RECORD_TASK)
		return;
	ProtobufCMessage *hidden = without_private_key(key[0], value, value_bytes);

	if (hidden == NULL) {
		backup_write_record(ctx, key, key_bytes, value, value_bytes);
		return;
	}
	const ProtobufCBinaryData packed = msg_pack(hidden);

	backup_write_record(ctx, key, key_bytes, packed.data, packed.len);
	free(packed.data);
	protobuf_c_message_free_unpacked(hidden, NULL);
}

struct still *admin_backup_begin(const struct replica *replica, ProtobufCBinaryData vault_box,
	struct backup_writer *writer, void *ctx,
	void (*put)(void *ctx, const uint8_t *data, size_t bytes))
{
	const struct model *model = replica_model(replica);
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Member *self;
	Pxe__BackupHeader header = PXE__BACKUP_HEADER__INIT;
	static char program[] = PXE_VERSION;
	struct replica_view view;

	replica_get_view(replica, &view);
	self = model_member(model, view.self);
	header.cluster = settings->cluster;
	header.cluster_id = settings->cluster_id;
	header.epoch = model_epoch(model);
	header.revision = model_revision(model);
	header.index = view.applied;
	header.stamp_ms = real_time_of(model_real_time(model), model_stamp_ms(model));
	header.version = migrate_is_first_format(model) ? BACKUP_VERSION_1 : BACKUP_VERSION;
	header.level = model_state_level(model);
	header.created_ms = replica_date_ms(replica);
	header.program = program;
	header.vault_box = vault_box;
	if (self != NULL)
		header.node = self->name;
	backup_write_header(writer, ctx, put, &header);
	return still_new(model);
}

bool admin_backup_next(struct still *records, struct backup_writer *writer)
{
	const struct model_sink visitor = {.ctx = writer, .put = on_record};

	if (still_next_records(records, ADMIN_PIECE_RECORDS, &visitor) && !writer->failed)
		return true;
	backup_write_trailer(writer);
	return false;
}

/* ---- for a client */

/* Under load every node is a moment behind its leader, and not always fresh. */
static bool is_stale(const struct admin *admin)
{
	const struct replica_view view = admin_view(admin);

	return !view.has_quorum || (!view.is_leader && view.fresh_age_ms > BACKUP_BEHIND_MS);
}

static void *backup_begin(struct admin_pending *pending)
{
	struct admin *admin = pending->admin;

	if (model_settings(admin_model(admin)) == NULL || admin_is_removed(admin)) {
		admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			CODE(node_without_state),
			"this node does not have the cluster's state; use another node: pxectl --node "
			"NAME backup create");
		return NULL;
	}
	struct backup *backup = mem_calloc(1, sizeof *backup);

	backup->is_stale = is_stale(admin);
	backup->client = &pending->client;
	ProtobufCBinaryData box = {0};

	if (admin->config.vault != NULL && !sodium_is_zero(pending->client.backup_key, 32))
		box = vault_export_key(admin->config.vault, pending->client.backup_key);
	backup->has_secrets = box.len > 0;
	backup->records =
		admin_backup_begin(admin->config.replica, box, &backup->writer, backup, on_bytes);
	free(box.data);
	return backup;
}

static bool backup_next(void *work)
{
	struct backup *backup = work;

	if (admin_backup_next(backup->records, &backup->writer))
		return !backup->failed;
	if (backup->writer.failed) {
		admin_reply_as(backup->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			CODE(node_out_of_memory), ADMIN_NO_MEMORY);
		return false;
	}
	send_part(backup, false);
	if (!backup->failed) {
		log_info("backup created: %" PRIu64 " records, %" PRIu64 " bytes, for %s%s",
			backup->writer.records, backup->bytes, backup->client->user,
			backup->has_secrets ? ", with the key of the secrets" : "");
	}
	return false;
}

static void backup_free(void *work)
{
	struct backup *backup = work;

	still_free(backup->records);
	free(backup);
}

void admin_on_backup(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	static const struct admin_maker maker = {backup_begin, backup_next, backup_free};
	const ProtobufCBinaryData key = request->backup->public_key;
	struct admin_client recipient = *client;

	(void)admin;
	/* An admin could also obtain the secrets by joining a node. */
	if (client->role == PXE__KEY_ROLE__KEY_ADMIN && key.len == sizeof recipient.backup_key)
		memcpy(recipient.backup_key, key.data, key.len);
	admin_long_ask(&recipient, &maker, NULL);
}
