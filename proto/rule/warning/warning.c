/* The kinds of warning, and their messages. */
#include "proto/rule/warning/warning.h"

#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/codec/msg_json.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static const struct {
	const char *name;
	enum { NOTE, WARNING } label;
} kinds[WARNING_KINDS] = {
	[WARNING_LEASE_SHORT] = {"lease_short", NOTE},
	[WARNING_SSH_KEY_PRIVATE] = {"ssh_key_private", NOTE},
	[WARNING_SSH_KEY_INVALID] = {"ssh_key_invalid", NOTE},
	[WARNING_SSH_KEY_MISSING] = {"ssh_key_missing", WARNING},
	[WARNING_PASSWORD_HASH_INVALID] = {"password_hash_invalid", WARNING},
	[WARNING_LETTER_CASE] = {"letter_case", NOTE},
	[WARNING_MAC_PATTERN] = {"mac_pattern", NOTE},
	[WARNING_MATCH_UNSTORED] = {"match_unstored", WARNING},
	[WARNING_GATEWAY_OUTSIDE] = {"gateway_outside", NOTE},
	[WARNING_POOL_MISSING] = {"pool_missing", NOTE},
	[WARNING_IP6_SERVICE_MISSING] = {"ip6_service_missing", NOTE},
	[WARNING_ADDRESS_IS_GATEWAY] = {"address_is_gateway", WARNING},
	[WARNING_ADDRESS_IN_POOL] = {"address_in_pool", NOTE},
	[WARNING_ADDRESS_LEASED] = {"address_leased", NOTE},
	[WARNING_ADDRESS_DROPPED] = {"address_dropped", NOTE},
	[WARNING_ADDRESS_STATIC] = {"address_static", WARNING},
	[WARNING_ADDRESS_SAME_LINK] = {"address_same_link", NOTE},
	[WARNING_BOND_CARDS] = {"bond_cards", WARNING},
	[WARNING_SERVICE_OUTSIDE] = {"service_outside", NOTE},
	[WARNING_SERVER_ID] = {"server_id", NOTE},
	[WARNING_IMAGE_MISSING] = {"image_missing", NOTE},
	[WARNING_FILE_MISSING] = {"file_missing", NOTE},
	[WARNING_INITRD_INVALID] = {"initrd_invalid", NOTE},
	[WARNING_KERNEL_IS_ISO] = {"kernel_is_iso", NOTE},
	[WARNING_ISO_LIMITS] = {"iso_limits", NOTE},
	[WARNING_VARIABLE_UNSET] = {"variable_unset", NOTE},
	[WARNING_CLOUD_INIT] = {"cloud_init", WARNING},
	[WARNING_REPORT_MISSING] = {"report_missing", WARNING},
	[WARNING_MEMORY_NEED] = {"memory_need", NOTE},
	[WARNING_SEED_INCOMPLETE] = {"seed_incomplete", WARNING},
	[WARNING_SHIM_UNUSED] = {"shim_unused", NOTE},
	[WARNING_ARGS_COPIED] = {"args_copied", WARNING},
	[WARNING_FIRST_BOOT_INVALID] = {"first_boot_invalid", WARNING},
	[WARNING_OPTION_EFFECT] = {"option_effect", WARNING},
	[WARNING_ERASING_PROFILE] = {"erasing_profile", WARNING},
	[WARNING_MATCH_EMPTY] = {"match_empty", WARNING},
	[WARNING_DISARMED] = {"disarmed", WARNING},
	[WARNING_SERIAL] = {"serial", WARNING},
	[WARNING_MEMORY_SHORT] = {"memory_short", WARNING},
	[WARNING_LOCK_UNCOVERED] = {"lock_uncovered", WARNING},
	[WARNING_ROLLOUT] = {"rollout", WARNING},
	[WARNING_INSTALLING] = {"installing", WARNING},
	[WARNING_LOADER_MISSING] = {"loader_missing", WARNING},
	[WARNING_UUID_SHARED] = {"uuid_shared", WARNING},
	[WARNING_BARRED] = {"barred", WARNING},
	[WARNING_LIST_REPLACED] = {"list_replaced", NOTE},
	[WARNING_DNS_MISSING] = {"dns_missing", WARNING},
	[WARNING_VARIABLE_UNUSED] = {"variable_unused", WARNING},
	[WARNING_VARIABLE_UNDECLARED] = {"variable_undeclared", WARNING},
	[WARNING_CLUSTER] = {"cluster", WARNING},
	[WARNING_CARD_TAKEN] = {"card_taken", WARNING},
	[WARNING_ADDRESS_UNUSABLE] = {"address_unusable", WARNING},
	[WARNING_SUBNET_ASSUMED] = {"subnet_assumed", WARNING},
	[WARNING_CANNOT_BOOT] = {"cannot_boot", WARNING},
	[WARNING_GROUP_TIE] = {"group_tie", WARNING},
	[WARNING_ROOT_IN_USE] = {"root_in_use", WARNING},
};

const char *warning_kind_name(enum warning_kind kind)
{
	return kinds[kind].name;
}

void warning_add(const struct warning_check *check, enum warning_kind kind, const char *field,
	size_t index, struct diag_advice advice, const char *format, ...)
{
	char text[WARNING_BYTES];
	va_list args;

	if ((check->ignored & WARNING_BIT(kind)) != 0)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);

	char *message = mem_printf("%s%s", text, diag_tail(advice));

	check->report(check->ctx, &(struct warning){kind, field, index, message, text,
					  diag_remedy(advice.tail), advice, check->tolerates});
	free(message);
}

Pxe__Diagnostic *warning_message_new(const struct warning *warning)
{
	Pxe__Diagnostic *message =
		diagnostic_new(diag_field(warning->field, warning->advice), "%s", warning->text);

	message->index = (uint32_t)warning->index;
	message->kind = mem_strdup(warning_kind_name(warning->kind));
	message->is_tolerated = warning->is_tolerated;
	message->is_note = kinds[warning->kind].label == NOTE && !diagnostic_is_harm(message);
	return message;
}

json_t *warning_json(const struct warning *warning)
{
	return json_pack("{s:s, s:s, s:s, s:I, s:o, s:o, s:o*}", "code", warning->advice.code,
		"kind", warning_kind_name(warning->kind), "field", warning->field, "index",
		(json_int_t)warning->index, "text", msg_json_text(warning->text), "remedy",
		msg_json_text(warning->remedy), "object", diagnostic_object_json(warning->advice));
}
