/* machine list, show and remove, and host adopt. */
#include "ctl/boot/machine_word.h"
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "ctl/object/edit.h"
#include "ctl/object/hosts_change.h"
#include "ctl/object/objects.h"

#include "ctl/boot/machine_hardware.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_uuid.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/kind.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* `pxectl host adopt` declares a machine with all that is known of it. */

/* The record of a machine is committed just after its first request. */
#define RECORD_POLLS   20
#define RECORD_POLL_MS 100

struct adoption {
	const Pxe__ObjectList *hosts;
	const Pxe__Host *old; /* of that name; NULL: it is new */
	struct hash_table index;
	const char *name;            /* of the host that gets the machine */
	char mac[TEXT_HWADDR_BYTES]; /* "": none has asked yet */
};

/* A machine that wants to boot, or is waiting for somebody to approve it. */
static bool asks(const Pxe__Event *event)
{
	return event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM && event->mac.len > 0 &&
	       event->mac.len <= 16 &&
	       (event->kind == PXE__EVENT_KIND__EVENT_MACHINE_NEW ||
		       event->kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER ||
		       event->kind == PXE__EVENT_KIND__EVENT_DHCP_OFFER ||
		       event->kind == PXE__EVENT_KIND__EVENT_DHCP_REFUSED ||
		       event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY ||
		       event->kind == PXE__EVENT_KIND__EVENT_SCRIPT);
}

/* A host without a MAC address may adopt the machine that already counts as that host. */
static bool is_other_host(const struct adoption *adoption, const Pxe__Event *event)
{
	for (size_t i = 0; i < adoption->hosts->n_hosts; i++) {
		const Pxe__Host *host = adoption->hosts->hosts[i];

		if (host->n_mac == 0 && strcmp(host->name, event->host) == 0)
			return strcmp(host->name, adoption->name) != 0;
	}
	return machine_word_host(&adoption->index, &event->mac) != NULL;
}

static bool take_next(void *ctx, const Pxe__AdminReply *reply)
{
	struct adoption *adoption = ctx;

	if (reply->body_case != PXE__ADMIN_REPLY__BODY_EVENT || !asks(reply->event) ||
		is_other_host(adoption, reply->event))
		return true;
	text_hwaddr_format(reply->event->mac.data, reply->event->mac.len, adoption->mac);
	return false;
}

static int wait_for_next(struct ctl *ctl, struct adoption *adoption)
{
	Pxe__WatchQuery query = PXE__WATCH_QUERY__INIT;
	struct client_call call = {.on_reply = take_next, .ctx = adoption};
	int result;

	ctl_note(ctl, "waiting for a request from an unknown machine ...");
	result = client_watch(ctl, &query.base, call);
	if (result == CTL_OK && adoption->mac[0] == '\0')
		return ctl_fail(
			ctl, CTL_NO, "no unknown machine sent a request before the timeout");
	ctl_note(ctl, "%s", adoption->mac);
	return result;
}

/* ---- what is known of the machine */

struct identifiers {
	char mac[RULE_MACS_MAX][TEXT_HWADDR_BYTES]; /* the first is the one that was named */
	size_t mac_count;
	bool has_other_uuid; /* it has sent another one than the host declares */
};

static bool lists_mac(const Pxe__Machine *machine, ProtobufCBinaryData mac)
{
	for (size_t i = 0; machine->hardware != NULL && i < machine->hardware->n_nics; i++)
		if (msg_data_is_same(machine->hardware->nics[i]->mac, mac))
			return true;
	return msg_data_is_same(machine->mac, mac);
}

/* The USB adapter of a BMC has the same address in every server of its model. */
static bool is_own_port(const struct adoption *adoption, const Pxe__ObjectList *seen,
	const Pxe__Machine *machine, const Pxe__Nic *nic)
{
	static const uint8_t zeros[6];
	const Pxe__Host *owner = machine_word_host(&adoption->index, &nic->mac);

	if (nic->mac.len != sizeof zeros || (nic->mac.data[0] & 1) != 0 ||
		memcmp(nic->mac.data, zeros, sizeof zeros) == 0 ||
		strncmp(nic->driver, "cdc_", 4) == 0 || strcmp(nic->driver, "rndis_host") == 0 ||
		(owner != NULL && strcmp(owner->name, adoption->name) != 0))
		return false;
	for (size_t i = 0; i < seen->n_machines; i++) {
		const Pxe__Machine *other = seen->machines[i];
		bool is_other_board = msg_uuid_is_distinct(other->uuid) &&
				      msg_uuid_is_distinct(machine->uuid) &&
				      !msg_data_is_same(other->uuid, machine->uuid);

		if (lists_mac(other, nic->mac) &&
			(is_other_board || !lists_mac(machine, other->mac)))
			return false;
	}
	return true;
}

