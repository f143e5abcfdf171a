#include "store/model/lookup/lookup_bar.h"

#include "proto/base/text.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/state/internal.h"

#include <stdarg.h>
#include <stdio.h>

/* No machine has more network ports than this that boot from the network. */
#define SHARERS_MAX 32

struct inquiry {
	const struct model *model;
	const Pxe__Host *host; /* NULL: unknown */
	const Pxe__Machine *machine;
	Pxe__Binding binding;
	uint64_t armed_ms; /* 0: the erasure is not that of a one-time boot */
	char *reason;
	bool ignores_locks;
};

__attribute__((format(printf, 2, 3))) static bool bar(
	const struct inquiry *inquiry, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(inquiry->reason, MODEL_BAR_BYTES, format, args);
	va_end(args);
	return true;
}

#define MAC_OF(machine) TEXT_HWADDR((machine)->mac.data, (machine)->mac.len)

static bool is_self(const struct inquiry *inquiry, const Pxe__Machine *other)
{
	return internal_same_bytes(other->mac, inquiry->machine->mac);
}

static bool is_other_host(const struct inquiry *inquiry, const Pxe__Host *host)
{
	return host != NULL && host != inquiry->host;
}

static bool is_locked(const struct inquiry *inquiry, const Pxe__Host *host, ProtobufCBinaryData mac)
{
	char lock[MODEL_LOCK_BYTES];

	return !inquiry->ignores_locks && model_is_locked(inquiry->model, host, mac, lock);
}

static bool is_other_locked_host(const struct inquiry *inquiry, const Pxe__Host *host)
{
	return is_other_host(inquiry, host) &&
	       is_locked(inquiry, host, (ProtobufCBinaryData){0, NULL});
}

bool model_names_locked_host(const struct model *model, const Pxe__Machine *machine)
{
	const Pxe__Host *host = machine->host[0] != '\0' ? model_host(model, machine->host) : NULL;
	char lock[MODEL_LOCK_BYTES];

	return host != NULL && model_is_locked(model, host, (ProtobufCBinaryData){0, NULL}, lock);
}

static bool is_declared_by_mac(const struct inquiry *inquiry)
{
	const Pxe__Host *host = inquiry->host;

	return host != NULL && internal_has_bytes(host->mac, host->n_mac, inquiry->machine->mac);
}

/* ---- client identifier and switch port ---- */

static bool bars_by_declaration(const struct inquiry *inquiry)
{
	const struct model *model = inquiry->model;
	const Pxe__Host *other = model_host_of_client_id(model, inquiry->binding.client_id);
	const char *what = "sends the client identifier";

	if (!is_other_host(inquiry, other)) {
		what = "is at the switch port";
		other = model_host_of_port(model, inquiry->binding.port);
	}
	if (!is_other_host(inquiry, other))
		other = model_host_of_port(model, inquiry->binding.port6);
	if (!is_other_host(inquiry, other))
		return false;
	return bar(inquiry,
		"%s %s of host %s. Correct the cabling or the hosts, or, if that is outdated, "
		"run pxectl machine remove %s",
		MAC_OF(inquiry->machine), what, other->name, MAC_OF(inquiry->machine));
}

/* A relay need not send a remote ID. Then its address has to tell the switches apart. */
static bool is_other_switch(
	const struct inquiry *inquiry, const Pxe__RelayPort *port, const Pxe__RelayPort *other)
{
	if (other == NULL || !internal_same_bytes(port->circuit_id, other->circuit_id))
		return false;
	if (port->remote_id.len > 0 && other->remote_id.len > 0)
		return !internal_same_bytes(port->remote_id, other->remote_id);
	if (port->relay_ip.len > 0 && other->relay_ip.len > 0)
		return !internal_same_bytes(port->relay_ip, other->relay_ip);
	return !internal_same_bytes(port->link_ip, other->link_ip) &&
	       !model_is_same_link(model_link_of_port(inquiry->model, port),
		       model_link_of_port(inquiry->model, other));
}

