/* node/lease/dhcp/engine/dhcp_step.h: what the engine's files share: its tables, and the request that is being
 * handled.
 *
 * Pure. Private to the protocols (dhcp_protocol.h) and to the files below; each of these uses only
 * those above it:
 *
 *   dhcp_binding.c    what a request adds to the binding of its machine
 *   dhcp_relay.c      pool addresses that relays use
 *   dhcp_step.c       who asks, what the cluster has for it, what is counted and told
 *   dhcp_declined.c   addresses that their clients found in use
 *   dhcp_send.c       OFFER, ACK and NAK
 *   dhcp_wait.c       for the quorum, or for somebody's word
 *   dhcp_pace.c       later, or not so often
 *   dhcp_ask.c        asks the link for an address
 *   dhcp_reserve.c    from the node's own reserve
 *   dhcp_propose.c    commands for the log, and which address they suggest
 *   dhcp_lease.c      what each state of a client gets
 *   dhcp_heard.c      what the link said
 *   dhcp_decided.c    what the log said
 *   dhcp_due.c        requests whose time has come
 *   dhcp_engine.c     the way in: whose turn it is
 */
#ifndef NODE_LEASE_DHCP_DHCP_STEP_H
#define NODE_LEASE_DHCP_DHCP_STEP_H

#include "node/lease/dhcp/engine/dhcp_engine.h"
#include "node/lease/dhcp/protocol/dhcp_answer.h"
#include "node/lease/dhcp/protocol/dhcp_protocol.h"
#include "node/lease/dhcp/tables/dhcp_acked.h"
#include "node/lease/dhcp/tables/dhcp_chainload.h"
#include "node/lease/dhcp/tables/dhcp_copies.h"
#include "node/lease/dhcp/tables/dhcp_hold.h"
#include "node/lease/dhcp/tables/dhcp_number.h"
#include "node/lease/dhcp/tables/dhcp_preprobe.h"
#include "proto/base/ip.h"
#include "proto/diag/diag.h"
#include "store/model/lookup/lookup_binding.h"
#include <string.h>

struct dhcp_told {
	uint64_t hash; /* of client and kind of refusal; 0: empty */
	uint64_t at_ms;
};

/* The subnet that was found full last. */
struct dhcp_full {
	char subnet[MODEL_NAME_MAX + 1];
	uint64_t until_ms; /* CLOCK_BOOTTIME; 0: none */
	struct diag why;
};

/* An address that nobody answered for, or only its client itself. */
struct dhcp_probed {
	ipaddr ip;       /* 0: empty */
	uint64_t client; /* hash of the one for whom that holds; 0: for all */
	uint64_t at_ms;
};

/* An address that a client gave back because another machine uses it. */
struct dhcp_declined {
	ipaddr ip;       /* 0: empty */
	uint64_t client; /* hash */
	uint64_t sender; /* hash of its network card and link */
	uint64_t at_ms;  /* cluster time */
};
#define DHCP_DECLINED_SLOTS 1024

/* A summary for all senders of one hash, which spares most requests a search. In cluster time. */
struct dhcp_decliners {
	uint64_t until_ms;            /* the end of their last quarantine */
	uint64_t refused, refused_ms; /* the sender that was last found over its limit, and when */
};

/* First offers that machines nobody declared may have: a token bucket. */
struct dhcp_strangers {
	uint64_t at_ms; /* CLOCK_BOOTTIME up to which it was filled; 0: never */
	uint64_t left;  /* in thousandths of an offer */
	uint64_t told_ms;
	uint64_t refused; /* since it was told */
};

/* The identifiers of a request, and its machine's record with them. Not to be copied. */
struct dhcp_binding {
	Pxe__Identify sent;
	Pxe__RelayPort port;
	uint8_t relay_ip[IP_BYTES_MAX], client_id[UINT8_MAX];
	struct binding_draft draft;
};

#define DHCP_RELAYS_MAX      1024
#define DHCP_LINK_RELAYS_MAX 16

