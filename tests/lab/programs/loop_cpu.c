/* tests/lab/programs/loop_cpu.c: the CPU time of the iterations of pxed's event loop (LD_PRELOAD).
 *
 * An iteration is what the main thread does between two calls of epoll_wait(). Unlike the metric
 * loop_longest_turn_ms, its CPU time leaves out the time that other processes had the core. Each one
 * that is long enough adds a line to the log: "loop_cpu END_US CPU_US", its end by CLOCK_MONOTONIC.
 */
#include <stdio.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#define LOGGED_US 500

static long long clock_us(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
	static long long woken_us;

	if (gettid() != getpid())
		return epoll_pwait(fd, events, count, timeout_ms, NULL);
	const long long cpu_us = clock_us(CLOCK_THREAD_CPUTIME_ID) - woken_us;
	if (woken_us != 0 && cpu_us >= LOGGED_US)
		dprintf(STDERR_FILENO, "loop_cpu %lld %lld\n", clock_us(CLOCK_MONOTONIC), cpu_us);
	const int ready = epoll_pwait(fd, events, count, timeout_ms, NULL);
	woken_us = clock_us(CLOCK_THREAD_CPUTIME_ID);
	return ready;
}
