#include "node/boot/boot.h"

#include "node/boot/boot_choice.h"
#include "node/boot/boot_erases.h"
#include "node/boot/boot_iso.h"
#include "node/boot/boot_memory.h"
#include "node/boot/boot_tree.h"
#include "node/boot/check/boot_preview.h"
#include "node/boot/explain/boot_explain.h"
#include "node/boot/script/boot_initrd.h"
#include "node/boot/vars/boot_network.h"
#include "node/boot/vars/boot_vars.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/security.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/derived_ip.h"
#include "proto/template/template_names.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wording/once_summary.h"
#include "proto/wording/once_text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPLAIN_INITRD_MAX 16

static bool is_derived(const struct boot_client *client)
{
	uint8_t mac[6];

	return derived_ip_mac(client->ip, mac) && client->mac_bytes == sizeof mac &&
	       memcmp(mac, client->mac, sizeof mac) == 0;
}

static const char *host_from(enum model_host_by by)
{
	return by == MODEL_HOST_BY_MAC    ? "MAC address"
	       : by == MODEL_HOST_BY_UUID ? "UUID"
					  : "client identifier or circuit ID";
}

static const char *address_from(const struct boot_client *client, const Pxe__Host *host)
{
	if (client->ip_from != NULL)
		return client->ip_from;
	if (host != NULL && msg_host_has_ip(host, client->ip))
		return "reservation";
	return is_derived(client) ? "derived" : "lease";
}

static void explain_who(Pxe__BootExplanation *explanation, const struct boot_client *client,
	const struct boot_choice *choice)
{
	if (client->mac_bytes > 0) {
		boot_explain_line(explanation, "machine", "request", "%s",
			TEXT_HWADDR(client->mac, client->mac_bytes));
	}
	if (choice->host != NULL)
		boot_explain_line(
			explanation, "host", host_from(choice->host_by), "%s", choice->host->name);
	else
		boot_explain_line(explanation, "host", "", "unknown");
	if (boot_is_set(client->groups))
		boot_explain_line(explanation, "groups", "match or host", "%s", client->groups);
	if (choice->is_locked) {
		boot_explain_line(explanation, "locked",
			choice->host != NULL && choice->host->locked ? "host" : "group",
			"yes: it gets no profile that erases a disk");
	}
	if (choice->bar[0] != '\0')
		boot_explain_line(explanation, "erasure", "identifiers", "barred: %s", choice->bar);
	if (client->ignored && (choice->host == NULL || !choice->host->ignore)) {
		boot_explain_problem(explanation, "group", CODE(boot_ignored),
			"one of the machine's groups is set to be ignored: pxectl group set NAME "
			"--ignore no");
	}
	if (client->ip != 0)
		boot_explain_line(explanation, "address", address_from(client, choice->host), "%s",
			TEXT_IP(client->ip));
	if (choice->subnet != NULL)
		boot_explain_line(explanation, "subnet", "address", "%s", choice->subnet->name);
}

/* Returns true if the host waits in a rollout, so that its last one-time boot no longer counts. */
static bool explain_rollout_wait(
	Pxe__BootExplanation *explanation, const struct boot_source *source, const Pxe__Host *host)
{
	if (host == NULL || source->next_boot == NULL)
		return false;
	const Pxe__NextBoot next = source->next_boot(source->records_ctx, host->name);

	if (next.status == ONCE_STATUS(WAITING))
		boot_explain_line(explanation, "next boot", "rollout",
			"%s: waiting in rollout %" PRIu64 ", not armed yet", next.profile,
			next.waits_in_rollout);
	return next.status == ONCE_STATUS(WAITING);
}

