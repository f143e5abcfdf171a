#include "node/outbound/http_client/outward_impl.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- the thread */

#define SLEEP_MS 60000 /* who has something to do wakes the thread */

/* The thread's own. */
struct work {
	struct outward *client;
	struct outward_list waiting, active;
	unsigned active_count;
};

static void give_back(struct work *work, struct outward_job *job)
{
	pthread_mutex_lock(&work->client->lock);
	TAILQ_INSERT_TAIL(&work->client->ended, job, link);
	pthread_mutex_unlock(&work->client->lock);
	uv_async_send(&work->client->done);
}

static void leave(struct work *work, struct outward_job *job)
{
	TAILQ_REMOVE(&work->active, job, link);
	work->active_count--;
	curl_multi_remove_handle(work->client->multi, job->easy);
}

static void start_next(struct work *work)
{
	while (work->active_count < work->client->at_once) {
		struct outward_job *job = outward_list_take(&work->waiting);
		if (job == NULL)
			return;
		if (atomic_load(&job->cancelled)) {
			give_back(work, job);
			continue;
		}
		curl_multi_add_handle(work->client->multi, job->easy);
		TAILQ_INSERT_TAIL(&work->active, job, link);
		work->active_count++;
	}
}

static void drop_cancelled(struct work *work)
{
	struct outward_job *next;

	for (struct outward_job *job = TAILQ_FIRST(&work->active); job != NULL; job = next) {
		next = TAILQ_NEXT(job, link);
		if (atomic_load(&job->cancelled)) {
			leave(work, job);
			give_back(work, job);
		}
	}
}

static void end_done(struct work *work)
{
	const CURLMsg *message;
	int left;

	while ((message = curl_multi_info_read(work->client->multi, &left)) != NULL) {
		CURLcode code = message->data.result; /* gone with the handle */
		struct outward_job *job = NULL;
		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &job);
		outward_job_end(job, code);
		leave(work, job);
		give_back(work, job);
	}
}

static void outward_thread(void *ctx)
{
	struct work work = {.client = ctx};
	CURLM *multi = work.client->multi;
	int running;

	TAILQ_INIT(&work.waiting);
	TAILQ_INIT(&work.active);
	while (!atomic_load(&work.client->stop)) {
		pthread_mutex_lock(&work.client->lock);
		TAILQ_CONCAT(&work.waiting, &work.client->fresh, link);
		pthread_mutex_unlock(&work.client->lock);
		drop_cancelled(&work);
		start_next(&work);
		curl_multi_perform(multi, &running);
		end_done(&work);
		if (TAILQ_EMPTY(&work.waiting) || work.active_count == work.client->at_once)
			curl_multi_poll(multi, NULL, 0, SLEEP_MS, NULL);
	}
	while (!TAILQ_EMPTY(&work.active))
		leave(&work, TAILQ_FIRST(&work.active));
}

/* ---- the loop */

/* The lock is free while a callback runs, which may close the client. */
static void on_ended(uv_async_t *async)
{
	struct outward *client = async->data;

	while (!client->closed) {
		struct outward_job *job;
		pthread_mutex_lock(&client->lock);
		job = outward_list_take(&client->ended);
		pthread_mutex_unlock(&client->lock);
		if (job == NULL)
			return;
		LIST_REMOVE(job, live);
		client->live_count--;
		if (!atomic_load(&job->cancelled))
			job->on_done(job->ctx, &job->answer);
		outward_job_free(job);
	}
}

static void on_closed(uv_handle_t *handle)
{
	struct outward *client = handle->data;

	curl_multi_cleanup(client->multi);
	curl_global_cleanup();
	pthread_mutex_destroy(&client->lock);
	free(client);
}

int outward_open(uv_loop_t *loop, unsigned at_once, struct outward **ret_client)
{
	struct outward *client = mem_calloc(1, sizeof *client);
	int rc;

	assert(loop != NULL && at_once > 0 && ret_client != NULL);
	pthread_mutex_init(&client->lock, NULL);
	curl_global_init(CURL_GLOBAL_DEFAULT); /* counted: each owner may */
	client->at_once = at_once;
	client->multi = mem_check(curl_multi_init());
	TAILQ_INIT(&client->fresh);
	TAILQ_INIT(&client->ended);
	atomic_init(&client->stop, false);
	client->done.data = client;
	uv_async_init(loop, &client->done, on_ended);
	rc = uv_thread_create(&client->thread, outward_thread, client);
	if (rc != 0) {
		client->closed = true;
		uv_close((uv_handle_t *)&client->done, on_closed);
		return rc;
	}
	*ret_client = client;
	return 0;
}

uint64_t outward_send(struct outward *client, const struct outward_request *request)
{
	struct outward_job *job = outward_job_new(request);

	assert(!client->closed);
	job->number = ++client->last_number;
	LIST_INSERT_HEAD(&client->live, job, live);
	if (++client->live_count > OUTWARD_WAITING_MAX && job->answer.error == NULL) {
		snprintf(job->error, sizeof job->error,
			"not sent: %u outgoing requests are already queued", OUTWARD_WAITING_MAX);
		job->answer.error = job->error;
	}
	pthread_mutex_lock(&client->lock);
	struct outward_list *queue = job->answer.error != NULL ? &client->ended : &client->fresh;
	TAILQ_INSERT_TAIL(queue, job, link);
	pthread_mutex_unlock(&client->lock);
	if (job->answer.error != NULL)
		uv_async_send(&client->done);
	else
		curl_multi_wakeup(client->multi);
	return job->number;
}

void outward_cancel(struct outward *client, uint64_t number)
{
	for (struct outward_job *job = LIST_FIRST(&client->live); job != NULL;
		job = LIST_NEXT(job, live)) {
		if (job->number == number) {
			atomic_store(&job->cancelled, true);
			curl_multi_wakeup(client->multi);
			return;
		}
	}
}

void outward_close(struct outward *client)
{
	if (client == NULL)
		return;
	assert(!client->closed);
	client->closed = true;
	atomic_store(&client->stop, true);
	curl_multi_wakeup(client->multi);
	uv_thread_join(&client->thread);
	while (!LIST_EMPTY(&client->live)) {
		struct outward_job *job = LIST_FIRST(&client->live);
		LIST_REMOVE(job, live);
		outward_job_free(job);
	}
	uv_close((uv_handle_t *)&client->done, on_closed);
}
