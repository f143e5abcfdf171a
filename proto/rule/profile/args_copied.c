#include "proto/rule/profile/args_copied.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define LETTERS    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_CHARS LETTERS "0123456789_"

bool args_copied_are_for_loader(const Pxe__Profile *profile)
{
	static const char *const signs[] = {".c32", ".lkrn", "ipxe.", "wimboot"};

	return text_contains_any(basename(profile->kernel), signs, ARRAY_COUNT(signs)) ||
	       profile->chain == PXE__CHAIN__CHAIN_WIMBOOT;
}

size_t args_copied_word_bytes(const char *args)
{
	bool is_in_quotes = false;
	size_t bytes = 0;

	for (; args[bytes] != '\0' && (is_in_quotes || args[bytes] != ' '); bytes++)
		is_in_quotes = is_in_quotes != (args[bytes] == '"');
	return bytes;
}

/* An argument with spaces is usually a shell command. */
bool args_copied_is_expanded_later(const char *word)
{
	return text_after(word, "talos.config=") != NULL || strchr(word, ' ') != NULL;
}

/* "initrd=0xADDRESS,SIZE" names memory instead of a file. */
const char *args_copied_initrds(const char *word)
{
	return text_after(word, "initrd=0x") == NULL ? text_after(word, "initrd=") : NULL;
}

/* PXELINUX downloads the listed files, so a list that selects a server or an image's version, has an
 * absolute path or adds files may be intended. A profile's own PXELINUX finds relative paths too. */
bool args_copied_replaces_initrds(const Pxe__Profile *profile, const char *list)
{
	size_t count = 1;

	for (size_t i = 0; i < profile->n_loaders; i++)
		if (strcasestr(basename(profile->loaders[i]->path), "pxelinux") != NULL)
			return false;
	if (profile->chain != PXE__CHAIN__CHAIN_PXELINUX)
		return profile->n_initrd > 0;
	for (const char *at = list; *at != '\0'; at++)
		count += *at == ',';
	return count <= profile->n_initrd && list[0] != '/' && strpbrk(list, ":@") == NULL;
}

struct args_variable args_copied_variable(const char *text)
{
	struct args_variable variable = {0};

	if (text[0] != '$')
		return variable;
	variable.has_braces = text[1] == '{';
	const char *name = text + (variable.has_braces ? 2 : 1);
	const char *end = name + strspn(name, variable.has_braces ? NAME_CHARS "-./:" : NAME_CHARS);

	if (end == name || (variable.has_braces ? *end != '}' : strchr(LETTERS, *name) == NULL))
		return variable;
	if (variable.has_braces &&
		(text_after(name, "net0/") != NULL || text_after(name, "netX/") != NULL))
		name += strlen("netX/");
	snprintf(variable.name, sizeof variable.name, "%.*s", (int)(end - name), name);
	variable.bytes = (size_t)(end - text) + variable.has_braces;
	return variable;
}

/* Returns "" if the variable stays as it is. */
static const char *find_value(const struct args_boot *boot, const struct args_variable *variable)
{
	const struct {
		const char *name, *value;
		bool is_ipxe;
	} values[] = {
		{"mac", boot->mac, true}, {"mac:hex", boot->mac, true},
		{"mac:hexhyp", boot->mac_dash, true}, {"ip", boot->ip, true},
		{"net_default_mac", boot->mac, false},                              /* GRUB */
		{"net_default_ip", boot->ip, false}, {"ethaddr", boot->mac, false}, /* U-Boot */
	};

	for (size_t i = 0; variable->bytes > 0 && i < ARRAY_COUNT(values); i++)
		if (strcmp(variable->name, values[i].name) == 0 &&
			(!values[i].is_ipxe || (variable->has_braces && !boot->is_ipxe)))
			return values[i].value;
	return "";
}

/* GRUB needs quotes or a backslash for the semicolon in cloud-init's "ds=nocloud;s=URL". */
static void put_word(const struct args_boot *boot, const char *word, struct strbuf *out)
{
	const bool is_datasource = text_after(word + strspn(word, "\"'"), "ds=") != NULL;

	if (args_copied_is_expanded_later(word)) {
		strbuf_add(out, word);
		return;
	}
	while (*word != '\0') {
		const struct args_variable variable = args_copied_variable(word);
		const char *value = find_value(boot, &variable);

		if (value[0] != '\0')
			strbuf_add(out, value);
		else if (!is_datasource || strchr("\"'\\", *word) == NULL)
			strbuf_add_char(out, *word);
		word += value[0] != '\0' ? variable.bytes : 1;
	}
}

/* Linux's EFI stub stops if the loader has no file of a name that initrd= gives. */
static bool is_dropped(const struct args_boot *boot, const char *word)
{
	const char *list = args_copied_initrds(word);

	if (list == NULL)
		return strcmp(word, "\\") == 0;
	return boot->is_ipxe ? boot->profile->n_initrd > 0
			     : args_copied_replaces_initrds(boot->profile, list);
}

static bool requests_bootif(const char *word, const char *next)
{
	return (strcasecmp(word, "ipappend") == 0 || strcasecmp(word, "sysappend") == 0) &&
	       next[0] == '2' && args_copied_word_bytes(next) == 1;
}

char *args_copied_translate(const struct args_boot *boot, const char *args)
{
	struct strbuf out = {0};

	if (args_copied_are_for_loader(boot->profile))
		return mem_strdup(args);
	while (*args != '\0') {
		char *word = mem_strndup(args, args_copied_word_bytes(args));
		const char *end = args + strlen(word);

		args = end + strspn(end, " ");
		if (requests_bootif(word, args) && boot->mac_dash[0] != '\0') {
			strbuf_printf(&out, "BOOTIF=01-%s", boot->mac_dash);
			args++;
		} else if (!is_dropped(boot, word)) {
			put_word(boot, word, &out);
			strbuf_add_bytes(&out, end, (size_t)(args - end));
		}
		free(word);
	}
	return strbuf_take(&out);
}
