/* The sections of a site file: maps into objects. */
#include "ctl/cli/var_file.h"
#include "ctl/object/edit_iso.h"
#include "ctl/site/read/site.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/root_args.h"
#include "proto/rule/profile/system_name.h"
#include "proto/value/edit_message.h"
#include "proto/value/value.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define GROUP_STEP      10 /* between the orders of groups, so that one can be put between */
#define READ_NAME_BYTES 96

/* ---- the values of a site file into its objects: what is wrong is told with its place, and scripts may
 * be files. */

/* The object that is read, and its site. */
struct reading {
	struct site *site;
	struct site_object *object;
};

/* ---- variables that are written as {file: PATH} */

/* Returns "" after an error. */
static const char *read_value(struct site *site, const struct yaml_node *file)
{
	const char *path = site_path(site, file);
	const char *text = site_read_file(site, file, path, false, VAR_FILE_BYTES_MAX);
	char why[VAR_FILE_WHY_BYTES];

	if (text == NULL)
		return "";
	const size_t bytes = var_file_value_bytes(text, why);

	if (bytes == 0)
		site_error(site, file, "cannot read %s: %s", path, why);
	return yaml_tree_copy(site->tree, text, bytes);
}

/* Replaces each such value among the object's `vars` by the file's text, or reports an error. */
static void site_var_file_expand(struct site *site, const struct yaml_node *object)
{
	const struct yaml_node *vars = yaml_tree_get(object, "vars");

	for (struct yaml_node *var = vars != NULL ? vars->first : NULL; var != NULL;
		var = var->next) {
		const struct yaml_node *file = yaml_tree_get(var, "file");

		if (file == NULL || file->kind != YAML_TEXT || var->count != 1)
			continue;
		var->text = read_value(site, file);
		var->kind = YAML_TEXT;
		var->quoted = true;
		var->first = var->last = NULL;
		var->count = 0;
	}
}

static void tell(struct value_in *in, const struct yaml_node *node, bool is_value, const char *text)
{
	const struct reading *reading = in->ctx;

	if (is_value)
		site_bad(reading->site, reading->object, node, "'%.60s': %s", node->text, text);
	else
		site_bad(reading->site, reading->object, node, "%s", text);
}

/* ---- texts of files */

static void remember_text(const struct reading *reading, const struct yaml_node *node,
	const char *what, const char *text, const char *file)
{
	struct site *site = reading->site;

	ARRAY_PUSH(site->texts, site->text_count,
		(struct site_text){.profile = reading->object,
			.what = yaml_tree_copy(site->tree, what, strlen(what)),
			.text = text,
			.node = node,
			.file = file});
}

/* Does it hold the text itself? A name of a file is one line, and no iPXE script begins with it. */
static bool is_text(const char *text)
{
	return strchr(text, '\n') != NULL || strncmp(text, "#!", 2) == 0;
}

/* A text, or a file of it; remembered for the check of templates. */
static const char *read_script(struct value_in *in, const struct yaml_node *node, const char *what)
{
	const struct reading *reading = in->ctx;
	const struct yaml_node *text_node = yaml_tree_get(node, "text");

	if (node->kind == YAML_MAP && node->count == 1 && text_node != NULL &&
		text_node->kind == YAML_TEXT) {
		remember_text(reading, text_node, what, text_node->text, NULL);
		return text_node->text;
	}
	if (node->kind != YAML_TEXT || node->text[0] == '\0') {
		value_bad(in, node,
			"%s: write the name of a file, the text itself (more than one line), or "
			"{text: ...}",
			what);
		return NULL;
	}
	if (is_text(node->text)) {
		remember_text(reading, node, what, node->text, NULL);
		return node->text;
	}
	char *path = site_path(reading->site, node);
	size_t before = reading->site->error_count;
	const char *text = site_read_file(reading->site, node, path, true, SITE_TEXT_MAX);
	if (text == NULL) {
		reading->object->broken =
			reading->object->broken || reading->site->error_count > before;
		return NULL;
	}
	remember_text(reading, node, what, text, path);
	return text;
}

/* ---- what is in no record */

static void read_within(
	struct value_in *in, const struct yaml_node *value, struct site_object *object)
{
	const char *text = value_text(in, value);
	uint64_t ms;

	if (text != NULL && text_duration_parse(text, &ms) == 0 && ms / 1000 >= RULE_ARMING_MIN_S &&
		ms / 1000 <= RULE_ARMING_MAX_S)
		object->once_within_s = (uint32_t)(ms / 1000);
	else if (text != NULL)
		value_wrong(in, value, "write a time from 1m to 365d, such as 60d");
}

