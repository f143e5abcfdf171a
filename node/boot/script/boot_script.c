/* The iPXE script: fetch kernel and initrds from the first node, from the next when that fails, and
 * so on [P5]; then further rounds of all nodes, for about a minute; then give up and let the
 * firmware go on. A download without any progress for BOOT_SCRIPT_STALL_MS has failed, too: iPXE
 * itself waits for ever for a server whose machine is gone in the middle of an answer, and a
 * service address is elsewhere in half that time. iPXE splits a line at blanks, knows no quotes,
 * and ends a command at a word ";", "&&" or "||" or one that begins with '#': so nothing from the
 * configuration may bring such a word, nor a line end. Images pinned by digest: a boot that began
 * with one version gets the rest of that version. */
#include "node/boot/script/boot_script.h"

#include "node/boot/boot_https.h"
#include "node/boot/boot_inspector.h"
#include "node/boot/boot_iso.h"
#include "node/boot/boot_memory.h"
#include "node/boot/script/boot_config.h"
#include "node/boot/script/boot_detour.h"
#include "node/boot/script/boot_wimboot.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/boot.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/args.h"
#include "proto/rule/profile/nbp.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCRIPT_NODES_MAX (MODEL_MEMBERS_MAX + 2)
/* Spanning tree blocks a switch port for 30 to 50 s after its link has come up. */
#define SCRIPT_LINK_WAIT_S 60

/* The arguments name the address from which the kernel came, which is known to work. A machine that
 * was admitted at the second address has not failed at the first one, which fails over. */
static bool args_expand(const struct boot_script_work *script, size_t index, char **ret_args,
	struct diag *ret_error)
{
	const bool names_first = script->client->skips_first_node && index == 1;
	struct boot_vars vars;
	int err;

	vars = script->vars;
	boot_vars_fall_back(
		&vars, script->base_urls, script->base_url_count, names_first ? 0 : index);
	boot_vars_for_ipxe(&vars, !names_first);
	err = boot_vars_check_args(&vars, ret_error);
	if (err == 0)
		err = boot_vars_render_args(&vars, ret_args, ret_error);
	if (err == 0 && !boot_args_check(ARGS_IPXE, *ret_args, ret_error)) {
		free(*ret_args);
		*ret_args = NULL;
		err = -EINVAL;
	}
	return err == 0;
}

static void put_file(const struct boot_image *image, const char *path, struct strbuf *out)
{
	strbuf_add_char(out, '/');
	boot_url_path(out, image->reference);
	strbuf_add_char(out, '/');
	boot_url_path(out, path);
}

/* One initrd from one node; what is there already is not fetched again when this fails, but where
 * the kernel was told its node by URLs: those must not name one that is lost. */
static void put_initrd_try(const struct boot_script_work *script, size_t index,
	const struct boot_initrds *initrds, size_t initrd, bool kernel_too, struct strbuf *out)
{
	const struct boot_initrd_part *part = &initrds->part[initrd];

	strbuf_printf(out, ":try%zui%zu\nset base ${node%zu}\ninitrd --timeout %d --name %s ",
		index, initrd, index, BOOT_SCRIPT_STALL_MS, part->label);
	boot_script_fetch_url(script, index, out);
	strbuf_add_char(out, '/');
	boot_url_path(out, part->path);
	if (part->name[0] != '\0')
		strbuf_printf(out, " %s", part->name);
	if (!kernel_too && index + 1 < script->base_url_count)
		strbuf_printf(out, " || goto try%zui%zu\n", index + 1, initrd);
	else
		boot_script_next(script, index, out);
}

/* It follows the kernel, because iPXE downloads the shim only for a kernel that it cannot start
 * itself. A missing file must not stop the machines that have Secure Boot off. */
static void put_shim(const struct boot_script_work *script, size_t index,
	const struct boot_image *image, struct strbuf *out)
{
	const char *shim = script->choice.profile->shim;

	if (!boot_is_set(shim) || script->client->arch == DHCP4_ARCH_BIOS ||
		!boot_image_has(image, shim))
		return;
	strbuf_printf(out, BOOT_SCRIPT_IS_SECURE " || goto noshim%zu\nshim --timeout %d ", index,
		BOOT_SCRIPT_STALL_MS);
	boot_script_fetch_url(script, index, out);
	put_file(image, shim, out);
	boot_script_next(script, index, out);
	strbuf_printf(out, ":noshim%zu\n", index);
}

