/* Kea's option-data and option-def. */
#include "ctl/import/kea/import_kea.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

#include <ctype.h>
#include <limits.h>
#include <string.h>

#define VALUES_MAX 256u
#define NO_OPTION  UINT_MAX

struct kea_definition {
	const char *name, *space, *encapsulate;
	unsigned code;
	const char *types; /* "uint8" or "uint8, ipv4-address" */
	bool is_array;     /* The last type repeats. */
};

/* ---- definitions */

static const char *top_space(const struct kea *kea)
{
	return kea->old->is_ip6 ? "dhcp6" : "dhcp4";
}

static unsigned code_max(const struct kea *kea)
{
	return kea->old->is_ip6 ? UINT16_MAX : 254;
}

static unsigned standard_code(const struct kea *kea, const char *name)
{
	enum import_type unused;

	return (kea->old->is_ip6 ? import_option6_code : import_option_code)(name, &unused);
}

static const char *space_name(const struct kea *kea, struct yaml_node *map)
{
	const char *space = import_json_text(map, "space");

	return space == NULL || space[0] == '\0' ? top_space(kea) : space;
}

static const char *key_of(
	const struct kea *kea, const char *class, const char *space, const char *name)
{
	return import_text(kea->im, "%s/%s/%s", class, space, name);
}

/* By the name or number of the option, or by the space that it holds ("in"): of the class first. */
static const struct kea_definition *definition_of(
	const struct kea *kea, const char *space, const char *name)
{
	const struct kea_definition *found =
		import_recall(kea->im, "kea option", key_of(kea, kea->class_name, space, name));

	return found != NULL || kea->class_name[0] == '\0'
		       ? found
		       : import_recall(kea->im, "kea option", key_of(kea, "", space, name));
}

static void remember(struct kea *kea, const struct kea_definition *made)
{
	const char *const names[] = {made->name, import_text(kea->im, "%u", made->code)};
	void *definition = (void *)(uintptr_t)made;

	for (size_t i = 0; i < 2; i++)
		import_remember(kea->im, "kea option",
			key_of(kea, kea->class_name, made->space, names[i]), definition);
	if (made->encapsulate != NULL)
		import_remember(kea->im, "kea option",
			key_of(kea, kea->class_name, "in", made->encapsulate), definition);
}

static void define(struct kea *kea, struct yaml_node *map)
{
	struct kea_definition *made = import_alloc(kea->im, sizeof *made);
	const char *code = import_json_text(map, "code"), *type = import_json_text(map, "type");
	const char *records = import_json_text(map, "record-types");
	uint64_t number = 0;

	map->mark = true;
	made->is_array = import_json_flag(map, "array", false);
	made->name = import_json_text(map, "name");
	made->encapsulate = import_json_text(map, "encapsulate");
	made->space = space_name(kea, map);
	if (code == NULL && made->name != NULL)
		number = kea_option_code(kea, made->name);
	if (made->name == NULL || type == NULL ||
		(code != NULL && text_u64_parse(code, code_max(kea), &number) != 0) ||
		(number == 0 && (code == NULL || strcmp(made->space, top_space(kea)) == 0))) {
		kea_left_out(kea, map,
			"option-def: expected a name, a type and a code from 1 to %u",
			code_max(kea));
		return;
	}
	made->code = (unsigned)number;
	made->types = strcmp(type, "record") == 0 && records != NULL ? records : type;
	remember(kea, made);
	import_remark(kea->im, IMPORT_NOTE, import_json_at(map), NULL,
		"option %s is defined as number %u; the definition is applied where the option is "
		"used",
		made->name, made->code);
}

void kea_standard_definitions(struct kea *kea)
{
	static const struct kea_definition standard[] = {
		{"slp-directory-agent", "dhcp4", NULL, 78, "boolean, ipv4-address", true},
		{"slp-service-scope", "dhcp4", NULL, 79, "boolean, string", true},
		{"client-ndi", "dhcp4", NULL, 94, "uint8", true},
		{"uuid-guid", "dhcp4", NULL, 97, "uint8, binary", true},
		{"vivco-suboptions", "dhcp4", NULL, 124, "uint32, binary", true},
		{"rdnss-selection", "dhcp4", NULL, 146, "uint8, ipv4-address, ipv4-address, fqdn",
			true},
		{"tftp-servers", "vendor-4491", NULL, 2, "ipv4-address", true}};

	for (size_t i = 0; i < ARRAY_COUNT(standard); i++)
		remember(kea, &standard[i]);
}

unsigned kea_option_code(const struct kea *kea, const char *name)
{
	const struct kea_definition *defined = definition_of(kea, top_space(kea), name);

	return defined != NULL ? defined->code : standard_code(kea, name);
}

/* ---- values */

