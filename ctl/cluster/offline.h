/* ctl/cluster/offline.h: work on this machine's copy of the state, done by pxed itself while no daemon
 * runs: `pxed --offline-info`, `--recover`, `--restore`. Blocks.
 *
 * pxed answers in lines, "KEY value ...", on its stdout; what goes wrong it tells on stderr, which
 * is ours. */
#ifndef CTL_CLUSTER_OFFLINE_H
#define CTL_CLUSTER_OFFLINE_H

#include "ctl/cli/ctl.h"

#include <sys/types.h>

#define OFFLINE_MEMBERS_MAX 15
#define OFFLINE_NAME_BYTES  64
#define OFFLINE_PATH_BYTES  512

#define OFFLINE_PAIR_BOOTS                                                                         \
	"An installation that has begun may finish, but gets no further try. If the survivor's host has rebooted since the last quorum, all other one-time boots and rollouts are stopped."

struct offline_member {
	uint64_t id;
	char name[OFFLINE_NAME_BYTES], role[16], address[OFFLINE_NAME_BYTES];
};

/* What a copy of the state holds. */
struct offline_info {
	char cluster[OFFLINE_NAME_BYTES], node[OFFLINE_NAME_BYTES];
	uint64_t self, epoch, applied, last, stamp_ms, leases, unknown_s;
	uint64_t installers;  /* of a restore: the usual profiles that may erase a disk */
	uint64_t lossless;    /* 1: the node is one of a pair, and has every committed change */
	uint64_t rolled_back; /* 1: it may have had members that its state lacks */
	struct offline_member member[OFFLINE_MEMBERS_MAX];
	size_t member_count;
};

/* Read pxed's lines; unknown keys are skipped. 0, or -EINVAL when a known one is malformed or the
 * cluster's name is missing. Pure. */
int offline_parse(const char *text, struct offline_info *ret_info);

/* Looks for pxed relative to pxectl, in PATH, and in the sbin directories. If it is not found,
 * returns false with "pxed" in ret_path. */
bool offline_find_program(char ret_path[OFFLINE_PATH_BYTES]);

/* Run `pxed --dir DIRECTORY MODE [ARG]` with `input` (a descriptor, -1: none) as its stdin, and
 * read its answer. CTL_OK; else an exit code after telling. */
int offline_ask(const struct ctl *ctl, const char *mode, const char *argument, int input,
	struct offline_info *ret_info);

/* The same for one that answers nothing and reads what is written to `input`. Whoever writes there
 * ignores SIGPIPE: pxed may have ended, and has told why. */
struct offline_process {
	char program[OFFLINE_PATH_BYTES];
	const char *mode;
	pid_t pid;
	int input;
};
int offline_feed(const struct ctl *ctl, const char *mode, struct offline_process *ret_process);
/* That was all. Waits for its end. CTL_OK; else an exit code after telling. */
int offline_feed_end(const struct ctl *ctl, struct offline_process *process);
/* It is to end at once: what it made is not needed. */
void offline_feed_stop(struct offline_process *process);
/* Records what a restore or a recovery has made of `node`. */
void offline_record(const struct ctl *ctl, const struct offline_info *info, const char *node);
/* Prints the steps that follow both a restore and a recovery. */
void offline_tell_steps(struct ctl *ctl);

#endif
