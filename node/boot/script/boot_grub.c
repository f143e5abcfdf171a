/* GRUB's configuration. Files come by the protocol that GRUB came by, from the first node and from
 * the next one when a command fails, over and over for about a minute [P5]. Text of the
 * configuration stands in single quotes, in which GRUB changes nothing; a quote itself is written
 * '\''. Of a kernel's arguments each is one word of the command: GRUB puts double quotes around one
 * with blanks, as the kernel reads it, and a backslash before each quote and backslash in it
 * (grub-core/lib/cmdline.c), so these cannot be passed on. A machine that waits asks in a loop and
 * not by a configuration in a configuration: it may wait for days. GRUB 2.06 sends all of a TFTP
 * transfer to the hardware address that it found at its beginning, so it does not get on at the
 * next holder of a service address: after some 40 s it gives up, and the next node is asked. */
#include "node/boot/boot_memory.h"
#include "node/boot/script/boot_config.h"
#include "node/boot/script/boot_detour.h"

#include "proto/base/strbuf.h"
#include "proto/rule/profile/args.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GRUB_PROBLEM_S 5
#define GRUB_ROUNDS    11
#define GRUB_PAUSE_S   5
/* $? after GRUB_ERR_BAD_SIGNATURE. A build with another number tries all rounds before it fails. */
#define GRUB_BAD_SIGNATURE 45

static const char *own_text(const Pxe__Profile *profile)
{
	return profile->grub_script;
}

/* In single quotes. */
static void put_quoted(struct strbuf *out, const char *text)
{
	strbuf_add_char(out, '\'');
	for (; *text != '\0'; text++) {
		unsigned char c = (unsigned char)*text;
		if (c == '\'')
			strbuf_add(out, "'\\''");
		else
			strbuf_add_char(out, c < ' ' || c == 0x7f ? '?' : *text);
	}
	strbuf_add_char(out, '\'');
}

static void put_say(struct strbuf *out, const char *text)
{
	strbuf_add(out, "echo ");
	put_quoted(out, text);
	strbuf_add_char(out, '\n');
}

/* The disk, else the next boot device. A BIOS is not sure to go on after "exit", and Debian's GRUB
 * ignores the exit status, so that UEFI firmware may open its own menu. GRUB therefore starts the
 * disk's boot sector or UEFI boot loader itself. The default loader comes last, because shim's
 * fallback there rewrites the boot order. chainloader gives the program $root as its device, and
 * fails if that is a server after HTTP Boot. */
static void put_local(struct strbuf *out)
{
	strbuf_add(out, "if [ \"$grub_platform\" = pc ]; then\n"
			"  set root=hd0\n"
			"  if chainloader +1; then\n"
			"    boot\n"
			"  fi\n"
			"elif [ \"$grub_cpu\" = x86_64 ]; then\n"
			"  for pxe_disk in (hd*)/EFI/*/shimx64.efi (hd*)/EFI/*/shim.efi "
			"(hd*)/EFI/*/grubx64.efi (hd*)/EFI/BOOT/BOOTX64.EFI; do\n"
			"    if [ -f \"$pxe_disk\" ]; then\n"
			"      regexp --set=root '^.([^)]*)' \"$pxe_disk\"\n"
			"      if chainloader \"$pxe_disk\"; then\n"
			"        boot\n"
			"      fi\n"
			"    fi\n"
			"  done\n"
			"fi\n"
			"exit 1\n");
}

static void put_problem(struct strbuf *out, const char *text)
{
	char line[BOOT_CONFIG_ERROR_BYTES + 32];

	snprintf(line, sizeof line, "Network boot: %s", text);
	put_say(out, line);
	strbuf_printf(out, "sleep %d\n", GRUB_PROBLEM_S);
	put_local(out);
}

/* "(tftp,10.0.0.1)" of "http://10.0.0.1:8080", or "(http,10.0.0.1,8080)". GRUB 2.06 knows port 80
 * alone, and takes what follows the address for a part of the name. An IPv6 address is in brackets
 * (FIELD6 14), and its port follows a colon: "(http,[2001:db8::1]:8080)". */
static void put_device(struct strbuf *out, const char *url, bool http)
{
	char host[BOOT_VARS_URL_MAX];
	const unsigned port = boot_url_host(url, host, sizeof host);

	strbuf_printf(out, "(%s,%s", http ? "http" : "tftp", host);
	if (http && port != 0 && port != 80)
		strbuf_printf(out, "%c%u", host[0] == '[' ? ':' : ',', port);
	strbuf_add_char(out, ')');
}

