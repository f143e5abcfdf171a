/* node/lease/dhcp/protocol/dhcp_request.h: a client's message as the engine sees it, whatever its protocol: the
 * client's identity, state and link, the address that it wants, and how it boots.
 *
 * Pure; no heap. Borrows the packet. A protocol's own request begins with this one.
 */
#ifndef NODE_LEASE_DHCP_DHCP_REQUEST_H
#define NODE_LEASE_DHCP_DHCP_REQUEST_H

#include "node/lease/dhcp/protocol/dhcp_view.h"

#define DHCP_MAC_MAX          16
#define DHCP_USER_CLASSES_MAX 8 /* of a client; groups match by no more */

/* The states of RFC 2131 §4.3.2, with the DHCPv6 message that corresponds to each. */
enum dhcp_stage {
	DHCP_STAGE_DISCOVER,    /* SOLICIT */
	DHCP_STAGE_SELECTING,   /* REQUEST that answers an offer: names a server */
	DHCP_STAGE_INIT_REBOOT, /* REQUEST of a remembered address, without a server; CONFIRM */
	DHCP_STAGE_RENEWING,    /* REQUEST by unicast, ciaddr set; RENEW */
	DHCP_STAGE_REBINDING,   /* REQUEST by broadcast, ciaddr set; REBIND */
	DHCP_STAGE_RELEASE,
	DHCP_STAGE_DECLINE,
	DHCP_STAGE_INFORM, /* INFORMATION-REQUEST */
	DHCP_STAGE_BOOTP,  /* no option 53 (RFC 1534): the client keeps its address permanently */
};

struct dhcp_request {
	bool is6;
	enum dhcp_stage stage;
	uint8_t type;      /* the protocol's message type; with `xid` it identifies a repeat */
	uint16_t waited_s; /* since the client's first transmission */
	uint32_t xid;
	uint8_t client[MODEL_CLIENT_MAX]; /* identity: hardware type, MAC address [P6] */
	uint8_t client_bytes;
	uint8_t mac[DHCP_MAC_MAX];
	uint8_t mac_bytes; /* 0: not known (FIELD 22) */
	uint8_t uuid[16];  /* as people write it */
	bool has_uuid;
	char hostname[MODEL_NAME_MAX + 1]; /* see dhcp_request_set_hostname() */
	ipaddr wanted_ip;                  /* the address that the message is about; 0: none */
	ipaddr link_ip;                    /* an address of the client's link: selects the subnet */
	ipaddr network_ip;                 /* of that subnet; 0: there is none */
	ipaddr relay_ip;                   /* the relay's own address on that link; 0: none */
	ipaddr peer_ip;   /* DHCPv6: its source, if only its DUID has a MAC; or 0 */
	uint32_t asked_s; /* lease time; 0: none */
	bool unicast;     /* the other nodes may not have received it */
	bool is_relayed;
	bool rapid_commit; /* the client accepts a lease in reply to its first message */
	bool is_system;    /* an operating system: neither firmware nor a boot loader */
	bool is_quiet;     /* firmware that is not booting: its exchange stays out of the events */
	/* As in struct boot_client. */
	bool is_pxe, is_http, is_ipxe, no_http, no_https, no_menu, has_item;
	bool is_limited, is_chainloaded;
	uint16_t item;
	uint16_t arch; /* UINT16_MAX: none */
	/* What hosts and groups match by; empty: not sent. */
	size_t user_class_count;
	ProtobufCBinaryData user_class[DHCP_USER_CLASSES_MAX];
	ProtobufCBinaryData vendor_class, client_id, circuit_id, remote_id;
};

/* protobuf-c takes pointers to what it only reads. */
static inline ProtobufCBinaryData dhcp_request_borrow(const uint8_t *data, size_t size)
{
	return (ProtobufCBinaryData){size, (uint8_t *)(uintptr_t)data};
}

/* The client extends a lease that it is using. */
static inline bool dhcp_request_renews(const struct dhcp_request *request)
{
	return request->stage == DHCP_STAGE_RENEWING || request->stage == DHCP_STAGE_REBINDING;
}

/* A name from the wire goes to the log, to screens and to DNS, so it is made a valid name: "Ann's PC"
 * becomes "Ann_s_PC". One that does not fit or has a control character is dropped. */
void dhcp_request_set_hostname(struct dhcp_request *request, const char *name);

/* The client's options show that it is boot firmware. Unless its vendor class has already set is_pxe
 * or is_http, its architecture decides between them. */
void dhcp_request_set_firmware(struct dhcp_request *request, uint16_t arch);

/* Sets `arch` from the client's list, once is_pxe, is_http, is_ipxe, mac and uuid are set. */
void dhcp_request_set_arch(struct dhcp_request *request, const uint16_t *archs, size_t count);

/* How commands name the client. Borrows from `request`. */
void dhcp_request_client_info(const struct dhcp_request *request, Pxe__ClientInfo *ret_info);

/* Adds what groups match the client by. */
void dhcp_request_attributes(const struct dhcp_request *request, Pxe__ClientInfo *ret_info);

/* A hash of the client and of `salt`; not secret. It ranks responders and assigns stripes, so nodes
 * of different versions must compute the same value. */
uint64_t dhcp_request_hash(const uint8_t *client, size_t client_bytes, uint64_t salt);

/* The key of the client in a table of this node. A dual-stack machine is one client that sends
 * requests in both families at once, and a port may carry several VLANs, so the family and the link
 * are part of the key. */
uint64_t dhcp_request_key(const struct dhcp_request *request, uint32_t salt);

#endif
