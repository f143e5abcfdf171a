#include "store/model/lookup/lookup_binding.h"

#include "proto/base/text.h"
#include "proto/msg/msg_host.h"
#include "store/model/state/internal.h"

bool model_uuids_differ(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	uint8_t swapped[16];

	if (internal_same_bytes(a, b) || !msg_uuid_is_distinct(a) || !msg_uuid_is_distinct(b))
		return false;
	text_uuid_swap(a.data, swapped);
	return memcmp(swapped, b.data, sizeof swapped) != 0;
}

/* ---- from a machine to its host ---- */

const Pxe__Subnet *model_link_of_port(const struct model *model, const Pxe__RelayPort *port)
{
	return model_subnet_of(model, msg_ip_get(port->link_ip));
}

const Pxe__Host *model_host_of_port(const struct model *model, const Pxe__RelayPort *port)
{
	if (port == NULL || port->circuit_id.len == 0)
		return NULL;
	return model_host_of_circuit(
		model, model_link_of_port(model, port), port->circuit_id, port->remote_id);
}

Pxe__Binding model_binding_of(const Pxe__Machine *machine)
{
	Pxe__Binding binding = PXE__BINDING__INIT;

	if (machine->binding != NULL)
		binding = *machine->binding;
	binding.uuid = machine->uuid;
	return binding;
}

static const Pxe__Host *host_at(const struct model *model, ProtobufCBinaryData mac,
	const Pxe__Binding *binding, const Pxe__RelayPort *port)
{
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;

	who.mac = mac;
	who.uuid = binding->uuid;
	who.client_id = binding->client_id;
	if (port == NULL)
		return model_client_of(model, NULL, &who).host;
	who.circuit_id = port->circuit_id;
	who.remote_id = port->remote_id;
	return model_client_of(model, model_link_of_port(model, port), &who).host;
}

const Pxe__Host *model_host_of_binding(
	const struct model *model, ProtobufCBinaryData mac, const Pxe__Binding *binding)
{
	const Pxe__Host *host = host_at(model, mac, binding, binding->port);

	return host != NULL ? host : model_host_of_port(model, binding->port6);
}

const Pxe__Host *model_bound_host(const struct model *model, const Pxe__Machine *machine)
{
	if (machine == NULL)
		return NULL;
	const Pxe__Binding binding = model_binding_of(machine);

	return model_host_of_binding(model, machine->mac, &binding);
}

const Pxe__Machine *model_machine_reported(
	const struct model *model, const uint8_t *mac, size_t mac_bytes)
{
	const Pxe__Machine *machine = model_machine_seen(model, mac, mac_bytes);

	return machine != NULL && machine->first_ms != 0 ? machine : NULL;
}

const Pxe__Host *model_bound_host_of_mac(
	const struct model *model, const uint8_t *mac, size_t mac_bytes)
{
	const Pxe__Host *host = model_host_of_mac(model, mac, mac_bytes);

	if (host != NULL || mac_bytes == 0)
		return host;
	return model_bound_host(model, model_machine_seen(model, mac, mac_bytes));
}

const Pxe__Host *model_bound_host_in(
	const struct model *model, const Pxe__Machine *machine, bool is6)
{
	if (machine == NULL)
		return NULL;
	const Pxe__Binding binding = model_binding_of(machine);

	return host_at(model, machine->mac, &binding, is6 ? binding.port6 : binding.port);
}

const Pxe__Host *model_host_of_request(const struct model *model, const Pxe__Subnet *link,
	const Pxe__Machine *machine, const Pxe__Identify *sent)
{
	const Pxe__Binding binding = model_binding_of(machine);
	const Pxe__RelayPort *port = sent->port;

	if (port == NULL && binding.port != NULL &&
		model_is_same_link(link, model_link_of_port(model, binding.port)))
		port = binding.port;
	if (port == NULL && binding.port6 != NULL &&
		model_is_same_link(link, model_link_of_port(model, binding.port6)))
		port = binding.port6;
	return host_at(model, machine->mac, &binding, port);
}