/* iPXE passes a program its name as the first argument. With Secure Boot off, systemd's stub would
 * use that instead of the image's own arguments, so the name is empty. shim finds the file by name. */
static void put_uki_name(struct strbuf *out)
{
	strbuf_add(out, "clear uki\n" BOOT_SCRIPT_IS_SECURE " && set uki uki.efi ||\n");
}

static void put_kernel_try(const struct boot_script_work *script, size_t index,
	const struct boot_image *image, const struct boot_initrds *initrds, char *const *all_args,
	struct strbuf *out)
{
	const char *args = all_args[index];
	const bool names_node =
		strstr(args, "${base}") != NULL ||
		(index + 1 < script->base_url_count && strcmp(args, all_args[index + 1]) != 0);

	boot_script_try(script, index,
		script->choice.profile->uki ? "kernel --name ${uki}" : "kernel", out);
	put_file(image, boot_choice_kernel(&script->choice, script->client->arch), out);
	for (size_t i = 0; i < initrds->count; i++)
		strbuf_printf(out, " initrd=%s", initrds->part[i].label);
	strbuf_printf(out, "%s%s", args[0] != '\0' ? " " : "", args);
	boot_script_next(script, index, out);
	put_shim(script, index, image, out);
	for (size_t i = 0; i < initrds->count; i++)
		put_initrd_try(script, index, initrds, i, names_node, out);
	/* A UEFI program such as memtest returns when it has finished. */
	strbuf_add(out, "boot || goto refused\n" BOOT_SCRIPT_EXIT "\n");
}

/* Another node has the same kernel, so none is tried. */
static void put_refused(
	const struct boot_script_work *script, const char *cause, struct strbuf *out)
{
	struct boot_failure_texts texts =
		boot_script_failure(script, BOOT_FAILURE_NOT_STARTED, cause);
	const bool asks = cause[0] != '\0' && script->client->arch != DHCP4_ARCH_BIOS;

	strbuf_printf(out, ":refused\n%secho %s\n",
		asks ? BOOT_SCRIPT_IS_SECURE " && goto secure ||\n" : "", texts.console);
	boot_script_not_started(script, texts.report, out);
	if (!asks)
		return;
	texts = boot_script_failure(script, BOOT_FAILURE_SECURE, cause);
	strbuf_printf(out, ":secure\necho %s\n", texts.console);
	boot_script_not_started(script, texts.report, out);
}

/* The profile's image, with all its files. False: the problem was written instead. */
static bool open_image(
	const struct boot_script_work *script, struct boot_image *ret_image, struct strbuf *out)
{
	struct diag error;

	if (!boot_image_open(script->source, script->choice.image, ret_image, &error) ||
		!boot_script_files_check(script, ret_image, &error)) {
		boot_script_problem(out, boot_script_fatal(script, &error));
		return false;
	}
	return true;
}

/* Precedes whatever may be a script of the user's. Such a script may rely on all cards being open, and
 * on "netX" being the card that booted. That name belongs to the card that was opened last, so the card
 * is reopened if it has lost the name. It keeps its addresses, but its link may be reset, and the script
 * may have no retries. We therefore wait until a node serves "/", which is no event of a boot.
 * "iflinkwait" would not notice a blocked port, and closes the card when it fails. */
static void put_open_all_cards(const struct boot_script_work *script, struct strbuf *out)
{
	const size_t round_s = script->base_url_count * (BOOT_SCRIPT_STALL_MS / 1000) + 1;

	strbuf_add(out, "set pxe_booted ${netX/ifname} ||\n"
			"ifopen ||\n"
			"iseq ${netX/ifname} ${pxe_booted} && goto pxe_ready ||\n"
			"ifclose ${pxe_booted} ||\n"
			"set pxe_round:int32 0\n"
			":pxe_wait\n"
			"ifopen ${pxe_booted} ||\n");
	for (size_t i = 0; i < script->base_url_count; i++) {
		strbuf_printf(out, "imgfetch --timeout %d --name pxe_probe ", BOOT_SCRIPT_STALL_MS);
		boot_script_node_url(script, i, script->by_https, out);
		strbuf_add(out, "/ && imgfree pxe_probe && goto pxe_ready ||\n");
	}
	strbuf_printf(out,
		"sleep 1 ||\ninc pxe_round\niseq ${pxe_round} %zu || goto pxe_wait\n:pxe_ready\n",
		(SCRIPT_LINK_WAIT_S + round_s - 1) / round_s);
}

