/* Names in DNS: which are right, which wait, and what is to be done. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/keys/vault/vault.h"
#include "node/outbound/dns/dns_called.h"
#include "node/outbound/dns/dns_explain.h"
#include "node/outbound/dns/dns_hosts.h"
#include "node/outbound/dns/dns_service.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMES_MAX     10000
#define PIECE_ENTRIES 1024 /* of the plan, in one turn of the loop */
#define NOTES_MAX     5
#define TEXT_MAX      (DNS_EXPLAIN_BYTES + 64)

struct row {
	Pxe__DnsName name;
	uint8_t ip[IP_BYTES_MAX];
	char owner[DHCP4_DOMAIN_BYTES], text[TEXT_MAX];
};

struct rows {
	struct admin *admin;
	struct admin_client client;
	uint8_t server_ip[IP_BYTES_MAX];
	struct dns_report report;   /* as of the present piece */
	size_t address_at, name_at; /* in the plan's tables, where entries keep their places */
	bool all;
	bool is_changed; /* the name of the present row differs from what its machine asks for */
	Pxe__DnsStatus status;
	struct row *row;
	Pxe__DnsName **list;
	size_t count;
	size_t without_reverse;                  /* addresses */
	char reverse_example[DNS_EXPLAIN_BYTES]; /* the reason for the first of them */
	char *notes[NOTES_MAX], note_texts[NOTES_MAX][TEXT_MAX];
};

static uint32_t *count_of(struct rows *rows, Pxe__DnsNameState state)
{
	switch (state) {
	case PXE__DNS_NAME_STATE__DNS_NAME_RIGHT: return &rows->status.right;
	case PXE__DNS_NAME_STATE__DNS_NAME_WAITING: return &rows->status.waiting;
	case PXE__DNS_NAME_STATE__DNS_NAME_REMOVING: return &rows->status.removing;
	case PXE__DNS_NAME_STATE__DNS_NAME_TAKEN: return &rows->status.taken;
	case PXE__DNS_NAME_STATE__DNS_NAME_FOREIGN: return &rows->status.foreign;
	case PXE__DNS_NAME_STATE__DNS_NAME_REFUSED:
	case _PXE__DNS_NAME_STATE_IS_INT_SIZE: break;
	}
	return &rows->status.refused;
}

/* ip 0: none; since_s 0: not told. */
static void add_row(struct rows *rows, Pxe__DnsNameState state, const char *name, ipaddr ip,
	uint32_t since_s, const char *text)
{
	struct row *row = &rows->row[rows->count];

	(*count_of(rows, state))++;
	if (state == PXE__DNS_NAME_STATE__DNS_NAME_RIGHT && !rows->all && !rows->is_changed)
		return;
	if (rows->count == NAMES_MAX) {
		rows->status.left_out++;
		return;
	}
	pxe__dns_name__init(&row->name);
	snprintf(row->owner, sizeof row->owner, "%s", name);
	row->name.name = row->owner;
	row->name.state = state;
	row->name.since_ms = (uint64_t)since_s * 1000;
	snprintf(row->text, sizeof row->text, "%s", text);
	row->name.text = row->text;
	if (ip != 0)
		row->name.ip = msg_ip_field(ip, row->ip);
	rows->list[rows->count++] = &row->name;
}

static void add_fault(struct rows *rows, const struct dns_entry *entry, const char *name, ipaddr ip)
{
	bool is_foreign = entry->fault == DNS_FAULT_FOREIGN || entry->fault == DNS_FAULT_WILDCARD;
	char why[DNS_EXPLAIN_BYTES], text[TEXT_MAX];

	snprintf(text, sizeof text, "%s%s", entry->is_gone ? "not removed: " : "",
		dns_explain_fault(entry, rows->report.key, why));
	add_row(rows,
		is_foreign ? PXE__DNS_NAME_STATE__DNS_NAME_FOREIGN
			   : PXE__DNS_NAME_STATE__DNS_NAME_REFUSED,
		name, ip, entry->asked_s, text);
}

static void add_denial(struct rows *rows, const struct dns_address *address)
{
	struct dns_called called;

	(void)dns_called(admin_model(rows->admin), address->ip,
		replica_now_ms(rows->admin->config.replica), rows->report.plan->has_bare_names,
		&called);
	add_row(rows,
		address->denial == DNS_DENIED_DOMAIN ? PXE__DNS_NAME_STATE__DNS_NAME_REFUSED
						     : PXE__DNS_NAME_STATE__DNS_NAME_TAKEN,
		called.name[0] != '\0' ? called.name : called.label, address->ip, 0,
		dns_explain_denial((enum dns_denial)address->denial));
}