static void read_once(
	struct value_in *in, const struct yaml_node *value, struct site_object *object)
{
	const struct yaml_node *profile = yaml_tree_get(value, "profile");
	const struct yaml_node *serial = yaml_tree_get(value, "serial");
	const struct yaml_node *within = yaml_tree_get(value, "within");

	if (within != NULL)
		read_within(in, within, object);
	if (value->kind != YAML_MAP || profile == NULL || serial == NULL ||
		value->count != (within != NULL ? 3 : 2)) {
		value_bad(in, value,
			"once: write {profile: NAME, serial: N}, optionally with within: TIME; it is armed again when N "
			"increases");
	} else if (value_number(in, serial, 1, UINT32_MAX, &object->once_serial)) {
		object->once_profile = value_text(in, profile);
	}
}

static void read_digest(
	struct value_in *in, const struct yaml_node *value, struct site_object *object)
{
	const char *text = value_text(in, value);

	if (text == NULL)
		return;
	text += strncmp(text, "sha256:", 7) == 0 ? 7 : 0;
	if (strlen(text) < 12 || strlen(text) > 64 ||
		strspn(text, "0123456789abcdef") != strlen(text)) {
		value_wrong(in, value,
			"write 12 to 64 hexadecimal digits, as pxectl image list shows them");
		return;
	}
	object->digest = text;
}

/* A file beside the site file takes precedence over a system of the same name. */
static void read_from(struct site *site, const struct yaml_node *value, struct site_object *object)
{
	const char *path = site_path(site, value);
	struct stat st;

	object->is_named = system_name_is(value->text) && lstat(path, &st) != 0;
	object->from = object->is_named ? value->text : path;
}

static void read_elsewhere(
	struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	const struct reading *reading = in->ctx;

	if (strcmp(field->key, "once") == 0)
		read_once(in, value, reading->object);
	else if (strcmp(field->key, "digest") == 0)
		read_digest(in, value, reading->object);
	else if (strcmp(field->key, "from") == 0 && value_text(in, value) != NULL)
		read_from(reading->site, value, reading->object);
	else if (strcmp(field->key, "root") == 0 && reading->object->kind == KIND(IMAGE))
		reading->object->is_root = value_bool(in, value);
	else if (strcmp(field->key, "files") == 0)
		reading->object->is_files = value_bool(in, value);
	else if (strcmp(field->key, "disk") == 0)
		reading->object->is_disk = value_bool(in, value);
	else if (strcmp(field->key, "mirror") == 0 && value_text(in, value) != NULL)
		reading->object->mirror = strstr(value->text, "://") != NULL
						  ? value->text
						  : site_path(reading->site, value);
	/* Names and pools were read before, and a profile's root is read last. */
}

/* It writes live-boot's arguments, which the nodes replace if the image has another initrd. */
static void read_root(struct value_in *in, const struct yaml_node *map, Pxe__Profile *profile)
{
	static const char *const others[] = {"image", "kernel", "initrd", "script", "local"};
	const struct yaml_node *root = yaml_tree_get(map, "root"), *by = yaml_tree_get(map, "by");
	const struct yaml_node *in_memory = yaml_tree_get(map, "in_memory"), *other;
	const char *way = by != NULL ? value_text(in, by) : "nfs";

	if (root == NULL && (by != NULL || in_memory != NULL))
		value_bad(
			in, (by != NULL ? by : in_memory)->key, "this key requires 'root: IMAGE'");
	if (root == NULL || value_text(in, root) == NULL || way == NULL)
		return;
	for (size_t i = 0; i < ARRAY_COUNT(others); i++)
		if ((other = yaml_tree_get(map, others[i])) != NULL)
			value_bad(in, other->key, "root determines what boots: remove this key");
	if (strcmp(way, "nfs") != 0 && strcmp(way, "http") != 0)
		value_wrong(in, by, "write nfs or http");
	char *args = root_args_write(&(struct root_args){.system = ROOT_LIVE_BOOT,
		.by_http = strcmp(way, "http") == 0,
		.in_memory = in_memory != NULL && value_bool(in, in_memory),
		.names_card = true,
		.more = profile->args});

	edit_set_text(&profile->args, args);
	edit_set_text(&profile->image, root->text);
	edit_set_text(&profile->kernel, ROOT_IMAGE_KERNEL);
	edit_append_text(
		&profile->initrd, &profile->n_initrd, ROOT_IMAGE_INITRD, strlen(ROOT_IMAGE_INITRD));
	free(args);
}