static bool kernel_is_script(const struct boot_script_work *script, const struct boot_image *image)
{
	const struct boot_inspector *inspector = image->lists.inspector;
	bool is_script = false;

	return inspector != NULL && inspector->read_script != NULL && image->version != NULL &&
	       inspector->read_script(inspector->ctx, image->version,
		       boot_choice_kernel(&script->choice, script->client->arch),
		       &is_script) == 1 &&
	       is_script;
}

static void put_kernel(const struct boot_script_work *script, struct strbuf *out)
{
	bool is_bios = script->client->arch == DHCP4_ARCH_BIOS;
	char *args[SCRIPT_NODES_MAX] = {NULL};
	struct diag error;
	struct boot_initrds *initrds;
	struct boot_image image;

	if (!open_image(script, &image, out))
		return;
	initrds = boot_initrds_new(
		script, &image, is_bios ? BOOT_INITRD_IPXE_BIOS : BOOT_INITRD_IPXE, &error);
	bool is_sound = initrds != NULL;

	for (size_t i = 0; is_sound && i < script->base_url_count; i++)
		is_sound = args_expand(script, i, &args[i], &error);
	if (!is_sound) {
		boot_script_problem(out, boot_script_fatal(script, &error));
	} else {
		if (kernel_is_script(script, &image))
			put_open_all_cards(script, out);
		if (script->choice.profile->uki)
			put_uki_name(out);
		boot_script_announce(script, &image, out);
		boot_script_skip_first_node(script, out);
		for (size_t i = 0; i < script->base_url_count; i++)
			put_kernel_try(script, i, &image, initrds, args, out);
		const struct boot_memory_cause cause =
			boot_memory_cause(script->choice.profile, &image, script->client->arch);

		put_refused(script, cause.text, out);
		boot_script_rounds_end(script, cause.text, out);
	}
	for (size_t i = 0; i < SCRIPT_NODES_MAX; i++)
		free(args[i]);
	free(initrds);
}

/* iPXE cannot emulate a floppy or hard disk for a BIOS. MEMDISK does, from a copy of the ISO in memory.
 * "raw" makes it reach that copy without the BIOS, which the DOS of many such discs requires. */
static void put_memdisk(const struct boot_script_work *script, const struct boot_image *image,
	const struct boot_image *memdisk, struct strbuf *out)
{
	for (size_t i = 0; i < script->base_url_count; i++) {
		boot_script_try(script, i, "kernel", out);
		put_file(memdisk, BOOT_ISO_MEMDISK, out);
		strbuf_add(out, " iso raw");
		boot_script_next(script, i, out);
		strbuf_printf(out, "initrd --timeout %d ", BOOT_SCRIPT_STALL_MS);
		boot_script_fetch_url(script, i, out);
		put_file(image, script->choice.profile->iso, out);
		boot_script_next(script, i, out);
		strbuf_add(out, "boot ||\ngoto refused\n");
	}
}

/* On a BIOS, a program that has run may return an error too, and nothing is refused there. */
static bool reports_return(const struct boot_script_work *script)
{
	return boot_script_report_path(script) != NULL && dhcp4_arch_is_uefi(script->client->arch);
}

/* The ISO as a disk that is read by HTTP range requests. All nodes are paths to that one disk, so
 * iPXE continues on another when a read fails, even after the ISO's boot loader has started. An ISO
 * that this firmware cannot boot is not retried. */
static void put_san(
	const struct boot_script_work *script, const struct boot_image *image, struct strbuf *out)
{
	strbuf_add(out, "sanhook --no-describe");
	for (size_t i = 0; i < script->base_url_count; i++) {
		strbuf_printf(out, " ${node%zu}", i);
		put_file(image, script->choice.profile->iso, out);
	}
	strbuf_printf(out, " || goto failed\nsanboot --no-describe ||%s\nsanunhook ||\n",
		reports_return(script) ? " goto refused" : "");
	strbuf_add(out, "echo The ISO has exited, or this firmware cannot boot it\ngoto giveup\n");
	if (reports_return(script)) {
		strbuf_add(out, ":refused\nsanunhook ||\necho This firmware cannot boot the ISO\n");
		boot_script_fail(script, BOOT_SCRIPT_RETURNED, out);
	}
}