static bool has_address_record(const struct dns_address *address)
{
	ipaddr ips[DNS_SET_MAX];
	uint32_t ttl_s;
	size_t count = dns_entry_ips(&address->name->entry, ips, &ttl_s);

	while (count > 0 && ips[count - 1] != address->ip)
		count--;
	return count > 0;
}

static void add_holder(struct rows *rows, const struct dns_address *address)
{
	const struct dns_entry *forward = &address->name->entry, *reverse = &address->entry;
	const struct dns_plan *plan = rows->report.plan;
	const char *name = address->name->text;
	char note[TEXT_MAX] = "";

	rows->is_changed = address->spelling != NULL;
	if (rows->is_changed)
		snprintf(note, sizeof note, "changed from %s%s", address->spelling,
			rows->status.hosts_file[0] != '\0' && strchr(address->spelling, '.') == NULL
				? ", which the hosts file also has"
				: "");
	else if (forward->is_probed || reverse->is_probed)
		snprintf(note, sizeof note, "not checked by a query");
	if (rows->report.server_ip == 0) {
		add_row(rows, PXE__DNS_NAME_STATE__DNS_NAME_RIGHT, name, address->ip, 0, note);
		return;
	}
	if (dns_entry_lacks_reverse_zone(reverse)) {
		if (rows->without_reverse++ == 0)
			snprintf(rows->reverse_example, sizeof rows->reverse_example, "%s",
				dns_explain_fault(
					reverse, rows->report.key, (char[DNS_EXPLAIN_BYTES]){0}));
		reverse = forward;
	}
	if (forward->fault != DNS_FAULT_NONE || reverse->fault != DNS_FAULT_NONE) {
		add_fault(rows, forward->fault != DNS_FAULT_NONE ? forward : reverse, name,
			address->ip);
	} else if (!has_address_record(address)) {
		add_row(rows, PXE__DNS_NAME_STATE__DNS_NAME_TAKEN, name, address->ip, 0,
			"the name already has the maximum number of addresses");
	} else if (!dns_entry_is_confirmed(plan, forward)) {
		add_row(rows, PXE__DNS_NAME_STATE__DNS_NAME_WAITING, name, address->ip,
			forward->asked_s, "");
	} else {
		add_row(rows,
			dns_entry_is_confirmed(plan, reverse)
				? PXE__DNS_NAME_STATE__DNS_NAME_RIGHT
				: PXE__DNS_NAME_STATE__DNS_NAME_WAITING,
			name, address->ip, reverse->asked_s, note);
	}
}

static void add_address(struct rows *rows, const struct dns_address *address)
{
	const struct dns_entry *reverse = &address->entry;
	char text[DHCP4_DOMAIN_BYTES];

	if (dns_address_holds(address) && address->denial == DNS_DENIED_NONE) {
		add_holder(rows, address);
		return;
	}
	if (address->denial != DNS_DENIED_NONE && address->denial != DNS_DENIED_MOVED)
		add_denial(rows, address);
	/* Without a reverse zone, a removal is only pending if the record was there before. */
	if (reverse->fault != DNS_FAULT_NONE &&
		(reverse->is_gone || !dns_entry_lacks_reverse_zone(reverse)))
		add_fault(rows, reverse, dns_entry_name(reverse, text), address->ip);
}

/* False: nothing is left. */
static bool add_piece(struct rows *rows)
{
	const struct dns_plan *plan = rows->report.plan;
	size_t left = PIECE_ENTRIES;

	for (; left > 0 && rows->address_at < plan->addresses.node_end; left--) {
		const struct dns_address *address = plan->addresses.nodes[rows->address_at++].item;
		if (address != NULL)
			add_address(rows, address);
	}
	for (; left > 0 && rows->name_at < plan->names.node_end; left--) {
		const struct dns_name *name = plan->names.nodes[rows->name_at++].item;
		if (name == NULL || name->first != NULL)
			continue;
		if (name->entry.fault != DNS_FAULT_NONE)
			add_fault(rows, &name->entry, name->text, 0);
		else
			add_row(rows, PXE__DNS_NAME_STATE__DNS_NAME_REMOVING, name->text, 0,
				name->entry.asked_s, name->entry.is_ip6 ? "AAAA records" : "");
	}
	return left == 0;
}

