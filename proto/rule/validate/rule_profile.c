/* Profiles: files of an image, scripts, templates. */
#include "proto/rule/field/rule.h"

#include "proto/base/array.h"
#include "proto/rule/field/field.h"
#include "proto/rule/profile/agent.h"
#include "proto/rule/profile/args.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/menu.h"
#include "proto/rule/profile/nbp.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "proto/wire/dhcp/dhcp4.h"

#include <stdio.h>
#include <string.h>

#define RULE_TEMPLATES_MAX   64
#define RULE_TEXTS_BYTES_MAX (256 * 1024) /* of all texts of a profile */
#define RULE_ARGS_MAX        4096         /* bytes */

struct rule_names {
	struct rule *rule;
	const char *what;
	bool is_seed; /* the text may use secrets */
	bool is_good;
};

static bool rule_is_printable_name(const char *name)
{
	size_t bytes = strlen(name);
	return bytes <= RULE_NAME_MAX &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-") ==
		       bytes;
}

static bool rule_template_name(
	void *ctx, const char *name, struct template_place place, bool section)
{
	struct rule_names *names = ctx;
	(void)section;
	if (template_name_is_known(name))
		return true;
	bool is_secret = template_name_secret(name) != NULL;
	if (is_secret && names->is_seed)
		return true;
	names->is_good = false;
	if (is_secret)
		return rule_refuse(names->rule,
			"%s, line %u: {{%s}} is allowed only in a template that the profile lists "
			"in its seed (--seed), because anyone can fetch other texts",
			names->what, place.line, name);
	rule_refuse(names->rule,
		"%s, line %u: there is no {{%s}}; write your own variables as {{vars.NAME}}",
		names->what, place.line, rule_is_printable_name(name) ? name : "...");
	return false;
}

static bool rule_template(struct rule *rule, const char *what, const char *text, bool is_seed)
{
	char error[160];
	struct template_place place;
	struct rule_names names = {.rule = rule, .what = what, .is_seed = is_seed, .is_good = true};
	int err = template_check(text, &place, error, sizeof(error));
	if (err != 0)
		return rule_refuse(rule, "%s, line %u: %s", what, place.line, error);
	template_each_name(text, rule_template_name, &names);
	return names.is_good;
}

bool rule_args(struct rule *rule, const char *args)
{
	static const char what[] = "kernel arguments";
	return rule_text(rule, what, args, RULE_ARGS_MAX, false) &&
	       rule_template(rule, what, args, false);
}

/* Text without its tags; each leaves a letter in its place. */
static void rule_without_tags(const char *text, char *ret_text, size_t text_bytes)
{
	size_t used = 0;
	while (*text != '\0' && used + 1 < text_bytes) {
		const char *end = strncmp(text, "{{", 2) == 0 ? strstr(text, "}}") : NULL;
		ret_text[used++] = end != NULL ? 'x' : *text;
		text = end != NULL ? end + 2 : text + 1;
	}
	ret_text[used] = '\0';
}

bool rule_profile_args(struct rule *rule, const Pxe__Profile *profile)
{
	char plain[RULE_ARGS_MAX + 1], error[RULE_TEXT_BYTES / 2];
	if (profile->kernel[0] == '\0' || strstr(profile->args, "{{=") != NULL)
		return true;
	rule_without_tags(profile->args, plain, sizeof(plain));
	return args_check(args_program_of(profile->chain), plain, error, sizeof(error)) ||
	       rule_refuse(rule_at(rule, "args", 0), "profile %s: %s", profile->name, error);
}

static bool rule_is_file_name(const char *name)
{
	size_t bytes = strlen(name);
	return rule_is_name(name) && strspn(name, ".") < bytes;
}

static bool rule_one_template(struct rule *rule, const Pxe__Profile *profile, size_t index)
{
	char what[RULE_NAME_MAX + 16];
	const Pxe__Template *template = profile->templates[index];
	rule_at(rule, "templates", index);
	if (!rule_is_file_name(template->name))
		return rule_refuse(rule,
			"template %zu of profile %s has an invalid name: use letters, digits, "
			"'-', '_' and '.'",
			index + 1, profile->name);
	for (size_t i = 0; i < index; i++) {
		if (strcmp(profile->templates[i]->name, template->name) != 0)
			continue;
		return rule_refuse(rule, "template %s of profile %s is given twice: keep one",
			template->name, profile->name);
	}
	snprintf(what, sizeof(what), "template %s", template->name);
	return rule_text(rule, what, template->text, TEMPLATE_BYTES_MAX, true) &&
	       rule_template(
		       rule, what, template->text, rule_profile_seeds(profile, template->name));
}