/* The boot that was armed, and how far it is. */
static void explain_once(Pxe__BootExplanation *explanation, const struct boot_choice *choice)
{
	const Pxe__Once *once = choice->once;
	char from[64] = "boot once";
	struct once_summary room;

	if (once_phase(once) == ONCE_PHASE(NONE))
		return;
	if (once->serial != 0)
		snprintf(from, sizeof from, "site file, serial %u", once->serial);
	const Pxe__OnceSummary *summary = once_summary_of(once, &room);
	const bool is_stalled = summary->status == ONCE_STATUS(STALLED);
	const char *reason = is_stalled || summary->status == ONCE_STATUS(FAILED)
				     ? summary->reason
				     : once_text_reason(once);

	boot_explain_line(explanation, "next boot", from, "%s: %s, try %u of %u%s%s", once->profile,
		once_text_word(once), once->tries, once->tries_max,
		is_stalled          ? ", stalled: "
		: reason[0] != '\0' ? ", "
				    : "",
		reason);
}

/* The profile that counts, and those of other levels that it stands in front of. */
static void explain_profile(Pxe__BootExplanation *explanation, const struct boot_source *source,
	const struct boot_client *client, const struct boot_choice *choice)
{
	struct model_levels room;
	const struct model_levels *levels;
	char from[128];

	if (choice->profile_name == NULL) {
		boot_explain_line(explanation, "profile", "", "none");
	} else {
		boot_explain_line(
			explanation, "profile", choice->profile_from, "%s", choice->profile_name);
	}
	levels = boot_levels(source, client, &room);
	for (size_t i = levels != NULL ? levels->count : 0; i > 0; i--) {
		const struct model_level *level = &levels->level[i - 1];
		const char *name = model_profile_of_level(
			level, client->arch == UINT16_MAX ? DHCP4_ARCH_BIOS : client->arch);
		snprintf(from, sizeof from, "%s%s%s", level->kind,
			level->name[0] != '\0' ? " " : "", level->name);
		if (name != NULL && strcmp(from, choice->profile_from) != 0) {
			strcat(from, " (not used)");
			boot_explain_line(explanation, "profile", from, "%s", name);
		}
	}
}

/* ---- variables and templates */

struct vars_used {
	Pxe__BootExplanation *explanation;
	const struct boot_vars *vars;
};

static bool explain_name(void *ctx, const char *name, struct template_place place, bool section)
{
	const struct vars_used *used = ctx;
	char from[BOOT_VARS_FROM_BYTES] = "", line[96];
	const char *value = boot_vars_value(used->vars, name, from);

	(void)place;
	(void)section;
	snprintf(line, sizeof line, "{{%s}}", name);
	if (strncmp(name, "vars.", 5) != 0 || boot_explain_has(used->explanation, line))
		return true;
	boot_explain_line(used->explanation, line, from, "%s", value != NULL ? value : "not set");
	return true;
}

/* Kernel arguments that levels add to the profile's. */
static void explain_more_args(Pxe__BootExplanation *explanation, const struct model_levels *levels,
	struct vars_used *used)
{
	char from[96];

	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];
		if (!boot_is_set(level->more_args))
			continue;
		snprintf(from, sizeof from, "%.16s %.63s", level->kind, level->name);
		boot_explain_line(explanation, "more args", from, "%s", level->more_args);
		template_each_name(level->more_args, explain_name, used);
	}
}

static void explain_ip6(Pxe__BootExplanation *explanation, const struct boot_vars *vars)
{
	const Pxe__Profile *profile = vars->choice->profile;
	const char *argument = boot_ip4_argument(profile->args);

	/* Without any IPv4 subnet, the arguments have been reported as a problem already. */
	if (argument == NULL || vars->is_ip6_only)
		return;
	boot_explain_line(explanation, vars->lacks_ip4 ? "problem" : "note", "IPv6",
		"the kernel argument %s configures IPv4, so the system may not reach the nodes after "
		"a boot by IPv6. Boot the machine by IPv4; with a dracut initrd, use ip=dhcp6 "
		"instead: pxectl profile set %s --args ...",
		argument, profile->name);
	explanation->lines[explanation->n_lines - 1]->code = mem_strdup(CODE_NAME(args_need_ip4));
}

