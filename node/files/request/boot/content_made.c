/* What is made for the machine that asks: scripts, templates and configurations. */
#include "node/boot/boot_service.h"

#include "node/boot/boot_https.h"
#include "node/boot/boot_url.h"
#include "node/boot/script/boot_detour.h"
#include "node/boot/vars/boot_vars.h"
#include "node/files/request/boot/content_made.h"
#include "node/files/request/boot/content_queue.h"
#include "node/files/request/machine/content_answers.h"
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/profile/initrd.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/state/levels.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* ---- nodes */

struct base_list {
	char url[MODEL_MEMBERS_MAX + 2][BOOT_URL_BASE_BYTES];
	const char *pointers[MODEL_MEMBERS_MAX + 2];
	size_t count;
	bool is6;              /* the family in which nodes are named */
	const char *interface; /* and the interface */
};

static void base_add_url(struct base_list *list, const char *url)
{
	if (list->count == MODEL_MEMBERS_MAX + 2 ||
		ARRAY_HAS_TEXT(list->pointers, list->count, url))
		return;
	list->pointers[list->count] = strcpy(list->url[list->count], url);
	list->count++;
}

static void base_add(struct base_list *list, ipaddr ip, uint32_t port)
{
	char url[BOOT_URL_BASE_BYTES];

	/* A URL cannot name the interface that a link-local IPv6 address requires. */
	if (ip == 0 || (ip_is6(ip) && ip_is_link_local(ip)) || port == 0)
		return;
	url_base("http", ip, port, url);
	base_add_url(list, url);
}

/* This node as the client reached it, then by its own address. */
static void base_add_self(const struct content_request *request, const Pxe__Settings *settings,
	const Pxe__Member *self, struct base_list *list)
{
	uint32_t port = request->local_port;

	if (port == 0 && self != NULL)
		port = self->http_port;
	if (!msg_is_service_ip(settings, request->local_ip))
		base_add(list, request->local_ip, port);
	if (self != NULL && msg_member_serves(self))
		base_add(list, msg_member_ip_on(self, list->interface, list->is6), self->http_port);
}

/* From the one after us on, so that machines of several nodes spread. */
static void base_add_others(const struct request_context *context, struct content_kv *state,
	const struct content_nodes *nodes, bool live, struct base_list *list)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(state->model, members, MODEL_MEMBERS_MAX), own = 0;

	for (size_t i = 0; i < count; i++)
		own = members[i]->id == context->self ? i : own;
	for (size_t i = 0; i < count; i++) {
		const Pxe__Member *member = members[(own + i) % count];
		if (member->id != context->self && msg_member_serves(member) && !member->removing &&
			content_node_is_live(nodes, member->id, list->interface) == live)
			base_add(list, msg_member_ip_on(member, list->interface, list->is6),
				member->http_port);
	}
}

/* The machine's service address: wherever it is, it answers. Then the nodes' own addresses, for
 * when nobody has that one: the others that live, and this node, which is the one that is lost if
 * it was the holder [P5]. Those that do not would cost each machine 16 s a round: they stand there
 * only if nobody else does. Without the majority service addresses may be out of reach: they come
 * last then. */
static void base_urls(
	struct request_context *context, const struct content_boot *boot, struct base_list *list)
{
	const Pxe__Settings *settings = model_settings(boot->state->model);
	const Pxe__Member *self = model_member(boot->state->model, context->self);
	struct boot_service service = {0, 0};
	struct content_nodes nodes;
	bool told = content_source_get_nodes(context->config.content, &nodes);
	bool has_service = boot_service_of(&boot->source, &boot->client, &service);

	list->count = 0;
	list->is6 = boot_client_is6(&boot->client);
	list->interface = boot_client_interface(&boot->source, &boot->client);
	if (has_service && !nodes.isolated)
		base_add(list, service.ip, service.http_port);
	bool is_holder = has_service && msg_is_service_ip(settings, boot->request->local_ip);
	if (!is_holder)
		base_add_self(boot->request, settings, self, list);
	base_add_others(context, boot->state, &nodes, true, list);
	base_add_self(boot->request, settings, self, list);
	if (!told || nodes.isolated || list->count < 2)
		base_add_others(context, boot->state, &nodes, false, list);
	if (has_service && nodes.isolated)
		base_add(list, service.ip, service.http_port);
	/* Nodes need no IPv6 address besides the service address that was just reached. */
	if (list->count == 0 && list->is6 && self != NULL)
		base_add(list, boot->request->local_ip, self->http_port);
}

