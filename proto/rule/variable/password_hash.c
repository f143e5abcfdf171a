#include "proto/rule/variable/password_hash.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

#include <string.h>

#define DIGITS "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

static const struct method {
	const char *prefix;
	size_t field_count; /* between the prefix and the digest, without "rounds=N" */
	size_t salt_bytes;  /* at most, in each of them, because crypt(3) drops the rest; 0: any */
	size_t digest_digits; /* for bcrypt, these include the salt */
} methods[] = {
	{"$1$", 1, 8, 22},
	{"$5$", 1, 16, 43},
	{"$6$", 1, 16, 86},
	{"$7$", 1, 0, 43},
	{"$y$", 2, 0, 43},
	{"$gy$", 2, 0, 43},
	{"$2a$", 1, 2, 53},
	{"$2b$", 1, 2, 53},
	{"$2x$", 1, 2, 53},
	{"$2y$", 1, 2, 53},
};

/* `text` follows the method's prefix. */
static bool is_complete(const struct method *method, const char *text)
{
	if (strncmp(text, "rounds=", strlen("rounds=")) == 0 && strchr(text, '$') != NULL)
		text = strchr(text, '$') + 1;
	for (size_t i = 0; i < method->field_count; i++) {
		const size_t bytes = strcspn(text, "$:\n");

		if (text[bytes] != '$' || (method->salt_bytes != 0 && bytes > method->salt_bytes))
			return false;
		text += bytes + 1;
	}
	if (strspn(text, DIGITS) != method->digest_digits)
		return false;
	text += method->digest_digits;
	return text[strspn(text, " \t\r\n")] == '\0';
}

bool password_hash_is_damaged(const char *name, const char *value)
{
	if (strcmp(name, PASSWORD_HASH_VARIABLE) != 0 || value[0] != '$')
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(methods); i++)
		if (text_begins_with(value, methods[i].prefix))
			return !is_complete(&methods[i], value + strlen(methods[i].prefix));
	return strchr(value + 1, '$') == NULL;
}