static bool bars_by_circuit(const struct inquiry *inquiry, const Pxe__RelayPort *port)
{
	const struct model *model = inquiry->model;
	const Pxe__Host *host = inquiry->host;
	const Pxe__Machine *other;
	const ProtobufCBinaryData *found = NULL;
	size_t cursor = 0;

	if (host->n_remote_id > 0 || model_host_of_port(model, port) != host)
		return false;
	const Pxe__Host *twin = model_host_of_circuit_on_link(
		model, model_link_of_port(model, port), port->circuit_id, host->name);

	if (twin != NULL)
		return bar(inquiry,
			"hosts %s and %s have the same circuit on one link. Give each its --remote-id",
			host->name, twin->name);
	while ((other = machine_map_next_of_trait(model, port->circuit_id, &cursor)) != NULL) {
		const Pxe__Binding binding = model_binding_of(other);
		const Pxe__RelayPort *at = port->link_ip.len == 4 ? binding.port : binding.port6;

		if (machine_map_precedes(model, other->mac, found) && !is_self(inquiry, other) &&
			is_other_switch(inquiry, port, at) && model_host_of_port(model, at) == host)
			found = &other->mac;
	}
	if (found == NULL)
		return false;
	return bar(inquiry,
		"%s and %s have this circuit ID behind different switches. Give "
		"host %s its --remote-id or --mac, or run pxectl machine remove "
		"for a machine that is gone",
		MAC_OF(inquiry->machine), TEXT_HWADDR(found->data, found->len), host->name);
}

/* A client identifier moves with the disk that has the system. */
static bool bars_by_client_id(const struct inquiry *inquiry)
{
	const Pxe__Machine *other;

	if (!model_client_id_has_moved(
		    inquiry->model, inquiry->machine->mac, &inquiry->binding, &other))
		return false;
	return bar(inquiry,
		"%s has sent this client identifier more recently than %s. Name the "
		"machine: pxectl host set %s --mac MAC",
		MAC_OF(other), MAC_OF(inquiry->machine), inquiry->host->name);
}

/* ---- UUID ---- */

static bool is_same_uuid(ProtobufCBinaryData uuid, ProtobufCBinaryData other)
{
	return msg_uuid_is_distinct(other) && !model_uuids_differ(uuid, other);
}

bool model_card_has_moved(const Pxe__Machine *machine)
{
	for (size_t i = 0; i < machine->n_former; i++)
		if (model_uuids_differ(machine->former[i]->uuid, machine->uuid))
			return true;
	return false;
}

bool model_card_is_at_home(const Pxe__Machine *card)
{
	for (size_t i = 0; i < card->n_former; i++)
		if (msg_uuid_is_distinct(card->former[i]->uuid))
			return is_same_uuid(card->former[i]->uuid, card->uuid);
	return true;
}

bool model_card_has_left(const Pxe__Machine *card, const Pxe__Machine *other)
{
	for (size_t i = 0; model_uuids_differ(card->uuid, other->uuid) && i < card->n_former; i++)
		if (is_same_uuid(other->uuid, card->former[i]->uuid))
			return true;
	return false;
}

/* Until the old board has started again, it may have been replaced, and both cards moved. */
static bool bars_by_other_card(const struct inquiry *inquiry)
{
	const Pxe__Machine *card = inquiry->machine;
	const Pxe__Host *host = inquiry->host;

	if (card->n_former == 0 || !is_declared_by_mac(inquiry) || msg_uuid_is_distinct(host->uuid))
		return false;
	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Machine *other =
			model_machine_seen(inquiry->model, host->mac[i].data, host->mac[i].len);

		if (other != NULL && !is_self(inquiry, other) && model_card_has_left(card, other) &&
			other->boot_ms > inquiry->binding.since_ms)
			return bar(inquiry,
				"%s has left the machine that has the host's card %s. Move the card back "
				"and start its machine, or correct the host's --mac",
				MAC_OF(card), MAC_OF(other));
	}
	return false;
}

