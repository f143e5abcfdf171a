/* store/replica/replica_convert.h: the conversion of a cluster whose state is older than the previous
 * release (replica_convert.c). */
#ifndef STORE_REPLICA_REPLICA_CONVERT_H
#define STORE_REPLICA_REPLICA_CONVERT_H

#include "store/replica/replica.h"

#define REPLICA_CONVERT_TEXT_BYTES 384

/* Returns true if this node has an unconverted state, or waits for a majority to have the converted one.
 * ret_text then says what it waits for, and what the operator has to do. */
bool replica_convert_describe(
	const struct replica *replica, char ret_text[REPLICA_CONVERT_TEXT_BYTES]);

#endif
