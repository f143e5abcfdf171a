/* Fields as the values of a site file, and as people see them: what value_read() reads. */
#include "proto/value/value_write.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"
#include "proto/value/value.h"
#include "proto/wire/dhcp/dhcp4_value.h"

#include <inttypes.h>
#include <string.h>

#define OPTION_TEXT_BYTES  8192
#define IDENTITY_MAX_BYTES 128

/* Where a value goes, by which name, for whom. */
struct value_out {
	struct yaml_tree *tree;
	struct yaml_node *map;
	const char *key;
	bool shown;
};

static void put(const struct value_out *out, const char *text)
{
	yaml_set(out->tree, out->map, out->key, text);
}

static void put_number(const struct value_out *out, uint32_t value, const char *unit)
{
	yaml_set_plain(out->tree, out->map, out->key,
		yaml_format(out->tree, "%" PRIu32 "%s", value, out->shown ? unit : ""));
}

static void put_time(const struct value_out *out, uint64_t ms)
{
	put(out, TEXT_DURATION(ms));
}

static void put_bool(const struct value_out *out, bool value)
{
	yaml_set_plain(out->tree, out->map, out->key,
		out->shown ? (value ? "yes" : "no") : (value ? "true" : "false"));
}

static void add(const struct value_out *out, const char *text)
{
	yaml_add(out->tree, out->map, out->key, text);
}

static char *ip_text(struct yaml_tree *tree, const ProtobufCBinaryData *ip)
{
	return yaml_format(tree, "%s", TEXT_IP(msg_ip_get(*ip)));
}

/* ---- bytes */

/* Text, if it is printable. People see it without "text:", if it reads back so. */
static const char *identity_text(const struct value_out *out, const ProtobufCBinaryData *identity)
{
	const char *text = yaml_format(
		out->tree, "text:%.*s", (int)identity->len, (const char *)identity->data);
	char *hex = yaml_tree_alloc(out->tree, 2 * identity->len + 1);
	uint8_t back[IDENTITY_MAX_BYTES];
	bool is_text = identity->len > 0;
	size_t bytes = 0;

	for (size_t i = 0; i < identity->len; i++)
		is_text = is_text && identity->data[i] > 0x20 && identity->data[i] < 0x7f;
	if (!out->shown) {
		text_hex_format(identity->data, identity->len, hex, 2 * identity->len + 1);
		return is_text ? text : yaml_format(out->tree, "hex:%s", hex);
	}
	text += strlen("text:");
	if (is_text && identity_parse(text, back, sizeof back, &bytes) == 0 &&
		bytes == identity->len && memcmp(back, identity->data, bytes) == 0)
		return text;
	return yaml_pairs(out->tree, identity->data, identity->len);
}

static const char *range_text(const struct value_out *out, const ProtobufCBinaryData *first,
	const ProtobufCBinaryData *last)
{
	const char *from = ip_text(out->tree, first), *to = ip_text(out->tree, last);

	return out->shown && strcmp(from, to) == 0 ? from
						   : yaml_format(out->tree, "%s-%s", from, to);
}

static void write_bytes(const struct value_out *out, const struct field *field,
	const ProtobufCBinaryData *list, size_t count)
{
	char mac[TEXT_HWADDR_BYTES], uuid[TEXT_UUID_BYTES];

	for (size_t i = 0; i < count; i++)
		if (field->type == FIELD_IDENTITIES)
			add(out, identity_text(out, &list[i]));
		else if (field->type == FIELD_UUIDS && list[i].len == 16)
			add(out, text_uuid_format(list[i].data, uuid));
		else if (field->type == FIELD_MACS && list[i].len > 0 && list[i].len <= 16)
			add(out, text_hwaddr_format(list[i].data, list[i].len, mac));
		else if (list[i].len == 4 || list[i].len == IP_BYTES_MAX)
			add(out, ip_text(out->tree, &list[i]));
}

/* ---- maps */

static void write_options(const struct value_out *out, Pxe__Option *const *options, size_t count)
{
	char name[DHCP4_VALUE_NAME_BYTES];
	char text[OPTION_TEXT_BYTES];

	for (size_t i = 0; i < count; i++) {
		struct dhcp4_value_option option = {
			.space = (enum dhcp4_value_space)options[i]->space,
			.enterprise = options[i]->enterprise,
			.code = (uint16_t)options[i]->code,
			.always = options[i]->always,
			.size = options[i]->data.len};
		if (option.size > sizeof option.data)
			continue; /* the cluster takes none such */
		if (option.size > 0)
			memcpy(option.data, options[i]->data.data, option.size);
		dhcp4_value_format(dhcp4_value_info(&option), option.data, option.size, text,
			OPTION_TEXT_BYTES);
		yaml_set(out->tree, yaml_map(out->tree, out->map, out->key),
			dhcp4_value_format_name(&option, name),
			strcmp(text, "none") == 0 ? "text:none" : text);
	}
}

