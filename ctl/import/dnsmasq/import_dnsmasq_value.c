/* The names and values of dnsmasq's options. dnsmasq knows the types of few options; the value of any
 * other becomes bytes by what it looks like, whatever the option's standard says. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include "proto/base/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static enum import_type type_of(unsigned code)
{
	static const uint8_t addresses[] = {1, 3, 6, 7, 9, 16, 21, 28, 32, 33, 41, 42, 44, 45, 48,
		49, 65, 68, 69, 70, 71, 74, 150};
	static const uint8_t texts[] = {12, 15, 17, 18, 40, 64, 66, 67, 100, 101};
	static const uint8_t bytes[] = {19, 20, 23, 27, 31, 34, 36, 37, 46};
	static const uint8_t shorts[] = {13, 22, 26, 93}, longs[] = {2, 35, 38, 108};

	return memchr(addresses, (int)code, sizeof addresses) != NULL ? IMPORT_IP
	       : memchr(texts, (int)code, sizeof texts) != NULL       ? IMPORT_STRING
	       : memchr(bytes, (int)code, sizeof bytes) != NULL       ? IMPORT_U8
	       : memchr(shorts, (int)code, sizeof shorts) != NULL     ? IMPORT_U16
	       : memchr(longs, (int)code, sizeof longs) != NULL       ? IMPORT_U32
	       : code == 119                                          ? IMPORT_DOMAINS
	       : code == 120                                          ? IMPORT_SIP
								      : IMPORT_GUESS;
}

bool dnsmasq_is_option6(const char *word)
{
	return strncmp(word, "option6:", 8) == 0;
}

unsigned dnsmasq_option(struct dnsmasq *dn, const struct dnsmasq_line *line, const char *word,
	enum import_type *ret_type)
{
	uint64_t code = 0;

	if (dnsmasq_is_option6(word)) {
		if (text_u64_parse(word + 8, UINT16_MAX, &code) != 0)
			code = import_option6_code(word + 8, ret_type);
	} else if (strncmp(word, "option:", 7) == 0) {
		code = import_option_code(word + 7, ret_type);
	} else if (text_u64_parse(word, 254, &code) != 0) {
		code = 0;
	}
	if (code == 0)
		dnsmasq_left_out(dn, line, "%s: unknown option '%s'", line->key, word);
	*ret_type = type_of((unsigned)code);
	return (unsigned)code;
}

enum import_type dnsmasq_value_type(
	const struct dnsmasq_line *line, size_t first, enum import_type type)
{
	size_t ips = 0, nets = 0, count = line->count - first;
	unsigned prefix;
	uint32_t ip;

	if (type == IMPORT_SIP && count == 1 && strchr(line->words[first], ':') != NULL)
		return IMPORT_GUESS;
	if (type >= IMPORT_IP && type != IMPORT_GUESS)
		return type;
	if (line->quoted > first)
		return IMPORT_STRING;
	for (size_t i = first; i < line->count; i++) {
		ips += text_ip4_parse(line->words[i], &ip) == 0;
		nets += text_cidr4_parse(line->words[i], &ip, &prefix) == 0;
	}
	if (ips == count)
		return IMPORT_IP;
	if (count > 1)
		return 2 * nets == count && 2 * ips == count ? IMPORT_ROUTES : IMPORT_STRING;
	/* "30i" says how long the number is. */
	const char *word = line->words[first], *digits = word + (word[0] == '-' ? 1 : 0);
	if (digits[0] == '\0' || digits[strspn(digits, "0123456789")] != '\0')
		return IMPORT_GUESS;
	return type == IMPORT_GUESS && digits != word ? IMPORT_U32 : type;
}

static bool consists_of(const char *text, size_t length, const char *characters)
{
	return strspn(text, characters) >= length && strpbrk(text, "0123456789:") != NULL;
}

/* dnsmasq decides by the characters of a value whether it is a number, bytes or addresses, and then reads
 * as much as it can: "2024-01" is the number 2024. Returns true if it does not take this for a text. */
static bool looks_binary(const char *text)
{
	const size_t length = strlen(text);

	return length > 0 &&
	       (consists_of(
			text, length - (strchr("bsi", text[length - 1]) != NULL), "0123456789-") ||
		       (text[0] != '/' && consists_of(text, length, "0123456789./, ")) ||
		       (strchr(text, ':') != NULL &&
			       consists_of(text, length, "0123456789abcdefABCDEF:")));
}

