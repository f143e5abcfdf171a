/* node/outbound/http_client/outward.h: this node as a client of other servers by HTTPS: who is told of events, the
 * management controllers of machines.
 *
 * Edge file. A thread of its own does all of it with libcurl: resolving, the authorities' files (tens
 * of milliseconds for each connection), TLS. The functions are for the loop thread, where the
 * callbacks come, too; nothing blocks but outward_close(), for some milliseconds.
 */
#ifndef NODE_OUTBOUND_HTTP_CLIENT_OUTWARD_H
#define NODE_OUTBOUND_HTTP_CLIENT_OUTWARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#define OUTWARD_PIN_BYTES   56 /* longest text with NUL fits */
#define OUTWARD_WAITING_MAX 4096
#define OUTWARD_TIME_MS     10000
#define OUTWARD_ANSWER_MAX  ((size_t)64 << 10)

struct outward;

struct outward_answer {
	/* NULL: the server answered, whatever its status. Else why there is no answer, in words for
	 * an operator that fit behind the server's name and a colon: "no answer within 10 s". */
	const char *error;
	bool is_other_key; /* the server's is not the pinned one: nothing was said to it */
	bool is_unsent;    /* with an error: no part of the request can have reached the server */
	unsigned status;
	const char *body; /* with a NUL behind it, which does not count */
	size_t body_bytes;
	const char *pin; /* of a request without a method: the server's key, for .pin */
	const void *impl;
};

/* All is borrowed until the callback returns, which may send, cancel and close. */
typedef void outward_done_cb(void *ctx, const struct outward_answer *answer);

/* What is 0 or NULL has the default. All texts are copied. A redirect is not followed. */
struct outward_request {
	/* "GET", "PATCH". NULL: nothing is asked. Only the server's key is looked at, whoever it is,
	 * so that somebody can compare and pin it. */
	const char *method;
	const char *url;
	bool may_http; /* by http:, too: whoever is in between reads it and may change it */
	const char *const *headers; /* "Content-Type: application/json" */
	size_t header_count;
	const void *body;
	size_t body_bytes;
	const char *user, *password; /* HTTP Basic */
	unsigned time_ms;            /* for all of it, from when it is its turn; OUTWARD_TIME_MS */
	size_t answer_max;           /* bytes of the answer's body; OUTWARD_ANSWER_MAX */
	/* The answer is its status: a body that is too long, late or cut off does not matter. */
	bool only_status;
	/* The request is sent at most once. libcurl repeats any request, also a POST, when a
	 * connection that it has reused closes without an answer. */
	bool own_connection;
	const char *ca_file; /* PEM: authorities instead of the system's */
	/* "sha256//" and the SHA-256 of the server's public key in base64, as curl --pinnedpubkey:
	 * it has to be this key, and no authority is asked. */
	const char *pin;

	outward_done_cb *on_done;
	void *ctx;
};

/* at_once: so many requests run at a time, others wait in the order in which they came. 0 or negative
 * errno. */
int outward_open(uv_loop_t *loop, unsigned at_once, struct outward **ret_client);
/* Ends with exactly one callback, never from here, also if the request makes no sense or more than
 * OUTWARD_WAITING_MAX are there. Returns its number, never 0. */
uint64_t outward_send(struct outward *client, const struct outward_request *request);
/* No callback comes any more; the server may have had the request. A number that is over is nothing. */
void outward_cancel(struct outward *client, uint64_t number);
/* In a callback: a header of the answer, or NULL. */
const char *outward_header(const struct outward_answer *answer, const char *name);
/* Ends all that runs, without callbacks. The loop has to run once more. NULL: nothing. */
void outward_close(struct outward *client);

#endif