/* All nodes answer a relayed DHCP request, and the leader is first. Without a service address, such a
 * machine therefore starts at any live node. Only the generated script for a kernel does so, because
 * it falls back to the other nodes. */
static void spread_relayed(
	const struct content_boot *boot, const struct content_nodes *nodes, struct base_list *list)
{
	const struct model *model = boot->state->model;
	const Pxe__Profile *profile = boot->choice.profile;
	const Pxe__Subnet *subnet = model_subnet_of(model, boot->client.subnet_ip);

	if (profile == NULL || profile->kernel[0] == '\0' || profile->script[0] != '\0' ||
		subnet == NULL || msg_subnet_has(subnet, boot->request->local_ip) ||
		nodes->isolated || list->count < 2 || list->count > nodes->live_count ||
		boot_service_is_url(model_settings(model), list->url[0]) ||
		boot_service_advice(&boot->source, &boot->client).avoids_any)
		return;
	size_t first = hash_mixed(boot->client.mac, boot->client.mac_bytes, 0) % list->count;
	for (size_t i = 0; i < list->count; i++)
		list->pointers[i] = list->url[(first + i) % list->count];
}

/* A machine that has waited downloads from the node that admits it. Its kernel arguments name the first
 * URL, which must remain a service address. Returns false for any other machine. */
static bool start_here(struct content_boot *boot, struct base_list *list)
{
	const Pxe__Settings *settings = model_settings(boot->state->model);
	const Pxe__Member *self = model_member(boot->state->model, boot->owner->self);
	const ipaddr ip = content_queue_server(boot);

	if (ip == 0 || self == NULL || list->count == 0)
		return false;
	const struct base_list usual = *list;

	boot->client.skips_first_node =
		!msg_is_service_ip(settings, ip) && boot_service_is_url(settings, usual.url[0]);
	list->count = boot->client.skips_first_node ? 1 : 0;
	base_add(list, ip, self->http_port);
	for (size_t i = 0; i < usual.count; i++)
		base_add_url(list, usual.url[i]);
	return true;
}

/* ---- answers */

/* Is the boot still to be claimed, so that the machine has to ask again? When it has asked too often,
 * it gets its usual profile, unless that erases a disk [P10]. */
static bool is_unclaimed(struct content_boot *boot, struct content *content)
{
	const struct content_outcome *outcome = boot->request->outcome;

	/* The log has judged the claim with the records of all machines, which this thread lacks. */
	if (outcome != NULL && outcome->verdict == CONTENT_DENIED &&
		!boot_choice_has_secrets(&boot->choice)) {
		boot->client.bar = outcome->reason;
		content_boot_choose(boot);
	}
	if (boot->retry >= BOOT_CLAIM_RETRIES) {
		boot->client.without_erasure = true;
		content_boot_without_once(boot);
	}
	if (content_boot_claim(boot, content) == 0) {
		return content->kind != CONTENT_CLAIM && content->kind != CONTENT_REFUSED &&
		       content_ticket_issue(boot, content) != 0;
	}
	if (boot->choice.is_once || boot->choice.erases)
		return true;
	boot->client.without_erasure = true; /* a menu does not wait, but omits such items */
	content_boot_without_once(boot);
	return false;
}

/* Newer UEFI builds of iPXE run autoexec.ipxe instead of sending DHCP requests. Would the script
 * that DHCP names be another than the one for this address? Without a quorum, the machine's
 * architecture and UUID may not be recorded. iPXE inherits no IPv6 address from the firmware, so it
 * needs DHCPv6 in any case. A one-time boot needs DHCP for its boot number. */
static bool needs_dhcp(struct request_context *context, const struct content_boot *boot)
{
	const struct model *model = boot->state->model;
	const Pxe__Subnet *subnet = model_subnet_of(model, boot->client.subnet_ip);
	Pxe__DhcpMode mode = model_dhcp_mode(model, subnet);
	struct content_nodes nodes;

	if (boot_client_is6(&boot->client))
		return subnet != NULL && mode != PXE__DHCP_MODE__DHCP_OFF;
	(void)content_source_get_nodes(context->config.content, &nodes);
	return mode != PXE__DHCP_MODE__DHCP_OFF &&
	       (boot->client.mac_bytes == 0 || nodes.isolated || once_is_open(boot->choice.once) ||
		       model_matches_dhcp_options(model));
}

