#include "node/manage/select/lease_search.h"

#include "proto/msg/msg_ip.h"

#include <ctype.h>
#include <string.h>

#define LEASE_SEARCH_HEX        "0123456789abcdefABCDEF"
#define LEASE_SEARCH_MAC_DIGITS 4 /* fewer would match most leases */

static bool consists_of(const char *text, const char *characters)
{
	return text[strspn(text, characters)] == '\0';
}

struct lease_search lease_search_of(const char *text)
{
	struct lease_search search = {.text = text,
		.may_be_ip4 = consists_of(text, "0123456789."),
		.may_be_ip6 = consists_of(text, LEASE_SEARCH_HEX ":")};
	const char *dot = strchr(text, '.');
	/* Cisco's spelling has four digits between its dots, and an IPv4 address at most three. */
	const bool is_ip4 =
		search.may_be_ip4 && dot != NULL && dot - text < 4 && strcspn(dot + 1, ".") < 4;
	size_t count = 0;

	if (is_ip4 || !consists_of(text, LEASE_SEARCH_HEX ":-. ") ||
		strlen(text) >= sizeof search.mac_digits)
		return search;
	for (const char *at = text; *at != '\0'; at++)
		if (isxdigit((unsigned char)*at))
			search.mac_digits[count++] = (char)tolower((unsigned char)*at);
	if (count < LEASE_SEARCH_MAC_DIGITS)
		search.mac_digits[0] = '\0';
	return search;
}

bool lease_search_matches(const struct lease_search *search, const Pxe__Lease *lease)
{
	const ipaddr ip = msg_ip_get(lease->ip);
	char mac[TEXT_HWADDR_BYTES];

	if (strcasestr(lease->host, search->text) != NULL ||
		strcasestr(lease->hostname, search->text) != NULL)
		return true;
	if ((ip_is6(ip) ? search->may_be_ip6 : search->may_be_ip4) &&
		strcasestr(TEXT_IP(ip), search->text) != NULL)
		return true;
	return search->mac_digits[0] != '\0' && lease->mac.len > 0 &&
	       2 * lease->mac.len < sizeof mac &&
	       strstr(text_hex_format(lease->mac.data, lease->mac.len, mac, sizeof mac),
		       search->mac_digits) != NULL;
}
