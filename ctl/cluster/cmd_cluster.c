/* cluster token create, info, rotate-key. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"
#include "ctl/object/show_field.h"

#include "ctl/object/service_note.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/cred/keyfile.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/msg/service_mac.h"
#include "proto/rule/field/defaults.h"
#include "proto/wording/server_names.h"

#include <inttypes.h>
#include <string.h>

/* The option with which a new server gets the HTTP port of the others; empty for the default. */
static char *http_port_option(struct ctl *ctl, char ret_text[SHOW_BYTES])
{
	const Pxe__ObjectList *list;

	ret_text[0] = '\0';
	if (client_try_objects(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, NULL, &list) != CTL_OK)
		return ret_text;
	for (size_t i = 0; i < list->n_members; i++) {
		const Pxe__Member *member = list->members[i];

		if (member->role != PXE__MEMBER_ROLE__MEMBER_FULL || member->removing)
			continue;
		if (member->http_port != 80)
			snprintf(ret_text, SHOW_BYTES, " --http-port %" PRIu32, member->http_port);
		break;
	}
	return ret_text;
}

static int cmd_cluster_token_create(struct ctl *ctl, const struct invocation *in)
{
	Pxe__TokenCreate create = PXE__TOKEN_CREATE__INIT;
	const char *valid = command_text(in, "valid"), *for_name = command_text(in, "for"),
		   *same = command_text(in, "name");
	char name[64], text[SHOW_BYTES], port[SHOW_BYTES];
	uint64_t ms = 3600000;
	const Pxe__AdminReply *reply;
	int result;

	if (valid != NULL &&
		(text_duration_parse(valid, &ms) != 0 || ms < 1000 || ms > 30ull * 86400000))
		return ctl_fail_field(ctl, "valid", CTL_USAGE,
			"--valid '%s': write a time from 1s to 30d", valid);
	if (for_name != NULL && same != NULL && strcmp(for_name, same) != 0) {
		return ctl_fail(ctl, CTL_USAGE, "the token is for '%s' and '%s': write --for once",
			for_name, same);
	}
	for_name = for_name != NULL ? for_name : same;
	if (for_name != NULL && edit_check_name(ctl, "node", for_name) != CTL_OK)
		return CTL_USAGE;
	snprintf(name, sizeof name, "%s", for_name == NULL ? "" : for_name);
	create.kind = command_flag(in, "witness") ? PXE__TOKEN_KIND__TOKEN_WITNESS
						  : PXE__TOKEN_KIND__TOKEN_NODE;
	create.for_name = name;
	create.valid_s = (uint32_t)(ms / 1000);
	result = client_request(ctl, &create.base, PXE__ADMIN_REPLY__BODY_TOKEN, &reply);
	if (result != CTL_OK)
		return result;
	ctl_record(ctl, report_part_message(&reply->token->base));
	if (ctl->format != CTL_JSON) {
		fprintf(ctl->out, "%s\n", reply->token->token);
		ctl_note(ctl,
			"(single use, valid %s%s%s%s; on the new node: sudo pxectl cluster join "
			"TOKEN%s)",
			text_duration_short(ms, text), name[0] == '\0' ? "" : ", for ", name,
			command_flag(in, "witness") ? ", a witness" : "",
			command_flag(in, "witness") ? "" : http_port_option(ctl, port));
	}
	return result;
}

/* For who looks at the tables of a switch or router. */
static void show_service_macs(const struct ctl *ctl, const Pxe__Settings *settings)
{
	char line[TEXT_IP_BYTES + TEXT_MAC_BYTES + 8];
	uint8_t mac[SERVICE_MAC_BYTES];

	if (!toggle_is_on(settings->service_mac, DEFAULT_SERVICE_MAC))
		return;
	for (size_t i = 0; i < settings->n_service_ip; i++) {
		ipaddr address = msg_ip_get(settings->service_ip[i]);
		service_mac(settings->cluster_id.data, settings->cluster_id.len, address, mac);
		snprintf(line, sizeof line, "%s for %s", TEXT_MAC(mac), TEXT_IP(address));
		show_pair(ctl, "service-mac", line);
	}
}

