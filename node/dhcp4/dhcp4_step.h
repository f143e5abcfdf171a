/* node/dhcp4/dhcp4_step.h: what the engine's files share: its tables, and the request that is being
 * handled.
 *
 * Pure. Private to the files below; each uses only those above it:
 *
 *   dhcp4_step.c       who asks, what the cluster has for it, what is counted and told
 *   dhcp4_declined.c   addresses that their clients found in use
 *   dhcp4_send.c       OFFER, ACK and NAK
 *   dhcp4_wait.c       for the quorum, or for somebody's word
 *   dhcp4_pace.c       later, or not so often
 *   dhcp4_ask.c        asks the link for an address
 *   dhcp4_reserve.c    from the node's own reserve
 *   dhcp4_suggest.c    which address to suggest to the log
 *   dhcp4_propose.c    commands for it
 *   dhcp4_proxy.c      beside another server, and as a boot server
 *   dhcp4_lease.c      what each state of a client gets
 *   dhcp4_heard.c      what the link said
 *   dhcp4_decided.c    what the log said
 *   dhcp4_due.c        requests whose time has come
 *   dhcp4_engine.c     the way in: whose turn it is
 */
#ifndef NODE_DHCP4_DHCP4_STEP_H
#define NODE_DHCP4_DHCP4_STEP_H

#include "node/dhcp4/dhcp4_acked.h"
#include "node/dhcp4/dhcp4_answer.h"
#include "node/dhcp4/dhcp4_engine.h"
#include "node/dhcp4/dhcp4_hold.h"
#include "node/dhcp4/dhcp4_preprobe.h"
#include "node/dhcp4/dhcp4_terms.h"
#include "proto/base/ip.h"

struct dhcp4_told {
	uint64_t hash; /* of client and kind of refusal; 0: empty */
	uint64_t at_ms;
};

/* The subnet that was found full last. */
struct dhcp4_full {
	char subnet[MODEL_NAME_MAX + 1];
	uint64_t until_ms; /* CLOCK_BOOTTIME; 0: none */
};

/* An address that nobody answered for, or only its client itself. */
struct dhcp4_probed {
	ipaddr ip;       /* 0: empty */
	uint64_t client; /* hash of the one for whom that holds; 0: for all */
	uint64_t at_ms;
};

/* An address that a client gave back because another machine uses it. */
struct dhcp4_declined {
	ipaddr ip;       /* 0: empty */
	uint64_t client; /* hash */
	uint64_t at_ms;  /* cluster time */
};
#define DHCP4_DECLINED_SLOTS 1024

/* First offers that machines nobody declared may have: a token bucket. */
struct dhcp4_strangers {
	uint64_t at_ms; /* CLOCK_BOOTTIME up to which it was filled; 0: never */
	uint64_t left;  /* in thousandths of an offer */
	uint64_t told_ms;
	uint64_t refused; /* since it was told */
};

struct dhcp4_engine {
	struct dhcp4_hold pending;
	struct dhcp4_hold deferred;
	struct dhcp4_hold waiting; /* for the quorum */
	struct dhcp4_hold probing; /* for the verdict on an address */
	struct dhcp4_hold delayed; /* until they are to be answered (FIELD 26) */
	struct dhcp4_probed probed[DHCP4_PROBED_SLOTS];
	struct dhcp4_declined declined[DHCP4_DECLINED_SLOTS];
	uint64_t sweep_ticket; /* tick: the deferred request to look at next; 0: from the oldest */
	struct dhcp4_repeats repeats;
	struct dhcp4_acked acked;
	struct dhcp4_told told[DHCP4_REFUSED_SLOTS];
	uint64_t told_period; /* of DHCP4_REFUSED_MS, and how many were told in it */
	unsigned told_count;
	struct dhcp4_full full;
	uint64_t counter[DHCP4_COUNT_COUNT];
	struct dhcp4_request request; /* work areas of one call */
	struct dhcp4_input input;
	struct boot_decision boot;
	struct model_levels levels;
	struct dhcp4_strangers strangers;
	struct dhcp4_stripes stripes;
	struct dhcp4_preprobe preprobe;
};

