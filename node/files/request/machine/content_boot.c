#include "node/files/request/machine/content_boot.h"

#include "node/boot/boot_erases.h"
#include "node/boot/vars/boot_installed.h"
#include "node/link/observed/sighting.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/text_copy.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/match_facts.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/initrd.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/levels.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* The labels of events. */
#define UNBOOTABLE "cannot boot: "
#define REFUSED    "refused "

/* ---- who asks */

size_t content_boot_mac_of_ip(const struct content_boot *boot, ipaddr ip, uint8_t ret_mac[16])
{
	size_t bytes = observed_mac_of_ip(
		boot->owner->config.observed, boot->state->model, ip, boot->client.now_ms, ret_mac);

	if (bytes == 0)
		bytes = content_kv_mac_of_ip(boot->state, ip, ret_mac);
	return bytes != 0 ? bytes : content_identify_ip(boot, ip, ret_mac);
}

void content_boot_read_mac(struct content_boot *boot, const struct content_path *path)
{
	struct boot_client *client = &boot->client;
	ipaddr ip = path->ip != 0 ? path->ip : boot->request->client_ip;
	char value[64];
	size_t size = 0;

	memcpy(client->mac, path->mac, sizeof client->mac);
	client->mac_bytes = path->mac_bytes;
	if (client->mac_bytes == 0 && content_query(boot->query, "mac", value, sizeof value) == 0 &&
		text_hwaddr_parse(value, client->mac, &size) == 0)
		client->mac_bytes = (uint8_t)size;
	if (client->mac_bytes == 0)
		client->mac_bytes = (uint8_t)content_boot_mac_of_ip(boot, ip, client->mac);
}

/* The address of the other family. Only a running lease counts: a system may configure it statically. */
static void read_other_ip(struct content_boot *boot, const Pxe__Machine *machine)
{
	struct boot_client *client = &boot->client;
	ipaddr ip = msg_ip_get(boot_client_is6(client) ? machine->ip : machine->ip6);
	const Pxe__Lease *lease = ip != 0 ? content_kv_lease(boot->state, ip) : NULL;

	if (lease != NULL && lease->state == PXE__LEASE_STATE__LEASE_BOUND &&
		client->now_ms < lease->expires_ms && lease->mac.len == client->mac_bytes &&
		memcmp(lease->mac.data, client->mac, client->mac_bytes) == 0)
		client->other_ip = ip;
}

/* A link-local address is in no subnet, and of no use in a template. The client is on the segment
 * of the address that it has reached. */
static void locate_link_local(struct content_boot *boot, uint64_t self)
{
	const Pxe__Member *member = model_member(boot->state->model, self);
	const char *interface = model_interface_of(boot->state->model, boot->request->local_ip);
	const Pxe__Subnet *subnet =
		member != NULL ? model_own_subnet6(boot->state->model, member, interface) : NULL;

	boot->client.ip = 0;
	if (subnet != NULL)
		boot->client.subnet_ip = msg_ip_get(subnet->network_ip);
}

/* A request with another UUID than the record's comes from a card that was moved [P10]. The record is
 * out of date if another server answered its DHCP request, or an isolated node that lacks this record. */
static const Pxe__Machine *follow_uuid(struct content_boot *boot, const Pxe__Machine *machine)
{
	struct boot_client *client = &boot->client;
	Pxe__Identify sent = PXE__IDENTIFY__INIT;

	sent.uuid = (ProtobufCBinaryData){client->has_uuid ? sizeof client->uuid : 0, client->uuid};
	if (machine == NULL || !model_uuids_differ(machine->uuid, sent.uuid))
		return machine;
	sent.mac = machine->mac;
	sent.firmware = true;
	sent.received_ms = UINT64_MAX; /* newer than the record, whatever the clocks say */
	return content_kv_identify(boot->state, machine, (Pxe__Identify *)msg_copy(&sent.base));
}

