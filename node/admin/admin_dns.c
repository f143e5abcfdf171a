/* Names in DNS: which are right, which wait, and what is to be done; and the key for updates. */
#include "node/admin/admin_impl.h"

#include "node/dns/dns_service.h"
#include "node/vault/vault.h"
#include "proto/msg/msg_ip4.h"
#include "proto/wire/text.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMES_MAX 10000
#define TEXT_MAX  480

/* ---- what is so */

struct row {
	Pxe__DnsName name;
	uint8_t ip[4];
	char text[TEXT_MAX];
};

struct rows {
	const struct admin *admin;
	const struct dns_report *report;
	bool all;
	Pxe__DnsStatus status;
	struct row *row;
	Pxe__DnsName **list;
	size_t count;
	size_t without_reverse; /* addresses; the zone of one */
	char reverse[DHCP4_DOMAIN_BYTES];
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

/* name: borrowed; ip 0: none; since_s 0: not told. */
static void add_row(struct rows *rows, Pxe__DnsNameState state, const char *name, uint32_t ip,
	uint32_t since_s, const char *text)
{
	struct row *row = &rows->row[rows->count];

	(*count_of(rows, state))++;
	if (state == PXE__DNS_NAME_STATE__DNS_NAME_RIGHT && !rows->all)
		return;
	if (rows->count == NAMES_MAX) {
		rows->status.left_out++;
		return;
	}
	pxe__dns_name__init(&row->name);
	row->name.name = (char *)(uintptr_t)name;
	row->name.state = state;
	row->name.since_ms = (uint64_t)since_s * 1000;
	snprintf(row->text, sizeof row->text, "%s", text);
	row->name.text = row->text;
	if (ip != 0) {
		msg_ip4_put(ip, row->ip);
		row->name.ip = (ProtobufCBinaryData){4, row->ip};
	}
	rows->list[rows->count++] = &row->name;
}

/* What the name server said to an entry, and what to do. */
static const char *tell_refusal(const struct rows *rows, const struct dns_entry *entry, char *text)
{
	const char *key = rows->report->key;
	char word[16], name[DHCP4_DOMAIN_BYTES];
	const char *said = dns_rcode_name(entry->rcode, word);
	const char *zone = strchr(dns_entry_name(entry, name), '.');

	zone = zone != NULL ? zone + 1 : name;
	if (entry->rcode == DNS_NOTAUTH) {
		snprintf(text, TEXT_MAX,
			"%s: the name server has no zone for it: make it the primary of %.200s, or "
			"set another domain",
			said, zone);
	} else if (entry->rcode == DNS_REFUSED && key[0] == '\0') {
		snprintf(text, TEXT_MAX,
			"%s: give the nodes a key that may update %.200s: pxectl dns key set FILE",
			said, zone);
	} else if (entry->rcode == DNS_REFUSED) {
		snprintf(text, TEXT_MAX,
			"%s: let the key %.100s update %.150s there (BIND: allow-update { key "
			"\"%.60s\"; }; Knot: an acl with action: update)",
			said, key, zone, key);
	} else {
		snprintf(text, TEXT_MAX, "%s: the log of the name server says why", said);
	}
	return text;
}

/* After a change of the leader all names are looked at again: what was right counts as right. */
static bool is_right(const struct dns_entry *entry)
{
	return entry->list == DNS_RIGHT || entry->list == DNS_QUIET ||
	       (entry->is_ours && entry->failures == 0 && entry->rcode == DNS_NOERROR &&
		       (entry->list == DNS_CHECK ||
			       (entry->list == DNS_UNDER_WAY && !entry->changed)));
}

static void add_address(struct rows *rows, const struct dns_address *address)
{
	const struct dns_entry *forward, *reverse = &address->entry;
	char text[TEXT_MAX] = "", ip[TEXT_IP4_BYTES];
	uint32_t holder = 0;

	if (address->name == NULL)
		return;
	forward = &address->name->entry;
	if (!dns_address_holds(address, &holder)) {
		snprintf(text, sizeof text, "%s calls itself so, too, and came first",
			text_ip4_format(holder, ip));
		add_row(rows, PXE__DNS_NAME_STATE__DNS_NAME_TAKEN, address->name->text, address->ip,
			0, text);
		return;
	}
	if (reverse->list == DNS_NO_ZONE) {
		rows->without_reverse++;
		dns_entry_name(reverse, rows->reverse);
		reverse = forward;
	}
	if (address->name->is_foreign || reverse->list == DNS_FOREIGN) {
		snprintf(text, sizeof text,
			"%s has records there that this cluster did not make: they stay; "
			"remove them there, or rename the host",
			address->name->is_foreign ? "the name" : "the address");
		add_row(rows, PXE__DNS_NAME_STATE__DNS_NAME_FOREIGN, address->name->text,
			address->ip, forward->asked_s, text);
	} else if (forward->list == DNS_WRONG || reverse->list == DNS_WRONG) {
		const struct dns_entry *wrong = forward->list == DNS_WRONG ? forward : reverse;
		add_row(rows, PXE__DNS_NAME_STATE__DNS_NAME_REFUSED, address->name->text,
			address->ip, wrong->asked_s, tell_refusal(rows, wrong, text));
	} else {
		bool right = is_right(forward) && is_right(reverse);
		add_row(rows,
			right ? PXE__DNS_NAME_STATE__DNS_NAME_RIGHT
			      : PXE__DNS_NAME_STATE__DNS_NAME_WAITING,
			address->name->text, address->ip,
			is_right(forward) ? reverse->asked_s : forward->asked_s, "");
	}
}

static void add_all(struct rows *rows)
{
	const struct dns_plan *plan = rows->report->plan;
	char text[TEXT_MAX];

	for (size_t i = 0; i < plan->addresses.node_end; i++)
		if (plan->addresses.nodes[i].item != NULL)
			add_address(rows, plan->addresses.nodes[i].item);
	for (size_t i = 0; i < plan->names.node_end; i++) {
		const struct dns_name *name = plan->names.nodes[i].item;
		if (name != NULL && name->first == NULL)
			add_row(rows, PXE__DNS_NAME_STATE__DNS_NAME_REMOVING, name->text, 0,
				name->entry.asked_s,
				name->entry.list == DNS_WRONG
					? tell_refusal(rows, &name->entry, text)
					: "");
	}
}

static void add_notes(struct rows *rows, char *notes[2], char (*texts)[TEXT_MAX])
{
	const Pxe__Settings *settings = model_settings(admin_model(rows->admin));
	char ip[TEXT_IP4_BYTES];

	rows->status.notes = notes;
	if (settings != NULL && settings->domain[0] == '\0') {
		snprintf(texts[0], TEXT_MAX,
			"machines of subnets without a domain have no name in DNS: pxectl cluster "
			"set domain=NAME");
		notes[rows->status.n_notes++] = texts[0];
	}
	if (rows->without_reverse > 0) {
		snprintf(texts[1], TEXT_MAX,
			"%zu address%s no PTR record: %s has no reverse zone for %.200s",
			rows->without_reverse, rows->without_reverse == 1 ? " has" : "es have",
			text_ip4_format(rows->report->server_ip, ip), rows->reverse);
		notes[rows->status.n_notes++] = texts[1];
	}
}

static void reply_status(
	struct admin *admin, const struct admin_client *client, Pxe__DnsStatus *status)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;

