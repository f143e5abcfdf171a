#include "store/compat/model/update/state_level_fields.h"

#include "proto/base/array.h"
#include "proto/msg/msg_field.h"
#include "proto/rule/field/field.h"
#include "proto/rule/kind.h"
#include "proto/rule/rule_level.h"
#include "store/model/state_level.h"
#include "store/model/update/message.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>

static const struct state_level_item items[] = {
	{&pxe__command__descriptor, "level_raise", 2, true, NULL},
	{&pxe__command__descriptor, "leases_known", 2, false, "cluster known"},
	{&pxe__command__descriptor, "asker", 2, false, NULL},
	{&pxe__command__descriptor, "vault_key", 2, false, NULL},
	{&pxe__command__descriptor, "vault_share", 2, false, NULL},
	{&pxe__command__descriptor, "secret_put", 2, false, "secrets"},
	{&pxe__command__descriptor, "secret_remove", 2, false, "secrets"},
	{&pxe__command__descriptor, "api_key_change", 2, false, "cluster rotate-key"},
	{&pxe__command__descriptor, "api_key_end", 2, false, "cluster rotate-key"},
	{&pxe__command__descriptor, "host_power", 2, false, "host power"},
	{&pxe__request_outcome__descriptor, "asker", 2, false, NULL},
	{&pxe__command__descriptor, "change_set", 2, false, "applying several changes together"},
	{&pxe__lease_import__descriptor, "leases", 2, false, "importing several leases together"},
	{&pxe__put__descriptor, "choose_ip", 2, false, "an address chosen by the cluster"},
	{&pxe__put__descriptor, "level", 2, true, NULL},
	{&pxe__clock__descriptor, "restored_ms", 2, false, NULL},
	{&pxe__decline__descriptor, "as_of_ms", 2, false, NULL},
	{&pxe__decline__descriptor, "arrived_ms", 2, false, NULL},
	{&pxe__lease__descriptor, "host", 2, true, NULL},
	{&pxe__operator__descriptor, "role", 2, false, "a key's role"},
	{&pxe__operator__descriptor, "expires_ms", 2, false, "a key's expiry time"},
	{&pxe__seen__descriptor, "read", 2, false, NULL},
	{&pxe__seen__descriptor, "waiting", 6, false, NULL},
	{&pxe__quirks__descriptor, "tell_name", 2, false, "the quirk tell-name"},
	{&pxe__image_version__descriptor, "read_ms", 2, false, NULL},
	{&pxe__image_version__descriptor, "list_files", 2, false, "an image with this many files"},
	{&pxe__image_version__descriptor, "list_bytes", 2, false, "an image with this many files"},
	{&pxe__host_power__descriptor, "ended_request_id", 3, false, NULL},
	{&pxe__host_power__descriptor, "result", 3, false, NULL},
	{&pxe__request_outcome__descriptor, "power", 3, false, NULL},
	{&pxe__power_result__descriptor, "code", 6, false, NULL},
	{&pxe__power_result__descriptor, "fact", 6, false, NULL},
	{&pxe__asker__descriptor, "changes", 3, false, NULL},
	{&pxe__asker__descriptor, "changes_omitted", 3, false, NULL},
	{&pxe__command__descriptor, "host_rename", 3, false, "host rename"},
	{&pxe__bind__descriptor, "choose", 3, false, NULL},
	{&pxe__machine__descriptor, "ip6", 3, false, NULL},
	{&pxe__member__descriptor, "serve_ip6", 3, false, NULL},
	{&pxe__member__descriptor, "interface_addresses", 3, false, NULL},
	{&pxe__member_update__descriptor, "interface_address", 3, false, NULL},
	{&pxe__member_update__descriptor, "withdraw", 3, false, NULL},
	{&pxe__recover__descriptor, "was_reverted", 8, false, NULL},
	{&pxe__member__descriptor, "server", 8, false, NULL},
	{&pxe__member_update__descriptor, "server", 8, false, NULL},
	{&pxe__option_space__descriptor, "OPTION_DHCP6", 3, false, "a DHCPv6 option"},
	{&pxe__option_space__descriptor, "OPTION_VENDOR6", 3, false, "a DHCPv6 option"},
	{&pxe__once__descriptor, "installation", 3, false, NULL},
	{&pxe__once__descriptor, "deadline_ms", 3, false, NULL},
	{&pxe__once__descriptor, "progress", 3, false, NULL},
	{&pxe__once__descriptor, "reported", 3, false, NULL},
	{&pxe__boot_end_kind__descriptor, "BOOT_END_PROGRESS", 3, false, NULL},
	{&pxe__boot_end_kind__descriptor, "BOOT_END_SILENT", 3, false, NULL},
	{&pxe__chain__descriptor, "CHAIN_WIMBOOT", 3, false, "chain wimboot"},
	{&pxe__command__descriptor, "boot_give", 3, false, NULL},
	{&pxe__boot_claim__descriptor, "ip", 3, false, NULL},
	{&pxe__boot_end__descriptor, "boot", 3, false, NULL},
	{&pxe__boot_end__descriptor, "armed_ms", 3, false, NULL},
	{&pxe__once__descriptor, "secrets", 3, false, NULL},
	{&pxe__once__descriptor, "claimed_ip", 3, false, NULL},
	{&pxe__once__descriptor, "given_ms", 3, false, NULL},
	{&pxe__once__descriptor, "given_ip", 3, false, NULL},
	{&pxe__once__descriptor, "given_by", 3, false, NULL},
	{&pxe__once__descriptor, "inspection", 3, false, NULL},
	{&pxe__machine__descriptor, "hardware", 3, false, NULL},
	{&pxe__command__descriptor, "hardware_report", 3, false, NULL},
	{&pxe__machine__descriptor, "host", 4, false, NULL},
	{&pxe__command__descriptor, "task_record", 4, false, NULL},
	{&pxe__command__descriptor, "boot_permit", 4, false, NULL},
	{&pxe__boot_claim__descriptor, "mac", 4, false, NULL},
	{&pxe__boot_claim__descriptor, "usual_profile", 4, false, NULL},
	{&pxe__boot_claim__descriptor, "armed_ms", 4, false, NULL},
	{&pxe__boot_claim__descriptor, "requested_ms", 4, false, NULL},
	{&pxe__boot_end__descriptor, "mac", 4, false, NULL},
	{&pxe__boot_end__descriptor, "latest_ms", 4, false, NULL},
	{&pxe__once__descriptor, "mac", 4, false, NULL},
	{&pxe__once__descriptor, "started", 4, false, NULL},
	{&pxe__once__descriptor, "may_run", 4, false, NULL},
	{&pxe__once__descriptor, "withdrawn", 4, false, NULL},
	{&pxe__once__descriptor, "erasures", 4, false, NULL},
	{&pxe__once__descriptor, "serial_only", 4, false, NULL},
	{&pxe__once__descriptor, "disarmed_revision", 4, false, NULL},
	{&pxe__once__descriptor, "inherits_installer", 4, false, NULL},
	{&pxe__boot_once__descriptor, "serial_is_new", 4, false, NULL},
	{&pxe__clock__descriptor, "serials_lost_ms", 4, false, NULL},
	{&pxe__command__descriptor, "serials_known", 4, false, "cluster serials-known"},
	{&pxe__command__descriptor, "rollout_add", 4, false, "a rollout"},
	{&pxe__command__descriptor, "rollout_change", 4, false, "a rollout"},
	{&pxe__command__descriptor, "rollout_step", 4, false, NULL},
	{&pxe__command__descriptor, "rollout_switch", 4, false, NULL},
	{&pxe__boot_end_kind__descriptor, "BOOT_END_SYSTEM", 4, false, NULL},
	{&pxe__once__descriptor, "rollout", 4, false, NULL},
	{&pxe__once__descriptor, "rollout_position", 4, false, NULL},
	{&pxe__once__descriptor, "awaits_system", 4, false, NULL},
	{&pxe__once__descriptor, "system_ms", 4, false, NULL},
	{&pxe__clock__descriptor, "last_rollout", 4, false, NULL},
	{&pxe__clock__descriptor, "offsets", 4, false, NULL},
	{&pxe__command__descriptor, "time_correct", 4, false, NULL},
	{&pxe__clock__descriptor, "agreed_ms", 7, false, NULL},
	{&pxe__clock__descriptor, "paired", 7, false, NULL},
	{&pxe__clock__descriptor, "proposed_ms", 7, false, NULL},
	{&pxe__command__descriptor, "agree", 7, false, NULL},
	{&pxe__command__descriptor, "take_over", 7, false, NULL},
	{&pxe__command__descriptor, "journal_lost", 7, false, NULL},
	{&pxe__image_version__descriptor, "origin", 5, false, "the origin of an image"},
	{&pxe__image_publish__descriptor, "serves_fallback", 7, false, NULL},
	{&pxe__image_version__descriptor, "order", 7, false, NULL},
	{&pxe__image_publish__descriptor, "down", 7, false, NULL},
	{&pxe__command__descriptor, "identify", 5, false, NULL},
	{&pxe__operator__descriptor, "suspended", 5, false, NULL},
	{&pxe__client_info__descriptor, "host", 5, false, NULL},
	{&pxe__client_info__descriptor, "relay_ip", 5, false, NULL},
	{&pxe__boot_claim__descriptor, "identify", 5, false, NULL},
	{&pxe__rollout_options__descriptor, "together", 5, false,
		"a rollout that arms its hosts together"},
	{&pxe__rollout_options__descriptor, "again", 5, false, "--again"},
	{&pxe__rollout_host__descriptor, "held_until_ms", 5, false, NULL},
	{&pxe__rollout_host__descriptor, "sending_ms", 5, false, NULL},
	{&pxe__rollout_host__descriptor, "power_result", 5, false, NULL},
	{&pxe__rollout_host__descriptor, "planned_disk", 5, false, NULL},
	{&pxe__rollout_host__descriptor, "planned_rule", 5, false, NULL},
	{&pxe__rollout_host__descriptor, "erasures", 5, false, NULL},
	{&pxe__rollout_add__descriptor, "planned_disks", 5, false, NULL},
	{&pxe__rollout_change__descriptor, "old_profile", 5, false, "--old-profile"},
	{&pxe__rollout_change__descriptor, "replan", 6, false, NULL},
	{&pxe__rollout_options__descriptor, "parallel", 6, false, "--parallel"},
	{&pxe__rollout_cause__descriptor, "ROLLOUT_CAUSE_NOT_READY", 6, false, NULL},
	{&pxe__rollout_switch__item__descriptor, "sends", 5, false, NULL},
	{&pxe__rollout_switch__item__descriptor, "sending_ms", 5, false, NULL},
	{&pxe__rollout_switch__item__descriptor, "result", 5, false, NULL},
	{&pxe__machine__descriptor, "binding", 5, false, NULL},
	{&pxe__machine__descriptor, "former", 5, false, NULL},
	{&pxe__machine__descriptor, "uuid_ms", 5, false, NULL},
	{&pxe__machine__descriptor, "usual_claim", 6, false, NULL},
	{&pxe__usual_claim__descriptor, "permit", 7, false, NULL},
	{&pxe__machine__descriptor, "link_ip", 7, false, NULL},
	{&pxe__machine__descriptor, "link_ip6", 7, false, NULL},
	{&pxe__machine__descriptor, "traits", 7, false, NULL},
	{&pxe__put__descriptor, "choose_subnet", 7, false, "auto:SUBNET"},
	{&pxe__put__descriptor, "used_ip", 7, false, NULL},
	{&pxe__seen__descriptor, "boots", 6, false, NULL},
	{&pxe__once__descriptor, "finding", 6, false, NULL},
	{&pxe__once__descriptor, "summary", 6, false, NULL},
	{&pxe__rollout__descriptor, "stalled", 6, false, NULL},
	{&pxe__once_try__descriptor, "mac", 6, false, NULL},
	{&pxe__once_try__descriptor, "ip", 6, false, NULL},
	{&pxe__boot_permit__descriptor, "ip", 6, false, NULL},
	{&pxe__delete__descriptor, "unless_locked", 6, false, NULL},
	{&pxe__place__descriptor, "moved_ms", 5, false, NULL},
	{&pxe__once__descriptor, "phase", 5, false, NULL},
	{&pxe__once__descriptor, "stop", 5, false, NULL},
	{&pxe__once__descriptor, "job", 5, false, NULL},
	{&pxe__once__descriptor, "ends", 5, false, NULL},
	{&pxe__once__descriptor, "erases", 5, false, NULL},
	{&pxe__once__descriptor, "planned_disk", 5, false, NULL},
	{&pxe__once__descriptor, "last_try", 5, false, NULL},
	{&pxe__once__descriptor, "earlier_erasures", 5, false, NULL},
	{&pxe__boot_once__descriptor, "planned_disk", 5, false, NULL},
	{&pxe__once__descriptor, "target", 7, false, NULL},
	{&pxe__once_target__descriptor, "rule", 8, false, NULL},
	{&pxe__once_target__descriptor, "replanned_revision", 8, false, NULL},
	{&pxe__machine__descriptor, "last_disk", 8, false, NULL},
	{&pxe__member__descriptor, "other_segment", 8, false, NULL},
	{&pxe__lease__descriptor, "tenure_ms", 8, false, NULL},
	{&pxe__lease__descriptor, "returning", 8, false, NULL},
	{&pxe__paired_member__descriptor, "absent_ms", 8, false, NULL},
	{&pxe__agree__descriptor, "present", 8, false, NULL},
	{&pxe__agree__descriptor, "retaining", 8, false, NULL},
	{&pxe__boot_permit__descriptor, "present", 7, false, NULL},
	{&pxe__boot_permit__descriptor, "has_more_disks", 7, false, NULL},
	{&pxe__boot_claim__descriptor, "item", 5, false, NULL},
	{&pxe__boot_end__descriptor, "once_ms", 5, false, NULL},
	{&pxe__boot_end__descriptor, "attempt", 5, false, NULL},
	{&pxe__boot_end__descriptor, "is_assumed", 5, false, NULL},
	{&pxe__boot_end__descriptor, "is_waiting", 5, false, NULL},
	{&pxe__boot_end__descriptor, "first_boot", 5, false, NULL},
	{&pxe__boot_claim__descriptor, "reports_first_boot", 5, false, NULL},
	{&pxe__boot_claim__descriptor, "erases", 7, false, NULL},
	{&pxe__once__descriptor, "first_boot", 5, false, NULL},
	{&pxe__once__descriptor, "served_ms", 7, false, NULL},
	{&pxe__once__descriptor, "lapses_ms", 8, false, NULL},
	{&pxe__once_try__descriptor, "expects_permit", 7, false, NULL},
	{&pxe__once_try__descriptor, "by_answers", 7, false, NULL},
	{&pxe__once_try__descriptor, "runs_until_ms", 7, false, NULL},
	{&pxe__once_try__descriptor, "superseded_ms", 7, false, NULL},
	{&pxe__once_try__descriptor, "is_kept", 8, false, NULL},
	{&pxe__boot_cause__descriptor, "BOOT_CAUSE_LOADER_MISMATCH", 8, false, NULL},
	{&pxe__boot_cause__descriptor, "BOOT_CAUSE_CONFIG_MISSING", 8, false, NULL},
	{&pxe__boot_cause__descriptor, "BOOT_CAUSE_ROOT_NOT_READ", 8, false, NULL},
	{&pxe__boot_claim__descriptor, "for_answers", 7, false, NULL},
	{&pxe__boot_claim__descriptor, "by_installer", 7, false, NULL},
	{&pxe__host_power__descriptor, "again", 7, false, NULL},
	{&pxe__rollout_cause__descriptor, "ROLLOUT_CAUSE_FIRST_BOOT", 5, false, NULL},
	{&pxe__boot_end_kind__descriptor, "BOOT_END_FIRST_BOOT", 5, false, NULL},
	{&pxe__boot_end_kind__descriptor, "BOOT_END_ADDRESS", 5, false, NULL},
	{&pxe__boot_end_kind__descriptor, "BOOT_END_RESTART", 5, false, NULL},
};

