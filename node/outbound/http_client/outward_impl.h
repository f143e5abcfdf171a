/* node/outbound/http_client/outward_impl.h: one request on its way.
 *
 *   loop --fresh--> thread --ended--> loop: callback, freed
 *
 * outward_job.c makes a handle of libcurl of what was asked for, and words of what became of it.
 */
#ifndef NODE_OUTBOUND_HTTP_CLIENT_OUTWARD_IMPL_H
#define NODE_OUTBOUND_HTTP_CLIENT_OUTWARD_IMPL_H

#include "node/outbound/http_client/outward.h"
#include <curl/curl.h>
#include <stdatomic.h>
#include <sys/queue.h>

#include <pthread.h>

struct outward_job {
	TAILQ_ENTRY(outward_job) link; /* in the queue of its current owner */
	LIST_ENTRY(outward_job) live;  /* loop only */
	uint64_t number;
	outward_done_cb *on_done;
	void *ctx;
	atomic_bool cancelled;
	CURL *easy;
	struct curl_slist *headers;
	bool is_look; /* for the server's key only */
	bool only_status, own_connection;
	unsigned time_ms;
	size_t answer_max;
	char *body;
	char trouble[CURL_ERROR_SIZE]; /* in libcurl's words */
	char error[CURL_ERROR_SIZE + 80];
	char pin[OUTWARD_PIN_BYTES];
	struct outward_answer answer;
};

TAILQ_HEAD(outward_list, outward_job);

static inline struct outward_job *outward_list_take(struct outward_list *list)
{
	struct outward_job *job = TAILQ_FIRST(list);

	if (job != NULL)
		TAILQ_REMOVE(list, job, link);
	return job;
}

/* One that cannot be sent has its error already. Ends the process without memory. */
struct outward_job *outward_job_new(const struct outward_request *request);
/* libcurl is done with it: sets the answer. */
void outward_job_end(struct outward_job *job, CURLcode code);
void outward_job_free(struct outward_job *job);

struct outward {
	uv_thread_t thread;
	uv_async_t done;
	CURLM *multi;
	unsigned at_once;
	atomic_bool stop;
	pthread_mutex_t lock; /* of the next two */
	struct outward_list fresh, ended;
	/* ---- loop only */
	LIST_HEAD(, outward_job) live;
	size_t live_count;
	uint64_t last_number;
	bool closed;
};

#endif
