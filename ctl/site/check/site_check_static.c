/* Warns of static addresses that lose their reservation, because the file changes or prunes a host. */
#include "ctl/site/check/site_check.h"

#include "ctl/site/plan/site_plan.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/warning/warning.h"

#include <stdlib.h>

struct reservation {
	ipaddr ip;
	const Pxe__Host *host;
};

struct search {
	struct site *site;
	struct reservation *kept; /* all that exist once the file is applied, by address */
	size_t kept_count;
	const struct yaml_node *node; /* of the host that is being checked; NULL: it is pruned */
};

static int by_ip(const void *a, const void *b)
{
	const struct reservation *one = a, *other = b;

	return (one->ip > other->ip) - (one->ip < other->ip);
}

static void collect(const struct site_view *view, struct search *search)
{
	for (size_t i = 0; i < view->count; i++) {
		const Pxe__Host *host = (const void *)view->objects[i]->message;

		for (size_t k = 0;
			view->objects[i]->kind == KIND(HOST) && msg_host_ip(host, k) != 0; k++)
			ARRAY_PUSH(search->kept, search->kept_count,
				(struct reservation){msg_host_ip(host, k), host});
	}
	ARRAY_SORT(search->kept, search->kept_count, by_ip);
}

/* A host with another name may stand for the same machine. */
static bool is_kept(const struct search *search, const Pxe__Host *host, ipaddr ip)
{
	const struct reservation *found =
		search->kept_count == 0 ? NULL
					: bsearch(&(struct reservation){.ip = ip}, search->kept,
						  search->kept_count, sizeof *search->kept, by_ip);

	for (size_t i = 0; found != NULL && i < host->n_mac; i++)
		if (msg_host_has_mac(found->host, &host->mac[i]))
			return true;
	return found != NULL && strcmp(found->host->name, host->name) == 0;
}

static void report(void *ctx, const struct warning *warning)
{
	const struct search *search = ctx;

	site_warn_of(search->site, search->node, warning);
}

static void check_host(struct search *search, const Pxe__ObjectList *subnets, const Pxe__Host *host)
{
	const struct warning_check check = {.report = report, .ctx = search};
	const struct site_object *object = site_find(search->site, KIND(HOST), host->name);

	if (object != NULL && (object->broken || object->ip_auto))
		return;
	search->node = object != NULL ? object->node : NULL;
	for (size_t i = 0; msg_host_ip(host, i) != 0; i++) {
		const ipaddr ip = msg_host_ip(host, i);

		if (is_kept(search, host, ip))
			continue;
		for (size_t k = 0; k < subnets->n_subnets; k++)
			if (msg_subnet_has(subnets->subnets[k], ip))
				warning_check_static(&check, host, subnets->subnets[k], ip);
	}
}

void site_check_static(struct site_view *view, const struct site_have *have)
{
	const Pxe__ObjectList *hosts = have->list[KIND(HOST)];
	struct search search = {.site = view->site};

	collect(view, &search);
	for (size_t i = 0; i < hosts->n_hosts; i++)
		check_host(&search, have->list[KIND(SUBNET)], hosts->hosts[i]);
	free(search.kept);
}
