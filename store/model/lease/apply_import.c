/* store/model/lease/apply_import.c: leases that another server gave. Pure.
 *
 * They are taken as they are: nothing that a client was told is shortened, and nothing that the
 * cluster gave. An address need not be in a pool: it runs out and is not renewed then. */
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/general.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/levels.h"
#include "store/model/update/check.h"
#include "store/model/update/mutate.h"
#include <string.h>

#define IMPORT_HTYPE_ETHERNET 1
#define IMPORT_LONGEST_MS     UINT64_C(3155760000000) /* 100 years: "for ever" */

static bool import_has_duid(const Pxe__Lease *lease)
{
	return lease->ip.len == IP_BYTES_MAX && lease->client_id.len >= MODEL_CLIENT_ID_LEAST;
}

/* A DHCPv6 server may know only the client's DUID. */
static bool import_has_identity(const Pxe__Lease *lease)
{
	return lease->mac.len <= 16 && (lease->mac.len > 0 || import_has_duid(lease));
}

static Pxe__Verdict import_check(struct apply *a, const Pxe__Lease *lease)
{
	if (!check_ip(a, "leased address", lease->ip))
		return INVALID;
	if (!import_has_identity(lease))
		return internal_refuse(a, INVALID,
			"the lease's hardware address has %zu bytes: give 1 to 16", lease->mac.len);
	if (lease->client_id.len > UINT8_MAX)
		return internal_refuse(
			a, INVALID, "its client identifier has %zu bytes", lease->client_id.len);
	if (lease->hostname[0] != '\0' && !rule_is_name(lease->hostname))
		return internal_refuse(a, INVALID, "its host name is invalid");
	if (lease->expires_ms <= a->now_ms)
		return internal_refuse(a, INVALID, "the lease has expired");
	if (lease->expires_ms - a->now_ms > IMPORT_LONGEST_MS)
		return internal_refuse(a, INVALID, "the lease would last more than 100 years");
	return OK;
}

/* May nobody else act on the address? */
static Pxe__Verdict import_check_place(struct apply *a, struct model_client client, ipaddr ip)
{
	char text[TEXT_IP_BYTES];
	text_ip_format(ip, text);
	const Pxe__Host *host = model_host_of_ip(a->model, ip);
	const char *whose = host != NULL ? internal_why_not_reserved(a->model, client.link, ip)
					 : internal_ip_of_cluster(a->model, client.link, ip);
	if (whose != NULL)
		return internal_refuse_as(
			a, CONFLICT, CODE_ONLY(address_special), "address %s is %s", text, whose);
	const Pxe__Block *block = model_block_of(a->model, ip);
	const Pxe__Member *owner = block != NULL ? model_member(a->model, block->owner) : NULL;
	if (block != NULL)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_RESERVE,
			CODE(address_in_fallback_pool),
			"address %s is in the fallback pool of %s: "
			"import leases before their pool is added",
			text, owner != NULL ? owner->name : "a node that was removed");
	if (host != NULL && client.machine != host)
		return internal_refuse_as(a, CONFLICT, CODE_ONLY(address_reserved),
			"address %s is reserved for host %s", text, host->name);
	if (!internal_hold_admits(a->model, ip, client.who))
		return internal_refuse(a, PXE__VERDICT__VERDICT_RESERVE,
			"address %s is blocked until all nodes know that its reservation changed",
			text);
	return OK;
}

/* Does a lease that is known give way? While another server gives the addresses, what it gave last
 * counts, as when leases are taken over a second time: of two it is the one that ends later. */
static bool import_replaces(const struct apply *a, const Pxe__Subnet *subnet,
	const struct lease_record *record, const Pxe__Lease *lease)
{
	return model_dhcp_mode(a->model, subnet) != PXE__DHCP_MODE__DHCP_ON &&
	       record->state == BOUND && record->expires_ms < lease->expires_ms;
}

static Pxe__Verdict import_check_others(
	struct apply *a, struct model_client client, const Pxe__Lease *lease)
{
	ipaddr ip = msg_ip_get(lease->ip);
	const struct lease_record *record = lease_table_find(&a->model->leases, ip);
	if (record != NULL && !internal_lease_has_ended(a->model, record, a->now_ms) &&
		!internal_lease_is_of(a->model, record, client) &&
		!import_replaces(a, client.link, record, lease))
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_IN_USE,
			CODE_ONLY(address_leased),
			"address %s is leased to another client in this cluster", TEXT_IP(ip));
	record = lease_table_find(&a->model->ended.table, ip);
	if (ended_is_retained(record) && !internal_lease_is_of(a->model, record, client) &&
		agreement_blocker(&a->model->agreement, record->tenure_ms) != NULL)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_IN_USE,
			CODE_ONLY(address_leased),
			"a server that is down may still lease address %s to another client: see pxectl status",
			TEXT_IP(ip));
	const struct lease_record *own = internal_lease_of_client(&a->model->leases,
		client.link->name, client.who->client.data, client.who->client.len);
	if (own != NULL && own->ip != ip && a->now_ms < own->expires_ms &&
		!import_replaces(a, client.link, own, lease))
		return internal_refuse(
			a, CONFLICT, "the client already has %s in this cluster", TEXT_IP(own->ip));
	return OK;
}

