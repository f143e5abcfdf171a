/* Machines that read from images: every few seconds the nodes tell each other all that they know of
 * them, so that any node can tell an operator. */
#include "node/daemon/daemon_impl.h"
#include "proto/base/mem.h"

#include <stdlib.h>

#define READERS_TICKS 5
#define NEW_MOUNT_S   15u

_Static_assert(NFS_READER_BYTES == REPLICA_READER_BYTES &&
		       NFS_READER6_BYTES == REPLICA_READER6_BYTES &&
		       NFS_READERS_MAX == REPLICA_READERS_MAX,
	"members drop messages of another form");

static void tell_others(struct daemon *daemon, const struct nfs_reader *list, size_t count)
{
	if (count == 0)
		return;
	Pxe__Readers *message = nfs_readers_pack(list, count);

	replica_broadcast_readers(daemon->replica, message);
	pxe__readers__free_unpacked(message, NULL);
}

/* Each node must know of a mount before that machine starts again. This overwrites the list. */
static void spread_mounts(struct daemon *daemon, struct nfs_reader *list, size_t count)
{
	const uint64_t now_s = replica_now_ms(daemon->replica) / 1000;
	size_t own = 0;

	for (size_t i = 0; daemon->steer != NULL && i < count; i++) {
		if (list[i].mounted_s + NEW_MOUNT_S < now_s)
			continue;
		daemon_steer_on_mount(daemon, &list[i]);
		if (list[i].here_s >= list[i].mounted_s)
			list[own++] = list[i];
	}
	tell_others(daemon, list, own);
}

void daemon_readers_tick(struct daemon *daemon, const struct replica_view *view)
{
	struct nfs_reader *list = mem_alloc(NFS_READERS_MAX * sizeof *list);
	size_t count;

	if (view->time_known) {
		nfs_readers_set_time(
			daemon->readers, (uint32_t)(replica_now_ms(daemon->replica) / 1000));
	} else if (daemon->alone.isolated) {
		/* Reads must renew leases also without a clock. The last stamp is not in the future. */
		nfs_readers_set_time(daemon->readers,
			(uint32_t)(model_stamp_ms(replica_model(daemon->replica)) / 1000));
	}
	count = nfs_readers_get(daemon->readers, list);
	daemon_lease_renew(daemon, view, list, count);
	if (daemon->ticks % READERS_TICKS == 0)
		tell_others(daemon, list, count);
	spread_mounts(daemon, list, count);
	free(list);
}

void daemon_readers_on_told(void *ctx, const Pxe__Readers *readers)
{
	struct daemon *daemon = ctx;

	nfs_readers_on_told(daemon->readers, readers);
}

size_t daemon_readers_get(void *ctx, struct nfs_reader ret_list[NFS_READERS_MAX])
{
	const struct daemon *daemon = ctx;

	return nfs_readers_get(daemon->readers, ret_list);
}

/* Versions of images that machines read from by NFS stay, also when they are replaced: the cluster
 * is told of each at once, and again every hour for as long as it is read. */

static void on_told(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct daemon *daemon = ctx;
	struct daemon_reads *reads = &daemon->reads;

	(void)result;
	if (outcome == REPLICA_APPLIED && daemon->nfs != NULL)
		nfs_server_read_told(daemon->nfs, reads->told_s, reads->digest, reads->count);
	reads->count = 0; /* what was not taken is told anew */
}

void daemon_reads_tell(struct daemon *daemon, const struct replica_view *view)
{
	struct daemon_reads *reads = &daemon->reads;
	ProtobufCBinaryData read[NFS_SERVER_READ_MAX];
	Pxe__Seen seen = PXE__SEEN__INIT;

	if (reads->count > 0 || !view->has_quorum || view->refusing)
		return;
	reads->told_s = daemon->ticks;
	reads->count = nfs_server_get_read(daemon->nfs, reads->told_s, reads->digest);
	if (reads->count == 0)
		return;
	for (size_t i = 0; i < reads->count; i++)
		read[i] = (ProtobufCBinaryData){sizeof reads->digest[i], reads->digest[i]};
	seen.n_read = reads->count;
	seen.read = read;
	if (!replica_propose_op(daemon->replica, &seen.base, on_told, daemon))
		reads->count = 0;
}
