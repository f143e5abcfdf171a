#include "node/lease/dhcp/dhcp_options.h"

#include <string.h>

struct dhcp_option dhcp_option_of(const Pxe__Option *option)
{
	bool has_enterprise = option->space == PXE__OPTION_SPACE__OPTION_VIVSO ||
			      option->space == PXE__OPTION_SPACE__OPTION_VENDOR6;
	return (struct dhcp_option){
		.space = option->space,
		.enterprise = has_enterprise ? option->enterprise : 0,
		.code = (uint16_t)option->code,
		.always = option->always,
		.size = option->data.len,
		.data = option->data.data,
	};
}

static bool is_same(const struct dhcp_option *one, const struct dhcp_option *other)
{
	return one->space == other->space && one->code == other->code &&
	       one->enterprise == other->enterprise;
}

void dhcp_options_put(struct dhcp_options *options, const struct dhcp_option *value)
{
	size_t at = 0;
	if (value->size > DHCP_OPTION_BYTES)
		return;
	while (at < options->count && !is_same(&options->value[at], value))
		at++;
	if (at == DHCP_OPTIONS_MAX)
		return;
	options->count += at == options->count;
	options->value[at] = *value;
	options->value[at].level = options->level;
}

uint8_t *dhcp_options_scratch(struct dhcp_options *options, size_t size)
{
	if (size > sizeof options->scratch - options->scratch_used)
		return NULL;
	uint8_t *room = options->scratch + options->scratch_used;
	options->scratch_used += size;
	return room;
}

void dhcp_options_put_copy(struct dhcp_options *options, Pxe__OptionSpace space, uint16_t code,
	const void *data, size_t size)
{
	uint8_t *copy = dhcp_options_scratch(options, size);
	if (copy == NULL || size == 0)
		return;
	memcpy(copy, data, size);
	struct dhcp_option value = {.space = space, .code = code, .size = size, .data = copy};
	dhcp_options_put(options, &value);
}

struct dhcp_option *dhcp_options_find(
	struct dhcp_options *options, Pxe__OptionSpace space, uint16_t code)
{
	for (size_t i = 0; i < options->count; i++)
		if (options->value[i].space == space && options->value[i].code == code &&
			!options->value[i].sent)
			return &options->value[i];
	return NULL;
}

bool dhcp_options_begins_enterprise(
	const struct dhcp_options *options, Pxe__OptionSpace space, size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (options->value[i].space == space &&
			options->value[i].enterprise == options->value[index].enterprise)
			return false;
	return options->value[index].space == space;
}
