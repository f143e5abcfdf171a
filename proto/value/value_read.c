/* Reading any value into its field. Maps and nested messages are read here, other values in value_read_plain.c. */
#include "proto/value/value.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/base/word.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/nbp.h"
#include "proto/template/template_names.h"
#include "proto/value/edit_message.h"
#include "proto/wire/dhcp/dhcp4_value.h"
#include "proto/wire/dhcp/dhcp6_names.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define OPTION_TEXT_BYTES 4096
#define OPTION_NAMES_MAX  1024
#define KEYS_MAX          64

_Static_assert((int)DHCP4_VALUE_VENDOR == (int)PXE__OPTION_SPACE__OPTION_VENDOR &&
		       (int)DHCP4_VALUE_VIVSO == (int)PXE__OPTION_SPACE__OPTION_VIVSO &&
		       (int)DHCP4_VALUE_DHCP6 == (int)PXE__OPTION_SPACE__OPTION_DHCP6 &&
		       (int)DHCP4_VALUE_VENDOR6 == (int)PXE__OPTION_SPACE__OPTION_VENDOR6,
	"the spaces of values are those of the records");

/* ---- DHCP options */

/* What a subnet has a field of its own for; people write it as an option, too. */
static bool put_own_field(struct value_in *in, const struct yaml_node *value, unsigned code)
{
	const struct field *own = field_by_dhcp(field_of_type(in->message->descriptor), code);
	const struct yaml_node *iterator = NULL, *only;
	struct yaml_node single;

	if (own == NULL)
		return false;
	if (in->edits) {
		value_bad(in, value, "this has its own option: --%s", own->option);
		return true;
	}
	if (yaml_tree_get(value->parent->parent, own->key) != NULL) {
		value_bad(in, value->key, "%s is set twice: the subnet also has %s",
			value->key->text, own->key);
		return true;
	}
	only = value_next_item(in, value, &iterator);
	if (value->count == 1 && only != NULL && !field_is_list(own)) {
		single = *only;
		single.key = value->key;
		value = &single;
	}
	value_read(in, own, value);
	return true;
}

/* A list stands with commas, as dhcp4_value_parse_pair() takes it. */
static bool option_text(
	struct value_in *in, const struct yaml_node *value, char ret_text[OPTION_TEXT_BYTES])
{
	const struct yaml_node *iterator = NULL, *item;
	struct strbuf joined = strbuf_over(ret_text, OPTION_TEXT_BYTES);

	while ((item = value_next_item(in, value, &iterator)) != NULL) {
		const char *text = value_text(in, item);
		if (text == NULL)
			return false;
		strbuf_item(&joined, ", ", "%s", text);
		if (joined.overflowed) {
			value_bad(in, item, "the option's value is too long");
			return false;
		}
	}
	return value->kind != YAML_MAP;
}

/* The names of all options, with their synonyms. */
static size_t option_names(const char *ret_names[OPTION_NAMES_MAX])
{
	const struct dhcp4_option_info *info;
	const char *synonym;
	size_t count = 0;

	for (size_t i = 0; (info = dhcp4_option_at(i)) != NULL && count < OPTION_NAMES_MAX; i++) {
		ret_names[count++] = info->name;
		for (size_t j = 0; count < OPTION_NAMES_MAX &&
				   (synonym = dhcp4_option_synonym_at(info->code, j)) != NULL;
			j++)
			ret_names[count++] = synonym;
	}
	for (size_t i = 0; (info = dhcp6_option_at(i)) != NULL && count < OPTION_NAMES_MAX; i++)
		ret_names[count++] = info->name;
	return count;
}

static void unknown_option(struct value_in *in, const struct yaml_node *key, const char *error)
{
	const char *names[OPTION_NAMES_MAX];
	const char *bare = key->text + (key->text[0] == '!');
	const char *nearest = suggest_nearest(bare, names, option_names(names));

	if (nearest != NULL)
		value_bad(in, key, "there is no option '%.60s'; did you mean '%s'?", bare, nearest);
	else
		value_bad(in, key, "%s; see: pxectl option list", error);
}

