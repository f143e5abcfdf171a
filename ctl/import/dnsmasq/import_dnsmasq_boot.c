/* dnsmasq's dhcp-boot, and its PXE menus, which become profiles.
 *
 * A client's menu has the pxe-service lines of its architecture and its tags. A client for which
 * there are none gets the file of dhcp-boot. */
#include "ctl/import/common/import_boot.h"
#include "ctl/import/dnsmasq/import_dnsmasq.h"
#include "ctl/import/source/old_client.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <glob.h>
#include <string.h>

#define WAIT_FOR_KEY 255 /* as the timeout of a prompt */

struct dnsmasq_service {
	const struct dnsmasq_line *line;
	struct dnsmasq_tags tags;
	uint16_t arch;
	const char *text, *server; /* server NULL: dnsmasq itself */
	const char *file;          /* NULL: a boot server type */
	uint64_t type;             /* 0: the local disk */
};

static void say_boot(struct dnsmasq *dn, const struct dnsmasq_line *line, struct old_cond *when,
	const char *const words[3])
{
	old_say_text(dn->old, dn->old->global, line->at, when, OLD_BOOT_FILE, words[0]);
	old_say_text(dn->old, dn->old->global, line->at, when, OLD_BOOT_NAME, words[1]);
	old_say_text(dn->old, dn->old->global, line->at, when, OLD_BOOT_SERVER, words[2]);
}

/* dhcp-boot=[tag:X,]FILE[,NAME[,ADDRESS]]: without an address dnsmasq itself is the server. */
void dnsmasq_on_boot(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct dnsmasq_tags tags = dnsmasq_tags(dn, line);
	size_t rest = line->count - tags.count;
	const char *words[3] = {"", "", ""};

	if (rest == 0 || rest > 3) {
		dnsmasq_left_out(dn, line, "dhcp-boot: expected FILE[,NAME[,ADDRESS]]");
		return;
	}
	memcpy(words, line->words + tags.count, rest * sizeof words[0]);
	dnsmasq_once(dn, line, "dhcp-boot", &tags);
	say_boot(dn, line, tags.when, words);
}

/* --- lines of menus --- */

static struct old_cond *clients_of(
	struct dnsmasq *dn, const struct dnsmasq_service *service, uint16_t arch)
{
	const uint8_t number[] = {(uint8_t)(arch >> 8), (uint8_t)arch};

	return old_all(dn->old, service->tags.when,
		old_is(dn->old, (struct old_field){93, 0}, 0, number, sizeof number, false));
}

/* A Pi chooses its files itself, but its profile must name one that exists. Since the Pi 4, a tree
 * needs no bootcode.bin, and may have only a directory for each machine. NULL: none was found. */
static const char *find_raspberry_file(struct dnsmasq *dn)
{
	static const char *const patterns[] = {"bootcode.bin", "start4.elf", "config.txt",
		"boot.img", "*/start4.elf", "*/config.txt", "*/boot.img"};
	const char *root = import_boot_directory(dn->im, dn->old->tftp_root), *file = NULL;

	if (root == NULL || !import_has_files(dn->im) || strpbrk(root, "*?[\\") != NULL)
		return NULL;
	for (size_t i = 0; i < ARRAY_COUNT(patterns) && file == NULL; i++) {
		glob_t found = {0};

		if (glob(import_text(dn->im, "%s/%s", root, patterns[i]), 0, NULL, &found) == 0)
			file = import_text(dn->im, "%s", found.gl_pathv[0] + strlen(root) + 1);
		globfree(&found);
	}
	return file;
}

/* A Pi claims to be a BIOS, and looks for its text in the menu. The cluster treats it as an
 * architecture of its own, and sends that text with any boot file. */
static void say_raspberry(struct dnsmasq *dn, const struct dnsmasq_service *service)
{
	const char *file = find_raspberry_file(dn);

	dnsmasq_note(dn, service->line, "this item becomes a profile for the architecture rpi%s",
		file != NULL ? ""
			     : ". If the TFTP root has no bootcode.bin, name another of the "
			       "Pi's files under nbp:");
	say_boot(dn, service->line, clients_of(dn, service, DHCP4_ARCH_RPI),
		(const char *const[]){file != NULL ? file : "bootcode.bin", "",
			service->server != NULL ? service->server : ""});
}

