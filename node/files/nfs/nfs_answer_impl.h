/* node/files/nfs/nfs_answer_impl.h: what the files that answer share. */
#ifndef NODE_FILES_NFS_NFS_ANSWER_IMPL_H
#define NODE_FILES_NFS_NFS_ANSWER_IMPL_H

#include "node/files/nfs/nfs_answer.h"

#define NFS_HANDLE_BYTES 24u

/* A call that is carried out: its arguments are read from `call`, its results written to `out`. */
struct nfs_work {
	const struct nfs_source *source;
	ipaddr local_ip;
	struct nfs_call *call;
	struct cursor_writer *out;
	struct nfs_answer *answer;
	const struct nfs_tree *tree; /* of the handle, or NULL */
	uint32_t node;
};

/* False: there is no such procedure. */
bool nfs_files_answer(struct nfs_work *work);

void nfs_put_handle(struct cursor_writer *out, const struct nfs_tree *tree, uint32_t node);

#endif
