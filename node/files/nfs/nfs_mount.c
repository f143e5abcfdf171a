/* How a client comes to its first handle: GETPORT of the port mapper, then MOUNT. */
#include "node/files/nfs/nfs_answer_impl.h"

#include "proto/base/text.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

enum { MOUNT_MNT = 1, MOUNT_DUMP, MOUNT_UMNT, MOUNT_UMNTALL, MOUNT_EXPORT };

#define AUTH_NONE 0u
#define AUTH_SYS  1u

#define RPCBIND_STRING_MAX 128u

/* RFC 1833 §2.2.1, GETADDR: program, version, network id, and two strings that say nothing here. The
 * result is a universal address (RFC 5665 §5.2.3.4), or empty. */
static void put_address(struct nfs_work *work)
{
	struct cursor_reader *in = &work->call->arguments;
	char address[TEXT_IP_BYTES + 8] = "";
	uint32_t program = cursor_u32(in), bytes = 0;
	(void)cursor_u32(in);
	const uint8_t *netid = nfs_rpc_opaque(in, RPCBIND_STRING_MAX, &bytes);
	bool is_tcp = netid == NULL || bytes == 0 || (bytes >= 3 && memcmp(netid, "tcp", 3) == 0);
	if (is_tcp && (program == NFS_PROGRAM || program == NFS_MOUNT_PROGRAM))
		snprintf(address, sizeof address, "%s.%u.%u", TEXT_IP(work->local_ip),
			NFS_PORT / 256u, NFS_PORT % 256u);
	nfs_rpc_put_opaque(work->out, address, (uint32_t)strlen(address));
}

/* RFC 1833 §3: program, version, protocol, and a port that says nothing here. Another version than
 * ours has the port as well: there its client hears which one is. */
bool nfs_portmap_answer(struct nfs_work *work)
{
	struct cursor_reader *in = &work->call->arguments;
	if (work->call->procedure != NFS_PORTMAP_GETPORT)
		return false;
	if (work->call->version > 2) { /* the same number is GETADDR there */
		put_address(work);
		return true;
	}
	uint32_t program = cursor_u32(in);
	(void)cursor_u32(in);
	uint32_t protocol = cursor_u32(in);
	(void)cursor_u32(in);
	bool ours = program == NFS_PROGRAM || program == NFS_MOUNT_PROGRAM;
	cursor_put_u32(work->out, ours && protocol == IPPROTO_TCP ? NFS_PORT : 0);
	return true;
}

static enum nfs_status find(struct nfs_work *work)
{
	char path[NFS_PATH_MAX], folder[NFS_PATH_MAX];
	uint32_t bytes;
	const uint8_t *text = nfs_rpc_opaque(&work->call->arguments, sizeof path - 1, &bytes);
	if (text == NULL || memchr(text, '\0', bytes) != NULL)
		return NFS_NOENT;
	memcpy(path, text, bytes);
	path[bytes] = '\0';
	work->tree =
		work->source->of_path(work->source->ctx, path, folder, &work->answer->is_early);
	if (work->answer->is_early)
		return NFS_IO;
	if (work->tree == NULL)
		return NFS_NOENT;
	work->node = nfs_tree_find(work->tree, folder);
	if (work->node == NFS_TREE_NONE)
		return NFS_NOENT;
	return work->tree->nodes[work->node].is_folder ? NFS_OK : NFS_NOTDIR;
}

/* An exportnode (RFC 1813 §5.2.5). False: the answer is full, and the other images are left out. */
static bool put_export(void *ctx, const char *image)
{
	struct cursor_writer *out = ctx;
	char path[NFS_PATH_MAX];
	snprintf(path, sizeof path, "/%s", image);
	if (out->size + strlen(path) > NFS_FOLDER_MAX)
		return false;
	cursor_put_u32(out, 1);
	nfs_rpc_put_opaque(out, path, (uint32_t)strlen(path));
	cursor_put_u32(out, 0); /* no groups: any client may mount it */
	return true;
}

/* Who has mounted what is not kept: nothing is to be taken back. */
bool nfs_mount_answer(struct nfs_work *work)
{
	struct cursor_writer *out = work->out;
	switch (work->call->procedure) {
	case MOUNT_MNT:
		work->answer->status = find(work);
		cursor_put_u32(out, work->answer->status);
		if (work->answer->status == NFS_OK) {
			nfs_put_handle(out, work->tree, work->node);
			cursor_put_u32(out, 2);
			cursor_put_u32(out, AUTH_SYS);
			cursor_put_u32(out, AUTH_NONE);
		}
		return true;
	case MOUNT_DUMP: cursor_put_u32(out, 0); return true;
	case MOUNT_EXPORT:
		work->source->each_image(work->source->ctx, put_export, out);
		cursor_put_u32(out, 0);
		return true;
	case MOUNT_UMNT:
	case MOUNT_UMNTALL: return true;
	default: return false;
	}
}
