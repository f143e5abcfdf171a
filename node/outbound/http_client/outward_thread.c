#include "node/outbound/http_client/outward_impl.h"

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

void outward_thread(void *ctx)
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
