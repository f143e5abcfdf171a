#include "ctl/object/edit_name.h"

#include "proto/rule/field/rule.h"

int edit_check_name(const struct ctl *ctl, const char *noun, const char *name)
{
	if (!rule_is_name(name)) {
		return ctl_fail_field(ctl, "name", CTL_USAGE,
			"'%s' cannot be the name of %s %s: write up to %d letters, digits, '-', '_' "
			"or '.'",
			name, noun[0] == 'i' ? "an" : "a", noun, RULE_NAME_MAX);
	}
	return CTL_OK;
}
