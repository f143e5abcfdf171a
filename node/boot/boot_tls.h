/* node/boot/boot_tls.h: which nodes serve boot content by HTTPS now, and with which authority.
 *
 * Plain data. The daemon fills it in from its own listener and from its peers' status. All zero means
 * that no machine may be sent to HTTPS: it is off, or the cluster has no machine authority yet.
 */
#ifndef NODE_BOOT_BOOT_TLS_H
#define NODE_BOOT_BOOT_TLS_H

#include "store/model/model.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct boot_tls {
	uint16_t port;                /* the same on all nodes; 0: HTTPS is not available */
	uint8_t authority_sha256[32]; /* of the authority's certificate in DER, as iPXE pins it */
	size_t ready_count;
	/* Live members, this one included, that listen on `port` and have their certificate. It
	 * names the member's own addresses and all service addresses. */
	uint64_t ready[MODEL_MEMBERS_MAX];
};

/* `tls` may be NULL. */
static inline bool boot_tls_is_ready(const struct boot_tls *tls, uint64_t member_id)
{
	for (size_t i = 0; tls != NULL && i < tls->ready_count; i++)
		if (tls->ready[i] == member_id)
			return true;
	return false;
}

#endif
