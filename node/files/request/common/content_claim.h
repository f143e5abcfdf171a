/* node/files/request/common/content_claim.h: what a request needs from the log before it can be answered: the
 * claim of a one-time boot or of an erasing profile, the release of secrets, a permit, or the
 * commit of a report. request_route() describes it, and
 * the server that received the request has it proposed.
 *
 * Any thread. All are idempotent: a repeated request of the same boot is granted again.
 */
#ifndef NODE_FILES_REQUEST_COMMON_CONTENT_CLAIM_H
#define NODE_FILES_REQUEST_COMMON_CONTENT_CLAIM_H

#include "proto/base/ip.h"
#include "proto/msg/command.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct content_secret {
	char name[64];
	char *value; /* heap */
};

enum content_verdict {
	CONTENT_UNDECIDED, /* no quorum, or the boot is over: the durable state tells which */
	CONTENT_GRANTED,
	CONTENT_DENIED, /* to this client; `reason` says why */
	CONTENT_LOST,   /* granted, but a secret cannot be decrypted; `reason` says which */
};

/* Zero-initialise. */
struct content_outcome {
	enum content_verdict verdict;
	char reason[240];
	const char *code;               /* of the reason: a literal, or NULL */
	struct content_secret *secrets; /* those of the seed that are set; heap */
	size_t secret_count;
};

/* Copies the value, which need not end with a NUL. */
void content_outcome_add(
	struct content_outcome *outcome, const char *name, const void *value, size_t bytes);
/* NULL: the outcome has no such secret. */
const char *content_outcome_secret(const struct content_outcome *outcome, const char *name);
/* Wipes and frees the secrets. */
void content_outcome_fini(struct content_outcome *outcome);

struct content_claim {
	char host[64];
	char boot[24];   /* number of the boot, as BootClaim.boot; "": not known */
	char image[144]; /* as BootClaim.image: NAME@DIGITS; "": the profile has none */
	ipaddr ip;       /* source address of the request; 0: there is no request */
	/* Not 0: the secrets of the boot that was armed at this time are requested (BootGive). */
	uint64_t armed_ms;
	Pxe__Transport by;
	uint8_t mac[16]; /* of the machine; 0 bytes: not known */
	uint8_t mac_bytes;
	char usual_profile[64];         /* as BootClaim.usual_profile */
	char item[64];                  /* as BootClaim.item */
	bool reports_first_boot;        /* as in BootClaim */
	bool for_answers, by_installer; /* likewise */
	bool erases;                    /* likewise */
	/* Once.armed_ms of the boot that is claimed. The host may be armed again while the claim waits. */
	uint64_t once_ms;
	/* Not "": the machine has chosen this profile from a menu. The request also waits until that is
	 * recorded, because the record decides which templates the machine gets. */
	char chosen_profile[64];
	bool is_choice_only; /* nothing else is claimed */
	/* Nothing is claimed: the request waits until this node knows the machine of `mac` or `ip`. */
	bool awaits_machine;
	/* Not NULL: nothing is claimed, and this HardwareReport, BootPermit or BootEnd is proposed. */
	Pxe__Command *command;
	/* Filled in before done() is called. It belongs to the server, and may be NULL. */
	struct content_outcome *outcome;
};

/* Have it claimed. Any thread; does not block; copies the claim. done() is called exactly once, on
 * any thread, perhaps before this returns: when this node's durable state shows the outcome, when
 * the claim was refused, or when there is no quorum or no answer in time. The caller then opens the
 * content again, which tells these cases apart. */
typedef void content_claim_cb(
	void *ctx, const struct content_claim *claim, void (*done)(void *done_ctx), void *done_ctx);

/* A claim in progress. The server and the code that decides the claim share it, because the outcome
 * may arrive after the request or the server has ended. */
struct content_pending;

/* Passes the claim to `claim_cb`. on_done() may be NULL. It is called at most once, on any thread,
 * perhaps before this returns, and never after content_pending_silence() has returned. */
struct content_pending *content_pending_begin(const struct content_claim *claim,
	content_claim_cb *claim_cb, void *claim_ctx, void (*on_done)(void *ctx), void *ctx);
/* NULL: it is not decided yet. The caller may take the secrets out of the outcome. */
struct content_outcome *content_pending_outcome(struct content_pending *pending);
/* Prevents the call of on_done(). Returns true if that call was still to come. */
bool content_pending_silence(struct content_pending *pending);
/* Ends the server's use of it, which includes content_pending_silence(). */
void content_pending_end(struct content_pending *pending);

#endif