static size_t find_option(
	Pxe__Option *const *options, size_t count, const struct dhcp4_value_option *value)
{
	for (size_t i = 0; i < count; i++)
		if (options[i]->code == value->code &&
			(int)options[i]->space == (int)value->space &&
			options[i]->enterprise == value->enterprise)
			return i;
	return count;
}

/* One that is there already keeps its place. */
static void put_option(
	const struct dhcp4_value_option *value, Pxe__Option ***options, size_t *count)
{
	size_t at = find_option(*options, *count, value);
	Pxe__Option *option;

	if (value->none) {
		if (at < *count) {
			pxe__option__free_unpacked((*options)[at], NULL);
			ARRAY_REMOVE(*options, *count, at);
		}
		return;
	}
	if (at == *count)
		ARRAY_PUSH(*options, *count, edit_new(&pxe__option__descriptor));
	option = (*options)[at];
	option->code = value->code;
	option->space = (Pxe__OptionSpace)value->space;
	option->enterprise = value->enterprise;
	option->always = value->always;
	edit_set_bytes(&option->data, value->data, value->size);
}

static void read_option(
	struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	size_t *count;
	Pxe__Option ***list = field_at(in->message, field->json, &count);
	char text[OPTION_TEXT_BYTES], error[DHCP4_VALUE_ERROR_BYTES];
	struct dhcp4_value_option parsed;

	if (dhcp4_value_parse_name(value->key->text, &parsed, error, sizeof error) != 0) {
		unknown_option(in, value->key, error);
		return;
	}
	if (parsed.space == DHCP4_VALUE_DHCP && put_own_field(in, value, parsed.code))
		return;
	if (!option_text(in, value, text))
		return;
	if (dhcp4_value_parse_pair(value->key->text, text, &parsed, error, sizeof error) != 0) {
		value_bad(in, value, "%s", error);
	} else if (!in->edits && parsed.none) {
		value_bad(in, value, "to stop sending an option, remove it from the file");
	} else if (!in->edits && find_option(*list, *count, &parsed) < *count) {
		value_bad(in, value->key, "%s: the same option is also set here under another name",
			value->key->text);
	} else {
		put_option(&parsed, list, count);
	}
}

/* ---- maps of texts: a list of messages that have a name and a text, and nothing else */

static char **text_at(const ProtobufCMessage *pair, unsigned index)
{
	return field_at(pair, pair->descriptor->fields[index].name, NULL);
}

static void drop_pair(ProtobufCMessage **list, size_t *count, const char *name)
{
	size_t kept = 0;

	for (size_t i = 0; i < *count; i++)
		if (strcmp(*text_at(list[i], 0), name) == 0)
			protobuf_c_message_free_unpacked(list[i], NULL);
		else
			list[kept++] = list[i];
	*count = kept;
}

/* A command's names are judged at once; those of a site file by the rules, with their places. */
static bool is_pair_name(
	struct value_in *in, const struct field *field, const struct yaml_node *key)
{
	char full[RULE_NAME_MAX + 8];

	if (field->type == FIELD_LOADERS && field->of == OF(PROFILE) &&
		nbp_is_client_kind(key->text))
		return true;
	if (field->type == FIELD_ARCHS || field->type == FIELD_LOADERS)
		return value_check_arch(in, key, key->text);
	if (!in->edits)
		return true;
	snprintf(full, sizeof full, "vars.%s", key->text);
	if (field->type == FIELD_VARS && template_name_variable(full) == NULL)
		value_bad(in, key, "name a variable with letters, digits and '_'");
	else if (field->type == FIELD_TEMPLATES && strchr(key->text, '/') != NULL)
		value_bad(in, key, "write NAME=FILE, such as preseed.cfg=my-preseed.cfg");
	else
		return true;
	return false;
}

/* "$(cat a.pub b.pub)" has one from each file that a Windows editor saved. */
static void drop_byte_order_marks(char *text)
{
	for (char *at = text; (at = strstr(at, "\xef\xbb\xbf")) != NULL;)
		memmove(at, at + 3, strlen(at + 3) + 1);
}

