#include "proto/rule/kind.h"

#include "proto/base/array.h"
#include "proto/msg/msg_field.h"

#include <assert.h>
#include <string.h>

#define ADMINS            .role = PXE__KEY_ROLE__KEY_ADMIN
#define OPERATORS         .role = PXE__KEY_ROLE__KEY_OPERATOR
#define NAME(type, field) .name_offset = offsetof(Pxe__##type, field)

static const struct kind kinds[] = {
	{KIND(SETTINGS), "settings", &pxe__settings__descriptor, ADMINS, .check = rule_settings,
		.section = "cluster"},
	{KIND(PROFILE), "profile", &pxe__profile__descriptor, OPERATORS, NAME(Profile, name),
		.record = 'F', .check = rule_profile, .max = RULE_PROFILES_MAX,
		.section = "profiles", .columns = "image boots | args"},
	{KIND(GROUP), "group", &pxe__group__descriptor, OPERATORS, NAME(Group, name), .record = 'G',
		.check = rule_group, .max = RULE_GROUPS_MAX, .section = "groups",
		.columns = "order profile lease options match | quirk:QUIRKS"},
	{KIND(SUBNET), "subnet", &pxe__subnet__descriptor, OPERATORS, NAME(Subnet, name),
		.record = 'N', .check = rule_subnet, .max = RULE_SUBNETS_MAX, .section = "subnets",
		.columns = "cidr:NETWORK gateway lease profile dns "
			   "| domain ntp mtu dhcp shared-network:SHARED quirk:QUIRKS"},
	{KIND(POOL), "pool", &pxe__pool__descriptor, OPERATORS, NAME(Pool, name), .record = 'P',
		.check = rule_pool, .max = RULE_POOLS_MAX,
		.section = "pools" /* inside its subnet */,
		.columns = "subnet first last size only except | lease exclude:EXCLUDED"},
	{KIND(HOST), "host", &pxe__host__descriptor, OPERATORS, NAME(Host, name), .record = 'H',
		.check = rule_host, .max = RULE_HOSTS_MAX, .section = "hosts",
		.columns = "ip profile mac | hostname uuid group:GROUPS client-id circuit"},
	{KIND(IMAGE), "image", &pxe__image__descriptor, OPERATORS, NAME(Image, name), .record = 'I',
		.section = "images"},

	{KIND(IMAGE_VERSION), "image version", &pxe__image_version__descriptor, OPERATORS,
		NAME(ImageVersion, image)},
	{KIND(LEASE), "lease", &pxe__lease__descriptor, OPERATORS},
	{KIND(MACHINE), "machine", &pxe__machine__descriptor, OPERATORS},
	{KIND(ONCE), "one-time boot", &pxe__once__descriptor, OPERATORS, NAME(Once, host)},
	{KIND(MEMBER), "node", &pxe__member__descriptor, ADMINS, NAME(Member, name)},
	{KIND(OPERATOR), "key", &pxe__operator__descriptor, ADMINS, NAME(Operator, name),
		.record = 'O'},
	{KIND(TOKEN), "token", &pxe__token__descriptor, ADMINS, NAME(Token, for_name)},
};

/* Messages that are part of an object and have rows in the field table. */
static const struct {
	const ProtobufCMessageDescriptor *type;
	unsigned of;
} parts[] = {{&pxe__quirks__descriptor, OF_QUIRKS}, {&pxe__match__descriptor, OF_MATCH},
	{&pxe__pxe_menu__descriptor, OF_MENU}, {&pxe__pxe_item__descriptor, OF_ITEM}};

/* ---- kinds */

const struct kind *kind_next(const struct kind *before)
{
	const struct kind *next = before == NULL ? kinds : before + 1;

	return next < kinds + ARRAY_COUNT(kinds) ? next : NULL;
}

const struct kind *kind_of(Pxe__ObjectKind id)
{
	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
		if (kinds[i].id == id)
			return &kinds[i];
	return NULL;
}