/* What DHCP heard of the machine: groups go by it; and what it booted. */
void content_boot_read_machine(struct content_boot *boot)
{
	struct boot_client *client = &boot->client;
	const Pxe__Machine *machine = NULL;

	if (client->mac_bytes > 0)
		machine = content_kv_machine(boot->state, client->mac, client->mac_bytes);
	machine = content_kv_identify(boot->state, machine,
		sighting_identifiers(observed_sightings(boot->owner->config.observed), client->mac,
			client->mac_bytes, client->now_ms));
	machine = follow_uuid(boot, machine);
	content_identify_firmware(boot, machine);
	if (machine == NULL)
		return;
	if (client->arch == UINT16_MAX && machine->has_arch && machine->arch < UINT16_MAX)
		client->arch = (uint16_t)machine->arch;
	if (!client->has_uuid && machine->uuid.len == sizeof client->uuid) {
		client->has_uuid = true;
		memcpy(client->uuid, machine->uuid.data, sizeof client->uuid);
	}
	if (client->vendor_class[0] == '\0')
		text_copy(client->vendor_class, sizeof client->vendor_class, machine->vendor_class);
	text_copy(client->last_profile, sizeof client->last_profile, machine->profile);
	client->machine = machine;
	client->last_boot_ms = machine->boot_ms;
	read_other_ip(boot, machine);
}

static void read_query(struct content_boot *boot)
{
	const char *query = boot->query;
	struct boot_client *client = &boot->client;
	char value[64];
	uint64_t number;
	int32_t arch;

	if (query == NULL)
		return;
	if (content_query(query, "uuid", value, sizeof value) == 0)
		client->has_uuid = text_uuid_parse(value, client->uuid) == 0;
	if (content_query(query, "arch", value, sizeof value) == 0) {
		arch = dhcp4_arch_parse(value);
		client->arch = arch >= 0 ? (uint16_t)arch : UINT16_MAX;
	}
	if (content_query(query, "item", value, sizeof value) == 0 &&
		text_u64_parse(value, UINT16_MAX, &number) == 0) {
		client->has_item = true;
		client->item = (uint16_t)number;
		/* Item 0 is the local disk. The menu does not run the reply, so nothing is claimed. */
		client->without_once = number == 0;
	}
	if (content_query(query, "profile", client->profile, sizeof client->profile) == 0)
		client->profile_is_chosen = true;
	client->is_chainloaded = content_query(query, "chained", value, sizeof value) == 0;
	if (content_query(query, "boot", value, sizeof value) == 0 &&
		strlen(value) < sizeof client->boot &&
		strspn(value, "0123456789abcdef") == strlen(value))
		strcpy(client->boot, value);
	if (content_query(query, "retry", value, sizeof value) == 0 &&
		text_u64_parse(value, UINT16_MAX, &number) == 0)
		boot->retry = (unsigned)number;
}

void content_boot_init(struct content_boot *boot, struct request_context *context,
	struct content_kv *state, const struct content_request *request,
	const struct content_path *path)
{
	static const struct content_path no_path = {.kind = CONTENT_NAME_FILE};
	struct boot_client *client = &boot->client;

	path = path != NULL ? path : &no_path;
	memset(boot, 0, sizeof *boot);
	boot->owner = context;
	boot->state = state;
	boot->request = request;
	boot->query = path->query[0] != '\0' ? path->query : request->query;
	content_source_lookups(context->config.content, state, &boot->source);
	boot->source.steer = context->config.steer;
	client->is_pxe = client->is_ipxe = true;
	client->arch = UINT16_MAX;
	client->ip = client->subnet_ip = path->ip != 0 ? path->ip : request->client_ip;
	if (ip_is6(client->ip) && ip_is_link_local(client->ip))
		locate_link_local(boot, context->self);
	client->is_autoexec = path->is_autoexec;
	client->by_https = request->by_https;
	client->now_ms = content_source_now_ms(context->config.content);
	client->has_uuid = path->has_uuid;
	memcpy(client->uuid, path->uuid, sizeof client->uuid);
	read_query(boot);
	if (!(path->has_uuid && path->mac_bytes == 0))
		content_boot_read_mac(boot, path);
	content_boot_read_machine(boot);
}

void content_boot_choose(struct content_boot *boot)
{
	boot_choose(&boot->source, &boot->client, &boot->choice);
	boot_choose_of_menu(&boot->source, &boot->client, &boot->choice);
}

void content_boot_resume(struct content_boot *boot, struct request_context *context,
	struct content_kv *state, const struct content_request *request,
	const struct content_path *path)
{
	content_boot_init(boot, context, state, request, path);
	boot->client.goes_on = true;
	content_boot_choose(boot);
}

static bool has_profile(const Pxe__Group *group, const char *name)
{
	return strcmp(group->profile, name) == 0 ||
	       ARRAY_FIND_POINTER(group->profiles, group->n_profiles, profile, name) != NULL;
}