/* Words of a value: at commas, "\," is a comma. */
static size_t split_data(struct kea *kea, const char *data, const char *words[VALUES_MAX])
{
	char *to = import_copy(kea->im, data, strlen(data) + 1);
	size_t count = 0;

	for (; *data != '\0' && count < VALUES_MAX; data += *data == ',' ? 1 : 0) {
		char *word = to;

		data += strspn(data, " \t");
		for (; *data != '\0' && *data != ','; *to++ = *data++)
			data += data[0] == '\\' && data[1] == ',' ? 1 : 0;
		while (to > word && isspace((unsigned char)to[-1]))
			to--;
		*to++ = '\0';
		words[count++] = word;
	}
	return count;
}

int kea_encode_binary(
	struct kea *kea, const char *data, struct import_bytes *bytes, const char **ret_why)
{
	size_t size = strlen(data);

	if (size >= 2 && data[0] == '\'' && data[size - 1] == '\'') {
		data = import_copy(kea->im, data + 1, size - 2);
		return import_encode(kea->im, IMPORT_STRING, &data, 1, bytes, ret_why);
	}
	if (size % 2 != 0 && strspn(data, "0123456789abcdefABCDEF") == size)
		data = import_text(kea->im, "0%s", data);
	return import_encode(kea->im, IMPORT_HEX, &data, 1, bytes, ret_why);
}

/* Each value by its type of the record; the last type repeats in an array. Of several texts Kea
 * takes the first. */
static int encode_words(struct kea *kea, const char *const *types, size_t type_count,
	const char *const *words, size_t count, struct import_bytes *bytes, const char **ret_why)
{
	for (size_t i = 0; i < count; i++) {
		const char *name = types[i < type_count ? i : type_count - 1];
		enum import_type type;
		int result;

		if (!import_type_by_name(name, &type)) {
			*ret_why =
				import_text(kea->im, "values of type %s are not supported", name);
			return -1;
		}
		if (type == IMPORT_STRING && i >= type_count)
			return 0;
		result = type == IMPORT_HEX
				 ? kea_encode_binary(kea, words[i], bytes, ret_why)
				 : import_encode(kea->im, type, &words[i], 1, bytes, ret_why);
		if (result != 0)
			return result;
	}
	return 0;
}

static int encode(struct kea *kea, const struct kea_definition *defined, unsigned code,
	struct yaml_node *map, struct import_bytes *bytes, const char **ret_why)
{
	const char *data = import_json_text(map, "data"), *words[VALUES_MAX], *types[VALUES_MAX];
	/* A sub-option without a definition is bytes, whatever DHCP option has its code. */
	enum import_type type =
		defined == NULL && strcmp(space_name(kea, map), top_space(kea)) == 0
			? (kea->old->is_ip6 ? import_option6_type : import_option_type)(code)
			: IMPORT_HEX;
	bool is_binary = !import_json_flag(map, "csv-format", true) ||
			 (defined == NULL && (type == IMPORT_HEX || type == IMPORT_GUESS));
	size_t count, type_count;

	if (data == NULL || data[0] == '\0')
		return 0;
	if (is_binary)
		return kea_encode_binary(kea, data, bytes, ret_why);
	count = split_data(kea, data, words);
	if (count == VALUES_MAX) {
		*ret_why = "the option has too many values";
		return -1;
	}
	if (defined == NULL)
		return import_encode(
			kea->im, type, words, type == IMPORT_STRING ? 1 : count, bytes, ret_why);
	type_count = split_data(kea, defined->types, types);
	if (count < type_count) {
		*ret_why = "the option has fewer values than its record-types";
		return -1;
	}
	if (!defined->is_array) /* Kea ignores further values. */
		count = type_count;
	return type_count == 0 ? 0
			       : encode_words(kea, types, type_count, words, count, bytes, ret_why);
}

/* ---- options */

static unsigned code_of(struct kea *kea, struct yaml_node *map, const char *space,
	const struct kea_definition **ret_defined)
{
	const char *name = import_json_text(map, "name"), *code = import_json_text(map, "code");
	const bool is_top = strcmp(space, top_space(kea)) == 0;
	uint64_t number = 0;
	const bool has_code = code != NULL && text_u64_parse(code, code_max(kea), &number) == 0 &&
			      (number != 0 || !is_top);

	*ret_defined =
		has_code ? definition_of(kea, space, import_text(kea->im, "%u", (unsigned)number))
		: name != NULL ? definition_of(kea, space, name)
			       : NULL;
	if (*ret_defined != NULL)
		return (*ret_defined)->code;
	if (!has_code)
		number = name != NULL && is_top ? standard_code(kea, name) : 0;
	return has_code || number != 0 ? (unsigned)number : NO_OPTION;
}

/* Where options of a space stand; false: in an option of their own. */
static bool space_of(const struct kea *kea, const char *space, struct import_option *option)
{
	const struct kea_definition *holder = definition_of(kea, "in", space);
	uint64_t enterprise;

	if (strcmp(space, top_space(kea)) == 0) {
		option->space = kea->old->is_ip6 ? IMPORT_DHCP6 : IMPORT_DHCP;
	} else if (!kea->old->is_ip6 && (strcmp(space, "vendor-encapsulated-options-space") == 0 ||
						(holder != NULL && holder->code == 43))) {
		option->space = IMPORT_VENDOR;
	} else if (strncmp(space, "vendor-", 7) == 0 &&
		   text_u64_parse(space + 7, UINT32_MAX, &enterprise) == 0) {
		option->space = kea->old->is_ip6 ? IMPORT_VENDOR6 : IMPORT_VIVSO;
		option->enterprise = (uint32_t)enterprise;
	} else {
		return false;
	}
	return true;
}

