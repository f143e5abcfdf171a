/* node/lease/dhcp/engine/dhcp_engine.h: the lease engine of DHCPv4 and DHCPv6: packets and outcomes in, effects
 * out. It uses the message names of DHCPv4 for both.
 *
 * Pure: a function of its tables, the view and the input; no clock, no I/O, no heap after
 * dhcp_engine_new().
 *
 *   packet -> decode -> is it for us? -> whose turn? -> another's: deferred
 *                                             |            | tick: that node is gone
 *                                             v            v
 *     known and fresh:          OFFER, ACK or NAK after a word that the state is still the
 *                               newest (dhcp_wait.c) [R9]
 *     else:                     PROPOSE, and wait (pending) -> outcome of the log -> OFFER, ACK,
 *                               NAK or silence
 *     a first OFFER, unless its
 *     address was pre-probed:   PROBE, and wait (probing) -> nobody answers -> OFFER; somebody does
 *                               -> PROPOSE the address's quarantine -> the DISCOVER begins anew
 *     since a recovery:         the same before every OFFER and ACK, see dhcp_ask.c
 *     without the quorum, or    the node's reserve: OFFER, or JOURNAL, and wait (pending) ->
 *     if the pool is full:      durable here -> ACK [R1] to [R3]
 *
 * An ACK leaves only for what the log holds [P2], or this node's own journal [R2]; a NAK only on
 * what the quorum knows [P4]. While it is not clear whether there is a quorum requests are held
 * (waiting), so that no client need repeat itself for an election [P3].
 *
 * Each call fills an effects record. The caller carries it out before the next call: it borrows
 * from the engine and from the input. Nothing here is thread safe.
 */
#ifndef NODE_LEASE_DHCP_DHCP_ENGINE_H
#define NODE_LEASE_DHCP_DHCP_ENGINE_H

#include "node/events/events.h"
#include "node/lease/dhcp/protocol/dhcp_count.h"
#include "node/lease/dhcp/protocol/dhcp_reply.h"
#include "node/lease/dhcp/protocol/dhcp_view.h"
#include "node/link/observed/observed.h"
#include "proto/base/ip.h"

#define DHCP_PENDING_MAX 2048 /* clients whose proposal is under way */
/* Of those, clients that the cluster does not know; fewer than one node may have under way in the
 * log, so that a flood of made-up clients leaves room for the rest. */
#define DHCP_STRANGERS_MAX 384
#define DHCP_DEFERRED_MAX  4096  /* clients left to another node; the oldest gives way */
#define DHCP_TURN_MS       300   /* for each node before us to answer or to be known dead */
#define DHCP_LONG_WAIT_S   3     /* `secs`: the client is answered by everybody */
#define DHCP_WATCH_MS      1500  /* how long we watch whether a node whose turn it is dies */
#define DHCP_GIVE_UP_MS    30000 /* a proposal whose outcome never came frees its place */
/* So long after the log found no free address in a subnet, clients that the cluster does not know
 * are refused there without asking it again. */
#define DHCP_FULL_MS       100
#define DHCP_REFUSED_MS    30000 /* a client's refusals are reported once in this time */
#define DHCP_REFUSED_SLOTS 1024
#define DHCP_REFUSED_BURST 20 /* refusals told in that time, of all clients together */
/* An OFFER is repeated without the log if it holds for so much longer. */
#define DHCP_OFFER_LEFT_MS 10000
#define DHCP_WAITING_MAX   2048 /* clients held for the quorum; the oldest gives way */
#define DHCP_WAIT_MS       2000 /* held for so long at most; clients then ask again themselves */
#define DHCP_WAKE_MS       2500 /* from a request until an isolated node extends its lease */
#define DHCP_WORD_MS       150  /* a word that takes longer is not waited for: the log is asked */
#define DHCP_RETRY_MS      40   /* what the log did not take is tried again after this */
#define DHCP_EVENTS_MAX    5
#define DHCP_DELAYED_MAX   1024 /* clients whose DISCOVER is answered later */
/* Clients whose OFFER waits for a probe; more are offered without. */
#define DHCP_PROBING_MAX  2048
#define DHCP_PROBE_MS     1000  /* without a verdict for so long an address counts as free */
#define DHCP_PROBED_MS    10000 /* so long after a probe the address is not asked for again */
#define DHCP_PROBED_SLOTS 1024
/* Addresses found in use for one DISCOVER; then the client has to ask again: whoever answers every
 * probe is not to take the whole pool out of use at once. */
#define DHCP_PROBE_ROUNDS 4
/* An ACK that took longer than this tells the time that is left by then: a client may count from
 * when it comes. */
#define DHCP_WRITE_MS 500

struct dhcp_engine;

