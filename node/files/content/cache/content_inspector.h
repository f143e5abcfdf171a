/* node/files/content/cache/content_inspector.h: reads GRUB programs and the boot catalogues of ISOs for the
 * boot decision.
 *
 * Any thread, also the loop: a version never changes, so the results are cached. Only profiles with
 * the chain "shim" or a plain ISO cause reads.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_INSPECTOR_H
#define NODE_FILES_CONTENT_CONTENT_INSPECTOR_H

#include "node/boot/boot_inspector.h"
#include "store/blob/blob.h"

/* `blobs` must outlive the reader. */
struct boot_inspector *content_inspector_new(struct blob_store *blobs);
void content_inspector_free(struct boot_inspector *reader);

#endif