/* Does an iPXE that may be able to use HTTPS ask in clear? The local disk is not worth the detour. */
static bool wants_first_script(const struct content_boot *boot)
{
	char value[8];

	return !boot->client.by_https && !boot->choice.local &&
	       (boot->client.is_autoexec ||
		       content_query(boot->query, BOOT_HTTPS_TRY_NAME, value, sizeof value) == 0);
}

/* A request for a template does not name the profile. Without a quorum, no choice is recorded. */
static void await_choice(
	const struct content_boot *boot, const struct content_nodes *nodes, struct content *content)
{
	const struct boot_client *client = &boot->client;
	const Pxe__Profile *profile = boot->choice.profile;
	struct content_claim *claim = &content->claim;

	if ((client->profile[0] == '\0' && !client->has_item) || client->mac_bytes == 0 ||
		profile == NULL || profile->n_templates == 0 ||
		strcmp(client->last_profile, profile->name) == 0 || nodes->isolated ||
		boot->request->claim_tried || boot->request->by_tftp ||
		content->kind == CONTENT_REFUSED)
		return;
	claim->is_choice_only = content->kind != CONTENT_CLAIM;
	content->kind = CONTENT_CLAIM;
	snprintf(claim->chosen_profile, sizeof claim->chosen_profile, "%s", profile->name);
	memcpy(claim->mac, client->mac, sizeof claim->mac);
	claim->mac_bytes = client->mac_bytes;
}

/* A script that only requests the real one in a better way; NULL: none is needed. */
static char *detour_script(const struct content_boot *boot, const struct base_list *bases)
{
	if (bases->count > 0 && content_identify_asks(boot))
		return boot_script_identify(&boot->source, &boot->client, bases->pointers,
			bases->count, wants_first_script(boot));
	return wants_first_script(boot) ? boot_script_first(&boot->source, &boot->client,
						  bases->pointers, bases->count)
					: NULL;
}

static char *claimed_script(const struct content_boot *boot, const struct base_list *bases)
{
	char value[8], *guard = NULL;

	if (content_query(boot->query, BOOT_GUARDED_NAME, value, sizeof value) != 0)
		guard = boot_script_guard(
			&boot->source, &boot->client, bases->pointers, bases->count);
	return guard != NULL
		       ? guard
		       : boot_script(&boot->source, &boot->client, bases->pointers, bases->count);
}

int content_open_script(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_boot boot;
	struct base_list bases;
	struct content_nodes nodes;
	bool unclaimed;
	char *text;
	int err;

	content_boot_init(&boot, context, state, request, path);
	content_boot_choose(&boot);
	if (path->is_autoexec && needs_dhcp(context, &boot))
		return -ENOENT;
	if (content_identify_waits(&boot, path, content, &err))
		return err;
	if (content_tree_owns_script(&boot, path))
		return -ENOENT;
	base_urls(context, &boot, &bases);
	(void)content_source_get_nodes(context->config.content, &nodes);
	boot.source.tls = &nodes.tls;
	text = detour_script(&boot, &bases);
	if (text != NULL) { /* it claims nothing, and does not count as the boot's script */
		content_boot_name(&boot, content);
		content_set_text(content, text, PXE__BOOT_STAGE__STAGE_FILE);
		return 0;
	}
	if (content_queue_script(&boot, bases.pointers, bases.count, content))
		return 0;
	content->script = true;
	unclaimed = is_unclaimed(&boot, content);
	if (!unclaimed)
		await_choice(&boot, &nodes, content);
	content_boot_name(&boot, content);
	if (content->kind == CONTENT_CLAIM || content->kind == CONTENT_REFUSED)
		return 0;
	if (!unclaimed && !start_here(&boot, &bases))
		spread_relayed(&boot, &nodes, &bases);
	boot.source.problem = &(struct diag){0};
	text = unclaimed ? boot_script_unclaimed(&boot.source, &boot.client, boot.retry,
				   bases.pointers, bases.count)
			 : claimed_script(&boot, &bases);
	content_set_text(content, text, PXE__BOOT_STAGE__STAGE_SCRIPT);
	content_boot_post_problem(&boot, content);
	content_identify_report(&boot);
	return 0;
}

