/* ctl/import/dhcpd/import_dhcpd_lease.h: dhcpd's rules for access to leases and for lease times, where
 * they differ from the cluster's. */
#ifndef CTL_IMPORT_DHCPD_IMPORT_DHCPD_LEASE_H
#define CTL_IMPORT_DHCPD_IMPORT_DHCPD_LEASE_H

#include "ctl/import/source/old.h"

/* dhcpd keeps the default lease time between min-lease-time and max-lease-time; the cluster does
 * not. Gives each subnet, pool and host the time that its clients had. */
void dhcpd_limit_leases(struct old *old);
/* Reports a "deny unknown-clients" that also barred hosts with a fixed address on another link. */
void dhcpd_check_unknown(struct old *old);

#endif
