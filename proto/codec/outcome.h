/* proto/codec/outcome.h: what has become of each name in a command that changes one after another.
 * Pure, but uses the heap. A `code` is an exit code of pxectl, of which AdminStatus is a subset. */
#ifndef PROTO_CODEC_OUTCOME_H
#define PROTO_CODEC_OUTCOME_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>
#include <stddef.h>

/* In the order of the lists. */
enum outcome {
	OUTCOME_DONE,
	OUTCOME_SKIPPED,
	OUTCOME_FAILED,
	OUTCOME_UNKNOWN,
	OUTCOME_NOT_STARTED,
	OUTCOME_RUNNING
};

struct outcomes {
	const char *plural, *done; /* "hosts", "armed" */
	const char *const *names;
	enum outcome *of;
	size_t count;
};

enum outcome outcome_of_code(int code);
/* Returns true if the code is a failure of the cluster or of the key, which the next name would get too. */
bool outcome_ends_all(int code);
/* May a cancel have come too late to save a disk? It is committed, but every interface reports a failure. */
bool outcome_is_late(Pxe__Cancelled cancelled);
/* REPORT_DONE or one of its like. */
const char *outcome_word(enum outcome outcome);
size_t outcome_count(const struct outcomes *all, enum outcome outcome);
/* The caller frees both: "2 of 5 hosts were armed", and lines such as "  armed: n01 n02". */
char *outcome_summary(const struct outcomes *all);
char *outcome_lists(const struct outcomes *all);

#endif
