#include "node/failover/reach/reach_firewall.h"

#include "proto/host/firewall_loop.h"

#include <unistd.h>

/* ---- one probe */

static void end_probe(struct reach_firewall *firewall, unsigned service)
{
	if (firewall->fd[service] >= 0)
		close(firewall->fd[service]);
	firewall->fd[service] = -1;
}

/* ---- all services */

/* After a miss, the other flow is tried. */
static void probe_service(
	struct reach_firewall *firewall, enum firewall_service service, int interface_index)
{
	struct firewall_flow flow = firewall->plan.flow[service];
	int *fd = &firewall->fd[service];
	bool was_late = *fd >= 0 && firewall_loop_has_returned(*fd);

	if (*fd >= 0 && !was_late) {
		firewall->missed[service] += firewall->missed[service] < REACH_MISSED_CLOSED;
		firewall->tries_alternative[service] = !firewall->tries_alternative[service];
	}
	if (firewall->tries_alternative[service] && flow.destination_port != 0 &&
		firewall->plan.alternative[service].destination != 0)
		flow = firewall->plan.alternative[service];
	end_probe(firewall, service);
	if (!was_late && flow.destination_port != 0)
		*fd = firewall_loop_send(&flow, service, interface_index);
	if (*fd < 0 || firewall_loop_has_returned(*fd)) {
		firewall->missed[service] = 0;
		end_probe(firewall, service);
	}
}

static bool needs_table(const struct reach_plan *plan, enum firewall_service service)
{
	return plan->flow[service].destination_port != 0 &&
	       firewall_rewrite_applies(&plan->flow[service]);
}

bool reach_firewall_needs_table(const struct reach_plan *plan)
{
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (needs_table(plan, i))
			return true;
	return false;
}

/* Without the table, DHCP is tested from a machine's address, and IPv6 is not tested. */
static void prepare_rewriting(struct reach_firewall *firewall)
{
	struct firewall_flow *flow = firewall->plan.flow;

	/* `nft flush table` leaves it without rules. */
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (needs_table(&firewall->plan, i) && firewall->missed[i] == 1)
			firewall->rewrite.is_made = false;
	if (reach_firewall_needs_table(&firewall->plan) &&
		!firewall_rewrite_ensure(&firewall->rewrite))
		for (unsigned i = FIREWALL_ND6; i < FIREWALL_SERVICES; i++)
			flow[i].destination_port = 0;
}

void reach_firewall_probe(
	struct reach_firewall *firewall, const struct reach_plan *plan, int interface_index)
{
	firewall->plan = *plan;
	prepare_rewriting(firewall);
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		probe_service(firewall, i, interface_index);
}

bool reach_firewall_is_waiting(const struct reach_firewall *firewall)
{
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (firewall->fd[i] >= 0)
			return true;
	return false;
}

uint64_t reach_firewall_closed(const struct reach_firewall *firewall, bool is6)
{
	uint64_t ports = 0;

	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (firewall_is6(i) == is6 && firewall->missed[i] == REACH_MISSED_CLOSED)
			ports |= firewall_ports_of(i, firewall->plan.flow[i].destination_port);
	return ports;
}

void reach_firewall_init(struct reach_firewall *firewall)
{
	*firewall = (struct reach_firewall){0};
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		firewall->fd[i] = -1;
}

void reach_firewall_fini(struct reach_firewall *firewall)
{
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		end_probe(firewall, i);
}
