/* node/content/content_grubs.h: reads GRUB programs of images for the boot decision.
 *
 * Any thread, also the loop: a version never changes, so each file is read once and the result is
 * cached. Only profiles with the chain "shim" cause reads.
 */
#ifndef NODE_CONTENT_CONTENT_GRUBS_H
#define NODE_CONTENT_CONTENT_GRUBS_H

#include "node/boot/boot_grub_info.h"
#include "store/blob/blob.h"

/* `blobs` must outlive the reader. */
struct boot_grub_reader *content_grubs_new(struct blob_store *blobs);
void content_grubs_free(struct boot_grub_reader *reader);

#endif
