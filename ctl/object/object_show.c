#include "ctl/object/object_show.h"

#include "ctl/cli/ctl.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/object/objects.h"
#include "ctl/object/show_field.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/report.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/once_status.h"
#include "proto/rule/machine/derived_ip.h"
#include "proto/rule/profile/initrd.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

/* What `show` adds about derived addresses (proto/rule/machine/derived_ip.h).
 * Queries the cluster, and prints nothing if that fails. */

#define HTYPE_ETHERNET 1
#define MAC_BYTES      6

static bool lacks_pool(struct ctl *ctl, const Pxe__Subnet *subnet)
{
	const Pxe__ObjectList *list;

	if (client_try_objects(ctl, KIND(POOL), "", &list) != CTL_OK)
		return false;
	return ARRAY_FIND_POINTER(list->pools, list->n_pools, subnet, subnet->name) == NULL;
}

/* Where the addresses of an IPv6 subnet without a pool come from. */
static void show_derived_of_subnet(struct ctl *ctl, const Pxe__Subnet *subnet)
{
	if (msg_subnet_leases_ip6(subnet) && lacks_pool(ctl, subnet))
		show_pair(ctl, "addresses",
			subnet->prefix_len == DERIVED_IP_PREFIX
				? "derived for each machine (no pool)"
				: "reservations only (no pool, and not a /64)");
}

/* Does a reservation place the host on another link? Links are known only by their shared network. */
static bool is_elsewhere(
	const Pxe__ObjectList *list, const Pxe__Host *host, const Pxe__Subnet *subnet)
{
	bool is_placed = false;

	for (size_t i = 0; i < list->n_subnets; i++) {
		const Pxe__Subnet *other = list->subnets[i];
		if (!msg_host_is_in(host, other))
			continue;
		if (msg_subnets_share_link(other, subnet))
			return false;
		is_placed = is_placed || msg_subnet_is6(other) ||
			    strcmp(other->interface, subnet->interface) != 0 ||
			    (other->shared_network[0] != '\0' && subnet->shared_network[0] != '\0');
	}
	return is_placed;
}

/* The first one that is neither in quarantine nor another machine's; 0: none. */
static ipaddr derive(struct ctl *ctl, const Pxe__Subnet *subnet, const uint8_t mac[MAC_BYTES])
{
	uint8_t client[1 + MAC_BYTES] = {HTYPE_ETHERNET};

	memcpy(client + 1, mac, MAC_BYTES);
	for (unsigned number = 0; number < DERIVED_IP_NUMBERS; number++) {
		ipaddr ip =
			derived_ip(msg_ip_get(subnet->network_ip), client, sizeof client, number);
		const Pxe__ObjectList *list;
		if (ip == 0)
			continue;
		if (client_try_objects(ctl, KIND(LEASE), TEXT_IP(ip), &list) != CTL_OK ||
			list->n_leases == 0)
			return ip;
		const Pxe__Lease *lease = list->leases[0];
		if (lease->state != PXE__LEASE_STATE__LEASE_DECLINED &&
			lease->mac.len == MAC_BYTES && memcmp(lease->mac.data, mac, MAC_BYTES) == 0)
			return ip;
	}
	return 0;
}

/* The addresses that the host's machine has or would get in subnets where it has no reservation. */
static void show_derived_of_host(struct ctl *ctl, const Pxe__Host *host)
{
	const Pxe__ObjectList *list;
	char line[SHOW_BYTES];

	if (client_try_objects(ctl, KIND(SUBNET), "", &list) != CTL_OK)
		return;
	for (size_t i = 0; i < list->n_subnets; i++) {
		const Pxe__Subnet *subnet = list->subnets[i];
		if (!msg_subnet_leases_ip6(subnet) || msg_subnet_needs_no_node(subnet) ||
			subnet->prefix_len != DERIVED_IP_PREFIX ||
			subnet->identify != PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_MAC ||
			msg_host_is_in(host, subnet) || is_elsewhere(list, host, subnet) ||
			!lacks_pool(ctl, subnet))
			continue;
		for (size_t j = 0; j < host->n_mac; j++) {
			ipaddr ip = host->mac[j].len == MAC_BYTES
					    ? derive(ctl, subnet, host->mac[j].data)
					    : 0;
			snprintf(line, sizeof line, "%s (subnet %.63s)", TEXT_IP(ip), subnet->name);
			show_pair(ctl, "derived ip", ip != 0 ? line : "");
		}
	}
}