/* If the machine last booted the profile of a group that only DHCP can match, the request gets it
 * too, as the script's URL did. An item of such a group's menu must not get the answers of an inherited
 * installer, which would have been recorded if the machine had loaded it [P10]. */
static bool recall_group(void *ctx, const void *object)
{
	const Pxe__Group *group = object;
	struct content_boot *boot = ctx;
	struct boot_client *client = &boot->client;

	if (!model_group_matches_dhcp_options(group))
		return true;
	if (has_profile(group, client->last_profile))
		snprintf(client->profile, sizeof client->profile, "%s", client->last_profile);
	else if (has_profile(group, "menu") && !match_facts_are_stored(group->match) &&
		 boot->choice.erases &&
		 strcmp(boot->choice.profile_name, client->last_profile) != 0)
		snprintf(client->profile, sizeof client->profile, "menu");
	else
		return true;
	client->profile_is_chosen = true;
	return false;
}

/* Without a quorum a choice from a menu is not recorded, so the recorded one may be that of an
 * earlier boot. */
void content_choose_for_system(struct content_boot *boot)
{
	struct content_nodes nodes;

	(void)content_source_get_nodes(boot->owner->config.content, &nodes);
	boot->client.goes_on = boot->client.is_system = true;
	boot->client.recalls_menu = !nodes.isolated;
	content_boot_choose(boot);
	if (boot->client.last_profile[0] == '\0' || boot->client.profile[0] != '\0' ||
		boot->choice.origin == BOOT_ORIGIN_HOST)
		return;
	model_each(boot->state->model, PXE__OBJECT_KIND__OBJECT_GROUP, recall_group, boot);
	if (boot->client.profile[0] != '\0')
		content_boot_choose(boot);
}

void content_choose_for_template(struct content_boot *boot, const struct content_path *path)
{
	content_choose_for_system(boot);
	/* The loader's configuration has named the profile; no one-time boot replaces it now. */
	if (path->kind != CONTENT_NAME_TEMPLATE && boot->choice.is_once &&
		strcmp(boot->choice.profile_name, boot->client.profile) != 0)
		content_boot_without_once(boot);
}

/* ---- what of its boot */

void content_boot_name(const struct content_boot *boot, struct content *content)
{
	memcpy(content->mac, boot->client.mac, sizeof content->mac);
	content->mac_bytes = boot->client.mac_bytes;
	text_copy(content->host, sizeof content->host,
		boot->choice.host != NULL ? boot->choice.host->name : "");
	text_copy(content->profile, sizeof content->profile,
		boot->choice.profile_name != NULL ? boot->choice.profile_name : "");
}

/* Is it that image, whatever its version? */
static bool is_image(const char *reference, const char *image)
{
	size_t bytes = strlen(image);

	return strncmp(reference, image, bytes) == 0 &&
	       (reference[bytes] == '\0' || reference[bytes] == '@');
}

bool content_boot_is_image(const struct content_boot *boot, const char *image)
{
	return boot->choice.profile != NULL && is_image(boot->choice.image, image);
}

bool content_boot_is_iso(const struct content_boot *boot, const char *image, const char *file)
{
	const Pxe__Profile *profile = boot->choice.profile;

	return boot_profile_boots_iso(profile) && content_boot_is_image(boot, image) &&
	       strcmp(profile->iso, file) == 0;
}

static bool is_initrd(const char *text, const char *file)
{
	struct initrd_entry entry;

	return strcmp(text, file) == 0 ||
	       (initrd_split(text, &entry) && strcmp(entry.path, file) == 0);
}

Pxe__BootStage content_boot_stage(
	const struct content_boot *boot, const char *image, const char *file)
{
	const Pxe__Profile *profile = boot->choice.profile;
	struct diag problem;
	struct boot_loader loader;
	const char *slash;

	if (profile != NULL && is_image(boot->choice.image, image)) {
		if (strcmp(profile->kernel, file) == 0 || content_boot_is_iso(boot, image, file))
			return PXE__BOOT_STAGE__STAGE_KERNEL;
		for (size_t i = 0; i < profile->n_initrd; i++)
			if (is_initrd(profile->initrd[i], file))
				return PXE__BOOT_STAGE__STAGE_INITRD;
	}
	if (boot->choice.local || !boot_loader_find(&boot->source, &boot->choice, boot->client.arch,
					  &loader, &problem))
		return PXE__BOOT_STAGE__STAGE_FILE;
	slash = strchr(loader.path, '/');
	if (slash == NULL || strcmp(slash + 1, file) != 0)
		return PXE__BOOT_STAGE__STAGE_FILE;
	loader.path[slash - loader.path] = '\0';
	return is_image(loader.path, image) ? PXE__BOOT_STAGE__STAGE_LOADER
					    : PXE__BOOT_STAGE__STAGE_FILE;
}

