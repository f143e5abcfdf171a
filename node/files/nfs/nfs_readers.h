/* node/files/nfs/nfs_readers.h: which machines read which versions of images, at any node.
 *
 * The threads of the NFS server note each call. The nodes tell each other all that they know, and
 * of two words on one machine and version the newer one counts: so a machine that rests is known
 * also where its address moved to, and to a node that was started anew.
 *
 * No I/O and no clock of its own. Any thread. Times are cluster time, in seconds since 1970;
 * addresses are in host order.
 */
#ifndef NODE_FILES_NFS_NFS_READERS_H
#define NODE_FILES_NFS_NFS_READERS_H

#include "node/files/nfs/nfs_tree.h"
#include "proto/base/ip.h"
#include "proto/msg/peer.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NFS_READERS_MAX    8192u         /* beyond, who read longest ago is forgotten */
#define NFS_READERS_KEPT_S (24u * 3600u) /* so long after it read last */

struct nfs_reader {
	ipaddr ip;
	uint8_t id[NFS_ID_BYTES]; /* how the version's digest begins */
	uint32_t mounted_s;       /* 0: not known */
	uint32_t read_s;
	uint32_t server; /* the last 4 bytes of the address that it read from; 0: not known */
	/* At this node alone: when it read last, and at which address of ours. 0: never. */
	uint32_t here_s;
	ipaddr here_ip;
	bool has_read;      /* here, since this node last renewed its lease */
	uint32_t renewed_s; /* when this node asked for more time for its lease; 0: never */
};

struct nfs_readers;

struct nfs_readers *nfs_readers_new(void);
void nfs_readers_free(struct nfs_readers *readers);
/* Once a second. Before the first call nothing is noted. */
void nfs_readers_set_time(struct nfs_readers *readers, uint32_t now_s);
/* A machine read here just now, or mounted it. */
void nfs_readers_note(struct nfs_readers *readers, ipaddr ip, ipaddr here_ip,
	const uint8_t id[NFS_ID_BYTES], bool mounted);
/* This node asked just now for more time for the machine's lease. */
void nfs_readers_set_renewed(struct nfs_readers *readers, ipaddr ip);
/* All, by address and version. */
size_t nfs_readers_get(struct nfs_readers *readers, struct nfs_reader ret_list[NFS_READERS_MAX]);
/* Packs readers for the other nodes, and merges what another node has sent. Free the message with
 * pxe__readers__free_unpacked(). */
#define NFS_READER_BYTES  28u
#define NFS_READER6_BYTES 40u
Pxe__Readers *nfs_readers_pack(const struct nfs_reader *list, size_t count);
void nfs_readers_on_told(struct nfs_readers *readers, const Pxe__Readers *message);
size_t nfs_readers_count(struct nfs_readers *readers);
/* Of such a list, keep those who may read on: not who has mounted another version since it read
 * last, as a machine does that was started anew. Returns how many. Pure. */
size_t nfs_readers_now(struct nfs_reader *list, size_t count);

#endif