void content_hash_text(struct content *content)
{
	sha256_of(content->text, (size_t)content->bytes, content->sha256);
	content->has_sha256 = true;
}

/* Behind a service address, all nodes render a seed to the same bytes. Without one, URLs must name a
 * node that is known to be up, which is this one. */
static void name_nodes_alike(
	const struct content_boot *boot, struct base_list *list, struct boot_source *source)
{
	const struct model *model = boot->state->model;
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	if (list->count == 0 || !boot_service_is_url(model_settings(model), list->url[0]))
		return;
	list->count = 1;
	for (size_t i = 0; i < count; i++)
		if (msg_member_serves(members[i]) && !members[i]->removing)
			base_add(list, msg_member_ip_on(members[i], list->interface, list->is6),
				members[i]->http_port);
	if (boot->choice.is_once && model_member(model, boot->choice.once->node) != NULL)
		source->self = boot->choice.once->node;
}

/* A boot stays with the node that has worked, so a template names the address at which it was
 * requested. A seed does so only if the script has fallen back to this node's own address: see
 * name_nodes_alike() and start_here(). */
static void stay_here(const struct content_boot *boot, bool is_seed, struct base_list *list)
{
	const struct model *model = boot->state->model;
	const Pxe__Member *self = model_member(model, boot->owner->self);
	const struct steer_advice advice = boot_service_advice(&boot->source, &boot->client);
	const ipaddr ip = boot->request->local_ip;

	if (self == NULL || advice.script_node == 0 || ip_is6(ip) != list->is6)
		return;
	if (is_seed ? advice.script_node == self->id || msg_is_service_ip(model_settings(model), ip)
		    : advice.kernel_node != self->id)
		return;
	const struct base_list usual = *list;

	list->count = 0;
	base_add(list, ip, self->http_port);
	for (size_t i = 0; i < usual.count; i++)
		base_add_url(list, usual.url[i]);
}

int content_render(const struct content_boot *boot, const Pxe__Template *template,
	const struct template_values *secrets, char **ret_text, struct diag *ret_error)
{
	struct boot_source source = boot->source;
	struct base_list bases;
	struct boot_vars vars;

	base_urls(boot->owner, boot, &bases);
	stay_here(boot, secrets != NULL, &bases);
	if (secrets != NULL)
		name_nodes_alike(boot, &bases, &source);
	boot_vars_init(&vars, &source, &boot->client, &boot->choice, bases.pointers, bases.count);
	vars.fallback = secrets;
	return boot_vars_render_template(&vars, template, ret_text, ret_error);
}

int content_render_args(const struct content_boot *boot, char **ret_args, struct diag *ret_error)
{
	struct base_list bases;
	struct boot_vars vars;

	base_urls(boot->owner, boot, &bases);
	boot_vars_init(
		&vars, &boot->source, &boot->client, &boot->choice, bases.pointers, bases.count);
	return boot_vars_render_args(&vars, ret_args, ret_error);
}

/* cloud-init requests network-config beside meta-data, and retries for 10 s if it is missing. It treats
 * an empty document as it treats a missing one (read_seeded() in cloudinit/util.py). */
static const Pxe__Template *find_template(const Pxe__Profile *profile, const char *name)
{
	static char file[] = "network-config", text[] = "# no configuration\n";
	static const Pxe__Template empty = {
		.base = PROTOBUF_C_MESSAGE_INIT(&pxe__template__descriptor),
		.name = file,
		.text = text};
	const Pxe__Template *template = initrd_template(profile, name);

	if (template == NULL && strcmp(name, file) == 0 &&
		initrd_template(profile, "meta-data") != NULL)
		return &empty;
	return template;
}

