#include "ctl/import/source/old_load.h"

#include "ctl/import/common/import_boot.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/dhcp/dhcp4_sub.h"

#include <string.h>

/* ---- one reply */

bool old_is_same_text(const char *one, const char *other)
{
	return one == NULL || other == NULL ? one == other : strcmp(one, other) == 0;
}

/* The bytes of an option end with a NUL, as all copies do. */
static const char *text_of(const struct old_value *value)
{
	const char *text = value == NULL              ? NULL
			   : value->key == OLD_OPTION ? (const char *)value->data
						      : value->text;

	return text == NULL || text[0] == '\0' ? NULL : text;
}

static bool is_replaced(const struct old *old, const char *server)
{
	for (const struct old_names *at = old->replaced; at != NULL; at = at->next)
		if (strcmp(at->name, server) == 0)
			return true;
	return strcmp(server, "0.0.0.0") == 0;
}

/* Other clients than PXE get options 66 and 67 from the site file's options, as they are. */
void old_load_of(const struct old *old, const struct old_answer *answer, uint16_t arch,
	struct old_load *ret_load)
{
	const struct old_value *file = answer->said[OLD_BOOT_FILE];
	const struct old_value *server = answer->said[OLD_BOOT_SERVER];
	const struct old_value *menu = old_kind_is_pxe(arch) ? answer->said[OLD_PROFILE] : NULL;

	if (text_of(file) == NULL && old_kind_is_pxe(arch)) {
		file = old_option_of(answer, 67);
		if (file != NULL && text_of(server) == NULL)
			server = old_option_of(answer, 66);
	}
	if (menu != NULL) {
		*ret_load = (struct old_load){.menu = menu->text, .value = menu};
		return;
	}
	*ret_load = (struct old_load){.file = text_of(file),
		.server = text_of(server),
		.name = text_of(answer->said[OLD_BOOT_NAME]),
		.value = text_of(file) != NULL ? file : NULL,
		.server_value = text_of(server) != NULL ? server : NULL};
	if (ret_load->server != NULL && is_replaced(old, ret_load->server))
		ret_load->server = NULL;
}

bool old_load_replaces(const struct old_value *value)
{
	static const uint8_t codes[] = {43, 60, 66, 67};

	return value->option.space == IMPORT_VENDOR ||
	       (value->option.space == IMPORT_DHCP &&
		       memchr(codes, (int)value->option.code, sizeof codes) != NULL);
}

/* Sub-options up to 6 control multicast TFTP and discovery, which the cluster decides by itself.
 * Others than those of a menu are for other devices, unless a condition selects PXE clients. */
static bool is_needed_part(const struct old_value *value, unsigned code)
{
	return code > DHCP4_PXE_DISCOVERY_CONTROL &&
	       (code <= DHCP4_PXE_MENU_PROMPT || value->when != NULL ||
		       value->scope->level == OLD_CLASS);
}

bool old_load_needs(const struct old_load *load, const struct old_value *value)
{
	const char *text = text_of(value);
	struct dhcp4_sub sub;
	const uint8_t *data;
	uint8_t code;
	size_t size;

	if (value->option.space == IMPORT_VENDOR)
		return is_needed_part(value, value->option.code);
	if (value->option.code == 67)
		return !old_is_same_text(text, load->file);
	if (value->option.code == 60)
		return text != NULL && strncmp(text, "PXEClient", 9) != 0 &&
		       strncmp(text, "HTTPClient", 10) != 0;
	if (value->option.code != 43)
		return false;
	dhcp4_sub_init(&sub, DHCP4_SUB_VENDOR, value->data, value->size);
	while (dhcp4_sub_next(&sub, &code, &data, &size))
		if (is_needed_part(value, code))
			return true;
	return sub.failed && is_needed_part(value, UINT8_MAX);
}

/* ---- all kinds */

static bool ask(const struct old *old, const struct old_client *client, uint16_t arch, bool is_ipxe,
	struct old_load *ret_load)
{
	struct old_asker asker;
	struct old_answer answer;

	if (!old_client_asker(old, client, arch, is_ipxe, &asker))
		return false;
	old_ask(old, &asker, &answer);
	old_load_of(old, &answer, arch, ret_load);
	return true;
}

/* The cluster has an iPXE for BIOS and x64. Another architecture keeps its own, unless that is no
 * EFI program, which it could not run. */
static bool chains(const struct old_stages *stages, uint16_t arch)
{
	const char *first = stages->first.file, *then = stages->ipxe.file;
	uint16_t base = old_kind_base(arch);

	if (first == NULL || then == NULL || stages->first.server != NULL ||
		import_boot_is_url(first) || !import_boot_is_ipxe(first) ||
		import_boot_is_ipxe(then))
		return false;
	return base == DHCP4_ARCH_BIOS || base == DHCP4_ARCH_UEFI_X64 ||
	       base == DHCP4_ARCH_UEFI_EBC || strcasestr(first, ".efi") == NULL;
}

