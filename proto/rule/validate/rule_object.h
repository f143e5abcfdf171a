/* proto/rule/validate/rule_object.h: the checks that subnets, groups, hosts and settings share. */
#ifndef PROTO_RULE_OBJECT_H
#define PROTO_RULE_OBJECT_H

#include "proto/rule/field/rule.h"

#define RULE_WHAT_BYTES (RULE_NAME_MAX + 8)

/* What groups, hosts, subnets, pools and the cluster say alike. A field that a kind has not is 0.
 */
struct rule_level {
	const char *what;
	uint32_t lease_s, lease_min_s, lease_max_s;
	Pxe__Option *const *options;
	size_t option_count;
	const Pxe__Quirks *quirks;
	const char *profile;
	Pxe__ArchProfile *const *profiles;
	size_t profile_count;
	char *const *files;
	size_t file_count;
	Pxe__Variable *const *vars;
	size_t var_count;
};

#define RULE_LEVEL(object, whose)                                                                  \
	{                                                                                          \
		.what = (whose), .lease_s = (object)->lease_s,                                     \
		.lease_min_s = (object)->lease_min_s, .lease_max_s = (object)->lease_max_s,        \
		.options = (object)->options, .option_count = (object)->n_options,                 \
		.quirks = (object)->quirks, .profile = (object)->profile,                          \
		.profiles = (object)->profiles, .profile_count = (object)->n_profiles,             \
		.vars = (object)->vars, .var_count = (object)->n_vars, .files = (object)->files,   \
		.file_count = (object)->n_files                                                    \
	}

bool rule_is_same(ProtobufCBinaryData a, ProtobufCBinaryData b);
void rule_level(struct rule *rule, const struct rule_level *level);
/* Checks each field that has no check of its own by the type and the limits in its row. */
void rule_plain_fields(
	struct rule *rule, const char *what, unsigned of, const ProtobufCMessage *message);

#endif
