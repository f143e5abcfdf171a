/* store/model/state/agreement.h: in a pair, leases end by agreement and not by the clock [R11]. Pure.
 *
 * An isolated node of a pair extends the leases that it knows for as long as it is isolated, without a
 * clock. That is safe because the cluster counts a lease as ended only if it ended before the agreed
 * stamp. The leader first proposes a stamp, and it is agreed once every listed member has confirmed a
 * later one. A member confirms no stamp beyond the oldest entry of its journal, and it writes that entry
 * before it extends a lease.
 *
 * The proposal tells each member which leases it can still extend. The leader makes none while a journal
 * has entries, so a node that has just returned keeps all machines even if its partner dies during the
 * merge.
 *
 *   not listed --one of two voters--> paired --the voters change--> waited for --confirms--> not listed
 *
 * A member stays listed until it has confirmed the change, because until then it may act as one of a
 * pair. If it is removed by force instead, the agreed stamp does not advance until its leases have
 * ended. tests/sim/pair has a model of these rules.
 */
#ifndef STORE_MODEL_STATE_AGREEMENT_H
#define STORE_MODEL_STATE_AGREEMENT_H

#include "proto/msg/command.pb-c.h"
#include "proto/msg/records.pb-c.h"
#include <stdbool.h>
#include <stdint.h>

#define AGREEMENT_MEMBERS_MAX 16

struct agreement_member {
	uint64_t id;
	uint64_t since_ms;
	uint64_t until_ms; /* 0: it is paired now */
};

/* Without members, leases end by the clock, and all of it is zero. */
struct agreement {
	uint64_t agreed_ms, proposed_ms;
	unsigned count;
	struct agreement_member member[AGREEMENT_MEMBERS_MAX];
};

/* The time up to which leases count as ended at now_ms. */
static inline uint64_t agreement_horizon_ms(const struct agreement *agreement, uint64_t now_ms)
{
	return agreement->count > 0 && agreement->agreed_ms < now_ms ? agreement->agreed_ms
								     : now_ms;
}

/* Since when the member is one of the pair; 0: it is not. */
uint64_t agreement_paired_ms(const struct agreement *agreement, uint64_t id);
/* The other member of the pair; 0 if `id` is not one of a pair. */
uint64_t agreement_partner(const struct agreement *agreement, uint64_t id);
/* Returns true while a lease of a member that was removed by force may still run. */
bool agreement_is_frozen(const struct agreement *agreement, uint64_t now_ms);

/* The command has none or two members. */
void agreement_step(struct agreement *agreement, const Pxe__Agree *agree, uint64_t now_ms);
/* The member was removed by force, and its last extension ends at off_at_ms. */
void agreement_on_off(struct agreement *agreement, uint64_t id, uint64_t off_at_ms);
/* The same for the extensions in a member's lost journal. They are listed under the id 0, because the
 * member itself stays paired. */
void agreement_on_journal_lost(struct agreement *agreement, uint64_t id, uint64_t off_at_ms);

/* The clock record owns what agreement_store() adds to it. */
void agreement_store(const struct agreement *agreement, Pxe__Clock *clock);
void agreement_load(struct agreement *ret_agreement, const Pxe__Clock *clock);

struct model;
const struct agreement *model_agreement(const struct model *model);
/* The lowest stamp whose agreement would end a lease or drop a member; UINT64_MAX: there is none. */
uint64_t model_agreement_due_ms(const struct model *model);

#endif
