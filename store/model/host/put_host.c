/* store/model/host/put_host.c: hosts, and the records that find them by hardware address, UUID and
 * reserved address. Pure. */
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/host/host_machines.h"
#include "store/model/host/put_circuit.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/update/check_installer.h"
#include "store/model/update/once.h"
#include "store/model/update/put.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- A host takes over the cards that other hosts have only from an inventory
 * (proto/msg/msg_cards.h). */

static const ProtobufCBinaryData no_mac = {0, NULL};

/* Returns the other host that has the MAC address host->mac[index], or NULL. */
static const Pxe__Host *put_cards_owner(const struct apply *a, const Pxe__Host *host, size_t index)
{
	const Pxe__Host *owner =
		model_host_of_mac(a->model, host->mac[index].data, host->mac[index].len);

	return owner != NULL && strcmp(owner->name, host->name) != 0 ? owner : NULL;
}

/* Returns a copy of `owner` without the cards that it gives up to `host`. The caller frees it. */
static Pxe__Host *put_cards_rest(const Pxe__Host *owner, const Pxe__Host *host)
{
	Pxe__Host *rest = msg_copy(&owner->base);

	for (size_t i = owner->n_mac; i-- > 0;)
		if (msg_cards_is_from_inventory(owner, owner->mac[i]) &&
			internal_has_bytes(host->mac, host->n_mac, owner->mac[i]))
			msg_cards_remove(rest, i);
	return rest;
}

/* After the move, a lock reaches the card only through the inventory, and a group that matched only
 * this card no longer locks the other ones [P10]. */
static bool escapes_lock(
	const struct apply *a, const Pxe__Host *owner, const Pxe__Host *host, size_t index)
{
	char lock[MODEL_LOCK_BYTES];

	if (!model_is_locked(a->model, owner, no_mac, lock))
		return false;
	Pxe__Host *rest = put_cards_rest(owner, host);
	const bool stays_covered = model_is_locked(a->model, rest, no_mac, lock) &&
				   model_inventory_covers(a->model, rest, host->mac[index]);

	pxe__host__free_unpacked(rest, NULL);
	return !stays_covered;
}

static Pxe__Verdict check_card(
	struct apply *a, const Pxe__Host *owner, const Pxe__Host *host, size_t index)
{
	const ProtobufCBinaryData mac = host->mac[index];

	if (!msg_cards_is_from_inventory(owner, mac) || msg_cards_is_from_inventory(host, mac)) {
		internal_refuse_as(a, CONFLICT, CODE(mac_in_use, owner->name),
			"mac %s belongs to host %s", TEXT_HWADDR(mac.data, mac.len), owner->name);
		return check_unique(a, "mac", index,
			check_cause(a, REFUSAL(CLASH), KIND(HOST), owner->name, CONFLICT));
	}
	if (!escapes_lock(a, owner, host, index))
		return OK;
	internal_refuse_as(a, CONFLICT, CODE(mac_locked),
		"mac %s belongs to the locked host %s, whose lock would no longer cover the whole machine",
		TEXT_HWADDR(mac.data, mac.len), owner->name);
	return check_item(
		a, "mac", index, check_cause(a, REFUSAL(CLASH), KIND(HOST), owner->name, CONFLICT));
}

/* May `host` have all its MAC addresses? */
static Pxe__Verdict put_cards_check(struct apply *a, const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Host *owner = put_cards_owner(a, host, i);
		const Pxe__Verdict verdict = owner != NULL ? check_card(a, owner, host, i) : OK;

		if (verdict != OK)
			return verdict;
	}
	return OK;
}

/* ---- Hosts */