static void put_nodes_by(const struct boot_script_work *work, bool http, struct strbuf *out)
{
	for (size_t i = 0; i < work->base_url_count; i++) {
		strbuf_printf(out, "  set node%zu=\"", i);
		put_device(out, work->base_urls[i], http);
		strbuf_add(out, "\"\n");
	}
}

/* After HTTP Boot, GRUB downloads through the firmware. That writes ports differently, so the first
 * node is the device that GRUB came from. After HTTPS Boot all are, so that nothing is in clear. */
static void put_nodes(const struct boot_script_work *work, struct strbuf *out)
{
	strbuf_add(out, "if regexp '^https' \"$root\"; then\n");
	for (size_t i = 0; i < work->base_url_count; i++)
		strbuf_printf(out, "  set node%zu=\"($root)\"\n", i);
	strbuf_add(out, "elif regexp '^http' \"$root\"; then\n");
	put_nodes_by(work, true, out);
	strbuf_add(out, "  if [ \"$grub_netfs_type\" = efi ]; then\n"
			"    set node0=\"($root)\"\n"
			"  fi\n"
			"else\n");
	put_nodes_by(work, false, out);
	strbuf_add(out, "fi\n");
}

/* A path on the node that a variable names. The folder needs no quotes. */
static void put_path(struct strbuf *out, const char *node, const char *folder, const char *path)
{
	strbuf_printf(out, " \"$%s\"/%s/", node, folder);
	put_quoted(out, path);
}

/* The words of a kernel's arguments, by the kernel's rules: blanks in double quotes are of the word
 * (lib/cmdline.c: next_arg()). */
static void put_args(struct strbuf *out, const char *args)
{
	bool in_word = false, in_quotes = false;

	for (const char *c = args; *c != '\0'; c++) {
		if (*c == '"')
			in_quotes = !in_quotes;
		if (*c == ' ' && !in_quotes) {
			strbuf_add(out, in_word ? "'" : "");
			in_word = false;
			continue;
		}
		strbuf_add(out, in_word ? "" : " '");
		in_word = true;
		if (*c != '"')
			strbuf_add_char(out, *c);
	}
	strbuf_add(out, in_word ? "'" : "");
}

/* Leaves in $node the node that has sent the kernel. The loop over the initrds does the same. */
static void put_sender(const struct boot_script_work *work, size_t index, struct strbuf *out)
{
	if (boot_script_reports_usual(work))
		strbuf_printf(out, "    set node=\"$node%zu\"\n", index);
}

/* A bad signature ends the rounds. After HTTP Boot a failed download looks like an empty file, whose
 * signature is bad too, so the other nodes are tried first. */
static void put_if_refused(bool is_last_node, struct strbuf *out)
{
	strbuf_printf(out, "  elif [ \"$?\" = %d%s ]; then\n    set pxe_from=refused\n",
		GRUB_BAD_SIGNATURE, is_last_node ? "" : " -a \"$grub_netfs_type\" != efi");
}

/* The kernel from the first node that gives it, once: GRUB 2.06 for EFI loses the arguments of a
 * second one, whatever stands between them. A unified kernel image is a UEFI program. */
static int put_linux(const struct boot_script_work *work, const struct boot_image *image,
	struct strbuf *out, struct diag *ret_error)
{
	const char *command = work->choice.profile->uki ? "chainloader" : "linux";
	int err = 0;

	strbuf_add(out, "if [ \"$pxe_from\" = none ]; then\n");
	for (size_t i = 0; err == 0 && i < work->base_url_count; i++) {
		char *args = NULL, node[32];
		err = boot_config_args(work, i, &args, ret_error);
		if (err == 0 && !boot_args_check(ARGS_GRUB, args, ret_error))
			err = -EINVAL;
		if (err == 0) {
			snprintf(node, sizeof node, "node%zu", i);
			strbuf_printf(out, "  %s %s", i == 0 ? "if" : "elif", command);
			put_path(out, node, image->reference,
				boot_choice_kernel(&work->choice, work->client->arch));
			put_args(out, args);
			strbuf_printf(out, "; then\n    set pxe_from=%zu\n", i);
			put_sender(work, i, out);
			put_if_refused(i + 1 == work->base_url_count, out);
			put_sender(work, i, out);
		}
		free(args);
	}
	strbuf_add(out, "  fi\nfi\n");
	return err;
}