#define NEXT_BOOT_BYTES 192
#define COLUMN_BYTES    24  /* of the name of what stands in a column */
#define ROWS_AT_ONCE    256 /* that share the memory of their texts */

struct columns {
	struct table_column heads[TABLE_COLUMNS_MAX];
	char names[TABLE_COLUMNS_MAX][COLUMN_BYTES], titles[TABLE_COLUMNS_MAX][COLUMN_BYTES];
	size_t count;
};

/* ---- what is made of several fields */

/* Of its addresses, those that may be leased: excluded ranges may overlap. */
static uint32_t pool_size(const Pxe__Pool *pool)
{
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	ipaddr size = 0, at = first;

	while (at <= last && at != 0) {
		ipaddr next = last + 1, skip = at;
		for (size_t i = 0; i < pool->n_exclude; i++) {
			ipaddr from = msg_ip_get(pool->exclude[i]->first_ip);
			ipaddr to = msg_ip_get(pool->exclude[i]->last_ip);
			if (from <= at && at <= to && to >= skip)
				skip = to + 1;
			else if (from > at && from < next)
				next = from;
		}
		size += skip > at ? 0 : next - at;
		at = skip > at ? skip : next;
	}
	return (uint32_t)size;
}

static const char *profile_boots(struct yaml_tree *tree, const Pxe__Profile *profile)
{
	return profile->local               ? "local disk"
	       : profile->script[0] != '\0' ? "script"
	       : profile->kernel[0] != '\0' ? profile->kernel
	       : profile->iso[0] != '\0'    ? profile->iso
	       : profile->menu != NULL ? yaml_format(tree, "menu of %zu", profile->menu->n_items)
				       : yaml_format(tree, "%zu loaders", profile->n_loaders);
}

/* A column that no field has for itself. */
static const char *own_text(
	struct yaml_tree *tree, const ProtobufCMessage *object, const char *column)
{
	const Pxe__Pool *pool = (const Pxe__Pool *)(const void *)object;
	char text[SHOW_BYTES];

	if (strcmp(column, "first") == 0)
		return yaml_format(tree, "%s", show_ip(&pool->first_ip, text));
	if (strcmp(column, "last") == 0)
		return yaml_format(tree, "%s", show_ip(&pool->last_ip, text));
	if (strcmp(column, "size") == 0)
		return yaml_format(tree, "%" PRIu32, pool_size(pool));
	if (strcmp(column, "options") == 0)
		return yaml_format(
			tree, "%zu", ((const Pxe__Group *)(const void *)object)->n_options);
	assert(strcmp(column, "boots") == 0);
	return profile_boots(tree, (const Pxe__Profile *)(const void *)object);
}

/* ---- rows and details */

static const char *cell_text(
	struct yaml_tree *tree, const ProtobufCMessage *object, const char *column)
{
	const struct field *field = field_by_option(field_of_type(object->descriptor), column);
	const protobuf_c_boolean *ignore = field_at(object, "ignore", NULL);
	char word[FIELD_WORD_BYTES];
	const char *text;

	if (strcmp(column, "profile") == 0 && ignore != NULL && *ignore)
		return "(ignored)";
	if (field == NULL)
		return own_text(tree, object, column);
	text = show_field(tree, field, object, NULL);
	return text[0] == '\0' && field->type == FIELD_WORD
		       ? yaml_format(tree, "%s", field_word(field, 0, word))
		       : text;
}

