#include "node/files/http/http_handshakes.h"

#include "proto/base/mem.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define LANE_BITS 8
#define LANES     (1u << LANE_BITS)
/* A third of another thread's share of a busy core. With less, running downloads would keep machines
 * from connecting within their time limit. */
#define NICE_STEPS 5

/* The steps of the clients whose addresses hash alike. */
struct lane {
	TAILQ_HEAD(step_queue, http_handshake) steps;
	size_t count;
};

struct http_handshakes {
	pthread_t *thread;
	size_t thread_count;
	pthread_mutex_t lock; /* of the rest */
	pthread_cond_t added;
	struct lane lane[LANES];
	size_t count, next_lane;
	bool stop;
};

static struct http_handshake *take(
	struct http_handshakes *handshakes, struct lane *lane, struct http_handshake *step)
{
	TAILQ_REMOVE(&lane->steps, step, link);
	lane->count--;
	handshakes->count--;
	return step;
}

static void drop_one(struct http_handshakes *handshakes)
{
	struct lane *longest = &handshakes->lane[0];
	struct http_handshake *step;

	for (size_t i = 1; i < LANES; i++)
		if (handshakes->lane[i].count > longest->count)
			longest = &handshakes->lane[i];
	step = take(handshakes, longest, TAILQ_LAST(&longest->steps, step_queue));
	step->drop(step->ctx);
}

void http_handshakes_add(struct http_handshakes *handshakes, struct http_handshake *step)
{
	uint32_t hash = ip_hash(step->client_ip) * 2654435761u;
	struct lane *lane = &handshakes->lane[hash >> (32 - LANE_BITS)];

	pthread_mutex_lock(&handshakes->lock);
	if (!handshakes->stop) {
		if (step->is_begun)
			TAILQ_INSERT_HEAD(&lane->steps, step, link);
		else
			TAILQ_INSERT_TAIL(&lane->steps, step, link);
		lane->count++;
		if (++handshakes->count > HTTP_HANDSHAKES_WAITING_MAX)
			drop_one(handshakes);
		pthread_cond_signal(&handshakes->added);
	}
	pthread_mutex_unlock(&handshakes->lock);
}

/* NULL: the queue is stopped. */
static struct http_handshake *wait_for_step(struct http_handshakes *handshakes)
{
	struct http_handshake *step = NULL;

	pthread_mutex_lock(&handshakes->lock);
	while (handshakes->count == 0 && !handshakes->stop)
		pthread_cond_wait(&handshakes->added, &handshakes->lock);
	while (step == NULL && !handshakes->stop) {
		struct lane *lane = &handshakes->lane[handshakes->next_lane++ % LANES];

		if (lane->count > 0)
			step = take(handshakes, lane, TAILQ_FIRST(&lane->steps));
	}
	pthread_mutex_unlock(&handshakes->lock);
	return step;
}

static void *run(void *ctx)
{
	id_t self = (id_t)gettid();
	struct http_handshake *step;

	(void)pthread_setname_np(pthread_self(), "tls-handshake");
	(void)setpriority(PRIO_PROCESS, self, getpriority(PRIO_PROCESS, self) + NICE_STEPS);
	while ((step = wait_for_step(ctx)) != NULL)
		step->run(step->ctx);
	return NULL;
}

int http_handshakes_start(size_t threads, struct http_handshakes **ret_handshakes)
{
	struct http_handshakes *handshakes = mem_calloc(1, sizeof *handshakes);
	long cores = sysconf(_SC_NPROCESSORS_ONLN);
	sigset_t all, before;
	int err = 0;

	if (threads == 0)
		threads = cores > 2 ? (size_t)cores / 2 : 1;
	handshakes->thread = mem_calloc(threads, sizeof *handshakes->thread);
	pthread_mutex_init(&handshakes->lock, NULL);
	pthread_cond_init(&handshakes->added, NULL);
	for (size_t i = 0; i < LANES; i++)
		TAILQ_INIT(&handshakes->lane[i].steps);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	for (size_t i = 0; i < threads && err == 0; i++) {
		err = -pthread_create(&handshakes->thread[i], NULL, run, handshakes);
		handshakes->thread_count += err == 0;
	}
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (err != 0) {
		http_handshakes_free(handshakes);
		return err;
	}
	*ret_handshakes = handshakes;
	return 0;
}

void http_handshakes_stop(struct http_handshakes *handshakes)
{
	if (handshakes == NULL)
		return;
	pthread_mutex_lock(&handshakes->lock);
	handshakes->stop = true;
	pthread_cond_broadcast(&handshakes->added);
	pthread_mutex_unlock(&handshakes->lock);
	while (handshakes->thread_count > 0)
		pthread_join(handshakes->thread[--handshakes->thread_count], NULL);
}

void http_handshakes_free(struct http_handshakes *handshakes)
{
	if (handshakes == NULL)
		return;
	http_handshakes_stop(handshakes);
	pthread_cond_destroy(&handshakes->added);
	pthread_mutex_destroy(&handshakes->lock);
	free(handshakes->thread);
	free(handshakes);
}
