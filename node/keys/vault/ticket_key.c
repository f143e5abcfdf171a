#include "node/keys/vault/ticket_key.h"

#include "node/boot/boot_ticket.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/root_args.h"

#include <sodium.h>
#include <stdio.h>

static bool find_user(void *is_found, const void *profile)
{
	*(bool *)is_found = rule_profile_uses_secrets(profile) || root_args_are_used(profile);
	return !*(bool *)is_found;
}

Pxe__Command *ticket_key_next(
	struct vault *vault, const struct model *model, char *ret_text, size_t text_bytes)
{
	bool is_needed = vault_is_lost(vault, BOOT_TICKET_SECRET);
	uint8_t key[BOOT_TICKET_KEY_BYTES];
	Pxe__Command *command = NULL;

	if (model_secret(model, BOOT_TICKET_SECRET) == NULL)
		model_each(model, PXE__OBJECT_KIND__OBJECT_PROFILE, find_user, &is_needed);
	if (!is_needed)
		return NULL;
	randombytes_buf(key, sizeof key);
	if (vault_seal(vault, BOOT_TICKET_SECRET, key, sizeof key, &command) == 0)
		snprintf(
			ret_text, text_bytes, "created the key for boot tickets and SSH host keys");
	sodium_memzero(key, sizeof key);
	return command;
}
