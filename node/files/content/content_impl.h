/* node/files/content/content_impl.h: what the files of the content share. Private to node/files/content. */
#ifndef NODE_FILES_CONTENT_CONTENT_IMPL_H
#define NODE_FILES_CONTENT_CONTENT_IMPL_H

#include "node/files/content/cache/content_kv.h"
#include "node/files/content/content.h"
#include "proto/base/ip.h"
#include "proto/msg/msg_member.h"

#include <pthread.h>

struct content_source {
	struct content_source_config config;
	struct content_records *records;
	struct content_cache *cache;
	struct content_hot *hot;
	struct boot_inspector *inspector;
	struct content_proof *proof;
	struct content_config *settings;
	pthread_mutex_t nodes_lock; /* of the next two */
	struct content_nodes nodes;
	bool nodes_told;
};

/* ---- content.c */
/* The file of file->sha256 and ->bytes from this node's own disk. A small one is verified at once, and
 * a descriptor comes with its verifier [P7]. 0; -ENOENT: it is not here; -EIO: it is damaged, and the puller is notified. */
int content_open_here(struct content_source *source, bool takes_bytes, struct content_file *file);

/* ---- content_verify.c */
blob_repair_fn content_repair;

/* ---- content_elsewhere.c: what this node lacks, and others have */
/* A published file: through us from a member that has it, or else the client is sent there. 0 or
 * -EIO. */
int content_open_elsewhere(struct content_source *source, struct content_kv *state,
	const struct content_want *want, struct content_file *file);
/* A blob by its hash alone, of so many bytes. As content_open_blob(). */
int content_open_blob_elsewhere(struct content_source *source, struct content_kv *state,
	uint64_t bytes, struct content_file *file);
/* The other nodes to ask for ret_want->sha256, the live ones first: returns how many those are.
 * Not between content_source_read() and content_kv_fini(). */
size_t content_find_sources(struct content_source *source, struct relay_want *ret_want);
/* The list of the version's files into the cache. 0; -EINPROGRESS: it comes, *ret_relay, which is
 * the caller's, tells when; -EIO: nobody can give it. */
int content_fetch_list(struct content_source *source, struct content_kv *state,
	const Pxe__ImageVersion *version, struct relay **ret_relay);
/* The same for a client that wants a file: 0, and `file` says what it is to do until the
 * list is here, or is still at CONTENT_AT_DISK. */
int content_know_list(struct content_source *source, struct content_kv *state,
	const Pxe__ImageVersion *version, const struct content_want *want,
	struct content_file *file);

#endif
