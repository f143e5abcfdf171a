#include "node/http_client/outward_impl.h"

#define SLEEP_MS 60000 /* who has something to do wakes the thread */

/* The thread's own. */
struct work {
	struct outward *client;
	struct outward_list waiting;
	struct outward_job *active; /* in no order */
	unsigned active_count;
};

static void give_back(struct work *work, struct outward_job *job)
{
	uv_mutex_lock(&work->client->lock);
	outward_list_add(&work->client->ended, job);
	uv_mutex_unlock(&work->client->lock);
	uv_async_send(&work->client->done);
}

static void take_fresh(struct work *work)
{
	struct outward_job *job;

	uv_mutex_lock(&work->client->lock);
	while ((job = outward_list_take(&work->client->fresh)) != NULL)
		outward_list_add(&work->waiting, job);
	uv_mutex_unlock(&work->client->lock);
}

static void leave(struct work *work, struct outward_job *job)
{
	struct outward_job **at = &work->active;

	while (*at != job)
		at = &(*at)->next;
	*at = job->next;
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
		job->next = work->active;
		work->active = job;
		work->active_count++;
	}
}

static void drop_cancelled(struct work *work)
{
	struct outward_job *next;

	for (struct outward_job *job = work->active; job != NULL; job = next) {
		next = job->next;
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

	while (!atomic_load(&work.client->stop)) {
		take_fresh(&work);
		drop_cancelled(&work);
		start_next(&work);
		curl_multi_perform(multi, &running);
		end_done(&work);
		if (work.waiting.first == NULL || work.active_count == work.client->at_once)
			curl_multi_poll(multi, NULL, 0, SLEEP_MS, NULL);
	}
	while (work.active != NULL)
		leave(&work, work.active);
}