static Pxe__Verdict put_check_ids(struct apply *a, const Pxe__Host *host)
{
	const Pxe__Host *other = NULL;
	size_t index = 0;
	for (size_t i = 0; other == NULL && i < host->n_client_id; i++) {
		other = internal_host_by(a->model, RECORD_HOST_CLIENT_ID, host->client_id[i]);
		other = other != NULL && strcmp(other->name, host->name) != 0 ? other : NULL;
		index = i;
	}
	bool is_circuit = other == NULL;
	for (size_t i = 0; other == NULL && i < put_circuit_key_count(host); i++) {
		other = put_circuit_rival_at(a->model, host, i);
		index = i % host->n_circuit_id;
	}
	if (other == NULL)
		return OK;
	if (is_circuit)
		return check_unique(a, "circuit_id", index,
			check_cause(a, REFUSAL(CLASH), KIND(HOST), other->name,
				internal_refuse_as(a, CONFLICT, CODE(circuit_in_use),
					"a circuit of host %s belongs to host %s", host->name,
					other->name)));
	return check_unique(a, "client_id", index,
		check_cause(a, REFUSAL(CLASH), KIND(HOST), other->name,
			internal_refuse_as(a, CONFLICT, CODE(identifier_in_use, other->name),
				"a client id of host %s belongs to host %s", host->name,
				other->name)));
}

static Pxe__Verdict put_check_identity(struct apply *a, const Pxe__Host *host)
{
	char text[TEXT_UUID_BYTES];
	Pxe__Verdict verdict = put_cards_check(a, host);
	if (verdict == OK)
		verdict = put_check_ids(a, host);
	if (verdict != OK || host->uuid.len == 0)
		return verdict;
	const Pxe__Host *other = internal_host_by(a->model, RECORD_HOST_UUID, host->uuid);
	if (other != NULL && strcmp(other->name, host->name) != 0)
		return check_unique(a, "uuid", 0,
			check_cause(a, REFUSAL(CLASH), KIND(HOST), other->name,
				internal_refuse_as(a, CONFLICT, CODE(uuid_in_use, other->name),
					"uuid %s belongs to host %s",
					text_uuid_format(host->uuid.data, text), other->name)));
	return OK;
}

/* One address in a subnet [P6]. */
static Pxe__Verdict put_check_only_one(
	struct apply *a, const Pxe__Host *host, size_t index, const Pxe__Subnet *subnet)
{
	ipaddr ip = msg_ip_get(internal_host_ip(host, index));
	for (size_t i = 0; i < index; i++) {
		ipaddr other = msg_ip_get(internal_host_ip(host, i));
		if (other == 0 || model_subnet_of(a->model, other) != subnet)
			continue;
		return internal_refuse_as(a, INVALID,
			ABOUT("host", host->name, CODE_ONLY(address_same_link)),
			"host %s reserves %s and %s, both in subnet %s: "
			"a host can have only one address per subnet",
			host->name, TEXT_IP(other), TEXT_IP(ip), subnet->name);
	}
	return OK;
}

static bool put_has_ip(const Pxe__Host *host, ProtobufCBinaryData ip)
{
	for (size_t i = 0; host != NULL && i < internal_host_ips(host); i++)
		if (internal_same_bytes(internal_host_ip(host, i), ip))
			return true;
	return false;
}

/* Any node may lease a derived address to its machine, whatever it knows [P1]. A host keeps the
 * address when its network card is replaced: a hold covers that change [R5]. */
static Pxe__Verdict put_check_not_derived(
	struct apply *a, const Pxe__Host *host, ProtobufCBinaryData ip, const Pxe__Subnet *subnet)
{
	uint8_t mac[6];
	if (!model_subnet_derives(a->model, subnet) || !derived_ip_mac(msg_ip_get(ip), mac) ||
		internal_has_bytes(
			host->mac, host->n_mac, (ProtobufCBinaryData){sizeof mac, mac}) ||
		put_has_ip(model_host(a->model, host->name), ip))
		return OK;
	return internal_refuse_as(a, CONFLICT,
		ABOUT("host", host->name,
			CODE(address_derived,
				TEXT_IP(msg_ip_get(subnet->network_ip) + DERIVED_IP_LOWEST))),
		"address %s is the derived address of MAC address %s, which host %s does not have",
		TEXT_IP(msg_ip_get(ip)), TEXT_MAC(mac), host->name);
}

/* A server can be a host of its own cluster, so that the other nodes can install it. The first node's
 * address remains Settings.server_ip after its removal, but service addresses replace that. */
static bool put_is_for_server(const struct model *model, const Pxe__Host *host, ipaddr ip)
{
	const Pxe__Member *member = model_member_of_ip(model, ip);
	const Pxe__Settings *settings = model_settings(model);
	if (settings == NULL)
		return false;
	if (member != NULL)
		return msg_member_is_host(member, host);
	return ip == msg_ip_get(settings->server_ip) && ip != model_server_ip(model) &&
	       !msg_is_service_ip(settings, ip);
}