static void put_iso(const struct boot_script_work *script, struct strbuf *out)
{
	const struct boot_choice *choice = &script->choice;
	uint16_t arch = script->client->arch;
	struct diag error;
	struct boot_image image, memdisk;

	if (!open_image(script, &image, out))
		return;
	if (!boot_iso_fits_arch(script->source, choice, arch, &error)) {
		boot_script_problem(out, boot_script_fatal(script, &error));
		return;
	}
	bool has_memdisk = boot_iso_read(script->source, choice->profile, choice->image).bios ==
				   EL_TORITO_BIOS_EMULATED &&
			   boot_iso_memdisk(script->source, &memdisk);

	boot_script_announce(script, &image, out);
	if (has_memdisk && arch == UINT16_MAX)
		strbuf_add(out, "iseq ${platform} pcbios && goto try0 ||\n");
	if (!has_memdisk || arch != DHCP4_ARCH_BIOS)
		put_san(script, &image, out);
	struct boot_memory_cause cause = {""};

	if (has_memdisk && (arch == DHCP4_ARCH_BIOS || arch == UINT16_MAX)) {
		cause = boot_memory_cause(choice->profile, &image, arch);
		put_memdisk(script, &image, &memdisk, out);
		put_refused(script, cause.text, out);
	}
	boot_script_rounds_end(script, cause.text, out);
}

static void put_remote(const Pxe__Profile *profile, const char *file, struct strbuf *out)
{
	strbuf_add(out, "chain ");
	if (nbp_is_url(file)) {
		/* One word; iPXE expands ${...} in it, as it does in a DHCP reply. */
		strbuf_add(out, file);
	} else {
		strbuf_printf(out, "tftp://%s/", TEXT_IP_HOST(msg_ip_get(profile->next_server_ip)));
		boot_url_path(out, file);
	}
	strbuf_add(out, " ||\n");
	boot_script_problem(
		out, "the file from the other server has exited or could not be loaded");
}

/* A profile with programs of its own: start the one for iPXE, else that for this architecture. */
static void put_loader(const struct boot_script_work *script, struct strbuf *out)
{
	const char *file = nbp_find(script->choice.profile, NBP_IPXE);
	struct boot_loader loader;
	struct diag error;

	if (file != NULL ? !boot_loader_of_file(
				   script->source, &script->choice, file, &loader, &error)
			 : !boot_loader_find(script->source, &script->choice, script->client->arch,
				   &loader, &error)) {
		boot_script_problem(out, boot_script_fatal(script, &error));
		return;
	}
	/* DHCP sends an iPXE here only if it is that loader itself, but a menu sends any iPXE. */
	if (file == NULL && !loader.remote && boot_is_ipxe_file(loader.path) &&
		!(loader.own && script->choice.origin == BOOT_ORIGIN_MENU &&
			!script->client->is_chainloaded)) {
		diag_set(&error, CODE_ONLY(profile_empty),
			"iPXE is running, and profile %.63s has nothing else to start: add a kernel or a "
			"script, or build a script into that iPXE",
			script->choice.profile_name);
		boot_script_problem(out, boot_script_fatal(script, &error));
		return;
	}
	put_open_all_cards(script, out);
	if (loader.remote) {
		put_remote(script->choice.profile, loader.path, out);
		return;
	}
	boot_script_rounds_begin(script, out);
	for (size_t i = 0; i < script->base_url_count; i++) {
		boot_script_try(script, i, "imgselect", out);
		strbuf_add_char(out, '/');
		boot_url_path(out, loader.path);
		boot_script_next(script, i, out);
		strbuf_add(out, reports_return(script) ? "boot || goto refused\n" BOOT_SCRIPT_EXIT
							 "\n"
						       : BOOT_SCRIPT_RUN);
	}
	if (reports_return(script)) {
		strbuf_add(out, ":refused\n");
		boot_script_fail(script, BOOT_SCRIPT_RETURNED, out);
	}
	boot_script_rounds_end(script, "", out);
}

