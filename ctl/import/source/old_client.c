/* Clients: what one sends as each kind, where it gets its address, and all of them in turn. */
#include "ctl/import/source/old_client.h"

#include "proto/base/text.h"

#include <string.h>

#define ROAMING_MAX  4    /* subnets in which a host without an address is queried */
#define COMBINED_MAX 4096 /* combinations of a trait and a subnet */

/* ---- one client */

/* The first identifier of each kind that the host is declared with. */
static void send_identity(const struct old_scope *host, struct old_asker *asker)
{
	const struct old_cond *is = NULL;
	bool is_sent[UINT8_MAX + 1] = {false};

	while ((is = old_next(host->when, is)) != NULL) {
		if (is->test != OLD_IS || is_sent[is->field.code])
			continue;
		is_sent[is->field.code] = true;
		old_asker_meet(asker, is);
		if (is->field.code == 0 && is->size <= sizeof asker->mac)
			asker->mac_bytes = is->size;
	}
}

ipaddr old_client_address(const struct old_client *client)
{
	for (const struct old_range *at = client->host != NULL ? client->host->range : NULL;
		at != NULL && client->subnet != NULL; at = at->next)
		if (old_is_in(client->subnet, at->first))
			return at->first;
	return 0;
}

static bool is_pool_of(const struct old_scope *subnet, const struct old_scope *pool)
{
	for (const struct old_range *at = pool->range; at != NULL; at = at->next)
		if (old_is_in(subnet, at->first))
			return true;
	return false;
}

bool old_client_is_admitted(const struct old *old, const struct old_asker *asker,
	const struct old_scope *subnet, const struct old_scope *pool)
{
	if (!is_pool_of(subnet, pool))
		return false;
	for (const struct old_scope *at = subnet; at != NULL; at = at->inside)
		if (!old_holds(old, asker, at->when))
			return false;
	return old_holds(old, asker, pool->when);
}

static const struct old_scope *pool_of(
	const struct old *old, const struct old_client *client, const struct old_asker *asker)
{
	if (client->subnet == NULL || old_client_address(client) != 0)
		return NULL;
	for (const struct old_scope *at = old->first[OLD_POOL]; at != NULL; at = at->next)
		if ((client->pool == NULL || client->pool == at) &&
			old_client_is_admitted(old, asker, client->subnet, at))
			return at;
	return NULL;
}

static bool has_vendor(const struct old *old, const struct old_asker *asker, const char *begin)
{
	const struct old_cond test = {.test = OLD_IS,
		.field = {60, 0},
		.data = (const uint8_t *)begin,
		.size = strlen(begin),
		.is_begin = true};

	return old_holds(old, asker, &test);
}

bool old_client_asker(const struct old *old, const struct old_client *client, uint16_t arch,
	bool is_ipxe, struct old_asker *ret_asker)
{
	struct old_asker *asker = ret_asker;

	old_kind_asker(arch, is_ipxe, asker);
	bool is_pxe = has_vendor(old, asker, "PXEClient");
	bool is_http = has_vendor(old, asker, "HTTPClient");
	bool is_uboot = has_vendor(old, asker, "U-Boot");
	asker->subnet = client->subnet;
	asker->host = client->host;
	asker->is_no_host = client->is_generic;
	if (client->mac != NULL)
		memcpy(asker->mac, client->mac, asker->mac_bytes);
	if (client->host != NULL)
		send_identity(client->host, asker);
	if (client->trait != NULL &&
		(!old_way_fit(old, &client->trait->way, asker) ||
			(!client->is_generic && old_asker_host(old, asker) != client->host)))
		return false;
	asker->pool = pool_of(old, client, asker);
	/* A trait may have replaced the vendor class that made it this kind. */
	return is_pxe == has_vendor(old, asker, "PXEClient") &&
	       is_http == has_vendor(old, asker, "HTTPClient") &&
	       (!is_uboot || has_vendor(old, asker, "U-Boot")) &&
	       (client->pool == NULL || asker->pool == client->pool);
}

static const char *host_name(struct old *old, const struct old_scope *host)
{
	const struct old_cond *is = old_next(host->when, NULL);
	char hex[2 * UINT8_MAX + 1];

	if (host->name[0] != '\0' || is == NULL || is->size > UINT8_MAX)
		return host->name;
	if (is->field.code == 0 && is->size <= 16)
		return import_text(old->im, "%s", TEXT_HWADDR(is->data, is->size));
	return import_text(old->im, "hex:%s", text_hex_format(is->data, is->size, hex, sizeof hex));
}