static void read_pair(struct value_in *in, const struct field *field, const struct yaml_node *item)
{
	size_t *count;
	ProtobufCMessage ***list = field_at(in->message, field->json, &count), *pair;
	bool is_script = field->type == FIELD_TEMPLATES;
	const char *text = is_script && item->kind == YAML_MAP ? "{}" : value_text(in, item);
	const char *name = item->key->text;
	bool goes;
	char what[100];

	if (text == NULL || !is_pair_name(in, field, item->key))
		return;
	/* A variable may have any text. */
	goes = in->edits && (field->type == FIELD_VARS ? text[0] == '\0' : edit_is_none(text));
	snprintf(what, sizeof what, "template %.80s", name);
	if (!goes && is_script && (text = in->script(in, item, what)) == NULL)
		return;
	if (!goes && in->edits && field->type == FIELD_ARCHS && !rule_is_name(text)) {
		value_bad(in, item, "'%.60s' cannot be the name of a profile", text);
		return;
	}
	if (in->edits)
		drop_pair(*list, count, name);
	if (goes)
		return;
	pair = edit_new(field_inner_type(in->message, field));
	edit_set_text(text_at(pair, 0), name);
	edit_set_text(text_at(pair, 1), text);
	if (field->type == FIELD_VARS && in->edits)
		drop_byte_order_marks(*text_at(pair, 1));
	ARRAY_PUSH(*list, *count, pair);
}

static void read_boot(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	const struct field *archs =
		field_by_json(field_of_type(in->message->descriptor), "profiles");
	char **profile = field_at(in->message, field->json, NULL);

	if (!in->edits)
		value_clear(in->message, archs);
	if (value->kind == YAML_TEXT && in->edits && !rule_is_name(value->text)) {
		value_wrong(in, value, "this cannot be the name of a profile");
		return;
	}
	edit_set_text(profile, value->kind == YAML_TEXT ? value->text : "");
	if (value->kind == YAML_TEXT ||
		!value_is_map(in, value, "{bios: vendor-menu, default: debian12}"))
		return;
	for (const struct yaml_node *item = value->first; item != NULL; item = item->next) {
		if (strcmp(item->key->text, "default") != 0) {
			read_pair(in, archs, item);
		} else {
			const char *text = value_text(in, item);
			edit_set_text(profile, text == NULL ? "" : text);
		}
	}
}

/* ---- messages with fields of their own */

static void unknown_key(struct value_in *in, unsigned of, const struct yaml_node *key)
{
	char text[VALUE_TOLD_BYTES];
	const char *names[KEYS_MAX];
	const struct field *field = NULL, *other;
	const char *meant;
	size_t count = 0;

	/* `--profile` is `boot` in a file. */
	other = in->edits ? field_by_key(of, key->text) : field_by_option(of, key->text);
	meant = other == NULL ? NULL : in->edits ? other->option : other->key;
	if (meant != NULL) {
		value_bad(in, key, "unknown key '%s'; did you mean '%s'?", key->text, meant);
		return;
	}
	while ((field = field_next(of, field)) != NULL) {
		const char *name = in->edits ? field->option : field->key;
		assert(count < KEYS_MAX);
		if (name != NULL)
			names[count++] = name;
	}
	value_bad(in, key, "%s", value_unknown_key(key->text, names, count, text));
}

void value_read_keys(struct value_in *in, const struct yaml_node *map)
{
	unsigned of = field_of_type(in->message->descriptor);

	for (const struct yaml_node *value = map->first; value != NULL; value = value->next) {
		const struct field *field = in->edits ? field_by_option(of, value->key->text)
						      : field_by_key(of, value->key->text);
		if (field != NULL)
			value_read(in, field, value);
		else
			unknown_key(in, of, value->key);
	}
}

/* Into a message inside of the one that is read. */
static void read_inner(struct value_in *in, ProtobufCMessage *inner, const struct yaml_node *map)
{
	ProtobufCMessage *outer = in->message;

	in->message = inner;
	value_read_keys(in, map);
	in->message = outer;
}