bool dnsmasq_value(struct dnsmasq *dn, const struct dnsmasq_line *line, size_t first,
	enum import_type type, struct import_bytes *bytes)
{
	if (first >= line->count)
		return true;
	const char *why = "the value is too long", *text = line->tails[first];
	const enum import_type found = dnsmasq_value_type(line, first, type);
	const bool is_text = (found == IMPORT_STRING || found == IMPORT_GUESS) &&
			     (type == IMPORT_STRING || line->quoted > first || !looks_binary(text));

	if (is_text ? import_put_bytes(bytes, text, strlen(text))
		: found == IMPORT_STRING
			? import_encode(dn->im, IMPORT_GUESS, &text, 1, bytes, &why) == 0
			: import_encode(dn->im, found, line->words + first, line->count - first,
				  bytes, &why) == 0)
		return true;
	dnsmasq_left_out(dn, line, "%s: %s", line->key, why);
	return false;
}

/* dnsmasq replaces these by its global, unique local and link-local address. */
static bool is_own_ip6(ipaddr ip)
{
	return ip == IP6_ANY || ip == IP6(0xfd00000000000000, 0) ||
	       ip == IP6(0xfe80000000000000, 0);
}

/* Did dnsmasq send other bytes than the option's standard has, because it does not know its type? */
static bool was_guessed(unsigned code, enum import_type type)
{
	static const uint8_t known[] = {21, 24, 29, 30, 32};

	return (type == IMPORT_DOMAINS || type == IMPORT_U32) &&
	       (code > UINT8_MAX || memchr(known, (int)code, sizeof known) == NULL);
}

bool dnsmasq_value6(struct dnsmasq *dn, const struct dnsmasq_line *line, size_t first,
	const struct import_option *option, struct import_bytes *bytes)
{
	enum import_type type =
		option->space == IMPORT_DHCP6 ? import_option6_type(option->code) : IMPORT_GUESS;
	const char *why = "";

	if (first >= line->count)
		return true;
	if (was_guessed(option->code, type))
		old_look(dn->old, dn->old->global, line->at,
			"dnsmasq does not know the format of DHCPv6 option %u, and may have sent other "
			"bytes; here it has its standard format",
			option->code);
	if (type == IMPORT_GUESS && line->words[first][0] == '[')
		type = IMPORT_IP6;
	if (type != IMPORT_IP6 && type != IMPORT_NTP6)
		return dnsmasq_value(dn, line, first, type, bytes);
	for (size_t i = first; i < line->count; i++) {
		ipaddr ip = import_ip6(dn->im, line->words[i]);
		const char *word =
			ip != 0 ? import_text(dn->im, "%s", TEXT_IP(ip)) : line->words[i];

		if (is_own_ip6(ip)) {
			old_look(dn->old, dn->old->global, line->at,
				"%s in DHCPv6 option %u was dnsmasq's own address; set the intended address",
				line->words[i], option->code);
		} else if (import_encode(dn->im, type, &word, 1, bytes, &why) != 0) {
			dnsmasq_left_out(dn, line, "%s: %s", line->key, why);
			return false;
		}
	}
	return bytes->size > 0;
}

bool dnsmasq_time(const char *word, uint32_t least_s, uint32_t *ret_seconds)
{
	static const char units[] = "smhdw";
	static const uint64_t factors[] = {1, 60, 3600, 86400, 604800};
	size_t digits = strspn(word, "0123456789");
	const char *unit =
		word[digits] == '\0' ? units : strchr(units, tolower((unsigned char)word[digits]));

	if (strcmp(word, "infinite") == 0) {
		*ret_seconds = UINT32_MAX;
		return true;
	}
	if (digits == 0 || digits > 10 || unit == NULL ||
		(word[digits] != '\0' && word[digits + 1] != '\0'))
		return false;
	uint64_t seconds = strtoull(word, NULL, 10) * factors[unit - units];
	*ret_seconds = seconds > UINT32_MAX ? UINT32_MAX
		       : seconds < least_s  ? least_s
					    : (uint32_t)seconds;
	return true;
}
