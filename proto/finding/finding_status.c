/* Findings about the cluster as a whole, in the order in which they are shown. */
#include "proto/finding/finding_impl.h"

#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/network.h"
#include "proto/diag/remedy.h"
#include "proto/finding/node_state.h"
#include "proto/msg/msg_ip.h"

#define POOL_NEARLY_FULL 90u /* per cent */
#define REMEDY_BYTES     200
#define POOLS_NAMED      6u /* in a status: of the problems, and again of the warnings */

/* A witness cannot be recovered. */
static const char *quorum_remedy(const Pxe__Status *status, char ret_text[REMEDY_BYTES])
{
	if (status->n_nodes == 0)
		return ". This node does not have the cluster's state; see: pxectl health";
	for (size_t i = 0; i < status->n_nodes; i++)
		if (status->nodes[i]->rolled_back || status->nodes[i]->healing)
			return ""; /* the problem of the kind "rollback" has it */
	if (status->partner[0] != '\0' && status->n_nodes == 2 && status->voters == 2) {
		snprintf(ret_text, REMEDY_BYTES,
			". Restore the other node or the link to it. Only if it is permanently lost, "
			"run: pxectl node remove %.63s --force",
			status->partner);
		return ret_text;
	}
	for (size_t i = 0; i < status->n_nodes; i++)
		if (!status->nodes[i]->witness && !node_is(status->nodes[i], NODE_DOWN))
			return ". Restore the nodes or the links to them. Only if they are "
			       "permanently lost, run on one surviving node: pxectl cluster recover";
	return ". Restore the nodes or the links to them. Only if all but witnesses are permanently "
	       "lost: stop those, and run pxectl backup restore";
}

static bool is_stalled_itself(const Pxe__Status *status)
{
	for (size_t i = 0; i < status->n_nodes; i++)
		if (strcmp(status->nodes[i]->name, status->node) == 0)
			return node_is(status->nodes[i], NODE_STALLED);
	return false;
}

/* The node itself warns of being removed, fenced or without a quorum, ahead of all other warnings. */
static void check_quorum(struct check *check)
{
	static const char heading[] = "no quorum: ";
	const Pxe__Status *status = check->status;
	uint32_t voters = status->voters;
	char remedy[REMEDY_BYTES];

	check_about(check, "quorum", "");
	if (finding_fenced_copy(status) != NULL) {
		check_add(check, FOR_DOCTOR, FINDING_BAD, CODE(node_cloned), "%s",
			finding_fenced_copy(status)->text);
		return;
	}
	if (status->left_behind)
		check_add(check, FOR_HEALTH | FOR_DOCTOR, FINDING_BAD,
			CODE_FOR(node_fenced, REMEDY(FINDING_FENCED_REMEDY)), "%s " FINDING_FENCED,
			status->node);
	else if (finding_is_out(status))
		check_add(check, FOR_DOCTOR, FINDING_BAD,
			CODE_FOR(node_removed, REMEDY(FINDING_REMOVED_REMEDY)),
			"%s " FINDING_REMOVED, status->node);
	if (!check->has_quorum && is_stalled_itself(status))
		check_add(check, FOR_HEALTH | FOR_DOCTOR, FINDING_BAD, CODE_ONLY(no_quorum),
			"no quorum at %s, which is stalled", status->node);
	else if (!check->has_quorum &&
		 check_add(check, status->left_behind ? FOR_HEALTH : FOR_HEALTH | FOR_DOCTOR,
			 FINDING_BAD, CODE_ONLY(no_quorum),
			 "%s%" PRIu32 " of %" PRIu32 " voters are up%s", heading, status->voters_up,
			 voters, check_remedy(check, quorum_remedy(status, remedy))))
		check->list->item[check->list->count - 1].heading_bytes = strlen(heading);
	if (finding_is_out(status) || !check->has_quorum)
		return;
	if (voters == 1 && status->n_nodes > 1)
		check_add(check, FOR_DOCTOR, FINDING_WARN, CODE(one_voter),
			"one voter: losing it stops changes, and requires a recovery if it does not "
			"return; undrain or promote another node");
	else if (voters == 1)
		check_add(check, FOR_DOCTOR, FINDING_WARN, CODE(one_voter),
			"one voter: losing it loses everything; to add nodes: pxectl cluster token create");
	else if (voters == 2)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(two_voters),
			"2 voters: losing one stops changes (leases already granted keep working); "
			"add a third, a witness is enough");
	else if (voters % 2 == 0)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(even_voters),
			"%" PRIu32 " voters survive as many failures as %" PRIu32
			"; remove one, or add a "
			"witness",
			voters, voters - 1);
	else
		check_add(check, FOR_DOCTOR, FINDING_OK, CODE(ok),
			"%" PRIu32 " of %" PRIu32 " voters", status->voters_up, voters);
}