/* The pool addresses from which relays have forwarded requests. */
struct dhcp_relays {
	struct dhcp_relay {
		ipaddr ip;
		uint64_t seen_ms;     /* CLOCK_BOOTTIME */
		uint64_t client_hash; /* of the last client whose request it forwarded */
		bool is_reported;
	} seen[DHCP_RELAYS_MAX];
	size_t count;
	uint64_t alarm_ms; /* no alarm is raised before this time */
	/* The storage of the current request's who.relay_ip. */
	ProtobufCBinaryData field[DHCP_LINK_RELAYS_MAX];
	uint8_t bytes[DHCP_LINK_RELAYS_MAX][IP_BYTES_MAX];
};

struct dhcp_engine {
	struct dhcp_hold pending;
	struct dhcp_hold deferred;
	struct dhcp_hold waiting; /* for the quorum */
	struct dhcp_hold probing; /* for the verdict on an address */
	struct dhcp_hold delayed; /* until they are to be answered (FIELD 26) */
	struct dhcp_probed probed[DHCP_PROBED_SLOTS];
	struct dhcp_declined declined[DHCP_DECLINED_SLOTS];
	struct dhcp_decliners decliners[DHCP_DECLINED_SLOTS];
	uint64_t declined_until_ms; /* the latest of their until_ms */
	uint64_t sweep_ticket; /* tick: the deferred request to look at next; 0: from the oldest */
	struct dhcp_repeats repeats;
	struct dhcp_copies copies;
	struct dhcp_relays relays;
	struct dhcp_acked acked;
	struct dhcp_told told[DHCP_REFUSED_SLOTS];
	uint64_t told_period; /* of DHCP_REFUSED_MS, and how many were told in it */
	unsigned told_count;
	uint64_t other_server_alarm_ms; /* boot_ms before which that alarm is not repeated */
	struct dhcp_full full;
	struct dhcp_turned_away turned_away;
	struct dhcp_numbers numbers;
	struct dhcp_chainloads chainloads;
	uint64_t counter[DHCP_FAMILIES][DHCP_COUNT_COUNT];
	struct dhcp_request *request; /* DHCP_REQUEST_BYTES; this and the next three: work areas */
	struct dhcp_input input;
	struct boot_decision boot;
	struct model_levels levels;
	struct dhcp_binding identity;                   /* a work area, too */
	struct dhcp_strangers strangers[DHCP_FAMILIES]; /* first offers */
	struct dhcp_strangers identifying;              /* bindings of unknown machines */
	struct dhcp_strangers binding;                  /* DHCPv6 leases that no Offer preceded */
	/* Replies with options alone that leave the link: to unknown clients, and to known ones. */
	struct dhcp_strangers informs[DHCP_FAMILIES][2];
	struct dhcp_stripes stripes;
	struct dhcp_preprobe preprobe;
};

/* One request on its way to an answer. */
struct dhcp_step {
	struct dhcp_engine *engine;
	const struct dhcp_view *view;
	const struct dhcp_input *input;
	const struct dhcp_request *request;
	Pxe__ClientInfo who;           /* the client, for the model; borrows from the request */
	const Pxe__Subnet *subnet;     /* of the link, as the relay or interface says; NULL: none */
	struct model_client client;    /* `who` on that link, with its host */
	struct dhcp_binding *identity; /* the engine's; NULL: the request has no binding */
	bool is_identified;            /* its binding was proposed, whatever the outcome */
	bool is6;
	bool is_leaseless;       /* it is not about a lease: see dhcp_protocol.answer_leaseless */
	bool ends_boot;          /* if a system sends this INFORM, it has just come up */
	bool is_for_other;       /* the client has chosen another server */
	Pxe__DhcpMode mode;      /* of the subnet */
	bool is_repeat;          /* the client asks again */
	uint64_t arrival_ms;     /* cluster time at which the request came */
	uint64_t give_up_ms;     /* as in struct dhcp_held */
	bool was_proposed;       /* and its event was told then */
	ipaddr probed_ip;        /* the address whose probe has just ended; 0: none */
	bool merged;             /* as in struct dhcp_held */
	uint32_t rounds;         /* as in struct dhcp_held */
	bool is_confirmed;       /* the state was the newest after the request had come */
	bool has_waited;         /* for somebody to say that */
	bool delayed;            /* it has waited for as long as it is to */
	bool selected;           /* the client chose the subnet (RFC 3011) */
	struct dhcp_terms terms; /* of the machine, whatever its address */
	struct dhcp_effects *effects;
};