/* The buffer of a new note, of TEXT_MAX bytes. */
static char *new_note(struct rows *rows)
{
	size_t at = rows->status.n_notes++;

	rows->status.notes = rows->notes;
	rows->notes[at] = rows->note_texts[at];
	return rows->notes[at];
}

/* false: the domain has an empty label, and got a note. */
static bool note_domain(struct rows *rows, const char *stored)
{
	char used[DHCP4_DOMAIN_BYTES];

	if (dhcp4_domain_is_valid(stored) || !dns_label_domain(stored, used))
		return true;
	snprintf(new_note(rows), TEXT_MAX,
		"the domain '%.200s' has an empty label; DNS uses %.200s, but DHCP sends it as it "
		"is: correct the setting",
		stored, used);
	return false;
}

static bool note_subnet(void *ctx, const void *object)
{
	return note_domain(ctx, ((const Pxe__Subnet *)object)->domain);
}

static void add_notes(struct rows *rows)
{
	const struct model *model = admin_model(rows->admin);
	const char *domain = model_settings(model)->domain;

	if (domain[0] == '\0' && rows->report.server_ip != 0) {
		snprintf(new_note(rows), TEXT_MAX,
			"machines in subnets without a domain get no DNS name; to set a default: pxectl cluster "
			"set domain=NAME");
	}
	if (note_domain(rows, domain))
		model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, note_subnet, rows);
	if (rows->without_reverse > 0) {
		snprintf(new_note(rows), TEXT_MAX, "%zu address%s no PTR record: %s",
			rows->without_reverse, rows->without_reverse == 1 ? " has" : "es have",
			rows->reverse_example);
	}
	if (rows->report.key_is_doubtful && rows->report.problem[0] == '\0') {
		snprintf(new_note(rows), TEXT_MAX,
			"the DNS server answers BADKEY to queries signed with the key '%.100s', so "
			"updates may fail too; compare the key with the server's configuration",
			rows->report.key);
	}
	if (rows->report.plan->probed > 0)
		snprintf(new_note(rows), TEXT_MAX, DNS_EXPLAIN_PROBED);
}

static void rows_free(void *work)
{
	struct rows *rows = work;

	free(rows->row);
	free(rows->list);
	free(rows);
}

static struct rows *rows_new(struct admin *admin, const struct admin_client *client, bool all)
{
	struct rows *rows = mem_calloc(1, sizeof *rows);

	rows->admin = admin;
	rows->client = *client;
	rows->all = all;
	rows->row = mem_calloc(NAMES_MAX, sizeof *rows->row);
	rows->list = mem_calloc(NAMES_MAX, sizeof(Pxe__DnsName *));
	pxe__dns_status__init(&rows->status);
	return rows;
}

/* This node does not update DNS now. */
static void reply_elsewhere(struct rows *rows)
{
	struct admin *admin = rows->admin;
	const struct replica_view view = admin_view(admin);

	const Pxe__Member *leader = model_member(admin_model(admin), view.leader);

	if (view.leader == view.self && view.has_quorum && !replica_is_suspended(&view)) {
		rows->status.checking = 1; /* the service is still reading the state */
	} else if (leader == NULL || view.leader == view.self) {
		admin_reply_no_quorum(&rows->client);
		return;
	} else {
		rows->status.leader = leader->name;
	}
	admin_reply_body(&rows->client, &rows->status.base);
}

/* Without DNS updates, the names are those of the hosts file. */
static void get_report(struct rows *rows)
{
	const struct admin_config *config = &rows->admin->config;
	struct dns_report *report = &rows->report;
	const char *path = "";
	bool is_behind = false;
	const struct dns_plan *plan = config->dns_hosts != NULL
					      ? dns_hosts_plan(config->dns_hosts, &path, &is_behind)
					      : NULL;

	if (config->dns != NULL)
		dns_service_get_report(config->dns, report);
	if (report->server_ip == 0)
		*report = (struct dns_report){
			.leads = plan != NULL, .is_behind = is_behind, .plan = plan};
	if (!report->leads)
		pxe__dns_status__init(
			&rows->status); /* that may have changed since the last piece */
	rows->status.hosts_file = (char *)(uintptr_t)path;
}

