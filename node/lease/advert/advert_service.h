/* node/lease/advert/advert_service.h: connects advert.h to an interface and the replica.
 *
 * Edge. The sockets are open only while the node's segment has an IPv6 subnet, or while there is
 * something to withdraw.
 */
#ifndef NODE_LEASE_ADVERT_ADVERT_SERVICE_H
#define NODE_LEASE_ADVERT_ADVERT_SERVICE_H

#include "node/lease/advert/advert.h"
#include "store/replica/replica.h"

#include <uv.h>

struct advert_service;

/* The arguments are borrowed until advert_service_close(). `additional` is the same name as
 * `interface`, or "" for the boot interface. `data_dir` is the interface's. */
struct advert_service *advert_service_new(uv_loop_t *loop, struct replica *replica,
	const char *interface, const char *additional, const char *data_dir);
void advert_service_close(struct advert_service *service);

/* Call it once a second. A node that may not serve, such as a removed one, sends nothing. */
void advert_service_tick(
	struct advert_service *service, const struct replica_view *view, bool may_serve);
/* See advert_on_firmware(). */
void advert_service_on_firmware(struct advert_service *service, const uint8_t mac[6]);

void advert_service_fill_status(const struct advert_service *service, Pxe__PeerStatus *status);
void advert_service_add_counts(
	const struct advert_service *service, uint64_t counts[ADVERT_COUNTS]);
void advert_service_each_counter(const uint64_t counts[ADVERT_COUNTS],
	void (*visit)(void *ctx, const char *name, uint64_t value), void *ctx);

#endif
