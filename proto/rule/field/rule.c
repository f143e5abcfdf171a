#include "proto/rule/field/rule.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool rule_refuse(struct rule *rule, const char *format, ...)
{
	char text[RULE_TEXT_BYTES];
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	rule->on_flaw(rule, text);
	rule->flaws++;
	return false;
}

struct rule *rule_at(struct rule *rule, const char *field, size_t index)
{
	assert(rule->on_flaw != NULL);
	rule->field = field;
	rule->index = index;
	return rule;
}

static bool rule_is_alnum(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

static bool rule_is_name_char(char c)
{
	return rule_is_alnum(c) || c == '-' || c == '_' || c == '.';
}

bool rule_is_name(const char *name)
{
	size_t bytes = strlen(name);
	if (bytes == 0 || bytes > RULE_NAME_MAX || !rule_is_alnum(name[0]))
		return false;
	for (size_t i = 0; i < bytes; i++)
		if (!rule_is_name_char(name[i]))
			return false;
	return true;
}

static bool refuse_character(
	struct rule *rule, const char *what, const char *text, size_t offset, const char *allowed)
{
	const char *at = text + offset;
	const size_t bytes = text_utf8_bytes(at);
	const char *noun = *at == ' '                   ? "a space"
			   : *at == '\t'                ? "a tab"
			   : *at == '\n' || *at == '\r' ? "a line break"
			   : bytes == 0                 ? "a byte that is not UTF-8"
			   : text_is_control(at)        ? "a control character"
			   : bytes > 1                  ? "a character that is not ASCII"
							: NULL;

	if (noun == NULL)
		return rule_refuse(rule, "%s has the character '%c': use %s", what, *at, allowed);
	return rule_refuse(
		rule, "%s has %s at position %zu: use %s", what, noun, offset + 1, allowed);
}

bool rule_name(struct rule *rule, const char *what, const char *name)
{
	size_t bytes = strlen(name);
	if (bytes == 0)
		return rule_refuse(rule, "%s is missing", what);
	if (bytes > RULE_NAME_MAX)
		return rule_refuse(
			rule, "%s has %zu bytes: use at most %d", what, bytes, RULE_NAME_MAX);
	for (size_t i = 0; i < bytes; i++)
		if (!rule_is_name_char(name[i]))
			return refuse_character(
				rule, what, name, i, "letters, digits, '-', '_' and '.'");
	if (!rule_is_alnum(name[0]))
		return rule_refuse(
			rule, "%s begins with '%c': begin with a letter or a digit", what, name[0]);
	return true;
}

bool rule_text(struct rule *rule, const char *what, const char *text, size_t max, bool multiline)
{
	size_t bytes = strlen(text);
	if (bytes > max)
		return rule_refuse(rule, "%s has %zu bytes: use at most %zu", what, bytes, max);
	const unsigned char *at = (const unsigned char *)text;
	while (*at != 0) {
		size_t step = text_utf8_bytes((const char *)at);
		bool is_blank = multiline && (*at == '\n' || *at == '\r' || *at == '\t');
		if (step == 0 || (text_is_control((const char *)at) && !is_blank))
			return refuse_character(rule, what, text,
				(size_t)(at - (const unsigned char *)text),
				"UTF-8 text without control characters");
		at += step;
	}
	return true;
}

static bool rule_path_part(const char *part, size_t bytes)
{
	if (bytes == 0 || (bytes == 1 && part[0] == '.'))
		return false;
	return !(bytes == 2 && part[0] == '.' && part[1] == '.');
}

bool rule_path(struct rule *rule, const char *what, const char *path)
{
	if (path[0] == '\0')
		return rule_refuse(rule, "%s is missing", what);
	if (!rule_text(rule, what, path, 255, false))
		return false;
	if (strchr(path, '\\') != NULL)
		return rule_refuse(rule, "%s has a backslash: use '/'", what);
	const char *part = path;
	for (;;) {
		size_t bytes = strcspn(part, "/");
		if (!rule_path_part(part, bytes))
			return rule_refuse(rule,
				"%s '%.120s' is not relative to the image: no leading, double or "
				"trailing '/', no '.' or '..'",
				what, path);
		if (part[bytes] == '\0')
			return true;
		part += bytes + 1;
	}
}

static bool rule_unicast(struct rule *rule, const char *what, ipaddr ip)
{
	bool is_reserved = ip_is6(ip) ? ip >> 64 == 0 : ip >> 24 == 0 || ip >> 24 >= 224;
	if (is_reserved || ip_is_loopback(ip) || ip_is_multicast(ip))
		return rule_refuse(rule, "%s %s is not a valid unicast address", what, TEXT_IP(ip));
	if (ip_is6(ip) && ip_is_link_local(ip))
		return rule_refuse(rule,
			"%s %s is link-local: use a global or unique local address", what,
			TEXT_IP(ip));
	return true;
}

bool rule_ip4(struct rule *rule, const char *what, ProtobufCBinaryData bytes)
{
	if (ip_is6(msg_ip_get(bytes)))
		return rule_refuse(rule, "%s %s is an IPv6 address: give an IPv4 address", what,
			TEXT_IP(msg_ip_get(bytes)));
	if (bytes.len != 4)
		return rule_refuse(rule, "%s has %zu bytes: give an IPv4 address", what, bytes.len);
	return rule_unicast(rule, what, msg_ip_get(bytes));
}

bool rule_ip(struct rule *rule, const char *what, ProtobufCBinaryData bytes)
{
	ipaddr ip = msg_ip_get(bytes);
	if (bytes.len == IP_BYTES_MAX)
		return ip != 0 ? rule_unicast(rule, what, ip)
			       : rule_refuse(rule,
					 "%s is :: or an IPv4-mapped address: give a unicast address",
					 what);
	return rule_ip4(rule, what, bytes);
}

bool rule_ips(struct rule *rule, const char *what, const ProtobufCBinaryData *ips, size_t count,
	size_t max)
{
	if (count > max)
		return rule_refuse(rule, "%zu addresses as %s: use at most %zu", count, what, max);
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (!rule_ip(rule, what, ips[i]))
			return false;
	}
	return true;
}

