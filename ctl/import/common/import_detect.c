/* Detects which server a configuration file belongs to, in case it is given to the wrong command. */
#include "ctl/import/common/import.h"

#include <string.h>

#define LINES_LOOKED_AT 200u

/* Without blanks and comments of all three servers in front. */
static const char *skip_blank(const char *at)
{
	for (;;) {
		at += strspn(at, " \t\r\n");
		const char *end = strncmp(at, "/*", 2) == 0 ? strstr(at, "*/") : NULL;

		if (end != NULL)
			at = end + 2;
		else if (*at == '#' || strncmp(at, "//", 2) == 0)
			at += strcspn(at, "\n");
		else
			return at;
	}
}

/* NULL: nobody can tell. Kea's begins with '{'; statements of dhcpd end with one of ";{}"; dnsmasq's
 * lines are KEY or KEY=VALUE. */
static const char *server_of(const char *text)
{
	size_t dhcpd = 0, dnsmasq = 0;

	text = skip_blank(text);
	if (*text == '{')
		return "kea";
	for (size_t i = 0; i < LINES_LOOKED_AT && *text != '\0'; i++, text = skip_blank(text)) {
		size_t length = strcspn(text, "\n"), end = strcspn(text, "#\n");
		size_t key = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-");

		while (end > 0 && strchr(" \t\r", text[end - 1]) != NULL)
			end--;
		if (end > 0 && strchr(";{}", text[end - 1]) != NULL)
			dhcpd++;
		else if (key > 0 && (key == end || text[key + strspn(text + key, " \t")] == '='))
			dnsmasq++;
		text += length;
	}
	return dhcpd > 2 * dnsmasq ? "dhcpd" : dnsmasq > 2 * dhcpd ? "dnsmasq" : NULL;
}

bool import_is_of(struct import *im, const char *path, const char *text, const char *server)
{
	const char *found = server_of(text);

	if (found == NULL || strcmp(found, server) == 0)
		return true;
	import_remark(im, IMPORT_LEFT_OUT, (struct import_at){import_text(im, "%s", path), 0}, NULL,
		"this is a %s configuration; use pxectl import %s %s", found, found, path);
	return false;
}
