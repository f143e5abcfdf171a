/* Checks that follow from a field's row in the field table (field.h). */
#include "proto/rule/field/rule.h"

#include "proto/rule/field/field.h"

#include <stdio.h>

#define RULE_TEXT_MAX 255 /* bytes of a text that has no limit of its own */

static bool rule_number(
	struct rule *rule, const char *what, const struct field *field, uint32_t value)
{
	if (value == 0 || (value >= field->min && value <= field->max))
		return true;
	return rule_refuse(rule, "%s %u of %s: use %u to %u", field->option, value, what,
		field->min, field->max);
}

bool rule_field(struct rule *rule, const char *what, const ProtobufCMessage *message,
	const struct field *field)
{
	size_t *count;
	const void *at = field_at(message, field->json, &count);
	char word[FIELD_WORD_BYTES];
	int number;
	rule_at(rule, field->json, 0);
	switch ((int)field->type) {
	case FIELD_NUMBER:
	case FIELD_PERCENT:
	case FIELD_MS: return rule_number(rule, what, field, *(const uint32_t *)at);
	case FIELD_SECONDS:
		if (field->has_none && *(const uint32_t *)at == FIELD_NO_LIMIT)
			return true;
		return rule_seconds(
			rule, field->option, *(const uint32_t *)at, field->min, field->max);
	case FIELD_TOGGLE:
		number = *(const int *)at;
		return (number >= 0 && number <= 2) ||
		       rule_refuse(rule, "%s is neither yes, no nor default", field->option);
	case FIELD_WORD:
		number = *(const int *)at;
		return field_word(field, number, word)[0] != '\0' ||
		       rule_refuse(rule, "%s %d of %s is not known: use %s", field->option, number,
			       what, field->value);
	case FIELD_TEXT:
		return rule_text(rule, field->option, *(char *const *)at, RULE_TEXT_MAX, false);
	case FIELD_NAME:
		return (*(char *const *)at)[0] == '\0' ||
		       rule_name(rule, field->option, *(char *const *)at);
	case FIELD_IP:
		return ((const ProtobufCBinaryData *)at)->len == 0 ||
		       rule_ip(rule, field->option, *(const ProtobufCBinaryData *)at);
	case FIELD_IPS:
		return rule_ips(
			rule, field->option, *(ProtobufCBinaryData *const *)at, *count, field->max);
	default: return true; /* judged by its own function */
	}
}

bool rule_by_rows(struct rule *rule, const char *noun, unsigned of, const ProtobufCMessage *object)
{
	char **name = field_at(object, "name", NULL), **owner = field_at(object, "owner", NULL);
	const struct field *field = NULL;
	size_t before = rule->flaws;
	char what[2 * RULE_NAME_MAX];

	if (!rule_name(rule_at(rule, "name", 0), "name", *name))
		return false;
	snprintf(what, sizeof what, "%s %s", noun, *name);
	while ((field = field_next(of, field)) != NULL)
		if (field->type != FIELD_ELSEWHERE)
			rule_field(rule, what, object, field);
	rule_owner(rule_at(rule, "owner", 0), *owner);
	return rule->flaws == before;
}
