/* host list, host rename and host set. */
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "ctl/object/edit.h"
#include "ctl/object/hosts_change.h"
#include "ctl/object/objects.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/value/edit_message.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* ---- list */

static int cmd_host_list(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *hosts;

	if (in->arg_count == 0)
		return objects_list(ctl, in);
	const int result = select_list(ctl, KIND(HOST), in->args, in->arg_count, &hosts);

	return result != CTL_OK ? result : objects_print_list(ctl, in, hosts);
}

/* ---- known-hosts */

#define KEYLESS_NAMED 3

/* Names that ssh accepts for the host: those in DNS, their short forms, and the reservations. */
static void print_known_host(FILE *out, const Pxe__ResolvedHost *host)
{
	const size_t own_bytes = strlen(host->hostname);

	for (const char *at = host->hostname; *at != '\0'; at++)
		fputc(tolower((unsigned char)*at), out);
	for (size_t i = 0; i < host->n_addresses; i++) {
		const Pxe__HostAddress *address = host->addresses[i];
		const size_t bytes = strcspn(address->name, ".");

		if (bytes > 0 && (bytes != own_bytes ||
					 strncasecmp(address->name, host->hostname, bytes) != 0))
			fprintf(out, ",%.*s", (int)bytes, address->name);
		if (address->name[bytes] != '\0' && strcasecmp(address->name, host->hostname) != 0)
			fprintf(out, ",%s", address->name);
		if (address->reserved)
			fprintf(out, ",%s", TEXT_IP(msg_ip_get(address->ip)));
	}
	fprintf(out, " %s\n", host->ssh_host_key);
}

static int cmd_host_known_hosts(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *list;
	const int result = in->arg_count > 0
				   ? select_resolved(ctl, in->args, in->arg_count, &list)
				   : select_resolved(ctl, (const char *[]){"*"}, 1, &list);
	char names[256];
	struct strbuf keyless = strbuf_over(names, sizeof names);
	size_t count = 0;

	if (result != CTL_OK || ctl->format == CTL_JSON)
		return result != CTL_OK ? result : ctl_print_json(ctl, &list->base);
	if (list->n_resolved_hosts == 0)
		return ctl_fail(ctl, CTL_NOT_FOUND, "no host matches; see: pxectl host list");
	for (size_t i = 0; i < list->n_resolved_hosts; i++) {
		const Pxe__ResolvedHost *host = list->resolved_hosts[i];

		if (host->ssh_host_key[0] != '\0')
			print_known_host(ctl->out, host);
		else if (++count <= KEYLESS_NAMED)
			strbuf_printf(&keyless, "%s%s", count > 1 ? ", " : "", host->name);
	}
	if (count < list->n_resolved_hosts)
		return CTL_OK;
	return ctl_fail(ctl, CTL_NOT_FOUND,
		"the cluster has no key for %s%s. That needs a usual profile with --root, whose tree has systemd, and curl or perl",
		names, count > KEYLESS_NAMED ? " and the others" : "");
}

/* ---- rename */

/* Points out where the old name lives on. */
static void note_old_name(struct ctl *ctl, const Pxe__HostRename *rename)
{
	const Pxe__Host *host;
	const Pxe__ObjectList *list;

	if (ctl->quiet || client_try_objects(ctl, KIND(HOST), rename->name, &list) != CTL_OK)
		return;
	host = list->n_hosts == 1 ? list->hosts[0] : NULL;
	if (host != NULL && host->hostname[0] != '\0' && strcmp(host->hostname, host->name) != 0) {
		ctl_hint(ctl,
			"the machine keeps the host name %s in DHCP and DNS. To use the new "
			"name there: pxectl host set %s --hostname none",
			host->hostname, host->name);
	}
	if (host != NULL && host->owner[0] != '\0') {
		ctl_hint(ctl,
			"the host comes from a site file. Rename %s to %s there, too, before "
			"you apply it again",
			rename->host, rename->name);
	}
}

