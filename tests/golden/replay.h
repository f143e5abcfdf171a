/* tests/golden/replay.h: a log that a release wrote, applied anew by this tree's model.
 *
 * Every node must make the same records of the same log, whatever its version: what a release made
 * of its log is stored with it as a digest, and here it must come out again.
 */
#ifndef TESTS_GOLDEN_REPLAY_H
#define TESTS_GOLDEN_REPLAY_H

#include "store/model/model.h"

#include <archive.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REPLAY_OPS_MAX 256 /* above the field numbers of Command */

struct replay {
	struct model *model;
	bool has_trials;
	uint64_t index; /* of the newest entry */
	unsigned entries, commands;
	uint32_t lowest_level;
	char newest[200];    /* names of the newest entry's commands */
	uint64_t same_index; /* up to which the state was found to be the same */

	bool has_succeeded[REPLAY_OPS_MAX]; /* by Command.op_case */
};

/* A file that cannot be read ends the process: exit code 2, a line on stderr. */
_Noreturn void replay_unreadable(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* The rest of an archive's entry: malloc'ed, with a NUL behind it. */
uint8_t *replay_read(struct archive *archive, size_t *ret_bytes);
/* Little endian. */
uint64_t replay_number(const uint8_t *bytes, unsigned count);

/* The next entry of the log, a packed Batch. */
void replay_batch(struct replay *replay, uint64_t index, const uint8_t *batch, size_t bytes);
/* Applies random changes, and reverts them as a node does after a trial. */
void replay_trial(struct model *model, uint64_t seed);
/* Is the state the one whose digest begins so? If not, tells it on stdout. */
bool replay_is(struct replay *replay, const uint8_t *digest, size_t digest_bytes);

/* The data directory of the first node of a cluster, in an archive of golden.py. The log is applied
 * from the archive's first.mdb on, or else from the cluster's creation. */
bool replay_node(struct replay *replay, struct archive *archive);
/* The log of a run of cluster_sim (log.h), compressed or not. */
bool replay_log(struct replay *replay, struct archive *archive);

#endif
