/* node/files/images/guard.h: which blobs must not be removed: those of a version in the state, and those
 * of a push in progress.
 *
 * Any thread. Removal asks under the guard's lock, so a blob that a push has just been told is here
 * cannot vanish.
 */
#ifndef NODE_FILES_IMAGES_GUARD_H
#define NODE_FILES_IMAGES_GUARD_H

#include "store/blob/blob.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct image_guard;

struct image_guard *image_guard_new(void);
void image_guard_free(struct image_guard *guard);
/* Keep this blob until the given time (any steady clock, the same in all calls); a later time
 * extends, an earlier one does nothing. One that a list names extends the whole list. */
void image_guard_pin(struct image_guard *guard, const uint8_t sha256[32], uint64_t until_ms);
/* The blobs of all versions in the state: replaces the set given before. The array is copied. */
void image_guard_refer(struct image_guard *guard, const uint8_t (*sha256)[32], size_t count);
/* The versions in the state whose files stand in a list that is here or will come, by their
 * digests: replaces as above. While the list of one of them was not added, nobody knows what it
 * names, and every blob is held. */
void image_guard_refer_lists(
	struct image_guard *guard, const uint8_t (*digest)[32], size_t count, uint64_t now_ms);
/* What the list of this digest names, and it: held for as long as the version is referred to, and
 * until until_ms. The array is taken over and put in order. */
void image_guard_add_list(struct image_guard *guard, const uint8_t digest[32],
	uint8_t (*sha256)[32], size_t count, uint64_t until_ms);
/* Is it known what the list names? */
bool image_guard_has_list(struct image_guard *guard, const uint8_t digest[32]);
bool image_guard_holds(struct image_guard *guard, const uint8_t sha256[32], uint64_t now_ms);
/* Remove the blob unless it is held. 1 removed, 0 held, or negative errno of blob_remove(). */
int image_guard_remove(struct image_guard *guard, struct blob_store *blobs,
	const uint8_t sha256[32], uint64_t now_ms);

#endif
