#include "node/manage/select/conditions.h"

#include "node/manage/select/row_values.h"
#include "proto/base/array.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/once_status.h"
#include "proto/rule/kind.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_next.h"
#include "store/model/state/census.h"

#include <stdio.h>
#include <string.h>

#define VALUE_BIT(index) (UINT64_C(1) << (index))

_Static_assert(FILTER_KEYS <= 32 && FILTER_VALUES_MAX <= 64, "each has a bit");

/* ---- names of objects */

struct names {
	const char **list;
	size_t count;
};

static bool add_name(void *ctx, const void *object)
{
	struct names *names = ctx;

	ARRAY_PUSH(names->list, names->count, kind_object_name(object));
	return true;
}

/* A host may still name a group or a profile that was removed by force. */
static bool check_object(const struct model *model, Pxe__ObjectKind kind, const char *name,
	struct filter_error *error)
{
	static const char *const builtin_profiles[] = {"local", "menu", "wait"};
	struct names names = {0};

	if ((rule_is_name(name) && model_object(model, kind, name) != NULL) ||
		(kind == KIND(GROUP) && model_group_host_after(model, name, "") != NULL) ||
		(kind == KIND(PROFILE) && rule_is_builtin_profile(name)) ||
		(kind == KIND(PROFILE) && tally_has(&model_census(model)->host_profiles, name)))
		return true;
	model_each(model, kind, add_name, &names);
	for (size_t i = 0; kind == KIND(PROFILE) && i < ARRAY_COUNT(builtin_profiles); i++)
		ARRAY_PUSH(names.list, names.count, builtin_profiles[i]);
	filter_error_set(error, FILTER_UNKNOWN, "there is no %s '%.63s'", kind_noun(kind), name);
	filter_error_suggest(error, suggest_nearest(name, names.list, names.count));
	free(names.list);
	return false;
}

bool conditions_check_group(
	const struct model *model, const char *group, struct filter_error *ret_error)
{
	return check_object(model, KIND(GROUP), group, ret_error);
}

/* Is the value correct, even if no host has it? For a change, a number or a prefix is still suspect. */
static bool is_valid_anyway(
	const struct filter_value *value, bool is_list, const struct model *model)
{
	if (value->key == FILTER_ARCH) {
		const int32_t arch = dhcp4_arch_parse(value->text);
		const char *name = arch >= 0 ? dhcp4_arch_name((uint16_t)arch) : NULL;

		return name != NULL && filter_value_matches(value, name);
	}
	if (value->key == FILTER_BOOTED)
		return rule_is_builtin_profile(value->text) ||
		       (rule_is_name(value->text) && model_profile(model, value->text) != NULL);
	if (value->key == FILTER_IP)
		return is_list && value->prefix < ip_bits(value->network);
	return is_list && filter_key_info(value->key)->type == FILTER_TYPE_NUMBER;
}

bool conditions_init(struct conditions *conditions, const struct filter *filter, bool is_list,
	const struct model *model, struct filter_error *ret_error)
{
	*conditions = (struct conditions){.filter = filter};
	for (size_t i = 0; i < filter->value_count; i++) {
		const struct filter_value *value = &filter->values[i];
		const struct filter_key_info *key = filter_key_info(value->key);

		if (value->must_occur && !is_valid_anyway(value, is_list, model))
			conditions->missing |= VALUE_BIT(i);
		if (key->type != FILTER_TYPE_OBJECT)
			continue;
		const Pxe__ObjectKind kind = kind_of_noun(key->name)->id;

		if (value->is_none && model_object(model, kind, value->text) != NULL)
			return filter_error_set(ret_error, FILTER_INVALID,
				"'none' is ambiguous, because a %s has that name; for that one, write \\none",
				key->name);
		if (!value->is_none && !check_object(model, kind, value->text, ret_error))
			return false;
	}
	return true;
}

/* ---- rows */

struct test {
	struct conditions *conditions;
	size_t begin, end; /* the values that are compared */
	bool is_found;
};

static void compare_text(void *ctx, const char *text)
{
	struct test *test = ctx;

	for (size_t i = test->begin; i < test->end; i++) {
		if (filter_value_matches(&test->conditions->filter->values[i], text)) {
			test->conditions->missing &= ~VALUE_BIT(i);
			test->is_found = true;
		}
	}
}

/* Leases have no index by host, so they are looked up by the addresses that the condition names. */
static size_t compare_leases(struct test *test, struct row *row)
{
	size_t count = 0;

	for (size_t i = test->begin; i < test->end; i++) {
		const struct filter_value *value = &test->conditions->filter->values[i];

		if (value->key != FILTER_IP && value->key != FILTER_TEXT)
			break;
		row->work++;
		if (row_has_lease(row, value->text)) {
			compare_text(test, value->text);
			count++;
		}
	}
	return count;
}

