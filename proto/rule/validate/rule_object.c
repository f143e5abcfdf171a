#include "proto/rule/validate/rule_object.h"

#include <string.h>

bool rule_is_same(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

void rule_level(struct rule *rule, const struct rule_level *level)
{
	rule_lease_times(rule_at(rule, "lease_s", 0), level->what, level->lease_s,
		level->lease_min_s, level->lease_max_s);
	rule_options(rule_at(rule, "options", 0), level->what, level->options, level->option_count);
	rule_quirks(rule_at(rule, "quirks", 0), level->what, level->quirks);
	rule_boot(rule, level->what, level->profile, level->profiles, level->profile_count);
	rule_vars(rule_at(rule, "vars", 0), level->what, level->vars, level->var_count);
	for (size_t i = 0; i < level->file_count; i++)
		rule_name(rule_at(rule, "files", i), "image name", level->files[i]);
	if (level->file_count > RULE_FILES_MAX)
		rule_refuse(rule_at(rule, "files", 0), "%s has %zu images of files: use at most %d",
			level->what, level->file_count, RULE_FILES_MAX);
}

void rule_plain_fields(
	struct rule *rule, const char *what, unsigned of, const ProtobufCMessage *message)
{
	const struct field *field = NULL;
	while ((field = field_next(of, field)) != NULL)
		if (field->json != NULL && !field->own_check)
			rule_field(rule, what, message, field);
}
