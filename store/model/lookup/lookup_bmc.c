#include "store/model/lookup/lookup_bmc.h"

#include "proto/rule/machine/bmc.h"
#include "store/model/state/internal.h"

#include <strings.h>

/* Returns false if there is no host, or it has no BMC. */
static bool bmc_of(const Pxe__Host *host, struct bmc *ret_bmc)
{
	return host != NULL && host->bmc[0] != '\0' && bmc_parse(host->bmc, ret_bmc) == NULL;
}

static uint32_t hash_of(const struct bmc *bmc)
{
	return internal_folded_hash(bmc->address) + 31 * internal_folded_hash(bmc->system) +
	       bmc->port;
}

static bool is_same(const struct bmc *a, const struct bmc *b)
{
	return a->kind == b->kind && a->port == b->port &&
	       strcasecmp(a->address, b->address) == 0 && strcmp(a->system, b->system) == 0;
}

const Pxe__Host *model_bmc_twin(const struct model *model, const Pxe__Host *host)
{
	const Pxe__Host *other, *twin = NULL;
	struct bmc own, others;
	size_t cursor = 0;

	if (!bmc_of(host, &own))
		return NULL;
	while ((other = hash_table_next(&model->hosts_by_bmc, hash_of(&own), &cursor)) != NULL)
		if (strcmp(other->name, host->name) != 0 &&
			(twin == NULL || strcmp(other->name, twin->name) < 0) &&
			bmc_of(other, &others) && is_same(&own, &others))
			twin = other;
	return twin;
}

void model_bmc_on_host(struct model *model, const Pxe__Host *old, const Pxe__Host *now)
{
	struct bmc bmc;

	if (bmc_of(old, &bmc))
		hash_table_remove(&model->hosts_by_bmc, hash_of(&bmc), old);
	if (bmc_of(now, &bmc))
		hash_table_put(&model->hosts_by_bmc, hash_of(&bmc), (void *)(uintptr_t)now);
}
