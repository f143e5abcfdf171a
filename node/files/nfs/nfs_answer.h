/* node/files/nfs/nfs_answer.h: a call comes in, and this is the answer: NFS 3 (RFC 1813), its MOUNT 3 and
 * GETPORT of the port mapper (RFC 1833 §3).
 *
 * Pure: a function of the call and of the versions that `struct nfs_source` shows. Of a file's
 * bytes the answer only says which they are: the server sends them from where they lie.
 *
 * A file handle is 24 bytes: "PXF1", the first 16 bytes of the version's digest, the number of the
 * node in its tree (nfs_tree.h). So it means the same at every node of the cluster, whichever
 * answered the MOUNT, and an image that is replaced does not change under its clients.
 */
#ifndef NODE_FILES_NFS_NFS_ANSWER_H
#define NODE_FILES_NFS_NFS_ANSWER_H

#include "node/files/nfs/nfs_rpc.h"
#include "node/files/nfs/nfs_tree.h"
#include "proto/base/ip.h"
#include "proto/wire/service/nfs.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NFS_PROGRAM         100003u
#define NFS_MOUNT_PROGRAM   100005u
#define NFS_PORTMAP         100000u
#define NFS_VERSION         3u
#define NFS_PORTMAP_SET     1u
#define NFS_PORTMAP_UNSET   2u
#define NFS_PORTMAP_GETPORT 3u
#define NFS_MARK_BYTES      4u
#define NFS_READ_MAX        (UINT32_C(1) << 20)
#define NFS_FOLDER_MAX      (UINT32_C(32) << 10) /* of an answer that lists a folder */
#define NFS_HEAD_MAX        (NFS_FOLDER_MAX + 256)
#define NFS_PATH_MAX        512u /* of a MOUNT */

enum nfs_status {
	NFS_OK = 0,
	NFS_NOENT = 2,
	NFS_IO = 5,
	NFS_NOTDIR = 20,
	NFS_ISDIR = 21,
	NFS_INVAL = 22,
	NFS_ROFS = 30,
	NFS_STALE = 70,
	NFS_BADHANDLE = 10001,
	NFS_TOOSMALL = 10005,
	NFS_JUKEBOX = 10008, /* the client asks again after a while */
};

/* The versions that clients may see now. What a function returns stays until it is released. */
struct nfs_source {
	void *ctx;
	/* By the beginning of its digest. NULL: there is none, or, with *ret_is_coming, the list of
	 * its files is still to come from another node. */
	const struct nfs_tree *(*of_id)(
		void *ctx, const uint8_t id[NFS_ID_BYTES], bool *ret_is_coming);
	/* "IMAGE" or "IMAGE@DIGITS" and folders below; these go to ret_folder. NULL: as above. */
	const struct nfs_tree *(*of_path)(
		void *ctx, const char *path, char ret_folder[NFS_PATH_MAX], bool *ret_is_coming);
	void (*release)(void *ctx, const struct nfs_tree *tree);
	/* Calls `visit` with the name of each image that can be mounted, until it returns false. */
	void (*each_image)(
		void *ctx, bool (*visit)(void *visit_ctx, const char *name), void *visit_ctx);
};

struct nfs_answer {
	/* Begins with the record mark that TCP wants, of 4 bytes. */
	uint8_t head[NFS_HEAD_MAX];
	size_t head_bytes;      /* with the mark */
	enum nfs_status status; /* NFS_OK, too, for what has none */
	/* A MOUNT of a version whose list of files is still to come. Its protocol has no word for
	 * "later": the call is to be answered again after a while, or this says that it failed. */
	bool is_early;
	/* Behind the head: `body_bytes` of the blob from `body_offset` on, then zeros up to a
	 * multiple of 4. */
	uint32_t body_bytes;
	uint64_t body_offset, file_bytes;
	uint8_t sha256[32];
	bool ends_root; /* the body is the end of a packed root file system */
	/* The version that the client used, by the beginning of its digest. */
	enum { NFS_USE_NONE, NFS_USE_READ, NFS_USE_MOUNT } use;
	uint8_t id[NFS_ID_BYTES];
};

/* 0, or -EBADMSG: what came is no call, and whoever sent it is not to be listened to any more.
 * `local_ip`: the address that the call was sent to. */
int nfs_answer(const struct nfs_source *source, ipaddr local_ip, const void *call,
	size_t call_bytes, struct nfs_answer *ret_answer);
/* The same for who may ask the port mapper alone, by UDP. */
int nfs_answer_portmap(
	ipaddr local_ip, const void *call, size_t call_bytes, struct nfs_answer *ret_answer);
/* The bytes of this READ cannot be had: make it an error. */
void nfs_answer_fail(struct nfs_answer *answer, enum nfs_status status);
/* Zeros behind the body. */
static inline uint32_t nfs_answer_padding(const struct nfs_answer *answer)
{
	return -answer->body_bytes & 3u;
}

#endif
