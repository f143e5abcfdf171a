/* node/lease/dhcp/dhcp_service.h: the DHCP server of a node but for its sockets and its loop: the
 * engine, the node's reserve, and the replica, tied together.
 *
 * No I/O of its own: packets, time and what became durable come in by calls, answers and events
 * leave by callbacks, at once. The daemon runs it on its loop (dhcp_server.h), the simulation in
 * simulated time. Loop thread only.
 *
 *   packet -> engine --> answer at once, or
 *                    |-> replica_propose() -----> outcome -> engine -> answer   with the quorum
 *                    |-> replica_journal_put() -> durable -> engine -> answer   without [R1] [R3]
 *                    `-> probe() -------------> verdict -> engine -> answer   before a first OFFER
 *   tick   -> engine: those who wait for a turn, or for the quorum
 *          -> reserve: what the journal holds is merged, what is too much is given back
 *
 * An ACK leaves only for what is on the disks of a majority [P2], or in this node's own journal.
 */
#ifndef NODE_LEASE_DHCP_DHCP_SERVICE_H
#define NODE_LEASE_DHCP_DHCP_SERVICE_H

#include "node/events/events.h"
#include "node/lease/dhcp/protocol/dhcp_count.h"
#include "node/lease/dhcp/protocol/dhcp_reply.h"
#include "node/lease/dhcp/protocol/dhcp_view.h"
#include "node/link/observed/observed.h"
#include "proto/base/ip.h"
#include "store/replica/replica.h"

#define DHCP_SERVICE_TICK_MS 50

struct dhcp_service;

struct dhcp_service_config {
	struct replica *replica;       /* borrowed until the service is freed */
	const struct replica_env *env; /* NULL: replica_env_system() */
	uint64_t self;                 /* member id */
	ipaddr serve_ip;               /* ours, host order: TFTP and HTTP, raw answers */
	uint16_t http_port;
	const struct boot_inspector *inspector; /* borrowed; may be NULL */
	const struct boot_tls *tls; /* borrowed, and kept current by its owner; may be NULL */
	struct steer *steer;        /* borrowed; may be NULL */
	struct observed *observed;  /* borrowed; may be NULL */
	void *ctx;
	void (*send)(void *ctx, const struct dhcp_reply *reply); /* borrowed for the call */
	void (*event)(void *ctx, const struct event *event);
	/* Ask the link whether anybody uses the address; the verdict goes to
	 * dhcp_service_on_probe(), later. false, or NULL: it cannot be asked.
	 * echo_interface: as in struct dhcp_effects. */
	bool (*probe)(void *ctx, ipaddr ip, uint64_t ticket, const char *echo_interface);
};

/* What a node is and may do while it has no quorum, for `pxectl status`, the log and the peers. */
struct dhcp_isolation {
	bool isolated;     /* no quorum for so long that it serves by itself */
	uint64_t since_ms; /* for how long it has had none; 0 with the quorum */
	/* It knows the time, so known leases are extended up to their promise [R8]; or it is one of a
	 * pair, and extends them without a limit [R11]. */
	bool extends_bindings;
	uint32_t reserve_total; /* addresses of its own blocks */
	uint32_t reserve_free;  /* of those, the ones it could lease now */
	uint32_t journal;       /* entries that the cluster does not know yet */
	/* The last new machine that got no address since the quorum was lost; borrowed. NULL: none. */
	const struct dhcp_turned_away *turned_away;
};

/* Reads the journal. 0, or a negative errno and a message in ret_error. */
__attribute__((warn_unused_result)) int dhcp_service_open(const struct dhcp_service_config *config,
	struct dhcp_service **ret_service, char *ret_error, size_t error_bytes);
/* Nothing is answered any more. The memory goes with the last outcome that the replica owes
 * (replica_close() tells them all), or at once. NULL is allowed. */
void dhcp_service_close(struct dhcp_service *service);

/* One turn's packets. */
void dhcp_service_on_packets(
	struct dhcp_service *service, const struct dhcp_input *input, size_t count);
/* From replica_config.on_journal. */
void dhcp_service_on_journal(struct dhcp_service *service, uint64_t number);
/* From replica_config.on_word. */
void dhcp_service_on_word(struct dhcp_service *service);
/* The verdict on what config.probe took; never from inside that call. mac: who uses the address;
 * NULL: nobody. true: that one has no right to it. */
bool dhcp_service_on_probe(struct dhcp_service *service, uint64_t ticket, const uint8_t mac[6]);
/* A device sent ARP from this address. Call it before the verdicts that the packet brings. */
void dhcp_service_on_arp(struct dhcp_service *service, ipaddr ip);
/* The machine at this address has shown that it runs. An isolated node renews its lease as
 * reserve_extend() describes, and returns true if it has. */
bool dhcp_service_extend(struct dhcp_service *service, ipaddr ip, const Pxe__ClientInfo *holder);
/* Every DHCP_SERVICE_TICK_MS. */
void dhcp_service_tick(struct dhcp_service *service);
/* The turn of the loop is over: what was looked up for it is forgotten. */
void dhcp_service_turn_end(struct dhcp_service *service);

/* While it is held, the node drops all DHCP messages, whatever the settings are. */
void dhcp_service_set_held(struct dhcp_service *service, bool is_held);

/* What this node is and may do without the quorum. Not free: once a second or so. */
void dhcp_service_get_isolation(
	const struct dhcp_service *service, struct dhcp_isolation *ret_isolation);
/* The same without counting the addresses of the fallback pool and its leases: these are 0. */
void dhcp_service_get_isolation_briefly(
	const struct dhcp_service *service, struct dhcp_isolation *ret_isolation);
/* The journal's leases that still run. It visits each entry. */
uint32_t dhcp_service_count_leases(const struct dhcp_service *service);
/* See reserve_lease_of_ip(). */
bool dhcp_service_lease_of_ip(
	const struct dhcp_service *service, ipaddr ip, Pxe__ClientInfo *ret_who);
/* Reports the address of each journal entry: now, and whenever one is written or removed. The callback
 * must not call the service. NULL ends the reports. */
void dhcp_service_watch_journal(
	struct dhcp_service *service, void (*on_entry)(void *ctx, ipaddr ip), void *ctx);
/* See reserve_count_free(), reserve_count_returned() and reserve_count_retained(). */
void dhcp_service_count_fallback(const struct dhcp_service *service,
	void (*count)(void *ctx, ipaddr ip, int addresses),
	void (*count_returned)(void *ctx, ipaddr ip), void (*count_retained)(void *ctx, ipaddr ip),
	void *ctx);
uint64_t dhcp_service_counter(const struct dhcp_service *service, bool is6, enum dhcp_count count);

#endif
