/* proto/base/backoff.h: the delay before a failed operation is retried. Pure. */
#ifndef PROTO_BASE_BACKOFF_H
#define PROTO_BASE_BACKOFF_H

#include <stdint.h>

/* The delay after this many consecutive failures (1 is the first): 1 s, 2 s, 4 s ... 30 s. */
static inline uint64_t backoff_ms(unsigned failures)
{
	return failures > 5 ? 30000 : UINT64_C(500) << failures;
}

#endif
