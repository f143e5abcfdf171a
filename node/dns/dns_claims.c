#include "node/dns/dns_claims.h"

#include "node/dns/dns_label.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

#define SLOTS_PER_HOST 4 /* two labels, in a table that is at most half full */

static uint64_t hash_label(const char *text)
{
	char label[DNS_LABEL_MAX + 1];

	dns_label(text, "", true, label);
	return hash_mixed(label, strlen(label), 0) | UINT64_C(1) << 63;
}

/* The slot that has the hash, or the free one where it belongs. */
static uint64_t *find_slot(const struct dns_claims *claims, uint64_t hash)
{
	size_t mask = claims->capacity - 1, at = (size_t)hash & mask;

	while (claims->hashes[at] != 0 && claims->hashes[at] != hash)
		at = (at + 1) & mask;
	return &claims->hashes[at];
}

static void add(struct dns_claims *claims, const char *text)
{
	uint64_t hash = hash_label(text);

	*find_slot(claims, hash) = hash;
}

static bool add_host(void *ctx, const void *object)
{
	const Pxe__Host *host = object;

	add(ctx, host->name);
	if (host->hostname[0] != '\0')
		add(ctx, host->hostname);
	return true;
}

static bool count_host(void *ctx, const void *object)
{
	(void)object;
	(*(size_t *)ctx)++;
	return true;
}

static void rebuild(struct dns_claims *claims, const struct model *model)
{
	size_t hosts = 0;

	model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, count_host, &hosts);
	free(claims->hashes);
	claims->capacity = 1;
	while (claims->capacity < SLOTS_PER_HOST * hosts)
		claims->capacity *= 2;
	claims->hashes = mem_calloc(claims->capacity, sizeof *claims->hashes);
	claims->revision = model_revision(model);
	model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, add_host, claims);
}

bool dns_claims_have(struct dns_claims *claims, const struct model *model, const char *text)
{
	if (claims->hashes == NULL || claims->revision != model_revision(model))
		rebuild(claims, model);
	return *find_slot(claims, hash_label(text)) != 0;
}

void dns_claims_fini(struct dns_claims *claims)
{
	free(claims->hashes);
	*claims = (struct dns_claims){.hashes = NULL};
}