/* ---- dhcp_binding.c. Sets step->identity and step->client, and step->who.host if it is needed. */
void dhcp_binding_resolve(struct dhcp_step *step);

/* ---- dhcp_relay.c */
/* Sets step->who.relay_ip. */
void dhcp_relay_resolve(struct dhcp_step *step);
/* Remembers the relay of a request that has just arrived. Returns the pool that contains the relay's
 * address if an alarm about it is due, otherwise NULL. */
const Pxe__Pool *dhcp_relay_note(struct dhcp_step *step);
/* Is the address of the relay that has forwarded this request reserved for the client? */
bool dhcp_relay_is_reserved(const struct dhcp_step *step);
/* Returns true if an alarm about a relay may be raised now. The next one then has to wait. */
bool dhcp_relay_take_alarm(struct dhcp_step *step);

/* ---- dhcp_step.c */
void dhcp_step_clear_effects(struct dhcp_effects *effects);
void dhcp_step_count_in(struct dhcp_engine *engine, bool is6, enum dhcp_count count);
void dhcp_step_count(struct dhcp_step *step, enum dhcp_count count);
void dhcp_step_drop(struct dhcp_step *step, enum dhcp_count count);
/* Makes `input` the step's, and parses it into the engine's work area. */
enum dhcp_count dhcp_step_read(struct dhcp_step *step, const struct dhcp_input *input);
/* May this node answer anything at all? */
enum dhcp_count dhcp_step_gate(const struct dhcp_view *view);
/* Who is it, where is it, and is it to be answered by this cluster? */
enum dhcp_count dhcp_step_resolve(struct dhcp_step *step);
/* Begin a step with a packet that was kept. It was read before, and reads the same again; what the
 * cluster thinks of it may have changed since. false: nothing is to be done any more. `held` may be
 * removed afterwards. */
bool dhcp_step_resume(struct dhcp_step *step, const struct dhcp_held *held);

static inline bool dhcp_step_is_clients(const struct dhcp_step *step, const struct lease *lease)
{
	const struct dhcp_request *request = step->request;
	return lease->client_len == request->client_bytes &&
	       memcmp(lease->client, request->client, request->client_bytes) == 0;
}

/* See reserve_is_vacant(). */
static inline bool dhcp_step_is_vacant(const struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	return view->reserve != NULL &&
	       reserve_is_vacant(view->reserve, &view->reserve_view, step->client, ip);
}

/* The subnet of an address on the client's link; NULL: it is on no subnet of that link. */
const Pxe__Subnet *dhcp_step_subnet_of(const struct dhcp_step *step, ipaddr ip);
/* The client's lease on its link, in any stored state. */
bool dhcp_step_lease(const struct dhcp_step *step, struct lease *ret_lease);
/* The address of the client's ended lease on its link; 0: none. */
ipaddr dhcp_step_previous_ip(const struct dhcp_step *step);
/* Nobody made this client up: an operator declared the machine, or the cluster has given it an
 * address. */
bool dhcp_step_is_known(const struct dhcp_step *step);
/* Our state was the newest one after the request had arrived. A paused virtual machine cannot tell
 * that by its own clocks [R9]. */
bool dhcp_step_is_confirmed(const struct dhcp_step *step);
/* Is it a derived address of this client, which no other client can have? */
bool dhcp_step_is_derived(const struct dhcp_step *step, ipaddr ip);
/* Since a recovery leases may run that our state does not know. */
bool dhcp_step_is_unknown_time(const struct dhcp_step *step);
/* Who asks by BOOTP keeps its address for ever: has the cluster promised that [P1]? The lease may
 * be shorter, if the same machine asked by DHCP since. */
