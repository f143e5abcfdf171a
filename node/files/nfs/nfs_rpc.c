#include "node/files/nfs/nfs_rpc.h"

#include <errno.h>
#include <string.h>

#define RPC_VERSION      2u
#define RPC_CALL         0u
#define RPC_REPLY        1u
#define RPC_ACCEPTED     0u
#define RPC_DENIED       1u
#define RPC_RPC_MISMATCH 0u
#define RPC_AUTH_ERROR   1u
#define RPC_AUTH_BADCRED 1u
#define RPC_AUTH_NONE    0u
#define RPC_AUTH_SYS     1u
#define RPC_AUTH_MAX     400u /* RFC 5531 §8.2 */
#define RPC_LAST         0x80000000u

static size_t padding(uint32_t bytes)
{
	return -(size_t)bytes & 3u;
}

const uint8_t *nfs_rpc_opaque(struct cursor_reader *reader, uint32_t max, uint32_t *ret_bytes)
{
	uint32_t bytes = cursor_u32(reader);
	const uint8_t *data = NULL;
	if (bytes > max)
		reader->failed = true;
	if (!reader->failed)
		data = cursor_bytes(reader, bytes);
	if (!reader->failed)
		(void)cursor_bytes(reader, padding(bytes));
	*ret_bytes = reader->failed ? 0 : bytes;
	return reader->failed ? NULL : data;
}

void nfs_rpc_put_opaque(struct cursor_writer *writer, const void *data, uint32_t bytes)
{
	cursor_put_u32(writer, bytes);
	cursor_put_bytes(writer, data, bytes);
	cursor_put_fill(writer, 0, padding(bytes));
}

/* ---- records (RFC 5531 §11) */

static uint32_t mark_at(const uint8_t *data)
{
	return (uint32_t)data[0] << 24 | (uint32_t)data[1] << 16 | (uint32_t)data[2] << 8 | data[3];
}

int nfs_rpc_record(uint8_t *data, size_t bytes, size_t *ret_call_bytes, size_t *ret_used)
{
	size_t at = 0, joined = 4;
	for (uint32_t mark = 0; (mark & RPC_LAST) == 0; at += 4 + (mark & ~RPC_LAST)) {
		if (at + 4 > bytes)
			return bytes >= NFS_CALL_MAX ? -EMSGSIZE : 0;
		mark = mark_at(data + at);
		if ((mark & ~RPC_LAST) > NFS_CALL_MAX - 4 - at)
			return -EMSGSIZE;
		if ((mark & ~RPC_LAST) > bytes - at - 4)
			return 0;
	}
	/* The first fragment lies right already; most calls have no other. */
	for (size_t from = 0; from < at;) {
		size_t size = mark_at(data + from) & ~RPC_LAST;
		if (from > 0)
			memmove(data + joined, data + from + 4, size);
		joined += size;
		from += 4 + size;
	}
	*ret_call_bytes = joined - 4;
	*ret_used = at;
	return 1;
}

void nfs_rpc_mark(uint32_t answer_bytes, uint8_t ret_mark[4])
{
	struct cursor_writer writer;
	cursor_writer_init(&writer, ret_mark, 4);
	cursor_put_u32(&writer, answer_bytes | RPC_LAST);
}

/* ---- calls and answers */

static void deny(const struct nfs_call *call, uint32_t why, struct cursor_writer *answer)
{
	answer->size = 0;
	cursor_put_u32(answer, call->xid);
	cursor_put_u32(answer, RPC_REPLY);
	cursor_put_u32(answer, RPC_DENIED);
	cursor_put_u32(answer, why);
}

int nfs_rpc_begin(
	const void *data, size_t bytes, struct nfs_call *ret_call, struct cursor_writer *answer)
{
	struct cursor_reader *reader = &ret_call->arguments;
	uint32_t skipped;
	cursor_reader_init(reader, data, bytes);
	ret_call->xid = cursor_u32(reader);
	uint32_t kind = cursor_u32(reader), rpc_version = cursor_u32(reader);
	ret_call->program = cursor_u32(reader);
	ret_call->version = cursor_u32(reader);
	ret_call->procedure = cursor_u32(reader);
	uint32_t flavour = cursor_u32(reader);
	(void)nfs_rpc_opaque(reader, RPC_AUTH_MAX, &skipped);
	(void)cursor_u32(reader);
	(void)nfs_rpc_opaque(reader, RPC_AUTH_MAX, &skipped);
	if (reader->failed || kind != RPC_CALL)
		return -EBADMSG;
	if (rpc_version != RPC_VERSION) {
		deny(ret_call, RPC_RPC_MISMATCH, answer);
		cursor_put_u32(answer, RPC_VERSION);
		cursor_put_u32(answer, RPC_VERSION);
		return 0;
	}
	if (flavour != RPC_AUTH_NONE && flavour != RPC_AUTH_SYS) {
		deny(ret_call, RPC_AUTH_ERROR, answer);
		cursor_put_u32(answer, RPC_AUTH_BADCRED);
		return 0;
	}
	return 1;
}

void nfs_rpc_accept(
	const struct nfs_call *call, enum nfs_rpc_accept accept, struct cursor_writer *answer)
{
	answer->size = 0;
	cursor_put_u32(answer, call->xid);
	cursor_put_u32(answer, RPC_REPLY);
	cursor_put_u32(answer, RPC_ACCEPTED);
	cursor_put_u32(answer, RPC_AUTH_NONE); /* the verifier, which is empty */
	cursor_put_u32(answer, 0);
	cursor_put_u32(answer, accept);
}

void nfs_rpc_mismatch(const struct nfs_call *call, uint32_t version, struct cursor_writer *answer)
{
	nfs_rpc_accept(call, NFS_RPC_PROG_MISMATCH, answer);
	cursor_put_u32(answer, version);
	cursor_put_u32(answer, version);
}