static void explain_rpi(
	Pxe__BootExplanation *explanation, const char *from, const Pxe__Profile *profile)
{
	boot_explain_line(explanation, "cmdline.txt", from,
		"the first line of the %s, followed by the arguments",
		initrd_template(profile, "cmdline.txt") != NULL ? "template" : "image's file");
	if (profile->n_initrd > 0 || profile->n_seed > 0)
		boot_explain_line(explanation, "note", from,
			"a Raspberry Pi loads only the kernel and initramfs that config.txt names%s",
			profile->n_seed > 0 ? ", so it does not load the seed" : "");
}

static bool has_problem(const Pxe__BootExplanation *explanation, const struct diag *problem)
{
	for (size_t i = 0; i < explanation->n_lines; i++)
		if (strncmp(explanation->lines[i]->result, problem->text, problem->fact_bytes) == 0)
			return true;
	return false;
}

static void explain_problems(Pxe__BootExplanation *explanation, const char *from,
	const struct boot_source *source, const struct boot_client *client)
{
	struct boot_preview *preview = boot_preview_new(source, client, NULL);
	struct diag problem;

	/* boot_explain_programs() has the loaders of this very client. */
	for (unsigned part = BOOT_PART_COPIES; part <= BOOT_PART_OTHER_TEXTS; part <<= 1)
		if (!boot_preview_check(preview, part, &problem) &&
			!has_problem(explanation, &problem))
			boot_explain_problem(explanation, part == BOOT_PART_ARGS ? "args" : from,
				DIAG_AS(&problem));
	boot_preview_free(preview);
}

/* Each variable of the operator's own that the texts use. */
static void explain_texts(Pxe__BootExplanation *explanation, const struct boot_source *source,
	const struct boot_client *client, const struct boot_choice *choice,
	const char *const *base_urls, size_t base_url_count)
{
	const Pxe__Profile *profile = choice->profile;
	struct boot_vars vars;
	struct vars_used used = {explanation, &vars};
	const char *const texts[] = {
		profile->args, profile->script, profile->grub_script, profile->pxelinux_script};
	char from[96];

	boot_vars_init(&vars, source, client, choice, base_urls, base_url_count);
	if (boot_is_set(profile->kernel) && !profile->uki && !boot_wimboot_is_used(profile))
		explain_more_args(explanation, &vars.levels, &used);
	snprintf(from, sizeof from, "profile %.63s", profile->name);
	for (size_t i = 0; i < profile->n_templates; i++) {
		const Pxe__Template *file = profile->templates[i];
		if (rule_profile_seeds(profile, file->name)) {
			boot_explain_line(explanation, "seed", from,
				"/%s, %zu bytes before rendering", file->name, strlen(file->text));
			continue;
		}
		boot_explain_line(explanation, "template", from,
			"/t/%s/%s, %zu bytes before rendering", vars.mac_dash, file->name,
			strlen(file->text));
	}
	if (boot_is_set(profile->disk_image) && choice->is_once)
		boot_explain_line(explanation, "disk image", from, "%s, which erases a disk",
			vars.disk_image);
	else if (boot_is_set(profile->disk_image))
		boot_explain_problem(explanation, from, CODE(erasure_withheld),
			"only a one-time boot writes a disk image: pxectl boot once HOST %s",
			profile->name);
	if (rule_profile_uses_secrets(profile) && !boot_choice_has_secrets(choice)) {
		boot_explain_problem(explanation, from, CODE_ONLY(secrets_need_once),
			"the seed uses secrets, which only a one-time boot receives: pxectl boot "
			"once HOST %s",
			profile->name);
	}
	for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
		template_each_name(texts[i], explain_name, &used);
	for (size_t i = 0; i < profile->n_templates; i++)
		template_each_name(profile->templates[i]->text, explain_name, &used);
	explain_problems(explanation, from, source, client);
	if (client->arch == DHCP4_ARCH_RPI && !boot_wimboot_is_used(profile))
		explain_rpi(explanation, from, profile);
	if (boot_is_set(profile->kernel) && boot_client_is6(client))
		explain_ip6(explanation, &vars);
}