/* ---- the object */

/* Reads the keys of an object's map into it. */
static void site_read_values(
	struct site *site, struct site_object *object, const struct yaml_node *map)
{
	struct reading reading = {site, object};
	struct value_in in = {.message = object->message,
		.tree = site->tree,
		.tell = tell,
		.script = read_script,
		.elsewhere = read_elsewhere,
		.ctx = &reading};

	site_var_file_expand(site, map);
	value_read_keys(&in, map);
	if (object->kind == KIND(PROFILE))
		read_root(&in, map, (void *)object->message);
	object->ip_auto = in.ip_auto != NULL;
	object->ip_subnet = in.ip_auto;
}

void site_put_settings(const struct site *site, Pxe__Settings *settings)
{
	const struct site_object *given = site_find(site, KIND(SETTINGS), "");
	struct value_in in = {.message = &settings->base, .tree = site->tree};

	if (given != NULL)
		value_read_keys(&in, given->node); /* what is wrong was told before */
}

/* ---- objects */

static const struct yaml_node *name_of(
	struct site *site, const struct yaml_node *map, Pxe__ObjectKind kind)
{
	const struct yaml_node *name = yaml_tree_get(map, "name");

	if (map->kind != YAML_MAP) {
		site_error(
			site, map, "a %s is a map of keys, such as {name: ...}", kind_noun(kind));
		return NULL;
	}
	if (name == NULL || name->kind != YAML_TEXT || yaml_tree_is_empty(name)) {
		site_error(site, name != NULL ? name : map, "the %s has no name", kind_noun(kind));
		return NULL;
	}
	return name;
}

struct site_object *site_read_object(
	struct site *site, Pxe__ObjectKind kind, const struct yaml_node *map)
{
	const struct yaml_node *name = name_of(site, map, kind);
	struct site_object *object =
		name == NULL ? NULL : site_add(site, kind, map, name->text, name);

	if (object != NULL)
		site_read_values(site, object, map);
	return object;
}

/* ---- subnets and their pools */

static void read_pool(struct site *site, const struct site_object *subnet,
	const struct yaml_node *map, size_t index)
{
	const struct yaml_node *name = yaml_tree_get(map, "name");
	char made[READ_NAME_BYTES];
	struct site_object *pool;

	if (map->kind != YAML_MAP) {
		site_error(site, map,
			"a pool is a map of keys, such as {range: 10.20.2.0-10.20.3.199}");
		return;
	}
	/* The subnet's name, then NAME-2, NAME-3 ... */
	snprintf(made, sizeof made, index == 0 ? "%s" : "%s-%zu", subnet->name, index + 1);
	if (name != NULL && name->kind == YAML_TEXT && !yaml_tree_is_empty(name))
		pool = site_add(site, KIND(POOL), map, name->text, name);
	else
		pool = site_add(site, KIND(POOL), map, made, map);
	if (pool != NULL) {
		edit_set_text(&((Pxe__Pool *)(void *)pool->message)->subnet, subnet->name);
		site_read_values(site, pool, map);
	}
}

static void read_subnet(struct site *site, const struct yaml_node *map)
{
	struct site_object *subnet = site_read_object(site, KIND(SUBNET), map);
	const struct yaml_node *pools = yaml_tree_get(map, "pools");
	size_t index = 0;

	if (subnet == NULL || pools == NULL || yaml_tree_is_empty(pools))
		return;
	if (pools->kind != YAML_LIST) {
		site_bad(site, subnet, pools,
			"pools: write a list, such as [{range: 10.20.2.0-10.20.3.199}]");
		return;
	}
	for (const struct yaml_node *item = pools->first; item != NULL; item = item->next)
		read_pool(site, subnet, item, index++);
}

/* ---- groups: later ones override earlier ones */

static void read_group(struct site *site, const struct yaml_node *map)
{
	struct site_object *object = site_read_object(site, KIND(GROUP), map);

	if (object == NULL)
		return;
	Pxe__Group *group = (Pxe__Group *)(void *)object->message;
	if (yaml_tree_get(map, "order") == NULL) {
		site->group_order += GROUP_STEP;
		group->order = site->group_order;
	} else if (group->order > site->group_order) {
		site->group_order = group->order;
	}
	/* What they are by themselves they also are when something is said to them. */
	if (yaml_tree_get(map, "match") == NULL &&
		(strcmp(object->name, "known") == 0 || strcmp(object->name, "unknown") == 0)) {
		group->match = edit_new(&pxe__match__descriptor);
		group->match->known =
			object->name[0] == 'k' ? PXE__KNOWN__KNOWN_YES : PXE__KNOWN__KNOWN_NO;
	}
}