/* The name, then kind->columns. */
static void parse_columns(const struct kind *kind, struct columns *ret_columns)
{
	bool is_wide = false;

	*ret_columns = (struct columns){.heads = {{.title = "NAME"}}, .count = 1};
	for (const char *at = kind->columns; *at != '\0'; at += strspn(at, " ")) {
		size_t i = ret_columns->count++;
		char *name = ret_columns->names[i], *title = ret_columns->titles[i];

		assert(i < TABLE_COLUMNS_MAX);
		is_wide = is_wide || *at == '|';
		at += strspn(at, "| ");
		snprintf(name, COLUMN_BYTES, "%.*s", (int)strcspn(at, ": "), at);
		if (at[strlen(name)] == ':')
			at += strlen(name) + 1;
		for (size_t j = 0; *at != ' ' && *at != '\0' && j + 1 < COLUMN_BYTES; j++)
			title[j] = (char)toupper((unsigned char)*at++);
		const struct field *field = field_by_option(field_of_type(kind->type), name);
		bool is_number =
			field != NULL ? field->type == FIELD_NUMBER
				      : strcmp(name, "size") == 0 || strcmp(name, "options") == 0;
		ret_columns->heads[i] = (struct table_column){title, is_number, is_wide};
	}
}

static const char *erases_text(struct yaml_tree *tree, const Pxe__ProfileEffect *effect)
{
	char word[FIELD_WORD_BYTES];

	return yaml_format(tree, "%s",
		field_word(field_by_json(OF(PROFILE), "erases"), (int)effect->erases, word));
}

/* "yes", the group that locks a host, or "". */
static const char *lock_text(const Pxe__ObjectList *list, const ProtobufCMessage *object)
{
	const protobuf_c_boolean *locked = field_at(object, "locked", NULL);
	const char *by = client_list_lock(list, kind_object_name(object));

	return locked != NULL && *locked ? "yes" : by != NULL ? by : "";
}

/* For example "install (waiting in rollout 3, erases a disk)"; "" for NULL. */
static const char *next_boot_text(const Pxe__NextBoot *next, char ret_text[NEXT_BOOT_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, NEXT_BOOT_BYTES);

	if (next == NULL)
		return "";
	strbuf_printf(&text, "%s (%s", next->profile, once_status_name(next->status));
	if (next->waits_in_rollout != 0)
		strbuf_printf(&text, "%s in rollout %" PRIu64,
			next->status == ONCE_STATUS(WAITING) ? "" : ", also waiting",
			next->waits_in_rollout);
	strbuf_add(&text, next->erases == PXE__ERASES__ERASES_YES ? ", erases a disk)" : ")");
	return ret_text;
}

void object_show_table(struct ctl *ctl, const struct kind *kind, const Pxe__ObjectList *list)
{
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(list, kind->id, &count);
	bool has_locks = false;
	struct yaml_tree *tree = NULL;
	struct columns columns;
	char text[NEXT_BOOT_BYTES];
	struct table *table;

	parse_columns(kind, &columns);
	for (size_t i = 0; i < count && !has_locks; i++)
		has_locks = lock_text(list, objects[i])[0] != '\0';
	const bool has_effects = count > 0 && list->n_effects == count;
	const bool has_last = has_locks || has_effects;

	assert(columns.count + has_last < TABLE_COLUMNS_MAX);
	if (has_last)
		columns.heads[columns.count] =
			(struct table_column){.title = has_locks ? "LOCKED" : "ERASES"};
	columns.heads[columns.count + has_last] = (struct table_column){.title = "NEXT-BOOT"};
	table = table_new(columns.heads, columns.count + has_last + (list->n_next_boots > 0));
	for (size_t i = 0; i < count; i++) {
		if (i % ROWS_AT_ONCE == 0) {
			yaml_tree_free(tree);
			tree = yaml_tree_new();
		}
		table_cell(table, kind_object_name(objects[i]));
		for (size_t j = 1; j < columns.count; j++)
			table_cell(table, cell_text(tree, objects[i], columns.names[j]));
		if (has_locks)
			table_cell(table, lock_text(list, objects[i]));
		else if (has_effects)
			table_cell(table, erases_text(tree, list->effects[i]));
		if (list->n_next_boots > 0)
			table_cell(table, next_boot_text(client_list_next_boot(list,
								 kind_object_name(objects[i])),
						  text));
	}
	yaml_tree_free(tree);
	show_table(ctl, table);
}

