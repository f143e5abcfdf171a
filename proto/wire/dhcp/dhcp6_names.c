/* The codes are those of the IANA registry "DHCPv6 Option Codes". */
#include "proto/wire/dhcp/dhcp6_names.h"

#include <string.h>
#include <strings.h>

#include "proto/base/array.h"

static const struct dhcp4_option_info options[] = {
	{16, DHCP4_FORMAT_BYTES, "v6.vendor-class"},
	{17, DHCP4_FORMAT_BYTES, "v6.vendor-info"},
	{21, DHCP4_FORMAT_DOMAIN_LIST, "v6.sip-domains"},
	{22, DHCP4_FORMAT_IP6_LIST, "v6.sip-servers"},
	{23, DHCP4_FORMAT_IP6_LIST, "v6.dns-servers"},
	{24, DHCP4_FORMAT_DOMAIN_LIST, "v6.domain-search"},
	{27, DHCP4_FORMAT_IP6_LIST, "v6.nis-servers"},
	{28, DHCP4_FORMAT_IP6_LIST, "v6.nisplus-servers"},
	{29, DHCP4_FORMAT_DOMAIN, "v6.nis-domain"},
	{30, DHCP4_FORMAT_DOMAIN, "v6.nisplus-domain"},
	{31, DHCP4_FORMAT_IP6_LIST, "v6.sntp-servers"},
	{32, DHCP4_FORMAT_SECONDS, "v6.information-refresh-time"},
	{33, DHCP4_FORMAT_DOMAIN_LIST, "v6.bcmcs-domains"},
	{34, DHCP4_FORMAT_IP6_LIST, "v6.bcmcs-servers"},
	{40, DHCP4_FORMAT_IP6_LIST, "v6.pana-agents"},
	{41, DHCP4_FORMAT_TEXT, "v6.posix-timezone"},
	{42, DHCP4_FORMAT_TEXT, "v6.tzdb-timezone"},
	{51, DHCP4_FORMAT_DOMAIN, "v6.lost-server"},
	{52, DHCP4_FORMAT_IP6_LIST, "v6.capwap-ac"},
	{56, DHCP4_FORMAT_NTP6, "v6.ntp-server"},
	{57, DHCP4_FORMAT_DOMAIN, "v6.access-domain"},
	{59, DHCP4_FORMAT_TEXT, "v6.bootfile-url"},
	{60, DHCP4_FORMAT_ITEMS6, "v6.bootfile-param"},
	{64, DHCP4_FORMAT_DOMAIN, "v6.aftr-name"},
	{82, DHCP4_FORMAT_SECONDS, "v6.sol-max-rt"},
	{83, DHCP4_FORMAT_SECONDS, "v6.inf-max-rt"},
	{88, DHCP4_FORMAT_IP6_LIST, "v6.dhcp4o6-servers"},
	{103, DHCP4_FORMAT_TEXT, "v6.captive-portal"},
	{136, DHCP4_FORMAT_ITEMS6, "v6.sztp-redirect"},
};

static const struct {
	uint16_t code;
	const char *name;
} synonyms[] = {
	{17, "v6.vendor"},
	{17, "v6.vendor-opts"},
	{21, "v6.sip-server-domain"},
	{21, "v6.sip-server-dns"},
	{21, "v6.sip-servers-names"},
	{22, "v6.sip-server"},
	{22, "v6.sip-server-addr"},
	{22, "v6.sip-servers-addresses"},
	{23, "v6.dns-server"},
	{23, "v6.name-servers"},
	{27, "v6.nis-server"},
	{28, "v6.nis+-server"},
	{28, "v6.nisp-servers"},
	{29, "v6.nis-domain-name"},
	{30, "v6.nis+-domain"},
	{30, "v6.nisp-domain-name"},
	{31, "v6.sntp-server"},
	{32, "v6.info-refresh-time"},
	{33, "v6.bcmcs-server-dns"},
	{33, "v6.bcms-server-d"},
	{34, "v6.bcmcs-server-addr"},
	{34, "v6.bcms-server-a"},
	{40, "v6.pana-agent"},
	{41, "v6.new-posix-timezone"},
	{42, "v6.new-tzdb-timezone"},
	{51, "v6.v6-lost"},
	{52, "v6.capwap-ac-v6"},
	{57, "v6.v6-access-domain"},
	{82, "v6.solmax-rt"},
	{88, "v6.dhcp4o6-server-addr"},
	{88, "v6.dhcp4-o-dhcp6-server"},
	{103, "v6.v6-captive-portal"},
	{136, "v6.v6-sztp-redirect"},
};

const struct dhcp4_option_info *dhcp6_option_info(uint16_t code)
{
	for (size_t i = 0; i < ARRAY_COUNT(options); i++)
		if (options[i].code == code)
			return &options[i];
	return NULL;
}

const struct dhcp4_option_info *dhcp6_option_info_by_name(const char *name)
{
	size_t prefix = strlen(DHCP6_NAME_PREFIX);

	for (size_t i = 0; i < ARRAY_COUNT(options); i++)
		if (strcasecmp(options[i].name + prefix, name) == 0)
			return &options[i];
	for (size_t i = 0; i < ARRAY_COUNT(synonyms); i++)
		if (strcasecmp(synonyms[i].name + prefix, name) == 0)
			return dhcp6_option_info(synonyms[i].code);
	return NULL;
}

const struct dhcp4_option_info *dhcp6_option_at(size_t index)
{
	return index < ARRAY_COUNT(options) ? &options[index] : NULL;
}

const char *dhcp6_option_synonym_at(uint16_t code, size_t index)
{
	for (size_t i = 0; i < ARRAY_COUNT(synonyms); i++)
		if (synonyms[i].code == code && index-- == 0)
			return synonyms[i].name;
	return NULL;
}

bool dhcp6_option_is_reserved(uint16_t code)
{
	static const uint8_t reserved[] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 11, 12, 13, 14, 15, 18, 19,
		20, 25, 26, 32, 37, 38, 39, 43, 61, 62, 79, 135};

	return code <= UINT8_MAX && memchr(reserved, code, sizeof reserved) != NULL;
}
