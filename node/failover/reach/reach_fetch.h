/* node/failover/reach/reach_fetch.h: one probe of another node's address, by TFTP and by HTTP
 * (proto/wire/service/fetch_probe.h). Edge; nothing blocks.
 *
 * A server that answers with an error passes: it is reachable, and may only be busy.
 */
#ifndef NODE_FAILOVER_REACH_REACH_FETCH_H
#define NODE_FAILOVER_REACH_REACH_FETCH_H

#include "node/failover/reach/reach_outcome.h"
#include "proto/host/address_netlink.h"

#include <uv.h>

#define REACH_FETCH_ROUNDS 4u /* after which a probe has failed */

struct reach_fetch;

struct reach_fetch_target {
	ipaddr ip;
	uint16_t tftp_port, http_port; /* 0: not probed */
};

struct reach_fetch *reach_fetch_open(
	uv_loop_t *loop, const struct address_link *link, struct reach_fetch_target target);
/* Call it in each later round. Returns true when the probe has ended. */
bool reach_fetch_step(struct reach_fetch *fetch, struct reach_result *ret_result);
/* Memory goes when the loop has run once more. NULL is allowed. */
void reach_fetch_close(struct reach_fetch *fetch);

#endif
