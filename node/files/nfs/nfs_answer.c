/* The call's program, and that there is always a sound answer. */
#include "node/files/nfs/nfs_answer.h"

#include "node/files/nfs/nfs_answer_impl.h"
#include "proto/base/array.h"
#include "proto/base/text.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

/* ---- how a client comes to its first handle: GETPORT of the port mapper, then MOUNT */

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
static bool nfs_portmap_answer(struct nfs_work *work)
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
static bool nfs_mount_answer(struct nfs_work *work)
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

/* ---- the programs */

struct program {
	uint32_t number, version;
	bool (*answer)(struct nfs_work *work); /* false: there is no such procedure */
};

static const struct program programs[] = {
	{NFS_PORTMAP, 2, nfs_portmap_answer},
	{NFS_PROGRAM, NFS_VERSION, nfs_files_answer},
	{NFS_MOUNT_PROGRAM, 3, nfs_mount_answer},
};

static void carry_out(struct nfs_work *work, size_t program_count)
{
	const struct program *program = NULL;
	for (size_t i = 0; i < program_count; i++)
		if (programs[i].number == work->call->program)
			program = &programs[i];
	if (program == NULL) {
		nfs_rpc_accept(work->call, NFS_RPC_PROG_UNAVAIL, work->out);
		return;
	}
	/* Version 2 of the port mapper has no IPv6 addresses. IPv4 clients fall back to it. */
	bool is_rpcbind = program->number == NFS_PORTMAP && ip_is6(work->local_ip) &&
			  (work->call->version == 3 || work->call->version == 4);
	if (program->version != work->call->version && !is_rpcbind) {
		nfs_rpc_mismatch(work->call, program->version, work->out);
		return;
	}
	nfs_rpc_accept(work->call, NFS_RPC_SUCCESS, work->out);
	if (work->call->procedure != 0 && !program->answer(work))
		nfs_rpc_accept(work->call, NFS_RPC_PROC_UNAVAIL, work->out);
	if (work->call->arguments.failed) {
		nfs_rpc_accept(work->call, NFS_RPC_GARBAGE_ARGS, work->out);
		work->answer->status = NFS_INVAL;
		work->answer->body_bytes = 0;
	}
}

static void note_use(const struct nfs_work *work)
{
	struct nfs_answer *answer = work->answer;
	if (answer->status != NFS_OK)
		return;
	answer->use = work->call->program == NFS_MOUNT_PROGRAM ? NFS_USE_MOUNT : NFS_USE_READ;
	memcpy(answer->id, work->tree->id, sizeof answer->id);
}

static void finish(struct nfs_answer *answer, size_t bytes)
{
	size_t body = (size_t)answer->body_bytes + nfs_answer_padding(answer);
	nfs_rpc_mark((uint32_t)(bytes + body), answer->head);
	answer->head_bytes = NFS_MARK_BYTES + bytes;
}

static int answer(const struct nfs_source *source, size_t program_count, ipaddr local_ip,
	const void *call, size_t call_bytes, struct nfs_answer *ret_answer)
{
	struct cursor_writer out;
	struct nfs_call decoded;
	ret_answer->status = NFS_OK;
	ret_answer->body_bytes = 0;
	ret_answer->use = NFS_USE_NONE;
	ret_answer->is_early = false;
	cursor_writer_init(
		&out, ret_answer->head + NFS_MARK_BYTES, sizeof ret_answer->head - NFS_MARK_BYTES);
	int result = nfs_rpc_begin(call, call_bytes, &decoded, &out);
	if (result < 0)
		return result;
	if (result > 0) {
		struct nfs_work work = {.source = source,
			.local_ip = local_ip,
			.call = &decoded,
			.out = &out,
			.answer = ret_answer};
		carry_out(&work, program_count);
		if (work.tree != NULL) {
			note_use(&work);
			source->release(source->ctx, work.tree);
		}
	}
	assert(!out.failed);
	finish(ret_answer, out.size);
	return 0;
}

int nfs_answer(const struct nfs_source *source, ipaddr local_ip, const void *call,
	size_t call_bytes, struct nfs_answer *ret_answer)
{
	assert(source != NULL && ret_answer != NULL);
	return answer(source, ARRAY_COUNT(programs), local_ip, call, call_bytes, ret_answer);
}

int nfs_answer_portmap(
	ipaddr local_ip, const void *call, size_t call_bytes, struct nfs_answer *ret_answer)
{
	return answer(NULL, 1, local_ip, call, call_bytes, ret_answer);
}

void nfs_answer_fail(struct nfs_answer *failed, enum nfs_status status)
{
	struct cursor_writer out;
	assert(failed->body_bytes > 0 && status != NFS_OK);
	cursor_writer_init(&out, failed->head + NFS_MARK_BYTES + NFS_RPC_HEAD_BYTES, 8);
	cursor_put_u32(&out, status);
	cursor_put_u32(&out, 0); /* no attributes */
	failed->status = status;
	failed->body_bytes = 0;
	finish(failed, NFS_RPC_HEAD_BYTES + out.size);
}
