/* The mode `outage`: what the machines of a site experience through nights and failures of servers [P3].
 *
 * The first clients are the site's machines. Each must have the same address whenever it is on: after a
 * night, after a power cut, and while all servers but one are down. The others are visitors, which take
 * an address and leave. The seed selects one of the stories at the end of this file.
 */
#include "proto/base/array.h"
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/text.h"

#include <assert.h>

#define MACHINES_MAX  60
#define SITE_MACHINES 16
#define VISITORS      2 /* of a site */
#define BOOT_US       (25 * (uint64_t)SIM_S)
#define WAVES_POOL    24
#define WAVES         10 /* of a quarter of that pool */
#define TURNOVER_POOL 40
#define TURNOVER_LAG  5 /* a visitor has its address before so many others have come */

enum story { STORY_SITE, STORY_WAVES, STORY_TURNOVER, STORY_ROOM };

struct site {
	struct sim *sim;
	unsigned count; /* of machines */
	ipaddr home[MACHINES_MAX];
	bool runs[MACHINES_MAX]; /* it has booted, and is on */
	unsigned next;           /* the first visitor that has not come yet */
};

static enum story story_of(const struct sim_options *options)
{
	static const enum story stories[] = {STORY_WAVES, STORY_ROOM, STORY_TURNOVER, STORY_SITE};

	return stories[options->seed % ARRAY_COUNT(stories)];
}

void sim_outage_options(struct sim *sim, struct sim_options *options)
{
	options->lease_s = 20;
	options->mclt_s = sim_between(sim, 15, 20);
	options->offer_s = 5;
	options->hosts = options->reserve_percent = 0;
	options->retains_leases = options->seed % 16 != 1;
	options->clients = sim_between(sim, 4, SITE_MACHINES) + VISITORS;
	options->pool_size = 2 * options->clients;
	options->ipv6 = sim_chance(sim, 300) && story_of(options) == STORY_SITE;
	if (story_of(options) == STORY_SITE)
		return;
	options->subnets = 1;
	if (story_of(options) == STORY_WAVES) {
		options->witnesses = options->nodes == 2;
		options->pool_size = WAVES_POOL;
		options->clients = WAVES * WAVES_POOL / 4;
	} else {
		options->witnesses = options->witnesses && sim_chance(sim, 500);
		options->pool_size = story_of(options) == STORY_ROOM
					     ? sim_between(sim, 20, MACHINES_MAX)
					     : TURNOVER_POOL;
		options->clients =
			story_of(options) == STORY_ROOM ? 2 * options->pool_size : SIM_CLIENTS_MAX;
	}
}

/* Long enough for any lease to expire and be swept. */
static uint64_t night_us(const struct sim *sim)
{
	return (sim->options.lease_s + sim->options.mclt_s + MODEL_REST_MS / 1000 + 4) *
	       (uint64_t)SIM_S;
}

static void check_machines(struct site *site)
{
	struct sim *sim = site->sim;

	for (unsigned i = 0; i < site->count; i++) {
		const struct sim_client *client = &sim->client[i];
		const bool is_bound = sim_client_is_bound(sim, client);

		if (is_bound && site->home[i] == 0)
			site->home[i] = client->ip;
		if (is_bound ? client->ip == site->home[i] : !site->runs[i]) {
			site->runs[i] = is_bound;
			continue;
		}
		sim->failed_client = (int)i;
		sim->failed_ip = site->home[i];
		sim_fail(sim, is_bound ? SIM_OTHER_ADDRESS : SIM_LOST_LEASE,
			"machine %u had %s, and now has %s", i, TEXT_IP(site->home[i]),
			is_bound ? TEXT_IP(client->ip) : "no address");
	}
}

static void pass(struct site *site, uint64_t for_us)
{
	struct sim *sim = site->sim;

	for (const uint64_t until_us = sim->now_us + for_us; sim->now_us < until_us;) {
		sim_run_until(sim, sim->now_us + 250 * SIM_MS);
		check_machines(site);
	}
}

