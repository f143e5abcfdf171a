/* dns: names of machines in the site's DNS. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/cli/text_file.h"
#include "ctl/client/client.h"
#include "ctl/dns/dns_key.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/strbuf.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#define KEY_FILE_MAX 4096
#define CHECK_MS     12000 /* longer than a node waits for the name server */
#define POLL_MS      200
#define OVERDUE_MS   10000

/* ---- status */

static const char *const states[] = {[PXE__DNS_NAME_STATE__DNS_NAME_RIGHT] = "right",
	[PXE__DNS_NAME_STATE__DNS_NAME_WAITING] = "waiting",
	[PXE__DNS_NAME_STATE__DNS_NAME_REMOVING] = "removing",
	[PXE__DNS_NAME_STATE__DNS_NAME_TAKEN] = "taken",
	[PXE__DNS_NAME_STATE__DNS_NAME_FOREIGN] = "not ours",
	[PXE__DNS_NAME_STATE__DNS_NAME_REFUSED] = "refused"};

static const struct table_column columns[] = {{"NAME", false, false}, {"ADDRESS", false, false},
	{"STATE", false, false}, {"SINCE", false, false}, {"WHY", false, false}};

static void print_counts(const struct ctl *ctl, const Pxe__DnsStatus *status)
{
	const uint32_t counts[] = {status->right, status->waiting, status->removing, status->taken,
		status->foreign, status->refused};
	char text[SHOW_BYTES];
	struct strbuf list = strbuf_over(text, sizeof text);

	for (size_t i = 0; i < ARRAY_COUNT(counts); i++)
		if (counts[i] > 0 || i == 0)
			strbuf_item(&list, ", ", "%" PRIu32 " %s", counts[i], states[i]);
	show_pair(ctl, "names", text);
}

static void print_names(const struct ctl *ctl, const Pxe__DnsStatus *status)
{
	struct table *table = table_new(columns, ARRAY_COUNT(columns));
	char text[SHOW_BYTES];

	for (size_t i = 0; i < status->n_names; i++) {
		const Pxe__DnsName *name = status->names[i];
		size_t state = (size_t)name->state;
		table_cell(table, name->name);
		table_cell(table, show_ip(&name->ip, text));
		table_cell(table, state < ARRAY_COUNT(states) ? states[state] : "?");
		table_cell(table, show_when(name->since_ms, status->now_ms, text));
		table_cell(table, name->text);
	}
	if (status->n_names > 0) {
		fprintf(ctl->out, "\n");
		(void)show_table(ctl, table);
	} else {
		table_free(table);
	}
	if (status->left_out > 0)
		ctl_note(ctl, "(%" PRIu32 " more)", status->left_out);
}

static void print_status(const struct ctl *ctl, const Pxe__DnsStatus *status)
{
	char text[SHOW_BYTES];

	if (status->server_ip.len == 0 && status->hosts_file[0] == '\0') {
		fprintf(ctl->out,
			"DNS updates are off; to enable them: pxectl cluster set dns-update=IP "
			"domain=NAME\nThe hosts file is off; to enable it: pxectl cluster set hosts-file=yes\n");
		return;
	}
	if (status->server_ip.len > 0) {
		show_pair(ctl, "DNS server", show_ip(&status->server_ip, text));
		show_pair(ctl, "key", status->key);
	}
	if (status->hosts_file[0] != '\0')
		show_pair(ctl, "hosts file", status->hosts_file);
	print_counts(ctl, status);
	if (status->problem_ms != 0)
		fprintf(ctl->out, "updates have been failing since %s: ",
			show_clock(status->problem_ms, text));
	if (status->problem[0] != '\0')
		fprintf(ctl->out, "%s\n", status->problem);
	else if (status->checking > 0)
		fprintf(ctl->out, "%" PRIu32 " names and addresses are still being %s\n",
			status->checking,
			status->server_ip.len > 0 ? "compared with the DNS server" : "written");
	for (size_t i = 0; i < status->n_notes; i++)
		fprintf(ctl->out, "%s\n", status->notes[i]);
	print_names(ctl, status);
}

/* The leader compares all names with the DNS server; on a large site that outlasts the wait. */
static int check_status(struct ctl *ctl, bool all, const Pxe__DnsStatus **ret_status)
{
	Pxe__DnsQuery query = PXE__DNS_QUERY__INIT;
	uint64_t end_ms = clock_now_ms() + CHECK_MS;
	size_t mark = client_mark(ctl);
	const Pxe__AdminReply *reply;
	int result;

	query.all = all;
	query.check = true;
	while ((result = client_leader_request(ctl, &query.base, 0,
			PXE__ADMIN_REPLY__BODY_DNS_STATUS, &reply)) == CTL_OK) {
		*ret_status = reply->dns_status;
		if (reply->dns_status->checking == 0 || reply->dns_status->problem[0] != '\0' ||
			clock_now_ms() >= end_ms)
			break;
		client_release(ctl, mark);
		clock_sleep_ms(POLL_MS);
		query.check = false;
	}
	return result;
}