static bool bar_for_uuid(const struct inquiry *inquiry, const char *owner, bool is_owner_locked)
{
	const char *remedy =
		"Move the card back and start its machine, or run pxectl machine remove for it";

	if (inquiry->host == NULL || !is_declared_by_mac(inquiry))
		remedy =
			"If it is another machine, declare it by this MAC address and use pxectl boot once";
	else if (!model_card_has_moved(inquiry->machine))
		remedy = "If the boards only share a UUID, arm the host now with pxectl boot once";
	else if (model_card_is_at_home(inquiry->machine))
		remedy =
			"Start that host with its own card, or run pxectl machine remove for this card";
	return bar(inquiry, "%s is in a machine with the UUID of %s%s. %s",
		MAC_OF(inquiry->machine), is_owner_locked ? "the locked " : "", owner, remedy);
}

static bool bar_for_uuid_of(const struct inquiry *inquiry, const Pxe__Host *owner)
{
	char text[MODEL_LOCK_BYTES];

	snprintf(text, sizeof text, "host %s", owner->name);
	return bar_for_uuid(
		inquiry, text, is_locked(inquiry, owner, (ProtobufCBinaryData){0, NULL}));
}

/* A port without a host may belong to the armed machine itself, so its groups lock only other unknown
 * ports. */
static bool bars_by_sharer(
	const struct inquiry *inquiry, const Pxe__Machine *other, const Pxe__Binding *binding)
{
	char text[TEXT_HWADDR_BYTES + 8];

	if (!is_same_uuid(inquiry->binding.uuid, binding->uuid))
		return false;
	const Pxe__Host *owner = model_host_of_binding(inquiry->model, other->mac, binding);

	/* A change of hosts or subnets may have given the locked machine's port to another host. */
	if ((owner == NULL || !model_card_has_moved(other)) &&
		model_names_locked_host(inquiry->model, other))
		owner = model_host(inquiry->model, other->host);
	if (is_other_host(inquiry, owner)) {
		if (is_locked(inquiry, owner, other->mac) ||
			(inquiry->host != NULL && model_card_has_moved(inquiry->machine)))
			return bar_for_uuid_of(inquiry, owner);
		return false;
	}
	if (inquiry->host != NULL || !is_locked(inquiry, NULL, other->mac))
		return false;
	snprintf(text, sizeof text, "machine %s", MAC_OF(other));
	return bar_for_uuid(inquiry, text, true);
}

static bool has_former_uuid(const Pxe__Machine *machine, ProtobufCBinaryData uuid)
{
	for (size_t i = 0; i < machine->n_former; i++)
		if (internal_same_bytes(machine->former[i]->uuid, uuid))
			return true;
	return false;
}

struct sharers {
	const Pxe__Machine *machine[SHARERS_MAX];
	size_t count; /* above SHARERS_MAX: the UUID is a placeholder */
};

static void add_sharer(
	const struct inquiry *inquiry, const Pxe__Machine *other, struct sharers *sharers)
{
	bool is_new = !is_self(inquiry, other);

	for (size_t i = 0; is_new && i < sharers->count; i++)
		is_new = sharers->machine[i] != other;
	if (is_new && sharers->count++ < SHARERS_MAX)
		sharers->machine[sharers->count - 1] = other;
}

static void find_sharers(const struct inquiry *inquiry, uint8_t uuid[16], struct sharers *sharers)
{
	const ProtobufCBinaryData id = {16, uuid};
	const Pxe__Machine *other;
	size_t cursor = 0;

	while (sharers->count <= SHARERS_MAX &&
		(other = machine_map_next_of_uuid(inquiry->model, uuid, &cursor)) != NULL)
		add_sharer(inquiry, other, sharers);
	cursor = 0;
	while (sharers->count <= SHARERS_MAX &&
		(other = machine_map_next_of_trait(inquiry->model, id, &cursor)) != NULL)
		if (has_former_uuid(other, id))
			add_sharer(inquiry, other, sharers);
}

