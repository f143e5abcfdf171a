/* node/tracking/machines/machines_claims.h: proposes the claims of one-time boots (BootClaim), the
 * deliveries of their secrets (BootGive) and permits (BootPermit). A request is answered once this node's durable state shows
 * the decision, because the serving threads read that state. Loop thread, except where noted. */
#ifndef NODE_TRACKING_MACHINES_MACHINES_CLAIMS_H
#define NODE_TRACKING_MACHINES_MACHINES_CLAIMS_H

#include "node/tracking/machines/machines_results.h"

struct machines_claims;

/* Has content_claim.chosen_profile recorded. Returns false if the record will not be proposed. */
typedef bool machines_choice_cb(void *ctx, const struct content_claim *claim);

/* Both are borrowed until machines_claims_close(). */
struct machines_claims *machines_claims_open(const struct machines_config *config,
	struct machines_results *results, machines_choice_cb *record_choice, void *ctx);
/* Any thread; see machines_claim(). */
void machines_claims_add(struct machines_claims *claims, const struct content_claim *claim,
	void (*done)(void *done_ctx), void *done_ctx);
/* After a record has changed: passes a new key for tickets on to the serving threads. */
void machines_claims_on_record(struct machines_claims *claims);
/* Calls done() of every claim in progress. */
void machines_claims_close(struct machines_claims *claims);

#endif
