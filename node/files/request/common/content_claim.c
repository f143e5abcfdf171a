#include "node/files/request/common/content_claim.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

void content_outcome_add(
	struct content_outcome *outcome, const char *name, const void *value, size_t bytes)
{
	struct content_secret *secret = ARRAY_APPEND(outcome->secrets, outcome->secret_count);

	snprintf(secret->name, sizeof secret->name, "%s", name);
	secret->value = mem_strndup(value, bytes);
}

const char *content_outcome_secret(const struct content_outcome *outcome, const char *name)
{
	for (size_t i = 0; i < outcome->secret_count; i++)
		if (strcmp(outcome->secrets[i].name, name) == 0)
			return outcome->secrets[i].value;
	return NULL;
}

void content_outcome_fini(struct content_outcome *outcome)
{
	for (size_t i = 0; i < outcome->secret_count; i++) {
		explicit_bzero(outcome->secrets[i].value, strlen(outcome->secrets[i].value));
		free(outcome->secrets[i].value);
	}
	free(outcome->secrets);
	outcome->secrets = NULL;
	outcome->secret_count = 0;
}

struct content_pending {
	pthread_mutex_t lock; /* of on_done */
	void (*on_done)(void *ctx);
	void *ctx;
	atomic_uint users;
	atomic_bool is_done; /* `outcome` is complete */
	struct content_outcome outcome;
};

static void release(struct content_pending *pending)
{
	if (atomic_fetch_sub(&pending->users, 1) == 1) {
		pthread_mutex_destroy(&pending->lock);
		content_outcome_fini(&pending->outcome);
		free(pending);
	}
}

static void on_decided(void *ctx)
{
	struct content_pending *pending = ctx;

	atomic_store(&pending->is_done, true);
	pthread_mutex_lock(&pending->lock);
	if (pending->on_done != NULL)
		pending->on_done(pending->ctx);
	pending->on_done = NULL;
	pthread_mutex_unlock(&pending->lock);
	release(pending);
}

struct content_pending *content_pending_begin(const struct content_claim *claim,
	content_claim_cb *claim_cb, void *claim_ctx, void (*on_done)(void *ctx), void *ctx)
{
	struct content_pending *pending = mem_calloc(1, sizeof *pending);
	struct content_claim proposal = *claim;

	pthread_mutex_init(&pending->lock, NULL);
	pending->on_done = on_done;
	pending->ctx = ctx;
	atomic_init(&pending->users, 2);
	atomic_init(&pending->is_done, false);
	proposal.outcome = &pending->outcome;
	claim_cb(claim_ctx, &proposal, on_decided, pending);
	return pending;
}

struct content_outcome *content_pending_outcome(struct content_pending *pending)
{
	return atomic_load(&pending->is_done) ? &pending->outcome : NULL;
}

bool content_pending_silence(struct content_pending *pending)
{
	pthread_mutex_lock(&pending->lock);
	bool was_due = pending->on_done != NULL;
	pending->on_done = NULL;
	pthread_mutex_unlock(&pending->lock);
	return was_due;
}

void content_pending_end(struct content_pending *pending)
{
	(void)content_pending_silence(pending);
	release(pending);
}
