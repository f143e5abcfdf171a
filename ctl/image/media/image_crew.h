/* ctl/image/media/image_crew.h: many files, several at a time: each is worked on by one thread of a few, while
 * the caller's tells how far they are. */
#ifndef CTL_IMAGE_MEDIA_IMAGE_CREW_H
#define CTL_IMAGE_MEDIA_IMAGE_CREW_H

#include "ctl/cli/progress.h"

#include <stdatomic.h>

#define IMAGE_CREW_MAX 8

struct image_crew {
	size_t count;     /* items: 0 to count - 1 */
	unsigned workers; /* at most IMAGE_CREW_MAX */
	void *ctx;
	/* From several threads, each with a number of its own below `workers`. 0, or an error, after
	 * which no further item is begun. */
	int (*work)(void *ctx, unsigned worker, size_t item);
	atomic_uint_fast64_t bytes; /* that work() adds what it has done to */
};

/* As many as this machine has processors, and at least `least`. */
unsigned image_crew_size(unsigned least);
/* 0, or the error of the first item, in their order, that had one: *ret_item. `progress` has been
 * started. */
int image_crew_run(struct image_crew *crew, struct progress *progress, size_t *ret_item);

#endif