static Pxe__Verdict put_check_reserved_ip(struct apply *a, const Pxe__Host *host, size_t index)
{
	char text[TEXT_IP_BYTES];
	ProtobufCBinaryData bytes = internal_host_ip(host, index);
	if (bytes.len == 0 && index == 0)
		return OK;
	ipaddr ip = msg_ip_get(bytes);
	text_ip_format(ip, text);
	const Pxe__Host *other = model_host_of_ip(a->model, ip);
	if (other != NULL && strcmp(other->name, host->name) != 0)
		return check_cause(a, REFUSAL(CLASH), KIND(HOST), other->name,
			internal_refuse_as(a, CONFLICT, CODE(address_reserved, other->name),
				"address %s is reserved for host %s", text, other->name));
	const Pxe__Subnet *subnet = model_subnet_of(a->model, ip);
	if (subnet == NULL)
		return check_cause(a, REFUSAL(MISSING), KIND(SUBNET), "",
			internal_refuse_as(a, INVALID, CODE(subnet_missing),
				"reserved address %s of host %s is in no subnet", text,
				host->name));
	const char *whose = internal_why_not_reserved(a->model, subnet, ip);
	if (whose != NULL && !put_is_for_server(a->model, host, ip))
		return internal_refuse_as(a, INVALID,
			ABOUT("host", host->name, CODE(address_special)),
			"address %s of host %s is %s", text, host->name, whose);
	Pxe__Verdict verdict = put_check_not_derived(a, host, bytes, subnet);
	return verdict != OK ? verdict : put_check_only_one(a, host, index, subnet);
}

static Pxe__Verdict put_check_reservation(struct apply *a, const Pxe__Host *host)
{
	Pxe__Verdict verdict = OK;
	for (size_t i = 0; verdict == OK && i < internal_host_ips(host); i++) {
		const char *field = i == 0 ? "ip" : "more_ip";
		const size_t index = i == 0 ? 0 : i - 1;
		verdict = put_check_reserved_ip(a, host, i);
		verdict = a->result->refusal.cause == REFUSAL(CLASH)
				  ? check_unique(a, field, index, verdict)
				  : check_item(a, field, index, verdict);
	}
	return verdict;
}

void put_host_index(struct apply *a, const Pxe__Host *host, const Pxe__Host *old)
{
	for (size_t i = 0; i < host->n_mac; i++)
		mutate_put_text(a, RECORD_HOST_MAC, host->mac[i], host->name);
	for (size_t i = 0; i < host->n_client_id; i++)
		mutate_put_text(a, RECORD_HOST_CLIENT_ID, host->client_id[i], host->name);
	put_circuit_index(a, host);
	if (host->uuid.len != 0)
		mutate_put_text(a, RECORD_HOST_UUID, host->uuid, host->name);
	for (size_t i = 0; i < internal_host_ips(host); i++) {
		ProtobufCBinaryData ip = internal_host_ip(host, i);
		if (ip.len != 0 && !put_has_ip(old, ip))
			mutate_put_text(a, RECORD_HOST_IP, ip, host->name);
	}
}

static void put_unindex_list(struct apply *a, enum record_kind kind, const ProtobufCBinaryData *old,
	size_t count, const ProtobufCBinaryData *now, size_t now_count)
{
	for (size_t i = 0; i < count; i++)
		if (!internal_has_bytes(now, now_count, old[i]))
			mutate_remove(a, kind, old[i].data, old[i].len);
}

/* Remove the index records that `now` has no more. */
static void put_unindex(struct apply *a, const Pxe__Host *old, const Pxe__Host *now)
{
	put_unindex_list(a, RECORD_HOST_MAC, old->mac, old->n_mac, now->mac, now->n_mac);
	put_unindex_list(a, RECORD_HOST_CLIENT_ID, old->client_id, old->n_client_id, now->client_id,
		now->n_client_id);
	put_circuit_unindex(a, old, now);
	if (old->uuid.len != 0 && !internal_same_bytes(old->uuid, now->uuid))
		mutate_remove(a, RECORD_HOST_UUID, old->uuid.data, old->uuid.len);
	for (size_t i = 0; i < internal_host_ips(old); i++) {
		ProtobufCBinaryData ip = internal_host_ip(old, i);
		if (ip.len != 0 && !put_has_ip(now, ip))
			mutate_remove(a, RECORD_HOST_IP, ip.data, ip.len);
	}
}