static bool bars_by_sharer_bindings(const struct inquiry *inquiry, const Pxe__Machine *other)
{
	const Pxe__Binding binding = model_binding_of(other);

	if (bars_by_sharer(inquiry, other, &binding))
		return true;
	/* The other card has only visited this machine, and both are back in their own. */
	if (is_declared_by_mac(inquiry) && model_card_is_at_home(inquiry->machine) &&
		model_card_is_at_home(other) &&
		model_uuids_differ(other->uuid, inquiry->machine->uuid))
		return false;
	for (size_t i = 0; i < other->n_former; i++)
		if (bars_by_sharer(inquiry, other, other->former[i]))
			return true;
	return false;
}

static bool bars_by_sharers(const struct inquiry *inquiry, const struct sharers *sharers)
{
	const ProtobufCBinaryData *found = NULL;

	for (size_t i = 0; i < sharers->count; i++) {
		const Pxe__Machine *other = sharers->machine[i];

		if (machine_map_precedes(inquiry->model, other->mac, found) &&
			bars_by_sharer_bindings(inquiry, other))
			found = &other->mac;
	}
	return found != NULL;
}

/* The operator has said that this UUID is the locked machine, so it is not ignored as a shared one. */
static bool bars_by_locked_uuid(const struct inquiry *inquiry, const uint8_t uuid[16])
{
	const Pxe__Host *owner = model_host_of_uuid(inquiry->model, uuid);

	if (!is_other_locked_host(inquiry, owner) || owner->n_mac > 0)
		return false;
	return bar(inquiry,
		"%s is in a machine with the UUID of the locked host %s. Move the card back, "
		"or, if the boards only share a UUID, give that host its --mac",
		MAC_OF(inquiry->machine), owner->name);
}

static bool bars_by_uuid(const struct inquiry *inquiry)
{
	const Pxe__Machine *machine = inquiry->machine;
	const Pxe__Host *host = inquiry->host;
	struct sharers sharers = {.count = 0};
	uint8_t uuids[2][16];
	char text[TEXT_UUID_BYTES];

	if (!msg_uuid_is_distinct(machine->uuid))
		return false;
	if (host != NULL && model_uuids_differ(host->uuid, machine->uuid))
		return bar(inquiry,
			"%s is in a machine with another UUID than host %s. Move the card back and start its machine, or set "
			"the host's --uuid to %s",
			MAC_OF(machine), host->name, text_uuid_format(machine->uuid.data, text));
	memcpy(uuids[0], machine->uuid.data, 16);
	text_uuid_swap(uuids[0], uuids[1]);
	if (bars_by_locked_uuid(inquiry, uuids[0]) || bars_by_locked_uuid(inquiry, uuids[1]))
		return true;
	if (is_declared_by_mac(inquiry) &&
		(msg_uuid_is_distinct(host->uuid) ||
			(machine->uuid_ms < inquiry->armed_ms && !model_card_has_moved(machine))))
		return false;
	find_sharers(inquiry, uuids[0], &sharers);
	find_sharers(inquiry, uuids[1], &sharers);
	if (sharers.count > SHARERS_MAX)
		return false;
	for (size_t i = 0; i < 2; i++) {
		const Pxe__Host *owner = model_host_of_uuid(inquiry->model, uuids[i]);

		if (is_other_host(inquiry, owner))
			return bar_for_uuid_of(inquiry, owner);
	}
	return bars_by_sharers(inquiry, &sharers);
}

/* ---- what was recorded of this port earlier ---- */

static bool bar_for_history(const struct inquiry *inquiry, const Pxe__Host *former)
{
	if (!is_other_locked_host(inquiry, former))
		return false;
	return bar(inquiry,
		"%s was seen as the locked host %s. If it no longer is that host, run pxectl "
		"machine remove %s",
		MAC_OF(inquiry->machine), former->name, MAC_OF(inquiry->machine));
}

