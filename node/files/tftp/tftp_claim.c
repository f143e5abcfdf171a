#include "node/files/tftp/tftp_claim.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct tftp_claim {
	struct content_claim what;
	struct content_pending *pending;
	uint64_t expires_ms; /* 0: not set yet */
};

static void release(struct tftp_claim *claim)
{
	content_pending_end(claim->pending);
	free(claim);
}

static bool is_same(const struct content_claim *a, const struct content_claim *b)
{
	return strcmp(a->host, b->host) == 0 && strcmp(a->boot, b->boot) == 0 && a->ip == b->ip &&
	       a->armed_ms == b->armed_ms && (a->command == NULL) == (b->command == NULL) &&
	       a->awaits_machine == b->awaits_machine &&
	       strcmp(a->usual_profile, b->usual_profile) == 0;
}

/* A place for a new one: an empty one, else one whose client did not ask again. NULL: none. */
static struct tftp_claim **find_place(struct tftp_claims *claims)
{
	struct tftp_claim **done = NULL;

	for (unsigned i = 0; i < TFTP_CLAIMS_MAX; i++) {
		struct tftp_claim **place = &claims->entry[i];
		if (*place == NULL)
			return place;
		if (content_pending_outcome((*place)->pending) != NULL)
			done = place;
	}
	if (done != NULL) {
		release(*done);
		*done = NULL;
	}
	return done;
}

enum tftp_claim_state tftp_claim_ask(struct tftp_claims *claims, const struct content_claim *what,
	struct content_outcome *ret_outcome)
{
	struct tftp_claim **place, *claim;

	assert(claims != NULL && what != NULL);
	if (claims->claim == NULL)
		return TFTP_CLAIM_TRIED;
	for (unsigned i = 0; i < TFTP_CLAIMS_MAX; i++) {
		claim = claims->entry[i];
		if (claim != NULL && is_same(&claim->what, what)) {
			struct content_outcome *outcome = content_pending_outcome(claim->pending);
			if (outcome == NULL)
				return TFTP_CLAIM_WAITS;
			*ret_outcome = *outcome;
			*outcome = (struct content_outcome){.secrets = NULL};
			claims->entry[i] = NULL;
			release(claim);
			return TFTP_CLAIM_TRIED;
		}
	}
	place = find_place(claims);
	claim = place != NULL ? calloc(1, sizeof *claim) : NULL;
	if (claim == NULL)
		return TFTP_CLAIM_WAITS;
	claim->what = *what;
	*place = claim;
	claim->pending = content_pending_begin(what, claims->claim, claims->ctx, NULL, NULL);
	return TFTP_CLAIM_WAITS;
}

void tftp_claims_expire(struct tftp_claims *claims, uint64_t now_ms)
{
	for (unsigned i = 0; i < TFTP_CLAIMS_MAX; i++) {
		struct tftp_claim *claim = claims->entry[i];

		if (claim != NULL && claim->expires_ms == 0)
			claim->expires_ms = now_ms + TFTP_CLAIM_KEEP_MS;
		if (claim != NULL && now_ms >= claim->expires_ms) {
			release(claim);
			claims->entry[i] = NULL;
		}
	}
}

void tftp_claims_fini(struct tftp_claims *claims)
{
	for (unsigned i = 0; i < TFTP_CLAIMS_MAX; i++) {
		if (claims->entry[i] != NULL) {
			release(claims->entry[i]);
			claims->entry[i] = NULL;
		}
	}
}