static void print_settings(struct ctl *ctl, const Pxe__Settings *settings)
{
	char text[SHOW_BYTES], key[KEYFILE_Z85_BYTES];
	const ProtobufCBinaryData server_ip = service_server_ip(ctl, settings);

	if (settings->cluster_id.len == 16) {
		show_pair(ctl, "id",
			text_hex_format(settings->cluster_id.data, 16, text, sizeof text));
	}
	if (settings->api_public_key.len == 32)
		show_pair(ctl, "API key", keyfile_z85_encode(settings->api_public_key.data, key));
	show_pair(ctl, "server", show_ip(&server_ip, text));
	show_count(ctl, "epoch", settings->epoch);
	show_service_macs(ctl, settings);
	show_fields(ctl, &settings->base);
}

/* Keys of before, and how long nodes still answer to them. */
static void show_old_keys(struct ctl *ctl, const Pxe__ObjectList *list)
{
	uint64_t now_ms = client_list_now_ms(list);
	char text[KEYFILE_Z85_BYTES + TEXT_DURATION_BYTES + 16], key[KEYFILE_Z85_BYTES];

	for (size_t i = 0; i < list->n_old_api_keys; i++) {
		const Pxe__ApiKey *old = list->old_api_keys[i];
		if (old->public_key.len != 32 || old->until_ms <= now_ms)
			continue;
		snprintf(text, sizeof text, "%s, valid for %s",
			keyfile_z85_encode(old->public_key.data, key),
			TEXT_DURATION_SHORT(old->until_ms - now_ms));
		show_pair(ctl, "old API key", text);
	}
}

static const struct table_column member_columns[] = {{"NODE", false, false}, {"ID", true, false},
	{"ROLE", false, false}, {"PEER", false, false}, {"API", false, false},
	{"JOIN", false, false}, {"IPV6", false, false}};

static void show_interface_addresses(struct ctl *ctl, const Pxe__ObjectList *list)
{
	char text[256];

	for (size_t i = 0; i < list->n_members; i++) {
		const Pxe__Member *member = list->members[i];
		for (size_t j = 0; j < member->n_interface_addresses; j++) {
			const Pxe__InterfaceAddress *address = member->interface_addresses[j];
			snprintf(text, sizeof text, "%s of %s: %s", address->interface,
				member->name, TEXT_IP(msg_ip_get(address->ip)));
			show_pair(ctl, "interface", text);
		}
	}
}

static void show_host_names(struct ctl *ctl, const Pxe__ObjectList *list)
{
	const struct server_names names =
		server_names_of_members((const Pxe__Member *const *)list->members, list->n_members);
	char text[256];

	for (size_t i = 0; i < names.count; i++) {
		snprintf(text, sizeof text, "of %s: %s", names.node[i], names.host[i]);
		show_pair(ctl, "host name", text);
	}
}

static int print_info(struct ctl *ctl, const Pxe__ObjectList *list)
{
	struct table *table;
	bool has_ip6 = false;
	char ip[SHOW_BYTES];

	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &list->base);
	if (list->settings != NULL)
		print_settings(ctl, list->settings);
	show_old_keys(ctl, list);
	show_interface_addresses(ctl, list);
	show_host_names(ctl, list);
	for (size_t i = 0; i < list->n_members; i++)
		has_ip6 = has_ip6 || list->members[i]->serve_ip6.len > 0;
	table = table_new(member_columns, ARRAY_COUNT(member_columns) - (has_ip6 ? 0 : 1));
	for (size_t i = 0; i < list->n_members; i++) {
		const Pxe__Member *member = list->members[i];
		table_cell(table, member->name);
		table_cellf(table, "%" PRIu64, member->id);
		table_cell(table, member->removing                                   ? "removing"
				  : member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS ? "witness"
										     : "full");
		table_cell(table, member->peer_address);
		table_cell(table, member->api_address);
		table_cell(table, member->join_address);
		if (has_ip6)
			table_cell(table, show_ip(&member->serve_ip6, ip));
	}
	return show_table(ctl, table);
}