/* The addresses were fixed to another machine before, or are fixed to none any more: a node that
 * does not know yet may lease them to it [R5]. */
static void put_hold(struct apply *a, const Pxe__Host *old, const Pxe__Host *now)
{
	bool is_same = model_is_same_machine(old, now);
	for (size_t i = 0; i < internal_host_ips(old); i++) {
		ProtobufCBinaryData ip = internal_host_ip(old, i);
		if (ip.len != 0 && !(is_same && put_has_ip(now, ip)))
			apply_settle_hold(a, ip, old);
	}
}

/* Since a recovery an address may be leased to a machine that is not known: nobody gets it by a new
 * reservation before such leases are over. */
static void put_hold_unknown(struct apply *a, const Pxe__Host *old, const Pxe__Host *now)
{
	for (size_t i = 0; i < internal_host_ips(now); i++) {
		ProtobufCBinaryData ip = internal_host_ip(now, i);
		if (ip.len != 0 && a->now_ms < a->model->unknown_until_ms && !put_has_ip(old, ip))
			apply_settle_hold(a, ip, NULL);
	}
}

/* A node that does not know of a new reservation leases a derived address to its MAC address, so
 * the host's other identities wait for it [R5]. */
static void put_hold_derived(struct apply *a, const Pxe__Host *old, const Pxe__Host *now)
{
	uint8_t bytes[6];
	ProtobufCBinaryData mac = {sizeof bytes, bytes};
	Pxe__Host port = PXE__HOST__INIT;
	if (now->n_mac + now->n_client_id + now->n_circuit_id == 1 && now->uuid.len == 0)
		return;
	port.mac = &mac;
	port.n_mac = 1;
	for (size_t i = 0; i < internal_host_ips(now); i++) {
		ProtobufCBinaryData ip = internal_host_ip(now, i);
		if (derived_ip_mac(msg_ip_get(ip), bytes) && !put_has_ip(old, ip) &&
			internal_has_bytes(now->mac, now->n_mac, mac))
			apply_settle_hold(a, ip, &port);
	}
}

void put_host_doubt(struct apply *a, const Pxe__Host *known, const Pxe__Host *host)
{
	bool is_same = known != NULL && model_is_same_machine(known, host);
	put_hold_unknown(a, is_same ? known : NULL, host);
}

size_t put_common(ProtobufCBinaryData *list, size_t count, const ProtobufCBinaryData *other,
	size_t other_count)
{
	size_t kept = 0;
	for (size_t i = 0; i < count; i++)
		if (internal_has_bytes(other, other_count, list[i]))
			list[kept++] = list[i];
		else
			free(list[i].data);
	return kept;
}

void put_host_yield(struct apply *a, const Pxe__Host *host, const Pxe__Host *next, bool keeps_ips)
{
	Pxe__Host *less = msg_copy(&host->base);
	if (!keeps_ips && !put_has_ip(next, less->ip))
		edit_set_bytes(&less->ip, NULL, 0);
	if (!internal_same_bytes(less->uuid, next->uuid))
		edit_set_bytes(&less->uuid, NULL, 0);
	size_t kept = 0;
	for (size_t i = 0; i < less->n_more_ip; i++)
		if (keeps_ips || put_has_ip(next, less->more_ip[i]))
			less->more_ip[kept++] = less->more_ip[i];
		else
			free(less->more_ip[i].data);
	less->n_more_ip = kept;
	less->n_mac = put_common(less->mac, less->n_mac, next->mac, next->n_mac);
	msg_cards_tidy(less);
	less->n_client_id =
		put_common(less->client_id, less->n_client_id, next->client_id, next->n_client_id);
	less->n_circuit_id = put_common(
		less->circuit_id, less->n_circuit_id, next->circuit_id, next->n_circuit_id);
	/* The Put that follows indexes the circuits in their new scope. */
	if (!put_circuit_has_same_keys(less, next))
		less->n_circuit_id = put_common(less->circuit_id, less->n_circuit_id, NULL, 0);
	host_machines_on_change(a, host, next);
	once_machine_leave(a, host, next);
	put_hold(a, host, less);
	put_unindex(a, host, less);
	mutate_put(a, RECORD_HOST, &less->base);
}