/* ---- sections */

static void read_cluster(struct site *site, const struct yaml_node *map)
{
	struct site_object *object;

	if (yaml_tree_is_empty(map))
		return;
	if (map->kind != YAML_MAP) {
		site_error(site, map, "cluster: write a map of keys, such as {lease: 1h}");
		return;
	}
	object = site_add(site, KIND(SETTINGS), map, "", map);
	if (object != NULL)
		site_read_values(site, object, map);
}

static void read_version(struct site *site, const struct yaml_node *node)
{
	if (node->kind != YAML_TEXT || strcmp(node->text, "1") != 0)
		site_error(site, node, "this pxectl reads site files of version 1");
}

static void read_owner(struct site *site, const struct yaml_node *node)
{
	if (node->kind != YAML_TEXT || !rule_is_name(node->text)) {
		site_error(site, node,
			"name: write up to 63 letters, digits, '-', '_' or '.': the objects that "
			"this file creates are marked with it");
		return;
	}
	site->owner = node->text;
}

/* Without `image`, `iso` is IMAGE/FILE. */
static void read_profile(struct site *site, const struct yaml_node *map)
{
	struct site_object *object = site_read_object(site, KIND(PROFILE), map);
	Pxe__Profile *profile = object != NULL ? (Pxe__Profile *)(void *)object->message : NULL;

	if (profile != NULL && profile->image[0] == '\0' && profile->iso[0] != '\0' &&
		!edit_iso_split(profile)) {
		site_error(site, site_key_node(object, "iso"),
			"iso: write IMAGE/FILE, or name the image with the key 'image'");
		object->broken = true;
	}
}

static void read_section(struct site *site, const struct yaml_node *list, Pxe__ObjectKind kind)
{
	if (yaml_tree_is_empty(list) || (list->kind == YAML_MAP && list->count == 0))
		return;
	if (list->kind != YAML_LIST) {
		site_error(site, list, "%s: write a list: each %s begins with '- name: ...'",
			list->key->text, kind_noun(kind));
		return;
	}
	for (const struct yaml_node *item = list->first; item != NULL; item = item->next)
		if (kind == KIND(SUBNET))
			read_subnet(site, item);
		else if (kind == KIND(GROUP))
			read_group(site, item);
		else if (kind == KIND(PROFILE))
			read_profile(site, item);
		else
			(void)site_read_object(site, kind, item);
}

/* Pools stand inside their subnets. */
static const struct kind *next_section(const struct kind *before)
{
	const struct kind *kind = site_next_kind(before);

	return kind != NULL && kind->id == KIND(POOL) ? site_next_kind(kind) : kind;
}

static void unknown_key(struct site *site, const struct yaml_node *key)
{
	const char *names[KIND_MAX + 4] = {"version", "name", "cluster"};
	char text[VALUE_TOLD_BYTES];
	size_t count = 3;

	for (const struct kind *kind = NULL; (kind = next_section(kind)) != NULL;)
		names[count++] = kind->section;
	names[count++] = "include";
	site_error(site, key, "%s", value_unknown_key(key->text, names, count, text));
}

void site_read_root(struct site *site, const struct yaml_node *root, bool is_first)
{
	if (root->kind != YAML_MAP) {
		site_error(site, root,
			"a site file is a map: lines of the form 'hosts:' with lists under them");
		return;
	}
	for (const struct yaml_node *value = root->first; value != NULL; value = value->next) {
		const char *key = value->key->text;
		const struct kind *kind = next_section(NULL);

		while (kind != NULL && strcmp(kind->section, key) != 0)
			kind = next_section(kind);
		if (kind != NULL) {
			read_section(site, value, kind->id);
		} else if (strcmp(key, "cluster") == 0) {
			read_cluster(site, value);
		} else if (strcmp(key, "version") == 0) {
			read_version(site, value);
		} else if (strcmp(key, "name") == 0 && is_first) {
			read_owner(site, value);
		} else if (!is_first && (strcmp(key, "include") == 0 || strcmp(key, "name") == 0)) {
			site_error(site, value->key,
				"%s: allowed only in the first file, not in included ones", key);
		} else if (strcmp(key, "include") != 0) {
			unknown_key(site, value->key);
		}
	}
}
