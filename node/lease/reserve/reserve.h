/* node/lease/reserve/reserve.h: what a node may lease by itself, without the quorum, and its memory of
 * it.
 *
 * Pure: a function of its table, the view and the input; no clock, no I/O; the table is its only
 * heap memory and has a stated limit. The caller writes the journal entries that it is given, and
 * sends a client no reply before its entry is durable, except after reserve_confirm().
 *
 * Four sources, in this order:
 *   BINDING [R3]  a lease that is known as committed is extended up to its `promised`, less what
 *                 our clock may be off; only while the time is known [R8]. So is a firm offer [R10].
 *                 A server that shares it extends it without that limit and without a clock, also
 *                 after it has expired [R11]
 *   FIXED   [R5]  the address that a reservation gives this machine, for at most MCLT
 *   OWN     [R1]  an address of our own blocks, for at most MCLT
 *   DERIVED       an IPv6 address that is derived from the client's identity, for at most MCLT
 *
 * All four are safe at any time, also while there is a quorum that we do not hear of: nobody frees
 * a binding before its promise [R4], nobody else leases our blocks, no other client gets a derived
 * address, and a changed reservation waits until we have applied it and our journal is merged.
 *
 *   entry:  (offer: memory only) -> being written -> LEASE durable --merge applied--> removed
 *                                                       |  ^ renewed
 *                                                       `--> over: the address may be leased again,
 *                                                            or the entry is merged or dropped
 * An entry that an earlier life of this node wrote has an end that nobody can tell: it runs for at
 * most MCLT from the start of this life [R8].
 */
#ifndef NODE_LEASE_RESERVE_RESERVE_H
#define NODE_LEASE_RESERVE_RESERVE_H

#include "proto/msg/journal.pb-c.h"
#include "store/model/state/host_of.h"

#define RESERVE_DERIVED_MAX 12288 /* journal entries for derived addresses of unknown machines */
#define RESERVE_OFFERS_MAX  4096  /* addresses offered and not yet asked for */
#define RESERVE_OFFER_MS    60000
#define RESERVE_LEASE_MIN_S 10  /* a binding with less left is not offered; a REQUEST gets it */
#define RESERVE_MERGE_MAX   256 /* entries of one Merge */

struct reserve;

enum reserve_source { RESERVE_NONE, RESERVE_BINDING, RESERVE_FIXED, RESERVE_OWN, RESERVE_DERIVED };

/* The world as it stands now. */
struct reserve_view {
	const struct model *model; /* borrowed for the call */
	uint64_t self;
	uint64_t incarnation;
	uint64_t now_ms; /* cluster time, as we know it */
	bool has_quorum;
	bool time_known;        /* [R8] */
	uint64_t time_error_ms; /* by how much now_ms may be off, beyond MODEL_MAX_SKEW_MS */
	uint64_t boot_ms;       /* CLOCK_BOOTTIME */
};

struct reserve_grant {
	enum reserve_source source;
	ipaddr ip;
	uint32_t lease_s; /* at least 1 */
};

/* An entry to be written or, value_bytes 0, removed. */
struct reserve_write {
	uint8_t key[IP_BYTES_MAX]; /* the address */
	uint8_t value[640];
	size_t key_bytes, value_bytes;
};

/* The journal gets no further entry once it has this many. */
#define RESERVE_ENTRIES_MAX RULE_LEASES_MAX

struct reserve *reserve_new(uint64_t boot_ms);
void reserve_free(struct reserve *reserve);
/* An entry of the journal, at start. 0 or -EBADMSG. */
int reserve_load(struct reserve *reserve, const uint8_t *value, size_t value_bytes);

/* DISCOVER: what the client may be offered, in any subnet of its link.
 * `wanted_ip` 0: none. It keeps the address, in memory, for RESERVE_OFFER_MS, unless it is derived.
 * false: nothing. */
bool reserve_offer(struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr wanted_ip, uint32_t asked_s,
	struct reserve_grant *ret_grant);
/* The address that reserve_offer() keeps for the client on the link of this subnet; 0: none. */
ipaddr reserve_offered_ip(struct reserve *reserve, const struct reserve_view *view,
	const Pxe__ClientInfo *who, const Pxe__Subnet *subnet);
/* The client has taken some node's offer of `ip`. Another address that this node keeps for it on that
 * link is free again. */
void reserve_on_selected(struct reserve *reserve, const struct reserve_view *view,
	const Pxe__ClientInfo *who, const Pxe__Subnet *subnet, ipaddr ip);
/* REQUEST of `ip`, in any subnet of the link: may the client have it? On true the entry in
 * ret_write must be durable before the ACK leaves; it counts as taken from now on. */
bool reserve_grant(struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr ip, uint32_t asked_s, struct reserve_grant *ret_grant,
	struct reserve_write *ret_write);
/* The same while the disk stalls, only for a lease that the cluster has acknowledged: the ACK may leave
 * at once. ret_write->key_bytes is 0 if there is nothing to write. */