const char *old_client_name(struct old *old, const struct old_client *client)
{
	bool has_trait = client->trait != NULL && client->trait->when != NULL;
	const char *who = has_trait ? old_cond_text(old, client->trait->when) : "any";

	if (client->host != NULL && !has_trait)
		return host_name(old, client->host);
	if (client->pool != NULL)
		return import_text(
			old->im, "%s in the pool at %s", who, TEXT_IP(client->pool->range->first));
	if (client->subnet == NULL)
		return who;
	return import_text(old->im, "%s in %s", who, TEXT_IP(client->subnet->network));
}

/* ---- all of them */

/* A declared host that has the trait's classes and is known; NULL: there is none. */
static const struct old_scope *host_with(const struct old *old, const struct old_way *way)
{
	for (const struct old_scope *host = old->first[OLD_HOST]; host != NULL; host = host->next) {
		const struct old_asker asker = {.host = host};
		bool has_all = host->when != NULL;

		for (size_t i = 0; i < way->count && has_all; i++)
			has_all = way->term[i].cond->test != OLD_IN_CLASS ||
				  old_holds(old, &asker, way->term[i].cond);
		if (has_all)
			return host;
	}
	return NULL;
}

static size_t count_host_terms(const struct old_way *way)
{
	size_t count = 0;

	for (size_t i = 0; i < way->count; i++)
		count += way->term[i].cond->test == OLD_IN_CLASS ||
			 way->term[i].cond->test == OLD_KNOWN;
	return count;
}

/* In the first pool that admits it, and in each other pool that has values of its own. */
static bool visit_pools(
	const struct old *old, struct old_client client, old_client_visit *visit, void *ctx)
{
	bool goes_on = visit(ctx, &client), is_first = true;

	for (const struct old_scope *at = old->first[OLD_POOL];
		at != NULL && goes_on && client.host == NULL; at = at->next) {
		if (!is_pool_of(client.subnet, at))
			continue;
		client.pool = at;
		if (!is_first && at->first != NULL)
			goes_on = visit(ctx, &client);
		is_first = false;
	}
	return goes_on;
}

static bool visit_trait(const struct old *old, const struct old_trait *trait, size_t subnets,
	old_client_visit *visit, void *ctx)
{
	size_t of_host = count_host_terms(&trait->way);
	struct old_client client = {.trait = trait};

	if (of_host > 0) {
		client.host = of_host < trait->way.count ? host_with(old, &trait->way) : NULL;
		if (client.host == NULL) /* the hosts themselves stand for it */
			return true;
	}
	for (client.subnet = old->first[OLD_SUBNET]; client.subnet != NULL && subnets-- > 0;
		client.subnet = client.subnet->next)
		if (client.subnet->node != NULL &&
			(client.host == NULL || client.host->range == NULL ||
				old_client_address(&client) != 0) &&
			!visit_pools(old, client, visit, ctx))
			return false;
	return true;
}

bool old_client_each_of_host(
	const struct old *old, const struct old_scope *host, old_client_visit *visit, void *ctx)
{
	struct old_client client = {.host = host, .subnet = old->first[OLD_SUBNET]};

	for (const struct old_range *at = host->range; at != NULL; at = at->next) {
		client.subnet = old_subnet_of(old, at->first);
		if (!visit(ctx, &client))
			return false;
	}
	if (host->range != NULL)
		return true;
	if (host->inside != NULL && host->inside->level == OLD_SUBNET)
		client.subnet = host->inside;
	if (client.subnet == NULL || client.subnet == host->inside)
		return visit(ctx, &client);
	for (size_t i = 0; i < ROAMING_MAX && client.subnet != NULL; i++) {
		if (!visit(ctx, &client))
			return false;
		client.subnet = client.subnet->next;
	}
	return true;
}

bool old_client_each(
	struct old *old, const struct old_traits *traits, old_client_visit *visit, void *ctx)
{
	for (size_t i = 0; i < traits->count; i++)
		if (!visit_trait(old, &traits->trait[i],
			    i == 0 ? SIZE_MAX : COMBINED_MAX / traits->count, visit, ctx))
			return false;
	for (const struct old_scope *at = old->first[OLD_HOST]; at != NULL; at = at->next)
		if (at->when != NULL && !old_client_each_of_host(old, at, visit, ctx))
			return false;
	return true;
}
