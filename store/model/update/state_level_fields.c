#include "store/model/update/state_level_fields.h"

#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_field.h"
#include "proto/rule/rule_level.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>

static const struct state_level_item items[] = {
	{&pxe__boot_once__descriptor, "file", STATE_LEVEL_SERIAL_SOURCES, NULL},
	{&pxe__boot_once__descriptor, "revision", STATE_LEVEL_SERIAL_SOURCES, NULL},
	{&pxe__boot_cancel__descriptor, "serial", STATE_LEVEL_SERIAL_SOURCES, NULL},
	{&pxe__boot_cancel__descriptor, "file", STATE_LEVEL_SERIAL_SOURCES, NULL},
	{&pxe__change_set__part__descriptor, "boot_cancel", STATE_LEVEL_SERIAL_SOURCES, NULL},
	{&pxe__once__descriptor, "serial_source", STATE_LEVEL_SERIAL_SOURCES, NULL},
	{&pxe__once__descriptor, "serial_use", STATE_LEVEL_SERIAL_SOURCES, NULL},
	{&pxe__once__descriptor, "serial_revision", STATE_LEVEL_SERIAL_SOURCES, NULL},
	{&pxe__boot_once__descriptor, "until_booted", STATE_LEVEL_BOOT_REPORT, NULL},
	{&pxe__put__descriptor, "keep_protection", STATE_LEVEL_KEEP_FLAGS, NULL},
	{&pxe__put__descriptor, "replaces_machine", STATE_LEVEL_FIRM_LOCKS, NULL},
	{&pxe__profile__descriptor, "every_boot", STATE_LEVEL_EVERY_BOOT, "--every-boot"},
	{&pxe__level_raise__descriptor, "converter", STATE_LEVEL_CURRENT_RECORDS, NULL},
	{&pxe__boot_once__descriptor, "within_s", STATE_LEVEL_LAPSE, "--within"},
	{&pxe__rollout_options__descriptor, "within_s", STATE_LEVEL_LAPSE, "--within"},
	{&pxe__once__descriptor, "within_s", STATE_LEVEL_LAPSE, NULL},
	{&pxe__once__descriptor, "time_limit_s", STATE_LEVEL_LAPSE, NULL},
	{&pxe__once__descriptor, "outlasted", STATE_LEVEL_LAPSE, NULL},
	{&pxe__rollout__descriptor, "lapses_ms", STATE_LEVEL_LAPSE, NULL},
	{&pxe__rollout_stop__descriptor, "ROLLOUT_STOP_LAPSED", STATE_LEVEL_LAPSE, NULL},
	{&pxe__lease__descriptor, "resident", STATE_LEVEL_RESIDENTS, NULL},
	{&pxe__lease__descriptor, "previous_client", STATE_LEVEL_RECALL, NULL},
	{&pxe__lease__descriptor, "previous_ms", STATE_LEVEL_RECALL, NULL},
	{&pxe__lease__descriptor, "reserved_ip", STATE_LEVEL_RECALL, NULL},
	{&pxe__offer__descriptor, "recalls", STATE_LEVEL_RECALL, NULL},
	{&pxe__lease_import__descriptor, "have_ended", STATE_LEVEL_RECALL, NULL},
	{&pxe__settings__descriptor, "files", STATE_LEVEL_FILES, "files"},
	{&pxe__subnet__descriptor, "files", STATE_LEVEL_FILES, "--files"},
	{&pxe__group__descriptor, "files", STATE_LEVEL_FILES, "--files"},
	{&pxe__host__descriptor, "files", STATE_LEVEL_FILES, "--files"},
	{&pxe__subnet__descriptor, "device", STATE_LEVEL_FILES, "--device"},
	{&pxe__machine__descriptor, "system", STATE_LEVEL_FILES, NULL},
	{&pxe__boot_cause__descriptor, "BOOT_CAUSE_SYSTEM_NOT_UP", STATE_LEVEL_FILES, NULL},
};