static void read_record(
	struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	ProtobufCMessage **inner = field_at(in->message, field->json, NULL);

	if (!in->edits)
		value_clear(in->message, field);
	if (value->count == 0)
		return;
	if (*inner == NULL)
		*inner = value_new(in->message, field);
	read_inner(in, *inner, value);
	/* Nothing left to match by is no match at all, not one of everybody. */
	if (in->edits && protobuf_c_message_get_packed_size(*inner) == 0)
		value_clear(in->message, field);
}

static void read_items(
	struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	size_t *count;
	ProtobufCMessage ***list = field_at(in->message, field->json, &count);

	value_clear(in->message, field);
	if (value->kind != YAML_LIST || value->count == 0) {
		value_bad(in, value,
			"items: write a list, such as [{text: Local disk, profile: local}]");
		return;
	}
	for (const struct yaml_node *node = value->first; node != NULL; node = node->next) {
		ProtobufCMessage *item = value_new(in->message, field);
		ARRAY_PUSH(*list, *count, item);
		if (value_is_map(in, node, "{text: Local disk, profile: local}"))
			read_inner(in, item, node);
	}
}

/* ---- any map */

static const char *example_of(const struct field *field)
{
	switch ((int)field->type) {
	case FIELD_OPTIONS: return "{ntp-servers: [10.20.0.2], interface-mtu: 9000}";
	case FIELD_VARS: return "{disk: /dev/sda}";
	case FIELD_LOADERS: return "{bios: pxelinux.0, uefi-x64: grubx64.efi}";
	case FIELD_TEMPLATES: return "{preseed.cfg: templates/preseed.cfg}";
	default: break;
	}
	return strcmp(field->json, "match") == 0    ? "{mac: [\"d4:be:d9:*\"]}"
	       : strcmp(field->json, "quirks") == 0 ? "{broadcast: true}"
						    : "{items: [{text: Local disk, profile: "
						      "local}]}";
}

static void read_map(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	bool is_none = value->kind == YAML_TEXT && strcmp(value->text, "none") == 0;

	if (!in->edits || is_none)
		value_clear(in->message, field);
	/* match: none - hosts that name it, nobody else */
	if ((is_none && field->type == FIELD_RECORD) || !value_is_map(in, value, example_of(field)))
		return;
	if (field->type == FIELD_RECORD) {
		read_record(in, field, value);
		return;
	}
	for (const struct yaml_node *item = value->first; item != NULL; item = item->next)
		if (field->type == FIELD_OPTIONS)
			read_option(in, field, item);
		else
			read_pair(in, field, item);
}

/* ---- any value */

/* Nothing where only a word can be meant: a variable of a script that is not set. */
static bool is_slip(const struct value_in *in, const struct field *field, const char *text)
{
	bool is_word = field->type >= FIELD_PERCENT && field->type <= FIELD_TOGGLE;
	bool is_usual =
		field->type == FIELD_BOOT && in->message->descriptor == &pxe__settings__descriptor;

	return text[0] == '\0' && field->of != OF_MATCH && (is_word || is_usual);
}

/* "none" and "default" take it back; what has words of its own has one for that, what is a text may
 * be "default", and a line of a menu may boot "none". */
static bool takes_back(
	const struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	bool is_text = field->type <= FIELD_SCRIPT || field->type == FIELD_BOOT;

	if (!in->edits || value->kind != YAML_TEXT || field->needed || field->of == OF_ITEM ||
		field->type == FIELD_BOOL || field->type == FIELD_WORD || field_is_list(field) ||
		field_is_map(field) || is_slip(in, field, value->text))
		return false;
	return edit_is_none(value->text) ||
	       (!is_text && (word_is(value->text, "none") || word_is(value->text, "default")));
}

void value_read(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	if (field->has_none && value->kind == YAML_TEXT && word_is(value->text, "none"))
		*(uint32_t *)field_at(in->message, field->json, NULL) = FIELD_NO_LIMIT;
	else if (takes_back(in, field, value))
		value_clear(in->message, field);
	else if (field->type == FIELD_BOOT)
		read_boot(in, field, value);
	else if (field->type == FIELD_ITEMS)
		read_items(in, field, value);
	else if (field->type == FIELD_ELSEWHERE)
		in->elsewhere(in, field, value);
	else if (field_is_map(field))
		read_map(in, field, value);
	else
		value_read_plain(in, field, value);
}
