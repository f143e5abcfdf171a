#include "ctl/compat/site/plan/site_auto.h"

#include "ctl/compat/object/free_ip.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/mem.h"
#include "proto/value/edit_message.h"

static struct free_ip *open_for(struct site *site, const struct site_have *have)
{
	struct free_ip_from from = {.settings = have->list[KIND(SETTINGS)],
		.subnets = have->list[KIND(SUBNET)],
		.pools = have->list[KIND(POOL)],
		.hosts = have->list[KIND(HOST)],
		.members = have->members,
		.leases = have->leases};
	struct free_ip *free_ip;

	from.planned = mem_calloc(site_count(site) + 1, sizeof *from.planned);
	for (size_t i = 0; i < site_count(site); i++)
		if (site_at(site, i)->message != NULL)
			from.planned[from.planned_count++] = site_at(site, i)->message;
	free_ip = free_ip_open(&from);
	free(from.planned);
	return free_ip;
}

void site_auto_choose(struct site *site, const struct site_have *have, struct site_plan *plan)
{
	struct free_ip *free_ip;

	if (have->leases == NULL || have->members == NULL)
		return; /* none is to be chosen */
	free_ip = open_for(site, have);
	for (size_t i = 0; i < plan->count; i++) {
		Pxe__Host *host = site_step_host(&plan->steps[i]);
		ipaddr ip;
		if (host == NULL || !plan->steps[i].object->ip_auto || host->ip.len > 0)
			continue;
		ip = free_ip_next(free_ip, host);
		if (ip == 0 && !free_ip_may_derive(free_ip)) {
			site_error(site, site_key_node(plan->steps[i].object, "ip"),
				"no pool has a free address for host %s; see: pxectl status",
				host->name);
			break;
		}
		edit_set_ip(&host->ip, ip);
	}
	free_ip_close(free_ip);
}