/* False: the client has its reply. */
static bool rows_next(void *work)
{
	struct rows *rows = work;
	struct admin *admin = rows->admin;
	struct dns_report *report = &rows->report;
	Pxe__DnsStatus *status = &rows->status;

	get_report(rows);
	if (report->leads && add_piece(rows))
		return true;
	status->now_ms = replica_now_ms(admin->config.replica);
	if (report->server_ip != 0)
		status->server_ip = msg_ip_field(report->server_ip, rows->server_ip);
	if (report->problem[0] == '\0')
		(void)admin_stale_hosts_file(admin, report->problem, sizeof report->problem);
	status->key = report->key;
	status->problem = report->problem;
	status->problem_ms = report->problem_ms;
	if (!report->leads && msg_publishes_names(model_settings(admin_model(admin)))) {
		reply_elsewhere(rows);
		return false;
	}
	if (report->leads) {
		add_notes(rows);
		status->checking = (uint32_t)dns_plan_checking(report->plan) + report->is_behind;
		status->names = rows->list;
		status->n_names = rows->count;
	}
	admin_reply_body(&rows->client, &status->base);
	return false;
}

bool admin_stale_hosts_file(const struct admin *admin, char *ret_text, size_t text_bytes)
{
	const struct replica_view view = admin_view(admin);

	for (unsigned i = 0; i < view.member_count; i++) {
		const struct replica_member_view *seen = &view.member[i];
		const Pxe__Member *member = model_member(admin_model(admin), seen->id);

		if (member == NULL || !seen->live || seen->status.hosts_errno == 0)
			continue;
		snprintf(ret_text, text_bytes,
			"node %.63s cannot write its hosts file, so new names do not resolve there: %s. "
			"Its log names the file; check the space and the permissions of that directory",
			member->name, strerror((int)seen->status.hosts_errno));
		return true;
	}
	return false;
}

void admin_on_dns(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	static const struct admin_maker in_pieces = {NULL, rows_next, rows_free};
	struct rows *rows = rows_new(admin, client, request->dns->all);

	if (admin->config.dns != NULL && request->dns->check)
		dns_service_check(admin->config.dns);
	if (rows_next(rows))
		admin_long_continue(client, &in_pieces, rows);
	else
		rows_free(rows);
}

/* ---- the key that signs updates */

static const char *refuse_key(const Pxe__DnsKey *key)
{
	if (key->name[0] == '\0')
		return NULL;
	if (!dhcp4_domain_is_valid(key->name))
		return "the key's name is not a valid DNS name";
	if (!dns_tsig_knows(key->algorithm))
		return "the key's algorithm is not supported: use " DNS_ALGORITHMS;
	if (key->secret.len == 0 || key->secret.len > DNS_SECRET_MAX)
		return "the key's secret must be 1 to 128 bytes long";
	return NULL;
}

/* Negative errno as of vault_seal(). */
static int make_command(struct admin *admin, const Pxe__DnsKey *key, Pxe__Command **ret_command)
{
	uint8_t data[16 + DHCP4_DOMAIN_BYTES + DNS_SECRET_MAX + 2];
	size_t algorithm_bytes = strlen(key->algorithm) + 1, name_bytes = strlen(key->name) + 1;
	int rc;

	memcpy(data, key->algorithm, algorithm_bytes);
	memcpy(data + algorithm_bytes, key->name, name_bytes);
	memcpy(data + algorithm_bytes + name_bytes, key->secret.data, key->secret.len);
	rc = vault_seal(admin->config.vault, DNS_KEY_SECRET, data,
		algorithm_bytes + name_bytes + key->secret.len, ret_command);
	sodium_memzero(data, sizeof data);
	return rc;
}

void admin_on_dns_key(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__DnsKey *key = request->dns_key;
	Pxe__Command *sealed = NULL;
	char what[256];
	int rc;

	if (admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID, refuse_key(key)))
		return;
	rc = key->name[0] != '\0' ? make_command(admin, key, &sealed) : 0;
	if (key->secret.len > 0)
		sodium_memzero(key->secret.data, key->secret.len);
	if (rc != 0) {
		admin_reply_unsealed(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, rc);
	} else if (sealed == NULL) {
		admin_remove_secret(
			admin, client, DNS_KEY_SECRET, &request->request_id, "DNS key removed");
	} else {
		snprintf(what, sizeof what, "DNS key %.200s set", key->name);
		admin_propose(admin, client, sealed, &request->request_id, what);
		pxe__command__free_unpacked(sealed, NULL);
	}
}