bool reserve_confirm(struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr ip, uint32_t asked_s, struct reserve_grant *ret_grant,
	struct reserve_write *ret_write);
/* Would this node give the client that address of its own blocks, although no lease of it runs? */
bool reserve_is_vacant(const struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr ip);
/* Renews the lease of a machine that runs but sends no requests, once half of its entry's time has
 * passed. `holder` is the client of a committed lease that is about to expire, or NULL. No client is
 * told, so nothing waits for ret_write. Returns false if there is nothing to write. */
bool reserve_extend(struct reserve *reserve, const struct reserve_view *view, ipaddr ip,
	const Pxe__ClientInfo *holder, struct reserve_write *ret_write);
/* DECLINE of an address that the client holds from us. false: it does not. */
bool reserve_decline(struct reserve *reserve, const struct reserve_view *view,
	const Pxe__ClientInfo *who, ipaddr ip, struct reserve_write *ret_write);
/* Another device uses an address of our own blocks that was offered to the client, the client's
 * derived address, or its lease past the promise: it is quarantined. false: it is none of these. */
bool reserve_taken(struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr ip, struct reserve_write *ret_write);
/* Is the address offered or leased to this client by us, and the cluster does not know? Then we
 * answer for it, whoever's turn it is. */
bool reserve_knows(const struct reserve *reserve, const struct reserve_view *view,
	const Pxe__ClientInfo *who, ipaddr ip);
/* Has the merge of the client's lease been proposed, with no outcome yet? The cluster may then have
 * taken the lease over, and lets it expire like any other. */
bool reserve_is_merging(const struct reserve *reserve, const Pxe__ClientInfo *who, ipaddr ip);

/* Returns true if only the agreement of the servers lets the client keep the address, because the committed
 * promise has ended or the time is unknown [R11]. */
bool reserve_is_past_promise(const struct reserve_view *view, ipaddr ip);

/* Does the client lease an address of our own on its link, and the cluster does not know? Then
 * reserve_offer() has that one for it, and the cluster would have another one [P6]. */
bool reserve_leases(
	const struct reserve *reserve, const struct reserve_view *view, struct model_client client);

/* What is to be told to the cluster, with the quorum and on fresh state; one thing at a time. */
enum reserve_duty { RESERVE_DUTY_NONE, RESERVE_DUTY_WRITE, RESERVE_DUTY_PROPOSE };
struct reserve_task {
	enum reserve_duty duty;
	struct reserve_write write; /* WRITE: to the journal; ask again at once */
	Pxe__Command *command; /* PROPOSE: borrowed until the next call; with REPLICA_FOREVER. Only
				* once all that was written before is durable. */
};
void reserve_next_task(
	struct reserve *reserve, const struct reserve_view *view, struct reserve_task *ret_task);
/* The proposal was applied: what is to be written now is told by reserve_next_task(). */
void reserve_on_applied(struct reserve *reserve, const struct reserve_view *view,
	const struct model_result *result);
/* It was not taken, and will never be applied: try again later. */
void reserve_on_refused(struct reserve *reserve);

/* Numbering of writes by the caller: `number` belongs to the write that was given last; all up to
 * `durable` are on disk. */
void reserve_on_written(struct reserve *reserve, uint64_t number);
void reserve_on_durable(struct reserve *reserve, uint64_t durable);

/* Returns true if the journal has a running lease of the address. *ret_who borrows from the table. */
bool reserve_lease_of_ip(const struct reserve *reserve, const struct model *model, uint64_t boot_ms,
	ipaddr ip, Pxe__ClientInfo *ret_who);
/* The addresses of all entries. */
void reserve_each_ip(const struct reserve *reserve, void (*visit)(void *ctx, ipaddr ip), void *ctx);

/* Entries that the cluster does not know, or whose removal is not durable, and the oldest state on
 * which one was decided (UINT64_MAX: none): replica_journal_state(). */
void reserve_state(const struct reserve *reserve, unsigned *ret_count, uint64_t *ret_oldest_ms);
/* Addresses of our blocks, those that could be leased now, and our leases that still run.
 * ret_leased may be NULL; counting those visits the whole journal. */
void reserve_usage(const struct reserve *reserve, const struct reserve_view *view,
	uint32_t *ret_total, uint32_t *ret_free, uint32_t *ret_leased);
/* The free addresses again, in parts: `addresses`, which may be negative, count for the pool of `ip`. */
void reserve_count_free(const struct reserve *reserve, const struct reserve_view *view,
	void (*count)(void *ctx, ipaddr ip, int addresses), void *ctx);
/* The addresses that this node has given up, and that the state still assigns to its fallback pool. */
void reserve_count_returned(const struct reserve *reserve, const struct reserve_view *view,
	void (*count)(void *ctx, ipaddr ip), void *ctx);
/* The retained addresses that this node has leased again, which the state does not count as used. */
void reserve_count_retained(const struct reserve *reserve, const struct reserve_view *view,
	void (*count)(void *ctx, ipaddr ip), void *ctx);

#endif