bool rule_seconds(struct rule *rule, const char *what, uint32_t value, uint32_t min, uint32_t max)
{
	if (value == 0 || (value >= min && value <= max))
		return true;
	return rule_refuse(rule, "%s is %u s: use %u to %u s", what, value, min, max);
}

bool rule_is_builtin_profile(const char *name)
{
	static const char *const names[] = {"local", "none", "menu", "wait"};
	return ARRAY_HAS_TEXT(names, ARRAY_COUNT(names), name);
}

bool rule_is_builtin_group(const char *name)
{
	return strcmp(name, "known") == 0 || strcmp(name, "unknown") == 0;
}

bool rule_image_ref(struct rule *rule, const char *what, const char *image)
{
	char name[RULE_NAME_MAX + 2];
	const char *at = strchr(image, '@');
	size_t bytes = at == NULL ? strlen(image) : (size_t)(at - image);
	if (bytes > RULE_NAME_MAX)
		bytes = RULE_NAME_MAX + 1;
	memcpy(name, image, bytes);
	name[bytes] = '\0';
	if (!rule_name(rule, what, name))
		return false;
	if (at == NULL || strcmp(at + 1, "prev") == 0)
		return true;
	const char *version = at + 1 + (strncmp(at + 1, "sha256:", 7) == 0 ? 7 : 0);
	size_t digits = strspn(version, "0123456789abcdef");
	if (digits >= 12 && digits <= 64 && version[digits] == '\0')
		return true;
	return rule_refuse(
		rule, "image %s@...: give 12 to 64 hexadecimal digits after '@', or prev", name);
}