/* pxe-service=[tag:X,]CSA,TEXT[,BASENAME or TYPE[,SERVER]] */
void dnsmasq_on_pxe_service(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct dnsmasq_service service = {.line = line, .tags = dnsmasq_tags(dn, line)};
	const char *const *words = line->words + service.tags.count;
	size_t count = line->count - service.tags.count;
	int32_t arch = count < 2 ? -1 : dhcp4_arch_parse(words[0]);

	if (count > 4 || arch < 0) {
		dnsmasq_left_out(dn, line, "pxe-service: expected ARCHITECTURE,TEXT,FILE");
		return;
	}
	service.arch = (uint16_t)arch;
	service.text = words[1];
	service.server = count > 3 ? words[3] : NULL;
	/* dnsmasq adds the layer to a name without a suffix. */
	if (count > 2 && text_u64_parse(words[2], UINT16_MAX, &service.type) != 0)
		service.file = strchr(words[2], '.') != NULL
				       ? words[2]
				       : import_text(dn->im, "%s.0", words[2]);
	if (arch == DHCP4_ARCH_BIOS && strstr(service.text, "Raspberry Pi Boot") != NULL) {
		say_raspberry(dn, &service);
		/* PCs also saw the item. They keep it if it led all of them to the local disk. */
		if (service.tags.count > 0 || service.file != NULL)
			return;
	}
	if (dn->service_count == DNSMASQ_SERVICES_MAX)
		dnsmasq_left_out(dn, line, "more than %u pxe-service lines", DNSMASQ_SERVICES_MAX);
	else
		ARRAY_PUSH(dn->services, dn->service_count, service);
}

/* pxe-prompt=TEXT[,SECONDS] */
void dnsmasq_on_pxe_prompt(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	const struct dnsmasq_tags tags = dnsmasq_tags(dn, line);
	uint64_t timeout_s = WAIT_FOR_KEY;

	if (tags.count > 0 || line->count < 1 || line->count > 2 ||
		(line->count == 2 && text_u64_parse(line->words[1], 255, &timeout_s) != 0)) {
		dnsmasq_left_out(dn, line, "pxe-prompt: expected TEXT[,SECONDS], without tags");
		return;
	}
	dnsmasq_once(dn, line, "pxe-prompt", &tags);
	dn->prompt = line->words[0];
	dn->prompt_s = (unsigned)timeout_s;
}

/* --- menus --- */

static bool is_item_of(const struct dnsmasq_service *item, const struct dnsmasq_service *menu)
{
	return item->arch == menu->arch &&
	       (item->tags.count == 0 || strcmp(item->tags.text, menu->tags.text) == 0);
}

static const char *program_profile(struct dnsmasq *dn, const struct dnsmasq_service *service)
{
	struct yaml_tree *tree = import_tree(dn->im);
	struct yaml_node *profile = import_recall(dn->im, "dnsmasq program", service->file);
	const char *path = service->file;

	if (profile == NULL) {
		profile = import_named(dn->im, "profiles",
			import_free_name(
				dn->im, "profiles", import_boot_name(dn->im, service->file)));
		import_remember(dn->im, "dnsmasq program", service->file, profile);
	}
	if (!import_boot_is_url(service->file)) {
		path = import_boot_take_file(dn->im, service->line->at, dn->old->tftp_root, path);
		yaml_set(tree, profile, "image", IMPORT_BOOT_IMAGE);
	}
	yaml_set(tree, yaml_map(tree, profile, "nbp"), import_boot_arch(dn->im, service->arch),
		path);
	return yaml_get(profile, "name");
}

static void put_item(
	struct dnsmasq *dn, struct yaml_node *menu, const struct dnsmasq_service *service)
{
	struct yaml_tree *tree = import_tree(dn->im);
	struct yaml_node *item = yaml_tree_add(tree, yaml_list(tree, menu, "items"), YAML_MAP);
	uint32_t ip;

