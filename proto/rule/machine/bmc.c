#include "proto/rule/machine/bmc.h"

#include "proto/base/array.h"
#include "proto/base/ip_port.h"
#include "proto/base/text.h"

#include <stdbool.h>
#include <string.h>

#define LETTERS                                                                                    \
	"abcdefghijklmnopqrstuvwxyz"                                                               \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

static const struct {
	const char *scheme;
	enum bmc_kind kind;
	uint16_t port;
} kinds[] = {{"redfish://", BMC_REDFISH, 443}, {"ipmi://", BMC_IPMI, 623}};

/* Part of a text, all of it of these characters, the first a letter or digit: it becomes an argument
 * of a program, and must not look like an option. */
static bool take(const char *text, size_t bytes, const char *allowed, char *ret_part, size_t size)
{
	if (bytes == 0 || bytes >= size || strspn(text, LETTERS) == 0 ||
		strspn(text, allowed) < bytes)
		return false;
	memcpy(ret_part, text, bytes);
	ret_part[bytes] = '\0';
	return true;
}

/* The host at the start of `text`. NULL, or what is wrong. */
static const char *take_host(const char *text, struct bmc *bmc, size_t *ret_bytes)
{
	size_t authority_bytes = strcspn(text, "/"), bytes = strcspn(text, ":/");

	if (text[0] == '[') {
		bytes = strcspn(text, "]");
		bytes += text[bytes] == ']';
		if (!ip_port_parse_host(text, bytes, &bmc->ip6) || bmc->ip6 == IP6_ANY ||
			ip_is_link_local(bmc->ip6) || ip_is_multicast(bmc->ip6) ||
			strcspn(text + bytes, ":/") != 0)
			return "has an invalid IPv6 address: write a global one, such as "
			       "[2001:db8:9::7]";
		text_ip_host_format(bmc->ip6, bmc->address);
	} else if (bytes < authority_bytes &&
		   memchr(text + bytes + 1, ':', authority_bytes - bytes - 1) != NULL) {
		return "has several colons: write an IPv6 address in brackets, such as "
		       "[2001:db8:9::7]";
	} else if (!take(text, bytes, LETTERS ".-_", bmc->address, sizeof bmc->address)) {
		return "has no address: write redfish://ADDRESS or ipmi://ADDRESS";
	}
	*ret_bytes = bytes;
	return NULL;
}

const char *bmc_parse(const char *text, struct bmc *ret_bmc)
{
	struct bmc bmc = {.kind = BMC_NONE};
	char port[8];
	uint64_t number;
	size_t bytes = 0;

	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
		if (strncmp(text, kinds[i].scheme, strlen(kinds[i].scheme)) == 0) {
			bmc.kind = kinds[i].kind;
			bmc.port = kinds[i].port;
			text += strlen(kinds[i].scheme);
			break;
		}
	}
	if (bmc.kind == BMC_NONE && text[0] != '\0')
		return "has an unknown scheme: write redfish://ADDRESS or ipmi://ADDRESS";
	if (strlen(text) >= BMC_URL_BYTES - sizeof "redfish://")
		return "is too long";
	if (strchr(text, '@') != NULL)
		return "contains a user name, which every viewer could read; remove it and set "
		       "the login with: pxectl host power login";
	const char *flaw = bmc.kind == BMC_NONE ? NULL : take_host(text, &bmc, &bytes);

	if (flaw != NULL)
		return flaw;
	text += bytes;
	if (text[0] == ':') {
		bytes = strcspn(++text, "/");
		if (!take(text, bytes, "0123456789", port, sizeof port) ||
			text_u64_parse(port, UINT16_MAX, &number) != 0 || number == 0)
			return "has an invalid port after the ':'; write a number up to 65535";
		bmc.port = (uint16_t)number;
		text += bytes;
	}
	if (text[0] == '/' && text[1] != '\0') {
		if (bmc.kind != BMC_REDFISH || !take(text + 1, strlen(text + 1), LETTERS ".-_",
						       bmc.system, sizeof bmc.system))
			return "has an invalid path: only redfish:// accepts one, the Id of one "
			       "of several systems";
	}
	*ret_bmc = bmc;
	return NULL;
}
