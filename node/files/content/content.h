/* node/files/content/content.h: finds and opens the files of images, on this node or through another one.
 * It knows nothing of the machine that requests a file; node/files/request does.
 *
 * Called on the HTTP, TFTP and NFS threads: reads the durable state through its own LMDB read
 * transactions, and a configuration loaded from it (content_config.h), never the loop's model. Only
 * published versions are visible [P7]. In an image, a name that differs in case from one file only
 * means that file.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_H
#define NODE_FILES_CONTENT_CONTENT_H

#include "node/boot/boot_tls.h"
#include "node/files/content/cache/content_hot.h"
#include "node/files/content/content_verify.h"
#include "node/files/images/relay/relay.h"
#include "proto/msg/msg_interface.h"
#include "store/blob/blob.h"
#include "store/kv/kv.h"
#include "store/model/model.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct boot_inspector;
struct boot_source;
struct content_kv;
struct content_source;

struct content_source_config {
	struct kv *kv;
	struct blob_store *blobs;
	struct relays *relays; /* for files that this node lacks; NULL: clients are redirected */
	uint64_t self;         /* member id */
};

/* A file of an image, and the client that may have to be sent to another node for it. */
struct content_want {
	const char *image, *pin, *file; /* as in struct content_ref */
	ipaddr client_ip, local_ip;
	bool by_https;
	bool takes_bytes;  /* a small file may come as bytes */
	bool list_awaited; /* the caller has already waited for a CONTENT_AT_UNKNOWN */
};

enum content_location {
	CONTENT_AT_DISK,       /* fd, or held instead */
	CONTENT_AT_RELAY,      /* relay: it is on its way from another node */
	CONTENT_AT_OTHER_NODE, /* redirect_url */
	/* The list of the version's files is on its way. Look again when `relay` has ended. */
	CONTENT_AT_UNKNOWN,
};

/* Initialise as {.fd = -1}. */
struct content_file {
	enum content_location location;
	uint64_t bytes;
	uint8_t sha256[32];
	uint8_t digest[32]; /* of its version */
	int fd;
	struct content_verifier verifier; /* checks each range of fd before it is sent */
	struct content_bytes *held;       /* a share, if takes_bytes */
	struct relay *relay;
	char redirect_url[512];
	bool blob;        /* asked for by hash: a node's fetch, not a machine's boot */
	bool damaged;     /* here, though of the right size: a relay would take it from the disk */
	bool is_miscased; /* as manifest_path_is_miscased() */
};

int content_source_open(
	const struct content_source_config *config, struct content_source **ret_source);
void content_source_close(struct content_source *source);
/* For other boot decisions on this node; valid until the source is closed. NULL if `source` is. */
const struct boot_inspector *content_source_inspector(const struct content_source *source);
uint64_t content_source_self(const struct content_source *source);

/* Begins one request's view of the state, as content_kv_init(). */
int content_source_read(struct content_source *source, struct content_kv *ret_state);
/* The lookups of boot decisions over that view, and over this node's files. */
void content_source_lookups(
	struct content_source *source, struct content_kv *state, struct boot_source *ret_lookups);

/* The next three return 0; -ENOENT: there is no such file; or -EIO: it is published, but no known
 * node can supply it now. */
/* Sets the file's size, hash and digest, unless it changes its location because the list is missing. */
int content_find_file(struct content_source *source, struct content_kv *state,
	const struct content_want *want, struct content_file *file);
/* Opens what content_find_file() has left at CONTENT_AT_DISK. */
int content_open_found(struct content_source *source, struct content_kv *state,
	const struct content_want *want, struct content_file *file);
/* Opens file->sha256. If this node lacks it, it comes from another one, unless `relay_bytes`, its
 * size, is 0. */
int content_open_blob(struct content_source *source, struct content_kv *state, uint64_t relay_bytes,
	bool takes_bytes, struct content_file *file);
/* The verified bytes of a file and then a NUL, on the heap; NULL unless this node has a sound copy. */
char *content_read_file(struct content_source *source, const Pxe__ImageFile *listed);
void content_file_fini(struct content_file *file);
/* A file could not be sent to its end: it is read soon, and fetched anew if it is damaged.
 * Any thread. */
void content_suspect(struct content_source *source, const uint8_t sha256[32]);
/* The loop tells the cluster time, about once a second. Any thread. */
void content_source_set_time(struct content_source *source, uint64_t cluster_ms);
uint64_t content_source_now_ms(struct content_source *source);

/* Which nodes scripts and configurations name. Never told: all members. */
struct content_nodes {
	/* No contact with the majority: service addresses may be on the other side, or nowhere. */
	bool isolated;
	size_t live_count;
	uint64_t live[MODEL_MEMBERS_MAX]; /* members that serve; without ourselves or with */
	struct content_interface {
		char name[MSG_INTERFACE_BYTES];
		uint32_t absent; /* bit i: live[i] does not serve this additional interface */
	} interfaces[MSG_INTERFACES_MAX];
	struct boot_tls tls;
};
/* The loop tells it when it changes, and may tell it again. Any thread. */
void content_source_set_nodes(struct content_source *source, const struct content_nodes *nodes);
bool content_node_is_live(const struct content_nodes *nodes, uint64_t id, const char *interface);
/* false: never told. */
bool content_source_get_nodes(struct content_source *source, struct content_nodes *ret_nodes);

#endif
