/* One value of the old server as a setting of an object in the site file. */
#include "ctl/import/site/old_site.h"

#include "proto/rule/field/field.h"

#include <arpa/inet.h>
#include <string.h>

#define KEY_BYTES 32

/* What the site file calls them. */
static const char *const names[OLD_KEYS] = {[OLD_BOOT_FILE] = "boot",
	[OLD_BOOT_SERVER] = "boot",
	[OLD_BOOT_NAME] = "boot",
	[OLD_PROFILE] = "boot",
	[OLD_LEASE] = "lease",
	[OLD_LEASE_MIN] = "lease_min",
	[OLD_LEASE_MAX] = "lease_max",
	[OLD_RENEW_SHARE] = "renew",
	[OLD_REBIND_SHARE] = "rebind",
	[OLD_SILENT] = "ignore",
	[OLD_BROADCAST] = "broadcast",
	[OLD_RAPID_COMMIT] = "rapid_commit",
	[OLD_OVERLOAD] = "overload",
	[OLD_ECHO_CLIENT_ID] = "echo_client_id",
	[OLD_REPLY_DELAY] = "reply_delay_ms"};

const char *old_put_name(struct old_site *site, const struct old_value *value)
{
	static const char *const spaces[] = {[IMPORT_DHCP] = "option ",
		[IMPORT_VENDOR] = "option 43.",
		[IMPORT_VIVSO] = "option 125.",
		[IMPORT_DHCP6] = "DHCPv6 option ",
		[IMPORT_VENDOR6] = "DHCPv6 option 17."};

	if (value->key != OLD_OPTION)
		return names[value->key];
	return import_text(site->im, "%s%u", spaces[value->option.space], value->option.code);
}

struct yaml_node *old_place(struct yaml_node *node, struct import_at at)
{
	node->file = at.file;
	node->line = at.line;
	for (struct yaml_node *child = node->first; child != NULL; child = child->next)
		old_place(child, at);
	return node;
}

/* ---- what was put where */

struct put {
	struct old_said *first, *last;
};

static const char *key_of(const void *pointer, char ret_key[KEY_BYTES])
{
	snprintf(ret_key, KEY_BYTES, "%p", pointer);
	return ret_key;
}

static void record(
	struct old_site *site, const struct yaml_node *object, const struct old_value *value)
{
	char key[KEY_BYTES];
	struct put *put = import_get(site->im, "old put", key_of(object, key), sizeof *put);
	struct old_said *said = import_alloc(site->im, sizeof *said);

	said->value = value;
	*(put->last != NULL ? &put->last->next : &put->first) = said;
	put->last = said;
}

const struct old_said *old_put_values(const struct old_site *site, const struct yaml_node *object)
{
	char key[KEY_BYTES];
	const struct put *put = import_recall(site->im, "old put", key_of(object, key));

	return put != NULL ? put->first : NULL;
}

bool old_put_is_unreported(struct old_site *site, const struct old_value *value)
{
	char key[KEY_BYTES];

	snprintf(key, sizeof key, "%d %d %u", (int)value->key, (int)value->option.space,
		value->option.code);
	return import_is_first(site->im, value->at, key);
}

/* ---- by key */

static bool put_silent(
	struct old_site *site, struct yaml_node *object, const struct old_value *value)
{
	if (import_is_in(object, "pools") || value->number == 0)
		return false;
	if (import_is_in(object, "groups") || import_is_in(object, "hosts"))
		yaml_set_plain(site->tree, object, "ignore", "true");
	else
		yaml_set(site->tree, object, "dhcp", "off");
	return true;
}

static void put_quirk(
	struct old_site *site, struct yaml_node *object, const struct old_value *value)
{
	const char *text = value->key == OLD_REPLY_DELAY
				   ? import_text(site->im, "%u", value->number)
			   : value->number != 0 ? "true"
						: "false";

	if (import_is_in(object, "pools"))
		import_remark(site->im, IMPORT_LEFT_OUT, value->at, NULL,
			"%s cannot be set for a single range of a subnet", names[value->key]);
	else
		yaml_set_plain(site->tree, yaml_map(site->tree, object, "quirks"),
			names[value->key], text);
}

static void put_option(
	struct old_site *site, struct yaml_node *object, const struct old_value *value)
{
	struct import_bytes bytes = {.size = value->size};
	struct import_option option = value->option;

	if (option.always && option.space == IMPORT_DHCP && import_is_in(object, "subnets") &&
		field_by_dhcp(OF(SUBNET), option.code) != NULL) {
		option.always = false;
		import_remark(site->im, IMPORT_TODO, value->at, object,
			"option %u was sent to all clients; a subnet sends it only to those that "
			"request it. If others need it, set \"!%u\" in a group's options",
			option.code, option.code);
	}
	memcpy(bytes.data, value->data, value->size);
	old_place(import_put_option(site->im, object, &option, &bytes), value->at);
}

void old_put(struct old_site *site, struct yaml_node *object, const struct old_value *value)
{
	if (old_is_derived(value) || old_is_of_boot(value->key) || value->is_unsent ||
		(value->key == OLD_OPTION && value->text != NULL)) /* old_say_own_ip() */
		return;
	if (value->key == OLD_OPTION)
		put_option(site, object, value);
	else if (old_is_of_lease(value->key))
		import_set_lease(site->im, object, names[value->key], value->number);
	else if (value->key != OLD_SILENT)
		put_quirk(site, object, value);
	else if (!put_silent(site, object, value))
		return;
	record(site, object, value);
}

void old_put_timers(struct old_site *site, const struct old_scope *subnet)
{
	const struct old_asker asker = {.subnet = subnet};
	const struct old_answer none = {.host = NULL};
	struct old_answer answer;

	old_ask(site->old, &asker, &answer);
	uint32_t lease_s = old_lease_s(site->old, &answer);
	struct old_timers timers = old_timers_of(&answer, lease_s);
	for (unsigned i = 0; i < 2; i++) {
		const struct old_value *from = timers.value[i];

		if (from == NULL ||
			(from->key != OLD_OPTION && !site->old->is_ip6 &&
				timers.seconds[i] == old_timers_of(&none, lease_s).seconds[i]))
			continue;
		struct old_value *value = import_alloc(site->im, sizeof *value);
		uint32_t *wire = import_alloc(site->im, sizeof *wire);

		*wire = htonl(timers.seconds[i]);
		*value = (struct old_value){.at = from->at,
			.scope = subnet,
			.option = {.code = 58 + i},
			.data = (const uint8_t *)wire,
			.size = 4};
		put_option(site, subnet->node, value);
		record(site, subnet->node, value);
	}
}

void old_put_todos(struct old_site *site, const struct old_scope *scope, struct yaml_node *node)
{
	for (const struct old_todo *todo = scope->todo; todo != NULL; todo = todo->next)
		import_remark(site->im, IMPORT_TODO, todo->at, node, "%s", todo->text);
}