	yaml_set(tree, item, "text", service->text);
	if (service->file != NULL)
		yaml_set(tree, item, "profile", program_profile(dn, service));
	else if (service->type == 0)
		yaml_set(tree, item, "profile", "local");
	else
		yaml_set_plain(
			tree, item, "type", import_text(dn->im, "%u", (unsigned)service->type));
	if (service->server != NULL && service->file == NULL &&
		text_ip4_parse(service->server, &ip) == 0)
		yaml_add(tree, item, "server_ip", service->server);
	else if (service->server != NULL)
		import_remark(dn->im, IMPORT_TODO, service->line->at, item,
			"this item was on the server %s. To keep it there, set next_server: in "
			"the item's profile, or server_ip: on an item with a type",
			service->server);
}

static const char *menu_profile(
	struct dnsmasq *dn, const struct dnsmasq_service *first, size_t count)
{
	struct yaml_tree *tree = import_tree(dn->im);
	struct yaml_node *profile =
		import_named(dn->im, "profiles", import_free_name(dn->im, "profiles", "pxe-menu"));
	struct yaml_node *menu = yaml_map(tree, profile, "menu");
	bool has_local = false;

	if (dn->prompt != NULL)
		yaml_set(tree, menu, "prompt", dn->prompt);
	if (dn->prompt != NULL || count > 1)
		yaml_set_plain(tree, menu, "timeout",
			import_text(
				dn->im, "%u", dn->prompt != NULL ? dn->prompt_s : WAIT_FOR_KEY));
	for (size_t i = 0; i < dn->service_count; i++) {
		const struct dnsmasq_service *item = &dn->services[i];
		const bool is_local = item->file == NULL && item->type == 0;

		if (!is_item_of(item, first))
			continue;
		if (is_local && has_local)
			dnsmasq_note(dn, item->line,
				"the menu shows only the first of its items for the local disk");
		else
			put_item(dn, menu, item);
		has_local = has_local || is_local;
	}
	return yaml_get(profile, "name");
}

/* dnsmasq gives UEFI its only service on port 4011, which it answers only as a proxy. */
static void check_uefi(
	struct dnsmasq *dn, const struct dnsmasq_service *service, const struct old_cond *when)
{
	for (const struct old_scope *at = dn->old->first[OLD_SUBNET]; at != NULL; at = at->next) {
		struct old_asker asker;
		struct old_answer answer;

		old_kind_asker(service->arch, false, &asker);
		asker.subnet = at;
		old_ask(dn->old, &asker, &answer);
		const struct old_value *file = answer.said[OLD_BOOT_FILE];
		if (at->is_proxy || file == NULL || strcmp(file->text, service->file) == 0 ||
			!old_holds(dn->old, &asker, when))
			continue;
		old_look(dn->old, dn->old->global, service->line->at,
			"UEFI clients get %.150s here. dnsmasq also offered them %.150s (line %u); "
			"check which of the two they booted",
			service->file, file->text, file->at.line);
		return;
	}
}

/* One program is no choice. BIOS clients without tags keep their menu of one item. */
static void say_menu(struct dnsmasq *dn, const struct dnsmasq_service *first)
{
	struct old_cond *when = clients_of(dn, first, first->arch);
	size_t count = 0;

	for (size_t i = 0; i < dn->service_count; i++)
		count += is_item_of(&dn->services[i], first);
	bool is_uefi = first->arch >= DHCP4_ARCH_UEFI_X86;
	if (count > 1 || first->file == NULL || (!is_uefi && first->tags.count == 0)) {
		old_say_text(dn->old, dn->old->global, first->line->at, when, OLD_PROFILE,
			menu_profile(dn, first, count));
		return;
	}
	if (is_uefi)
		check_uefi(dn, first, when);
	say_boot(dn, first->line, when,
		(const char *const[]){first->file, "", first->server != NULL ? first->server : ""});
}

/* Menus for tags come last, so that they override those without. */
void dnsmasq_end_menus(struct dnsmasq *dn)
{
	for (int has_tags = 0; has_tags < 2; has_tags++) {
		for (size_t i = 0; i < dn->service_count; i++) {
			const struct dnsmasq_service *at = &dn->services[i];
			const char *key = import_text(dn->im, "%u %s", at->arch, at->tags.text);

			if ((at->tags.count > 0) == has_tags &&
				import_is_new(dn->im, "dnsmasq menu", key))
				say_menu(dn, at);
		}
	}
}
