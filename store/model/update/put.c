/* store/model/update/put.c: what all kinds of object share when one is created or replaced. Pure. */
#include "store/model/update/put.h"

#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/rule/kind.h"
#include "store/model/update/put_keep.h"

const ProtobufCMessage *put_old(const struct apply *a, const Pxe__Put *put)
{
	const ProtobufCMessage *object = put_message(put);
	return internal_find_same(a->model, record_kind_of_message(object), object);
}

Pxe__Verdict put_admit(
	struct apply *a, const Pxe__Put *put, size_t max, const char *what, const char *name)
{
	bool exists = put_old(a, put) != NULL;
	if (put->precondition == PXE__PRECONDITION__PUT_CREATE && exists)
		return check_field(a, "name",
			check_cause(a, REFUSAL(EXISTS), kind_of_put(put)->id, name,
				internal_refuse_as(a, PXE__VERDICT__VERDICT_EXISTS,
					CODE(object_exists), "%s %s exists", what, name)));
	if (put->precondition == PXE__PRECONDITION__PUT_UPDATE && !exists)
		return internal_refuse_as(a, NOT_FOUND,
			ABOUT(what, name, CODE(object_not_found, what)), "%s %s does not exist",
			what, name);
	if (!exists && a->model->shelf[record_kind_of_message(put_message(put))].count >= max)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE(limit_reached),
			"the cluster has reached its limit of %zu %ss", max, what);
	return OK;
}

ProtobufCMessage *put_keep_old(const struct apply *a, const Pxe__Put *put)
{
	return put_message(put) != NULL ? put_keep(put_old(a, put), put) : NULL;
}
