/* node/lease/dhcp4/dhcp4_preview.h: the DHCPOFFER that a DHCPDISCOVER would get if the cluster's DHCP were
 * on, built by the code that builds real replies. Pure but for the heap: nothing is leased, counted
 * or logged, and existing leases do not matter.
 */
#ifndef NODE_LEASE_DHCP4_DHCP4_PREVIEW_H
#define NODE_LEASE_DHCP4_DHCP4_PREVIEW_H

#include "proto/msg/admin.pb-c.h"
#include "store/model/model.h"

#define DHCP4_PREVIEWS_MAX 64 /* of one query */

/* One preview for each of the query's `discovers`, as `self` would reply on the network of the
 * query's `ip`. The caller frees it with pxe__boot_explanation__free_unpacked(). */
Pxe__BootExplanation *dhcp4_previews(
	const struct model *model, const Pxe__Member *self, const Pxe__BootExplainQuery *query);

#endif
