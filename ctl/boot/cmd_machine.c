/* machine list, show and remove, and the table entry of host adopt. */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "ctl/object/objects.h"

#include "ctl/boot/machine_adopt.h"
#include "ctl/boot/machine_hardware.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/object.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdlib.h>
#include <string.h>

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
