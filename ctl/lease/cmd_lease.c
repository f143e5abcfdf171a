/* lease list, show, release. */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "ctl/object/objects.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

#include <inttypes.h>

static const struct table_column lease_columns[] = {{"IP", false, false}, {"STATE", false, false},
	{"MAC", false, false}, {"EXPIRES", false, false}, {"HOST", false, false},
	{"SUBNET", false, false}, {"CLIENT NAME", false, false}, {"SINCE", false, true},
	{"UUID", false, true}};

static const char *state_name(Pxe__LeaseState state)
{
	switch (state) {
	case PXE__LEASE_STATE__LEASE_FREE: return "free";
	case PXE__LEASE_STATE__LEASE_OFFERED: return "offered";
	case PXE__LEASE_STATE__LEASE_BOUND: return "bound";
	case PXE__LEASE_STATE__LEASE_GRACE: return "grace";
	case PXE__LEASE_STATE__LEASE_DECLINED: return "declined";
	case _PXE__LEASE_STATE_IS_INT_SIZE: break;
	}
	return "?";
}

static void lease_row(struct table *table, const Pxe__Lease *lease, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	table_cell(table, show_ip(&lease->ip, text));
	table_cell(table, state_name(lease->state));
	table_cell(table, show_mac(&lease->mac, text));
	table_cell(table, show_when(lease->expires_ms, now_ms, text));
	table_cell(table, lease->host);
	table_cell(table, lease->subnet);
	table_cell(table, lease->hostname);
	table_cell(table, show_when(lease->since_ms, now_ms, text));
	table_cell(table, show_uuid(&lease->uuid, text));
}

static int cmd_lease_list(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *list;
	struct table *table;
	char text[SHOW_BYTES];
	int result = select_objects(ctl, KIND(LEASE), in->args, in->arg_count, &list);

	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON) {
		result = objects_print_json(ctl, list, PXE__OBJECT_KIND__OBJECT_LEASE);
	} else if (ctl->format == CTL_NAME) {
		for (size_t i = 0; i < list->n_leases; i++)
			fprintf(ctl->out, "%s\n", show_ip(&list->leases[i]->ip, text));
	} else {
		table = table_new(lease_columns, ARRAY_COUNT(lease_columns));
		for (size_t i = 0; i < list->n_leases; i++)
			lease_row(table, list->leases[i], client_list_now_ms(list));
		result = show_table(ctl, table);
	}
	if (list->unmerged > 0) {
		ctl_note(ctl,
			"%s granted %" PRIu32
			" of these leases while isolated; the cluster records "
			"them when it has a quorum again",
			client_answered(ctl), list->unmerged);
	}
	return result;
}

static void show_lease(struct ctl *ctl, const Pxe__Lease *lease, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	show_pair(ctl, "lease", show_ip(&lease->ip, text));
	show_pair(ctl, "state", state_name(lease->state));
	show_pair(ctl, "mac", show_mac(&lease->mac, text));
	/* An IPv6 client may have no known MAC address. */
	if (ip_is6(msg_ip_get(lease->ip)) && lease->client_id.len < SHOW_BYTES / 2)
		show_pair(ctl, "client id",
			text_hex_format(
				lease->client_id.data, lease->client_id.len, text, sizeof text));
	show_pair(ctl, "uuid", show_uuid(&lease->uuid, text));
	show_pair(ctl, "host", lease->host);
	show_pair(ctl, "client name", lease->hostname);
	if (lease->state != PXE__LEASE_STATE__LEASE_DECLINED)
		show_pair(ctl, "machine", lease->resident ? "resident" : "visitor");
	show_pair(ctl, "subnet", lease->subnet);
	show_pair(ctl, "expires", show_when(lease->expires_ms, now_ms, text));
	show_pair(ctl, "kept until", show_when(lease->promised_ms, now_ms, text));
	show_pair(ctl, "granted", show_when(lease->started_ms, now_ms, text));
	show_pair(ctl, "since", show_when(lease->since_ms, now_ms, text));
}

static int cmd_lease_show(struct ctl *ctl, const struct invocation *in)
{
	char words[SELECT_TEXT_BYTES];
	const Pxe__ObjectList *list;
	int result = select_objects(ctl, KIND(LEASE), in->args, in->arg_count, &list);

	if (result != CTL_OK)
		return result;
	if (list->n_leases == 0)
		result = ctl_fail(ctl, CTL_NOT_FOUND, "there is no lease for '%s'",
			select_words_text(in->args, in->arg_count, words));
	for (size_t i = 0; i < list->n_leases && result == CTL_OK; i++)
		if (ctl->format == CTL_JSON)
			result = ctl_print_json(ctl, &list->leases[i]->base);
		else
			show_lease(ctl, list->leases[i], client_list_now_ms(list));
	return result;
}

/* A live lease is another machine's address: ask. */
static int confirm_release(struct ctl *ctl, const Pxe__Lease *lease, uint64_t now_ms)
{
	char question[400], ip[SHOW_BYTES], mac[SHOW_BYTES], when[SHOW_BYTES];

	if (lease->state != PXE__LEASE_STATE__LEASE_BOUND)
		return CTL_OK;
	snprintf(question, sizeof question,
		"%.40s is leased to %.48s%s%.63s and expires %.40s. The machine is not notified, "
		"so another machine may get the address while it is still in use.",
		show_ip(&lease->ip, ip), show_mac(&lease->mac, mac),
		lease->host[0] == '\0' ? "" : " ", lease->host,
		show_when(lease->expires_ms, now_ms, when));
	return (int)ctl_confirm(ctl, question);
}

static int cmd_lease_release(struct ctl *ctl, const struct invocation *in)
{
	Pxe__Release release = PXE__RELEASE__INIT;
	const Pxe__ObjectList *list;
	ipaddr ip;
	int result;

	if (text_ip_parse(in->args[0], &ip) != 0) {
		return ctl_fail(ctl, CTL_USAGE, "'%s': write the address, such as 10.20.0.102",
			in->args[0]);
	}
	result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_LEASE, in->args[0], &list);
	if (result != CTL_OK)
		return result;
	if (list->n_leases != 1 || msg_ip_get(list->leases[0]->ip) != ip)
		return ctl_fail(ctl, CTL_NOT_FOUND, "there is no lease for '%s'", in->args[0]);
	result = confirm_release(ctl, list->leases[0], client_list_now_ms(list));
	if (result != CTL_OK)
		return result;
	release.ip = list->leases[0]->ip;
	release.client = list->leases[0]->client;
	release.by_operator = true;
	/* The lease that was shown, and none that is granted meanwhile. */
	release.as_of_ms = list->leases[0]->started_ms;
	return objects_change(ctl, &release.base, "lease", TEXT_IP(ip), "released");
}

const struct command lease_commands[] = {
	{"lease", "list", "[IP|CIDR|MAC|HOST ...]", 0, COMMAND_ARGS_MAX, "list leases",
		"In a pattern, * stands for any characters and ? for one. " SELECT_ALSO_HELP,
		"  pxectl lease list '10.20.2.*'\n  pxectl lease list 2001:db8:20::/64", NO_OPTIONS,
		cmd_lease_list},
	{"lease", "show", "IP|MAC|HOST ...", 1, COMMAND_ARGS_MAX, "show everything about a lease",
		SELECT_ALSO_HELP, NULL, NO_OPTIONS, cmd_lease_show},
	{"lease", "release", "IP", 1, 1, "end a lease; asks first if it is still active",
		"The machine is not notified: it keeps using the address until it renews.", NULL,
		NO_OPTIONS, cmd_lease_release},
	{0},
};
