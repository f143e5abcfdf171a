/* machine list, show, remove; host adopt. */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"

#include "ctl/boot/machine_hardware.h"
#include "ctl/boot/machine_word.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp4_names.h"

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

static void machine_row(
	struct table *table, const Pxe__Machine *machine, const char *host, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	table_cell(table, show_mac(&machine->mac, text));
	table_cell(table, host);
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

/* Moves the machines that are not declared as hosts to the front; returns their number. */
static size_t select_unknown(const Pxe__ObjectList *machines, const struct hash_table *hosts)
{
	size_t count = 0;

	for (size_t i = 0; i < machines->n_machines; i++) {
		if (machine_word_host_name(hosts, machines->machines[i])[0] == '\0') {
			Pxe__Machine *machine = machines->machines[count];
			machines->machines[count++] = machines->machines[i];
			machines->machines[i] = machine;
		}
	}
	return count;
}

static int print_machines(
	struct ctl *ctl, const Pxe__ObjectList *machines, const struct hash_table *hosts)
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
	for (size_t i = 0; i < machines->n_machines; i++) {
		machine_row(table, machines->machines[i],
			machine_word_host_name(hosts, machines->machines[i]),
			client_list_now_ms(machines));
	}
	result = show_table(ctl, table);
	if (machines->n_machines == 0)
		ctl_note(ctl, "no such machine was seen");
	return result;
}

static int cmd_machine_list(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *machines = NULL, *hosts = NULL;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MACHINE,
		in->arg_count > 0 ? in->args[0] : "", &machines);

	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_HOST, "", &hosts);
	if (result != CTL_OK)
		return result;
	struct hash_table index = machine_word_index(hosts);
	Pxe__ObjectList shown = *machines;
	if (command_flag(in, "unknown"))
		shown.n_machines = select_unknown(machines, &index);
	if (command_flag(in, "hardware") && (ctl->format == CTL_TABLE || ctl->format == CTL_WIDE))
		result = machine_hardware_list(ctl, &shown, &index);
	else
		result = print_machines(ctl, &shown, &index);
	hash_table_fini(&index);
	return result;
}

static void show_machine(const struct ctl *ctl, const Pxe__Machine *machine, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	show_pair(ctl, "machine", show_mac(&machine->mac, text));
	show_pair(ctl, "uuid", show_uuid(&machine->uuid, text));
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
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MACHINE, in->args[0], &list);

	if (result != CTL_OK)
		return result;
	if (list->n_machines == 0)
		result = ctl_fail(ctl, CTL_NOT_FOUND, "no machine '%s' was seen", in->args[0]);
	for (size_t i = 0; i < list->n_machines && result == CTL_OK; i++)
		if (ctl->format == CTL_JSON)
			result = ctl_print_json(ctl, &list->machines[i]->base);
		else
			show_machine(ctl, list->machines[i], client_list_now_ms(list));
	return result;
}

/* ---- adopt */

struct adoption {
	const Pxe__ObjectList *hosts;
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

static bool is_declared(const Pxe__ObjectList *hosts, const char *name)
{
	for (size_t i = 0; i < hosts->n_hosts; i++)
		if (strcmp(hosts->hosts[i]->name, name) == 0)
			return true;
	return false;
}

/* As `host add`, or `host set` if there is such a host, with that hardware address. */
static int declare(
	struct ctl *ctl, const struct invocation *in, const Pxe__ObjectList *hosts, const char *mac)
{
	struct invocation host = *in;

	host.given_count = 0;
	for (size_t i = 0; i < in->given_count; i++)
		if (strcmp(in->given[i].option, "next") != 0 &&
			strcmp(in->given[i].option, "mac") != 0 &&
			strcmp(in->given[i].option, "serial") != 0 &&
			strcmp(in->given[i].option, "port") != 0)
			host.given[host.given_count++] = in->given[i];
	host.given[host.given_count].option = "mac";
	host.given[host.given_count++].value = mac;
	return is_declared(hosts, in->args[0]) ? objects_set(ctl, &host) : objects_add(ctl, &host);
}

static int cmd_host_adopt(struct ctl *ctl, const struct invocation *in)
{
	struct adoption adoption = {.name = in->args[0]};
	const char *mac = command_text(in, "mac"), *serial = command_text(in, "serial"),
		   *port = command_text(in, "port");
	const Pxe__Machine *machine = NULL;
	const Pxe__ObjectList *hosts;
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
	adoption.index = machine_word_index(hosts);
	if (machine != NULL)
		text_hwaddr_format(machine->mac.data, machine->mac.len, adoption.mac);
	else if (mac == NULL)
		result = wait_for_next(ctl, &adoption);
	else
		snprintf(adoption.mac, sizeof adoption.mac, "%s", mac);
	hash_table_fini(&adoption.index);
	if (result == CTL_OK)
		result = declare(ctl, in, hosts, adoption.mac);
	if (result == CTL_OK && machine != NULL && !machine->hardware->requested)
		ctl_note(ctl,
			"note: to use its inventory in groups and templates, run: pxectl boot once %s inspect",
			in->args[0]);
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
		"reserved address; auto: the machine's current address, or a free one"},
	{"profile", "NAME", false, "profile that the host boots"},
	{"group", "GROUP,GROUP", true, "groups that the host belongs to"},
};

const struct command machine_commands[] = {
	{"host", "adopt", "NAME", 1, 1,
		"declare a machine that was seen, or the next unknown one, as a host",
		"If the host already exists, the machine's MAC address replaces the host's.",
		"  pxectl host adopt n21 --next --ip auto --group compute", OPTIONS(adopt_options),
		cmd_host_adopt},
	{"machine", "list", "[MAC|IP|CIDR|HOST]", 0, 1,
		"list machines seen on the network, whether declared as hosts or not", NULL,
		"  pxectl machine list --unknown", OPTIONS(machine_list_options), cmd_machine_list},
	{"machine", "show", "MAC|HOST", 1, 1, "show everything that is known about a machine", NULL,
		NULL, NO_OPTIONS, cmd_machine_show},
	{"machine", "remove", "MAC ...", 1, COMMAND_ARGS_MAX,
		"remove machines from the list; they reappear with their next request", NULL, NULL,
		OPTIONS(command_force_options), objects_remove},
	{0},
};