const Pxe__Host *model_host_of_lessee(const struct model *model, const Pxe__ClientInfo *who)
{
	const Pxe__Host *host = model_client_of(model, NULL, who).host;

	if (host != NULL || model_is_by_client_id(who))
		return host;
	return model_bound_host_of_mac(model, who->mac.data, who->mac.len);
}

bool model_may_be_host_by_uuid(const Pxe__Machine *machine, const Pxe__Host *host)
{
	return host->uuid.len > 0 && (machine == NULL || !msg_uuid_is_distinct(machine->uuid));
}

/* ---- from a host to its machines ---- */

static bool is_newer(const Pxe__Machine *machine, const Pxe__Machine *than)
{
	if (than == NULL)
		return true;
	if (machine->last_ms != than->last_ms)
		return machine->last_ms > than->last_ms;
	return shelf_compare_keys(
		       machine->mac.data, machine->mac.len, than->mac.data, than->mac.len) < 0;
}

void model_each_machine_near(const struct model *model, const Pxe__Host *host,
	void (*visit)(void *ctx, const Pxe__Machine *machine), void *ctx)
{
	const Pxe__Machine *machine;

	for (size_t i = host->n_mac; i < msg_host_id_count(host); i++) {
		const ProtobufCBinaryData id = msg_host_id(host, i);
		size_t cursor = 0;

		while ((machine = machine_map_next_of_trait(model, id, &cursor)) != NULL)
			visit(ctx, machine);
		cursor = 0;
		while (id.data == host->uuid.data &&
			(machine = machine_map_next_of_uuid(model, id.data, &cursor)) != NULL)
			visit(ctx, machine);
	}
}

struct search {
	const struct model *model;
	const Pxe__Host *host;
	const Pxe__Machine *newest;
};

static void keep_newest(void *ctx, const Pxe__Machine *machine)
{
	struct search *search = ctx;

	if (is_newer(machine, search->newest) &&
		model_bound_host(search->model, machine) == search->host)
		search->newest = machine;
}

const Pxe__Machine *model_machine_bound_to(const struct model *model, const Pxe__Host *host)
{
	struct search search = {model, host, NULL};

	model_each_machine_near(model, host, keep_newest, &search);
	return search.newest;
}

bool model_client_id_has_moved(const struct model *model, ProtobufCBinaryData mac,
	const Pxe__Binding *own, const Pxe__Machine **ret_other)
{
	const Pxe__Machine *other;
	size_t cursor = 0;

	*ret_other = NULL;
	while ((other = machine_map_next_of_trait(model, own->client_id, &cursor)) != NULL) {
		const Pxe__Binding binding = model_binding_of(other);
		const bool is_same_board = msg_uuid_is_distinct(binding.uuid) &&
					   msg_uuid_is_distinct(own->uuid) &&
					   !model_uuids_differ(binding.uuid, own->uuid);

		if (!internal_same_bytes(other->mac, mac) && !is_same_board &&
			binding.client_id_ms > own->client_id_ms &&
			internal_same_bytes(binding.client_id, own->client_id) &&
			is_newer(other, *ret_other))
			*ret_other = other;
	}
	return *ret_other != NULL;
}

/* ---- what a request changes ---- */

static bool is_same_port(const Pxe__RelayPort *a, const Pxe__RelayPort *b)
{
	if (a == NULL || b == NULL)
		return a == b;
	return internal_same_bytes(a->circuit_id, b->circuit_id) &&
	       internal_same_bytes(a->remote_id, b->remote_id) &&
	       internal_same_bytes(a->link_ip, b->link_ip);
}

static bool is_same_binding(const Pxe__Binding *a, const Pxe__Binding *b)
{
	return internal_same_bytes(a->uuid, b->uuid) &&
	       internal_same_bytes(a->client_id, b->client_id) && is_same_port(a->port, b->port) &&
	       is_same_port(a->port6, b->port6);
}