static void explain_initrd(Pxe__BootExplanation *explanation, const char *from,
	const struct boot_image *image, const Pxe__Profile *profile, size_t index)
{
	struct boot_initrd initrd;
	struct diag problem;
	bool is_good = image != NULL && boot_initrd_find(profile, index, image, &initrd, &problem);

	if (is_good && initrd.entry.name[0] != '\0') {
		boot_explain_line(explanation, "initrd", from, "%s %s as /%s",
			initrd.template != NULL ? "template" : "file", initrd.entry.path,
			initrd.entry.name);
	} else {
		boot_explain_line(explanation, "initrd", from, "%s", profile->initrd[index]);
	}
	/* The preview ends at the first file that is missing. */
	if (image != NULL && !is_good)
		boot_explain_problem(explanation, from, diag_recode(problem.code, NO_CODE),
			"%s: push the image again, or correct the profile", problem.text);
}

static void explain_menu(Pxe__BootExplanation *explanation, const Pxe__Profile *profile)
{
	char from[96];

	snprintf(from, sizeof from, "profile %.63s", profile->name);
	for (size_t i = 0; i < profile->menu->n_items; i++) {
		const Pxe__PxeItem *item = profile->menu->items[i];
		boot_explain_line(explanation, "menu item", from, "%s: %s", item->text,
			item->profile[0] != '\0' ? item->profile : "another boot server");
	}
}

static void explain_kernel(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_choice *choice, uint16_t arch)
{
	const Pxe__Profile *profile = choice->profile;
	struct boot_image image;
	const struct boot_image *found = NULL;
	char from[96];
	struct diag problem;

	snprintf(from, sizeof from, "profile %.63s", profile->name);
	if (boot_image_open(source, choice->image, &image, &problem)) {
		boot_explain_line(explanation, "image", from, "%s", image.reference);
		found = &image;
	}
	if (profile->iso[0] != '\0')
		boot_explain_line(explanation, "iso", from, "%s", profile->iso);
	struct el_torito disc = boot_iso_read(source, profile, choice->image);
	char supported[EL_TORITO_TEXT_BYTES];

	if (el_torito_text(&disc, supported)[0] != '\0')
		boot_explain_line(
			explanation, "iso boots on", "its boot catalogue", "%s", supported);
	if (boot_is_set(profile->script)) {
		boot_explain_line(
			explanation, "script", from, "custom, %zu bytes", strlen(profile->script));
		return;
	}
	if (!boot_is_set(profile->kernel))
		return;
	boot_explain_line(explanation, "kernel", from, "%s", boot_choice_kernel(choice, arch));
	for (size_t i = 0; i < profile->n_initrd && i < EXPLAIN_INITRD_MAX; i++)
		explain_initrd(explanation, from, found, profile, i);
	if (boot_is_set(profile->args))
		boot_explain_line(explanation, "args", from, "%s", profile->args);
}

static void explain_memory(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_choice *choice)
{
	const struct memory_need need = boot_memory_need(source, choice->profile, choice->image);

	if (need.reason[0] != '\0')
		boot_explain_line(explanation, "note", "memory",
			"the machine needs %s of memory: %s", MEMORY_SIZE(need.bytes), need.reason);
}

static void explain_network(Pxe__BootExplanation *explanation, const struct boot_source *source,
	const struct boot_client *client, const struct boot_choice *choice)
{
	struct boot_vars vars;

	boot_vars_init(&vars, source, client, choice, NULL, 0);
	boot_network_explain(&vars, explanation);
}

