/* The lines of an explanation that say what DHCP replies name: the boot file and its server, and whether
 * Secure Boot accepts it. */
#include "node/boot/explain/boot_explain.h"

#include "node/boot/boot_https.h"
#include "node/boot/boot_secure.h"
#include "proto/base/text.h"
#include "proto/diag/codes/image.h"
#include "proto/rule/field/https.h"
#include "proto/rule/profile/nbp.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdio.h>
#include <string.h>

#define SECURE "Secure Boot"

/* Where a decision sends the client, if that is not the cluster; each line once. */
static void explain_servers(
	Pxe__BootExplanation *explanation, const char *from, const struct boot_decision *decision)
{
	if (decision->next_server_ip != 0 && !boot_explain_has(explanation, "next server")) {
		boot_explain_line(
			explanation, "next server", from, "%s", TEXT_IP(decision->next_server_ip));
	}
	if (decision->server_name[0] != '\0' && !boot_explain_has(explanation, "server name"))
		boot_explain_line(explanation, "server name", from, "%s", decision->server_name);
}

void boot_explain_plain(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, ipaddr server_ip)
{
	struct boot_client plain = client->firmware != NULL ? *client->firmware : *client;
	struct boot_decision decision;
	char from[96];

	plain.arch = UINT16_MAX;
	boot_decide_plain(source, &plain, server_ip, &decision);
	snprintf(from, sizeof from, "profile %.63s", decision.profile);
	if (decision.kind == BOOT_LOADER && nbp_is_url(decision.file)) {
		boot_explain_line(explanation, "without PXE", from, "%s", decision.file);
	} else if (decision.kind == BOOT_LOADER) {
		boot_explain_line(explanation, "without PXE", from, "%s from %s", decision.file,
			TEXT_IP(decision.remote ? decision.next_server_ip : server_ip));
	} else if (decision.why.text[0] != '\0') {
		boot_explain_problem(explanation, "without PXE", DIAG_AS(&decision.why));
	}
}

static void explain_ipxe(Pxe__BootExplanation *explanation, const struct boot_choice *choice,
	const struct boot_decision *decision)
{
	bool has_file = nbp_find(choice->profile, NBP_IPXE) != NULL;

	if (decision->kind == BOOT_SCRIPT || (has_file && decision->kind == BOOT_LOADER))
		boot_explain_line(explanation, "script", "iPXE", "%s", decision->file);
	else if (has_file && decision->kind == BOOT_NONE)
		boot_explain_problem(explanation, "iPXE", DIAG_AS(&decision->why));
}

/* What another DHCPv6 server must send to boot the machine from this cluster. */
static void explain_url6(
	Pxe__BootExplanation *explanation, const char *to, const struct boot_decision *decision)
{
	if (ip_is6(decision->server_ip) && decision->kind != BOOT_NONE && decision->file[0] != '\0')
		boot_explain_line(explanation, "option 59", to, "%s", decision->file);
}

static void explain_https_boot(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, const struct boot_choice *choice, ipaddr server_ip)
{
	char from[96];

	if (!boot_https_is_enrolled(source, client, from))
		return;
	if (https_port_of(choice->settings) == 0) {
		boot_explain_line(explanation, "note", from,
			"https-boot has no effect while HTTPS is off: pxectl cluster set https=on");
	} else if (!client->is_http) {
		boot_explain_line(explanation, "note", from,
			"https-boot applies only to UEFI HTTP Boot; to see it, add --arch uefi-x64-http");
	} else if (boot_https_server(source, server_ip) != 0) {
		boot_explain_line(explanation, "HTTPS Boot", from,
			"the firmware must trust the certificate from: pxectl cluster ca --machines");
	}
}

