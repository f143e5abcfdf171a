/* store/model/update/put_case.c: names that differ only in letter case. Pure.
 *
 * Host names become DNS names, which ignore case, and a variable in another case overrides nothing.
 * Only new pairs are refused: those that are already stored stay, and can be changed.
 * A site file may also create them, so that a cluster can be set up again from its file.
 */
#include "store/model/update/put.h"

#include "proto/diag/codes/object.h"
#include "proto/rule/field/field.h"
#include <string.h>
#include <strings.h>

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
	for (size_t i = 0; vars != NULL && i < *count; i++)
		if (strcmp((*vars)[i]->name, name) == 0)
			return true;
	return false;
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
