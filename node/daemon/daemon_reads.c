/* Versions of images that machines read from by NFS stay, also when they are replaced: the cluster
 * is told of each at once, and again every hour for as long as it is read. */
#include "node/daemon/daemon_impl.h"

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
	Pxe__Command command = PXE__COMMAND__INIT;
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
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	if (replica_propose(daemon->replica, &command, 0, on_told, daemon) != REPLICA_APPLIED)
		reads->count = 0;
}