static int cmd_host_rename(struct ctl *ctl, const struct invocation *in)
{
	Pxe__HostRename rename = PXE__HOST_RENAME__INIT;
	char text[96];
	int result = edit_check_name(ctl, "host", in->args[0]);

	if (result == CTL_OK)
		result = edit_check_name(ctl, "host", in->args[1]);
	if (result != CTL_OK)
		return result;
	rename.host = (char *)(uintptr_t)in->args[0];
	rename.name = (char *)(uintptr_t)in->args[1];
	snprintf(text, sizeof text, "renamed to %s", rename.name);
	result = objects_change(ctl, &rename.base, "host", rename.host, text);
	if (result == CTL_OK)
		note_old_name(ctl, &rename);
	return result;
}

static void note_group_lock(struct ctl *ctl, const char *name)
{
	const Pxe__ObjectList *list;

	if (client_try_objects_with(ctl, KIND(HOST), name, CLIENT_LOCKS, &list) != CTL_OK ||
		list->n_hosts != 1 || list->hosts[0]->locked)
		return;
	const char *lock = client_list_lock(list, list->hosts[0]->name);

	if (lock != NULL)
		ctl_hint(ctl, "host %s is still locked by %s", name, lock);
}

static int cmd_host_set(struct ctl *ctl, const struct invocation *in)
{
	if (in->given_count == 0)
		return objects_fail_unchanged(ctl, in);
	const int result = hosts_change_run(ctl, in, HOSTS_ACTION(SET));

	if (result == CTL_OK && command_text(in, "locked") != NULL && in->arg_count == 1 &&
		select_is_plain(in->args[0]))
		note_group_lock(ctl, in->args[0]);
	return result;
}

static const struct command_option set_options[] = {
	{"add-group", "GROUP,GROUP", true, "join these groups, and stay in the others"},
	{"remove-group", "GROUP,GROUP", true, "leave these groups, and stay in the others"},
};

const struct command host_commands[] = {
	{"host", "list", "[PATTERN ...]", 0, COMMAND_ARGS_MAX, "list hosts",
		SELECT_LIST_HELP
		" A DNS name, an address or a serial number also finds its host, but the name that a machine sends by DHCP needs dhcp_name=."
		" Conditions narrow the selection, and all of them must hold: KEY=VALUE, KEY=A,B for either "
		"value, or KEY!=VALUE. A fact that is not known satisfies only KEY=none.\n\n"
		"The keys are group, profile, phase, system, locked, subnet, name, dhcp_name, mac, ip, uuid, bmc, arch and booted, "
		"and for the hardware serial, vendor, model, cpu, firmware, switch, switch_port, disk_type, "
		"cpu_sockets, cpu_threads, memory_gib, disks and nics. Texts may be patterns, and numbers "
		"intervals such as 64..128. text=WORD finds a part of any name, address or serial number.",
		"  pxectl host list 'n[01-16]' @storage\n"
		"  pxectl host list @rack7 phase=failed,stalled\n"
		"  pxectl host list 'model=*R640' memory_gib=256.. locked=no",
		NO_OPTIONS, cmd_host_list},
	{"host", "known-hosts", "[PATTERN ...]", 0, COMMAND_ARGS_MAX,
		"print the SSH host keys of diskless hosts",
		SELECT_LIST_HELP
		" The output has the format of ssh's known_hosts. It omits the hosts whose usual profile is not a root file system.",
		"  pxectl host known-hosts @compute >> ~/.ssh/known_hosts", NO_OPTIONS,
		cmd_host_known_hosts},
	{"host", "rename", "NAME NEWNAME", 2, 2, "rename a host",
		"The host keeps its settings, address and lease, a one-time boot or running "
		"installation, and its power login. Its DNS name changes too, unless it has a "
		"--hostname.",
		"  pxectl host rename n07 db2", NO_OPTIONS, cmd_host_rename},
	{"host", "set", "NAME ...", 1, COMMAND_ARGS_MAX,
		"change the given settings, keep all others",
		SELECT_MATCHING_HELP
		" Several hosts are changed in one step: all of them, or none. An option that takes a list, such as --group, replaces the whole list.",
		"  pxectl host set n07 --ip 10.20.0.117\n"
		"  pxectl host set n07 --add-group gpu\n"
		"  pxectl host set 'n[01-16]' --profile debian12",
		set_options, ARRAY_COUNT(set_options), OF(HOST), NULL, cmd_host_set},
	{0},
};
