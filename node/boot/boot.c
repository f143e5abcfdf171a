#include "node/boot/boot.h"

#include "node/boot/boot_choice.h"
#include "node/boot/boot_https.h"
#include "node/boot/boot_iso.h"
#include "node/boot/boot_tree.h"
#include "node/boot/boot_url.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/boot.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/https.h"
#include "proto/rule/profile/nbp.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* "http://10.0.0.1:8080"; the port is left out when it is HTTP's own: the BOOTP file field has 128
 * bytes. */
static void base_url(ipaddr ip, uint16_t port, char *url, size_t url_bytes)
{
	char address[TEXT_IP_HOST_BYTES];

	text_ip_host_format(ip, address);
	if (port == 80)
		snprintf(url, url_bytes, "http://%s", address);
	else
		snprintf(url, url_bytes, "http://%s:%u", address, port);
}

/* Found in a way that only the answer of DHCP knows: a group may go by the user class or the relay,
 * a host by the relay's circuit, and the menu's item was chosen before. */
static bool is_told_by_url(const struct boot_choice *choice)
{
	if (choice->builtin != BOOT_BUILTIN_NOT)
		return choice->origin == BOOT_ORIGIN_GROUP;
	return choice->profile != NULL &&
	       (choice->origin == BOOT_ORIGIN_GROUP || choice->origin == BOOT_ORIGIN_MENU ||
		       (choice->origin == BOOT_ORIGIN_HOST &&
			       choice->host_by != MODEL_HOST_BY_MAC &&
			       choice->host_by != MODEL_HOST_BY_UUID));
}

/* The script's URL names the machine by hardware address, and by UUID if only that tells who it is.
 */
static void script_query(
	const struct boot_choice *choice, const struct boot_client *client, struct strbuf *query)
{
	char uuid[TEXT_UUID_BYTES];

	if (client->has_uuid &&
		(client->mac_bytes == 0 ||
			(choice->host != NULL && choice->host_by == MODEL_HOST_BY_UUID)))
		strbuf_item(query, "&", "uuid=%s", text_uuid_format(client->uuid, uuid));
	if (client->arch != UINT16_MAX)
		strbuf_item(query, "&", "arch=%u", client->arch);
	if (once_is_open(choice->once) && client->boot[0] != '\0')
		strbuf_item(query, "&", "boot=%s", client->boot);
	if (is_told_by_url(choice))
		strbuf_item(query, "&", "profile=%s", choice->profile_name);
	/* Such a URL would look like a choice from a menu, which starts the profile's own iPXE again. */
	if (is_told_by_url(choice) && client->is_chainloaded && choice->profile != NULL &&
		!choice->local && !boot_choice_has_script(choice, client->arch))
		strbuf_item(query, "&", "chained=1");
	if (https_port_of(choice->settings) != 0 && !client->no_https)
		strbuf_item(query, "&", BOOT_HTTPS_TRY);
}

/* The first script is the one fetch of iPXE that nothing stands behind: if it fails, the boot is
 * over ("No more network devices"). Seen of iPXE 1.0.0+git-20190125, QEMU's ROM, by HTTP: silence
 * before the connection is bridged (SYN and ARP are repeated for 16 s); a connection that is reset
 * or closed, before the first byte or in the middle, is a failure at once; one whose server is gone
 * is reset by the address's next holder, as soon as iPXE asks whether it lives (every 15 s). By
 * TFTP all of it is bridged: it repeats what is not answered, and the next holder goes on with the
 * transfer. So from a service address the first script comes by TFTP; everything that a script
 * fetches has other nodes behind it and comes by HTTP. TFTP of iPXE sends no query: it stands in
 * the path, "boot/arch=7&boot=1a2b/MAC.ipxe". */