/* One request on its way to an answer. */
struct dhcp4_step {
	struct dhcp4_engine *engine;
	const struct dhcp4_view *view;
	const struct dhcp4_input *input;
	const struct dhcp4_request *request;
	Pxe__ClientInfo who;       /* the client, for the model; borrows from the request */
	const Pxe__Subnet *subnet; /* of the link, as the relay or interface says; NULL: none */
	const Pxe__Host *host;     /* NULL: unknown machine */
	uint32_t server_id;
	Pxe__DhcpMode mode;       /* of the subnet */
	bool is_repeat;           /* the client asks again */
	uint64_t arrival_ms;      /* cluster time at which the request came */
	uint64_t give_up_ms;      /* as in struct dhcp4_held */
	bool was_proposed;        /* and its event was told then */
	bool merged;              /* as in struct dhcp4_held */
	uint32_t rounds;          /* as in struct dhcp4_held */
	bool is_confirmed;        /* the state was the newest after the request had come */
	bool has_waited;          /* for somebody to say that */
	bool delayed;             /* it has waited for as long as it is to */
	bool selected;            /* the client chose the subnet (RFC 3011) */
	struct dhcp4_terms terms; /* of the machine, whatever its address */
	struct dhcp4_effects *effects;
};

/* ---- dhcp4_step.c */
void dhcp4_step_clear_effects(struct dhcp4_effects *effects);
void dhcp4_step_count(struct dhcp4_engine *engine, enum dhcp4_count count);
void dhcp4_step_drop(struct dhcp4_step *step, enum dhcp4_count count);
/* Into engine->request. Who the client is depends on its subnet. */
enum dhcp4_count dhcp4_step_read(struct dhcp4_engine *engine, const struct dhcp4_view *view,
	const struct dhcp4_input *input);
/* May this node answer anything at all? */
enum dhcp4_count dhcp4_step_gate(const struct dhcp4_view *view);
/* Who is it, where is it, and is it to be answered by this cluster? */
enum dhcp4_count dhcp4_step_resolve(struct dhcp4_step *step);
/* Begin a step with a packet that was kept. It was read before, and reads the same again; what the
 * cluster thinks of it may have changed since. false: nothing is to be done any more. `held` may be
 * removed afterwards. */
bool dhcp4_step_resume(struct dhcp4_step *step, const struct dhcp4_held *held);
/* Is it not about an address: in proxy mode, or for the boot server? */
bool dhcp4_step_is_beside(const struct dhcp4_step *step);
bool dhcp4_step_is_clients(const struct dhcp4_step *step, const struct lease *lease);
/* The subnet of an address on the client's link; NULL: it is on no subnet of that link. */
const Pxe__Subnet *dhcp4_step_subnet_of(const struct dhcp4_step *step, ipaddr ip);
/* The client's lease on its link, in any stored state. */
bool dhcp4_step_lease(const struct dhcp4_step *step, struct lease *ret_lease);
/* Nobody made this client up: an operator declared the machine, or the cluster has given it an
 * address. */
bool dhcp4_step_is_known(const struct dhcp4_step *step);
/* Since a recovery leases may run that our state does not know. */
bool dhcp4_step_is_unknown_time(const struct dhcp4_step *step);
/* Who asks by BOOTP keeps its address for ever: has the cluster promised that [P1]? The lease may
 * be shorter, if the same machine asked by DHCP since. */
bool dhcp4_step_is_for_good(const struct lease *lease, uint64_t now_ms);
void dhcp4_step_event(struct dhcp4_step *step, Pxe__EventKind kind, ipaddr ip, const char *text);
/* What the machine was answered, and what it boots; and that a system is up, if one asked. */
void dhcp4_step_answered(struct dhcp4_step *step, Pxe__EventKind kind, ipaddr ip, const char *text,
	const char *profile);
/* An EVENT_DHCP_REFUSED, once in a while for each client and verdict. */
void dhcp4_step_refused(struct dhcp4_step *step, unsigned verdict, const char *text);