/* The UUID that a system sends need not be that of the board. */
static void take_uuid(const struct model *model, const Pxe__Identify *sent, Pxe__Binding *next)
{
	if (sent->uuid.len != 16 ||
		(!sent->firmware && model_host_of_uuid(model, sent->uuid.data) == NULL))
		return;
	if (model_uuids_differ(next->uuid, sent->uuid)) {
		next->client_id = (ProtobufCBinaryData){0, NULL};
		next->port = next->port6 = NULL;
	}
	next->uuid = sent->uuid;
}

/* A port that carries several VLANs appears on several links, possibly under other names. Only another
 * remote ID shows that the machine has moved. */
static bool may_be_other_vlan(
	const struct model *model, const Pxe__RelayPort *old, const Pxe__RelayPort *now)
{
	return !model_is_same_link(
		       model_link_of_port(model, old), model_link_of_port(model, now)) &&
	       (old->remote_id.len == 0 || now->remote_id.len == 0 ||
		       internal_same_bytes(old->remote_id, now->remote_id));
}

static void take_port(const struct model *model, const Pxe__Identify *sent, Pxe__Binding *next)
{
	if (sent->port == NULL)
		return;
	const bool is6 = sent->port->link_ip.len != 4;
	Pxe__RelayPort **port = is6 ? &next->port6 : &next->port;
	const Pxe__Host *old = model_host_of_port(model, *port);
	const Pxe__Host *now = model_host_of_port(model, sent->port);
	/* A group may match by the remote ID alone. */
	const bool is_named = sent->port->circuit_id.len > 0 || sent->port->remote_id.len > 0;

	/* Redundant relays may report one port under two names. */
	if (old != NULL && old == now && !sent->firmware)
		return;
	/* On the nodes' own segment, a request arrives both directly and through the relay. */
	if (!sent->firmware && old == NULL && !is_named)
		return;
	if (!sent->firmware && now == NULL && *port != NULL &&
		may_be_other_vlan(model, *port, sent->port))
		return;
	if (old != NULL && old != now)
		next->port = next->port6 = NULL;
	*port = is_named ? sent->port : NULL;
}

bool model_has_configured_id(const Pxe__Identify *sent)
{
	const ProtobufCBinaryData id = sent->client_id;

	if (id.len < 2 || id.data[0] == 0xff || (id.data[0] == 0 && id.len == 17))
		return false;
	return id.len != 1 + sent->mac.len ||
	       memcmp(id.data + 1, sent->mac.data, sent->mac.len) != 0;
}

/* Each stage of a boot sends a client identifier of its own, so most undeclared ones are no evidence. */
static void take_client_id(const struct model *model, const Pxe__Identify *sent, Pxe__Binding *next)
{
	const Pxe__Host *old = model_host_of_client_id(model, next->client_id);
	const Pxe__Host *now = model_host_of_client_id(model, sent->client_id);
	const Pxe__Machine *other;
	Pxe__Binding rest = *next;

	if (now != NULL && now != old) {
		next->client_id = sent->client_id;
		next->is_id_of_system = !sent->firmware;
		next->client_id_ms = sent->received_ms;
	} else if (now != NULL && !sent->firmware &&
		   model_client_id_has_moved(model, sent->mac, next, &other)) {
		next->client_id_ms = sent->received_ms;
	}
	if (now != NULL)
		return;
	rest.client_id = (ProtobufCBinaryData){0, NULL};
	now = old != NULL ? model_host_of_binding(model, sent->mac, &rest) : NULL;
	if ((now != NULL && now != old) ||
		((sent->firmware || next->is_id_of_system) && model_has_configured_id(sent) &&
			!internal_same_bytes(sent->client_id, next->client_id)))
		*next = rest;
}