bool dhcp_step_is_for_good(const struct lease *lease, uint64_t now_ms);
void dhcp_step_event(struct dhcp_step *step, Pxe__EventKind kind, ipaddr ip, const char *text);
/* The same for an event that reports a problem. */
void dhcp_step_problem(struct dhcp_step *step, Pxe__EventKind kind, ipaddr ip, Pxe__BootCause cause,
	const struct diag *why);
/* What the machine was answered, and what it boots; and that a system is up, if one asked.
 * `boot` may be NULL. */
void dhcp_step_answered(struct dhcp_step *step, Pxe__EventKind kind, ipaddr ip, const char *text,
	const struct boot_decision *boot);
/* An EVENT_DHCP_REFUSED, once in a while for each client and verdict. */
void dhcp_step_refused(struct dhcp_step *step, unsigned verdict, const struct diag *why);
/* The same, for a decision that has a `why`. */
void dhcp_step_no_boot_file(struct dhcp_step *step, const struct boot_decision *boot);
/* Reports a boot client whose request is dropped because of the configuration. `count` is the result
 * of dhcp_step_resolve(). */
void dhcp_step_report_ignored(struct dhcp_step *step, enum dhcp_count count);

/* ---- dhcp_declined.c: of every DECLINE that is heard; has this client given up the address since
 * it got its lease? */
void dhcp_declined_note(struct dhcp_step *step);
bool dhcp_declined_is(const struct dhcp_step *step, ipaddr ip);
/* Returns true if it has refused the request, because its sender has declined too many addresses. */
bool dhcp_declined_refuse(struct dhcp_step *step);

/* ---- dhcp_send.c */
/* Decides engine->boot for a reply, by engine->levels. `ip`: the client's address; 0: unknown. */
void dhcp_send_choose_boot(struct dhcp_step *step, ipaddr ip);
/* As the `lease_s` of dhcp_send_reply(), it selects the lease time that the scopes give. */
#define DHCP_LEASE_OF_SCOPES 0u
/* An OFFER or ACK of `ip`. The ACK of an INFORM has the address 0, and no lease time. */
void dhcp_send_reply(struct dhcp_step *step, enum dhcp_plan_kind kind, ipaddr ip, uint32_t lease_s);
/* The ACK of a lease that runs, with the time that is left of it. */
void dhcp_send_ack(struct dhcp_step *step, const struct lease *lease);
/* Callers know why the quorum says no [P4]. */
void dhcp_send_nak(struct dhcp_step *step, ipaddr ip, const char *why);
/* The cluster has no address to offer. DHCPv6 says so (RFC 9915 §18.3.9); DHCPv4 stays silent. */
void dhcp_send_no_offer(struct dhcp_step *step);

/* ---- dhcp_wait.c */
/* The log is out of reach: held, or, if that is not to be, counted. */
void dhcp_wait_for_quorum(struct dhcp_step *step);
/* For a request whose binding is not being committed. true: it must not be answered without that
 * commit, and was queued or dropped. */
bool dhcp_wait_for_binding(struct dhcp_step *step);
void dhcp_wait_hold(struct dhcp_step *step, uint64_t due_ms); /* in any case */
/* An ACK or NAK from our state waits for somebody to say that it is the newest. false: ask the log. */
bool dhcp_wait_for_word(struct dhcp_step *step);
/* The same for a DECLINE, which no later request of its client replaces. */
bool dhcp_wait_with_decline(struct dhcp_step *step);
/* Returns true if it has queued the request, because a DECLINE of its client is still waiting. */
bool dhcp_wait_behind_decline(struct dhcp_step *step);
/* A firm offer has just been committed. The other voter can acknowledge it only if it knows that
 * [R10]. true: the leader's OFFER waits until it does; see dhcp_decided_offer(). */