/* Options of the space that this one holds, from the same list: Kea takes no others. */
static int encode_inner(struct kea *kea, const struct kea_definition *holder, struct yaml_node *map,
	struct import_bytes *bytes, const char **ret_why)
{
	if (holder == NULL || holder->encapsulate == NULL || holder->encapsulate[0] == '\0')
		return 0;
	if (kea->old->is_ip6) {
		*ret_why = "DHCPv6 options that encapsulate a space are not supported";
		return -1;
	}
	for (struct yaml_node *at = map->parent->first; at != NULL; at = at->next) {
		struct import_bytes inner = {.size = 0};
		const struct kea_definition *defined;
		const char *space = at->kind == YAML_MAP ? space_name(kea, at) : "";

		if (at == map || strcmp(space, holder->encapsulate) != 0)
			continue;
		unsigned code = code_of(kea, at, space, &defined);
		at->mark = true;
		if (code == NO_OPTION) {
			*ret_why = "one of its sub-options is unknown";
			return -1;
		}
		if (encode(kea, defined, code, at, &inner, ret_why) != 0)
			return -1;
		if (!import_put_part(bytes, code, &inner)) {
			*ret_why = "its sub-options are too long";
			return -1;
		}
	}
	return 0;
}

/* Kea sends a configured option 12 only if neither the reservation nor the client has a name.
 * False: it never sent this one. */
static bool check_name_option(struct kea *kea, const struct yaml_node *map, struct old_scope *scope)
{
	if (scope->hostname != NULL) {
		import_remark(kea->im, IMPORT_NOTE, import_json_at(map), NULL,
			"option host-name: Kea sent the reservation's hostname instead");
		return false;
	}
	old_look(kea->old, scope, import_json_at(map),
		"option host-name: a client that sent its own name got that back from Kea; here it "
		"gets this one. Remove it if such clients must keep their names");
	return true;
}

static void say_option(struct kea *kea, struct yaml_node *map, struct old_scope *scope)
{
	const char *space = space_name(kea, map), *name = import_json_text(map, "name"), *why = "";
	struct import_bytes store = {.size = 0}, *bytes = &store;
	const struct old_cond *when = kea_guard(kea, map);
	const struct kea_definition *defined;
	struct import_option option = {.always = import_json_flag(map, "always-send", false)};

	if (!space_of(kea, space, &option))
		return;
	map->mark = true;
	option.code = code_of(kea, map, space, &defined);
	if (option.code == NO_OPTION || (option.code == 0 && option.space != IMPORT_VENDOR))
		why = import_text(kea->im, "unknown option '%s'", name != NULL ? name : "");
	else if (import_json_flag(map, "never-send", false))
		why = import_text(kea->im, "option %u: never-send is not supported", option.code);
	else if (encode(kea, defined, option.code, map, bytes, &why) == 0 &&
		 ((option.code == 43 && !kea->old->is_ip6) ||
			 encode_inner(kea, defined, map, bytes, &why) == 0))
		why = NULL;
	if (why != NULL) {
		kea_left_out(kea, map, "%s", why);
		import_json_done(map);
	} else if (option.space == IMPORT_DHCP && bytes->size <= (option.code == 125 ? 4 : 0) &&
		   (option.code == 43 || option.code == 125)) {
		import_ignore(kea->im, IMPORT_CONTAINERS);
	} else if (option.space == IMPORT_DHCP && option.code == 12 &&
		   !check_name_option(kea, map, scope)) {
		import_json_done(map);
	} else if (!old_say_own(kea->old, scope, import_json_at(map), when, &option, bytes)) {
		old_say_option(kea->old, scope, import_json_at(map), when, &option, bytes);
		if (option.space == IMPORT_VENDOR6 && !option.always)
			old_look(kea->old, scope, import_json_at(map),
				"Kea sent this vendor option only to clients that requested its number; "
				"here all clients that request option 17 get it");
	}
}

void kea_options(struct kea *kea, struct yaml_node *map, struct old_scope *scope)
{
	struct yaml_node *first = import_json_first(map, "option-data");

	for (struct yaml_node *at = import_json_first(map, "option-def"); at != NULL; at = at->next)
		define(kea, at);
	for (struct yaml_node *at = first; at != NULL; at = at->next)
		if (at->kind == YAML_MAP)
			say_option(kea, at, scope);
	for (struct yaml_node *at = first; at != NULL; at = at->next) {
		if (at->mark || at->kind != YAML_MAP)
			continue;
		kea_left_out(kea, at, "no option in this list encapsulates the option space '%s'",
			space_name(kea, at));
		import_json_done(at);
	}
}