static void add_mac(struct identifiers *ids, ProtobufCBinaryData mac)
{
	char text[TEXT_HWADDR_BYTES];

	text_hwaddr_format(mac.data, mac.len, text);
	if (ARRAY_HAS_TEXT(ids->mac, ids->mac_count, text))
		return;
	if (ids->mac_count < RULE_MACS_MAX)
		memcpy(ids->mac[ids->mac_count++], text, sizeof text);
}

static int find_record(struct ctl *ctl, const struct adoption *adoption, bool is_due,
	const Pxe__ObjectList **ret_seen, const Pxe__Machine **ret_machine)
{
	uint8_t mac[16];
	ProtobufCBinaryData wanted = {0, mac};

	*ret_machine = NULL;
	if (edit_mac(adoption->mac, mac, &wanted.len) != 0)
		return CTL_OK; /* the declaration reports it */
	for (unsigned poll = 0;; poll++) {
		int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MACHINE, "", ret_seen);

		for (size_t i = 0; result == CTL_OK && i < (*ret_seen)->n_machines; i++)
			if (msg_data_is_same((*ret_seen)->machines[i]->mac, wanted))
				*ret_machine = (*ret_seen)->machines[i];
		if (result != CTL_OK || *ret_machine != NULL || !is_due || poll == RECORD_POLLS)
			return result;
		clock_sleep_ms(RECORD_POLL_MS);
	}
}

/* is_due: the machine has just sent a request. */
static int collect(
	struct ctl *ctl, const struct adoption *adoption, bool is_due, struct identifiers *ret_ids)
{
	const Pxe__ObjectList *seen;
	const Pxe__Machine *machine;
	int result = find_record(ctl, adoption, is_due, &seen, &machine);

	*ret_ids = (struct identifiers){.mac_count = 0};
	if (machine == NULL)
		return result;
	add_mac(ret_ids, machine->mac);
	for (size_t i = 0; machine->hardware != NULL && i < machine->hardware->n_nics; i++)
		if (is_own_port(adoption, seen, machine, machine->hardware->nics[i]))
			add_mac(ret_ids, machine->hardware->nics[i]->mac);
	ret_ids->has_other_uuid = adoption->old != NULL && adoption->old->uuid.len > 0 &&
				  machine->uuid.len > 0 &&
				  !msg_data_is_same(machine->uuid, adoption->old->uuid);
	return CTL_OK;
}

/* ---- the declaration */

static void give(struct invocation *in, const char *option, const char *value)
{
	if (in->given_count == COMMAND_GIVEN_MAX)
		return;
	in->given[in->given_count].option = option;
	in->given[in->given_count++].value = value;
}

/* As `host add`, or `host set` if there is such a host. The UUID stays in the machine's record, where a
 * lock covers it. As the host's, it would select every board that shares it. The UUID of a host's
 * previous machine would contradict the new one, so it is removed. */
static int declare(struct ctl *ctl, const struct invocation *in, const struct adoption *adoption,
	const struct identifiers *ids)
{
	struct invocation host = *in;

	host.given_count = 0;
	give(&host, "mac", adoption->mac);
	for (size_t i = 0; i < in->given_count; i++)
		if (strcmp(in->given[i].option, "next") != 0 &&
			strcmp(in->given[i].option, "mac") != 0 &&
			strcmp(in->given[i].option, "serial") != 0 &&
			strcmp(in->given[i].option, "port") != 0)
			give(&host, in->given[i].option, in->given[i].value);
	for (size_t i = 1; i < ids->mac_count; i++) {
		give(&host, "mac", ids->mac[i]);
		give(&host, "inventory-mac", ids->mac[i]);
	}
	if (ids->has_other_uuid)
		give(&host, "uuid", "none");
	return adoption->old != NULL ? hosts_change_run(ctl, &host, HOSTS_ACTION(SET))
				     : objects_add(ctl, &host);
}

/* Adopting a host's own machine again only adds the cards of its inventory. */
static bool drops_card(const struct adoption *adoption, const struct identifiers *ids)
{
	for (size_t i = 0; adoption->old != NULL && i < adoption->old->n_mac; i++) {
		const char *card =
			TEXT_HWADDR(adoption->old->mac[i].data, adoption->old->mac[i].len);

		if (strcasecmp(card, adoption->mac) != 0 &&
			!ARRAY_HAS_TEXT(ids->mac, ids->mac_count, card))
			return true;
	}
	return false;
}