/* ---- dhcp4_declined.c: of every DECLINE that is heard; has this client given up the address since
 * it got its lease? */
void dhcp4_declined_note(struct dhcp4_step *step);
bool dhcp4_declined_is(const struct dhcp4_step *step, ipaddr ip);

/* ---- dhcp4_send.c */
/* An OFFER, ACK or BOOTP answer of `ip` with this lease time; ip 0: to INFORM. */
void dhcp4_send_reply(struct dhcp4_step *step, enum dhcp4_type type, ipaddr ip, uint32_t lease_s);
/* The ACK of a lease that runs, with the time that is left of it. */
void dhcp4_send_ack(struct dhcp4_step *step, const struct lease *lease);
/* Builds the reply and counts it. false: it is too long, and the request was dropped. */
bool dhcp4_send_plan(struct dhcp4_step *step, const struct dhcp4_plan *plan);
/* Callers know why the quorum says no [P4]. */
void dhcp4_send_nak(struct dhcp4_step *step, ipaddr ip, const char *why);

/* ---- dhcp4_wait.c */
/* The log is out of reach: held, or, if that is not to be, counted. */
void dhcp4_wait_for_quorum(struct dhcp4_step *step);
void dhcp4_wait_hold(struct dhcp4_step *step, uint64_t due_ms); /* in any case */
/* An ACK or NAK from our state waits for somebody to say that it is the newest. false: ask the log. */
bool dhcp4_wait_for_word(struct dhcp4_step *step);
/* The pools have no free address, and live nodes are about to return some of their reserves.
 * true: the DISCOVER is queued until then, so that the client need not retransmit [P3]. */
bool dhcp4_wait_for_returns(struct dhcp4_step *step);

/* ---- dhcp4_pace.c: what is answered later, or not so often */
/* The answer to this DISCOVER is to wait: it will. */
bool dhcp4_pace_delay(struct dhcp4_step *step);
/* May a machine that is not known have one more first OFFER now? If not it is counted, and told
 * once in a while. */
bool dhcp4_pace_admit(struct dhcp4_step *step);

/* ---- dhcp4_ask.c */
/* Is the address to be asked for before it is offered? true: the OFFER waits. */
bool dhcp4_ask_first(struct dhcp4_step *step, const struct lease *lease);
/* Since a recovery: is the client to be told nothing of the address yet, or nothing at all? true:
 * it is being asked for, or the request was seen to. */
bool dhcp4_ask_whose(struct dhcp4_step *step, ipaddr ip);
/* An isolated node is about to extend a known lease. true: the request waits for a probe. */
bool dhcp4_ask_before_extending(struct dhcp4_step *step, ipaddr ip);
/* Nobody can be asked. true: the client gets nothing, and people are told why. */
bool dhcp4_ask_is_withheld(struct dhcp4_step *step, ipaddr ip);
/* It was asked for, and is free for this client, or for all. */
void dhcp4_ask_remember(struct dhcp4_step *step, ipaddr ip, bool is_for_all);

/* ---- dhcp4_reserve.c */
/* Was the address leased or offered to the client by us alone? */
bool dhcp4_reserve_knows(const struct dhcp4_step *step, ipaddr ip);
/* The address that we offered to the client from our reserve; 0: none. */
ipaddr dhcp4_reserve_offered(const struct dhcp4_step *step);
/* DISCOVER: does the client lease an address of us alone? */
bool dhcp4_reserve_leases(const struct dhcp4_step *step);
/* With the quorum: does our own reserve serve a client for whom the pool has nothing? One that
 * somebody declared; and any, while leases that are not known may still run. For the rest the nodes
 * give back what they hold, so that a flood of made-up clients does not take the reserves too. */
bool dhcp4_reserve_stands_in(const struct dhcp4_step *step);
/* false: there is nothing for the client; nothing was done. */
bool dhcp4_reserve_offer(struct dhcp4_step *step);
/* Each request, whoever's turn it is. In a full pool all nodes offer an address of their own to a
 * host that asks again; those that it does not take are needed for the next one. */
