/* store/model/state/agreement.h: the servers whose agreement is needed to end a lease [R11]. Pure.
 *
 * A listed server extends the leases that it knows for as long as it is isolated, without a clock. That is
 * safe because an expired lease is retained (ended.h) until every server that shares it has confirmed a
 * stamp after its proposed end. A server confirms no stamp beyond the oldest entry of its journal, and it
 * writes that entry before it extends a lease.
 *
 * No server shares a lease whose tenure is AGREEMENT_BY_CLOCK. A present server shares all others. An absent
 * one shares only those whose tenure began before it was committed to be absent, so that later leases end
 * without it.
 *
 *   not listed --> listed, present <--> listed, absent
 *        ^               |  the cluster ceases to retain leases, or the server is removed by force
 *        `---------------'  when it has confirmed that, or when its last extension has ended
 *
 * tests/sim/pair/retention.pml is a model of these rules.
 */
#ifndef STORE_MODEL_STATE_AGREEMENT_H
#define STORE_MODEL_STATE_AGREEMENT_H

#include "proto/msg/command.pb-c.h"
#include "proto/msg/records.pb-c.h"
#include <stdbool.h>
#include <stdint.h>

#define AGREEMENT_MEMBERS_MAX 16
#define AGREEMENT_BY_CLOCK    UINT64_MAX

struct agreement_member {
	uint64_t id;
	uint64_t since_ms;
	uint64_t until_ms;  /* when it ceased to extend leases; 0: it has not */
	uint64_t absent_ms; /* 0: it is present */
};

/* Without members, leases end by the clock, and all of it is zero. */
struct agreement {
	uint64_t agreed_ms, proposed_ms; /* left by feature level 7; stored until the next Agree */
	unsigned count;
	struct agreement_member member[AGREEMENT_MEMBERS_MAX];
};

struct model;

/* Returns NULL if the member is not listed. */
const struct agreement_member *agreement_find(const struct agreement *agreement, uint64_t id);
/* Since when the member may extend leases without a limit; 0: it may not. */
uint64_t agreement_paired_ms(const struct agreement *agreement, uint64_t id);
bool agreement_has_absent(const struct agreement *agreement);

/* These take Lease.tenure_ms. */
bool agreement_member_shares(const struct agreement_member *member, uint64_t tenure_ms);
bool agreement_is_shared(const struct agreement *agreement, uint64_t tenure_ms);
/* Returns an absent member that shares such a lease, or NULL. */
const struct agreement_member *agreement_blocker(
	const struct agreement *agreement, uint64_t tenure_ms);

/* Lists the member as present. One that is still listed keeps its since_ms. */
void agreement_add(struct agreement *agreement, uint64_t id, uint64_t now_ms);
/* The member was removed by force, and its last extension ends at off_at_ms. */
void agreement_on_off(struct agreement *agreement, uint64_t id, uint64_t off_at_ms);
/* The same for the extensions in a member's lost journal. They are listed under the id 0, because the
 * member itself stays paired. */
void agreement_on_journal_lost(struct agreement *agreement, uint64_t id, uint64_t off_at_ms);

/* The clock record owns what agreement_store() adds to it. */
void agreement_store(const struct agreement *agreement, Pxe__Clock *clock);
void agreement_load(struct agreement *ret_agreement, const Pxe__Clock *clock);

const struct agreement *model_agreement(const struct model *model);

#endif
