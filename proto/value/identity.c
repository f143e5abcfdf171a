#include "proto/value/identity.h"

#include "proto/wire/dhcp/dhcp4_value.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static bool is_pairs(const char *text)
{
	size_t length = strlen(text);

	for (size_t i = 0; i < length; i++)
		if (i % 3 == 2 ? text[i] != ':' : strchr("0123456789abcdefABCDEF", text[i]) == NULL)
			return false;
	return length >= 5 && length % 3 == 2;
}

int identity_parse(const char *text, uint8_t *ret, size_t capacity, size_t *ret_bytes)
{
	char prefixed[2 * DHCP4_VALUE_MAX];
	const char *prefix = "text:";

	if (strncmp(text, "text:", 5) == 0 || strncmp(text, "hex:", 4) == 0)
		prefix = "";
	else if (is_pairs(text) || strncmp(text, "0x", 2) == 0)
		prefix = "hex:";
	if ((size_t)snprintf(prefixed, sizeof prefixed, "%s%s", prefix, text) >= sizeof prefixed)
		return -EINVAL;
	return dhcp4_value_parse(NULL, prefixed, ret, capacity, ret_bytes, NULL, 0);
}
