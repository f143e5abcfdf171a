#include "ctl/image/media/image_crew.h"

#include "proto/base/clock.h"

#include <assert.h>
#include <pthread.h>
#include <unistd.h>

#define CREW_TELL_MS 100

struct running {
	struct image_crew *crew;
	atomic_size_t next, ended;
	atomic_uint workers;
	atomic_bool failed;
	pthread_mutex_t lock; /* of the next two */
	size_t failed_item;
	int error;
};

static void on_error(struct running *running, size_t item, int error)
{
	atomic_store(&running->failed, true);
	pthread_mutex_lock(&running->lock);
	if (running->error == 0 || item < running->failed_item) {
		running->failed_item = item;
		running->error = error;
	}
	pthread_mutex_unlock(&running->lock);
}

static void *on_thread(void *ctx)
{
	struct running *running = ctx;
	struct image_crew *crew = running->crew;
	unsigned worker = atomic_fetch_add(&running->workers, 1);
	size_t item;

	while (!atomic_load(&running->failed) &&
		(item = atomic_fetch_add(&running->next, 1)) < crew->count) {
		int error = crew->work(crew->ctx, worker, item);
		if (error != 0)
			on_error(running, item, error);
	}
	atomic_fetch_add(&running->ended, 1);
	return NULL;
}

static void tell(const struct image_crew *crew, struct progress *progress)
{
	uint64_t bytes = atomic_load(&crew->bytes);

	if (bytes > progress->done)
		progress_add(progress, bytes - progress->done);
}

unsigned image_crew_size(unsigned least)
{
	long processors = sysconf(_SC_NPROCESSORS_ONLN);

	assert(least <= IMAGE_CREW_MAX);
	return processors < (long)least      ? least
	       : processors > IMAGE_CREW_MAX ? IMAGE_CREW_MAX
					     : (unsigned)processors;
}

int image_crew_run(struct image_crew *crew, struct progress *progress, size_t *ret_item)
{
	struct running running = {.crew = crew, .lock = PTHREAD_MUTEX_INITIALIZER};
	pthread_t threads[IMAGE_CREW_MAX];
	size_t started = 0;

	assert(crew->workers > 0 && crew->workers <= IMAGE_CREW_MAX && ret_item != NULL);
	while (started < crew->workers && started < crew->count &&
		pthread_create(&threads[started], NULL, on_thread, &running) == 0)
		started++;
	if (started == 0)
		on_thread(&running);
	for (unsigned pause_ms = 1; atomic_load(&running.ended) < (started > 0 ? started : 1);) {
		clock_sleep_ms(pause_ms);
		pause_ms = pause_ms < CREW_TELL_MS ? 2 * pause_ms : pause_ms;
		tell(crew, progress);
	}
	for (size_t i = 0; i < started; i++)
		pthread_join(threads[i], NULL);
	tell(crew, progress);
	*ret_item = running.failed_item;
	return running.error;
}
