/* node/files/nfs/nfs_talk.h: one connection: calls come in, answers go out in their order.
 *
 *   recv -> record (nfs_rpc.h) -> nfs_answer() -> head by send, the file's bytes by sendfile
 *
 * Edge. One thread at a time has it. It never waits for the client: who does not read its answers
 * is asked for no more calls. Whose file is not on this node yet is told to ask again (nfs_held.h).
 * A MOUNT that comes too early rests, and all calls behind it, for NFS_TALK_REST_MS at most.
 */
#ifndef NODE_FILES_NFS_NFS_TALK_H
#define NODE_FILES_NFS_NFS_TALK_H

#include "node/files/content/content.h"
#include "node/files/nfs/nfs_answer.h"
#include "node/files/nfs/nfs_connections.h"
#include "node/files/nfs/nfs_held.h"
#include "node/files/nfs/nfs_readers.h"
#include <stdatomic.h>

#define NFS_TALK_REST_MS 30000u

struct nfs_counters {
	_Atomic uint64_t requests; /* calls that were answered */
	_Atomic uint64_t bytes;    /* of files, that the kernel took to send */
	/* Answers that something cannot be had, but for names that are not there; and connections
	 * that were not understood. */
	_Atomic uint64_t errors;
};

/* What all connections share, and a place for an answer of one thread. */
struct nfs_desk {
	struct content_source *content;
	struct nfs_source source;
	struct nfs_counters *counters;
	struct nfs_readers *readers; /* NULL: nobody wants to know */
	void *ctx;                   /* this and the next: as in nfs_server_config */
	void (*on_read)(void *ctx, ipaddr client_ip, bool ends_root);
	struct nfs_answer answer;
};

struct nfs_talk {
	struct nfs_peer peer; /* first: the list and epoll tell of a talk by it */
	pthread_mutex_t turn; /* of the thread that has it, of all that follows */
	uint8_t in[NFS_CALL_MAX];
	size_t in_bytes;
	uint64_t early_ms; /* since when its first call rests; 0: it does not */
	bool has_read;     /* the content of a file */
	bool has_root;     /* the end of a root file system */
	/* What is being sent. */
	uint8_t *head; /* own, on the heap, while it waits */
	size_t head_bytes;
	uint32_t body_bytes, padding_bytes;
	uint64_t body_offset;
	int body; /* one of those held */
	uint8_t body_sha256[32];
	struct nfs_held held;
};

enum nfs_talk_next {
	NFS_TALK_READ,  /* go on when there is something to read */
	NFS_TALK_WRITE, /* ... when there is room to write */
	NFS_TALK_GO_ON, /* ... after others had their turn */
	NFS_TALK_REST,  /* ... after a while */
	NFS_TALK_END,
};

/* The socket is the talk's from now on. */
struct nfs_talk *nfs_talk_new(int fd, const struct tcp_connection *ends);
void nfs_talk_free(struct nfs_talk *talk);
enum nfs_talk_next nfs_talk_serve(struct nfs_talk *talk, struct nfs_desk *desk);

#endif
