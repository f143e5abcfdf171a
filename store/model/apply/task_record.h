/* store/model/apply/task_record.h: the tasks that the cluster remembers for retries. Pure.
 *
 * They are separate from the outcomes of requests (dedup.c), because one task may make more requests
 * than are remembered there.
 */
#ifndef STORE_MODEL_APPLY_TASK_RECORD_H
#define STORE_MODEL_APPLY_TASK_RECORD_H

#include "store/model/model.h"

#define TASK_RECORDS_MAX       4096 /* then the oldest that has ended is forgotten */
#define TASK_RECORD_ID_BYTES   16
#define TASK_RECORD_RESULT_MAX 4096 /* bytes */

struct apply;

/* NULL: there is none. */
const Pxe__TaskRecord *task_record_find(
	const struct model *model, const uint8_t id[TASK_RECORD_ID_BYTES]);
/* In the order of their ids; NULL after the last one. */
const Pxe__TaskRecord *task_record_at(const struct model *model, size_t index);
/* For model_apply(). The first attempt and its first result stand; others get CONFLICT. */
Pxe__Verdict task_record_apply(struct apply *a, const Pxe__TaskRecord *task);

#endif