static int cmd_cluster_info(struct ctl *ctl, const struct invocation *in)
{
	Pxe__InfoQuery query = PXE__INFO_QUERY__INIT;
	const Pxe__AdminReply *reply;
	int result = client_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_OBJECTS, &reply);

	(void)in;
	return result == CTL_OK ? print_info(ctl, reply->objects) : result;
}

static const struct command_option token_options[] = {
	{"for", "NAME", false, "only a node with this name may use the token"},
	{"name", "NAME", false, "same as --for"},
	{"witness", NULL, false, "for a witness, which votes but serves nothing"},
	{"valid", "TIME", false, "how long the token is valid (default 1h)"},
};

/* ---- rotate-key: a new key by which pxectl recognises the cluster */

#define KEEP_DEFAULT_MS (UINT64_C(7) * 86400000)
#define KEEP_MIN_MS     UINT64_C(60000)
#define KEEP_MAX_MS     (UINT64_C(90) * 86400000)

static int cmd_cluster_rotate_key(struct ctl *ctl, const struct invocation *in)
{
	Pxe__RotateKey rotate = PXE__ROTATE_KEY__INIT;
	const Pxe__AdminReply *reply;
	const char *text = command_text(in, "keep-old");
	int result;

	rotate.end_old = command_flag(in, "end-old");
	rotate.keep_ms = KEEP_DEFAULT_MS;
	if (text != NULL && rotate.end_old)
		return ctl_fail(ctl, CTL_USAGE, "--keep-old and --end-old cannot be combined");
	if (text != NULL && (text_duration_parse(text, &rotate.keep_ms) != 0 ||
				    rotate.keep_ms < KEEP_MIN_MS || rotate.keep_ms > KEEP_MAX_MS))
		return ctl_fail_field(ctl, "keep-old", CTL_USAGE,
			"--keep-old '%s': write a time from 1m to 90d", text);
	result = client_request(ctl, &rotate.base, CLIENT_ANY_REPLY, &reply);
	if (result != CTL_OK)
		return result;
	result = objects_print_done(ctl, rotate.end_old ? "older" : "the",
		rotate.end_old ? "API keys" : "API key", rotate.end_old ? "ended" : "changed",
		reply->body_case == PXE__ADMIN_REPLY__BODY_DONE ? reply->done->revision : 0, "");
	if (result == CTL_OK && !rotate.end_old) {
		ctl_note(ctl,
			"the old key stays valid for %s; every pxectl that connects until then "
			"learns the new key automatically",
			TEXT_DURATION_SHORT(rotate.keep_ms));
	}
	return result;
}

static const struct command_option rotate_options[] = {
	{"keep-old", "TIME", false, "how long the nodes still accept the old key (default 7d)"},
	{"end-old", NULL, false, "do not rotate; stop accepting the old keys now"},
};

const struct command cluster_commands[] = {
	{"cluster", "token create", "", 0, 0, "create a token that lets one new node join",
		"The token works once. Keep it secret: it allows any computer to become a node.",
		"  sudo pxectl cluster token create --for pxe2", OPTIONS(token_options),
		cmd_cluster_token_create},
	{"cluster", "info", "", 0, 0, "show identity, keys and settings of the cluster", NULL, NULL,
		NO_OPTIONS, cmd_cluster_info},
	{"cluster", "rotate-key", "", 0, 0,
		"replace the API key that identifies the cluster to pxectl",
		"pxectl learns the new key automatically if it is used while the old key is "
		"still valid. Otherwise it needs the new key, which 'pxectl cluster info' shows "
		"on a node. The cluster also rotates the key automatically when a node is "
		"removed.",
		"  pxectl cluster rotate-key --keep-old 30d\n"
		"  pxectl cluster rotate-key --end-old",
		OPTIONS(rotate_options), cmd_cluster_rotate_key},
	{0},
};
