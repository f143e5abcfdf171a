#include "proto/rule/profile/system_name.h"

#include <fnmatch.h>
#include <string.h>

#define NAME_BYTES_MAX 100
#define PART           "[a-z0-9]*([a-z0-9._-])"

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

bool system_name_is(const char *text)
{
	return text != NULL && strlen(text) <= NAME_BYTES_MAX &&
	       matches(PART ":" PART "?(:" PART ")", text) &&
	       !matches("@(file|http|https):*", text);
}
