#include "node/tracking/machines/machines_secrets.h"

#include "node/boot/boot_ticket.h"
#include "proto/base/text.h"
#include "proto/rule/field/rule.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_secret.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

struct opening {
	struct vault *vault;
	const struct model *model;
	const char *host;
	struct content_outcome *outcome;
};

static bool open_one(void *ctx, const char *name)
{
	const struct opening *opening = ctx;
	const Pxe__Secret *secret = model_var_secret(opening->model, name, opening->host);
	struct content_outcome *outcome = opening->outcome;
	uint8_t value[VAULT_SECRET_MAX + 1];
	size_t bytes = 0;
	int err;

	if (secret == NULL || content_outcome_secret(outcome, name) != NULL)
		return true;
	err = vault_open(opening->vault, secret->name, value, &bytes);
	value[bytes] = '\0';
	const bool is_text = err == 0 && text_is_plain((const char *)value, bytes);

	if (is_text)
		content_outcome_add(outcome, name, value, bytes);
	explicit_bzero(value, bytes);
	if (is_text)
		return true;
	outcome->verdict = err == 0 || err == -ENOKEY ? CONTENT_LOST : CONTENT_UNDECIDED;
	snprintf(outcome->reason, sizeof outcome->reason,
		"secret %.63s %s: set it again with pxectl secret set", name,
		err == 0 ? "is binary" : "cannot be decrypted");
	return false;
}

void machines_secrets_open(struct vault *vault, const struct model *model, const char *host,
	struct content_outcome *outcome)
{
	const Pxe__Once *once = model_once(model, host);
	const Pxe__Profile *profile = once != NULL ? model_once_profile(model, once) : NULL;
	struct opening opening = {vault, model, host, outcome};

	if (profile != NULL && rule_profile_each_secret(profile, open_one, &opening))
		outcome->verdict = CONTENT_GRANTED;
	else
		content_outcome_fini(outcome);
}

void machines_secrets_share_key(struct vault *vault, struct request_context *requests)
{
	uint8_t key[VAULT_SECRET_MAX];
	size_t bytes = 0;
	bool has_key = vault_open(vault, BOOT_TICKET_SECRET, key, &bytes) == 0 &&
		       bytes == BOOT_TICKET_KEY_BYTES;

	request_context_set_ticket_key(requests, has_key ? key : NULL);
	explicit_bzero(key, sizeof key);
}