/* `ipxe` is the decision for iPXE. */
static void explain_https(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, const struct boot_choice *choice,
	const struct boot_decision *ipxe)
{
	ipaddr ip = boot_https_server(source, ipxe->server_ip);
	char url[BOOT_URL_BASE_BYTES];

	explain_https_boot(source, explanation, client, choice, ipxe->server_ip);
	if (https_port_of(choice->settings) == 0)
		return;
	if (ip == 0) {
		boot_explain_line(explanation, "note", "cluster",
			"HTTPS is on, but no node serves it, so the machine gets HTTP; see: pxectl doctor");
	} else if (ipxe->kind == BOOT_SCRIPT && boot_choice_has_script(choice, client->arch)) {
		boot_https_base(source, ip, url);
		boot_explain_line(explanation, "HTTPS", "cluster",
			"iPXE loads from %s if it supports HTTPS and %s; otherwise by HTTP", url,
			client->is_http || boot_client_is6(client)
				? "the firmware has the machine authority enrolled"
				: "finds the machine authority in the firmware or its lease");
	}
}

void boot_explain_programs(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, const struct boot_choice *choice, ipaddr server_ip,
	uint16_t http_port)
{
	struct boot_client stage = client->firmware != NULL ? *client->firmware : *client;
	struct boot_choice first;
	struct boot_decision decision;
	struct boot_loader loader;
	char buffer[32], from[96];
	struct diag problem;

	if (choice->profile != NULL && choice->profile->chain != PXE__CHAIN__CHAIN_DEFAULT) {
		static const char *const chains[] = {
			"", "iPXE", "GRUB", "shim, GRUB", "PXELINUX", "iPXE, wimboot"};
		boot_explain_line(explanation, "chain", choice->profile_from, "%s",
			chains[choice->profile->chain]);
	}
	boot_explain_line(explanation, "architecture",
		client->arch == UINT16_MAX  ? "assumed"
		: client->arch_from != NULL ? client->arch_from
					    : "request",
		"%s", boot_arch_name(client->arch, buffer));
	if (choice->local) {
		boot_explain_line(explanation, "program", choice->profile_from, "the local disk");
		return;
	}
	stage.is_ipxe = false;
	stage.is_pxe = true;
	boot_decide(source, &stage, server_ip, http_port, &decision);
	if (decision.kind == BOOT_MENU) {
		boot_explain_line(explanation, "program", choice->profile_from,
			"none, the ROM shows a menu of %zu items", decision.menu->n_items);
	} else if (decision.kind == BOOT_LOCAL) {
		boot_explain_line(explanation, "program", choice->profile_from, "the local disk");
	} else if (decision.kind != BOOT_NONE) {
		/* Of a menu with nothing to choose the first item is booted. */
		boot_choose(source, &stage, &first);
		if (!boot_loader_find(source, &first, client->arch, &loader, &problem))
			snprintf(
				loader.from, sizeof loader.from, "profile %.63s", decision.profile);
		boot_explain_line(explanation, "program", loader.from, "%s", decision.file);
		const char *other = nbp_other_firmware(decision.file, stage.arch);

		if (other != NULL)
			boot_explain_line(explanation, "note", "its name",
				"%s is likely a boot loader for %s, which this firmware cannot start",
				decision.file, other);
		if (decision.tree[0] != '\0')
			boot_explain_line(explanation, "boot tree", loader.from,
				"image %s; no configuration is generated", decision.tree);
	} else {
		boot_explain_problem(explanation, "program", DIAG_AS(&decision.why));
	}
	snprintf(from, sizeof from, "profile %.63s", decision.profile);
	explain_servers(explanation, from, &decision);
	explain_url6(explanation, "for firmware", &decision);
	stage = *client;
	stage.is_pxe = stage.is_ipxe = true;
	boot_decide(source, &stage, server_ip, http_port, &decision);
	explain_ipxe(explanation, choice, &decision);
	explain_https(source, explanation, client, choice, &decision);
	explain_url6(explanation, "for iPXE", &decision);
	explain_servers(explanation, from, &decision);
}

/* ---- Secure Boot and unified kernel images */

/* Does the generated script or configuration start the profile's kernel? */
static bool starts_kernel(const Pxe__Profile *profile)
{
	return profile != NULL && boot_is_set(profile->kernel) && !boot_is_set(profile->script) &&
	       profile->menu == NULL;
}