/* One line could be the name of a file. */
static void write_script(struct yaml_tree *tree, struct yaml_node *map, const char *key,
	const char *text, bool shown)
{
	if (shown || strchr(text, '\n') != NULL || strncmp(text, "#!", 2) == 0)
		yaml_set(tree, map, key, text);
	else
		yaml_set(tree, yaml_map(tree, map, key), "text", text);
}

/* Messages of a name and a text. */
static void write_pairs(const struct value_out *out, const struct field *field,
	ProtobufCMessage *const *list, size_t count)
{
	char size[TEXT_SIZE_BYTES];

	for (size_t i = 0; i < count; i++) {
		const ProtobufCFieldDescriptor *parts = list[i]->descriptor->fields;
		const char *name = *(char **)field_at(list[i], parts[0].name, NULL);
		const char *text = *(char **)field_at(list[i], parts[1].name, NULL);
		struct yaml_node *map = yaml_map(out->tree, out->map, out->key);

		if (field->type != FIELD_TEMPLATES)
			yaml_set(out->tree, map, name, text);
		else if (out->shown)
			yaml_set(out->tree, map, name, text_size_format(strlen(text), size));
		else
			write_script(out->tree, map, name, text, false);
	}
}

static void write_boot(const struct value_out *out, const ProtobufCMessage *message)
{
	size_t *count;
	Pxe__ArchProfile *const *list =
		*(Pxe__ArchProfile ***)field_at(message, "profiles", &count);
	const char *profile = *(char **)field_at(message, "profile", NULL);

	if ((out->shown || *count == 0) && profile[0] != '\0')
		put(out, profile);
	if (out->shown)
		return; /* the others have a row */
	for (size_t i = 0; i < *count; i++)
		yaml_set(out->tree, yaml_map(out->tree, out->map, out->key), list[i]->arch,
			list[i]->profile);
	if (*count > 0 && profile[0] != '\0')
		yaml_set(out->tree, yaml_map(out->tree, out->map, out->key), "default", profile);
}

static void write_record(const struct value_out *out, const struct field *field,
	const ProtobufCMessage *message, const ProtobufCMessage *inner)
{
	bool is_built_in = field_of_type(message->descriptor) == OF(GROUP) &&
			   rule_is_builtin_group(((const Pxe__Group *)(const void *)message)->name);

	/* A group that has this name and matches nobody is not what it is by itself. */
	if (inner == NULL && strcmp(field->json, "match") == 0 && is_built_in && !out->shown)
		put(out, "none");
	else if (inner != NULL && out->shown && field->option == NULL)
		/* Its rows have options of their own. */
		value_write_all(out->tree, out->map, inner, out->shown);
	else if (inner != NULL)
		value_write_all(
			out->tree, yaml_map(out->tree, out->map, out->key), inner, out->shown);
}

/* "Old=wds,type=7,server=10.0.0.5", as --menu-item takes it. */
static const char *item_text(struct yaml_tree *tree, const Pxe__PxeItem *item)
{
	const char *text = yaml_format(tree, "%s=%s", item->text, item->profile);

	if (item->type != 0)
		text = yaml_format(tree, "%s,type=%" PRIu32, text, item->type);
	for (size_t i = 0; i < item->n_server_ip; i++)
		text = yaml_format(tree, "%s,server=%s", text, ip_text(tree, &item->server_ip[i]));
	return text;
}

static void write_items(const struct value_out *out, Pxe__PxeItem *const *items, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (out->shown) {
			add(out, item_text(out->tree, items[i]));
		} else {
			struct yaml_node *list = yaml_list(out->tree, out->map, out->key);
			value_write_all(out->tree, yaml_tree_add(out->tree, list, YAML_MAP),
				&items[i]->base, false);
		}
	}
}

/* ---- any value */

static void write_scalar(const struct value_out *out, const struct field *field, uint32_t number)
{
	char word[FIELD_WORD_BYTES];

	switch ((int)field->type) {
	case FIELD_WORD:
		if (number != 0 || field->needed)
			put(out, field_word(field, (int)number, word));
		return;
	case FIELD_TOGGLE:
		if (number != 0)
			put_bool(out, number == field->max);
		return;
	case FIELD_WAIT:
		if (out->shown && number == field->max)
			put(out, "none: waits forever");
		else if (out->shown)
			put_time(out, (uint64_t)number * 1000);
		else if (number < field->max)
			put_number(out, number, "");
		return;
	case FIELD_SECONDS:
	case FIELD_MS:
		if (field->has_none && number == FIELD_NO_LIMIT)
			put(out, "none");
		else if (number != 0)
			put_time(out, (uint64_t)number * (field->type == FIELD_MS ? 1 : 1000));
		return;
	default:
		/* 0 says nothing, unless it is a value like others. */
		if (number != 0 || field->min == 0)
			put_number(out, number, field->type == FIELD_PERCENT ? " %" : "");
		return;
	}
}