static void boot(struct site *site, unsigned first, unsigned count)
{
	struct sim *sim = site->sim;
	const uint64_t until_us = sim->now_us + BOOT_US;

	for (unsigned i = first; i < first + count; i++)
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, 2 * SIM_S));
	for (unsigned i = first; i < first + count; i++) {
		while (!sim_client_is_bound(sim, &sim->client[i]) && sim->now_us < until_us)
			pass(site, 1);
		if (!sim_client_is_bound(sim, &sim->client[i])) {
			sim->failed_client = (int)i;
			sim_fail(sim, SIM_NO_ANSWER, "client %u does not boot", i);
		}
	}
	pass(site, 2 * SIM_S);
}

static void switch_off(struct site *site, unsigned first, unsigned count, unsigned permille)
{
	for (unsigned i = first; i < first + count; i++) {
		if (!sim_chance(site->sim, permille))
			continue;
		sim_client_off(site->sim, &site->sim->client[i]);
		if (i < site->count)
			site->runs[i] = false;
	}
}

static void cut_power(struct site *site)
{
	switch_off(site, 0, site->count, 1000);
	for (unsigned i = 0; i < site->sim->node_count; i++)
		if (site->sim->node[i].up)
			sim_node_crash(&site->sim->node[i], true, 0, "power cut");
	sim_takeover_on_blow(site->sim, UINT32_MAX);
}

static void spend_night(struct site *site)
{
	struct sim *sim = site->sim;

	sim_trace(sim, SIM_TRACE_PHASE, -1, -1, 0, 0, "a night begins");
	switch_off(site, 0, site->count, sim_chance(sim, 500) ? 1000 : 600);
	if (sim_chance(sim, 300)) {
		cut_power(site);
		pass(site, night_us(sim));
		for (unsigned i = 0; i < sim->node_count; i++)
			sim_node_start(&sim->node[i], NULL);
		sim_takeover_unquiet(sim, sim->now_us);
	}
	pass(site, night_us(sim));
}

static void fail_node(struct sim_node *node)
{
	sim_node_crash(node, true, 0, "it fails");
	sim_takeover_unquiet(node->sim, node->sim->now_us);
}

/* The servers fail together or one by one, and the last one may restart without a clock. `failed` is a
 * server that is down already, or NULL. */
static void lose_servers(struct site *site, const struct sim_node *failed)
{
	struct sim *sim = site->sim;
	struct sim_node *last = &sim->node[sim_random(sim, sim->options.nodes)];

	if (last == failed)
		last = &sim->node[(last->at + 1) % sim->options.nodes];
	sim_trace(sim, SIM_TRACE_PHASE, -1, -1, 0, 0, "the outage begins");
	for (unsigned i = 0; i < sim->node_count; i++) {
		if (&sim->node[i] != last && &sim->node[i] != failed)
			fail_node(&sim->node[i]);
		if (sim_chance(sim, 400))
			pass(site, sim_between(sim, 5, 60) * (uint64_t)SIM_S);
	}
	if (sim_chance(sim, 500)) {
		cut_power(site);
		pass(site, night_us(sim));
		sim_node_set_wall(last, 0, false);
		sim_node_start(last, NULL);
		sim_takeover_unquiet(sim, sim->now_us);
	}
	pass(site, 5 * SIM_S);
	boot(site, 0, site->count);
	pass(site, 2 * night_us(sim));
}

static void run_site(struct site *site)
{
	struct sim *sim = site->sim;

	site->count = sim->client_count - VISITORS;
	boot(site, 0, site->count);
	spend_night(site);
	boot(site, site->count, VISITORS);
	switch_off(site, site->count, VISITORS, 1000);
	boot(site, 0, site->count);
	if (sim_chance(sim, 600))
		spend_night(site);
	lose_servers(site, NULL);
	sim_heal(sim);
	pass(site, night_us(sim));
}

/* New machines fill 70 to 95 % of a pool. Either visitors have used each address before, or some come in
 * the first night and use up the unused ones. The machines have returned by the second night, so the last
 * server keeps them all. */
static void run_room(struct site *site)
{
	struct sim *sim = site->sim;
	const unsigned size = sim->options.pool_size, count = size * sim_between(sim, 70, 95) / 100;
	const bool is_reused = sim_chance(sim, 500);

	for (unsigned i = 0; is_reused && i < size; i += 5) {
		boot(site, size + i, size - i < 5 ? size - i : 5);
		switch_off(site, size + i, size - i < 5 ? size - i : 5, 1000);
	}
	pass(site, night_us(sim));
	site->count = count;
	boot(site, 0, count);
	switch_off(site, 0, count, 1000);
	spend_night(site);
	if (!is_reused) {
		boot(site, count, size - 1 - count);
		switch_off(site, count, size - 1 - count, 1000);
	}
	boot(site, 0, count);
	spend_night(site);
	if (sim->options.retains_leases)
		lose_servers(site, NULL);
}

