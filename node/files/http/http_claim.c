/* A connection sleeps while the one-shot boot that it asks for is claimed: whichever comes first,
 * the outcome or the end of the server, lets it go on. The claim belongs to its request and to
 * whoever is to report the outcome, perhaps after the server is gone. */
#include "node/files/http/http_impl.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>

struct http_claim {
	pthread_mutex_t lock;   /* of conn */
	struct http_conn *conn; /* sleeps; NULL: it goes on */
	atomic_uint users;
	atomic_bool is_done; /* `outcome` is complete */
	struct content_outcome outcome;
	LIST_ENTRY(http_claim) link; /* in the server's list, under its lock */
};

static void release(struct http_claim *claim)
{
	if (atomic_fetch_sub(&claim->users, 1) == 1) {
		pthread_mutex_destroy(&claim->lock);
		content_outcome_fini(&claim->outcome);
		free(claim);
	}
}

static void go_on(struct http_claim *claim)
{
	pthread_mutex_lock(&claim->lock);
	if (claim->conn != NULL) {
		http_conn_wake(claim->conn);
		claim->conn = NULL;
	}
	pthread_mutex_unlock(&claim->lock);
}

/* Any thread. */
static void on_done(void *ctx)
{
	struct http_claim *claim = ctx;

	atomic_store(&claim->is_done, true);
	go_on(claim);
	release(claim);
}

struct http_claim *http_claim_begin(struct http_conn *conn, const struct content_claim *what)
{
	struct http_server *server = conn->server;
	struct content_claim proposal = *what;
	struct http_claim *claim;

	assert(server->claim != NULL);
	pthread_mutex_lock(&server->claims_lock);
	if (server->closing) {
		pthread_mutex_unlock(&server->claims_lock);
		return NULL;
	}
	claim = mem_calloc(1, sizeof *claim);
	pthread_mutex_init(&claim->lock, NULL);
	claim->conn = conn;
	atomic_init(&claim->users, 2);
	atomic_init(&claim->is_done, false);
	proposal.outcome = &claim->outcome;
	/* Before the server can let it go on. */
	conn->sleeps = true;
	LIST_INSERT_HEAD(&server->claims, claim, link);
	pthread_mutex_unlock(&server->claims_lock);
	server->claim(server->claim_ctx, &proposal, on_done, claim);
	return claim;
}

const struct content_outcome *http_claim_outcome(struct http_claim *claim)
{
	return claim != NULL && atomic_load(&claim->is_done) ? &claim->outcome : NULL;
}

void http_claim_end(struct http_server *server, struct http_claim *claim)
{
	pthread_mutex_lock(&server->claims_lock);
	LIST_REMOVE(claim, link);
	pthread_mutex_unlock(&server->claims_lock);
	release(claim);
}

void http_claim_close(struct http_server *server)
{
	pthread_mutex_lock(&server->claims_lock);
	server->closing = true;
	for (struct http_claim *claim = LIST_FIRST(&server->claims); claim != NULL;
		claim = LIST_NEXT(claim, link))
		go_on(claim);
	pthread_mutex_unlock(&server->claims_lock);
}
