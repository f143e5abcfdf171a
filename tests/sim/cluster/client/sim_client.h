/* DHCP clients, and the firmware that some of them run. */
#ifndef TESTS_SIM_CLUSTER_CLIENT_SIM_CLIENT_H
#define TESTS_SIM_CLUSTER_CLIENT_SIM_CLIENT_H

#include "node/lease/dhcp/dhcp_service.h"
#include "node/lease/dhcp4/dhcp4_protocol.h"
#include "node/lease/dhcp4/dhcp4_reply.h"
#include "tests/sim/cluster/sim_base.h"

enum sim_client_state {
	SIM_CLIENT_OFF,
	SIM_CLIENT_WAIT, /* before it asks (again) */
	SIM_CLIENT_DISCOVER,
	SIM_CLIENT_REQUEST,
	SIM_CLIENT_REBOOT, /* asks for the address that it remembers */
	SIM_CLIENT_BOUND,
	SIM_CLIENT_RENEW,
	SIM_CLIENT_REBIND,
};

enum sim_firmware_kind { SIM_FIRMWARE_NONE, SIM_FIRMWARE_UEFI, SIM_FIRMWARE_IPXE };

struct sim_firmware {
	enum sim_firmware_kind installed; /* runs when the machine is switched on */
	enum sim_firmware_kind running;   /* is asking for an address now */
	uint64_t started_us;
	unsigned sent;     /* packets since then */
	uint16_t secs;     /* of the last one */
	unsigned failures; /* boots that ended without an address */
	bool lost_offer;   /* one of them had received an OFFER */
};

struct sim_client {
	unsigned at, subnet, side, machine; /* machine: clients of one machine have one number */
	enum sim_client_state state;
	uint8_t mac[6];
	bool relayed, fresh_xid; /* fresh_xid: a new one for each transmission */
	bool is_rapid;           /* asks for an ACK to its DISCOVER (RFC 4039) */
	bool strays;             /* ignores servers, declines, goes without release: now and then */
	bool prompt;             /* what it sends is not very late */
	bool may_block_offer;    /* its REQUEST cannot free another offer at once; see sim_rack.c */
	ipaddr alone_ip;         /* the newest address that an isolated node offered it, and when */
	uint64_t alone_us;
	bool scripted;       /* does what a scenario says, and nothing else */
	uint32_t deaf_nodes; /* bits: these do not hear it */
	uint32_t xid;
	uint32_t timer; /* number of the one that counts */
	ipaddr ip, offered_ip;
	ipaddr promised_ip; /* of the last OFFER that left a node with the quorum; 0: none stands */
	uint64_t promised_us; /* when */
	uint64_t asked_us;    /* when what the xid stands for was first sent */
	uint64_t began_us;    /* since when it has been asking; 0: it does not */
	uint64_t heard_us;    /* since when a node that could answer hears it; 0: none does */
	uint32_t heard_by;    /* the nodes that could have answered ever since then */
	uint64_t released_us; /* when it last sent a RELEASE */
	ipaddr known_ip;      /* the address of its newest ACK, */
	uint32_t known_by;    /* and the nodes that must know of that lease; bits */
	uint64_t expires_us, t1_us, t2_us;
	unsigned tries, boots; /* boots: further DISCOVERs of the same machine */
	/* DHCPv6: see sim_dhcp6.c. */
	bool has_private_ip, renews_by_unicast, is_copied;
	uint32_t
		copy_only_nodes; /* bits: these received its last message only as the relay's copy */
	struct sim_firmware firmware;
	struct sim_machine *booting; /* that starts and ends its exchanges; NULL: none */
};

/* ---- sim_client.c */
struct sim_client *sim_client_new(struct sim *sim, unsigned subnet);
void sim_client_on(struct sim *sim, struct sim_client *client, uint64_t after_us);
void sim_client_discover(struct sim *sim, struct sim_client *client); /* begins an exchange */
/* Without a word: it forgets everything, or all but its address. */
void sim_client_off(struct sim *sim, struct sim_client *client);
void sim_client_release(struct sim *sim, struct sim_client *client);
void sim_client_move(struct sim *sim, struct sim_client *client, unsigned side);
/* Replaces the timer that is running. */
void sim_client_set_timer(struct sim *sim, struct sim_client *client, uint64_t after_us);
void sim_client_on_timer(struct sim *sim, struct sim_client *client, uint32_t timer);
void sim_client_on_reply(struct sim *sim, struct sim_client *client, struct sim_node *node,
	const struct sim_bytes *bytes);
/* One message of a scripted client; its xid, state and addresses are the caller's. only: unicast to
 * this node; -1: broadcast. */
struct sim_saying {
	enum dhcp4_type type;
	ipaddr requested, server, ciaddr;
	int only;
	const char *vendor_class; /* NULL: it is not a PXE client */
	uint16_t architecture;
	bool is_ipxe;
	const uint8_t *uuid; /* only DHCPv4; NULL: that of sim_client_uuid() */
};
void sim_client_say(struct sim *sim, struct sim_client *client, const struct sim_saying *saying);
/* A node sends it an answer. */
void sim_client_on_sent(struct sim *sim, struct sim_client *client, struct sim_node *node,
	const struct dhcp_reply *reply);
bool sim_client_is_bound(const struct sim *sim, const struct sim_client *client);

/* A reply, in the terms of DHCPv4. */
struct sim_answer {
	enum dhcp4_type type; /* DHCP4_INFORM: nothing for the client to do */
	bool is_awaited;      /* it has the client's current transaction ID */
	bool is_rapid;
	ipaddr ip; /* DHCPv6 NAK: the address that is withdrawn */
	uint32_t lease_s;
	ipaddr deprecated_ip; /* DHCPv6: the former address, which is still valid; 0: none */
	uint32_t deprecated_s;
	char boot_file[256];
	bool cancels; /* UEFI PXE takes the lease, and then continues with its next boot device */
};

/* ---- sim_dhcp6.c */
/* Chooses the paths that a new client's messages take. */
void sim_dhcp6_choose_paths(const struct sim *sim, struct sim_client *client);
/* Returns the size of the packet. */
size_t sim_dhcp6_build(struct sim *sim, const struct sim_client *client,
	const struct sim_saying *saying, uint8_t *ret_packet, size_t capacity);
/* A packet reaches a node. */
void sim_dhcp6_deliver(struct sim_node *node, struct sim_client *client, struct dhcp_input *input);
/* The addressee of a reply; NULL: none. */
struct sim_client *sim_dhcp6_client_of(struct sim *sim, const struct dhcp_reply *reply);
struct sim_answer sim_dhcp6_read(
	struct sim *sim, const struct sim_client *client, const uint8_t *packet, size_t size);

/* ---- sim_firmware.c */
/* Gives firmware to that share of the clients; of these, `uefi_permille` get UEFI, the rest iPXE. */
void sim_firmware_install(struct sim *sim, unsigned permille, unsigned uefi_permille);
/* All clients become ordinary ones, because UEFI may wait for longer than healing may take. */
void sim_firmware_remove(struct sim *sim);
void sim_firmware_start(struct sim *sim, struct sim_client *client, enum sim_firmware_kind kind);
/* Only while the client's firmware is running. */
void sim_firmware_on_timer(struct sim *sim, struct sim_client *client);
void sim_firmware_on_offer(struct sim *sim, struct sim_client *client, ipaddr ip);
void sim_firmware_on_nak(struct sim *sim, struct sim_client *client);

#endif