static int refuse_cards(const struct ctl *ctl, const char *name)
{
	return ctl_fail_as(ctl, CTL_CONFLICT, ABOUT("host", name, CODE(object_exists__cards, name)),
		"host %s already has a machine", name);
}

static int machine_adopt(struct ctl *ctl, const struct invocation *in)
{
	struct adoption adoption = {.name = in->args[0]};
	const char *mac = command_text(in, "mac"), *serial = command_text(in, "serial"),
		   *port = command_text(in, "port");
	const Pxe__Machine *machine = NULL;
	const Pxe__ObjectList *hosts;
	struct identifiers ids;
	int result = edit_check_name(ctl, "host", in->args[0]);

	if (result == CTL_OK &&
		(mac != NULL) + (serial != NULL) + (port != NULL) + command_flag(in, "next") != 1) {
		return ctl_fail(ctl, CTL_USAGE,
			"write either --next, for the next unknown machine that sends a request, "
			"or --mac MAC, --serial TEXT or --port SWITCH:PORT; "
			"to list the candidates: pxectl machine list --unknown");
	}
	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_HOST, "", &hosts);
	if (result == CTL_OK && port != NULL && strchr(port, ':') == NULL)
		return ctl_fail_field(ctl, "port", CTL_USAGE, "--port %s: write SWITCH:PORT", port);
	if (result == CTL_OK && (serial != NULL || port != NULL))
		result = machine_hardware_find(ctl, serial, port, &machine);
	if (result != CTL_OK)
		return result;
	adoption.hosts = hosts;
	adoption.old = (const void *)kind_find(hosts, PXE__OBJECT_KIND__OBJECT_HOST, adoption.name);
	if (adoption.old != NULL && adoption.old->n_mac > 0 && mac == NULL && machine == NULL)
		return refuse_cards(ctl, adoption.name);
	adoption.index = machine_word_index(hosts);
	if (machine != NULL)
		text_hwaddr_format(machine->mac.data, machine->mac.len, adoption.mac);
	else if (mac == NULL)
		result = wait_for_next(ctl, &adoption);
	else
		snprintf(adoption.mac, sizeof adoption.mac, "%s", mac);
	if (result == CTL_OK)
		result = collect(ctl, &adoption, command_flag(in, "next"), &ids);
	hash_table_fini(&adoption.index);
	if (result == CTL_OK && drops_card(&adoption, &ids))
		result = refuse_cards(ctl, adoption.name);
	if (result == CTL_OK)
		result = declare(ctl, in, &adoption, &ids);
	if (result == CTL_OK && machine != NULL && !machine->hardware->requested)
		ctl_hint(ctl,
			"to use its inventory in groups and templates, run: pxectl boot once %s inspect",
			in->args[0]);
	return result;
}

static const char *arch_of(const Pxe__Machine *machine, char text[SHOW_BYTES])
{
	const char *name = machine->has_arch ? dhcp4_arch_name((uint16_t)machine->arch) : NULL;

	text[0] = '\0';
	if (machine->has_arch && name == NULL) {
		snprintf(text, SHOW_BYTES, "%u", (unsigned)machine->arch);
		return text;
	}
	return name != NULL ? name : text;
}

static const struct table_column machine_columns[] = {{"MAC", false, false}, {"HOST", false, false},
	{"ARCH", false, false}, {"IP", false, false}, {"SUBNET", false, false},
	{"SEEN", false, false}, {"BOOTED", false, false}, {"PROFILE", false, false},
	{"NAME", false, true}, {"CLASS", false, true}, {"UUID", false, true}};

static void machine_row(struct table *table, const Pxe__Machine *machine, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	table_cell(table, show_mac(&machine->mac, text));
	table_cell(table, machine->host);
	table_cell(table, arch_of(machine, text));
	table_cell(table, show_ip_pair(&machine->ip, &machine->ip6, text));
	table_cell(table, machine->subnet);
	table_cell(table, show_when(machine->last_ms, now_ms, text));
	table_cell(table, show_when(machine->boot_ms, now_ms, text));
	table_cell(table, machine->profile);
	table_cell(table, machine->hostname);
	table_cell(table, machine->vendor_class);
	table_cell(table, show_uuid(&machine->uuid, text));
}

/* `range` may be NULL. */
static bool is_in_range(const struct filter_pattern *range, const Pxe__Machine *machine)
{
	char ip[SHOW_BYTES];

	return range == NULL || filter_pattern_matches(range, machine->host) ||
	       filter_pattern_matches(range, machine->hostname) ||
	       filter_pattern_matches(range, show_ip(&machine->ip, ip));
}