/* A fact that is not known is neither equal nor unequal to a value: model!=R640 must not select an R640
 * that was never inspected. */
static bool holds(
	struct conditions *conditions, const struct filter_condition *condition, struct row *row)
{
	struct test test = {conditions, condition->begin, condition->end, false};
	const size_t count = row_values_each(row, condition->key, compare_text, &test) +
			     compare_leases(&test, row);

	row->work += count * (test.end - test.begin - 1);
	/* A host that waits for its first one-time boot also has the phase none. */
	if (test.is_found || (count > 0 && (condition->key != FILTER_PHASE ||
						   row_last_status(row) != ONCE_STATUS(NONE))))
		return test.is_found != condition->is_negated;
	for (size_t i = test.begin; i < test.end; i++)
		if (conditions->filter->values[i].is_none)
			return !condition->is_negated;
	return condition->is_negated && filter_key_info(condition->key)->is_always_known;
}

uint32_t conditions_test(struct conditions *conditions, struct row *row)
{
	const struct filter *filter = conditions->filter;
	uint32_t failed = 0;

	for (size_t i = 0; i < filter->condition_count; i++)
		if (!holds(conditions, &filter->conditions[i], row))
			failed |= CONDITIONS_KEY(filter->conditions[i].key);
	return failed;
}

static const char *unnamed_group(
	const struct filter *filter, const struct filter_condition *condition, struct row *row)
{
	const struct row_scopes *scopes = row_scopes(row);
	const char *matched = NULL;

	for (size_t i = condition->begin; i < condition->end; i++) {
		const struct filter_value *value = &filter->values[i];

		if (!value->is_none && msg_host_names_group(row->host, value->text))
			return NULL;
		for (size_t k = 0; matched == NULL && k < scopes->group_count; k++)
			if (filter_value_matches(value, scopes->groups[k]))
				matched = value->text;
	}
	return matched;
}

const char *conditions_unnamed_group(const struct conditions *conditions, struct row *row)
{
	const struct filter *filter = conditions->filter;
	const char *group = NULL;

	for (size_t i = 0; group == NULL && i < filter->condition_count; i++)
		if (filter->conditions[i].key == FILTER_GROUP && !filter->conditions[i].is_negated)
			group = unnamed_group(filter, &filter->conditions[i], row);
	return group;
}

/* ---- values that no row has */

/* A text that contains the value is the last resort, as "PowerEdge R640" is for "R640". */
static void keep_nearest(void *ctx, const char *text)
{
	struct test *test = ctx;
	const char *wanted = test->conditions->filter->values[test->begin].text;
	char *nearest = test->conditions->nearest[test->begin];
	const char *const candidates[] = {nearest, text};

	compare_text(ctx, text);
	if (strlen(text) > SUGGEST_WORD_MAX || strcmp(text, nearest) == 0)
		return;
	if (suggest_nearest(wanted, candidates, ARRAY_COUNT(candidates)) == text ||
		(nearest[0] == '\0' && strcasestr(text, wanted) != NULL))
		snprintf(nearest, SUGGEST_WORD_MAX + 1, "%s", text);
}

void conditions_search(struct conditions *conditions, struct row *row)
{
	for (size_t i = 0; i < conditions->filter->value_count; i++) {
		const struct filter_value *value = &conditions->filter->values[i];
		struct test test = {conditions, i, i + 1, false};
		/* A similar address is only that of another machine. */
		const bool suggests = value->key != FILTER_MAC && value->key != FILTER_IP &&
				      value->key != FILTER_UUID && value->key != FILTER_TEXT;

		if ((conditions->missing & VALUE_BIT(i)) == 0)
			continue;
		const size_t count = row_values_each(
			row, value->key, suggests ? keep_nearest : compare_text, &test);

		(void)compare_leases(&test, row);
		row->work += suggests ? count * strnlen(value->text, SUGGEST_WORD_MAX) / 4 : 0;
	}
}

bool conditions_check_values(const struct conditions *conditions, struct filter_error *ret_error)
{
	if (conditions->missing == 0)
		return true;
	const int index = __builtin_ctzll(conditions->missing);
	const struct filter_value *value = &conditions->filter->values[index];
	const char *nearest = conditions->nearest[index];
	char *term = nearest[0] != '\0' ? filter_value_term(value->key, nearest, false) : NULL;

	filter_error_set(ret_error, FILTER_UNKNOWN, "no host has the %s '%.127s'",
		filter_key_info(value->key)->name, value->text);
	filter_error_suggest(ret_error, term);
	free(term);
	return false;
}