static bool is_in_order(const Pxe__DnsStatus *status)
{
	for (size_t i = 0; i < status->n_names; i++) {
		const Pxe__DnsName *name = status->names[i];
		bool is_pending = name->state == PXE__DNS_NAME_STATE__DNS_NAME_WAITING ||
				  name->state == PXE__DNS_NAME_STATE__DNS_NAME_REMOVING;
		if (is_pending && name->since_ms + OVERDUE_MS < status->now_ms)
			return false;
	}
	return status->problem[0] == '\0' && status->refused == 0 && status->foreign == 0;
}

static int cmd_dns_status(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__DnsStatus *status = NULL;
	int result = check_status(ctl, command_flag(in, "all"), &status);

	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON)
		result = ctl_print_json(ctl, &status->base);
	else
		print_status(ctl, status);
	if (result == CTL_OK && !is_in_order(status))
		result = CTL_NO;
	return result;
}

/* ---- key */

static int send_key(struct ctl *ctl, const Pxe__DnsKey *key, const char *what)
{
	int result = client_request(ctl, &key->base, CLIENT_ANY_REPLY, NULL);

	if (result != CTL_OK)
		return result;
	fprintf(ctl->out, "%s\n", what);
	ctl_record(ctl, json_pack("{s:o}", "key", msg_json_text(key->name)));
	return CTL_OK;
}

static int cmd_dns_key_set(struct ctl *ctl, const struct invocation *in)
{
	struct dns_key_text found;
	Pxe__DnsKey key = PXE__DNS_KEY__INIT;
	char error[SHOW_BYTES], what[SHOW_BYTES + 64], *text = NULL;
	int result = CTL_OK;
	size_t bytes = 0;

	if (text_file_read(in->args[0], KEY_FILE_MAX, &text, &bytes, error, sizeof error) != 0)
		return ctl_fail(ctl, CTL_USAGE, "cannot read %s: %s", in->args[0], error);
	if (!dns_key_parse(text, &found, error, sizeof error))
		result = ctl_fail(ctl, CTL_USAGE, "%s: %s", in->args[0], error);
	sodium_memzero(text, bytes);
	free(text);
	if (result != CTL_OK)
		return result;
	key.name = found.name;
	key.algorithm = found.algorithm;
	key.secret = (ProtobufCBinaryData){found.secret_bytes, found.secret};
	snprintf(what, sizeof what, "DNS updates are signed with the key %s", found.name);
	result = send_key(ctl, &key, what);
	sodium_memzero(&found, sizeof found);
	return result;
}

static int cmd_dns_key_remove(struct ctl *ctl, const struct invocation *in)
{
	Pxe__DnsKey key = PXE__DNS_KEY__INIT;
	(void)in;

	return send_key(ctl, &key, "DNS updates are no longer signed");
}

static const struct command_option dns_status_options[] = {
	{"all", NULL, false, "also show names that are correct"},
};

const struct command dns_commands[] = {
	{"dns", "status", "", 0, 0,
		"show which machine names are missing from DNS, and how to fix that",
		"Names are sent to the DNS server that is set with 'cluster set dns-update=IP'. "
		"If the site has none, run dnsmasq or CoreDNS on every node, and give machines the service "
		"addresses as DNS servers: 'cluster set hosts-file=yes' keeps the names in "
		"/run/pxecluster/machines.hosts. The manual's page \"DNS\" has the steps. Names that "
		"had to be changed are listed too. "
		"Exit code 1: something needs your attention.",
		"  pxectl dns status --all", OPTIONS(dns_status_options), cmd_dns_status},
	{"dns", "key set", "FILE", 1, 1, "set the key that signs updates for the DNS server",
		"FILE is what BIND's 'tsig-keygen NAME' or Knot's 'keymgr -t NAME' printed. The "
		"nodes store the key and never reveal it.",
		"  pxectl dns key set pxecluster.key", NO_OPTIONS, cmd_dns_key_set},
	{"dns", "key remove", "", 0, 0, "stop signing updates", NULL, NULL, NO_OPTIONS,
		cmd_dns_key_remove},
	{0},
};
