/* node/manage/select/lease_search.h: finds leases by a part of their address, MAC address or names. Pure.
 *
 * A search visits every lease, so an address is formatted only if the text could be a part of it. */
#ifndef NODE_MANAGE_SELECT_LEASE_SEARCH_H
#define NODE_MANAGE_SELECT_LEASE_SEARCH_H

#include "proto/base/text.h"
#include "proto/msg/records.pb-c.h"

struct lease_search {
	const char *text; /* borrowed; empty: every lease matches */
	bool may_be_ip4, may_be_ip6;
	char mac_digits
		[TEXT_HWADDR_BYTES]; /* in lower case; empty: it is no part of a MAC address */
};

struct lease_search lease_search_of(const char *text);
/* `lease` is as a list shows it, with its host. */
bool lease_search_matches(const struct lease_search *search, const Pxe__Lease *lease);

#endif