/* Texts that are filled in for each machine. */
static size_t rule_profile_scripts(struct rule *rule, const Pxe__Profile *profile)
{
	const struct {
		const char *field, *what, *text;
	} texts[] = {
		{"script", "script", profile->script},
		{"grub_script", "grub script", profile->grub_script},
		{"pxelinux_script", "pxelinux script", profile->pxelinux_script},
	};
	size_t sum = strlen(profile->args);
	rule_args(rule_at(rule, "args", 0), profile->args);
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		rule_at(rule, texts[i].field, 0);
		sum += strlen(texts[i].text);
		if (rule_text(rule, texts[i].what, texts[i].text, TEMPLATE_BYTES_MAX, true))
			rule_template(rule, texts[i].what, texts[i].text, false);
	}
	return sum;
}

static void rule_profile_texts(struct rule *rule, const Pxe__Profile *profile)
{
	size_t sum = rule_profile_scripts(rule, profile);
	rule_at(rule, "templates", 0);
	if (profile->n_templates > RULE_TEMPLATES_MAX) {
		rule_refuse(rule, "profile %s has %zu templates: use at most %d", profile->name,
			profile->n_templates, RULE_TEMPLATES_MAX);
		return;
	}
	for (size_t i = 0; i < profile->n_templates; i++) {
		sum += strlen(profile->templates[i]->text);
		rule_one_template(rule, profile, i);
	}
	if (sum > RULE_TEXTS_BYTES_MAX)
		rule_refuse(rule_at(rule, NULL, 0),
			"scripts and templates of profile %s have %zu bytes together: use at most "
			"%d",
			profile->name, sum, RULE_TEXTS_BYTES_MAX);
}

static void rule_profile_files(struct rule *rule, const Pxe__Profile *profile)
{
	if (profile->image[0] != '\0')
		rule_image_ref(rule_at(rule, "image", 0), "image of the profile", profile->image);
	if (profile->kernel[0] != '\0')
		rule_path(rule_at(rule, "kernel", 0), "kernel", profile->kernel);
	if (profile->n_initrd > RULE_INITRDS_MAX)
		rule_refuse(rule_at(rule, "initrd", 0), "%zu initrds: use at most %d",
			profile->n_initrd, RULE_INITRDS_MAX);
	for (size_t i = 0; i < profile->n_initrd && i < RULE_INITRDS_MAX; i++)
		rule_path(rule_at(rule, "initrd", i), "initrd", profile->initrd[i]);
	if (profile->iso[0] != '\0')
		rule_path(rule_at(rule, "iso", 0), "iso", profile->iso);
	rule_loaders(rule_at(rule, "loaders", 0), profile, profile->loaders, profile->n_loaders);
}

static void rule_profile_servers(struct rule *rule, const Pxe__Profile *profile)
{
	if (profile->next_server_ip.len > 0)
		rule_ip4(
			rule_at(rule, "next_server_ip", 0), "next server", profile->next_server_ip);
	rule_text(rule_at(rule, "server_name", 0), "server name", profile->server_name,
		DHCP4_SNAME_BYTES - 1, false);
}

static const char *rule_profile_flaw(const Pxe__Profile *profile)
{
	bool has_loaders = nbp_has_local(profile);
	bool has_server = nbp_has_remote(profile) || nbp_names_server(profile);
	bool has_kernel = profile->kernel[0] != '\0', has_script = profile->script[0] != '\0';
	bool has_other = profile->grub_script[0] != '\0' || profile->pxelinux_script[0] != '\0';
	bool has_files = has_kernel || has_loaders || profile->iso[0] != '\0';
	if (has_kernel && has_script)
		return "has a kernel and a script: the script replaces the kernel, keep one";
	if (profile->n_initrd > 0 && !has_kernel && !has_script && !has_other)
		return "has an initrd but no kernel: add the kernel";
	if (has_files && profile->image[0] == '\0')
		return "names files but no image that holds them: add the image";
	if (!has_files && !has_script && !has_other && profile->ends == PXE__ENDS__ENDS_INVENTORY &&
		!has_server && !profile->local && profile->menu == NULL)
		return "is an inspection without the agent's kernel: pxectl image add-agent creates "
		       "the agent and the profile inspect";
	if (!has_files && !has_server && !has_script && !has_other && !profile->local &&
		profile->menu == NULL)
		return "boots nothing: give it a kernel, a script, loaders, a menu, or local";
	return NULL;
}