/* A declaration is among the fields.  */
static void show_effect(struct ctl *ctl, const Pxe__Profile *profile)
{
	const Pxe__ObjectList *list;

	if (client_try_objects_with(ctl, KIND(PROFILE), profile->name, CLIENT_EFFECTS, &list) !=
			CTL_OK ||
		list->n_effects != 1)
		return;
	const Pxe__ProfileEffect *effect = list->effects[0];
	struct yaml_tree *tree = yaml_tree_new();

	show_pair(ctl, "job", effect->job);
	if (profile->erases == PXE__ERASES__ERASES_UNKNOWN || profile->erases != effect->erases)
		show_pair(ctl, "erases",
			yaml_format(tree, "%s (%s)", erases_text(tree, effect), effect->reason));
	yaml_tree_free(tree);
}

static void show_settings(struct ctl *ctl, const struct kind *kind, const ProtobufCMessage *object)
{
	const char *owner = *(char **)field_at(object, "owner", NULL);
	char line[SHOW_BYTES];

	show_pair(ctl, kind->noun, kind_object_name(object));
	if (kind->id == KIND(POOL)) {
		snprintf(line, sizeof line, "%" PRIu32 " addresses",
			pool_size((const Pxe__Pool *)(const void *)object));
		show_pair(ctl, "size", line);
	}
	snprintf(line, sizeof line, "%.200s (pxectl apply)", owner);
	show_pair(ctl, "site file", owner[0] == '\0' ? "" : line);
	show_fields(ctl, object);
}

/* The name appears only once, so a rename changes no other member. `next` may be NULL. */
static int print_host_json(const struct ctl *ctl, const Pxe__Host *host, const Pxe__NextBoot *next)
{
	if (next == NULL)
		return ctl_print_json(ctl, &host->base);
	json_t *json = report_part_message(&next->base);

	json_object_del(json, "host");
	char *text = mem_check(json_dumps(json, 0));
	const int result = ctl_print_json_with(ctl, &host->base, "next_boot", text);

	free(text);
	json_decref(json);
	return result;
}

/* It fails if the status cannot be read, because the host would then look unarmed. */
static int show_host(struct ctl *ctl, const struct kind *kind, const Pxe__Host *host)
{
	const Pxe__ObjectList *list;
	char text[NEXT_BOOT_BYTES];
	int result = client_objects_with(ctl, KIND(HOST), host->name, CLIENT_STATUS, &list);

	if (result != CTL_OK)
		return result;
	const Pxe__NextBoot *next = client_list_next_boot(list, host->name);

	if (ctl->format == CTL_JSON)
		return print_host_json(ctl, host, next);
	show_settings(ctl, kind, &host->base);
	show_pair(ctl, "locked by", host->locked ? NULL : client_list_lock(list, host->name));
	show_derived_of_host(ctl, host);
	show_pair(ctl, "next boot", next_boot_text(next, text));
	return CTL_OK;
}

int object_show(struct ctl *ctl, const struct kind *kind, const ProtobufCMessage *object)
{
	if (kind->id == KIND(HOST))
		return show_host(ctl, kind, (const void *)object);
	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, object);
	show_settings(ctl, kind, object);
	if (kind->id == KIND(PROFILE))
		show_effect(ctl, (const Pxe__Profile *)(const void *)object);
	else if (kind->id == KIND(SUBNET))
		show_derived_of_subnet(ctl, (const Pxe__Subnet *)(const void *)object);
	return CTL_OK;
}

int object_show_template(struct ctl *ctl, const Pxe__Profile *profile, const char *name)
{
	const Pxe__Template *template = initrd_template(profile, name);

	if (template == NULL)
		return ctl_fail(
			ctl, CTL_NOT_FOUND, "profile %s has no template '%s'", profile->name, name);
	fputs(template->text, ctl->out);
	return CTL_OK;
}