/* The initrds from the node that gave the kernel, from the next when that fails. */
static void put_initrds(const struct boot_script_work *work, const struct boot_initrds *initrds,
	size_t from, struct strbuf *out)
{
	strbuf_printf(out, "if [ \"$pxe_from\" = %zu ]; then\n  for node in", from);
	for (size_t i = 0; i < work->base_url_count; i++)
		strbuf_printf(out, " \"$node%zu\"", (from + i) % work->base_url_count);
	strbuf_add(out, "; do\n    if initrd");
	for (size_t i = 0; i < initrds->count; i++) {
		const char *path = initrds->part[i].path;
		char folder[BOOT_REFERENCE_BYTES];

		snprintf(folder, sizeof folder, "%.*s", (int)strcspn(path, "/"), path);
		put_path(out, "node", folder, path + strlen(folder) + 1);
	}
	strbuf_add(out,
		"; then\n      boot\n      set pxe_from=refused\n      break\n    fi\n  done\nfi\n");
}

static void put_rounds(const char *round, struct strbuf *out)
{
	strbuf_add(out, "set pxe_from=none\nfor pxe_round in");
	for (unsigned i = 1; i <= GRUB_ROUNDS; i++)
		strbuf_printf(out, " %u", i);
	strbuf_printf(out,
		"; do\n%sif [ \"$pxe_from\" = refused ]; then\n  break\nfi\n"
		"echo 'Could not load the kernel and initrd from any node. Trying again.'\n"
		"sleep %d\ndone\n",
		round, GRUB_PAUSE_S);
}

static void put_for_each_node(const struct boot_script_work *work, struct strbuf *out)
{
	strbuf_add(out, "for node in");
	for (size_t i = 0; i < work->base_url_count; i++)
		strbuf_printf(out, " \"$node%zu\"", i);
}

/* A one-time boot reports its failure to the first node that answers. TFTP has no query, so that is
 * a part of the path. After HTTP Boot a failed request is not detected, so all nodes get the report. */
static void put_report(const struct boot_script_work *work, const char *why, struct strbuf *out)
{
	const char *path = boot_script_report_path(work);

	if (path == NULL)
		return;
	strbuf_add(out, "  ");
	put_for_each_node(work, out);
	strbuf_printf(out,
		"; do\n    if cat \"$node\"/'boot/status=failed&text=%s%s'; then\n"
		"      if [ \"$grub_netfs_type\" != efi ]; then\n        break\n      fi\n"
		"    fi\n  done\n",
		why, path);
}

/* GRUB has no timeout for a request, so a usual boot does not try any other node. */
static void put_not_started(const struct boot_script_work *work,
	const struct boot_failure_texts *texts, struct strbuf *out)
{
	put_say(out, texts->console);
	if (!boot_script_reports_usual(work)) {
		put_report(work, texts->report, out);
		return;
	}
	strbuf_add(out, "  cat \"$node\"/'");
	boot_script_usual_path(work, texts->report, out);
	strbuf_add(out, "'\n");
}

/* What follows the rounds, which end only if the kernel has not started. */
static void put_failure(const struct boot_script_work *work, const char *cause, struct strbuf *out)
{
	struct boot_failure_texts texts = boot_script_failure(work, BOOT_FAILURE_SECURE, cause);

	/* GRUB sets `lockdown` under Secure Boot. */
	if (cause[0] != '\0') {
		strbuf_add(out, "if [ \"$pxe_from\" = refused -a \"$lockdown\" = y ]; then\n  ");
		put_not_started(work, &texts, out);
		strbuf_add(out, "el");
	}
	texts = boot_script_failure(work, BOOT_FAILURE_NOT_STARTED, cause);
	strbuf_add(out, "if [ \"$pxe_from\" = refused ]; then\n  ");
	put_not_started(work, &texts, out);
	texts = boot_script_failure(work, BOOT_FAILURE_NOT_LOADED, cause);
	strbuf_add(out, "else\n  ");
	put_say(out, cause[0] != '\0'
			     ? texts.console
			     : "Network boot: could not load the kernel and initrd from any node");
	put_report(work, texts.report, out);
	strbuf_printf(out, "fi\nsleep %d\n", GRUB_PROBLEM_S);
	put_local(out);
}

/* One round over all nodes. */
static int put_round(const struct boot_script_work *work, const struct boot_image *image,
	const struct boot_initrds *initrds, struct strbuf *out, struct diag *ret_error)
{
	int err = put_linux(work, image, out, ret_error);

	for (size_t i = 0; err == 0 && initrds->count > 0 && i < work->base_url_count; i++)
		put_initrds(work, initrds, i, out);
	if (initrds->count == 0)
		strbuf_add(out,
			"if [ \"$pxe_from\" != none -a \"$pxe_from\" != refused ]; then\n  boot\n  set pxe_from=refused\nfi\n");
	return err;
}

