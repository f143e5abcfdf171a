/* ctl/image/transfer/image_live.h: the state of a push from a directory that another program may be
 * writing, and that other pushes may be reading. Blocks on the disk and the network.
 *
 * The cluster refuses a push if it has accepted other files since image_live_begin(). The push then
 * reads its directory again. It gives up if the other push began later and the directory is unchanged.
 * `apply` has shown a plan, so it fails instead of retrying.
 */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_LIVE_H
#define CTL_IMAGE_TRANSFER_IMAGE_LIVE_H

#include "ctl/image/transfer/image_files.h"

/* It starts zeroed, and holds no resources. */
struct image_live {
	Pxe__PushOrder order; /* started_ms is 0 until the query has succeeded */
	int result;           /* of the query for the order; its error has not been printed */
	unsigned tries, relistings;
	uint64_t listed_us;   /* this host's time before the files were listed */
	bool wants_listing;   /* the retry is due to a change of the directory */
	char unfinished[256]; /* a file that was still being written; "": none */
	bool wants_retry;     /* the push has failed silently; begin again */
	bool is_superseded;   /* a push that began later has been accepted */
	uint8_t digest[32];   /* of the previous try */
	uint8_t accepted[32]; /* the digest of the image's latest version */
};

/* Call it before listing the files. An error waits in live->result, so that those of the files come first. */
void image_live_begin(struct ctl *ctl, const char *image, struct image_live *live);
/* Reads the stale files again, and attaches the order. In a boot tree, a file that has vanished is
 * dropped, and one that keeps changing stays as the cluster has it. Other images must be complete.
 * Returns an exit code, and prints the error unless it sets live->wants_retry. */
int image_live_settle(struct ctl *ctl, struct image_live *live, struct image_files *files);
/* The cluster has refused the commit with a conflict. Returns live->wants_retry. */
bool image_live_on_conflict(struct image_live *live, const struct image_files *files);

#endif