const struct state_level_table state_level_table = {items, ARRAY_COUNT(items)};

/* ---- what a level has */

static const struct state_level_item *find_item(
	const struct state_level_table *table, const void *of, const char *name)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->items[i].of == of && strcmp(table->items[i].name, name) == 0)
			return &table->items[i];
	return NULL;
}

/* A field or an enum's value of this name. `type` is the message that it stands in. */
static bool admits_name(const struct state_level_table *table, uint32_t level, const void *of,
	const char *name, const char *type, struct state_level_flaw *ret_flaw)
{
	const struct state_level_item *item = find_item(table, of, name);

	if (item == NULL || item->level <= level)
		return true;
	ret_flaw->level = item->level;
	if (item->option != NULL)
		snprintf(ret_flaw->what, sizeof ret_flaw->what, "%s", item->option);
	else
		snprintf(ret_flaw->what, sizeof ret_flaw->what, "%.40s of a %.40s", name, type);
	return false;
}

static bool is_unknown(const char *what, const char *type, struct state_level_flaw *ret_flaw)
{
	ret_flaw->level = 0;
	snprintf(ret_flaw->what, sizeof ret_flaw->what, "%.44s of a %.40s", what, type);
	return false;
}

static bool admits_enum(const struct state_level_table *table, uint32_t level,
	const ProtobufCFieldDescriptor *field, int number, const char *type,
	struct state_level_flaw *ret_flaw)
{
	const ProtobufCEnumValue *value =
		protobuf_c_enum_descriptor_get_value(field->descriptor, number);
	char what[48];

	if (value != NULL)
		return admits_name(table, level, field->descriptor, value->name, type, ret_flaw);
	snprintf(what, sizeof what, "%.32s %d", field->name, number);
	return is_unknown(what, type, ret_flaw);
}

/* As deep as messages stand in each other: none holds one of its own kind. */
static bool admits_value(const struct state_level_table *table, uint32_t level,
	const ProtobufCFieldDescriptor *field, const void *value, const char *type,
	struct state_level_flaw *ret_flaw)
{
	if (field->type == PROTOBUF_C_TYPE_ENUM)
		return admits_enum(table, level, field, *(const int *)value, type, ret_flaw);
	if (field->type != PROTOBUF_C_TYPE_MESSAGE)
		return true;
	const ProtobufCMessage *inner = *(ProtobufCMessage *const *)value;
	return inner == NULL || state_level_admits(table, level, inner, ret_flaw);
}

bool state_level_admits(const struct state_level_table *table, uint32_t level,
	const ProtobufCMessage *message, struct state_level_flaw *ret_flaw)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;

	if (message->n_unknown_fields > 0)
		return is_unknown("an unknown field", type->short_name, ret_flaw);
	for (unsigned i = 0; i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &type->fields[i];
		size_t count = msg_field_count(message, field);
		if (count > 0 &&
			!admits_name(table, level, type, field->name, type->short_name, ret_flaw))
			return false;
		for (size_t j = 0; j < count; j++)
			if (!admits_value(table, level, field, msg_field_value(message, field, j),
				    type->short_name, ret_flaw))
				return false;
	}
	return true;
}

/* ---- what an older writer does not know */

void state_level_keep(const struct state_level_table *table, uint32_t writer,
	const ProtobufCMessage *old, ProtobufCMessage *now)
{
	ProtobufCMessage *from = NULL;

	assert(old->descriptor == now->descriptor);
	for (size_t i = 0; i < table->count; i++) {
		const struct state_level_item *item = &table->items[i];

		if (item->of != now->descriptor || item->level <= writer)
			continue;
		if (from == NULL)
			from = msg_copy(old);
		msg_field_swap(now, from, item->name);
	}
	if (from != NULL)
		protobuf_c_message_free_unpacked(from, NULL);
}
