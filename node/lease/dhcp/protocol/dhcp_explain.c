#include "node/lease/dhcp/protocol/dhcp_explain.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_settings.h"
#include "proto/wire/dhcp/dhcp4_value.h"
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FROM_BYTES 96

/* "subnet lab", "cluster"; NULL: no level says it. */
static const char *name_level(const struct model_level *level, char ret_name[FROM_BYTES])
{
	if (level == NULL)
		return "built in";
	snprintf(ret_name, FROM_BYTES, "%s%s%s", level->kind, level->name[0] != '\0' ? " " : "",
		level->name);
	return ret_name;
}

static void explain_lease(const struct model_levels *levels, Pxe__BootExplanation *explanation)
{
	const struct model_level *level;
	uint32_t seconds = model_lease_of_levels(levels, &level);
	char from[FROM_BYTES];
	boot_explain_line(explanation, "lease", name_level(level, from), "%s",
		seconds == UINT32_MAX ? "infinite" : TEXT_DURATION(seconds * UINT64_C(1000)));
}

/* The parts of DHCPv4 options 43 and 125 are shown in those. */
static void explain_option(const struct dhcp_option *value, Pxe__BootExplanation *explanation)
{
	static const enum dhcp4_value_space spaces[] = {
		[PXE__OPTION_SPACE__OPTION_DHCP] = DHCP4_VALUE_DHCP,
		[PXE__OPTION_SPACE__OPTION_DHCP6] = DHCP4_VALUE_DHCP6,
		[PXE__OPTION_SPACE__OPTION_VENDOR6] = DHCP4_VALUE_VENDOR6,
	};
	struct dhcp4_value_option option = {.space = spaces[value->space],
		.enterprise = value->enterprise,
		.code = value->code,
		.always = value->always,
		.size = value->size};
	char text[DHCP_OPTION_BYTES], from[FROM_BYTES];
	if (value->space == PXE__OPTION_SPACE__OPTION_VENDOR ||
		value->space == PXE__OPTION_SPACE__OPTION_VIVSO || value->size > sizeof option.data)
		return;
	if (value->size > 0)
		memcpy(option.data, value->data, value->size);
	dhcp4_value_format_option(&option, text, sizeof text);
	boot_explain_line(explanation, "option", name_level(value->level, from), "%s", text);
}

/* Why the cluster gives the machine no lease; false: it gives one. */
static bool explain_none(
	const Pxe__Subnet *subnet, Pxe__DhcpMode mode, Pxe__BootExplanation *explanation)
{
	if (subnet == NULL)
		boot_explain_line(explanation, "lease", "", "none, its subnet is not declared");
	else if (mode == PXE__DHCP_MODE__DHCP_PROXY)
		boot_explain_line(explanation, "lease", "dhcp=proxy",
			"none, another server assigns the address");
	else if (mode == PXE__DHCP_MODE__DHCP_OFF &&
		 subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF)
		boot_explain_line(explanation, "lease", "dhcpv6=off", "none, DHCPv6 is off");
	else if (mode == PXE__DHCP_MODE__DHCP_OFF)
		boot_explain_line(explanation, "lease", "dhcp=off", "none, DHCP is off");
	else
		return false;
	return true;
}

void dhcp_explain(const struct dhcp_protocol *protocol, const struct model *model,
	const struct boot_client *client, bool as_if_on, Pxe__BootExplanation *explanation)
{
	ipaddr ip = client->subnet_ip != 0 ? client->subnet_ip : client->ip;
	const Pxe__Subnet *subnet = ip != 0 ? model_subnet_of(model, ip) : NULL;
	assert(explanation != NULL);
	Pxe__DhcpMode mode = as_if_on ? PXE__DHCP_MODE__DHCP_ON : model_dhcp_mode(model, subnet);
	if (explain_none(subnet, mode, explanation))
		return;
	struct model_levels *levels = mem_alloc(sizeof *levels);
	struct dhcp_options *options = mem_alloc(sizeof *options);
	boot_levels_of_model(model, client, levels);
	explain_lease(levels, explanation);
	protocol->boot_options(levels, subnet, options);
	for (size_t i = 0; i < options->count; i++)
		explain_option(&options->value[i], explanation);
	dhcp_options_fini(options);
	free(options);
	free(levels);
}