int content_open_template(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_boot boot;
	const Pxe__Template *template;
	char *text;
	struct diag error;
	int err;

	content_boot_init(&boot, context, state, request, path);
	content_choose_for_template(&boot, path);
	content_port_follow(&boot, path);
	if (content_identify_waits(&boot, path, content, &err)) {
		/* A request has only one claim, and the template is not known yet. */
		if (err == 0 && content->kind == CONTENT_CLAIM)
			content_answers_confirm(&boot, content);
		return err;
	}
	template =
		boot.choice.profile != NULL ? find_template(boot.choice.profile, path->file) : NULL;
	if (template == NULL)
		return -ENOENT;
	content_boot_name(&boot, content);
	content_identify_report(&boot);
	err = content_ticket_guard_template(&boot, template, content);
	if (err != 0 || content->kind == CONTENT_REFUSED)
		return err;
	if (content_answers_withhold(&boot, template, content))
		return 0;
	if (content_answers_claim(&boot, template, content, &err) ||
		content_answers_wait(&boot, template, content, &err))
		return err;
	if (content_render(&boot, template, NULL, &text, &error) != 0) {
		content_set_unsound(content, error.code, mem_printf("%s\n", error.text),
			PXE__BOOT_STAGE__STAGE_TEMPLATE);
		return 0;
	}
	content_port_report(&boot, text);
	content_set_text(content, text, PXE__BOOT_STAGE__STAGE_TEMPLATE);
	content->media_type = content_media_type(template->name);
	if (boot.client.ticket[0] == '\0') /* else no cache may store it */
		content_hash_text(content);
	return 0;
}

/* ---- configurations of other loaders */

/* PXELINUX's names are U-Boot's, too; the firmware told which machine it is. */
static bool is_uboot(const struct content_path *path, uint16_t arch)
{
	const char *name = dhcp4_arch_name(arch);

	return path->kind == CONTENT_NAME_UBOOT ||
	       (name != NULL && (strstr(name, "arm") != NULL || strstr(name, "riscv") != NULL));
}

/* A name of the machine itself is there only if there is something to boot: its loader asks for
 * others after it. By UUID (PXELINUX writes the bytes as SMBIOS stores them, U-Boot as people do)
 * only hosts are known that say theirs; the others are found by the hardware address that is asked
 * for next. So are hosts that may be erased, because a claim needs the MAC address. */
static bool choose_by_name(struct content_boot *boot, const struct content_path *path)
{
	const struct boot_choice *choice = &boot->choice;
	struct boot_client *client = &boot->client;

	content_boot_choose(boot);
	if (!path->by_name || !path->has_uuid)
		return !path->by_name || choice->profile_name != NULL;
	if (choice->host == NULL) {
		text_uuid_swap(client->uuid, client->uuid);
		content_boot_choose(boot);
	}
	/* Other boards may have this UUID, so a claim names the machine if it is known. Its firmware is
	 * recorded under its MAC address. */
	if (choice->host != NULL && ((choice->host->n_mac == 0 && once_is_open(choice->once)) ||
					    content_identify_lacks_firmware(boot))) {
		content_boot_read_mac(boot, path);
		content_boot_read_machine(boot);
		content_boot_choose(boot);
	}
	return choice->host != NULL && choice->profile_name != NULL &&
	       (choice->host->n_mac == 0 ||
		       !(once_is_open(choice->once) || content_boot_erases(boot)));
}

int content_open_config(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_boot boot;
	struct base_list bases;
	unsigned retry;
	char *text;
	int err;

	content_boot_init(&boot, context, state, request, path);
	boot.embeds_items = true;
	bool is_found = choose_by_name(&boot, path);

	/* A UUID is only the first of the names that a loader tries. */
	if ((is_found || !path->has_uuid) && content_identify_waits(&boot, path, content, &err))
		return err;
	if (!is_found || content_tree_owns_config(&boot, path))
		return -ENOENT;
	base_urls(context, &boot, &bases);
	if (path->kind == CONTENT_NAME_GRUB && bases.count > 0 && content_identify_asks(&boot)) {
		text = boot_grub_identify(
			&boot.source, &boot.client, bases.pointers, bases.count, boot.retry);
		content_set_text(content, text, PXE__BOOT_STAGE__STAGE_FILE);
		return 0;
	}
	content->script = true;
	retry = is_unclaimed(&boot, content) ? boot.retry + 1 : 0;
	content_boot_name(&boot, content);
	if (content->kind == CONTENT_CLAIM || content->kind == CONTENT_REFUSED)
		return 0;
	boot.source.problem = &(struct diag){0};
	if (path->kind == CONTENT_NAME_GRUB) {
		text = boot_grub_config(
			&boot.source, &boot.client, bases.pointers, bases.count, retry);
	} else {
		text = boot_pxelinux_config(&boot.source, &boot.client, bases.pointers, bases.count,
			is_uboot(path, boot.client.arch), retry);
	}
	content_set_text(content, text, PXE__BOOT_STAGE__STAGE_SCRIPT);
	content_boot_post_problem(&boot, content);
	content_identify_report(&boot);
	return 0;
}
