#include "ctl/site/plan/site_merge.h"

#include "ctl/object/objects.h"
#include "ctl/site/read/site_impl.h"
#include "ctl/site/read/site_table.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_field.h"
#include "proto/value/edit_message.h"
#include "proto/value/value.h"
#include "proto/value/value_diff.h"
#include "proto/wire/dhcp/dhcp4_value.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool site_has_tables(const struct site *site)
{
	return site->tables != NULL;
}

/* ---- the spelling of variables */

struct spelling {
	struct site *site;
	const char *written, *found;
};

/* The column's own spelling wins. */
static void see_name(struct spelling *spelling, const char *name)
{
	size_t length = strlen(spelling->written);

	if (strncasecmp(name, spelling->written, length) != 0 ||
		isalnum((unsigned char)name[length]) || name[length] == '_')
		return;
	if (spelling->found == NULL || strncmp(name, spelling->written, length) == 0)
		spelling->found = yaml_tree_copy(spelling->site->tree, name, length);
}

static void see_uses(void *ctx, const char *key, const char *before, const char *text)
{
	(void)key;
	(void)before;
	for (const char *at = text; (at = strstr(at, "vars.")) != NULL; at++)
		see_name(ctx, at + strlen("vars."));
}

static void see_object(struct spelling *spelling, const ProtobufCMessage *object)
{
	size_t *count;
	Pxe__Variable ***vars = field_at(object, "vars", &count);

	for (size_t i = 0; vars != NULL && i < *count; i++)
		see_name(spelling, (*vars)[i]->name);
	if (vars != NULL && object->descriptor != &pxe__host__descriptor)
		(void)value_diff(NULL, object, see_uses, spelling);
}

static const char *find_spelling(
	struct site *site, const struct site_have *have, const char *written)
{
	struct spelling spelling = {site, written, NULL};

	for (size_t i = 0; i < site->object_count; i++)
		if (site->objects[i]->table == NULL)
			see_object(&spelling, site->objects[i]->message);
	for (const struct kind *kind = NULL;
		have != NULL && (kind = site_next_kind(kind)) != NULL;) {
		size_t count;
		ProtobufCMessage *const *objects =
			kind_objects(have->list[kind->id], kind->id, &count);
		for (size_t j = 0; j < count; j++)
			see_object(&spelling, objects[j]);
	}
	if (have != NULL)
		see_object(&spelling, &have->list[KIND(SETTINGS)]->settings->base);
	return spelling.found;
}

static void respell(struct site *site, const struct site_table *table, struct site_column *column,
	const char *name)
{
	for (size_t i = 0; i < site->object_count; i++) {
		Pxe__Host *host = (Pxe__Host *)(void *)site->objects[i]->message;
		for (size_t j = 0; site->objects[i]->table == table && j < host->n_vars; j++)
			if (strcmp(host->vars[j]->name, column->entry.text) == 0)
				edit_set_text(&host->vars[j]->name, name);
	}
	column->entry.text = name;
}

void site_merge_spellings(struct site *site, const struct site_have *have)
{
	for (size_t at = 0; at < site->table_count; at++) {
		struct site_table *table = site->tables[at];
		for (size_t i = 0; i < table->count; i++) {
			struct site_column *column = &table->columns[i];
			const char *name = column->recased == NULL
						   ? NULL
						   : find_spelling(site, have, column->recased);
			if (name != NULL)
				respell(site, table, column, name);
		}
	}
}

/* ---- merging */

/* `entry`: a variable or an option of a host, or the row of a quirk. */
static bool is_entry(const struct site_column *column, const void *entry)
{
	const Pxe__Option *option = entry;
	const struct field *quirk;
	struct dhcp4_value_option named;

	switch ((int)column->field->type) {
	case FIELD_VARS:
		return strcmp(column->entry.text, ((const Pxe__Variable *)entry)->name) == 0;
	case FIELD_OPTIONS:
		return dhcp4_value_parse_name(column->entry.text, &named, NULL, 0) == 0 &&
		       named.code == option->code && (int)named.space == (int)option->space &&
		       named.enterprise == option->enterprise;
	default:
		quirk = field_by_key(OF_QUIRKS, column->entry.text);
		return quirk != NULL &&
		       strcmp(quirk->json, ((const struct field *)entry)->json) == 0;
	}
}

/* `entry` NULL: for the field as a whole. */
static bool has_column(const struct site_table *table, const struct field *field, const void *entry)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct site_column *column = &table->columns[i];
		if (column->field == field &&
			(column->entry.text == NULL || (entry != NULL && is_entry(column, entry))))
			return true;
	}
	return false;
}

/* Does the row decide the setting, by a column, a member of its SITE_COLUMN_MORE or a MAC address as its ClientId? */
static bool is_set_by(const struct site_object *row, const struct field *field, const void *entry)
{
	const struct yaml_node *value =
		yaml_tree_get(row->node, field->type == FIELD_ARCHS ? "boot" : field->key);

	if (has_column(row->table, field, entry))
		return true;
	if (value == NULL)
		return false;
	for (const struct yaml_node *item = value->first; entry != NULL && item != NULL;
		item = item->next)
		if (is_entry(&(struct site_column){.field = field, .entry = *item->key}, entry))
			return true;
	return field->type == FIELD_TEXT || field->type == FIELD_ARGS ||
	       field->type == FIELD_MACS ||
	       (field->type == FIELD_IDENTITIES && value->kind == YAML_LIST) ||
	       (field->type == FIELD_ARCHS && value->kind == YAML_MAP) ||
	       (field->type == FIELD_BOOT && yaml_tree_get(value, "default") != NULL);
}