const struct state_level_table state_level_table = {items, ARRAY_COUNT(items), true};

/* ---- fields by their descriptors */

/* How many values the field has on the wire: a plain one that is 0 or empty has none. */
static size_t value_count(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
	static const uint8_t zeros[sizeof(ProtobufCBinaryData)];
	const void *value = msg_field_at(message, field->offset);

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return *(const size_t *)msg_field_at(message, field->quantifier_offset);
	if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0)
		return *(const uint32_t *)msg_field_at(message, field->quantifier_offset) ==
		       field->id;
	if (field->type == PROTOBUF_C_TYPE_STRING) {
		const char *text = *(char *const *)value;
		return text != NULL && text[0] != '\0';
	}
	if (field->type == PROTOBUF_C_TYPE_BYTES)
		return ((const ProtobufCBinaryData *)value)->len > 0;
	return memcmp(value, zeros, msg_field_bytes(field)) != 0;
}

static const void *value_at(
	const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, size_t index)
{
	const char *values = msg_field_at(message, field->offset);

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		values = *(char *const *)(const void *)values;
	return values + index * msg_field_bytes(field);
}

/* ---- what a level has */

/* The kind of object that this field of Put or value of ObjectKind stands for; NULL: none. */
static const struct kind *kind_named(const void *of, const char *name)
{
	if (of == &pxe__put__descriptor) {
		const ProtobufCFieldDescriptor *field =
			protobuf_c_message_descriptor_get_field_by_name(of, name);
		return field != NULL ? kind_of_type(field->descriptor) : NULL;
	}
	const ProtobufCEnumValue *value =
		of == &pxe__object_kind__descriptor
			? protobuf_c_enum_descriptor_get_value_by_name(of, name)
			: NULL;
	return value != NULL ? kind_of((Pxe__ObjectKind)value->value) : NULL;
}