/* Moves the machines that are to be shown to the front; returns their number. */
static size_t select_shown(
	const Pxe__ObjectList *machines, const struct filter_pattern *range, bool only_unknown)
{
	size_t count = 0;

	for (size_t i = 0; i < machines->n_machines; i++) {
		Pxe__Machine *machine = machines->machines[i];

		if ((!only_unknown || machine->host[0] == '\0') && is_in_range(range, machine)) {
			machines->machines[i] = machines->machines[count];
			machines->machines[count++] = machine;
		}
	}
	return count;
}

static int print_machines(struct ctl *ctl, const Pxe__ObjectList *machines)
{
	struct table *table;
	char text[SHOW_BYTES];
	int result;

	if (ctl->format == CTL_JSON)
		return objects_print_json(ctl, machines, PXE__OBJECT_KIND__OBJECT_MACHINE);
	if (ctl->format == CTL_NAME) {
		for (size_t i = 0; i < machines->n_machines; i++)
			fprintf(ctl->out, "%s\n", show_mac(&machines->machines[i]->mac, text));
		return CTL_OK;
	}
	table = table_new(machine_columns, ARRAY_COUNT(machine_columns));
	for (size_t i = 0; i < machines->n_machines; i++)
		machine_row(table, machines->machines[i], client_list_now_ms(machines));
	result = show_table(ctl, table);
	if (machines->n_machines == 0)
		ctl_note(ctl, "no such machine was seen");
	return result;
}

/* As a pattern, n[01-16] would match single digits. */
static bool parse_range(const struct invocation *in, struct filter_pattern *ret_range)
{
	struct filter_error error;

	return in->arg_count == 1 && strchr(in->args[0], '[') != NULL &&
	       strpbrk(in->args[0], "@=") == NULL && !select_is_pattern(in->args, 1) &&
	       filter_pattern_parse(in->args[0], ret_range, &error);
}

/* The result includes the machines of the range.  */
static int read_around_range(
	struct ctl *ctl, const struct filter_pattern *range, const Pxe__ObjectList **ret_list)
{
	char pattern[FILTER_PATTERN_BYTES];

	snprintf(pattern, sizeof pattern, "%.*s*%s", range->prefix_bytes, range->text,
		range->suffix);
	return client_objects(ctl, KIND(MACHINE), pattern, ret_list);
}

/* A single word is first compared with each card's own names and addresses. */
static int read_machines(
	struct ctl *ctl, const struct invocation *in, const Pxe__ObjectList **ret_list)
{
	const char *word = in->arg_count > 0 ? in->args[0] : "";

	if (!select_is_pattern(in->args, in->arg_count))
		return select_list(ctl, KIND(MACHINE), in->args, in->arg_count, ret_list);
	const int result = client_try_objects(ctl, KIND(MACHINE), word, ret_list);
	uint8_t mac[6];

	/* A MAC address means one card, and not the other cards of its host. */
	if (result != CTL_NOT_FOUND ||
		(strchr(word, ':') != NULL && text_mac_parse(word, mac) == 0))
		return client_report(ctl, result);
	return select_try_machines(ctl, word, ret_list)
		       ? CTL_OK
		       : ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
				 "there is no machine '%s'", word);
}

static int cmd_machine_list(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *machines;
	struct filter_pattern range;
	const bool is_range = parse_range(in, &range);
	int result = is_range ? read_around_range(ctl, &range, &machines)
			      : read_machines(ctl, in, &machines);

	if (result != CTL_OK)
		return result;
	Pxe__ObjectList shown = *machines;
	shown.n_machines =
		select_shown(machines, is_range ? &range : NULL, command_flag(in, "unknown"));
	if (command_flag(in, "hardware") && (ctl->format == CTL_TABLE || ctl->format == CTL_WIDE))
		return machine_hardware_list(ctl, &shown);
	return print_machines(ctl, &shown);
}

static void show_identity(const struct ctl *ctl, const char *name, ProtobufCBinaryData id)
{
	char text[2 * UINT8_MAX + 1];
	bool is_text = true;

	if (id.len == 0 || id.len > UINT8_MAX)
		return;
	for (size_t i = 0; i < id.len; i++)
		is_text = is_text && id.data[i] >= ' ' && id.data[i] <= '~';
	if (is_text)
		snprintf(text, sizeof text, "%.*s", (int)id.len, (const char *)id.data);
	else
		text_hex_format(id.data, id.len, text, sizeof text);
	char *shown = mem_printf("%s%s", is_text ? "" : "0x", text);

	show_pair(ctl, name, shown);
	free(shown);
}

