/* node/failover/service_ip/hold.h: when this node has a service address on its interface, and when not.
 *
 * Pure: what is placed where, how fresh that knowledge is and what was heard on the link comes in, what
 * to do comes out. `now_ms` is CLOCK_BOOTTIME.
 *
 *            placed here              waited, or all say       nobody answers
 *   ABSENT -------------> WAITING --------------------> PROBING --------------> HELD
 *     ^  ^                   |       that they are clear    |  ^                   |
 *     |  \___________________/______________________________/  | somebody answers: |
 *     |        placed elsewhere, or this node may hold none    | asked again       |
 *     \____________________________________________________________________________/
 *
 * An address is given to the kernel with a lifetime and renewed by this process, so a dead or hung
 * holder loses it within HOLD_WAIT_MS. A node is *entitled* to an address that is placed on it
 * while its state is fresh: everything that was committed HOLD_FRESH_MS ago is applied. It waits
 * HOLD_WAIT_MS, unless all previous holders report that they have released the address
 * (Place.maybe, PeerStatus.held_slots, .place_serial), and then probes the link.
 *
 * Serving files needs no quorum, so a node that is not fresh keeps its addresses. After
 * HOLD_BEHIND_MS it is *isolated*, and also takes every address whose probes go unanswered.
 * Conflicts are settled on the link, because the nodes may have no other connection: each probe
 * carries the sender's rank (struct hold_claim), and a holder that is not entitled probes with each
 * renewal. It yields to any probe of an entitled node, and to a holder of better rank. Switches limit
 * ARP, so some probes are sent only in the nodes' own EtherType (hold_effect.is_claim_only).
 *
 * When its state is fresh again, it keeps the addresses of other nodes until they claim them, for
 * at most HOLD_HANDOVER_MS: the cluster may still have to place those of a dead node. The assigned
 * node leaves the leader HOLD_WAIT_MS to assign such an address to the node that has it.
 *
 * A switch may answer probes from its cache, long after the holder has died. A reply that names a
 * node or a virtual MAC address is therefore an objection only while a node may be behind it. For an
 * entitled node, that is HOLD_WAIT_MS after the last probe of another node. An isolated node relies
 * on the holder, which answers each probe with one of its own: it ignores such replies after
 * HOLD_UNCONFIRMED rounds without one. In a pair, the other node is isolated too and would probe with
 * each renewal, so HOLD_WAIT_MS without a probe suffice there as well.
 *
 * Unanswered probes prove nothing on a port that does not forward. No node takes an address before
 * it has received a frame on the link, and an isolated node needs one within HOLD_BEHIND_MS. An
 * isolated node that has received none since its state was fresh releases its addresses: another node
 * takes them, and this kernel would draw them back when the port forwards again.
 *
 * What the kernel refused is at the end of PROBING again, and is added anew after HOLD_RENEW_MS.
 *
 * By the clock alone nobody swears that his interface is rid of an address: a kernel's clock stands
 * still while its machine is suspended. It is gone when a REMOVE has succeeded.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_HOLD_H
#define NODE_FAILOVER_SERVICE_IP_HOLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HOLD_SLOTS_MAX  16u
#define HOLD_FRESH_MS   400u
#define HOLD_LIFETIME_S 1u /* what the kernel is told */
/* By which the kernel may be late. It does not look for what has run out twice within a second, so
 * an address that is added or renewed d ms after another keeps that other one for d ms longer: all
 * are renewed together. (Linux: check_lifetime() and addrconf_verify_rtnl(). An address that somebody
 * else adds on the same machine within that second can keep ours for up to a second.)
 *
 * Since Linux 6.13 that look is deferred while the processor idles. So where a daemon died and
 * nothing else happens, its kernel may keep the address for longer than any bound. Its replies look
 * like those of a switch's cache, so the next holder takes the address anyway, and then announces
 * it HOLD_INSISTS more times. */
