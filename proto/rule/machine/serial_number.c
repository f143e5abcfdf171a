#include "proto/rule/machine/serial_number.h"

#include "proto/base/array.h"
#include "proto/rule/machine/hardware.h"

#include <ctype.h>
#include <string.h>

/* Firmware describes the field, or says that it is not set. Some real serial numbers consist of letters
 * only, but none has several words. */
static bool is_prose(const char *text, const char *plain)
{
	static const char *const parts[] = {"serial", "default", "filled", "specified", "unknown",
		"invalid", "available", "applicable", "undefined", "configid"};
	static const char *const words[] = {
		"na", "none", "null", "oem", "tbd", "empty", "unset", "notset"};

	for (size_t i = 0; i < ARRAY_COUNT(words); i++)
		if (strcmp(plain, words[i]) == 0)
			return true;
	/* The digit in "Type2 - Board Serial Number" is that of the SMBIOS table. */
	if (strpbrk(plain + (strncmp(plain, "type", 4) == 0 && plain[4] != '\0' ? 5 : 0),
		    "0123456789") != NULL)
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(parts); i++)
		if (strstr(plain, parts[i]) != NULL)
			return true;
	return strchr(text + strspn(text, " "), ' ') != NULL;
}

bool serial_number_is_placeholder(const char *text)
{
	char plain[HARDWARE_TEXT_BYTES] = {0}; /* its letters in lower case, and its digits */
	size_t count = 0;

	for (const char *at = text; *at != '\0' && count < sizeof plain - 1; at++)
		if (isalnum((unsigned char)*at))
			plain[count++] = (char)tolower((unsigned char)*at);
	bool is_repeated = strspn(plain, (char[]){plain[0], '\0'}) == count;
	bool is_counting =
		strstr("0123456789", plain) != NULL || strstr(plain, "123456789") != NULL;
	return is_repeated || is_counting || is_prose(text, plain);
}

const char *serial_number_choose(const char *system, const char *board, const char *chassis)
{
	const char *const candidates[] = {system, board, chassis};

	for (size_t i = 0; i < ARRAY_COUNT(candidates); i++)
		if (!serial_number_is_placeholder(candidates[i]))
			return candidates[i];
	return system;
}
