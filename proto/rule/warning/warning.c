/* The kinds of warning, and their messages. */
#include "proto/rule/warning/warning.h"

#include "proto/msg/msg_json_text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct {
	const char *name, *label;
} kinds[WARNING_KINDS] = {
	[WARNING_LEASE_SHORT] = {"lease_short", "note"},
	[WARNING_SSH_KEY_PRIVATE] = {"ssh_key_private", "note"},
	[WARNING_SSH_KEY_INVALID] = {"ssh_key_invalid", "note"},
	[WARNING_SSH_KEY_MISSING] = {"ssh_key_missing", "warning"},
	[WARNING_PASSWORD_HASH_INVALID] = {"password_hash_invalid", "warning"},
	[WARNING_LETTER_CASE] = {"letter_case", "note"},
	[WARNING_MAC_PATTERN] = {"mac_pattern", "note"},
	[WARNING_GATEWAY_OUTSIDE] = {"gateway_outside", "note"},
	[WARNING_POOL_MISSING] = {"pool_missing", "note"},
	[WARNING_IP6_SERVICE_MISSING] = {"ip6_service_missing", "note"},
	[WARNING_ADDRESS_IS_GATEWAY] = {"address_is_gateway", "warning"},
	[WARNING_ADDRESS_IN_POOL] = {"address_in_pool", "note"},
	[WARNING_ADDRESS_LEASED] = {"address_leased", "note"},
	[WARNING_ADDRESS_DROPPED] = {"address_dropped", "note"},
	[WARNING_ADDRESS_STATIC] = {"address_static", "warning"},
	[WARNING_ADDRESS_SAME_LINK] = {"address_same_link", "note"},
	[WARNING_BOND_CARDS] = {"bond_cards", "warning"},
	[WARNING_SERVICE_OUTSIDE] = {"service_outside", "note"},
	[WARNING_SERVER_ID] = {"server_id", "note"},
	[WARNING_IMAGE_MISSING] = {"image_missing", "note"},
	[WARNING_FILE_MISSING] = {"file_missing", "note"},
	[WARNING_INITRD_INVALID] = {"initrd_invalid", "note"},
	[WARNING_KERNEL_IS_ISO] = {"kernel_is_iso", "note"},
	[WARNING_ISO_LIMITS] = {"iso_limits", "note"},
	[WARNING_VARIABLE_UNSET] = {"variable_unset", "note"},
	[WARNING_CLOUD_INIT] = {"cloud_init", "warning"},
	[WARNING_REPORT_MISSING] = {"report_missing", "warning"},
	[WARNING_MEMORY_NEED] = {"memory_need", "note"},
	[WARNING_SEED_INCOMPLETE] = {"seed_incomplete", "warning"},
	[WARNING_SHIM_UNUSED] = {"shim_unused", "note"},
	[WARNING_ERASING_PROFILE] = {"erasing_profile", "warning"},
	[WARNING_MATCH_EMPTY] = {"match_empty", "warning"},
	[WARNING_UNLOCK] = {"unlock", "warning"},
	[WARNING_DISARMED] = {"disarmed", "warning"},
	[WARNING_SERIAL] = {"serial", "warning"},
	[WARNING_MEMORY_SHORT] = {"memory_short", "warning"},
	[WARNING_LOCK_UNCOVERED] = {"lock_uncovered", "warning"},
	[WARNING_ROLLOUT] = {"rollout", "warning"},
	[WARNING_INSTALLING] = {"installing", "warning"},
};

const char *warning_kind_name(enum warning_kind kind)
{
	return kinds[kind].name;
}

const char *warning_kind_label(enum warning_kind kind)
{
	return kinds[kind].label;
}

void warning_add(const struct warning_check *check, enum warning_kind kind, const char *field,
	size_t index, const char *format, ...)
{
	char text[WARNING_BYTES], message[WARNING_BYTES];
	va_list args;

	if ((check->ignored & WARNING_BIT(kind)) != 0)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);

	size_t bytes = strcspn(text, WARNING_REMEDY);
	const char *remedy = text + bytes + (text[bytes] != '\0');

	snprintf(message, sizeof message, "%.*s%s", (int)bytes, text, remedy);
	while (remedy[0] != '\0' && bytes > 0 && strchr(" .,:;", text[bytes - 1]) != NULL)
		bytes--;
	text[bytes] = '\0';
	check->report(check->ctx, &(struct warning){kind, field, index, message, text, remedy});
}

json_t *warning_json(const struct warning *warning)
{
	return json_pack("{s:s, s:s, s:I, s:o, s:o}", "kind", warning_kind_name(warning->kind),
		"field", warning->field, "index", (json_int_t)warning->index, "text",
		msg_json_text(warning->text), "remedy", msg_json_text(warning->remedy));
}