static void drop_replaced_ipxe(
	const struct old *old, struct old_loads *loads, struct old_load *load)
{
	for (size_t i = 0; i < old->arch_count; i++)
		if (loads->of[i].chains && load->server == NULL &&
			old_is_same_text(loads->of[i].first.file, load->file))
			*load = (struct old_load){.name = load->name};
}

bool old_loads_of(const struct old *old, const struct old_client *client, struct old_loads *ret)
{
	bool applies = false;

	memset(ret->of, 0, old->arch_count * sizeof ret->of[0]);
	for (size_t i = 0; i < old->arch_count; i++) {
		struct old_stages *stages = &ret->of[i];
		uint16_t arch = old->arch[i], base = old_kind_base(arch);

		stages->applies = ask(old, client, arch, false, &stages->first);
		if (stages->applies && old_kind_has_ipxe(base))
			(void)ask(old, client, base, true, &stages->ipxe);
		stages->chains = chains(stages, arch) &&
				 (base == arch || ret->of[old_kind_index(old, base)].chains);
		if (base != arch && !stages->chains) /* that is the base architecture's matter */
			stages->ipxe = (struct old_load){.file = NULL};
		applies |= stages->applies;
	}
	for (size_t i = 0; i < old->arch_count; i++)
		if (!old_kind_is_pxe(old->arch[i]))
			drop_replaced_ipxe(old, ret, &ret->of[i].first);
	return applies;
}

static bool is_same_load(const struct old_load *one, const struct old_load *other)
{
	return old_is_same_text(one->file, other->file) &&
	       old_is_same_text(one->server, other->server) &&
	       old_is_same_text(one->name, other->name) && old_is_same_text(one->menu, other->menu);
}

bool old_stages_are_equal(const struct old_stages *one, const struct old_stages *other)
{
	if (one->chains && other->chains)
		return is_same_load(&one->ipxe, &other->ipxe) &&
		       old_is_same_text(one->first.name, other->first.name);
	return is_same_load(&one->first, &other->first) && is_same_load(&one->ipxe, &other->ipxe);
}

/* ---- the server that the cluster replaces */

void old_load_set_server(struct import *im, const char *addresses)
{
	import_remember(im, "old tftp server", "", import_text(im, "%s", addresses));
}

/* The boot programs of Windows Deployment Services work only with their own server. */
static bool is_movable(const char *file)
{
	return file != NULL && !import_boot_is_url(file) && strchr(file, '\\') == NULL &&
	       strcasestr(file, "wds") == NULL;
}

struct guess {
	struct old *old;
	bool wants_pxe, is_found;
};

static bool guess_from(void *ctx, const struct old_client *client)
{
	struct guess *guess = ctx;
	struct old *old = guess->old;
	struct old_load load;

	for (size_t i = 0; i < old->arch_count && !guess->is_found; i++) {
		if (old_kind_has_ipxe(old->arch[i]) != guess->wants_pxe ||
			!ask(old, client, old->arch[i], false, &load))
			continue;
		guess->is_found = load.menu != NULL || is_movable(load.file);
		if (guess->is_found && load.server != NULL)
			old_add_name(old, &old->replaced, load.server);
	}
	return !guess->is_found;
}

static bool has_movable_file(const struct old *old)
{
	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;)
		if ((at->key == OLD_BOOT_FILE ||
			    (at->key == OLD_OPTION && at->option.code == 67)) &&
			is_movable(text_of(at)))
			return true;
	return false;
}

static void guess_server(struct old *old)
{
	const struct old_traits traits = old_traits_of_all(old);
	struct guess guess = {.old = old, .wants_pxe = true};

	if (old_client_each(old, &traits, guess_from, &guess)) {
		guess.wants_pxe = false;
		old_client_each(old, &traits, guess_from, &guess);
	}
}

static bool is_named(const struct old *old, const char *server)
{
	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;)
		if (old_decides_boot(at) && old_is_same_text(text_of(at), server))
			return true;
	return false;
}

void old_load_find_server(struct old *old)
{
	const char *given = import_recall(old->im, "old tftp server", "");

	old->is_server_known = given != NULL || old->own != NULL;
	old->replaced = given == NULL ? old->own : NULL;
	for (const char *at = given; at != NULL && *at != '\0'; at += strspn(at, ",")) {
		const char *server = import_copy(old->im, at, strcspn(at, ","));

		at += strlen(server);
		old_add_name(old, &old->replaced, server);
		if (strcmp(server, "none") != 0 && !is_named(old, server))
			import_remark(old->im, IMPORT_TODO, (struct import_at){"--tftp-server", 0},
				NULL, "the configuration has no next-server %s; check the address",
				server);
	}
	if (!old->is_server_known && !old->has_no_tftp && has_movable_file(old))
		guess_server(old);
}
