/* store/model/update/put.c: what all kinds of object share when one is created or replaced. Pure. */
#include "store/model/update/put.h"

#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/rule/kind.h"
#include "store/model/update/put_keep.h"

#include <string.h>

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

/* ---- scopes that boot a profile */

/* Is it the profile of a level, or one of its profiles by architecture? */
static bool put_boots(
	const char *own, Pxe__ArchProfile *const *profiles, size_t count, const char *profile)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(profiles[i]->profile, profile) == 0)
			return true;
	return strcmp(own, profile) == 0;
}

struct put_user put_profile_named_scope(const struct model *model, const char *profile)
{
	const bool has_host = tally_has(&model->census.host_profiles, profile);
	const Pxe__Host *host;
	for (size_t i = 0; has_host && (host = internal_at(model, RECORD_HOST, i)) != NULL; i++)
		if (put_boots(host->profile, host->profiles, host->n_profiles, profile))
			return (struct put_user){"host", KIND(HOST), host->name};
	const Pxe__Subnet *subnet;
	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (put_boots(subnet->profile, subnet->profiles, subnet->n_profiles, profile))
			return (struct put_user){"subnet", KIND(SUBNET), subnet->name};
	const Pxe__Group *group;
	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++)
		if (put_boots(group->profile, group->profiles, group->n_profiles, profile))
			return (struct put_user){"group", KIND(GROUP), group->name};
	return (struct put_user){0};
}

struct put_user put_profile_scope(const struct model *model, const char *profile)
{
	const Pxe__Settings *settings = model_settings(model);
	if (settings != NULL &&
		put_boots(settings->profile, settings->profiles, settings->n_profiles, profile))
		return (struct put_user){"the cluster's", KIND(SETTINGS), "default"};
	return put_profile_named_scope(model, profile);
}
