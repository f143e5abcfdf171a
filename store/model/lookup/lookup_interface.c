#include "store/model/lookup/lookup_interface.h"

#include "proto/base/array.h"
#include "store/model/state/internal.h"

struct model_interfaces model_interfaces(const struct model *model)
{
	struct model_interfaces found = {.count = 0};
	const Pxe__Subnet *subnet;

	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (subnet->interface[0] != '\0' && found.count < MSG_INTERFACES_MAX &&
			!ARRAY_HAS_TEXT(found.name, found.count, subnet->interface))
			found.name[found.count++] = subnet->interface;
	return found;
}

const char *model_interface_of(const struct model *model, ipaddr ip)
{
	return msg_subnet_interface(ip != 0 ? model_subnet_of(model, ip) : NULL);
}

bool model_ip_is_on(const struct model *model, ipaddr ip, const char *interface)
{
	return strcmp(model_interface_of(model, ip), interface) == 0;
}

const Pxe__Subnet *model_subnet_on(const struct model *model, const char *interface, bool is6)
{
	const Pxe__Subnet *subnet, *first = NULL;
	size_t cursor = 0;

	while ((subnet = hash_table_next(&model->census.subnets_by_interface,
			hash_string(interface), &cursor)) != NULL)
		if (msg_subnet_is6(subnet) == is6 && strcmp(subnet->interface, interface) == 0 &&
			(first == NULL || strcmp(subnet->name, first->name) < 0))
			first = subnet;
	if (interface[0] != '\0')
		return first;
	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (msg_subnet_is6(subnet) == is6 && strcmp(subnet->interface, interface) == 0)
			return subnet;
	return NULL;
}

ipaddr model_service_ip_on(const struct model *model, const char *interface, bool is6)
{
	const Pxe__Settings *settings = model_settings(model);

	for (size_t i = 0; settings != NULL && i < settings->n_service_ip; i++) {
		ipaddr ip = msg_ip_get(settings->service_ip[i]);
		if (ip_is6(ip) == is6 && model_ip_is_on(model, ip, interface))
			return ip;
	}
	return 0;
}

uint32_t model_slots_on(const struct model *model, const char *interface)
{
	const Pxe__Place *place;
	uint32_t slots = 0;

	for (size_t i = 0; (place = internal_at(model, RECORD_PLACE, i)) != NULL; i++)
		if (place->slot < MODEL_SERVICE_MAX &&
			model_ip_is_on(model, msg_ip_get(place->ip), interface))
			slots |= 1u << place->slot;
	return slots;
}

ipaddr model_server_ip_on(const struct model *model, const char *interface)
{
	const Pxe__Settings *settings = model_settings(model);
	ipaddr ip = model_service_ip_on(model, interface, false);
	const Pxe__Member *member;

	if (interface[0] == '\0')
		return ip != 0 || settings == NULL ? ip : msg_ip_get(settings->server_ip);
	for (size_t i = 0; ip == 0 && (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		ip = msg_member_ip_on(member, interface, false);
	return ip;
}

ipaddr model_server_ip(const struct model *model)
{
	return model_server_ip_on(model, "");
}

ipaddr model_main_ip_on(const struct model *model, const Pxe__Member *member, const char *interface)
{
	if (interface[0] == '\0')
		return msg_ip_get(member->serve_ip);
	return msg_member_ip_on(
		member, interface, model_subnet_on(model, interface, false) == NULL);
}

const Pxe__Member *model_member_of_ip(const struct model *model, ipaddr ip)
{
	const Pxe__Member *member;

	for (size_t i = 0; ip != 0 && (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (msg_member_has_ip(member, ip))
			return member;
	return NULL;
}