bool state_level_find(const struct state_level_table *table, const void *of, const char *name,
	struct state_level_item *ret_item)
{
	const struct field *field =
		table->has_fields ? field_by_json(field_of_type(of), name) : NULL;
	const struct kind *kind = table->has_fields ? kind_named(of, name) : NULL;

	if (kind != NULL) {
		*ret_item = (struct state_level_item){of, name, kind->level, false, kind->noun};
		return true;
	}
	for (size_t i = 0; i < table->count; i++) {
		if (table->items[i].of == of && strcmp(table->items[i].name, name) == 0) {
			*ret_item = table->items[i];
			return true;
		}
	}
	if (field == NULL || field->level <= STATE_LEVEL_FIRST)
		return false;
	*ret_item = (struct state_level_item){of, name, field->level, field->early, field->option};
	return true;
}

/* The newest level has every item, which saves a search for each field of each host. */
static bool has_all_items(const struct state_level_table *table, uint32_t level)
{
	return table == &state_level_table && level >= rule_level_max();
}

/* A field or an enum's value of this name. `type` is the message that it stands in. */
static bool admits_name(const struct state_level_table *table, uint32_t level, const void *of,
	const char *name, const char *type, struct state_level_flaw *ret_flaw)
{
	struct state_level_item item;

	if (has_all_items(table, level) || !state_level_find(table, of, name, &item) ||
		item.level <= level)
		return true;
	ret_flaw->level = item.level;
	if (item.option != NULL)
		snprintf(ret_flaw->what, sizeof ret_flaw->what, "%s", item.option);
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
		size_t count = value_count(message, field);
		if (count > 0 &&
			!admits_name(table, level, type, field->name, type->short_name, ret_flaw))
			return false;
		for (size_t j = 0; j < count; j++)
			if (!admits_value(table, level, field, value_at(message, field, j),
				    type->short_name, ret_flaw))
				return false;
	}
	return true;
}