static bool bars_by_history(const struct inquiry *inquiry)
{
	const struct model *model = inquiry->model;
	const Pxe__Machine *machine = inquiry->machine;

	for (size_t i = 0; i < machine->n_former; i++)
		if (!model_uuids_differ(machine->former[i]->uuid, machine->uuid) &&
			bar_for_history(inquiry,
				model_host_of_binding(
					model, (ProtobufCBinaryData){0, NULL}, machine->former[i])))
			return true;
	return machine->host[0] != '\0' &&
	       bar_for_history(inquiry, model_host(model, machine->host));
}

static bool lists_mac(const Pxe__Machine *machine, ProtobufCBinaryData mac)
{
	for (size_t i = 0; machine->hardware != NULL && i < machine->hardware->n_nics; i++)
		if (internal_same_bytes(machine->hardware->nics[i]->mac, mac))
			return true;
	return false;
}

/* Does the inventory of `inspected` show that `card` is one of its ports? */
static bool is_port_of(const Pxe__Machine *card, const Pxe__Machine *inspected)
{
	return lists_mac(inspected, card->mac) && !model_uuids_differ(inspected->uuid, card->uuid);
}

bool model_inventory_covers(
	const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac)
{
	const Pxe__Machine *stored = model_machine_seen(model, mac.data, mac.len);
	Pxe__Machine unseen = PXE__MACHINE__INIT;

	unseen.mac = mac;
	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Machine *own =
			model_machine_seen(model, host->mac[i].data, host->mac[i].len);

		if (own != NULL && is_port_of(stored != NULL ? stored : &unseen, own))
			return true;
	}
	return false;
}

static bool bars_by_inventory(const struct inquiry *inquiry)
{
	const Pxe__Machine *machine = inquiry->machine, *other;
	const ProtobufCBinaryData *found = NULL;
	size_t cursor = 0;

	while ((other = machine_map_next_of_trait(inquiry->model, machine->mac, &cursor)) != NULL) {
		if (!machine_map_precedes(inquiry->model, other->mac, found) ||
			!is_port_of(machine, other))
			continue;
		const Pxe__Host *owner = model_bound_host(inquiry->model, other);

		if (!is_other_host(inquiry, owner) || !is_locked(inquiry, owner, other->mac))
			continue;
		found = &other->mac;
		bar(inquiry,
			"the inventory of the locked host %s lists %s. If the card was moved, "
			"inspect that host again",
			owner->name, MAC_OF(machine));
	}
	return found != NULL;
}

/* ---- all together ---- */

static bool finds_bar(const struct inquiry *inquiry)
{
	const Pxe__Host *host = inquiry->host;

	if (bars_by_uuid(inquiry) || bars_by_declaration(inquiry) || bars_by_history(inquiry) ||
		bars_by_inventory(inquiry) || bars_by_other_card(inquiry))
		return true;
	/* A MAC address or a UUID of the host singles the machine out among those that it matches. */
	if (host == NULL || is_declared_by_mac(inquiry) ||
		(msg_uuid_is_distinct(host->uuid) &&
			is_same_uuid(host->uuid, inquiry->machine->uuid)))
		return false;
	if (model_host_of_client_id(inquiry->model, inquiry->binding.client_id) == host)
		return bars_by_client_id(inquiry);
	return bars_by_circuit(inquiry, inquiry->binding.port) ||
	       bars_by_circuit(inquiry, inquiry->binding.port6);
}

static bool bars(const struct model *model, const Pxe__Host *host, const Pxe__Machine *machine,
	uint64_t armed_ms, char ret_reason[MODEL_BAR_BYTES])
{
	ret_reason[0] = '\0';
	return machine != NULL && finds_bar(&(struct inquiry){model, host, machine,
					  model_binding_of(machine), armed_ms, ret_reason, false});
}

