/* node/lease/dhcp/protocol/dhcp_protocol.h: what the engine needs from DHCPv4 or DHCPv6. Each packet names its
 * protocol's table (struct dhcp_input), and a queued packet is parsed again by the same table.
 *
 * All functions are pure. They may call those of dhcp_step.h.
 */
#ifndef NODE_LEASE_DHCP_DHCP_PROTOCOL_H
#define NODE_LEASE_DHCP_DHCP_PROTOCOL_H

#include "node/lease/dhcp/protocol/dhcp_count.h"
#include "node/lease/dhcp/protocol/dhcp_options.h"
#include "node/lease/dhcp/protocol/dhcp_request.h"
#include "node/lease/dhcp/protocol/dhcp_terms.h"

#define DHCP_REQUEST_BYTES 16384 /* room for a protocol's own request */

struct dhcp_step;

enum dhcp_plan_kind {
	DHCP_PLAN_OFFER,
	DHCP_PLAN_ACK, /* also of BOOTP; without an address: configuration only */
	DHCP_PLAN_NAK,
};

/* What the engine has decided to reply. */
struct dhcp_plan {
	enum dhcp_plan_kind kind;
	ipaddr ip;
	uint32_t lease_s;
	const Pxe__Subnet *subnet;         /* of the address, else of the link */
	const struct model_levels *levels; /* of the machine at that address; NULL for a NAK */
	struct dhcp_terms terms;
	const struct boot_decision *boot; /* NULL for a NAK */
	const char *why;                  /* NAK */
};

struct dhcp_protocol {
	bool is6;
	/* Reads a packet into DHCP_REQUEST_BYTES at ret_request. Returns DHCP_COUNT_NONE, or why it
	 * is dropped; that depends on the packet alone. */
	enum dhcp_count (*parse)(const struct dhcp_view *view, const struct dhcp_input *input,
		struct dhcp_request *ret_request);
	/* Counts a received packet by its type. `parsed` is what parse() returned. */
	void (*count)(struct dhcp_step *step, enum dhcp_count parsed);
	/* Sets the step's subnet, mode, selected, is_leaseless, is_for_other and ends_boot. Returns
	 * DHCP_COUNT_NONE, or why the cluster does not serve the protocol at all. */
	enum dhcp_count (*locate)(struct dhcp_step *step);
	/* What every node does with every request, before responders are ranked. `dropped`: why the
	 * request is not served, or DHCP_COUNT_NONE. true: nothing more is to be done. */
	bool (*observe)(struct dhcp_step *step, enum dhcp_count dropped);
	/* Answers a request for which locate() set is_leaseless. */
	void (*answer_leaseless)(struct dhcp_step *step);
	/* Builds the reply into the step's effects and counts it. false: the request was dropped. */
	bool (*send)(struct dhcp_step *step, const struct dhcp_plan *plan);
	/* The configured options of a machine that boots from the network, for `boot explain`. */
	void (*boot_options)(const struct model_levels *levels, const Pxe__Subnet *subnet,
		struct dhcp_options *ret_options);
};

#endif