/* Nodes are upgraded one at a time, and work together meanwhile. */
static void check_versions(struct check *check)
{
	const char *first = NULL;

	check_about(check, "versions", "");
	for (size_t i = 0; i < check->status->n_nodes; i++) {
		const Pxe__NodeStatus *node = check->status->nodes[i];
		if (node->version[0] == '\0' || node_is(node, NODE_DOWN))
			continue;
		if (first != NULL && strcmp(first, node->version) != 0) {
			check_add(check, FOR_DOCTOR, FINDING_OK, CODE(ok),
				"nodes run %s and %s, which is normal during an upgrade", first,
				node->version);
			return;
		}
		first = node->version;
	}
}

static void check_service(struct check *check)
{
	const Pxe__Status *status = check->status;
	char ip[TEXT_IP_BYTES], text[256];

	for (size_t i = 0; i < status->n_service; i++) {
		const Pxe__ServiceAddress *address = status->service[i];
		check_about(check, "service", text_ip_format(msg_ip_get(address->ip), ip));
		if (address->problem[0] != '\0')
			check_add(check, FOR_ALL, FINDING_BAD, CODE(service_unanswered),
				"service address %s: %s", ip, address->problem);
		else
			check_add(check, FOR_DOCTOR, FINDING_OK, CODE(ok), "%s",
				finding_service_state(status, address, text, sizeof text));
	}
	for (size_t i = 0; i < status->n_nodes && status->n_service > 0; i++)
		check_node_service(check, status->nodes[i]);
}

static bool is_nearly_full(const Pxe__PoolStatus *pool)
{
	return pool->used * 100 >= pool->size * POOL_NEARLY_FULL;
}

static void check_pool(struct check *check, const Pxe__PoolStatus *pool, bool is_problem)
{
	bool is_full = pool->used >= pool->size;
	const struct diag_advice advice =
		pool->mostly_quarantined ? CODE(pool_full__quarantine) : CODE(pool_full);

	check_about(check, "pool", pool->name);
	if (!check->has_quorum && pool->blocked > 0 && !is_nearly_full(pool))
		check_add(check, FOR_DOCTOR, pool->available > 0 ? FINDING_OK : FINDING_WARN,
			pool->available > 0 ? CODE(ok) : CODE_ONLY(fallback_pool_empty),
			"%" PRIu64 " of %" PRIu64 " used; without a quorum, %" PRIu64
			" left for new machines",
			pool->used, pool->size, pool->available);
	else if (!is_nearly_full(pool))
		check_add(check, FOR_DOCTOR, FINDING_OK, CODE(ok),
			"%" PRIu64 " of %" PRIu64 " used", pool->used, pool->size);
	else if (check_add(check, pool->size > 0 ? FOR_PEOPLE : FOR_DOCTOR,
			 is_full ? FINDING_BAD : FINDING_WARN,
			 is_full ? advice : CODE_FOR(pool_nearly_full, advice),
			 "pool %s is %s: %" PRIu64 " of %" PRIu64 " used%s%s", pool->name,
			 is_full ? "full" : "nearly full", pool->used, pool->size,
			 is_problem ? ", so new machines get no address" : "",
			 pool->mostly_quarantined
				 ? "; most are in quarantine because other devices use them"
				 : "")) {
		check->list->item[check->list->count - 1].problem_kind = is_problem ? "pool" : NULL;
		check->list->item[check->list->count - 1].warning_kind = "pool_full";
	}
}