#define HOLD_LATE_MS        450u
#define HOLD_RENEW_MS       250u
#define HOLD_CLOCK_MS       50u /* two machines' clocks over HOLD_WAIT_MS, and the way of a call */
#define HOLD_WAIT_MS        (HOLD_FRESH_MS + 1000u * HOLD_LIFETIME_S + HOLD_LATE_MS + HOLD_CLOCK_MS)
#define HOLD_PROBES         3u     /* without an answer: nobody has it */
#define HOLD_PROBE_MS       50u    /* between two, and behind the last */
#define HOLD_PROBE_AGAIN_MS 1000u  /* after an answer of somebody who is no member */
#define HOLD_ANNOUNCES      4u     /* 0, 500, 1000 and 2000 ms after it was added, or later */
#define HOLD_PACE_MS        500u   /* between repeated announcements, of any address */
#define HOLD_RETRY_MS       300u   /* between rounds of probes that a node keeps answering */
#define HOLD_INSISTS        30u    /* one a second */
#define HOLD_UNCONFIRMED    3u     /* HOLD_WATCH_MS apart: longer than a kernel keeps an address */
#define HOLD_CALM_MS        60000u /* without a claim of it by a stranger: the next is news */
#define HOLD_TOLD_MS        500u   /* PlaceTaken is proposed again */
#define HOLD_BEHIND_MS      2000u  /* not fresh for so long: longer than any election */
#define HOLD_WATCH_MS       500u   /* an isolated node probes again after an answer */
#define HOLD_HANDOVER_MS    4000u  /* after isolation: time to place and take an address */

/* Lower ranks win. The member id is added to the last two, as a tie-break. */
#define HOLD_RANK_ENTITLED 0u
#define HOLD_RANK_PLACED   0x400000u /* placed here, according to a state that is not fresh */
#define HOLD_RANK_OTHER    0x800000u

/* What a node's probe tells the other nodes. */
struct hold_claim {
	uint32_t rank; /* 24 bits */
	bool holding;  /* false: it wants to take the address */
};

/* Whose MAC address a reply or an announcement names. */
enum hold_sender {
	HOLD_FROM_FOREIGN_HOST,
	HOLD_FROM_NODE,    /* a member's, or a virtual one */
	HOLD_FROM_UNKNOWN, /* the members' are not known yet: it is an objection, but no conflict */
};

enum hold_state { HOLD_ABSENT, HOLD_WAITING, HOLD_PROBING, HOLD_HELD };

/* What a placement means for this node. */
struct hold_place {
	uint8_t ip[16];   /* network order */
	uint8_t ip_bytes; /* 4 or 16; 0: no address has this slot */
	uint64_t serial;
	bool mine;   /* this node is to have it */
	bool taken;  /* Place.taken */
	bool clear;  /* all that may have it say, having applied this placement, that they do not */
	bool served; /* it is placed on another node, which reports that it holds it */
	bool stood_in; /* it was taken, and a node that it is not placed on reports that it holds it */
};

struct hold_input {
	uint64_t now_ms;
	uint64_t self; /* member id */
	uint64_t
		fresh_age_ms; /* everything committed so long ago is applied; UINT64_MAX: unknown */
	bool may_hold;        /* a full member, state sound, link up, interface may be changed */
	bool is_pair;         /* the members are two voters */
	uint64_t
		silent_ms; /* since the last frame on the link; UINT64_MAX: none since it came up */
	uint32_t
		barred_slots; /* machines would not reach these addresses here (node/failover/segment) */
	struct hold_place place[HOLD_SLOTS_MAX]; /* by slot */
};

enum hold_op {
	HOLD_ADD, /* to the interface, with the lifetime, or renew it if it is there */
	HOLD_REMOVE,
	HOLD_PROBE,    /* by ARP or neighbour solicitation */
	HOLD_ANNOUNCE, /* tell the link where it is */
	HOLD_TAKEN,    /* propose PlaceTaken of `serial` */
	HOLD_CONFLICT, /* alarm: a machine that is no member answers for the address */
};

struct hold_effect {
	enum hold_op op;
	unsigned slot;
	uint8_t ip[16];
	uint8_t ip_bytes;
	uint64_t serial;
	struct hold_claim claim; /* of a PROBE */
	bool is_claim_only;      /* a PROBE that only the nodes' daemons receive */
	bool is_reply; /* an ANNOUNCE; some IPv4 stacks accept only one of the two forms */
};

#define HOLD_EFFECTS_MAX (5u * HOLD_SLOTS_MAX)

