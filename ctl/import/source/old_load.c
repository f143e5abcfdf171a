#include "ctl/import/source/old_load.h"

#include "ctl/import/common/import_boot.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/dhcp/dhcp4_sub.h"

#include <string.h>

/* ---- one reply */

bool old_is_same_text(const char *one, const char *other)
{
	return one == NULL || other == NULL ? one == other : strcmp(one, other) == 0;
}

/* The bytes of an option end with a NUL, as all copies do. */
const char *old_load_text(const struct old_value *value)
{
	const char *text = value == NULL              ? NULL
			   : value->key == OLD_OPTION ? (const char *)value->data
						      : value->text;

	return text == NULL || text[0] == '\0' ? NULL : text;
}

bool old_load_is_replaced(const struct old *old, const char *server)
{
	for (const struct old_names *at = old->replaced; at != NULL; at = at->next)
		if (strcmp(at->name, server) == 0)
			return true;
	return strcmp(server, "0.0.0.0") == 0;
}

/* Returns the replaced server if the list has it, and otherwise the last one. */
static const char *server_of_list(const struct old *old, const struct old_value *value)
{
	const char *server = NULL;
	uint8_t ip[4];

	for (size_t at = 0; at + sizeof ip <= value->size; at += sizeof ip) {
		memcpy(ip, value->data + at, sizeof ip);
		server = import_text(
			old->im, "%s", TEXT_IP4(msg_ip4_get((ProtobufCBinaryData){sizeof ip, ip})));
		if (old_load_is_replaced(old, server))
			break;
	}
	return server;
}

const char *old_load_server_of(const struct old *old, const struct old_value *value)
{
	unsigned code = old_code_of(value);
	const char *text = old_load_text(value);

	if (code == OLD_TFTP_SERVERS)
		return server_of_list(old, value);
	if (text == NULL || !(old_decides_boot(value) || code == OLD_PXELINUX_CONFIG ||
				    code == OLD_PXELINUX_PREFIX))
		return NULL;
	const char *scheme_end = strstr(text, "://");
	if (scheme_end != NULL)
		return import_copy(old->im, scheme_end + 3, strcspn(scheme_end + 3, ":/"));
	return value->key == OLD_BOOT_SERVER || code == 66 ? text : NULL;
}

/* A web server stays where it is when the cluster becomes the next server. */
static const char *pin_web_server(const struct old *old, const struct old_load *load)
{
	const char *host = load->file != NULL ? strstr(load->file, "://" OLD_NEXT_SERVER) : NULL;

	if (host == NULL || load->server == NULL || import_boot_is_tftp(load->file))
		return load->file;
	return import_text(old->im, "%.*s://%s%s", (int)(host - load->file), load->file,
		load->server, host + strlen("://" OLD_NEXT_SERVER));
}

/* Other clients than PXE get options 66 and 67 from the site file's options, as they are. */
void old_load_of(const struct old *old, const struct old_answer *answer, uint16_t arch,
	struct old_load *ret_load)
{
	const struct old_value *file = answer->said[OLD_BOOT_FILE];
	const struct old_value *server = answer->said[OLD_BOOT_SERVER];
	const struct old_value *menu = old_kind_is_pxe(arch) ? answer->said[OLD_PROFILE] : NULL;

