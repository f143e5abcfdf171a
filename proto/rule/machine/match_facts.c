#include "proto/rule/machine/match_facts.h"

#include <string.h>

static void add_binding(Pxe__ClientInfo *who, const Pxe__Binding *binding, bool is6)
{
	const Pxe__RelayPort *port = binding->port == NULL || (is6 && binding->port6 != NULL)
					     ? binding->port6
					     : binding->port;

	if (who->client_id.len == 0)
		who->client_id = binding->client_id;
	if (port != NULL && who->circuit_id.len == 0 && who->remote_id.len == 0) {
		who->circuit_id = port->circuit_id;
		who->remote_id = port->remote_id;
	}
}

void match_facts_complete(Pxe__ClientInfo *who, const Pxe__Machine *machine, bool is6)
{
	if (machine == NULL)
		return;
	if (who->uuid.len == 0)
		who->uuid = machine->uuid;
	if (!who->has_arch) {
		who->has_arch = machine->has_arch;
		who->arch = machine->arch;
	}
	if (who->vendor_class.len == 0)
		who->vendor_class = (ProtobufCBinaryData){
			strlen(machine->vendor_class), (uint8_t *)machine->vendor_class};
	if (machine->binding != NULL)
		add_binding(who, machine->binding, is6);
}

Pxe__ClientInfo match_facts_of(
	const Pxe__Host *host, const Pxe__Machine *machine, ProtobufCBinaryData mac, bool is6)
{
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;

	who.mac = mac;
	match_facts_complete(&who, machine, is6);
	if (host == NULL)
		return who;
	if (who.uuid.len == 0)
		who.uuid = host->uuid;
	if (who.client_id.len == 0 && host->n_client_id > 0)
		who.client_id = host->client_id[0];
	if (who.circuit_id.len == 0 && who.remote_id.len == 0 && host->n_circuit_id > 0) {
		who.circuit_id = host->circuit_id[0];
		who.remote_id = host->n_remote_id > 0 ? host->remote_id[0] : who.remote_id;
	}
	return who;
}

bool match_facts_are_stored(const Pxe__Match *match)
{
	return match == NULL || match->n_user_class + match->n_client_id == 0;
}
