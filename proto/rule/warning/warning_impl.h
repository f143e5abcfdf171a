/* proto/rule/warning/warning_impl.h: the parts of warning_check(). */
#ifndef PROTO_RULE_WARNING_IMPL_H
#define PROTO_RULE_WARNING_IMPL_H

#include "proto/base/array.h"
#include "proto/rule/kind.h"
#include "proto/rule/warning/warning.h"

static inline bool warning_is_wanted(const struct warning_check *check, enum warning_kind kind)
{
	return (check->ignored & WARNING_BIT(kind)) == 0;
}

/* NULL: the objects are not known. */
static inline const Pxe__ObjectList *warning_list(
	const struct warning_check *check, Pxe__ObjectKind kind)
{
	return check->list != NULL ? check->list(check->ctx, kind) : NULL;
}

/* The variables of any object. `object` may be NULL. */
static inline Pxe__Variable *const *warning_vars(const ProtobufCMessage *object, size_t *ret_count)
{
	size_t *count = NULL;
	Pxe__Variable ***vars = object != NULL ? field_at(object, "vars", &count) : NULL;

	*ret_count = vars != NULL ? *count : 0;
	return vars != NULL ? *vars : NULL;
}

static inline bool warning_has_variable(const ProtobufCMessage *object, const char *name)
{
	size_t count;
	Pxe__Variable *const *vars = warning_vars(object, &count);

	return ARRAY_FIND_POINTER(vars, count, name, name) != NULL;
}

/* warning_address.c */
void warning_check_subnet(const struct warning_check *check, const Pxe__Subnet *subnet);
void warning_check_pool(const struct warning_check *check, const Pxe__Pool *pool);
void warning_check_host(const struct warning_check *check, const Pxe__Host *host);
void warning_check_settings(const struct warning_check *check, const Pxe__Settings *settings);
/* warning_args.c */
void warning_check_args(const struct warning_check *check, const Pxe__Profile *profile);
void warning_check_more_args(const struct warning_check *check, const ProtobufCMessage *object);
/* warning_options.c */
void warning_check_options(const struct warning_check *check, const ProtobufCMessage *object);
/* warning_profile.c */
void warning_check_profile(const struct warning_check *check, const Pxe__Profile *profile);
/* warning_files.c */
void warning_check_system_files(const struct warning_check *check, const ProtobufCMessage *object);
/* warning_vars.c */
void warning_check_first_boot(const struct warning_check *check, const ProtobufCMessage *object);
void warning_check_unused(const struct warning_check *check, const Pxe__Profile *profile);
/* The templates of the profile use only variables that some scope sets. */
void warning_check_unset(const struct warning_check *check, const Pxe__Profile *profile);

#endif