/* A status names only a few pools, so that they do not displace its other findings. */
static void check_pools(struct check *check)
{
	size_t problems = 0, warnings = 0;

	for (size_t i = 0; i < check->status->n_pools; i++) {
		const Pxe__PoolStatus *pool = check->status->pools[i];
		bool is_problem = check->facts != NULL && check->facts->link_full[i];
		if (check->report != FOR_STATUS ||
			(pool->size > 0 && is_nearly_full(pool) &&
				++*(is_problem ? &problems : &warnings) <= POOLS_NAMED))
			check_pool(check, pool, is_problem);
	}
	check_about(check, "pools", "");
	if (problems > POOLS_NAMED &&
		check_add(check, FOR_STATUS, FINDING_BAD, CODE(pool_full__many),
			"%zu pools are full, so new machines get no address", problems))
		check->list->item[check->list->count - 1].problem_kind = "pool";
	if (warnings > POOLS_NAMED)
		check_add(check, FOR_STATUS, FINDING_WARN, CODE(pool_nearly_full),
			"%zu pools are at least %u %% used", warnings, POOL_NEARLY_FULL);
}

static void check_foreign(struct check *check, size_t index)
{
	const Pxe__ForeignServer *server = check->status->foreign[index];
	bool is_on = strcmp(check->status->dhcp, "on") == 0,
	     is_off = strcmp(check->status->dhcp, "off") == 0;
	char ip[TEXT_IP_BYTES], mac[TEXT_MAC_BYTES] = "", offered[TEXT_IP_BYTES] = "",
				age[TEXT_DURATION_BYTES];

	check_about(check, "DHCP servers", "");
	text_ip_format(msg_ip_get(server->ip), ip);
	check_age(server->heard_ms, age);
	if (server->mac.len == 6)
		text_mac_format(server->mac.data, mac);
	if (server->offered_ip.len == 4)
		text_ip_format(msg_ip_get(server->offered_ip), offered);
	if (check->facts != NULL && check->facts->impostor[index])
		check_add(check, FOR_STATUS, FINDING_BAD, CODE(server_impostor),
			"a server at %s offered %s with this cluster's server identifier %s ago, but is not one "
			"of its nodes. It may be a fenced node or a clone of a node; stop it",
			mac, offered[0] == '\0' ? "a reply" : offered, age);
	else if (server->expected)
		check_add(check, FOR_DOCTOR, FINDING_OK, CODE(ok),
			"%s assigns the addresses, as expected in proxy mode", ip);
	else
		check_add(check, FOR_PEOPLE, is_on ? FINDING_BAD : FINDING_WARN,
			CODE(foreign_server),
			"another DHCP server answers on this segment: %s%s%s%s%s, %s ago; stop it%s, or let "
			"it assign the addresses",
			ip, mac[0] == '\0' ? "" : " at ", mac,
			offered[0] == '\0' ? "" : ", which offered ", offered, age,
			is_off ? " and run pxectl cluster set dhcp=on" : "");
}

static void check_no_pool(struct check *check)
{
	const Pxe__Status *status = check->status;

	check_about(check, "pools", "");
	if (status->n_pools > 0 || strcmp(status->dhcp, "on") != 0)
		return;
	if (status->derived_subnet[0] != '\0')
		check_add(check, FOR_DOCTOR, FINDING_NOTE, CODE_ONLY(pool_missing),
			"no pool: unknown machines get only derived IPv6 addresses, as in subnet %s",
			status->derived_subnet);
	else if (check_add(check, FOR_PEOPLE, FINDING_NOTE, CODE(pool_missing),
			 "no pool: unknown machines get no address"))
		check->list->item[check->list->count - 1].warning_kind = "pool_missing";
}

