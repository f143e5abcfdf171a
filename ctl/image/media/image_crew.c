#include "ctl/image/media/image_crew.h"

#include <assert.h>
#include <pthread.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#define CREW_TELL_NS 100000000L
#define NS_PER_S     1000000000L

struct running {
	struct image_crew *crew;
	atomic_size_t next;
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
	return NULL;
}

static void tell(const struct image_crew *crew, struct progress *progress)
{
	uint64_t bytes = atomic_load(&crew->bytes);

	if (bytes > progress->done)
		progress_add(progress, bytes - progress->done);
}

/* Returns false if the thread is still running when the next progress report is due. */
static bool join_briefly(pthread_t thread)
{
	struct timespec until;

	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_nsec += CREW_TELL_NS;
	until.tv_sec += until.tv_nsec / NS_PER_S;
	until.tv_nsec %= NS_PER_S;
	return pthread_timedjoin_np(thread, NULL, &until) == 0;
}

unsigned image_crew_size(unsigned least)
{
	long processors = sysconf(_SC_NPROCESSORS_ONLN);

	assert(least <= IMAGE_CREW_MAX);
	return (unsigned)MIN(MAX(processors, (long)least), IMAGE_CREW_MAX);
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
	for (size_t i = 0; i < started; i++)
		while (!join_briefly(threads[i]))
			tell(crew, progress);
	tell(crew, progress);
	*ret_item = running.failed_item;
	return running.error;
}
