/* node/manage/admin/cluster/admin_backup.h: the state as a backup file (proto/codec/backup.h).
 */
#ifndef NODE_MANAGE_ADMIN_CLUSTER_ADMIN_BACKUP_H
#define NODE_MANAGE_ADMIN_CLUSTER_ADMIN_BACKUP_H

#include "proto/codec/backup.h"
#include "store/model/lookup/still.h"
#include "store/replica/replica.h"

/* All records as of the entry that was applied last go to `put`, in parts of any size. This writes
 * the header, and returns the records, which are to be freed. Loop thread. The state must hold
 * settings. `vault_box` is that of the header, and may be empty. */
struct still *admin_backup_begin(const struct replica *replica, ProtobufCBinaryData vault_box,
	struct backup_writer *writer, void *ctx,
	void (*put)(void *ctx, const uint8_t *data, size_t bytes));
/* As many as one turn of the loop has time for. False: that was the end; writer->failed tells
 * whether memory lacked. */
bool admin_backup_next(struct still *records, struct backup_writer *writer);

#endif