bool model_bars(const struct model *model, const Pxe__Host *host, const Pxe__Machine *machine,
	const Pxe__Once *once, char ret_reason[MODEL_BAR_BYTES])
{
	return bars(model, host, machine, once != NULL ? once->armed_ms : 0, ret_reason);
}

bool model_bars_mac(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac,
	const Pxe__Once *once, char ret_reason[MODEL_BAR_BYTES])
{
	if (mac.len == 0)
		return model_bars(model, host, NULL, once, ret_reason);
	const Pxe__Machine *stored = model_machine_seen(model, mac.data, mac.len);
	Pxe__Machine unseen = PXE__MACHINE__INIT;

	unseen.mac = mac;
	return model_bars(model, host, stored != NULL ? stored : &unseen, once, ret_reason);
}

bool model_bars_only_by_lock(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, char ret_reason[MODEL_BAR_BYTES])
{
	const Pxe__Once *once = host != NULL ? model_once(model, host->name) : NULL;
	char reason[MODEL_BAR_BYTES];

	if (!once_is_open(once) || once_stop_cause(once) != ONCE_STOP(NONE) ||
		!model_once_admits_mac(once, host, mac) ||
		!model_bars_mac(model, host, mac, once, reason) ||
		!model_once_may_erase(model, once))
		return false;
	const Pxe__Machine *machine = model_machine_seen(model, mac.data, mac.len);

	/* This text is stored. Which host `reason` names may differ from node to node. */
	snprintf(ret_reason, MODEL_BAR_BYTES, "the lock of another host covers the machine of %s",
		TEXT_HWADDR(mac.data, mac.len));
	/* Without a record, only the inventory of a locked host can have barred it. */
	return machine == NULL || !finds_bar(&(struct inquiry){model, host, machine,
					  model_binding_of(machine), once->armed_ms, reason, true});
}

bool model_arming_lifts_bar(const struct model *model, const Pxe__Host *host)
{
	char reason[MODEL_BAR_BYTES];

	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Machine *machine =
			model_machine_seen(model, host->mac[i].data, host->mac[i].len);

		if (bars(model, host, machine, 0, reason) &&
			!bars(model, host, machine, UINT64_MAX, reason))
			return true;
	}
	return false;
}

const Pxe__Host *model_bar_finding(
	const struct model *model, const Pxe__Machine *machine, char ret_reason[MODEL_BAR_BYTES])
{
	const Pxe__Host *host = model_bound_host(model, machine);
	const Pxe__Once *once = host != NULL ? model_once(model, host->name) : NULL;
	const uint64_t armed_ms = once_is_open(once) ? once->armed_ms : UINT64_MAX;

	return host != NULL && bars(model, host, machine, armed_ms, ret_reason) ? host : NULL;
}

void model_bar_identify(const struct model *model, const Pxe__Machine *stored,
	const Pxe__Identify *sent, struct binding_draft *ret_draft)
{
	char reason[MODEL_BAR_BYTES];

	model_binding_draft(model, stored, sent, ret_draft);
	if (ret_draft->is_changed && ret_draft->binding.has_host &&
		!model_names_locked_host(model, &ret_draft->machine))
		ret_draft->machine.host = (char *)(uintptr_t)protobuf_c_empty_string;
	if (!sent->firmware && !ret_draft->is_changed)
		return;
	const Pxe__Host *barred = model_bar_finding(model, &ret_draft->machine, reason);
	const bool contradicts = barred != NULL;

	/* A barred machine gets no boot file and so claims nothing. This request must stop its boot. */
	if (contradicts == ret_draft->binding.contradicts &&
		!model_bars_only_by_lock(model, barred, sent->mac, reason))
		return;
	ret_draft->binding.contradicts = contradicts;
	ret_draft->machine.binding = &ret_draft->binding;
	ret_draft->is_changed = true;
}