const struct kind *kind_of_type(const ProtobufCMessageDescriptor *type)
{
	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
		if (kinds[i].type == type)
			return &kinds[i];
	return NULL;
}

const struct kind *kind_of_noun(const char *noun)
{
	return ARRAY_FIND(kinds, ARRAY_COUNT(kinds), noun, noun);
}

const char *kind_noun(Pxe__ObjectKind id)
{
	const struct kind *kind = kind_of(id);

	return kind != NULL ? kind->noun : "object";
}

unsigned field_of_type(const ProtobufCMessageDescriptor *type)
{
	const struct kind *kind = kind_of_type(type);

	if (kind != NULL)
		return kind->section != NULL ? 1u << kind->id : 0;
	for (size_t i = 0; i < ARRAY_COUNT(parts); i++)
		if (parts[i].type == type)
			return parts[i].of;
	return 0;
}

/* ---- objects and the messages that carry them */

static const ProtobufCFieldDescriptor *carrier_of(
	const ProtobufCMessageDescriptor *outer, const ProtobufCMessageDescriptor *type)
{
	const ProtobufCFieldDescriptor *field = outer->fields, *end = field + outer->n_fields;

	while (field < end && field->descriptor != type)
		field++;
	assert(field < end);
	return field;
}

const ProtobufCFieldDescriptor *kind_list_field(const struct kind *kind)
{
	return carrier_of(&pxe__object_list__descriptor, kind->type);
}

const char *kind_plural(const struct kind *kind)
{
	return kind_list_field(kind)->name;
}

ProtobufCMessage *const *kind_objects(
	const Pxe__ObjectList *list, Pxe__ObjectKind id, size_t *ret_count)
{
	const ProtobufCFieldDescriptor *field = kind_list_field(kind_of(id));
	void *at = msg_field_at(&list->base, field->offset);

	if (field->label != PROTOBUF_C_LABEL_REPEATED) {
		*ret_count = *(ProtobufCMessage **)at != NULL;
		return at;
	}
	*ret_count = *(size_t *)msg_field_at(&list->base, field->quantifier_offset);
	return *(ProtobufCMessage ***)at;
}

const char *kind_object_name(const ProtobufCMessage *object)
{
	const unsigned offset = kind_of_type(object->descriptor)->name_offset;

	return offset != 0 ? *(char **)msg_field_at(object, offset) : "";
}

bool kind_check(struct rule *rule, const ProtobufCMessage *object)
{
	const struct kind *kind = kind_of_type(object->descriptor);

	if (kind->check != NULL)
		return kind->check(rule, object);
	return kind->section == NULL || rule_by_rows(rule, kind->noun, 1u << kind->id, object);
}

ProtobufCMessage *kind_put_object(const Pxe__Put *put)
{
	const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field(
		&pxe__put__descriptor, (unsigned)put->object_case);

	return field != NULL ? *(ProtobufCMessage **)msg_field_at(&put->base, field->offset) : NULL;
}

const struct kind *kind_of_put(const Pxe__Put *put)
{
	const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field(
		&pxe__put__descriptor, (unsigned)put->object_case);

	return field != NULL ? kind_of_type(field->descriptor) : NULL;
}

void kind_put_set(Pxe__Put *put, ProtobufCMessage *object)
{
	const ProtobufCFieldDescriptor *field =
		carrier_of(&pxe__put__descriptor, object->descriptor);

	put->object_case = (Pxe__Put__ObjectCase)field->id;
	*(ProtobufCMessage **)msg_field_at(&put->base, field->offset) = object;
}

const ProtobufCMessage *kind_find(
	const Pxe__ObjectList *list, Pxe__ObjectKind kind, const char *name)
{
	size_t count, low = 0;
	ProtobufCMessage *const *objects = kind_objects(list, kind, &count);

	while (low < count) {
		size_t middle = low + (count - low) / 2;
		int order = strcmp(kind_object_name(objects[middle]), name);
		if (order == 0)
			return objects[middle];
		if (order < 0)
			low = middle + 1;
		else
			count = middle;
	}
	return NULL;
}
