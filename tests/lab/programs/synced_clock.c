/* tests/lab/programs/synced_clock.c: a machine whose clock is synchronised, for one pxed
 * (LD_PRELOAD).
 *
 * The kernel is asked as ever, and what it refuses stays refused; only its answer that the clock is
 * not synchronised is turned round: a machine that runs tests may have nothing that keeps its time.
 */
#include <dlfcn.h>
#include <stdlib.h>
#include <sys/timex.h>

int adjtimex(struct timex *clock)
{
	int (*real)(struct timex *) = (int (*)(struct timex *))dlsym(RTLD_NEXT, "adjtimex");
	int state;

	if (real == NULL)
		abort();
	state = real(clock);
	if (state < 0)
		return state;
	clock->status &= ~STA_UNSYNC;
	return TIME_OK;
}
