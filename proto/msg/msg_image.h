/* proto/msg/msg_image.h: the version of an image that machines get. Pure. */
#ifndef PROTO_MSG_MSG_IMAGE_H
#define PROTO_MSG_MSG_IMAGE_H

#include "proto/msg/records.pb-c.h"

/* The digest for a request that names no version. It is empty if none is published yet. */
static inline const ProtobufCBinaryData *msg_image_served(const Pxe__Image *image)
{
	return image->serves_fallback ? &image->fallback_digest : &image->current_digest;
}

#endif