static void check_dhcp(struct check *check)
{
	const Pxe__Status *status = check->status;

	check_about(check, "DHCP", "");
	if (strcmp(status->dhcp, "off") == 0 && status->served_subnet[0] != '\0')
		check_add(check, FOR_PEOPLE, FINDING_NOTE, CODE(dhcp_off__partly),
			"DHCP is off, except in subnets that are IPv6 or have their own setting, such as %s",
			status->served_subnet);
	else if (strcmp(status->dhcp, "off") == 0)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(dhcp_off),
			"DHCP is off, so machines get no reply");
	else
		check_add(check, FOR_DOCTOR, FINDING_OK, CODE(ok), "%s", status->dhcp);
	for (size_t i = 0; i < status->n_foreign; i++)
		check_foreign(check, i);
	check_no_pool(check);
	if (!finding_is_out(status))
		check_pools(check);
}

static void check_other_services(struct check *check)
{
	const Pxe__Status *status = check->status;

	check_about(check, "HTTP", "");
	if (finding_counter(status, "http_short_active") > 0)
		check_add(check, FOR_PEOPLE, FINDING_BAD, CODE_ONLY(limit_reached),
			"HTTP on %s: connection limit reached with %" PRIu64
			" open, so idle connections are "
			"being closed; its log names the client with the most: journalctl -u pxecluster",
			status->node, finding_counter(status, "http_connections_active"));
	check_about(check, "DNS", "");
	if (status->dns_trouble)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(dns_names_missing),
			"some machine names are missing from DNS");
}

/* Limits from which machines suffer are among the problems. */
static void check_limits(struct check *check)
{
	check_about(check, "limit", "");
	for (size_t i = 0; i < check->status->n_limits; i++)
		if (check->status->limits[i]->warning[0] != '\0')
			check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(limit_near), "%s",
				check->status->limits[i]->warning);
}

static void check_nodes(struct check *check)
{
	for (size_t i = 0; i < check->status->n_nodes; i++)
		check_node(check, i);
	if (check->report == FOR_DOCTOR)
		finding_conditions(check->status, check->list);
	check_versions(check);
	check_service(check);
	check_adverts(check);
}

void finding_list(const Pxe__Status *status, enum finding_report report,
	const struct finding_facts *facts, struct findings *list)
{
	struct check check = {.status = status,
		.facts = facts,
		.list = list,
		.report = report,
		.has_quorum = !cluster_is(status, CLUSTER_NO_QUORUM)};
	bool is_out = finding_is_out(status);

	/* A node that waits for the conversion has no other warning. */
	if (status->n_diagnostics > 0 &&
		strcmp(status->diagnostics[0]->code, CODE_NAME(converting)) == 0) {
		check_about(&check, "upgrade", "");
		check_add(&check, FOR_HEALTH | FOR_DOCTOR, FINDING_BAD, CODE(converting), "%s",
			status->diagnostics[0]->text);
		return;
	}
	check_quorum(&check);
	check_about(&check, "merge", "");
	if (status->merge_conflicts > 0)
		check_add(&check, FOR_PEOPLE, FINDING_BAD, CODE(leased_twice),
			"%" PRIu64
			" addresses were leased twice while the nodes were partitioned. This is a "
			"bug: keep the logs of all nodes and report it",
			status->merge_conflicts);
	if (is_out && report == FOR_DOCTOR)
		return; /* advice that is based on an old view could harm the cluster that continues */
	if (!is_out)
		check_nodes(&check);
	check_about(&check, "disks", "");
	if (status->no_space)
		check_add(&check, is_out ? FOR_HEALTH : FOR_ALL, FINDING_BAD, CODE(no_space),
			"no space: the disks of a majority are nearly full; new leases and changes are refused "
			"until you free space there");
	check_dhcp(&check);
	check_other_services(&check);
	if (!is_out)
		check_limits(&check);
	for (size_t i = 0; i < status->n_problems; i++) {
		const struct diag problem = diagnostic_of_problem(status->problems[i]);

		check_about(&check, status->problems[i]->kind, "");
		if (strcmp(status->problems[i]->kind, "pool") != 0) /* see check_pool() */
			check_add(&check, FOR_DOCTOR, FINDING_BAD, DIAG_AS(&problem));
	}
}
