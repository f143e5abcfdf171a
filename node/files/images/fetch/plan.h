/* node/files/images/fetch/plan.h: what the puller decides. Pure. */
#ifndef NODE_FILES_IMAGES_PLAN_H
#define NODE_FILES_IMAGES_PLAN_H

#include "node/files/images/fetch/fetch.h"
#include "proto/base/ip.h"
#include "proto/msg/records.pb-c.h"
#include "store/model/model.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A member as far as it matters here. */
struct plan_peer {
	uint64_t id;
	ipaddr ip; /* 0: serves no files */
	uint16_t port;
	bool live, full, holds;
	bool leaves;  /* it is being removed: it is a source, but does not count for a majority */
	bool no_room; /* it has said so: nobody waits until it holds the version */
};

/* Where to fetch a blob: live members that hold the version, live others, then those that seem
 * dead, holders first. Within each group the order is turned by the blob's hash and by who asks, so
 * that nodes do not all press on one. Returns how many. */
size_t plan_sources(const struct plan_peer *peers, size_t count, uint64_t self,
	const uint8_t sha256[32], char (*ret_urls)[FETCH_URL_BYTES], size_t max);

/* May the leader publish a staged version although not all full members hold it? A majority of them
 * must, and those that do not must be dead or without room: any other is still fetching. */
bool plan_may_publish(const struct plan_peer *peers, size_t count);

#endif