	status->now_ms = replica_now_ms(admin->config.replica);
	reply.body_case = PXE__ADMIN_REPLY__BODY_DNS_STATUS;
	reply.dns_status = status;
	admin_reply(admin, client, &reply);
}

static void reply_rows(struct admin *admin, const struct admin_client *client, struct rows *rows)
{
	char *notes[2], texts[2][TEXT_MAX];

	rows->row = calloc(NAMES_MAX, sizeof *rows->row);
	rows->list = calloc(NAMES_MAX, sizeof *rows->list);
	if (rows->row == NULL || rows->list == NULL) {
		admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_REFUSED, ADMIN_NO_MEMORY);
	} else {
		add_all(rows);
		add_notes(rows, notes, texts);
		rows->status.names = rows->list;
		rows->status.n_names = rows->count;
		reply_status(admin, client, &rows->status);
	}
	free(rows->row);
	free(rows->list);
}

void admin_on_dns(
	struct admin *admin, const struct admin_client *client, const Pxe__DnsQuery *query)
{
	struct dns_report report = {.server_ip = 0};
	struct rows rows = {.admin = admin, .report = &report, .all = query->all};
	struct replica_view view;
	const Pxe__Member *leader;
	uint8_t ip[4];

	pxe__dns_status__init(&rows.status);
	if (admin->config.dns != NULL)
		dns_service_get_report(admin->config.dns, &report);
	if (report.server_ip == 0) {
		reply_status(admin, client, &rows.status);
		return;
	}
	msg_ip4_put(report.server_ip, ip);
	rows.status.server_ip = (ProtobufCBinaryData){4, ip};
	rows.status.key = report.key;
	rows.status.problem = report.problem;
	rows.status.problem_ms = report.problem_ms;
	if (report.leads) {
		reply_rows(admin, client, &rows);
		return;
	}
	replica_get_view(admin->config.replica, &view);
	leader = model_member(admin_model(admin), view.leader);
	if (leader == NULL || view.leader == view.self) {
		admin_reply_no_quorum(admin, client);
		return;
	}
	rows.status.leader = leader->name;
	reply_status(admin, client, &rows.status);
}

/* ---- the key */

static const char *refuse_key(const Pxe__DnsKey *key)
{
	if (key->name[0] == '\0')
		return NULL;
	if (!dhcp4_domain_is_valid(key->name))
		return "the key's name is not one that a name server can have";
	if (!dns_tsig_knows(key->algorithm))
		return "the key's algorithm is not known: use " DNS_ALGORITHMS;
	if (key->secret.len == 0 || key->secret.len > DNS_SECRET_MAX)
		return "the key's secret has to be of 1 to 128 bytes";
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
	const char *refusal = refuse_key(key);
	Pxe__SecretRemove removal = PXE__SECRET_REMOVE__INIT;
	Pxe__Command remove = PXE__COMMAND__INIT, *sealed = NULL;
	char what[256];
	int rc = 0;

	if (refusal != NULL) {
		admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID, "%s", refusal);
		return;
	}
	removal.name = (char *)(uintptr_t)DNS_KEY_SECRET;
	remove.op_case = PXE__COMMAND__OP_SECRET_REMOVE;
	remove.secret_remove = &removal;
	if (key->name[0] != '\0')
		rc = make_command(admin, key, &sealed);
	if (key->secret.len > 0)
		sodium_memzero(key->secret.data, key->secret.len);
	if (rc != 0) {
		admin_reply_unsealed(admin, client, PXE__ADMIN_STATUS__ADMIN_REFUSED, rc);
		return;
	}
	snprintf(what, sizeof what, "key for DNS %.200s%s", key->name,
		sealed != NULL ? " set" : "removed");
	admin_propose(admin, client, sealed != NULL ? sealed : &remove, &request->request_id, what);
	if (sealed != NULL)
		pxe__command__free_unpacked(sealed, NULL);
}