bool dhcp_wait_for_follower(struct dhcp_step *step, ipaddr ip);
/* An isolated node is about to extend a lease. true: the request is queued until DHCP_WAKE_MS after
 * its arrival, or until the quorum returns. */
bool dhcp_wait_for_peers(struct dhcp_step *step, ipaddr ip);
/* The client is granted `ip`. A queued extension of another address is dropped, because the client
 * has given that address up [P6]. */
void dhcp_wait_drop_other_extension(struct dhcp_step *step, ipaddr ip);
/* Queues the DISCOVER for another attempt. Returns false if it cannot wait any longer. */
bool dhcp_wait_for_address(struct dhcp_step *step);
/* Returns Offer.recalls: the client can wait for running nodes to return its previous address, or unused ones.
 * Sets *ret_is_recalled if they are about to. */
bool dhcp_wait_may_recall(const struct dhcp_step *step, bool *ret_is_recalled);
/* The pools have no free address, and live nodes are about to return some of their reserves.
 * true: the DISCOVER is queued until then, so that the client need not retransmit [P3]. */
bool dhcp_wait_for_returns(struct dhcp_step *step);
/* Returns true if the DISCOVER waits, because the servers are about to end another machine's expired lease
 * of the client's reserved address. */
bool dhcp_wait_for_reserved(struct dhcp_step *step);

/* ---- dhcp_pace.c: what is answered later, or not so often */
/* The answer to this DISCOVER is to wait: it will. */
bool dhcp_pace_delay(struct dhcp_step *step);
/* May a machine that is not known have one more first OFFER now? If not it is counted, and told
 * once in a while. */
bool dhcp_pace_admit(struct dhcp_step *step);
/* The same for its first DHCPv6 lease. */
bool dhcp_pace_admit_bind(struct dhcp_step *step);
/* May the client have one more reply with options and without an address? If not, that is counted. */
bool dhcp_pace_admit_options(struct dhcp_step *step);
/* May the binding of an unknown machine be stored? If not, the request is answered without that. */
bool dhcp_pace_admit_identify(struct dhcp_step *step);

/* ---- dhcp_ask.c */
/* For dhcp_effects.echo_interface. */
const char *dhcp_ask_echo_interface(const struct dhcp_step *step);
/* Returns true if the request waits for a probe, because `ip` is a fallback address of this node
 * that the client does not hold yet. */
bool dhcp_ask_before_fallback(struct dhcp_step *step, ipaddr ip);
/* Is the address to be asked for before it is offered? true: the OFFER waits. */
bool dhcp_ask_first(struct dhcp_step *step, const struct lease *lease);
/* Since a recovery: is the client to be told nothing of the address yet, or nothing at all? true:
 * it is being asked for, or the request was seen to. */
bool dhcp_ask_whose(struct dhcp_step *step, ipaddr ip);
/* An isolated node is about to extend a known lease. true: the request waits for a probe. */
bool dhcp_ask_before_extending(struct dhcp_step *step, ipaddr ip);
/* Nobody can be asked. true: the client gets nothing, and people are told why. */
bool dhcp_ask_is_withheld(struct dhcp_step *step, ipaddr ip);
/* It was asked for, and is free for this client, or for all. */
void dhcp_ask_remember(struct dhcp_step *step, ipaddr ip, bool is_for_all);

/* ---- dhcp_reserve.c */
/* Was the address leased or offered to the client by us alone? */
bool dhcp_reserve_knows(const struct dhcp_step *step, ipaddr ip);
/* See reserve_is_merging(). */
bool dhcp_reserve_is_merging(const struct dhcp_step *step, ipaddr ip);
/* See reserve_is_past_promise(). */
bool dhcp_reserve_is_past_promise(const struct dhcp_step *step, ipaddr ip);
/* The address that we offered to the client from our reserve; 0: none. */
ipaddr dhcp_reserve_offered(const struct dhcp_step *step);
/* The address that our reserve has for the client, and keeps for it from now on; 0: none. */
ipaddr dhcp_reserve_choose(struct dhcp_step *step);
/* DISCOVER: does the client lease an address of us alone? */
bool dhcp_reserve_leases(const struct dhcp_step *step);
/* With the quorum: does our own reserve serve a client for whom the pool has nothing? One that
 * somebody declared; and any, while leases that are not known may still run. For the rest the nodes
 * give back what they hold, so that a flood of made-up clients does not take the reserves too. */