/* The row keeps the entries that have a column, and takes the others from `old`. */
static void merge_entries(const struct site_object *object, const struct field *field,
	ProtobufCMessage *row, ProtobufCMessage *old)
{
	size_t *count, *old_count, kept = 0;
	ProtobufCMessage ***list = field_at(row, field->json, &count);
	ProtobufCMessage **old_list = *(ProtobufCMessage ***)field_at(old, field->json, &old_count);

	for (size_t i = 0; i < *count; i++)
		if (is_set_by(object, field, (*list)[i]))
			(*list)[kept++] = (*list)[i];
		else
			protobuf_c_message_free_unpacked((*list)[i], NULL);
	*count = kept;
	kept = 0;
	for (size_t i = 0; i < *old_count; i++)
		if (is_set_by(object, field, old_list[i]))
			old_list[kept++] = old_list[i];
		else
			ARRAY_PUSH(*list, *count, old_list[i]);
	*old_count = kept;
}

static void merge_quirks(
	const struct site_table *table, const struct field *field, Pxe__Host *row, Pxe__Host *old)
{
	const struct field *quirk = NULL;

	row->quirks = row->quirks != NULL ? row->quirks : edit_new(&pxe__quirks__descriptor);
	old->quirks = old->quirks != NULL ? old->quirks : edit_new(&pxe__quirks__descriptor);
	while ((quirk = field_next(OF_QUIRKS, quirk)) != NULL)
		if (!quirk->other_way && !has_column(table, field, quirk))
			msg_field_swap(&row->quirks->base, &old->quirks->base, quirk->json);
	if (pxe__quirks__get_packed_size(row->quirks) == 0)
		value_clear(&row->base, field);
}

static bool has_family(
	const struct site_table *table, const struct field *field, ipaddr ip, bool counts_further)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->columns[i].field == field &&
			(table->columns[i].subnet == NULL || counts_further) &&
			table->columns[i].family != (ip_is6(ip) ? SITE_IP4 : SITE_IP6))
			return true;
	return false;
}

/* An address in the subnet of a further card is replaced only by a column or an address of that subnet. */
static bool is_replaced(const struct site_table *table, const struct field *field,
	const Pxe__ObjectList *subnets, const Pxe__Host *row, ipaddr ip)
{
	for (size_t i = 0; subnets != NULL && i < subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = subnets->subnets[i];

		if (!msg_subnet_has(subnet, ip))
			continue;
		for (size_t k = 0; k < table->count; k++)
			if (table->columns[k].subnet != NULL &&
				strcasecmp(table->columns[k].subnet, subnet->name) == 0)
				return true;
		if (msg_host_is_in(row, subnet))
			return true;
		if (subnet->device[0] != '\0')
			return false;
	}
	return has_family(table, field, ip, false);
}

/* The row keeps the addresses that have a column, and takes the others from `old`. */
static void merge_reserved(const struct site_table *table, const struct field *field,
	const Pxe__ObjectList *subnets, Pxe__Host *row, const Pxe__Host *old)
{
	Pxe__Host *given = edit_new(&pxe__host__descriptor);
	Pxe__Host *merged = edit_new(&pxe__host__descriptor);
	ipaddr ip;

	for (size_t i = 0; (ip = msg_host_ip(row, i)) != 0; i++)
		if (has_family(table, field, ip, true))
			edit_reserve_ip(given, ip);
	/* A table of further addresses leaves the first address in its place. */
	ip = msg_host_ip(old, 0);
	if (ip != 0 && !has_family(table, field, ip, false) &&
		!is_replaced(table, field, subnets, given, ip))
		edit_reserve_ip(merged, ip);
	for (size_t i = 0; (ip = msg_host_ip(given, i)) != 0; i++)
		edit_reserve_ip(merged, ip);
	for (size_t i = 0; (ip = msg_host_ip(old, i)) != 0; i++)
		if (!msg_host_has_ip(merged, ip) && !is_replaced(table, field, subnets, given, ip))
			edit_reserve_ip(merged, ip);
	pxe__host__free_unpacked(given, NULL);
	msg_field_swap(&row->base, &merged->base, "ip");
	msg_field_swap(&row->base, &merged->base, "more_ip");
	pxe__host__free_unpacked(merged, NULL);
}

/* `before` NULL: the host is new. */
static void merge_host(const struct site_object *object, const Pxe__ObjectList *subnets,
	ProtobufCMessage *row, const ProtobufCMessage *before)
{
	const struct site_table *table = object->table;
	ProtobufCMessage *old = before != NULL ? msg_copy(before) : edit_new(row->descriptor);
	const struct field *field = NULL;

	if (has_column(table, field_by_json(OF(HOST), "mac"), NULL))
		msg_cards_clear_marks((Pxe__Host *)(void *)old);
	while ((field = field_next(OF(HOST), field)) != NULL) {
		if (field->type == FIELD_RESERVED)
			merge_reserved(table, field, subnets, (Pxe__Host *)(void *)row,
				(Pxe__Host *)(void *)old);
		if (field->type == FIELD_RESERVED || field->type == FIELD_ELSEWHERE ||
			is_set_by(object, field, NULL))
			continue;
		if (field->type == FIELD_VARS || field->type == FIELD_OPTIONS)
			merge_entries(object, field, row, old);
		else if (field->type == FIELD_RECORD)
			merge_quirks(
				table, field, (Pxe__Host *)(void *)row, (Pxe__Host *)(void *)old);
		else
			msg_field_swap(row, old, field->json);
	}
	protobuf_c_message_free_unpacked(old, NULL);
}

void site_merge(struct site *site, const struct site_have *have)
{
	for (size_t i = 0; i < site->object_count; i++) {
		struct site_object *object = site->objects[i];
		if (object->table != NULL)
			merge_host(object, have->list[KIND(SUBNET)], object->message,
				site_plan_find(have, KIND(HOST), object->name));
	}
}
