/* The identifiers of a request, and the host that its machine's binding selects. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "node/link/observed/sighting.h"
#include "store/model/lookup/lookup_bar.h"

#include <string.h>

/* A request within this time of the previous one comes from the next stage of the same boot. */
#define NEXT_STAGE_MS 60000

/* Does the request use and update the binding of its MAC address? Clients that are identified by client
 * identifier may share one MAC address, so their operating systems do not. Their firmware does, because
 * TFTP and HTTP recognise it only by the MAC address. */
static bool has_binding(const struct dhcp_step *step)
{
	const struct dhcp_request *request = step->request;

	return request->mac_bytes > 0 && step->subnet != NULL &&
	       request->stage != DHCP_STAGE_RELEASE && request->stage != DHCP_STAGE_DECLINE &&
	       (!request->is_system || !model_is_by_client_id(&step->who));
}

/* A unicast may have been routed past the relay, so it says nothing about the port. */
static bool shows_port(const struct dhcp_request *request)
{
	return request->is_relayed || !request->unicast;
}

static void read_identifiers(const struct dhcp_step *step, struct dhcp_binding *identity)
{
	const struct dhcp_request *request = step->request;
	Pxe__Identify *sent = &identity->sent;

	pxe__identify__init(sent);
	sent->mac = step->who.mac;
	sent->uuid = step->who.uuid;
	sent->client_id = request->client_id;
	sent->firmware = !request->is_system;
	sent->received_ms = step->arrival_ms;
	if (!shows_port(request))
		return;
	pxe__relay_port__init(&identity->port);
	identity->port.circuit_id = request->circuit_id;
	identity->port.remote_id = request->remote_id;
	identity->port.link_ip = step->subnet->network_ip;
	if (request->is_relayed)
		identity->port.relay_ip = msg_ip_field(request->link_ip, identity->relay_ip);
	sent->port = &identity->port;
}

/* Without a quorum, the binding of the firmware's request was not stored. A loader sends a client
 * identifier of its own, so the configured one is taken from this node's memory of that request. */
static void recall_client_id(const struct dhcp_step *step, struct dhcp_binding *identity)
{
	Pxe__Identify *sent = &identity->sent;

	if (step->view->has_quorum || !sent->firmware || model_has_configured_id(sent))
		return;
	Pxe__Identify *old = sighting_identifiers(
		step->view->sightings, sent->mac.data, sent->mac.len, step->view->now_ms);

	if (old != NULL && old->firmware && model_has_configured_id(old) &&
		old->client_id.len <= sizeof identity->client_id &&
		!model_uuids_differ(old->uuid, sent->uuid) &&
		sent->received_ms < old->received_ms + NEXT_STAGE_MS) {
		memcpy(identity->client_id, old->client_id.data, old->client_id.len);
		sent->client_id = (ProtobufCBinaryData){old->client_id.len, identity->client_id};
	}
	pxe__identify__free_unpacked(old, NULL);
}

/* A renewal by unicast keeps the groups of its switch port. Returns true if it has set the port. */
static bool recall_port(struct dhcp_step *step, const Pxe__Machine *machine)
{
	const struct model *model = step->view->model;
	const Pxe__Binding binding = model_binding_of(machine);
	const Pxe__RelayPort *port = step->is6 ? binding.port6 : binding.port;

	if (port == NULL || shows_port(step->request) || !model_has_matches(model) ||
		step->who.circuit_id.len + step->who.remote_id.len > 0 ||
		!model_is_same_link(step->subnet, model_link_of_port(model, port)))
		return false;
	step->who.circuit_id = port->circuit_id;
	step->who.remote_id = port->remote_id;
	return true;
}

void dhcp_binding_resolve(struct dhcp_step *step)
{
	const struct model *model = step->view->model;
	struct dhcp_binding *identity = &step->engine->identity;

	step->client = model_client_of(model, step->subnet, &step->who);
	step->identity = has_binding(step) ? identity : NULL;
	if (step->identity == NULL)
		return;
	read_identifiers(step, identity);
	recall_client_id(step, identity);
	model_bar_identify(model, model_machine_seen(model, step->who.mac.data, step->who.mac.len),
		&identity->sent, &identity->draft);
	const Pxe__Machine *machine = &identity->draft.machine;

	if ((machine->binding == NULL && machine->uuid.len == 0) ||
		model_is_by_client_id(&step->who))
		return;
	const Pxe__Host *host =
		step->client.by == MODEL_HOST_BY_MAC
			? NULL
			: model_host_of_request(model, step->subnet, machine, &identity->sent);
	const bool selects_host = host != NULL && host != step->client.host;

	if (selects_host)
		step->who.host = host->name;
	if (recall_port(step, machine) || selects_host)
		step->client = model_client_of(model, step->subnet, &step->who);
}