static void script_url(const struct boot_choice *choice, const struct boot_client *client,
	const char *base, struct boot_decision *decision)
{
	char mac[TEXT_HWADDR_BYTES], text[256];
	struct strbuf query = strbuf_over(text, sizeof text);

	script_query(choice, client, &query);
	assert(!query.overflowed);
	boot_url_mac(client, mac);
	if (msg_is_service_ip(choice->settings, decision->server_ip)) {
		snprintf(decision->file, sizeof decision->file, "tftp://%s/%s%s%s%s%s.ipxe",
			TEXT_IP_HOST(decision->server_ip),
			query.bytes > 0 || mac[0] != '\0' ? "boot/" : "", text,
			query.bytes > 0 ? "/" : "", mac, mac[0] == '\0' ? "boot" : "");
	} else {
		snprintf(decision->file, sizeof decision->file, "%s/boot%s%s.ipxe%s%s", base,
			mac[0] != '\0' ? "/" : "", mac, query.bytes > 0 ? "?" : "", text);
	}
}

__attribute__((format(printf, 3, 4))) static void decide_none(
	struct boot_decision *decision, struct diag_advice advice, const char *format, ...)
{
	va_list args;

	decision->kind = BOOT_NONE;
	decision->cause = boot_is_unfit(advice.code) ? PXE__BOOT_CAUSE__BOOT_CAUSE_NO_BOOT_FILE
						     : PXE__BOOT_CAUSE__BOOT_CAUSE_NO_LOADER;
	decision->file[0] = '\0';
	va_start(args, format);
	diag_vset(&decision->why, advice, format, args);
	va_end(args);
}

/* iPXE, U-Boot and a Raspberry Pi leave by themselves if their lease names no file. A request for
 * an item of a menu cannot be answered with another menu. */
static void decide_disk(const struct boot_client *client, struct boot_decision *decision)
{
	bool is_bios = client->arch == UINT16_MAX || client->arch == DHCP4_ARCH_BIOS;

	decision->kind = BOOT_LOCAL;
	decision->cancels =
		!client->is_ipxe && !client->has_item &&
		(dhcp4_arch_is_uefi(client->arch) || (is_bios && !ip_is6(decision->server_ip)));
}

static void decide_problem(const struct boot_choice *choice, const struct boot_client *client,
	struct boot_decision *decision)
{
	decide_none(decision, DIAG_AS(&choice->problem));
	decision->cause = choice->cause;
	if (choice->expects_disk) {
		decide_disk(client, decision);
		snprintf(decision->profile, sizeof decision->profile, "local");
	}
}

static void decide_loader(const struct boot_source *source, const struct boot_choice *choice,
	const struct boot_client *client, const struct boot_loader *loader,
	struct boot_decision *decision)
{
	const char *name = loader->path;
	char image[BOOT_REFERENCE_BYTES], version[BOOT_REFERENCE_BYTES] = "";

	decision->kind = BOOT_LOADER;
	decision->remote = loader->remote;
	if (!loader->remote)
		snprintf(decision->loader, sizeof decision->loader, "%s", loader->path);
	if (loader->own && !loader->remote && boot_tree_is_profile(choice->profile)) {
		snprintf(decision->tree, sizeof decision->tree, "%s", choice->image);
		if (boot_tree_keeps_names(source, client, choice))
			name = strchr(name, '/') + 1;
	} else if (!loader->remote &&
		   (boot_choice_wraps_ipxe_file(choice) || boot_tree_hides(source, client, name))) {
		/* A name with a version is never looked up in a tree. */
		snprintf(image, sizeof image, "%.*s", (int)strcspn(name, "/"), name);
		boot_image_refer(source, image, version, sizeof version);
		name += strcspn(name, "/");
	}
	struct strbuf file = strbuf_over(decision->file, sizeof decision->file);

	strbuf_printf(&file, "%s%s", version, name);
}