/* A lease, and who has it by the rules of its subnet. */
struct import_subject {
	const Pxe__Lease *lease;
	const Pxe__Subnet *subnet;
	Pxe__ClientInfo who;
	struct model_client lessee;
	uint8_t client[MODEL_CLIENT_MAX];
};

/* Returns the size of subject->client. */
static size_t import_client(struct import_subject *subject)
{
	const Pxe__Lease *lease = subject->lease;
	ProtobufCBinaryData id = lease->mac;
	bool is_by_id =
		subject->subnet->identify == PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID;
	if (import_has_duid(lease) && (is_by_id || id.len == 0))
		return model_client_of_duid(
			is_by_id ? MODEL_BY_CLIENT_ID : 0, lease->client_id, subject->client);
	subject->client[0] = IMPORT_HTYPE_ETHERNET;
	if (is_by_id && lease->client_id.len >= MODEL_CLIENT_ID_LEAST &&
		lease->client_id.len < MODEL_CLIENT_MAX) {
		id = lease->client_id;
		subject->client[0] = MODEL_BY_CLIENT_ID;
	}
	memcpy(subject->client + 1, id.data, id.len);
	return 1 + id.len;
}

/* subject->subnet is set. */
static void import_identify(struct import_subject *subject)
{
	const Pxe__Lease *lease = subject->lease;
	pxe__client_info__init(&subject->who);
	subject->who.client = (ProtobufCBinaryData){import_client(subject), subject->client};
	subject->who.mac = lease->mac;
	subject->who.client_id = lease->client_id;
}

static Pxe__Verdict import_judge(
	struct apply *a, const Pxe__Lease *lease, struct import_subject *ret_subject)
{
	Pxe__Verdict verdict = import_check(a, lease);
	if (verdict != OK)
		return verdict;
	ipaddr ip = msg_ip_get(lease->ip);
	ret_subject->lease = lease;
	ret_subject->subnet = model_subnet_of(a->model, ip);
	if (ret_subject->subnet == NULL)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_NO_SUBNET,
			CODE_ONLY(subnet_missing),
			"the address is in no subnet: pxectl subnet add");
	import_identify(ret_subject);
	ret_subject->lessee = model_client_of(a->model, ret_subject->subnet, &ret_subject->who);
	verdict = import_check_place(a, ret_subject->lessee, ip);
	return verdict != OK ? verdict : import_check_others(a, ret_subject->lessee, lease);
}

static Pxe__Verdict import_refuse_full(struct apply *a)
{
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
		"the cluster has reached its limit of %d leases", MODEL_LEASES_MAX);
}

/* What the lease replaces: another client's of the address, and the client's own elsewhere. */
static void import_make_way(struct apply *a, const struct import_subject *subject, ipaddr ip)
{
	struct lease_record *record = lease_table_find(&a->model->leases, ip);
	if (record != NULL && !internal_lease_has_ended(a->model, record, a->now_ms) &&
		!internal_lease_is_of(a->model, record, subject->lessee))
		mutate_remove_lease(a, record);
	const struct lease_record *own = internal_lease_of_client(&a->model->leases,
		subject->subnet->name, subject->who.client.data, subject->who.client.len);
	if (own != NULL && own->ip != ip && a->now_ms < own->expires_ms)
		mutate_remove_lease(a, lease_table_find(&a->model->leases, own->ip));
}

static void import_keep(struct apply *a, const struct import_subject *subject)
{
	ipaddr ip = msg_ip_get(subject->lease->ip);
	import_make_way(a, subject, ip);
	const struct lease_record *old = lease_table_find(&a->model->leases, ip);
	Pxe__Lease lease = *subject->lease;
	lease.state = BOUND;
	lease.client = subject->who.client;
	lease.subnet = subject->subnet->name;
	lease.started_ms = a->now_ms;
	lease.since_ms = a->now_ms;
	lease.released_ms = 0;
	lease.tenure_ms =
		internal_lease_tenure_ms(a->model, internal_lease_at(a->model, ip), a->now_ms);
	lease.returning = lease.resident = false;
	lease.previous_client.len = lease.previous_ms = 0;
	lease.uuid = (ProtobufCBinaryData){0, NULL};
	lease.node = (uint32_t)a->command->origin;
	lease.promised_ms = internal_after(lease.expires_ms, model_mclt_ms(a->model));
	if (old != NULL && !internal_lease_has_ended(a->model, old, a->now_ms)) {
		lease.expires_ms = internal_max(lease.expires_ms, old->expires_ms);
		lease.promised_ms = internal_max(lease.promised_ms, old->promised_ms);
	}
	internal_lease_copy(mutate_put_lease(a, &lease), &a->result->lease);
}