static void put_kernel(const struct boot_script_work *work, struct strbuf *out)
{
	char line[256];
	struct diag error;
	struct strbuf round = {0};
	struct boot_image image;
	struct boot_initrds *initrds = boot_config_kernel(work, &image, &error);

	if (initrds != NULL && put_round(work, &image, initrds, &round, &error) == 0) {
		snprintf(line, sizeof line, "Booting %s (%s)", work->choice.profile_name,
			image.reference);
		put_say(out, line);
		put_rounds(round.text, out);
		put_failure(work,
			boot_memory_cause(work->choice.profile, &image, work->client->arch).text,
			out);
	} else {
		put_problem(out, boot_script_fatal(work, &error));
	}
	free(round.text);
	free(initrds);
}

static void put_own(const struct boot_script_work *work, struct strbuf *out)
{
	char *text;
	struct diag error;

	if (boot_vars_render(&work->vars, "grub_script", work->choice.profile->grub_script, &text,
		    NULL, &error) != 0) {
		put_problem(out, boot_script_fatal(work, &error));
		return;
	}
	strbuf_add(out, text);
	strbuf_add_char(out, '\n');
	free(text);
}

/* One that a menu may hold. */
static void put_startable(const struct boot_script_work *work, struct strbuf *out)
{
	const Pxe__Profile *profile = work->choice.profile;

	if (work->choice.local)
		put_local(out);
	else if (boot_is_set(profile->grub_script))
		put_own(work, out);
	else
		put_kernel(work, out);
}

static void put_entry(const struct boot_script_work *item, const char *title, struct strbuf *out)
{
	strbuf_add(out, "menuentry ");
	put_quoted(out, title);
	strbuf_add(out, " {\n");
	put_startable(item, out);
	strbuf_add(out, "}\n");
}

struct entries {
	struct strbuf *out;
	const char *preselected;
	size_t count;
};

static void put_profile(void *ctx, const struct boot_script_work *item)
{
	struct entries *entries = ctx;
	char label[MENU_BUILTIN_LABEL_BYTES];

	if (strcmp(item->choice.profile_name, entries->preselected) == 0)
		strbuf_printf(entries->out, "set default=%zu\n", entries->count);
	put_entry(item, menu_builtin_label(item->choice.profile, label), entries->out);
	entries->count++;
}

static void put_local_entry(struct strbuf *out)
{
	strbuf_add(out, "menuentry 'Local disk' {\n");
	put_local(out);
	strbuf_add(out, "}\n");
}

static void put_all(const struct boot_script_work *work, struct strbuf *out)
{
	const struct boot_menu menu = boot_menu_of(work->source, work->choice.settings);
	struct entries entries = {out, menu.preselected, 1};

	strbuf_printf(out, "set timeout=%d\nset default=0\n",
		menu.timeout_s > 0 ? (int)menu.timeout_s : -1);
	put_local_entry(out);
	boot_config_each(work, own_text, put_profile, &entries);
}

static void put_items(const struct boot_script_work *work, struct strbuf *out)
{
	const Pxe__PxeMenu *menu = work->choice.profile->menu;
	bool any = false;

	if (menu->timeout_s < UINT8_MAX) /* 255: wait for ever */
		strbuf_printf(out, "set timeout=%u\n", menu->timeout_s);
	else
		strbuf_add(out, "set timeout=-1\n");
	strbuf_add(out, "set default=0\n");
	for (size_t i = 0; i < menu->n_items; i++) {
		struct boot_script_work *item =
			boot_config_item(work, menu->items[i]->profile, own_text);
		if (item != NULL) {
			put_entry(item, menu->items[i]->text, out);
			any = true;
		}
		free(item);
	}
	if (!any)
		put_local_entry(out);
}

/* Ask every node for this machine's configuration, from `folder`. What comes either boots, or has a
 * menu or words to show and ends the loop, or is of no use here. */
static void put_ask(const struct boot_script_work *work, const char *folder, struct strbuf *out)
{
	char name[32];

	boot_config_mac_name(work, name);
	put_for_each_node(work, out);
	strbuf_printf(out,
		"; do\n"
		"  if source \"$node\"/%sgrub.cfg%s%s; then\n"
		"    break\n"
		"  fi\n"
		"done\n",
		folder, name[0] != '\0' ? "-" : "", name);
}