static void rule_profile_disk(struct rule *rule, const Pxe__Profile *profile, const char *what)
{
	const bool has_job = ARRAY_HAS_TEXT(profile->seed, profile->n_seed, AGENT_JOB);

	rule_image_ref(rule_at(rule, "disk_image", 0), "disk image", profile->disk_image);
	if (!has_job || profile->ends != PXE__ENDS__ENDS_REPORT)
		rule_refuse(rule,
			"%s has a disk image, so it needs 'ends: report' and " AGENT_JOB
			" in its seed: create it with pxectl profile add --disk-image",
			what);
}

static void rule_profile_end(struct rule *rule, const Pxe__Profile *profile, const char *what)
{
	if ((unsigned)profile->ends > PXE__ENDS__ENDS_INVENTORY)
		rule_refuse(rule_at(rule, "ends", 0),
			"%s has an unknown value for 'ends': use address, report or inventory",
			what);
	if (profile->ends != PXE__ENDS__ENDS_ADDRESS && (profile->local || profile->menu != NULL))
		rule_refuse(rule_at(rule, "ends", 0),
			"%s is a menu or boots the local disk, so it cannot report: set 'ends' on "
			"the installer's profile",
			what);
	if (profile->disk_image[0] != '\0')
		rule_profile_disk(rule, profile, what);
	rule_seconds(rule_at(rule, "time_limit_s", 0), "time limit", profile->time_limit_s,
		RULE_TIME_LIMIT_MIN_S, RULE_TIME_LIMIT_MAX_S);
}

static void rule_profile_erases(struct rule *rule, const Pxe__Profile *profile, const char *what)
{
	if ((unsigned)profile->erases > ERASES(YES))
		rule_refuse(rule_at(rule, "erases", 0),
			"%s has an unknown value for 'erases': use yes, no or unknown", what);
	if (!erasing_permit_is_valid(profile->permit))
		rule_refuse(rule_at(rule, "permit", 0),
			"%s has an unknown value for 'permit': use always or unknown, or leave it out",
			what);
	if (profile->erases == ERASES(NO) && erasing_asks_permit(profile))
		rule_refuse(rule_at(rule, "erases", 0),
			"%s %s, so 'erases' cannot be no. To erase a locked host, unlock it", what,
			profile->disk_image[0] != '\0' ? "writes a disk image"
						       : "asks for a permit to erase a disk");
}

static void rule_profile_chain(struct rule *rule, const Pxe__Profile *profile, const char *what)
{
	if ((unsigned)profile->chain <= PXE__CHAIN__CHAIN_WIMBOOT)
		return;
	rule_refuse(rule_at(rule, "chain", 0),
		"chain %d of %s is not known: use ipxe, grub, shim, pxelinux or default",
		(int)profile->chain, what);
}

/* ---- The menu of a profile. */

#define MENU_TEXT_MAX   64 /* bytes of an item's line: what a screen shows */
#define MENU_PROMPT_MAX 80
#define MULTICAST_FIRST 224