/* Removes the MAC addresses of `host` from the other hosts, after put_cards_check() has allowed it. */
static void take_cards(struct apply *a, const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Host *owner = put_cards_owner(a, host, i);

		if (owner == NULL)
			continue;
		Pxe__Host *rest = put_cards_rest(owner, host);

		put_host_yield(a, owner, rest, true);
		pxe__host__free_unpacked(rest, NULL);
	}
}

Pxe__Verdict put_hosts_have_one(struct apply *a)
{
	const struct shelf *hosts = &a->model->shelf[RECORD_HOST];
	Pxe__Verdict verdict = OK;
	for (size_t i = 0; verdict == OK && i < hosts->count; i++) {
		const Pxe__Host *host = (const Pxe__Host *)hosts->records[i]->message;
		for (size_t k = 1; verdict == OK && k < internal_host_ips(host); k++) {
			const Pxe__Subnet *subnet =
				model_subnet_of(a->model, msg_ip_get(internal_host_ip(host, k)));
			if (subnet != NULL)
				verdict = put_check_only_one(a, host, k, subnet);
		}
	}
	return verdict;
}

/* That of its management controller. */
static void put_remove_login(struct apply *a, const char *host)
{
	char name[MODEL_POWER_SECRET_BYTES];
	model_power_secret_name(host, name);
	if (model_secret(a->model, name) != NULL)
		mutate_remove(a, RECORD_SECRET, name, strlen(name));
}

void put_host_remove(struct apply *a, const Pxe__Host *host)
{
	char name[MODEL_NAME_MAX + 1];
	memcpy(name, host->name, strlen(host->name) + 1);
	const Pxe__Host nothing = PXE__HOST__INIT;
	once_machine_leave(a, host, NULL);
	put_hold(a, host, &nothing);
	put_unindex(a, host, &nothing);
	mutate_remove(a, RECORD_HOST, name, strlen(name));
	put_remove_login(a, name);
	apply_secret_move_host(a, name, NULL);
	apply_serial_move_host(a, name, NULL);
}

Pxe__Verdict put_host(struct apply *a, const Pxe__Put *put)
{
	const Pxe__Host *host = put->host;
	struct rule rule = check_rule(a);
	char what[MODEL_NAME_MAX + 8];
	if (!rule_host(&rule, host))
		return INVALID;
	const Pxe__Host *old = model_host(a->model, host->name);
	Pxe__Verdict verdict = put_admit(a, put, MODEL_HOSTS_MAX, "host", host->name);
	if (verdict == OK)
		verdict = put_check_identity(a, host);
	if (verdict == OK)
		verdict = put_check_reservation(a, host);
	if (verdict != OK)
		return verdict;
	snprintf(what, sizeof(what), "host %s", host->name);
	if (!check_group_refs(a, "groups", what, host->groups, host->n_groups))
		return INVALID;
	if (!check_boot_refs(
		    a, "profile of the host", host->profile, host->profiles, host->n_profiles) ||
		!check_installer_scope(a, (const void *)old, &host->base))
		return INVALID;
	if (check_is_skipped(a))
		return CONFLICT;
	take_cards(a, host);
	put_hold_unknown(a, old, host);
	put_hold_derived(a, old, host);
	bool is_new = old == NULL;
	host_machines_on_declare(a, host);
	host_machines_on_circuits(a, host);
	if (!is_new) {
		host_machines_on_change(a, old, host);
		once_machine_leave(a, old, host);
		put_hold(a, old, host);
		put_unindex(a, old, host);
	}
	put_host_index(a, host, old);
	Pxe__Host *stored = msg_copy(&host->base);
	msg_cards_tidy(stored);
	mutate_put(a, RECORD_HOST, &stored->base);
	once_machine_join(a, stored, is_new);
	return OK;
}
