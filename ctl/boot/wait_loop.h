/* ctl/boot/wait_loop.h: the loop in which every command waits for one-time boots or a rollout. */
#ifndef CTL_BOOT_WAIT_LOOP_H
#define CTL_BOOT_WAIT_LOOP_H

#include "ctl/cli/ctl.h"

struct wait_loop {
	/* Reads the state and prints the news. Returns an exit code, without printing the error. */
	int (*poll)(void *ctx);
	/* Called after each successful poll. */
	bool (*is_over)(void *ctx);
	/* Called before each pause, to keep a rollout running. May be NULL. */
	void (*keep)(void *ctx);
	void *ctx;
	unsigned pause_ms;
	unsigned limit_ms;  /* of the whole wait; 0: none */
	unsigned outage_ms; /* after which a silent cluster is an error; 0: never */
};

/* Polls until the wait is over, its limit has passed or a held signal is pending, and then returns CTL_OK.
 * It outlasts the loss of a node or of the quorum. After an error that waiting does not cure, it returns
 * the exit code without printing the error. */
int wait_loop_run(struct ctl *ctl, const struct wait_loop *loop);

#endif