bool dhcp_reserve_stands_in(const struct dhcp_step *step);
/* false: there is nothing for the client; nothing was done. */
bool dhcp_reserve_offer(struct dhcp_step *step);
/* Each request, whoever's turn it is. In a full pool all nodes offer an address of their own to a
 * host that asks again; those that it does not take are needed for the next one. */
void dhcp_reserve_note(struct dhcp_step *step);
bool dhcp_reserve_request(struct dhcp_step *step, ipaddr ip);
bool dhcp_reserve_decline(struct dhcp_step *step);
/* See reserve_taken(). */
bool dhcp_reserve_taken(struct dhcp_step *step, ipaddr ip);
/* What dhcp_reserve_request() granted is durable. */
void dhcp_reserve_durable(struct dhcp_step *step, const struct dhcp_held *held);

/* ---- dhcp_propose.c */
/* For a client that waits; merges with what is under way for it. */
void dhcp_propose_offer(struct dhcp_step *step);
/* true: the request changes its machine's binding, and waits until that is committed. */
bool dhcp_propose_identify(struct dhcp_step *step);
void dhcp_propose_bind(struct dhcp_step *step, ipaddr ip, bool create);
/* The quarantine of an address that a stranger answers for; the client waits. */
void dhcp_propose_taken(struct dhcp_step *step, ipaddr ip);
/* What nobody waits for. */
void dhcp_propose_release(struct dhcp_step *step);
void dhcp_propose_decline(struct dhcp_step *step);
/* The log found no free address for the client. */
void dhcp_propose_found_full(struct dhcp_step *step, const struct diag *why);
/* A lease that we acknowledged from the state was given up meanwhile: bind it again. true: there
 * are effects. */
bool dhcp_propose_again(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *ret_effects);

/* ---- dhcp_lease.c */
/* Answer at once, or propose. */
void dhcp_lease_answer(struct dhcp_step *step);
/* Is the leader to answer? Nodes evaluate this to agree on the responder; where one is wrong, since
 * its state is older than the others', the client's repetition is answered by all. */
bool dhcp_lease_is_for_leader(const struct dhcp_step *step);
/* The OFFER of what the log, or our state, holds for the client, now that nothing stands against
 * it. */
void dhcp_lease_offer(struct dhcp_step *step, ipaddr ip);
/* Would the configuration, as it is now, still give this address to the client? */
bool dhcp_lease_is_still_given(const struct dhcp_step *step, ipaddr ip);
/* Does nobody of this cluster know anything of the address? */
bool dhcp_lease_is_unknown(const struct dhcp_step *step, ipaddr ip);
/* Is the client wrong about its address: it has another? */
bool dhcp_lease_is_mistaken(const struct dhcp_step *step, ipaddr ip);

/* ---- dhcp_heard.c */
/* One probe that has no verdict in time: see dhcp_engine_tick(). */
bool dhcp_heard_tick(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *effects);
/* The log has taken the address out of use, or not: the DISCOVER begins anew. */
void dhcp_heard_decided(struct dhcp_step *step);

/* ---- dhcp_decided.c: the log's verdict on what was proposed for `purpose` */
void dhcp_decided(struct dhcp_step *step, enum dhcp_purpose purpose, ipaddr wanted_ip,
	const struct model_result *result);
/* Continues after dhcp_wait_for_follower(). */
void dhcp_decided_offer(struct dhcp_step *step, ipaddr ip);

/* ---- dhcp_due.c (and dhcp_engine_tick()) */
/* The proposal of `held`, already taken out of the pending ones, found no log to take it. */
void dhcp_due_again(struct dhcp_step *step, const struct dhcp_held *held);

#endif