static void show_binding(const struct ctl *ctl, const Pxe__Binding *binding)
{
	const Pxe__RelayPort *port = binding->port != NULL ? binding->port : binding->port6;

	show_identity(ctl, "client id", binding->client_id);
	if (port != NULL) {
		show_identity(ctl, "circuit", port->circuit_id);
		show_identity(ctl, "remote id", port->remote_id);
	}
}

static void show_machine(const struct ctl *ctl, const Pxe__Machine *machine, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	show_pair(ctl, "machine", show_mac(&machine->mac, text));
	show_pair(ctl, "uuid", show_uuid(&machine->uuid, text));
	if (machine->binding != NULL)
		show_binding(ctl, machine->binding);
	show_pair(ctl, "arch", arch_of(machine, text));
	show_pair(ctl, "vendor class", machine->vendor_class);
	show_pair(ctl, "client name", machine->hostname);
	show_pair(ctl, "ip", show_ip(&machine->ip, text));
	show_pair(ctl, "ip6", show_ip(&machine->ip6, text));
	show_pair(ctl, "subnet", machine->subnet);
	show_pair(ctl, "first seen", show_when(machine->first_ms, now_ms, text));
	show_pair(ctl, "last seen", show_when(machine->last_ms, now_ms, text));
	if (machine->boot_ms != 0) {
		show_pair(ctl, "booted", show_when(machine->boot_ms, now_ms, text));
		show_pair(ctl, "profile", machine->profile);
		show_pair(ctl, "from", machine->node);
	}
	if (machine->hardware != NULL)
		machine_hardware_show(ctl, machine->hardware, now_ms);
}

static int cmd_machine_show(struct ctl *ctl, const struct invocation *in)
{
	char words[SELECT_TEXT_BYTES];
	const Pxe__ObjectList *list;
	int result = select_objects(ctl, KIND(MACHINE), in->args, in->arg_count, &list);

	if (result != CTL_OK)
		return result;
	if (list->n_machines == 0)
		result = ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
			"no machine '%s' was seen",
			select_words_text(in->args, in->arg_count, words));
	for (size_t i = 0; i < list->n_machines && result == CTL_OK; i++)
		if (ctl->format == CTL_JSON)
			result = ctl_print_json(ctl, &list->machines[i]->base);
		else
			show_machine(ctl, list->machines[i], client_list_now_ms(list));
	return result;
}

static const struct command_option machine_list_options[] = {
	{"unknown", NULL, false, "only machines that are not declared as hosts"},
	{"hardware", NULL, false, "show their inventories instead of their boots"},
};

static const struct command_option adopt_options[] = {
	{"next", NULL, false,
		"the next unknown machine that sends a DHCP request; --timeout limits the wait"},
	{"mac", "MAC", false, "the machine with this MAC address"},
	{"serial", "TEXT", false, "the inspected machine with this serial number"},
	{"port", "SWITCH:PORT", false, "the inspected machine at this switch port"},
	{"ip", "IP,IP", true,
		"reserved address; auto or auto:SUBNET: the machine's current address, or a free one"},
	{"profile", "NAME", false, "profile that the host boots"},
	{"group", "GROUP,GROUP", true, "groups that the host belongs to"},
};

const struct command machine_commands[] = {
	{"host", "adopt", "NAME", 1, 1,
		"declare a machine that was seen, or the next unknown one, as a host",
		"The host gets the machine's MAC address and those of its inventory. Another "
		"host may take over the latter.\n"
		"A host that exists must not have other cards: for new hardware, use host replace.",
		"  pxectl host adopt n21 --next --ip auto --group compute", OPTIONS(adopt_options),
		machine_adopt},
	{"machine", "list", "[MAC|IP|CIDR|HOST ...]", 0, COMMAND_ARGS_MAX,
		"list machines seen on the network, whether declared as hosts or not",
		SELECT_ALSO_HELP, "  pxectl machine list --unknown", OPTIONS(machine_list_options),
		cmd_machine_list},
	{"machine", "show", "MAC|HOST ...", 1, COMMAND_ARGS_MAX,
		"show everything that is known about a machine", SELECT_ALSO_HELP, NULL, NO_OPTIONS,
		cmd_machine_show},
	{"machine", "remove", "MAC ...", 1, COMMAND_ARGS_MAX,
		"remove machines from the list; they reappear with their next request", NULL, NULL,
		OPTIONS(command_force_options), objects_remove},
	{0},
};