static void write_single(const struct value_out *out, const struct field *field,
	const ProtobufCMessage *message, const void *at)
{
	const Pxe__Subnet *subnet = (const Pxe__Subnet *)(const void *)message;
	const Pxe__Pool *pool = (const Pxe__Pool *)(const void *)message;
	const ProtobufCBinaryData *bytes = at;
	char text[TEXT_UUID_BYTES + TEXT_CIDR_BYTES];

	switch ((int)field->type) {
	case FIELD_BOOL:
		if (*(const protobuf_c_boolean *)at)
			put_bool(out, true);
		return;
	case FIELD_IP:
		if (bytes->len == 4 || bytes->len == IP_BYTES_MAX)
			put(out, ip_text(out->tree, bytes));
		return;
	case FIELD_UUID:
		if (bytes->len == 16)
			put(out, text_uuid_format(bytes->data, text));
		return;
	case FIELD_CIDR:
		if (subnet->prefix_len <= ip_bits(msg_ip_get(subnet->network_ip))) {
			put(out, text_cidr_format(
					 msg_ip_get(subnet->network_ip), subnet->prefix_len, text));
		}
		return;
	case FIELD_RANGE: put(out, range_text(out, &pool->first_ip, &pool->last_ip)); return;
	case FIELD_BOOT: write_boot(out, message); return;
	case FIELD_RECORD:
		write_record(out, field, message, *(ProtobufCMessage *const *)at);
		return;
	default: write_scalar(out, field, *(const uint32_t *)at); return;
	}
}

static void write_list(
	const struct value_out *out, const struct field *field, void *list, size_t count)
{
	Pxe__AddressRange *const *ranges = list;
	char *const *texts = list;

	switch ((int)field->type) {
	case FIELD_OPTIONS: write_options(out, list, count); return;
	case FIELD_VARS:
	case FIELD_ARCHS:
	case FIELD_LOADERS:
	case FIELD_TEMPLATES: write_pairs(out, field, list, count); return;
	case FIELD_ITEMS: write_items(out, list, count); return;
	case FIELD_IPS:
	case FIELD_SERVICE:
	case FIELD_MACS:
	case FIELD_UUIDS:
	case FIELD_IDENTITIES: write_bytes(out, field, list, count); return;
	case FIELD_RANGES:
		for (size_t i = 0; i < count; i++)
			add(out, range_text(out, &ranges[i]->first_ip, &ranges[i]->last_ip));
		return;
	default:
		for (size_t i = 0; i < count; i++)
			add(out, texts[i]);
		return;
	}
}

void value_write(struct yaml_tree *tree, struct yaml_node *map, const struct field *field,
	const ProtobufCMessage *message, bool shown)
{
	const struct value_out out = {tree, map,
		!shown                  ? field->key
		: field->option != NULL ? field->option
					: field->json,
		shown};
	const Pxe__Host *host = (const Pxe__Host *)(const void *)message;
	size_t *count;
	void *at;

	if (field->type == FIELD_ELSEWHERE || field->other_way || out.key == NULL)
		return;
	at = field_at(message, field->json, &count);
	if (field->type == FIELD_RESERVED) {
		write_bytes(&out, field, &host->ip, host->ip.len > 0);
		write_bytes(&out, field, host->more_ip, host->n_more_ip);
	} else if (count != NULL) {
		write_list(&out, field, *(void **)at, *count);
	} else if (field->type > FIELD_SCRIPT) {
		write_single(&out, field, message, at);
	} else if (**(char **)at != '\0') {
		if (field->type == FIELD_SCRIPT)
			write_script(tree, map, out.key, *(char **)at, shown);
		else
			put(&out, *(char **)at);
	}
}

void value_write_all(
	struct yaml_tree *tree, struct yaml_node *map, const ProtobufCMessage *message, bool shown)
{
	const struct field *field = NULL;

	while ((field = field_next(field_of_type(message->descriptor), field)) != NULL)
		value_write(tree, map, field, message, shown);
}

const char *value_join(struct yaml_tree *tree, const struct yaml_node *list, const char *separator)
{
	const char *text = "";

	for (const struct yaml_node *item = list->first; item != NULL; item = item->next)
		text = yaml_format(tree, "%s%s%s", text, item == list->first ? "" : separator,
			item->kind == YAML_TEXT ? item->text : "...");
	return text;
}