static void decide_file(const struct boot_source *source, const struct boot_choice *choice,
	const struct boot_client *client, const char *file, struct boot_decision *decision)
{
	struct boot_loader loader;
	struct diag problem;

	if (boot_loader_of_file(source, choice, file, &loader, &problem))
		decide_loader(source, choice, client, &loader, decision);
	else
		decide_none(decision, DIAG_AS(&problem));
}

static bool lacks_features(const struct boot_choice *choice, const struct boot_client *client)
{
	bool has_menu =
		choice->builtin == BOOT_BUILTIN_MENU || boot_profile_has_menu(choice->profile);

	return client->is_limited || (client->no_menu && has_menu);
}

/* Should a ROM that is an iPXE start this loader first (FIELD 38)? With own_ipxe the ROM and the
 * loader have the same features, and only undionly surely shows that it was chainloaded. A limited
 * ROM gets whatever a plain PXE ROM would run the script with. */
static bool wants_loader(const struct boot_choice *choice, const struct boot_client *client,
	const struct boot_loader *loader)
{
	if (!lacks_features(choice, client))
		return (client->arch == UINT16_MAX || client->arch == DHCP4_ARCH_BIOS) &&
		       strstr(loader->path, "undionly") != NULL;
	return boot_is_ipxe_file(loader->path) || choice->local ||
	       (boot_choice_has_script(choice, client->arch) &&
		       nbp_find(choice->profile, NBP_IPXE) == NULL);
}

/* A chainloaded iPXE gets the script whatever it lacks, which ends the loop. DHCPv6 shows neither
 * features nor chainloading, so there the ROM gets the script. */
static bool decide_own_ipxe(const struct boot_source *source, const struct boot_choice *choice,
	const struct boot_client *client, struct boot_decision *decision)
{
	/* The local disk has no loader of its own, but its script needs an iPXE too. */
	const struct boot_choice of_cluster = {.settings = choice->settings, .image = ""};
	bool is_asked_for = choice->profile != NULL && choice->profile->own_ipxe && !choice->local;
	struct diag problem;
	struct boot_loader loader;

	if (!(is_asked_for || lacks_features(choice, client)) || client->is_chainloaded ||
		ip_is6(decision->server_ip) ||
		!boot_loader_find(source, choice->local ? &of_cluster : choice, client->arch,
			&loader, &problem) ||
		loader.remote || !wants_loader(choice, client, &loader))
		return false;
	decide_loader(source, choice, client, &loader, decision);
	/* Other programs, shim among them, derive the paths of further files from the file name. */
	if (decision->tree[0] == '\0' && boot_is_ipxe_file(loader.path) &&
		strcasestr(basename(loader.path), "shim") == NULL) {
		memcpy(loader.path, decision->file, sizeof loader.path);
		snprintf(decision->file, sizeof decision->file, "tftp://%s/%.400s",
			TEXT_IP(decision->server_ip), loader.path);
	}
	return true;
}

/* iPXE gets its script, unless the profile names a file for iPXE, or has nothing but another program
 * for it to start. That may be the site's own iPXE. Once that runs, it follows its built-in script,
 * and if it has none, the cluster's script ends the loop. */
static void decide_ipxe(const struct boot_source *source, const struct boot_choice *choice,
	const struct boot_client *client, const char *base, struct boot_decision *decision)
{
	struct boot_loader loader;
	struct diag problem;
	const char *file = nbp_find(choice->profile, NBP_IPXE);

	if (!boot_choice_fits_arch(source, choice, client->arch, &problem)) {
		decide_none(decision, DIAG_AS(&problem));
		return;
	}
	if (decide_own_ipxe(source, choice, client, decision))
		return;
	if (!choice->local && file != NULL && !boot_choice_wraps_ipxe_file(choice)) {
		decide_file(source, choice, client, file, decision);
		return;
	}
	decision->kind = choice->local ? BOOT_LOCAL : BOOT_SCRIPT;
	script_url(choice, client, base, decision);
	if (choice->local || boot_choice_has_script(choice, client->arch)) {
		if (client->no_http && !client->is_chainloaded &&
			strncmp(decision->file, "http", 4) == 0)
			decide_none(decision, CODE(loader_missing__http),
				"the machine's iPXE was built without HTTP, and the cluster has no iPXE to "
				"give it");
		return;
	}
	if (!boot_loader_find(source, choice, client->arch, &loader, &problem))
		decide_none(decision, DIAG_AS(&problem));
	else if (loader.remote || !boot_is_ipxe_file(loader.path) ||
		 (loader.own && !client->is_chainloaded))
		decide_loader(source, choice, client, &loader, decision);
}

