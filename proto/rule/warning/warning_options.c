/* Warnings about DHCP options that will not have the intended effect. */
#include "proto/rule/warning/warning_impl.h"

#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/dhcp/dhcp4.h"

#include <strings.h>

/* Returns NULL if the object, which may be NULL, does not set this DHCPv4 option. */
static const Pxe__Option *option_in(
	const ProtobufCMessage *object, uint32_t code, size_t *ret_index)
{
	size_t *count = NULL;
	Pxe__Option ***options = object != NULL ? field_at(object, "options", &count) : NULL;

	for (size_t i = 0; options != NULL && i < *count; i++) {
		const Pxe__Option *option = (*options)[i];

		if (option->space == PXE__OPTION_SPACE__OPTION_DHCP && option->code == code) {
			*ret_index = i;
			return option;
		}
	}
	return NULL;
}

/* Telephones and switches do use options 66 and 67, and their groups usually match a vendor class. */
static bool may_apply_to_pxe(const ProtobufCMessage *object)
{
	const Pxe__Match *match = object->descriptor == &pxe__group__descriptor
					  ? ((const Pxe__Group *)object)->match
					  : NULL;

	for (size_t i = 0; match != NULL && i < match->n_vendor_class; i++) {
		const char *pattern = match->vendor_class[i];

		if (strncasecmp(pattern, "PXEClient", strcspn(pattern, "*?[:")) == 0)
			return true;
	}
	return match == NULL || match->n_vendor_class == 0;
}

/* Only a changed value counts, because the option may be meant for other devices. */
static void check_boot_option(const struct warning_check *check, const ProtobufCMessage *object,
	uint32_t code, const char *effect)
{
	size_t index = 0, old_index = 0;
	const Pxe__Option *option = option_in(object, code, &index);
	const Pxe__Option *old = option_in(check->before, code, &old_index);

	if (option == NULL || option->data.len == 0 || !may_apply_to_pxe(object) ||
		(old != NULL && msg_data_is_same(old->data, option->data)))
		return;
	warning_add(check, WARNING_OPTION_EFFECT, "options", index, CODE(option_not_for_pxe),
		"option %u works for devices such as telephones, but PXE clients %s", code, effect);
}

/* RFC 3442: each route has the length of its prefix, the prefix's significant bytes, and a router. */
static bool has_default_route(ProtobufCBinaryData routes)
{
	for (size_t at = 0; at < routes.len; at += 1 + (routes.data[at] + 7u) / 8 + 4)
		if (routes.data[at] == 0)
			return true;
	return false;
}

static bool has_router(const ProtobufCMessage *object)
{
	size_t index;

	return option_in(object, DHCP4_ROUTERS, &index) != NULL ||
	       (object->descriptor == &pxe__subnet__descriptor &&
		       ((const Pxe__Subnet *)object)->gateway_ip.len == 4);
}

/* The subnet of a group or a host is not known here, so the gateway of any subnet counts. */
static bool may_have_router(const struct warning_check *check, const ProtobufCMessage *object)
{
	if (has_router(object))
		return true;
	const Pxe__ObjectList *list = warning_list(check, KIND(SETTINGS));

	if (list != NULL && list->settings != NULL && has_router(&list->settings->base))
		return true;
	if (object->descriptor == &pxe__subnet__descriptor)
		return false;
	list = warning_list(check, KIND(SUBNET));
	for (size_t i = 0; list != NULL && i < list->n_subnets; i++)
		if (has_router(&list->subnets[i]->base))
			return true;
	return list == NULL;
}

static void check_routes(const struct warning_check *check, const ProtobufCMessage *object)
{
	size_t index = 0;
	const Pxe__Option *option = option_in(object, DHCP4_CLASSLESS_ROUTES, &index);

	if (option == NULL || option->data.len == 0 || has_default_route(option->data) ||
		!may_have_router(check, object))
		return;
	const ipaddr gateway_ip = object->descriptor == &pxe__subnet__descriptor
					  ? msg_ip_get(((const Pxe__Subnet *)object)->gateway_ip)
					  : 0;

	warning_add(check, WARNING_OPTION_EFFECT, "options", index,
		CODE(option_hides_gateway, gateway_ip != 0 ? TEXT_IP(gateway_ip) : "GATEWAY"),
		"option 121 has no default route, and clients that use the option ignore the gateway "
		"(RFC 3442)");
}

void warning_check_options(const struct warning_check *check, const ProtobufCMessage *object)
{
	check_boot_option(check, object, DHCP4_TFTP_SERVER,
		"load from the cluster, or from the next-server of their profile");
	check_boot_option(check, object, DHCP4_BOOT_FILE,
		"get the boot file of their profile, and without one may request this file from the cluster");
	check_routes(check, object);
}