void dhcp4_reserve_note(struct dhcp4_step *step);
bool dhcp4_reserve_request(struct dhcp4_step *step, ipaddr ip);
bool dhcp4_reserve_decline(struct dhcp4_step *step);
/* A stranger uses an address that the client was to get of our own reserve; false: it is not of it.
 */
bool dhcp4_reserve_taken(struct dhcp4_step *step, ipaddr ip);
/* What dhcp4_reserve_request() granted is durable. */
void dhcp4_reserve_durable(struct dhcp4_step *step, const struct dhcp4_held *held);

/* ---- dhcp4_propose.c */
/* For a client that waits; merges with what is under way for it. */
void dhcp4_propose_offer(struct dhcp4_step *step);
void dhcp4_propose_bind(struct dhcp4_step *step, ipaddr ip, bool create);
/* The quarantine of an address that a stranger answers for; the client waits. */
void dhcp4_propose_taken(struct dhcp4_step *step, ipaddr ip);
/* What nobody waits for. */
void dhcp4_propose_release(struct dhcp4_step *step);
void dhcp4_propose_decline(struct dhcp4_step *step);
/* The log found no free address for the client. */
void dhcp4_propose_found_full(struct dhcp4_step *step);
/* A lease that we acknowledged from the state was given up meanwhile: bind it again. true: there
 * are effects. */
bool dhcp4_propose_again(struct dhcp4_engine *engine, const struct dhcp4_view *view,
	struct dhcp4_effects *ret_effects);

/* ---- dhcp4_suggest.c */
/* For Offer.wanted_ip: the address that the client requests if it can have that, else a free one of
 * our stripes; 0: any. */
ipaddr dhcp4_suggest_address(struct dhcp4_step *step);
/* The member that answers first; 0: by rank. Nodes of 0.2.0 leave a DISCOVER that requests a free
 * address to the owner of its stripe, so at their level all nodes must. */
uint64_t dhcp4_suggest_responder(const struct dhcp4_step *step);

/* ---- dhcp4_proxy.c */
/* Every node does this for every request, whichever node answers it. */
void dhcp4_proxy_observe(struct dhcp4_step *step);
void dhcp4_proxy_answer(struct dhcp4_step *step);

/* ---- dhcp4_lease.c */
/* Answer at once, or propose. */
void dhcp4_lease_answer(struct dhcp4_step *step);
/* Will the answer be the log's? Nodes ask this to agree on who gives it; where one is wrong, since
 * its state is older than the others', the client's repetition is answered by all. */
bool dhcp4_lease_is_for_log(const struct dhcp4_step *step);
/* The OFFER of what the log, or our state, holds for the client, now that nothing stands against
 * it. */
void dhcp4_lease_offer(struct dhcp4_step *step, ipaddr ip);
/* Would the configuration, as it is now, still give this address to the client? */
bool dhcp4_lease_is_still_given(const struct dhcp4_step *step, ipaddr ip);
/* Does nobody of this cluster know anything of the address? */
bool dhcp4_lease_is_unknown(const struct dhcp4_step *step, ipaddr ip);
/* Is the client wrong about its address: it has another? */
bool dhcp4_lease_is_mistaken(const struct dhcp4_step *step, ipaddr ip);

/* ---- dhcp4_heard.c */
/* One probe that has no verdict in time: see dhcp4_engine_tick(). */
bool dhcp4_heard_tick(
	struct dhcp4_engine *engine, const struct dhcp4_view *view, struct dhcp4_effects *effects);
/* The log has taken the address out of use, or not: the DISCOVER begins anew. */
void dhcp4_heard_decided(struct dhcp4_step *step);

/* ---- dhcp4_decided.c: the log's verdict on what was proposed for `purpose` */
void dhcp4_decided(struct dhcp4_step *step, enum dhcp4_purpose purpose, ipaddr wanted_ip,
	const struct model_result *result);

/* ---- dhcp4_due.c (and dhcp4_engine_tick()) */
/* The proposal of `held`, already taken out of the pending ones, found no log to take it. */
void dhcp4_due_again(struct dhcp4_step *step, const struct dhcp4_held *held);

#endif