/* The first one stays, because it shows the board that the card came from. */
static void keep_former(struct binding_draft *draft, const Pxe__Binding *ended)
{
	Pxe__Machine *machine = &draft->machine;
	size_t count = 0;

	for (size_t i = 0; i < machine->n_former; i++)
		if (is_same_binding(machine->former[i], ended))
			return;
	for (size_t i = 0; i < machine->n_former; i++)
		if (i == 0 || i + BINDING_FORMER_MAX > machine->n_former + 1)
			draft->former[count++] = machine->former[i];
	draft->ended = *ended;
	draft->ended.has_host = draft->ended.contradicts = false;
	draft->former[count++] = &draft->ended;
	machine->former = draft->former;
	machine->n_former = count;
}

/* Could a lock depend on something that the new binding no longer says? */
static bool loses_evidence(
	const struct model *model, const Pxe__Binding *old, const Pxe__Binding *next)
{
	const Pxe__Host *hosts[][2] = {
		{model_host_of_client_id(model, old->client_id),
			model_host_of_client_id(model, next->client_id)},
		{model_host_of_port(model, old->port), model_host_of_port(model, next->port)},
		{model_host_of_port(model, old->port6), model_host_of_port(model, next->port6)},
	};

	for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++)
		if (hosts[i][0] != NULL && hosts[i][0] != hosts[i][1])
			return true;
	return msg_uuid_is_distinct(old->uuid) && !internal_same_bytes(old->uuid, next->uuid);
}

/* The first UUID of a machine is also reported with Seen, which delays no reply. That is soon enough
 * unless a host or another machine has the same one. */
static bool is_first_uuid_only(
	const struct model *model, const Pxe__Binding *old, const Pxe__Binding *next)
{
	Pxe__Binding rest = *next;
	size_t cursor = 0, trait_cursor = 0;

	rest.uuid = old->uuid;
	if (old->uuid.len > 0 || !is_same_binding(old, &rest))
		return false;
	return !msg_uuid_is_distinct(next->uuid) ||
	       (model_host_of_uuid(model, next->uuid.data) == NULL &&
		       machine_map_next_of_uuid(model, next->uuid.data, &cursor) == NULL &&
		       machine_map_next_of_trait(model, next->uuid, &trait_cursor) == NULL);
}

void model_binding_draft(const struct model *model, const Pxe__Machine *stored,
	const Pxe__Identify *sent, struct binding_draft *ret_draft)
{
	struct binding_draft *draft = ret_draft;
	Pxe__Machine *machine = &draft->machine;

	*machine = stored != NULL ? *stored : (Pxe__Machine)PXE__MACHINE__INIT;
	machine->mac = sent->mac;
	draft->is_changed = false;
	const Pxe__Binding old = model_binding_of(machine);
	Pxe__Binding next = old;

	draft->binding = old;
	draft->binding.uuid = (ProtobufCBinaryData){0, NULL};
	if (sent->received_ms < old.since_ms)
		return;
	take_uuid(model, sent, &next);
	take_port(model, sent, &next);
	take_client_id(model, sent, &next);
	const Pxe__Host *host = next.client_id.len > 0 || next.port != NULL || next.port6 != NULL
					? model_host_of_binding(model, sent->mac, &next)
					: NULL;

	next.has_host = host != NULL && !internal_has_bytes(host->mac, host->n_mac, sent->mac);
	const bool is_rebound =
		old.has_host != next.has_host || old.client_id_ms != next.client_id_ms;

	if (is_same_binding(&old, &next) && !is_rebound)
		return;
	draft->is_changed = is_rebound || !is_first_uuid_only(model, &old, &next);
	if (loses_evidence(model, &old, &next))
		keep_former(draft, &old);
	if (!msg_uuid_is_distinct(old.uuid) && machine->n_former == 0 && next.uuid.len > 0)
		machine->uuid_ms = sent->received_ms;
	machine->uuid = next.uuid;
	draft->binding = next;
	draft->binding.uuid = (ProtobufCBinaryData){0, NULL};
	draft->binding.since_ms = sent->received_ms;
	machine->binding = &draft->binding;
}