/* The profile's own script, from its own first line on; ours stands above it as comments. */
static bool put_own(
	const struct boot_script_work *script, struct strbuf *out, struct diag *ret_error)
{
	char *body;

	if (boot_vars_render(&script->vars, "script", script->choice.profile->script, &body, NULL,
		    ret_error) != 0)
		return false;
	put_open_all_cards(script, out);
	strbuf_add(out, strncmp(body, "#!ipxe", 6) == 0 ? body + strcspn(body, "\n") : body);
	strbuf_add_char(out, '\n');
	free(body);
	return true;
}

static bool has_own_script(const struct boot_script_work *script)
{
	const struct boot_choice *choice = &script->choice;

	return choice->profile != NULL && boot_is_set(choice->profile->script) &&
	       boot_choice_has_script(choice, script->client->arch);
}

static void put_body(const struct boot_script_work *script, struct strbuf *out)
{
	const struct boot_choice *choice = &script->choice;
	bool has_own = has_own_script(script);
	struct diag error;

	if (choice->problem.text[0] != '\0') {
		boot_script_problem(out, boot_script_fatal(script, &choice->problem));
	} else if (choice->local) {
		strbuf_add(out, "echo Booting from the local disk\n" BOOT_SCRIPT_EXIT "\n");
	} else if (script->base_url_count > 0 && boot_profile_has_menu(choice->profile)) {
		boot_menu_script_items(script, out);
	} else if (choice->builtin == BOOT_BUILTIN_MENU && script->base_url_count > 0) {
		boot_menu_script_all(script, out);
	} else if (choice->builtin == BOOT_BUILTIN_WAIT && script->base_url_count > 0) {
		boot_menu_script_wait(script, out);
	} else if (choice->profile == NULL || (script->base_url_count == 0 && !has_own)) {
		diag_set(&error, CODE(boot_no_server), "no node is serving boot files");
		boot_script_problem(out, boot_script_fatal(script, &error));
	} else if (nbp_find(choice->profile, NBP_IPXE) != NULL ||
		   !(has_own || boot_profile_boots_iso(choice->profile) ||
			   boot_choice_has_script(choice, script->client->arch))) {
		put_loader(script, out);
	} else if (has_own) {
		if (!put_own(script, out, &error))
			boot_script_problem(out, boot_script_fatal(script, &error));
	} else if (boot_profile_boots_iso(choice->profile)) {
		put_iso(script, out);
	} else if (boot_wimboot_is_used(choice->profile)) {
		boot_wimboot_script(script, out);
	} else {
		put_kernel(script, out);
	}
}

/* Returns how many of the nodes serve HTTPS. */
static size_t find_https_nodes(const struct boot_source *source, const char *const *base_urls,
	size_t base_url_count, const char *ret_urls[SCRIPT_NODES_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < base_url_count && count < SCRIPT_NODES_MAX; i++)
		if (boot_https_is_ready(source, boot_url_ip(base_urls[i])))
			ret_urls[count++] = base_urls[i];
	return count;
}

/* iPXE runs autoexec.ipxe before it has opened a card. Any other script came through an open one.
 * Scripts know the card that was opened last as "netX", so only the card that booted is opened if it
 * can be found. In IPv4 it has inherited the firmware's address; in IPv6 it has yet to get one. */
static void put_open_card(const struct boot_client *client, struct strbuf *out)
{
	const bool is6 = boot_client_is6(client);
	const char *open = is6 ? "ifconf --configurator ipv6" : "ifopen";
	char mac[TEXT_HWADDR_BYTES];

	if (!client->is_autoexec)
		return;
	strbuf_add(out, "set pxe_card:int32 0\n:pxe_card\n"
			"isset ${net${pxe_card}/mac} || goto pxe_any_card\n");
	if (is6 && client->mac_bytes > 0)
		strbuf_printf(
			out, "iseq ${net${pxe_card}/mac:hexhyp} %s", boot_url_mac(client, mac));
	else
		strbuf_add(out, "isset ${net${pxe_card}/ip}");
	strbuf_printf(out,
		" && %s net${pxe_card} && goto pxe_opened ||\n"
		"inc pxe_card\ngoto pxe_card\n:pxe_any_card\n%s ||\n:pxe_opened\n",
		open, open);
}