static bool rule_item(struct rule *rule, const Pxe__Profile *profile, size_t index)
{
	const Pxe__PxeItem *item = profile->menu->items[index];
	rule_at(rule, "menu.items", index);
	if (item->text[0] == '\0')
		return rule_refuse(rule, "item %zu of the menu of profile %s has no text",
			index + 1, profile->name);
	if (!rule_text(rule, "text of a menu item", item->text, MENU_TEXT_MAX, false) ||
		!rule_ips(rule, "boot server of a menu item", item->server_ip, item->n_server_ip,
			DHCP4_MENU_SERVERS_MAX))
		return false;
	for (size_t i = 0; i < item->n_server_ip; i++)
		if (!rule_ip4(rule, "boot server of a menu item", item->server_ip[i]))
			return false;
	if (item->type > UINT16_MAX)
		return rule_refuse(rule, "menu item '%s' has type %u: use at most %u", item->text,
			item->type, UINT16_MAX);
	/* Somebody else's boot server knows what its type means. */
	if (item->profile[0] == '\0') {
		if (item->type != 0 && item->n_server_ip > 0)
			return true;
		return rule_refuse(rule,
			"menu item '%s' boots nothing: give it a profile, or the type and the "
			"addresses of another boot server",
			item->text);
	}
	return rule_name(rule, "profile of a menu item", item->profile);
}

static bool rule_types(struct rule *rule, const Pxe__PxeMenu *menu)
{
	for (size_t i = 0; i < menu->n_items; i++) {
		uint16_t type = menu_item_type(menu, i);
		if (menu_item_of_type(menu, type) == menu->items[i])
			continue;
		return rule_refuse(rule,
			"two items of the menu have type %u: give '%s' a different type", type,
			menu->items[i]->text);
	}
	return true;
}

static bool rule_discovery(struct rule *rule, const Pxe__PxeMenu *menu)
{
	ProtobufCBinaryData ip = menu->multicast_ip;
	if (ip.len == 0 || (ip.len == 4 && ip.data[0] >> 4 == MULTICAST_FIRST >> 4))
		return true;
	return rule_refuse(rule,
		"the multicast address of a menu must be in the range 224.0.0.0 to "
		"239.255.255.255");
}

bool rule_menu(struct rule *rule, const Pxe__Profile *profile)
{
	const Pxe__PxeMenu *menu = profile->menu;
	if (menu == NULL)
		return true;
	if (menu->n_items == 0 || menu->n_items > DHCP4_MENU_ITEMS_MAX)
		return rule_refuse(rule, "the menu of profile %s has %zu items: use 1 to %d",
			profile->name, menu->n_items, DHCP4_MENU_ITEMS_MAX);
	for (size_t i = 0; i < menu->n_items; i++)
		if (!rule_item(rule, profile, i))
			return false;
	rule_at(rule, "menu", 0);
	if (!rule_text(rule, "prompt of the menu", menu->prompt, MENU_PROMPT_MAX, false) ||
		!rule_seconds(rule, "timeout of the menu", menu->timeout_s, 1, 255) ||
		!rule_discovery(rule, menu) || !rule_types(rule, menu))
		return false;
	if (menu_fits(menu))
		return true;
	return rule_refuse(rule,
		"the menu of profile %s does not fit into the 255 bytes that a ROM reads: use "
		"fewer items or shorter texts",
		profile->name);
}

/* ---- The whole profile */

bool rule_profile(struct rule *rule, const void *object)
{
	const Pxe__Profile *profile = object;
	size_t before = rule->flaws;
	const char *flaw = rule_profile_flaw(profile);
	char what[RULE_NAME_MAX + 16];
	if (!rule_name(rule_at(rule, "name", 0), "profile name", profile->name))
		return false;
	snprintf(what, sizeof(what), "profile %s", profile->name);
	if (rule_is_builtin_profile(profile->name))
		rule_refuse(rule, "profile %s is built in: choose another name", profile->name);
	rule_profile_files(rule, profile);
	rule_profile_servers(rule, profile);
	rule_profile_texts(rule, profile);
	rule_profile_chain(rule, profile, what);
	rule_profile_trust(rule, profile);
	rule_profile_end(rule, profile, what);
	rule_profile_erases(rule, profile, what);
	rule_text(rule_at(rule, "title", 0), "title", profile->title, RULE_TITLE_MAX, false);
	rule_vars(rule_at(rule, "vars", 0), what, profile->vars, profile->n_vars);
	rule_vars(rule_at(rule, "accepts", 0), what, profile->accepts, profile->n_accepts);
	rule_owner(rule_at(rule, "owner", 0), profile->owner);
	rule_menu(rule_at(rule, "menu", 0), profile);
	if (flaw != NULL)
		rule_refuse(rule_at(rule, NULL, 0), "%s %s", what, flaw);
	return rule->flaws == before;
}