static void explain_shim_file(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_choice *choice)
{
	const Pxe__Profile *profile = choice->profile;
	struct boot_image image;
	char from[96];
	struct diag problem;

	snprintf(from, sizeof from, "profile %.63s", profile->name);
	boot_explain_line(explanation, "shim", from, "%s", profile->shim);
	if (boot_image_open(source, choice->image, &image, &problem) &&
		!boot_image_has(&image, profile->shim)) {
		boot_explain_problem(explanation, from, CODE_ONLY(file_missing),
			"image %s has no file %s, so Secure Boot may refuse the kernel: push the "
			"image again with that file, or correct the profile's --shim",
			image.name, profile->shim);
	}
}

static void explain_signed_ipxe(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_choice *choice, uint16_t arch, const struct boot_loader *loader)
{
	const struct boot_secure_ipxe *signed_ipxe = boot_secure_ipxe(source, arch);
	const Pxe__Profile *profile = choice->profile;
	bool has_shim = starts_kernel(profile) && boot_is_set(profile->shim);

	if (has_shim)
		explain_shim_file(source, explanation, choice);
	if (signed_ipxe == NULL || strcmp(loader->path, signed_ipxe->shim) != 0) {
		if (has_shim && loader->is_built_in)
			boot_explain_line(explanation, "note", SECURE,
				"image ipxe has no shim, so Secure Boot refuses iPXE unless the firmware "
				"trusts it: pxectl image add-loaders ipxe --from ipxeboot.tar.gz");
		return;
	}
	boot_explain_line(explanation, "second stage", "shim", "%s", signed_ipxe->ipxe);
	if (starts_kernel(profile) && !has_shim) {
		boot_explain_line(explanation, "note", SECURE,
			"without its distribution's shim, the kernel starts only if the machine "
			"trusts its signer: pxectl profile set %s --shim PATH",
			profile->name);
	}
}

static void explain_shim_chain(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_choice *choice, uint16_t arch)
{
	const Pxe__Profile *profile = choice->profile;
	struct diag why;

	if (boot_is_set(profile->shim) && !boot_secure_shim_has_grub(source, choice, arch, &why)) {
		boot_explain_line(explanation, "note", SECURE,
			"the profile's shim %s is not used, because %s. The shim of image shim starts "
			"only its own distribution's kernels",
			profile->shim, why.text);
	}
	if (dhcp4_arch_is_http(arch)) {
		boot_explain_line(explanation, "note", "HTTP Boot",
			"GRUB downloads through the firmware, and the boot may fail if its node is lost "
			"during a download. PXE and iPXE continue on another node");
	}
}

static void explain_uki(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, const struct boot_choice *choice)
{
	struct model_levels room;
	const struct model_levels *levels = boot_levels(source, client, &room);
	char from[96];

	snprintf(from, sizeof from, "profile %.63s", choice->profile->name);
	boot_explain_line(explanation, "uki", from, "the kernel has its own arguments and initrd");
	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];

		if (!boot_is_set(level->more_args))
			continue;
		snprintf(from, sizeof from, "%.16s %.63s (not used)", level->kind, level->name);
		boot_explain_line(explanation, "more args", from, "%s", level->more_args);
	}
}

void boot_explain_secure(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, const struct boot_choice *choice)
{
	const Pxe__Profile *profile = choice->profile;
	struct boot_loader loader;
	struct diag problem;

	if (choice->local)
		return;
	if (profile != NULL && profile->uki)
		explain_uki(source, explanation, client, choice);
	if (!dhcp4_arch_is_uefi(client->arch) ||
		!boot_loader_find(source, choice, client->arch, &loader, &problem))
		return;
	if (boot_choice_has_script(choice, client->arch))
		explain_signed_ipxe(source, explanation, choice, client->arch, &loader);
	else if (loader.chain && profile != NULL && profile->chain == PXE__CHAIN__CHAIN_SHIM)
		explain_shim_chain(source, explanation, choice, client->arch);
	else if (loader.chain && profile != NULL && boot_is_set(profile->shim))
		boot_explain_line(explanation, "note", SECURE,
			"this chain starts GRUB without a shim, which Secure Boot refuses: pxectl "
			"profile set %s --chain shim",
			profile->name);
}
