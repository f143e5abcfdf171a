/* The values of a site file into its objects: what is wrong is told with its place, and scripts may
 * be files. */
#include "ctl/cli/var_file.h"
#include "ctl/site/read/site.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/root_args.h"
#include "proto/rule/profile/system_name.h"
#include "proto/value/edit_message.h"
#include "proto/value/value.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* The object that is read, and its site. */
struct reading {
	struct site *site;
	struct site_object *object;
};

/* ---- variables of a site file that are written as {file: PATH}. */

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

void site_read_values(struct site *site, struct site_object *object, const struct yaml_node *map)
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

static void tell_nothing(
	struct value_in *in, const struct yaml_node *node, bool is_value, const char *text)
{
	(void)in;
	(void)node;
	(void)is_value;
	(void)text;
}

void site_put_settings(const struct site *site, Pxe__Settings *settings)
{
	const struct site_object *given = site_find(site, KIND(SETTINGS), "");
	struct value_in in = {.message = &settings->base, .tree = site->tree, .tell = tell_nothing};

	if (given != NULL)
		value_read_keys(&in, given->node); /* what is wrong was told before */
}