/* Turns the name that decide_loader() has chosen into a URL. */
static void decide_http(const char *base, struct boot_decision *decision)
{
	char path[sizeof decision->file];
	struct strbuf url;

	memcpy(path, decision->file, sizeof path);
	if (decision->remote && !nbp_is_url(path)) {
		decide_none(decision, CODE(loader_needs_url),
			"UEFI HTTP Boot requires a URL, but the profile's boot loader is on a "
			"TFTP server");
		return;
	}
	decision->kind = BOOT_HTTP;
	if (decision->remote)
		return;
	url = strbuf_over(decision->file, sizeof decision->file);
	strbuf_printf(&url, "%s/", base);
	boot_url_path(&url, path);
	if (url.overflowed)
		decide_none(decision, CODE(boot_file_too_long),
			"the path of the boot loader is too long");
}

/* Enrolled firmware gets `base`, a plain URL, only while no node serves HTTPS. */
static void decide_https(const struct boot_source *source, const struct boot_client *client,
	const char *base, struct boot_decision *decision)
{
	ipaddr ip = boot_https_server(source, decision->server_ip);
	char secure[BOOT_URL_BASE_BYTES];

	if (ip != 0 && boot_https_is_enrolled(source, client, NULL)) {
		boot_https_base(source, ip, secure);
		base = secure;
	}
	decide_http(base, decision);
}

static void decide_rom(const struct boot_source *source, const struct boot_choice *choice,
	const struct boot_client *client, const char *base, struct boot_decision *decision)
{
	struct boot_loader loader;
	struct diag problem;

	if (choice->local) {
		decide_disk(client, decision);
		return;
	}
	if (!boot_loader_find(source, choice, client->arch, &loader, &problem)) {
		decide_none(decision, DIAG_AS(&problem));
		return;
	}
	decide_loader(source, choice, client, &loader, decision);
	if (client->is_http)
		decide_https(source, client, base, decision);
}

/* DHCPv6 has no next server: the boot file is always a URL (RFC 5970 §3.1). Only iPXE may have an
 * IPv4 address as well. */
static void decide_url6(const struct boot_client *client, struct boot_decision *decision)
{
	ipaddr server_ip = decision->remote ? decision->next_server_ip : decision->server_ip;
	bool is_url = nbp_is_url(decision->file);
	char path[sizeof decision->file];
	struct strbuf url;

	decision->next_server_ip = 0;
	if (is_url)
		server_ip = boot_url_ip(decision->file);
	if (decision->file[0] == '\0' || (is_url && (client->is_ipxe || server_ip == 0)))
		return;
	if (!ip_is6(server_ip)) {
		decide_none(decision, CODE(loader_needs_ip6),
			"the profile's boot loader is on an IPv4 server, which an IPv6 client cannot "
			"reach");
		return;
	}
	if (is_url)
		return;
	memcpy(path, decision->file, sizeof path);
	url = strbuf_over(decision->file, sizeof decision->file);
	strbuf_printf(&url, "tftp://%s/", TEXT_IP_HOST(server_ip));
	boot_url_path(&url, path);
	if (url.overflowed)
		decide_none(decision, CODE(boot_file_too_long),
			"the path of the boot loader is too long");
}

