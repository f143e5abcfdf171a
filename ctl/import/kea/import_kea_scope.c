/* The parameters that every Kea scope can have: options, lease times and boot fields. */
#include "ctl/import/kea/import_kea.h"
#include "proto/base/array.h"
#include "proto/base/text.h"

#include <string.h>

static void say_number(
	struct kea *kea, const struct yaml_node *value, struct old_scope *scope, enum old_key key)
{
	uint64_t seconds;

	if (text_u64_parse(value->text, UINT32_MAX, &seconds) != 0 || seconds == 0)
		kea_left_out(kea, value, "%s: '%s' is not a time", value->key->text, value->text);
	else
		old_say_number(
			kea->old, scope, import_json_at(value), NULL, key, (uint32_t)seconds);
}

/* An address of zeros says to subnets that there is no server; to classes and hosts it says
 * nothing. */
static void say_server(struct kea *kea, const struct yaml_node *value, struct old_scope *scope)
{
	bool is_none = strcmp(value->text, "0.0.0.0") == 0;

	if (!is_none || (scope->level != OLD_CLASS && scope->level != OLD_HOST))
		old_say_text(kea->old, scope, import_json_at(value), NULL, OLD_BOOT_SERVER,
			is_none ? "" : value->text);
}

void kea_say(struct kea *kea, struct yaml_node *map, struct old_scope *scope)
{
	static const struct {
		const char *name;
		enum old_key key;
	} fields[] = {{"valid-lifetime", OLD_LEASE}, {"min-valid-lifetime", OLD_LEASE_MIN},
		{"max-valid-lifetime", OLD_LEASE_MAX}, {"boot-file-name", OLD_BOOT_FILE},
		{"server-hostname", OLD_BOOT_NAME}, {"next-server", OLD_BOOT_SERVER}};

	kea_options(kea, map, scope);
	if (kea->old->is_ip6 && import_json_text(map, "rapid-commit") != NULL)
		old_say_number(kea->old, scope, import_json_at(yaml_child(map, "rapid-commit")),
			NULL, OLD_RAPID_COMMIT,
			import_json_flag(map, "rapid-commit", false) ? 1 : 0);
	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		const struct yaml_node *value = import_json_take(map, fields[i].name);

		if (value == NULL || value->text == NULL || value->text[0] == '\0')
			continue;
		if (fields[i].key == OLD_BOOT_FILE || fields[i].key == OLD_BOOT_NAME)
			old_say_text(kea->old, scope, import_json_at(value), NULL, fields[i].key,
				value->text);
		else if (fields[i].key == OLD_BOOT_SERVER)
			say_server(kea, value, scope);
		else
			say_number(kea, value, scope, fields[i].key);
	}
}