/* Each wave takes a quarter of the pool. A server dies after any number of them. */
static void run_waves(struct site *site)
{
	struct sim *sim = site->sim;
	const unsigned wave = WAVES_POOL / 4, fatal = sim_random(sim, WAVES - 3);

	for (unsigned i = 0; i < WAVES; i++) {
		if (i == fatal) {
			fail_node(&sim->node[sim_random(sim, sim->options.nodes)]);
			pass(site, 5 * SIM_S);
		}
		boot(site, i * wave, wave);
		switch_off(site, i * wave, wave, 1000);
		pass(site, night_us(sim));
	}
}

/* Visitors take one lease each, at a rate that keeps `at_once` addresses in use. */
static void pass_visitors(struct site *site, unsigned at_once, uint64_t for_us)
{
	struct sim *sim = site->sim;
	const uint64_t gap_us = (night_us(sim) - 4 * (uint64_t)SIM_S) / at_once;
	const unsigned first = site->next, count = (unsigned)(for_us / gap_us);
	const uint64_t start_us = sim->now_us;

	assert(first + count <= sim->client_count);
	site->next += count;
	for (unsigned i = 0; i < count + TURNOVER_LAG; i++) {
		if (i < count)
			sim_client_on(sim, &sim->client[first + i], 1);
		if (start_us + (i + 1) * gap_us > sim->now_us)
			pass(site, start_us + (i + 1) * gap_us - sim->now_us);
		for (unsigned k = first; k <= first + i && k < site->next; k++) {
			struct sim_client *visitor = &sim->client[k];

			if (sim_client_is_bound(sim, visitor)) {
				sim_client_off(sim, visitor);
			} else if (visitor->state != SIM_CLIENT_OFF &&
				   k + TURNOVER_LAG <= first + i) {
				sim->failed_client = (int)k;
				sim_fail(sim, SIM_NO_ANSWER, "visitor %u gets no address", k);
			}
		}
	}
}

/* A few residents and changing visitors keep 40 to 85 % of a pool in use, until it has reused its addresses.
 * One server then fails for six lease times, and no visitor is refused. The survivor of a pair serves a
 * third of the addresses that were free. The last server keeps the residents. */
static void run_turnover(struct site *site)
{
	struct sim *sim = site->sim;
	const bool is_pair = sim->node_count == 2;
	const unsigned used = TURNOVER_POOL * (is_pair ? 40 : sim_chance(sim, 500) ? 60 : 85) / 100;
	struct sim_node *victim = &sim->node[sim_random(sim, sim->options.nodes)];

	site->next = site->count = sim_between(sim, 1, 8);
	boot(site, 0, site->count);
	spend_night(site);
	switch_off(site, 0, site->count, 1000);
	pass(site, night_us(sim));
	boot(site, 0, site->count);
	switch_off(site, 0, site->count, 600);
	pass_visitors(site, used - site->count, 3 * night_us(sim));
	fail_node(victim);
	pass(site, 5 * SIM_S);
	if (is_pair)
		boot(site, site->next, (TURNOVER_POOL - used) / 3);
	else
		pass_visitors(site, used - site->count, 6 * sim->options.lease_s * (uint64_t)SIM_S);
	lose_servers(site, victim);
}

void sim_outage_run(struct sim *sim)
{
	struct site site = {.sim = sim};

	sim->link_answers = sim_chance(sim, 500);
	/* An isolated node replies once in DHCP_WAKE_MS. These leases are so short that a renewal has time for
	 * only two or three replies, and each can cross a retransmission that has a new transaction ID. */
	for (unsigned i = 0; i < sim->client_count; i++)
		sim->client[i].strays = sim->client[i].fresh_xid = false;
	pass(&site, 3 * SIM_S);
	switch (story_of(&sim->options)) {
	case STORY_SITE: run_site(&site); break;
	case STORY_WAVES: run_waves(&site); break;
	case STORY_TURNOVER: run_turnover(&site); break;
	case STORY_ROOM: run_room(&site); break;
	}
}
