/* proto/codec/outcome.h: the outcome of cancelling a one-time boot. Pure. */
#ifndef PROTO_CODEC_OUTCOME_H
#define PROTO_CODEC_OUTCOME_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>

/* May a cancel have come too late to save a disk? It is committed, but every interface reports a failure. */
static inline bool outcome_is_late(Pxe__Cancelled cancelled)
{
	return cancelled == PXE__CANCELLED__CANCELLED_PERMITTED ||
	       cancelled == PXE__CANCELLED__CANCELLED_MAY_ERASE;
}

#endif
