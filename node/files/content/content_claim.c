#include "node/files/content/content_claim.h"

#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

void content_outcome_add(
	struct content_outcome *outcome, const char *name, const void *value, size_t bytes)
{
	struct content_secret *secret;

	outcome->secrets =
		mem_realloc(outcome->secrets, outcome->secret_count + 1, sizeof *outcome->secrets);
	secret = &outcome->secrets[outcome->secret_count++];
	snprintf(secret->name, sizeof secret->name, "%s", name);
	secret->value = mem_strndup(value, bytes);
}

const char *content_outcome_secret(const struct content_outcome *outcome, const char *name)
{
	for (size_t i = 0; i < outcome->secret_count; i++)
		if (strcmp(outcome->secrets[i].name, name) == 0)
			return outcome->secrets[i].value;
	return NULL;
}

void content_outcome_fini(struct content_outcome *outcome)
{
	for (size_t i = 0; i < outcome->secret_count; i++) {
		explicit_bzero(outcome->secrets[i].value, strlen(outcome->secrets[i].value));
		free(outcome->secrets[i].value);
	}
	free(outcome->secrets);
	outcome->secrets = NULL;
	outcome->secret_count = 0;
}
