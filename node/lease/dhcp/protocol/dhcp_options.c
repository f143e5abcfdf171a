#include "node/lease/dhcp/protocol/dhcp_options.h"

#include "proto/base/array.h"

#include <stdlib.h>
#include <string.h>

void dhcp_options_init(struct dhcp_options *options)
{
	memset(options, 0, offsetof(struct dhcp_options, scratch));
}

void dhcp_options_fini(struct dhcp_options *options)
{
	free(options->value);
	hash_table_fini(&options->by_code);
	hash_table_fini(&options->by_enterprise);
}

static bool has_enterprise(Pxe__OptionSpace space)
{
	return space == PXE__OPTION_SPACE__OPTION_VIVSO ||
	       space == PXE__OPTION_SPACE__OPTION_VENDOR6;
}

struct dhcp_option dhcp_option_of(const Pxe__Option *option)
{
	return (struct dhcp_option){
		.space = option->space,
		.enterprise = has_enterprise(option->space) ? option->enterprise : 0,
		.code = (uint16_t)option->code,
		.always = option->always,
		.size = option->data.len,
		.data = option->data.data,
	};
}

static uint32_t hash_of(const struct dhcp_option *value, bool by_code)
{
	const uint32_t key[] = {value->space, value->enterprise, by_code ? value->code : 0};

	return (uint32_t)hash_mixed(key, sizeof key, 0);
}

/* The first value with the space and enterprise of `like` and, if `by_code`, with its code. */
static struct dhcp_option *find(
	const struct dhcp_options *options, const struct dhcp_option *like, bool by_code)
{
	const struct hash_table *table = by_code ? &options->by_code : &options->by_enterprise;
	const uint32_t hash = hash_of(like, by_code);
	uintptr_t number;
	size_t cursor = 0;

	while ((number = (uintptr_t)hash_table_next(table, hash, &cursor)) != 0) {
		struct dhcp_option *value = &options->value[number - 1];
		if (value->space == like->space && value->enterprise == like->enterprise &&
			(!by_code || value->code == like->code))
			return value;
	}
	return NULL;
}

/* Adds an option with the space, enterprise and code of `like`, and no value yet. */
static struct dhcp_option *append(struct dhcp_options *options, const struct dhcp_option *like)
{
	const size_t index = options->count;
	struct dhcp_option *added = ARRAY_APPEND(options->value, options->count);
	void *number = (void *)(uintptr_t)options->count;

	*added = (struct dhcp_option){
		.space = like->space, .enterprise = like->enterprise, .code = like->code};
	hash_table_put(&options->by_code, hash_of(added, true), number);
	if (!has_enterprise(added->space))
		return added;
	struct dhcp_option *first = find(options, added, false);
	if (first != NULL) {
		options->value[first->last_part].next_part = index;
		first->last_part = index;
	} else {
		added->begins_enterprise = true;
		added->last_part = index;
		hash_table_put(&options->by_enterprise, hash_of(added, false), number);
	}
	return added;
}

void dhcp_options_put(struct dhcp_options *options, const struct dhcp_option *value)
{
	if (value->size > DHCP_OPTION_BYTES)
		return;
	struct dhcp_option *stored = find(options, value, true);
	if (stored == NULL)
		stored = append(options, value);
	stored->always = value->always;
	stored->size = value->size;
	stored->data = value->data;
	stored->level = options->level;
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
	struct dhcp_option *value =
		find(options, &(struct dhcp_option){.space = space, .code = code}, true);

	return value != NULL && !value->sent ? value : NULL;
}

const struct dhcp_option *dhcp_options_next_part(
	const struct dhcp_options *options, const struct dhcp_option *part)
{
	return part->next_part != 0 ? &options->value[part->next_part] : NULL;
}
