/* The call's program, and that there is always a sound answer. */
#include "node/files/nfs/nfs_answer.h"

#include "node/files/nfs/nfs_answer_impl.h"
#include "proto/base/array.h"

#include <assert.h>
#include <string.h>

struct program {
	uint32_t number, version;
	bool (*answer)(struct nfs_work *work);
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
