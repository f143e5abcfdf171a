#include "ctl/compat/boot/once_level4_replies.h"

#include "ctl/client/client.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/rule_level.h"
#include "proto/wording/power_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static bool begins(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

Pxe__PowerResult once_level4_power_result(const char *text)
{
	Pxe__PowerResult result = PXE__POWER_RESULT__INIT;

	if (begins(text, POWER_TEXT_NOT_NEEDED))
		return result;
	result.changed = !begins(text, POWER_TEXT_ALREADY_ON);
	if (!begins(text, POWER_TEXT_WOKEN))
		result.state = PXE__POWER_STATE__POWER_STATE_ON;
	return result;
}
