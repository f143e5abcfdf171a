#include "ctl/boot/machine_hardware.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/rule/machine/hardware.h"

#include <string.h>

#define LINE_BYTES (6 * HARDWARE_TEXT_BYTES)

static void add_detail(struct strbuf *line, const char *label, const char *value)
{
	if (value[0] != '\0')
		strbuf_item(line, ", ", "%s%s", label, value);
}

static const char *port_of(const Pxe__Nic *nic, char text[LINE_BYTES])
{
	snprintf(text, LINE_BYTES, "%s:%s", nic->switch_name, nic->switch_port);
	return nic->switch_port[0] != '\0' ? text : "";
}

static void show_disk(const struct ctl *ctl, const Pxe__Disk *disk)
{
	struct strbuf line = strbuf_over((char[LINE_BYTES]){0}, LINE_BYTES);

	strbuf_printf(&line, "%s: %s %s%s", disk->name, TEXT_SIZE(disk->bytes), disk->type,
		disk->removable ? ", removable" : "");
	add_detail(&line, "", disk->model);
	add_detail(&line, "serial ", disk->serial);
	add_detail(&line, "", disk->path);
	show_pair(ctl, "disk", line.text);
}

static void show_nic(const struct ctl *ctl, const Pxe__Nic *nic)
{
	struct strbuf line = strbuf_over((char[LINE_BYTES]){0}, LINE_BYTES);

	strbuf_printf(&line, "%s: %s, link %s", nic->name, TEXT_HWADDR(nic->mac.data, nic->mac.len),
		nic->link ? "up" : "down");
	if (nic->speed_mbps != 0)
		strbuf_printf(&line, ", %u Mbit/s", nic->speed_mbps);
	add_detail(&line, "", nic->driver);
	add_detail(&line, "port ", port_of(nic, (char[LINE_BYTES]){0}));
	show_pair(ctl, "network", line.text);
}

void machine_hardware_show(const struct ctl *ctl, const Pxe__Hardware *hardware, uint64_t now_ms)
{
	char text[SHOW_BYTES], line[LINE_BYTES + SHOW_BYTES];

	snprintf(line, sizeof line, "%s%s", show_when(hardware->reported_ms, now_ms, text),
		hardware->requested
			? ""
			: "; not by boot once, so it does not apply to a declared host");
	show_pair(ctl, "inspected", line);
	show_pair(ctl, "vendor", hardware->vendor);
	show_pair(ctl, "model", hardware->model);
	show_pair(ctl, "serial", hardware->serial);
	snprintf(line, sizeof line, "%u x %s, threads: %u", hardware->cpu_sockets, hardware->cpu,
		hardware->cpu_threads);
	show_pair(ctl, "processors", line);
	snprintf(line, sizeof line, "%.1f GiB", (double)hardware->memory_bytes / (1 << 30));
	show_pair(ctl, "memory", line);
	show_pair(ctl, "firmware", hardware->firmware);
	show_pair(ctl, "bmc", show_ip(&hardware->bmc_ip, text));
	for (size_t i = 0; i < hardware->n_disks; i++)
		show_disk(ctl, hardware->disks[i]);
	for (size_t i = 0; i < hardware->n_nics; i++)
		show_nic(ctl, hardware->nics[i]);
}

int machine_hardware_list(struct ctl *ctl, const Pxe__ObjectList *machines)
{
	static const char *const facts[] = {"vendor", "model", "serial", "cpu_threads",
		"memory_gib", "disks", "switch", "switch_port", "bmc_ip", "firmware", "cpu"};
	static const struct table_column columns[] = {{"MAC", false, false}, {"HOST", false, false},
		{"VENDOR", false, false}, {"MODEL", false, false}, {"SERIAL", false, false},
		{"THREADS", true, false}, {"GIB", true, false}, {"DISKS", true, false},
		{"SWITCH", false, false}, {"PORT", false, false}, {"BMC", false, true},
		{"FIRMWARE", false, true}, {"CPU", false, true}};
	struct table *table = table_new(columns, ARRAY_COUNT(columns));
	char text[HARDWARE_TEXT_BYTES];

	for (size_t i = 0; i < machines->n_machines; i++) {
		const Pxe__Machine *machine = machines->machines[i];

		table_cell(table, TEXT_HWADDR(machine->mac.data, machine->mac.len));
		table_cell(table, machine->host);
		for (size_t k = 0; k < ARRAY_COUNT(facts); k++) {
			const char *value = hardware_fact(machine->hardware, facts[k], text);
			table_cell(table, value != NULL ? value : "");
		}
	}
	return show_table(ctl, table);
}

static bool matches(const Pxe__Hardware *hardware, const char *serial, const char *port)
{
	char text[LINE_BYTES];

	if (serial != NULL)
		return serial[0] != '\0' && strcasecmp(hardware->serial, serial) == 0;
	for (size_t i = 0; port[0] != '\0' && i < hardware->n_nics; i++)
		if (strcasecmp(port_of(hardware->nics[i], text), port) == 0)
			return true;
	return false;
}

int machine_hardware_find(
	struct ctl *ctl, const char *serial, const char *port, const Pxe__Machine **ret_machine)
{
	struct strbuf found = strbuf_over((char[LINE_BYTES]){0}, LINE_BYTES);
	const char *wanted = serial != NULL ? serial : port;
	const Pxe__ObjectList *list;
	size_t count = 0;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MACHINE, "", &list);

	for (size_t i = 0; result == CTL_OK && i < list->n_machines; i++) {
		const Pxe__Machine *machine = list->machines[i];

		if (machine->hardware != NULL && matches(machine->hardware, serial, port)) {
			strbuf_item(&found, ", ", "%s",
				TEXT_HWADDR(machine->mac.data, machine->mac.len));
			*ret_machine = machine;
			count++;
		}
	}
	if (result != CTL_OK || count == 1)
		return result;
	if (count == 0)
		return ctl_fail(ctl, CTL_NOT_FOUND,
			"no inspected machine reports '%s'; see: pxectl machine list --hardware",
			wanted);
	return ctl_fail(ctl, CTL_CONFLICT, "%zu machines report '%s'. Choose one with --mac: %s",
		count, wanted, found.text);
}
