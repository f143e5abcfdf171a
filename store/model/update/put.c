/* store/model/update/put.c: what all kinds of object share when one is created or replaced. Pure. */
#include "store/model/update/put.h"

#include "proto/base/array.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/rule/kind.h"
#include "store/model/update/put_keep.h"

#include <string.h>
#include <strings.h>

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
	return strcmp(own, profile) == 0 ||
	       ARRAY_FIND_POINTER(profiles, count, profile, profile) != NULL;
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

/* ---- Names that differ only in letter case.
 *
 * Host names become DNS names, which ignore case, and a variable in another case overrides nothing.
 * Only new pairs are refused: those that are already stored stay, and can be changed.
 * A site file may also create them, so that a cluster can be set up again from its file.
 */

Pxe__Verdict put_check_host_case(struct apply *a, const char *name, const Pxe__Host *except)
{
	const Pxe__Host *host, *twin = NULL;
	size_t cursor = 0;
	while ((host = hash_table_next(&a->model->hosts_by_folded_name, internal_folded_hash(name),
			&cursor)) != NULL)
		if (host != except && strcasecmp(host->name, name) == 0 &&
			(twin == NULL || strcmp(host->name, twin->name) < 0))
			twin = host;
	if (twin == NULL)
		return OK;
	return check_field(a, "name",
		check_cause(a, REFUSAL(EXISTS), KIND(HOST), twin->name,
			internal_refuse_as(a, CONFLICT, CODE(letter_case),
				"host %s exists, and %s differs from it only in letter case",
				twin->name, name)));
}

static bool case_has_variable(const ProtobufCMessage *object, const char *name)
{
	size_t *count;
	Pxe__Variable ***vars = object == NULL ? NULL : field_at(object, "vars", &count);
	return vars != NULL && ARRAY_FIND_POINTER(*vars, *count, name, name) != NULL;
}

static Pxe__Verdict case_check_variables(
	struct apply *a, const ProtobufCMessage *old, const ProtobufCMessage *now)
{
	size_t *count;
	Pxe__Variable ***vars = field_at(now, "vars", &count);
	/* Too many variables, and bad names, are refused by the object's own rules. */
	for (size_t i = 0; vars != NULL && *count <= RULE_VARS_MAX && i < *count; i++) {
		for (size_t j = 0; j < i; j++) {
			const char *first = (*vars)[j]->name, *second = (*vars)[i]->name;
			if (strcasecmp(first, second) == 0 && strcmp(first, second) != 0 &&
				rule_is_variable_name(first) &&
				!(case_has_variable(old, first) && case_has_variable(old, second)))
				return check_field(a, "vars",
					internal_refuse_as(a, INVALID, CODE(letter_case__variables),
						"the variables %s and %s differ only in letter case",
						first, second));
		}
	}
	return OK;
}

/* `pxectl apply` has checked what it creates. The settings always exist and have no owner, so their
 * first variables count as that. */
static bool case_is_from_site_file(const ProtobufCMessage *old, const ProtobufCMessage *now)
{
	char **owner = field_at(now, "owner", NULL);
	if (now->descriptor == &pxe__settings__descriptor)
		return old == NULL || ((const Pxe__Settings *)old)->n_vars == 0;
	return old == NULL && owner != NULL && **owner != '\0';
}

Pxe__Verdict put_check_case(struct apply *a, const Pxe__Put *put)
{
	if (put_message(put) == NULL)
		return OK;
	const ProtobufCMessage *old = put_old(a, put);
	if (case_is_from_site_file(old, put_message(put)))
		return OK;
	Pxe__Verdict verdict = OK;
	if (put->object_case == PXE__PUT__OBJECT_HOST && old == NULL)
		verdict = check_field(a, "name", put_check_host_case(a, put->host->name, NULL));
	return verdict != OK
		       ? verdict
		       : check_field(a, "vars", case_check_variables(a, old, put_message(put)));
}