/* A command for the log. `ticket` 0: nobody waits for its outcome. All pointers borrow. */
struct dhcp_proposal {
	uint64_t ticket;
	Pxe__Command command;
	Pxe__ClientInfo who;
	Pxe__Offer offer;
	Pxe__Bind bind;
	Pxe__Release release;
	Pxe__Decline decline;
	uint8_t ip[IP_BYTES_MAX];
	uint8_t client[MODEL_CLIENT_MAX];
};

/* An entry for the node's journal, written before anything else is: reserve_on_written() is to be
 * told its number at once. `ticket` 0: nobody waits for it to be durable. */
struct dhcp_journal {
	uint64_t ticket;
	struct reserve_write write;
};

/* Not to be copied. */
struct dhcp_effects {
	bool has_reply, has_proposal, has_journal, has_probe;
	bool wants_word; /* view->word_ms of a later time, and then a tick */
	size_t event_count;
	struct event event[DHCP_EVENTS_MAX];
	struct observed_address observed; /* proxy mode: the address that the client has */
	/* A request that has just arrived, whichever node answers it; NULL: none. Valid until the next step. */
	const struct dhcp_request *received;
	const Pxe__Identify *identifiers; /* of `received`, if they may matter to its boot */
	struct dhcp_proposal proposal;
	struct dhcp_journal journal;
	/* Does a device answer for this address? See dhcp_engine_on_probe(). */
	ipaddr probe_ip;
	uint64_t probe_ticket;
	/* NULL: the address is on a link of this node. Otherwise it is behind a router, and an ICMP
	 * echo request leaves by this interface, which is named as in struct dhcp_input. */
	const char *echo_interface;
	struct dhcp_reply reply;
};

/* What came of a probe. */
struct dhcp_heard {
	bool asked;     /* false: nobody could be asked */
	bool in_use;    /* somebody answered for the address, */
	uint8_t mac[6]; /* from this hardware address */
};

/* What became of a proposal. */
enum dhcp_outcome {
	DHCP_OUTCOME_APPLIED,
	DHCP_OUTCOME_NO_QUORUM,
	DHCP_OUTCOME_BUSY,
	DHCP_OUTCOME_UNKNOWN,
};

struct dhcp_engine *dhcp_engine_new(void);
void dhcp_engine_free(struct dhcp_engine *engine);

/* One datagram. Total: every input is answered, proposed, deferred, or dropped and counted. */
void dhcp_engine_on_packet(struct dhcp_engine *engine, const struct dhcp_view *view,
	const struct dhcp_input *input, struct dhcp_effects *ret_effects);

/* The outcome of a proposal with a ticket. `result` is set for DHCP_OUTCOME_APPLIED only; `view`
 * is then of after the command. For the other outcomes `view` may be NULL; if it is not, and the
 * log is out of reach, the request is held for the quorum or answered from the reserve. */
void dhcp_engine_on_outcome(struct dhcp_engine *engine, const struct dhcp_view *view,
	uint64_t ticket, enum dhcp_outcome outcome, const struct model_result *result,
	struct dhcp_effects *ret_effects);

/* The entry of an effect with a ticket is durable. */
void dhcp_engine_on_durable(struct dhcp_engine *engine, const struct dhcp_view *view,
	uint64_t ticket, struct dhcp_effects *ret_effects);

/* The verdict on a probe. One that comes after DHCP_PROBE_MS is counted and has no effect. Where
 * nothing can be asked (no packet socket) call it at once. */
void dhcp_engine_on_probe(struct dhcp_engine *engine, const struct dhcp_view *view, uint64_t ticket,
	const struct dhcp_heard *heard, struct dhcp_effects *ret_effects);

/* A device on our link sent ARP from this address: no earlier probe shows it to be free. */
void dhcp_engine_on_arp(struct dhcp_engine *engine, ipaddr ip);

/* Is an address to be probed before a client needs it? true: that is the effect, and there may be
 * more: call again. */
bool dhcp_engine_preprobe(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *ret_effects);

/* Time passes: look after requests that are deferred or wait for the quorum. true: there are
 * effects, and perhaps more to do: call again with the same view. Call it every 50 ms or so. */
bool dhcp_engine_tick(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *ret_effects);

/* The part of dhcp_engine_tick() that a read-index confirmation can advance. */
bool dhcp_engine_answer_waiting(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *effects);

/* The stamp of the oldest state on which an answer was given that the log may not know of yet;
 * UINT64_MAX: none. Nothing newer may be settled (dhcp_acked.h). */
uint64_t dhcp_engine_oldest_state_ms(const struct dhcp_engine *engine);

uint64_t dhcp_engine_counter(const struct dhcp_engine *engine, bool is6, enum dhcp_count count);
const struct dhcp_turned_away *dhcp_engine_turned_away(const struct dhcp_engine *engine);

#endif