static void explain_erasure(Pxe__BootExplanation *explanation, const struct boot_source *source,
	const struct boot_client *client, const struct boot_choice *choice)
{
	const Pxe__Profile *profile = boot_tree_subject(source, choice);

	if (profile == NULL)
		return;
	const struct erases_answer answer = boot_erases_on_client(source, client, profile);
	const char *from = profile == choice->profile ? "its profile" : "the TFTP root";

	if (answer.erases == ERASES(YES))
		boot_explain_line(explanation, "erases", from, "yes (%s)%s", answer.reason,
			boot_erases_is_barred(source, client, choice, profile)
				? ", so it is withheld"
				: "");
	else if (answer.erases == ERASES(UNKNOWN))
		boot_explain_line(explanation, "erases", from, "unknown%s",
			choice->is_locked ? ", so the lock does not cover it" : "");
	else
		boot_explain_line(explanation, "erases", from, "no (%s)", answer.reason);
}

Pxe__BootExplanation *boot_explain(const struct boot_source *source,
	const struct boot_client *client, ipaddr server_ip, uint16_t http_port,
	const char *const *base_urls, size_t base_url_count)
{
	Pxe__BootExplanation *explanation = mem_alloc(sizeof *explanation);
	struct boot_choice choice;

	assert(source != NULL && client != NULL);
	pxe__boot_explanation__init(explanation);
	boot_choose(source, client, &choice);
	explain_who(explanation, client, &choice);
	explain_network(explanation, source, client, &choice);
	if (!explain_rollout_wait(explanation, source, choice.host))
		explain_once(explanation, &choice);
	explain_profile(explanation, source, client, &choice);
	if (choice.problem.text[0] != '\0') {
		boot_explain_problem(explanation, "", DIAG_AS(&choice.problem));
	} else {
		boot_explain_programs(source, explanation, client, &choice, server_ip, http_port);
		boot_explain_secure(source, explanation, client, &choice);
		if (choice.profile != NULL && !choice.local) {
			explain_kernel(source, explanation, &choice, client->arch);
			explain_memory(source, explanation, &choice);
			explain_texts(
				explanation, source, client, &choice, base_urls, base_url_count);
		}
		if (boot_profile_has_menu(choice.profile))
			explain_menu(explanation, choice.profile);
	}
	boot_explain_plain(source, explanation, client, server_ip);
	explain_erasure(explanation, source, client, &choice);
	explanation->script = boot_script(source, client, base_urls, base_url_count);
	return explanation;
}

static const char *hide_secret(void *ctx, const char *name)
{
	(void)ctx;
	return template_name_secret(name) != NULL ? "(secret)" : NULL;
}

char *boot_explain_render(const struct boot_source *source, const struct boot_client *client,
	const char *name, const char *const *base_urls, size_t base_url_count)
{
	struct boot_choice choice;
	static const struct template_values hidden = {NULL, hide_secret};
	struct boot_vars vars;
	char *text = NULL;
	struct diag error;

	if (strcmp(name, "grub.cfg") == 0)
		return boot_grub_config(source, client, base_urls, base_url_count, 0);
	if (strcmp(name, "pxelinux.cfg") == 0 || strcmp(name, "extlinux.conf") == 0) {
		return boot_pxelinux_config(
			source, client, base_urls, base_url_count, name[0] == 'e', 0);
	}
	if (strcmp(name, "boot.ipxe") == 0)
		return boot_script(source, client, base_urls, base_url_count);
	boot_choose(source, client, &choice);
	boot_vars_init(&vars, source, client, &choice, base_urls, base_url_count);
	vars.fallback = &hidden;
	for (size_t i = 0; choice.profile != NULL && i < choice.profile->n_templates; i++) {
		const Pxe__Template *file = choice.profile->templates[i];
		if (strcmp(file->name, name) == 0 &&
			boot_vars_render_template(&vars, file, &text, &error) != 0)
			text = mem_strdup(error.text);
	}
	if (text == NULL && template_name_is_of_system(name)) {
		char *tag = mem_printf("{{%s}}", name);

		if (boot_vars_render(&vars, name, tag, &text, NULL, &error) != 0)
			text = mem_strdup(error.text);
		free(tag);
	}
	return text;
}
