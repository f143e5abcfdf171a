/* node/files/content/cache/content_list.h: where in the list of a version's files each path stands, so that one
 * of 100 000s is found by reading its line.
 *
 * 8 bytes for a file. Edge file: opening reads the whole list, finding some lines. Any thread, once
 * it is open.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_LIST_H
#define NODE_FILES_CONTENT_CONTENT_LIST_H

#include "node/files/images/relay/relay.h"
#include "node/files/images/version_list.h"

struct content_list;

/* 0, or as version_list_read_sound(). */
int content_list_open(
	struct blob_store *blobs, const Pxe__ImageVersion *version, struct content_list **ret_list);
/* From a relay that has all of it, and may have it in memory alone: then it stays there for as long
 * as the list is open. 0 or -EIO. */
int content_list_open_relayed(
	struct relay *relay, const Pxe__ImageVersion *version, struct content_list **ret_list);
void content_list_close(struct content_list *list);
/* As content_cache_find(); -1: the disk does not give a line as it was, and the list is to be opened
 * anew. */
int content_list_find(
	struct content_list *list, const char *path, uint8_t ret_sha256[32], uint64_t *ret_bytes);
/* Into version->files, as version_list_fill(). 0 or -EIO. */
int content_list_fill(const struct content_list *list, Pxe__ImageVersion *version);
bool content_list_is_damaged(const struct content_list *list);

#endif
