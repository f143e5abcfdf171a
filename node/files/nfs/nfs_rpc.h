/* node/files/nfs/nfs_rpc.h: ONC RPC (RFC 5531) as far as a server needs it, and what XDR (RFC 4506) has
 * beyond proto/wire/cursor.h.
 *
 * Pure. A call that cannot be understood is answered here; who asks is not looked at: credentials
 * of AUTH_NONE and AUTH_SYS are skipped, others are refused.
 */
#ifndef NODE_FILES_NFS_NFS_RPC_H
#define NODE_FILES_NFS_NFS_RPC_H

#include "proto/wire/cursor.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* wtmax. Nothing can be written, but libnfs refuses to mount a server that announces less. */
#define NFS_WRITE_MAX 8192u
/* With the marks of its fragments. The longest WRITE fits, so that it gets NFS3ERR_ROFS. */
#define NFS_CALL_MAX (NFS_WRITE_MAX + 1024u)
/* Of the answer to a call that is carried out, up to and with its accept_stat. */
#define NFS_RPC_HEAD_BYTES 24u

enum nfs_rpc_accept {
	NFS_RPC_SUCCESS = 0,
	NFS_RPC_PROG_UNAVAIL = 1,
	NFS_RPC_PROG_MISMATCH = 2,
	NFS_RPC_PROC_UNAVAIL = 3,
	NFS_RPC_GARBAGE_ARGS = 4,
};

struct nfs_call {
	uint32_t xid, program, version, procedure;
	struct cursor_reader arguments; /* of the caller's bytes */
};

/* Variable-length opaque data, borrowed; NULL (and failed) if there are more than `max` bytes. */
const uint8_t *nfs_rpc_opaque(struct cursor_reader *reader, uint32_t max, uint32_t *ret_bytes);
void nfs_rpc_put_opaque(struct cursor_writer *writer, const void *data, uint32_t bytes);

/* The first call in what came by TCP: 1, and its bytes are together behind data + 4; 0: some of it
 * is still to come; -EMSGSIZE: it is longer than NFS_CALL_MAX. *ret_used: what it took of `data`.
 */
int nfs_rpc_record(uint8_t *data, size_t bytes, size_t *ret_call_bytes, size_t *ret_used);
/* In front of an answer by TCP, in one fragment. */
void nfs_rpc_mark(uint32_t answer_bytes, uint8_t ret_mark[4]);

/* 1: it is to be carried out; 0: it is refused, which is the answer; -EBADMSG: it is no call. */
int nfs_rpc_begin(
	const void *data, size_t bytes, struct nfs_call *ret_call, struct cursor_writer *answer);
/* Begins the answer; what was in it is dropped. */
void nfs_rpc_accept(
	const struct nfs_call *call, enum nfs_rpc_accept accept, struct cursor_writer *answer);
/* The answer: only this version is there. */
void nfs_rpc_mismatch(const struct nfs_call *call, uint32_t version, struct cursor_writer *answer);

#endif