/* ---- what an older writer does not know */

static void swap_bytes(void *a, void *b, size_t bytes)
{
	uint8_t held[sizeof(ProtobufCBinaryData)];

	assert(bytes <= sizeof held);
	memcpy(held, a, bytes);
	memcpy(a, b, bytes);
	memcpy(b, held, bytes);
}

static void swap_field(
	ProtobufCMessage *a, ProtobufCMessage *b, const ProtobufCFieldDescriptor *field)
{
	bool repeated = field->label == PROTOBUF_C_LABEL_REPEATED;

	assert((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0); /* objects have none */
	swap_bytes(msg_field_at(a, field->offset), msg_field_at(b, field->offset),
		repeated ? sizeof(void *) : msg_field_bytes(field));
	if (repeated)
		swap_bytes(msg_field_at(a, field->quantifier_offset),
			msg_field_at(b, field->quantifier_offset), sizeof(size_t));
}

ProtobufCMessage *state_level_keep(const struct state_level_table *table, uint32_t writer,
	const ProtobufCMessage *old, const ProtobufCMessage *now)
{
	ProtobufCMessage *kept = NULL, *from = NULL;

	assert(old->descriptor == now->descriptor);
	if (has_all_items(table, writer))
		return NULL;
	for (unsigned i = 0; i < now->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &now->descriptor->fields[i];
		struct state_level_item item;
		if (value_count(old, field) == 0 && value_count(now, field) == 0)
			continue;
		if (!state_level_find(table, now->descriptor, field->name, &item) ||
			item.level <= writer)
			continue;
		if (kept == NULL) {
			kept = msg_copy(now);
			from = msg_copy(old);
		}
		swap_field(kept, from, field);
	}
	if (from != NULL)
		protobuf_c_message_free_unpacked(from, NULL);
	return kept;
}