struct hold_slot {
	enum hold_state state;
	uint8_t ip[16];
	uint8_t ip_bytes;  /* 0: the slot is not used */
	uint64_t serial;   /* of the placement that `state` follows */
	uint64_t since_ms; /* this node saw that placement: the wait counts from then */
	uint64_t due_ms;   /* next probe or renewal */
	/* The interface has it, or may have it: from the first ADD until a REMOVE has succeeded. */
	bool there;
	/* By then the kernel has dropped it, unless its clock stood still. */
	uint64_t kernel_until_ms;
	uint64_t requested_ms,
		granted_ms; /* the steps of the newest ADD, and of the newest successful one */
	uint64_t add_by_ms; /* the decision for the last ADD is valid until then */
	uint64_t added_ms;  /* announcements count from here */
	uint64_t announced_ms, told_ms, probed_ms;
	uint64_t arp_ms;         /* of the last probe that was not only a claim */
	uint64_t defer_until_ms; /* unless entitled, this node does not probe before then */
	uint32_t rank;           /* of this node, at the last step */
	bool outranked;          /* a better claim was heard since it was added */
	bool challenged;         /* a holder of worse rank was heard since the last step */
	bool queried;            /* a node has probed for it since the last step */
	bool overruled;          /* a reply was ignored in the last round of probes */
	uint64_t entitled_ms;    /* since then; 0: this node is not entitled */
	uint64_t rival_ms;       /* the last probe of another node, or the first step */
	bool holder_would_probe; /* unasked, if there were one */
	unsigned unconfirmed;    /* rounds that were answered since a holder's last probe */
	unsigned probes, rounds, announces;
	bool answered;        /* by somebody else, since the last round of probes began */
	bool answered_member; /* and that was a member */
	bool conflict;        /* told */
	uint64_t conflict_ms; /* HELD: a stranger claimed it last */
};

/* All zero at the start. */
struct hold {
	struct hold_slot slot[HOLD_SLOTS_MAX];
	uint64_t old_since_ms; /* the first step in a row on old news; 0: the last one was fresh */
	uint64_t handover_until_ms; /* HOLD_HANDOVER_MS after the last step in isolation */
	uint64_t announce_ms;       /* no announcement is repeated before then */
};

/* Call when anything of the input has changed, and every 50 ms. Effects are to be carried out in
 * this order, each ADD and REMOVE answered by hold_on_done(). Returns their number. */
size_t hold_step(struct hold *hold, const struct hold_input *input,
	struct hold_effect ret_effects[HOLD_EFFECTS_MAX]);

/* Asked right before an ADD is carried out. false: what it was decided on is too old by now, this
 * process stood still or an effect before it took long; it is left out, the next step decides anew.
 */
bool hold_is_in_time(const struct hold *hold, const struct hold_effect *effect, uint64_t now_ms);

/* What became of an ADD or REMOVE; now_ms: after the call. true asks for a REMOVE at once: a
 * renewal came so late that the state behind it was not fresh any more; or an address was refused,
 * which is tried again after HOLD_RENEW_MS. A renewal that was refused is tried again while the
 * kernel still has the address.
 */
bool hold_on_done(struct hold *hold, const struct hold_effect *effect, int status, uint64_t now_ms);

/* The interface has an address that this node did not put there, or not in this life of its
 * process: it is removed unless it is placed here. For a slot that is ABSENT and not in
 * hold_slots(). */
void hold_on_found(struct hold *hold, unsigned slot, const uint8_t *ip, size_t ip_bytes);

/* Somebody else says, by ARP or neighbour discovery, that the address is his. */
void hold_on_arp(struct hold *hold, const uint8_t *ip, size_t ip_bytes, enum hold_sender sender,
	uint64_t now_ms);

/* Another node has probed for the address. */
void hold_on_probe(struct hold *hold, const uint8_t *ip, size_t ip_bytes, struct hold_claim claim,
	uint64_t now_ms);

/* Slots that the interface has or may have: PeerStatus.held_slots. */
uint32_t hold_slots(const struct hold *hold);

/* The state has not been fresh for HOLD_BEHIND_MS: there is no quorum, the disk is too slow, or a
 * snapshot is being installed. PeerStatus.behind: the leader places the addresses elsewhere. */
bool hold_is_behind(const struct hold *hold, uint64_t now_ms);
/* This node is isolated, and has received no frame since its state was fresh. */
bool hold_is_deaf(const struct hold *hold, const struct hold_input *input);

#endif
