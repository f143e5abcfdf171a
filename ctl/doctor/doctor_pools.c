/* Finds one device that answers ARP for many addresses of a pool, as a router with proxy ARP or a
 * firewall with NAT does. The nodes take each such address for a conflict, and lease none of them. */
#include "ctl/doctor/doctor.h"

#include "ctl/client/client.h"
#include "ctl/object/neighbour_ask.h"
#include "ctl/object/service_note.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_ip.h"

#include <stdio.h>
#include <string.h>

#define POOLS_MAX    4u /* each takes 1.6 s */
#define SAMPLES      8u
#define ANSWERS_MANY 3u /* a host may well have two addresses */

/* The interface of this node on which the pool's machines are; NULL if there is nothing to check. */
static const char *interface_of(const struct doctor *doctor, const Pxe__Pool *pool)
{
	ipaddr first = msg_ip_get(pool->first_ip);

	for (size_t i = 0; i < doctor->subnets->n_subnets && !ip_is6(first); i++) {
		const Pxe__Subnet *subnet = doctor->subnets->subnets[i];
		const char *name =
			subnet->interface[0] != '\0' ? subnet->interface : doctor->conf->interface;

		/* Clients that are distinguished by their identifiers may share a MAC address. */
		if (strcmp(subnet->name, pool->subnet) == 0 &&
			subnet->identify == PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_MAC &&
			service_is_near(name, first))
			return name;
	}
	return NULL;
}

static bool is_excluded(const Pxe__Pool *pool, ipaddr ip)
{
	for (size_t i = 0; i < pool->n_exclude; i++)
		if (ip >= msg_ip_get(pool->exclude[i]->first_ip) &&
			ip <= msg_ip_get(pool->exclude[i]->last_ip))
			return true;
	return false;
}

/* Addresses at equal distances; returns how many. */
static size_t sample(const Pxe__Pool *pool, ipaddr ret_ips[NEIGHBOUR_ASK_MAX])
{
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	size_t count = 0;

	for (unsigned i = 0; i < SAMPLES; i++) {
		ipaddr ip = first + (last - first) * i / (SAMPLES - 1);
		if (!is_excluded(pool, ip) && (count == 0 || ip != ret_ips[count - 1]))
			ret_ips[count++] = ip;
	}
	return count;
}

static void check_pool(struct doctor *doctor, const Pxe__Pool *pool, const char *interface)
{
	struct neighbour_answer answers[NEIGHBOUR_ASK_MAX];
	ipaddr ips[NEIGHBOUR_ASK_MAX];
	size_t count = sample(pool, ips), most = 0;
	int answered = neighbour_ask(interface, ips, count, NEIGHBOUR_ASK_WAIT_MS, answers);
	const uint8_t *mac = NULL;
	char what[80];

	for (int i = 0; i < answered; i++) {
		size_t same = 0;
		for (int j = 0; j < answered; j++)
			same += memcmp(answers[i].mac, answers[j].mac, sizeof answers[i].mac) == 0;
		mac = same > most ? answers[i].mac : mac;
		most = same > most ? same : most;
	}
	if (most < ANSWERS_MANY)
		return;
	snprintf(what, sizeof what, "pool %s", pool->name);
	finding_add(&doctor->list, most * 2 > count ? FINDING_BAD : FINDING_WARN, what,
		CODE(pool_answered_by_device),
		"%s answers ARP for %zu of %zu sampled addresses, so they are not leased. Turn off proxy ARP "
		"or NAT for this range on that device, or move the pool",
		TEXT_MAC(mac), most, count);
}

void doctor_pools(struct doctor *doctor)
{
	const Pxe__ObjectList *list;
	unsigned checked = 0;

	if (doctor->conf == NULL || doctor->subnets == NULL ||
		client_try_objects(doctor->ctl, PXE__OBJECT_KIND__OBJECT_POOL, "", &list) != CTL_OK)
		return;
	for (size_t i = 0; i < list->n_pools; i++) {
		const Pxe__Pool *pool = list->pools[i];
		const char *interface = interface_of(doctor, pool);
		bool is_suspect = false;

		for (size_t j = 0; j < doctor->status->n_pools; j++)
			is_suspect = is_suspect || (doctor->status->pools[j]->mostly_quarantined &&
							   strcmp(doctor->status->pools[j]->name,
								   pool->name) == 0);
		if (interface != NULL && (is_suspect || checked++ < POOLS_MAX))
			check_pool(doctor, pool, interface);
	}
}
