#include "store/model/apply/task_record.h"

#include "store/model/update/mutate.h"

const Pxe__TaskRecord *task_record_find(
	const struct model *model, const uint8_t id[TASK_RECORD_ID_BYTES])
{
	return internal_find(model, RECORD_TASK, id, TASK_RECORD_ID_BYTES);
}

const Pxe__TaskRecord *task_record_at(const struct model *model, size_t index)
{
	return internal_at(model, RECORD_TASK, index);
}

static bool is_evicted_before(const Pxe__TaskRecord *task, const Pxe__TaskRecord *other)
{
	if ((task->result.len > 0) != (other->result.len > 0))
		return task->result.len > 0;
	return task->started_ms < other->started_ms;
}

static void evict_one(struct apply *a)
{
	const Pxe__TaskRecord *first = task_record_at(a->model, 0), *task;

	for (size_t i = 1; (task = task_record_at(a->model, i)) != NULL; i++)
		if (is_evicted_before(task, first))
			first = task;
	mutate_remove_same(a, RECORD_TASK, &first->base);
}

static Pxe__Verdict begin(struct apply *a, const Pxe__TaskRecord *task)
{
	Pxe__TaskRecord draft = *task;

	if (task_record_find(a->model, task->id.data) != NULL)
		return internal_refuse(a, CONFLICT, "the task has been started before");
	if (a->model->shelf[RECORD_TASK].count >= TASK_RECORDS_MAX)
		evict_one(a);
	draft.node = a->command->origin;
	draft.started_ms = a->now_ms;
	mutate_put(a, RECORD_TASK, msg_copy(&draft.base));
	return OK;
}

static Pxe__Verdict end(struct apply *a, const Pxe__TaskRecord *task)
{
	const Pxe__TaskRecord *known = task_record_find(a->model, task->id.data);
	Pxe__TaskRecord draft;

	if (known == NULL || known->attempt != task->attempt || known->result.len > 0)
		return internal_refuse(a, CONFLICT, "this attempt of the task is not running");
	draft = *known;
	draft.result = task->result;
	mutate_put(a, RECORD_TASK, msg_copy(&draft.base));
	return OK;
}

Pxe__Verdict task_record_apply(struct apply *a, const Pxe__TaskRecord *task)
{
	if (task->id.len != TASK_RECORD_ID_BYTES || task->result.len > TASK_RECORD_RESULT_MAX)
		return internal_refuse(a, INVALID, "the task's id or result has an invalid length");
	return task->result.len == 0 ? begin(a, task) : end(a, task);
}