static Pxe__Verdict import_one(struct apply *a, const Pxe__Lease *lease)
{
	struct import_subject subject;
	Pxe__Verdict verdict = import_judge(a, lease, &subject);
	if (verdict != OK)
		return verdict;
	if (lease_table_find(&a->model->leases, msg_ip_get(lease->ip)) == NULL &&
		!apply_lease_make_room(a))
		return import_refuse_full(a);
	import_keep(a, &subject);
	return OK;
}

/* Returns false if the lease is unusable, or the cluster knows something newer of its address. The time of
 * its grant is unknown, so it gets no MAC address, by which DNS would take it for a move of its machine. */
static bool import_remember(struct apply *a, const Pxe__Lease *ended)
{
	if (!record_is_ip(ended->ip) || !import_has_identity(ended))
		return false;
	const ipaddr ip = msg_ip_get(ended->ip);
	const uint64_t ended_ms = internal_max(internal_min(ended->expires_ms, a->now_ms), 1);
	const struct lease_record *old = internal_lease_at(a->model, ip);
	struct import_subject subject = {.lease = ended, .subnet = model_subnet_of(a->model, ip)};
	if (subject.subnet == NULL || model_host_of_ip(a->model, ip) != NULL ||
		(old != NULL && (!ended_is_record(old) || ended_is_retained(old) ||
					old->expires_ms > ended_ms)))
		return false;
	import_identify(&subject);
	Pxe__Lease lease = PXE__LEASE__INIT;
	lease.ip = ended->ip;
	lease.state = PXE__LEASE_STATE__LEASE_FREE;
	lease.client = subject.who.client;
	lease.subnet = subject.subnet->name;
	lease.since_ms = lease.started_ms = lease.expires_ms = ended_ms;
	mutate_put_lease(a, &lease);
	return true;
}

/* What is wrong with one of them says nothing of the others. */
static Pxe__Verdict import_several(struct apply *a, const Pxe__LeaseImport *import)
{
	if (import->lease != NULL || import->n_leases > RULE_IMPORT_MAX)
		return internal_refuse(a, INVALID,
			"a command holds one lease, or a list of 1 to %d", RULE_IMPORT_MAX);
	for (size_t i = 0; i < import->n_leases; i++)
		if (import->have_ended ? !import_remember(a, import->leases[i])
				       : import_one(a, import->leases[i]) != OK)
			a->result->refused[i / 8] |= (uint8_t)(1u << i % 8);
	a->result->detail[0] = '\0';
	return OK;
}

Pxe__Verdict apply_lease_import(struct apply *a, const Pxe__LeaseImport *import)
{
	if (import->n_leases > 0)
		return import_several(a, import);
	if (import->lease == NULL)
		return internal_refuse(a, INVALID, "the command holds no lease");
	return import_one(a, import->lease);
}

/* ---- before and after */

bool model_import_is_known(const struct model *model, const Pxe__Lease *lease)
{
	struct import_subject subject = {.lease = lease};
	if (!record_is_ip(lease->ip) || !import_has_identity(lease))
		return false;
	ipaddr ip = msg_ip_get(lease->ip);
	const struct lease_record *record = lease_table_find(&model->leases, ip);
	subject.subnet = record != NULL ? model_subnet_of(model, ip) : NULL;
	if (subject.subnet == NULL || record->state != BOUND || record->released_ms != 0 ||
		record->expires_ms < lease->expires_ms)
		return false;
	import_identify(&subject);
	const ProtobufCBinaryData own = {
		record->client_bytes, (uint8_t *)(uintptr_t)lease_record_client(record)};
	return internal_same_bytes(own, subject.who.client);
}

void model_import_judge(
	const struct model *model, const Pxe__Lease *lease, struct model_result *ret_result)
{
	struct import_subject subject;
	struct apply a = {.model = (struct model *)(uintptr_t)model, /* only looked at */
		.result = ret_result,
		.now_ms = model->stamp_ms};
	*ret_result = (struct model_result){.revision = model->revision};
	ret_result->verdict = import_judge(&a, lease, &subject);
	if (ret_result->verdict == OK && model->leases.count >= MODEL_LEASES_MAX &&
		lease_table_find(&model->leases, msg_ip_get(lease->ip)) == NULL)
		ret_result->verdict = import_refuse_full(&a);
}
