/* ctl/image/transfer/image_room.h: whether a node has room for the files of an image, before they are hashed.
 *
 * What the node holds already is not sent, and only hashes tell what that is. But no file that it
 * holds is as long as one of another length: what has a length of its own must be sent.
 */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_ROOM_H
#define CTL_IMAGE_TRANSFER_IMAGE_ROOM_H

#include "ctl/image/transfer/image_files.h"

/* The least that must be sent to who holds the versions, files of one length counted once. Pure. */
uint64_t image_room_needed(
	const Pxe__ObjectList *versions, const struct image_file_at *list, size_t count);
/* CTL_OK; CTL_REFUSED after telling: the node that answers certainly lacks room. Asks nobody about
 * a small image. */
int image_room_check(struct ctl *ctl, const struct image_file_at *list, size_t count);

#endif