bool content_boot_is_own(const struct content_boot *boot)
{
	struct diag problem;
	struct boot_loader loader;

	return boot_loader_find(
		       &boot->source, &boot->choice, boot->client.arch, &loader, &problem) &&
	       loader.own &&
	       (!boot_is_ipxe_file(loader.path) ||
		       !boot_choice_has_script(&boot->choice, boot->client.arch));
}

bool content_boot_has_chain(const struct content_boot *boot)
{
	struct diag problem;
	struct boot_loader loader;

	return boot_loader_find(
		       &boot->source, &boot->choice, boot->client.arch, &loader, &problem) &&
	       loader.chain;
}

void content_set_text(struct content *content, char *text, Pxe__BootStage stage)
{
	content->text = text;
	content->bytes = strlen(text);
	content->kind = CONTENT_TEXT;
	content->media_type = "text/plain";
	content->stage = stage;
}

void content_set_unsound(
	struct content *content, const char *code, char *error, Pxe__BootStage stage)
{
	content_set_text(content, error, stage);
	content->kind = CONTENT_UNSOUND;
	content->code = code;
}

/* ---- refusals */

static bool has_verdict(const struct content_request *request, enum content_verdict verdict)
{
	return request->outcome != NULL && request->outcome->verdict == verdict;
}

static void post_failure(const struct content_boot *boot, struct event *event)
{
	event->kind = boot->request->by_tftp ? PXE__EVENT_KIND__EVENT_TFTP_FAILED
					     : PXE__EVENT_KIND__EVENT_HTTP_FAILED;
	event->ip = boot->request->client_ip;
	if (boot->owner->config.events != NULL)
		events_post(boot->owner->config.events, event);
}

/* The event has no MAC address: the request may come from another machine than the one it names. */
void content_boot_refuse(const struct content_boot *boot, const char *code, const char *reason,
	struct content *content)
{
	struct event event = {.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_REQUEST_REFUSED,
		.code = code != NULL ? code : CODE_NAME(not_allowed),
		.detail_at = strlen(REFUSED)};
	char path[CONTENT_PATH_MAX];

	content->kind = CONTENT_REFUSED;
	content->text = mem_printf("%s\n", reason);
	content->bytes = strlen(content->text);
	snprintf(path, sizeof path, "%s", boot->request->path);
	boot_ticket_redact(path);
	snprintf(event.text, sizeof event.text, REFUSED "%.70s: %.170s", path, reason);
	if (boot->choice.host != NULL)
		snprintf(event.host, sizeof event.host, "%s", boot->choice.host->name);
	post_failure(boot, &event);
}

struct boot_ticket content_ticket_of(const Pxe__Once *once)
{
	struct boot_ticket ticket = {.armed_ms = once->armed_ms};

	snprintf(ticket.boot, sizeof ticket.boot, "%s", once->boot);
	return ticket;
}

void content_boot_post_problem(struct content_boot *boot, const struct content *content)
{
	const struct diag *problem = boot->source.problem;
	struct event event = {.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_SCRIPT_ERROR,
		.detail_at = strlen(UNBOOTABLE),
		.stage = content->stage,
		.mac_bytes = content->mac_bytes};

	/* A machine without a profile is not meant to boot from the network. */
	if (problem->text[0] != '\0' && boot->choice.profile != NULL) {
		struct diag diag;

		memcpy(event.mac, content->mac, sizeof event.mac);
		snprintf(event.host, sizeof event.host, "%s", content->host);
		diag_set(&diag, ADVICE_OF(problem), UNBOOTABLE "%.*s", DIAG_FACT(problem));
		event_set_diag(&event, &diag);
		/* Otherwise the DHCP request of the system on the disk would count as its success. */
		if (boot->choice.is_once && has_verdict(boot->request, CONTENT_GRANTED)) {
			event.failed = true;
			event.ticket = content_ticket_of(boot->choice.once);
		}
		post_failure(boot, &event);
	}
	boot->source.problem = NULL;
}