static void put_wait(const struct boot_script_work *work, struct strbuf *out)
{
	char line[128];

	strbuf_add(out, "if [ \"$pxe_waits\" != yes ]; then\n"
			"set pxe_waits=yes\n"
			"while [ \"$pxe_waits\" = yes ]; do\n");
	put_say(out, "This machine is waiting for approval.");
	snprintf(line, sizeof line,
		"To approve it: pxectl host add NAME --mac %s --profile PROFILE",
		work->vars.mac[0] != '\0' ? work->vars.mac : "MAC");
	put_say(out, line);
	strbuf_printf(out, "sleep %d\n", BOOT_SCRIPT_WAIT_S);
	put_ask(work, "", out);
	strbuf_add(out, "done\nfi\n");
}

static void put_unclaimed(const struct boot_script_work *work, struct strbuf *out)
{
	strbuf_add(out, "if [ \"$pxe_waits\" != claim ]; then\n"
			"set pxe_waits=claim\n"
			"for pxe_retry in");
	for (unsigned i = work->retry; i <= BOOT_CLAIM_RETRIES; i++)
		strbuf_printf(out, " %u", i);
	strbuf_add(out, "; do\n");
	put_say(out, "This boot needs the quorum of the cluster, which has none. Trying again.");
	strbuf_printf(out, "sleep %d\n", BOOT_CLAIM_PAUSE_S);
	put_ask(work, "boot/retry=\"$pxe_retry\"/", out);
	strbuf_add(out, "if [ \"$pxe_waits\" != claim ]; then\n"
			"  break\n"
			"fi\n"
			"done\n"
			"if [ \"$pxe_waits\" = claim ]; then\n");
	put_problem(out, "no node responded");
	strbuf_add(out, "fi\nfi\n");
}

static void put_body(struct boot_script_work *work, struct strbuf *out)
{
	enum boot_config_kind kind = boot_config_kind_of(work, own_text);

	if (kind != BOOT_CONFIG_WAIT && kind != BOOT_CONFIG_UNCLAIMED)
		strbuf_add(out, "set pxe_waits=no\n");
	if (kind != BOOT_CONFIG_PROBLEM && kind != BOOT_CONFIG_LOCAL)
		put_nodes(work, out);
	switch (kind) {
	case BOOT_CONFIG_PROBLEM:
		put_problem(out, boot_script_fatal(work, &work->choice.problem));
		break;
	case BOOT_CONFIG_LOCAL:
		put_say(out, "Booting from the local disk");
		put_local(out);
		break;
	case BOOT_CONFIG_ITEMS: put_items(work, out); break;
	case BOOT_CONFIG_ALL: put_all(work, out); break;
	case BOOT_CONFIG_WAIT: put_wait(work, out); break;
	case BOOT_CONFIG_UNCLAIMED: put_unclaimed(work, out); break;
	case BOOT_CONFIG_OWN: put_own(work, out); break;
	case BOOT_CONFIG_KERNEL: put_kernel(work, out); break;
	}
}

char *boot_grub_config(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, unsigned retry)
{
	struct boot_script_work *work = boot_config_new(source, client, base_urls, base_url_count);
	struct strbuf out = {0};

	work->retry = retry;
	boot_config_head(work, boot_config_plain, &out);
	put_body(work, &out);
	free(work);
	return strbuf_take(&out);
}

char *boot_grub_identify(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, unsigned retry)
{
	struct boot_script_work *work = boot_config_new(source, client, base_urls, base_url_count);
	struct strbuf out = {0};

	put_nodes(work, &out);
	strbuf_add(&out, "set pxe_arch=unknown\n"
			 "if [ \"$grub_platform\" = pc ]; then\n  set pxe_arch=bios\n"
			 "elif [ \"$grub_cpu\" = i386 ]; then\n  set pxe_arch=uefi-x86\n"
			 "elif [ \"$grub_cpu\" = x86_64 ]; then\n  set pxe_arch=uefi-x64\n"
			 "elif [ \"$grub_cpu\" = arm64 ]; then\n  set pxe_arch=uefi-arm64\nfi\n");
	put_for_each_node(work, &out);
	strbuf_printf(&out,
		"; do\n"
		"  if source \"$node/boot/mac=%s&arch=$pxe_arch&retry=%u/grub.cfg\"; then\n"
		"    break\n"
		"  fi\n"
		"done\n",
		client->mac_bytes > 0 ? work->vars.mac_dash : "$net_default_mac", retry);
	free(work);
	return strbuf_take(&out);
}