/* Frees the work. */
static char *write_script(struct boot_script_work *script,
	void (*put)(const struct boot_script_work *script, struct strbuf *out))
{
	struct strbuf out = {0};
	const char *secure[SCRIPT_NODES_MAX];
	size_t secure_count = script->client->by_https
				      ? find_https_nodes(script->source, script->base_urls,
						script->base_url_count, secure)
				      : 0;

	/* No other node is tried, because its URL would carry the boot's ticket in clear. */
	if (secure_count > 0) {
		script->by_https = true;
		script->base_urls = secure;
		script->base_url_count = secure_count;
	}
	boot_vars_for_ipxe(&script->vars, false);
	strbuf_add(&out, "#!ipxe\n");
	boot_config_head(script, boot_script_plain, &out);
	put_open_card(script->client, &out);
	if (script->client->by_https)
		strbuf_add(&out, "clear crosscert ||\n"); /* which the first script has set */
	put(script, &out);
	free(script);
	return strbuf_take(&out);
}

char *boot_script(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count)
{
	return write_script(boot_config_new(source, client, base_urls, base_url_count), put_body);
}

char *boot_script_first(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count)
{
	const char *secure[SCRIPT_NODES_MAX];
	struct boot_script_work *script;

	if (find_https_nodes(source, base_urls, base_url_count, secure) == 0)
		return NULL;
	script = boot_config_new(source, client, base_urls, base_url_count);
	script->choice.is_once =
		false; /* it is not claimed yet, so no failure is reported for it */
	return write_script(script, boot_menu_script_first);
}

/* An installation needs no guard, because only its own report ends it as a success. */
char *boot_script_guard(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count)
{
	if (!dhcp4_arch_is_uefi(client->arch) || base_url_count == 0)
		return NULL;
	struct boot_choice choice;

	boot_choose(source, client, &choice);
	if (!choice.is_once || once_ends(choice.once) != PXE__ENDS__ENDS_ADDRESS)
		return NULL;
	struct boot_script_work *script =
		boot_config_new(source, client, base_urls, base_url_count);

	if (script->choice.problem.text[0] == '\0' && !script->choice.local &&
		has_own_script(script) && !boot_profile_has_menu(script->choice.profile) &&
		reports_return(script))
		return write_script(script, boot_menu_script_guard);
	free(script);
	return NULL;
}

char *boot_script_identify(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, bool tries_https)
{
	struct boot_script_work *script =
		boot_config_new(source, client, base_urls, base_url_count);
	struct strbuf out = {0};
	char mac[TEXT_HWADDR_BYTES];

	script->by_https = client->by_https;
	strbuf_add(&out, "#!ipxe\n");
	put_open_card(client, &out);
	strbuf_printf(&out, "set pxe_mac %s ||\n",
		client->mac_bytes > 0 ? boot_url_mac(client, mac) : "${netX/mac:hexhyp}");
	strbuf_add(&out, "isset ${pxe_mac} || set pxe_mac ${mac:hexhyp} ||\n");
	strbuf_add(&out, "set pxe_arch unknown\n"
			 "iseq ${buildarch} i386 && set pxe_arch uefi-x86 ||\n"
			 "iseq ${buildarch} x86_64 && set pxe_arch uefi-x64 ||\n"
			 "iseq ${buildarch} arm64 && set pxe_arch uefi-arm64 ||\n"
			 "iseq ${platform} pcbios && set pxe_arch bios ||\n");
	boot_script_rounds_begin(script, &out);
	for (size_t i = 0; i < base_url_count; i++) {
		boot_script_try(script, i, "chain --autofree --replace", &out);
		strbuf_printf(&out, "/boot.ipxe?mac=${pxe_mac}&uuid=${uuid}&arch=${pxe_arch}%s",
			tries_https ? "&" BOOT_HTTPS_TRY : "");
		boot_script_next(script, i, &out);
	}
	boot_script_rounds_end(script, "", &out);
	free(script);
	return strbuf_take(&out);
}

char *boot_script_unclaimed(const struct boot_source *source, const struct boot_client *client,
	unsigned retry, const char *const *base_urls, size_t base_url_count)
{
	struct boot_script_work *script =
		boot_config_new(source, client, base_urls, base_url_count);

	script->retry = retry;
	return write_script(script, boot_menu_script_unclaimed);
}

char *boot_script_queued(const struct boot_source *source, const struct boot_client *client,
	const struct boot_queued *queued, const char *const *base_urls, size_t base_url_count)
{
	struct boot_script_work *script =
		boot_config_new(source, client, base_urls, base_url_count);

	script->queued = queued;
	return write_script(script, boot_menu_script_queued);
}