void content_boot_fail(
	const struct content_boot *boot, const struct diag *reason, const struct content *content)
{
	struct event event = {.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_REQUEST_REFUSED,
		.failed = true,
		.ticket = content->ticket,
		.mac_bytes = boot->client.mac_bytes};

	memcpy(event.mac, boot->client.mac, sizeof event.mac);
	snprintf(event.host, sizeof event.host, "%s", boot->choice.host->name);
	event_set_diag(&event, reason);
	post_failure(boot, &event);
}

/* ---- claims */

bool content_boot_erases(const struct content_boot *boot)
{
	const struct boot_choice *choice = &boot->choice;
	const Pxe__PxeMenu *menu = choice->profile != NULL ? choice->profile->menu : NULL;
	const struct model *model = boot->state->model;
	const Pxe__Profile *item;

	if (choice->is_once || choice->bars_erasure)
		return false;
	if (!boot->embeds_items)
		return choice->erases;
	for (size_t i = 0; choice->builtin == BOOT_BUILTIN_MENU &&
			   (item = model_at(model, RECORD_PROFILE, i)) != NULL;
		i++)
		if (erases_for_certain(item) &&
			!boot_erases_is_omitted(&boot->source, &boot->client, choice, item))
			return true;
	for (size_t i = 0; menu != NULL && i < menu->n_items; i++) {
		item = model_profile(model, menu->items[i]->profile);
		if (item != NULL && erases_for_certain(item))
			return true;
	}
	return choice->erases;
}

/* Even a repeated request needs the log: this node's state may be out of date [P10], and the log
 * checks the address of each request that would get a ticket [P9]. */
static bool wants_claim(const struct content_boot *boot)
{
	return boot->choice.wants_claim || ((boot->choice.is_once || content_boot_erases(boot)) &&
						   !has_verdict(boot->request, CONTENT_GRANTED));
}

static bool reports_first_boot(const struct content_boot *boot)
{
	struct boot_vars vars;

	boot_vars_init(&vars, &boot->source, &boot->client, &boot->choice, NULL, 0);
	return boot_installed_reports(&vars);
}

int content_boot_claim(struct content_boot *boot, struct content *content)
{
	return wants_claim(boot) ? content_boot_require_claim(boot, content) : 0;
}

int content_boot_require_claim(const struct content_boot *boot, struct content *content)
{
	const struct boot_choice *choice = &boot->choice;
	struct content_claim *claim = &content->claim;
	struct boot_image image;
	struct diag problem;

	if (has_verdict(boot->request, CONTENT_DENIED)) {
		content_boot_refuse(boot, boot->request->outcome->code,
			boot->request->outcome->reason, content);
		return 0;
	}
	if (boot->request->claim_tried)
		return -EIO;
	content->kind = CONTENT_CLAIM;
	claim->ip = boot->request->client_ip;
	memcpy(claim->mac, boot->client.mac, sizeof claim->mac);
	claim->mac_bytes = boot->client.mac_bytes;
	snprintf(claim->host, sizeof claim->host, "%s",
		choice->host != NULL ? choice->host->name : "");
	snprintf(claim->boot, sizeof claim->boot, "%s", boot->client.boot);
	if (!choice->is_once && !choice->wants_claim)
		snprintf(claim->usual_profile, sizeof claim->usual_profile, "%s",
			choice->profile_name);
	else
		claim->once_ms = choice->once->armed_ms;
	if (choice->is_once && strcmp(choice->profile_name, choice->once->profile) != 0)
		snprintf(claim->item, sizeof claim->item, "%s", choice->profile_name);
	if (choice->is_once && boot_image_find(&boot->source, choice->image, &image, &problem))
		snprintf(claim->image, sizeof claim->image, "%s", image.reference);
	claim->reports_first_boot = choice->is_once && reports_first_boot(boot);
	claim->erases = choice->is_once &&
			boot_erases_by_state(&boot->source, &boot->client, choice->profile);
	return 0;
}

void content_boot_propose(const Pxe__Command *command, struct content *content)
{
	content->kind = CONTENT_CLAIM;
	content->claim.command = msg_copy(&command->base);
	snprintf(content->claim.host, sizeof content->claim.host, "%s", content->host);
}

void content_boot_without_once(struct content_boot *boot)
{
	boot->client.without_once = true;
	content_boot_choose(boot);
}