	if (old_load_text(file) == NULL && old_kind_is_pxe(arch)) {
		file = old_option_of(answer, 67);
		if (file != NULL && old_load_text(server) == NULL)
			server = old_option_of(answer, 66);
	}
	if (menu != NULL) {
		*ret_load = (struct old_load){.menu = menu->text, .value = menu};
		return;
	}
	*ret_load = (struct old_load){.file = old_load_text(file),
		.server = old_load_text(server),
		.name = old_load_text(answer->said[OLD_BOOT_NAME]),
		.value = old_load_text(file) != NULL ? file : NULL,
		.server_value = old_load_text(server) != NULL ? server : NULL};
	ret_load->file = pin_web_server(old, ret_load);
	if (ret_load->server != NULL && old_load_is_replaced(old, ret_load->server))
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
	const char *text = old_load_text(value);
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

/* The cluster has an iPXE for BIOS and x64. Another architecture needs its own, unless that is no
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

static void replace_ipxe(const struct old *old, struct old_loads *loads)
{
	for (size_t i = 0; i < old->arch_count; i++) {
		struct old_stages *stages = &loads->of[i];
		const struct old_stages *base =
			&loads->of[old_kind_index(old, old_kind_base(old->arch[i]))];
		/* After HTTP Boot, iPXE asks as the base architecture. */
		const struct old_stages both = {.first = stages->first, .ipxe = base->ipxe};

		stages->chains = chains(&both, old->arch[i]) && (base == stages || base->chains);
		if (stages->chains)
			stages->ipxe = both.ipxe;
	}
	for (size_t i = 0; i < old->arch_count; i++) {
		struct old_load *load = &loads->of[i].first;

		for (size_t k = 0; k < old->arch_count && !old_kind_is_pxe(old->arch[i]); k++)
			if (loads->of[k].chains && load->server == NULL &&
				old_is_same_text(loads->of[k].first.file, load->file))
				*load = (struct old_load){.name = load->name};
	}
}

bool old_loads_of(const struct old *old, const struct old_client *client, struct old_loads *ret)
{
	bool applies = false;

	memset(ret->of, 0, old->arch_count * sizeof ret->of[0]);
	for (size_t i = 0; i < old->arch_count; i++) {
		struct old_stages *stages = &ret->of[i];
		uint16_t arch = old->arch[i];

		stages->applies = ask(old, client, arch, false, &stages->first);
		if (stages->applies && old_kind_has_ipxe(arch))
			(void)ask(old, client, arch, true, &stages->ipxe);
		applies |= stages->applies;
	}
	if (old->replaces_ipxe)
		replace_ipxe(old, ret);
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

static bool has_file(const struct old *old, bool (*suits)(const char *file))
{
	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;)
		if ((at->key == OLD_BOOT_FILE ||
			    (at->key == OLD_OPTION && at->option.code == 67)) &&
			old_load_text(at) != NULL && suits(old_load_text(at)))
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
		if (old_is_same_text(old_load_server_of(old, at), server))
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
	if (!old->is_server_known && !old->has_no_tftp && has_file(old, is_movable))
		guess_server(old);
}

/* ---- whose iPXE clients get */

struct ipxe_survey {
	const struct old *old;
	bool has_chain;
};

/* The cluster also stands in for a next server that has only a name. */
static bool needs_image(const struct old_load *load)
{
	uint32_t ip;

	return load->file != NULL &&
	       (!import_boot_is_url(load->file) ||
		       strstr(load->file, "tftp://" OLD_NEXT_SERVER) == load->file) &&
	       (load->server == NULL || text_ip4_parse(load->server, &ip) != 0);
}

static bool boots_without_image(void *ctx, const struct old_client *client)
{
	struct ipxe_survey *survey = ctx;
	struct old_loads loads;

	old_loads_of(survey->old, client, &loads);
	for (size_t i = 0; i < survey->old->arch_count; i++) {
		const struct old_stages *stages = &loads.of[i];

		survey->has_chain = survey->has_chain || stages->chains;
		if ((!stages->chains && needs_image(&stages->first)) || needs_image(&stages->ipxe))
			return false;
	}
	return true;
}

void old_load_choose_ipxe(struct old *old)
{
	struct ipxe_survey survey = {.old = old};

	if (import_boot_has_directory(old->im, old->tftp_root) || import_boot_has_image(old->im) ||
		!has_file(old, import_boot_is_ipxe))
		return;
	const struct old_traits traits = old_traits_of_all(old);

	old->replaces_ipxe = true; /* for the survey */
	old->replaces_ipxe =
		old_client_each(old, &traits, boots_without_image, &survey) && survey.has_chain;
}
