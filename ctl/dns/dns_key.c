#include "ctl/dns/dns_key.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define BETWEEN " \t\r\n{};\"'"

/* The next word; comments are left out. NULL: no more. */
static const char *next_word(const char *at, size_t *ret_bytes)
{
	for (;;) {
		at += strspn(at, BETWEEN);
		if (at[0] != '#' && strncmp(at, "//", 2) != 0)
			break;
		at += strcspn(at, "\n");
	}
	*ret_bytes = strcspn(at, BETWEEN);
	return *ret_bytes == 0 ? NULL : at;
}

/* Knot writes "id: NAME", BIND "key NAME". */
static bool is_word(const char *at, size_t bytes, const char *bind, const char *knot)
{
	return (strlen(bind) == bytes && memcmp(at, bind, bytes) == 0) ||
	       (strlen(knot) == bytes && memcmp(at, knot, bytes) == 0);
}

static bool take_value(const char *from, size_t from_bytes, char *ret_value, size_t bytes)
{
	size_t value_bytes;
	const char *value = next_word(from + from_bytes, &value_bytes);

	if (value == NULL || value_bytes >= bytes)
		return false;
	memcpy(ret_value, value, value_bytes);
	ret_value[value_bytes] = '\0';
	return true;
}

bool dns_key_parse(
	const char *text, struct dns_key_text *ret_key, char *ret_error, size_t error_bytes)
{
	struct dns_key_text key = {.secret_bytes = 0};
	char secret[2 * DNS_KEY_SECRET_MAX] = "";
	const char *lack;
	size_t bytes;

	for (const char *at = text; (at = next_word(at, &bytes)) != NULL; at += bytes)
		if (is_word(at, bytes, "key", "id:"))
			(void)take_value(at, bytes, key.name, sizeof key.name);
		else if (is_word(at, bytes, "algorithm", "algorithm:"))
			(void)take_value(at, bytes, key.algorithm, sizeof key.algorithm);
		else if (is_word(at, bytes, "secret", "secret:"))
			(void)take_value(at, bytes, secret, sizeof secret);
	if (sodium_base642bin(key.secret, sizeof key.secret, secret, strlen(secret), NULL,
		    &key.secret_bytes, NULL, sodium_base64_VARIANT_ORIGINAL) != 0)
		key.secret_bytes = 0;
	sodium_memzero(secret, sizeof secret);
	lack = key.name[0] == '\0'        ? "key name"
	       : key.algorithm[0] == '\0' ? "algorithm"
	       : key.secret_bytes == 0    ? "base64 secret"
					  : NULL;
	if (lack != NULL)
		snprintf(ret_error, error_bytes,
			"the file contains no %s; create it with: tsig-keygen pxecluster", lack);
	else
		*ret_key = key;
	sodium_memzero(&key, sizeof key);
	return lack == NULL;
}