/* The next server is named unless the reply leads the client to the cluster. */
static void decide_servers(const Pxe__Profile *profile, struct boot_decision *decision)
{
	if (profile == NULL)
		return;
	snprintf(decision->server_name, sizeof decision->server_name, "%s", profile->server_name);
	if (decision->kind != BOOT_MENU && (decision->remote || decision->file[0] == '\0'))
		decision->next_server_ip = msg_ip_get(profile->next_server_ip);
}

void boot_decide_plain(const struct boot_source *source, const struct boot_client *client,
	ipaddr server_ip, struct boot_decision *ret_decision)
{
	struct boot_client plain = *client;
	struct boot_choice choice;

	memset(ret_decision, 0, sizeof *ret_decision);
	ret_decision->server_ip = server_ip;
	plain.is_pxe = false;
	plain.without_once = true;
	boot_choose(source, &plain, &choice);
	if (choice.cause == PXE__BOOT_CAUSE__BOOT_CAUSE_ERASURE_BARRED)
		return;
	if (nbp_find(choice.profile, NBP_ANY) != NULL) {
		snprintf(ret_decision->profile, sizeof ret_decision->profile, "%s",
			choice.profile_name);
		decide_file(source, &choice, &plain,
			boot_profile_loader(choice.profile, client->arch), ret_decision);
	}
	decide_servers(choice.profile, ret_decision);
	if (ip_is6(server_ip))
		decide_url6(&plain, ret_decision);
}

/* Menus of UEFI firmware are broken in many ways (FIELD 31), U-Boot, Raspberry Pis and DHCPv6 have
 * none: they get iPXE, which shows the menu by its script, or the profile's own program. */
static bool shows_menu(const struct boot_choice *choice, const struct boot_client *client)
{
	return boot_profile_has_menu(choice->profile) && !client->is_ipxe && !client->is_http &&
	       (client->arch == UINT16_MAX || client->arch == DHCP4_ARCH_BIOS);
}

void boot_decide(const struct boot_source *source, const struct boot_client *client,
	ipaddr server_ip, uint16_t http_port, struct boot_decision *ret_decision)
{
	struct boot_choice choice;
	char base[64];

	assert(source != NULL && client != NULL && ret_decision != NULL);
	memset(ret_decision, 0, sizeof *ret_decision);
	ret_decision->server_ip = server_ip;
	boot_choose(source, client, &choice);
	if (choice.host != NULL) {
		snprintf(ret_decision->host, sizeof ret_decision->host, "%s", choice.host->name);
		ret_decision->ignore = choice.host->ignore;
	}
	if (choice.profile_name != NULL) {
		snprintf(ret_decision->profile, sizeof ret_decision->profile, "%s",
			choice.profile_name);
	}
	if (!client->is_pxe && !client->is_http && !client->is_ipxe) {
		if (ret_decision->ignore)
			decide_none(ret_decision, DIAG_AS(&choice.problem));
		else
			decide_none(ret_decision, NO_CODE, "not a network boot client");
		return;
	}
	base_url(server_ip, http_port, base, sizeof base);
	boot_choose_of_menu(source, client, &choice);
	if (choice.problem.text[0] != '\0') {
		decide_problem(&choice, client, ret_decision);
		return;
	}
	snprintf(ret_decision->profile, sizeof ret_decision->profile, "%s", choice.profile_name);
	if (!ip_is6(server_ip) && shows_menu(&choice, client)) {
		ret_decision->kind = BOOT_MENU;
		ret_decision->menu = choice.profile->menu;
		ret_decision->hidden_items =
			boot_iso_hidden_items(source, choice.profile->menu, DHCP4_ARCH_BIOS);
	} else if (client->is_ipxe) {
		decide_ipxe(source, &choice, client, base, ret_decision);
	} else {
		decide_rom(source, &choice, client, base, ret_decision);
	}
	decide_servers(choice.profile, ret_decision);
	if (ip_is6(server_ip))
		decide_url6(client, ret_decision);
}
