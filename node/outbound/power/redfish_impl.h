/* node/outbound/power/redfish_impl.h: the steps that redfish.c drives. Each handler of a reply sets the next
 * step and its delay, or an error in the outcome. */
#ifndef NODE_OUTBOUND_POWER_REDFISH_IMPL_H
#define NODE_OUTBOUND_POWER_REDFISH_IMPL_H

#include "node/outbound/power/redfish.h"

#define REDFISH_RETRIES  4 /* of an idempotent request, while the controller is busy */
#define REDFISH_RETRY_MS 2000

/* redfish_boot.c */
void redfish_boot_on_system(struct redfish *redfish, const struct redfish_reply *reply);
/* The resource of the present BOOT step. */
const char *redfish_boot_path(const struct redfish *redfish);
const char *redfish_boot_etag(const struct redfish *redfish);
json_t *redfish_boot_body(const struct redfish *redfish);
void redfish_boot_on_read(struct redfish *redfish, const struct redfish_reply *reply);
void redfish_boot_on_patch(struct redfish *redfish, const struct redfish_reply *reply);
void redfish_boot_on_check(struct redfish *redfish, const struct redfish_reply *reply);
/* Adds to the final outcome what the operator must know about the override. */
void redfish_boot_report(struct redfish *redfish);

/* redfish_reset.c */
void redfish_reset_on_system(struct redfish *redfish, const struct redfish_reply *reply);
void redfish_reset_on_info(struct redfish *redfish, const struct redfish_reply *reply);
void redfish_reset_plan(struct redfish *redfish);
json_t *redfish_reset_body(const struct redfish *redfish);
void redfish_reset_on_post(struct redfish *redfish, const struct redfish_reply *reply);
void redfish_reset_on_check(struct redfish *redfish, const struct redfish_reply *reply);
/* Fails the job, because the power state has not become the requested one. */
void redfish_reset_give_up(struct redfish *redfish);

#endif
