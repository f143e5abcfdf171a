/* sim_mode.c: the modes: what a run is made of, and which chaos it meets. */
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include <string.h>

#define HEAL_US (25 * (uint64_t)SIM_S)

struct mode {
	const char *name;
	unsigned nodes_min, nodes_max, witnesses_max;
	unsigned clients_min, clients_max;
	unsigned pool_permille_min, pool_permille_max; /* of the clients of a subnet */
	bool check_answers;
	struct sim_chaos chaos;
};

#define LINKS                                                                                      \
	.peer_loss_permille = 10, .peer_repeat_permille = 10, .peer_delay_ms = 4,                  \
	.segment_loss_permille = 20, .segment_repeat_permille = 20, .segment_delay_ms = 10,        \
	.drift_ppm = 200
#define ERASE                                                                                      \
	.gap_ms = 900, .crash = 6, .power = 4, .blackout = 1, .pause = 4, .stop = 2,               \
	.partition = 8, .oneway = 2, .segment = 1, .heal = 10, .flap = 3, .step_down = 2,          \
	.disk_slow = 2, .disk_fail = 1, .client_move = 2, LINKS
#define WRONG_CLOCKS .clocks_wrong = 5, .clocks_right = 6, .clocks_restart = 3
#define CLIENTS      .client_move = 4, .client_off = 6, .crowd = 1, .release = 3, .decline = 60

static const struct mode modes[] = {
	{"calm", 1, 5, 1, 4, 60, 2500, 4000, true, {.gap_ms = 800, CLIENTS, LINKS}},
	{"crash", 2, 5, 0, 4, 50, 1200, 4000, false,
		{.gap_ms = 700,
			.crash = 10,
			.power = 6,
			.stop = 3,
			.pause = 4,
			.blackout = 1,
			CLIENTS,
			LINKS}},
	{"partition", 2, 5, 1, 4, 50, 2500, 5000, false,
		{.gap_ms = 900,
			.partition = 10,
			.segment = 4,
			.heal = 6,
			.flap = 6,
			CLIENTS,
			LINKS}},
	{"oneway", 2, 5, 0, 4, 40, 2500, 5000, false,
		{.gap_ms = 900,
			.oneway = 12,
			.partition = 2,
			.segment = 2,
			.heal = 6,
			CLIENTS,
			LINKS}},
	{"clocks", 2, 3, 0, 4, 40, 1200, 4000, false,
		{.gap_ms = 700,
			.clock_step = 10,
			.clock_back = 4,
			.pause = 5,
			.sleep = 4,
			.power = 5,
			.blackout = 2,
			.partition = 6,
			.heal = 5,
			CLIENTS,
			LINKS}},
	{"disks", 2, 3, 1, 4, 40, 1200, 4000, false,
		{.gap_ms = 700,
			.disk_slow = 10,
			.disk_fail = 6,
			.disk_short = 4,
			.crash = 4,
			.power = 3,
			.partition = 2,
			.heal = 2,
			CLIENTS,
			LINKS}},
	{"members", 3, 4, 1, 4, 30, 2000, 5000, false,
		{.gap_ms = 1000,
			.wipe = 5,
			.remove = 4,
			.demote = 3,
			.drain = 3,
			.step_down = 4,
			.crash = 4,
			.partition = 3,
			.heal = 4,
			.recover = 1,
			.flap = 2,
			CLIENTS,
			LINKS}},
	{"operators", 2, 3, 0, 4, 30, 800, 3000, false,
		{.gap_ms = 500,
			.host = 14,
			.pool = 5,
			.free_lease = 3,
			.partition = 4,
			.heal = 4,
			.crash = 3,
			.step_down = 1,
			.settings = 3,
			.flap = 2,
			CLIENTS,
			LINKS}},
	{"poolfull", 2, 4, 0, 10, 80, 500, 1100, false,
		{.gap_ms = 800,
			.partition = 6,
			.heal = 4,
			.crash = 4,
			.power = 2,
			.flap = 3,
			.settings = 1,
			CLIENTS,
			LINKS}},
	{"alone", 2, 3, 0, 2, 12, 12000, 20000, true,
		{.gap_ms = 2500,
			.partition = 10,
			.segment = 3,
			.heal = 3,
			.client_off = 6,
			.crash = 3,
			.peer_delay_ms = 2,
			.segment_delay_ms = 4,
			.drift_ppm = 100}},
	{"twonodes", 2, 2, 0, 4, 50, 1500, 5000, false,
		{.gap_ms = 800,
			.partition = 8,
			.segment = 4,
			.heal = 6,
			.crash = 6,
			.power = 4,
			.blackout = 2,
			.pause = 3,
			.clock_step = 1,
			.clock_back = 1,
			.flap = 4,
			CLIENTS,
			LINKS}},
	{"witness", 2, 2, 1, 4, 50, 1500, 5000, false,
		{.gap_ms = 800,
			.partition = 8,
			.segment = 4,
			.heal = 6,
			.crash = 6,
			.power = 4,
			.pause = 3,
			.flap = 4,
			CLIENTS,
			LINKS}},
	{"storm", 2, 3, 0, 60, 200, 1000, 2000, false,
		{.gap_ms = 1500,
			.crowd = 5,
			.crash = 3,
			.partition = 2,
			.heal = 2,
			.pause = 2,
			.release = 3,
			LINKS}},
	{"many", 5, 7, 0, 4, 30, 2000, 5000, false,
		{.gap_ms = 700,
			.crash = 8,
			.power = 4,
			.partition = 8,
			.oneway = 3,
			.heal = 6,
			.pause = 4,
			CLIENTS,
			LINKS}},
	{"apart", 2, 3, 1, 6, 24, 700, 1500, false,
		{.gap_ms = 3500,
			.partition = 12,
			.heal = 2,
			.crash = 3,
			.host = 9,
			.free_lease = 1,
			.wipe = 1,
			.client_move = 6,
			.client_off = 10,
			.release = 8,
			.decline = 60,
			.peer_delay_ms = 4,
			.segment_delay_ms = 10,
			.drift_ppm = 200,
			.is_slow = true}},
	{"service", 2, 5, 1, 2, 10, 3000, 5000, false,
		{.gap_ms = 5000,
			.crash = 6,
			.power = 4,
			.pause = 6,
			.stop = 4,
			.partition = 5,
			.oneway = 5,
			.heal = 6,
			.flap = 2,
			.drain = 6,
			.settings = 4,
			.step_down = 3,
			.disk_slow = 1,
			LINKS,
			.is_slow = true}},
	{"upgrade", 2, 5, 1, 4, 40, 1200, 4000, false,
		{.gap_ms = 600,
			.version = 30,
			.raise = 8,
			.crash = 3,
			.power = 1,
			.stop = 1,
			.pause = 2,
			.partition = 4,
			.heal = 4,
			.step_down = 2,
			.host = 6,
			.free_lease = 1,
			.settings = 1,
			CLIENTS,
			LINKS}},
	{"differ", 3, 5, 0, 4, 40, 2500, 5000, false,
		{.gap_ms = 1200, .differ = 6, .step_down = 1, .host = 4, CLIENTS, LINKS}},
	{"reverts", 2, 5, 1, 4, 40, 2500, 5000, false,
		{.gap_ms = 700,
			.save = 8,
			.revert = 12,
			.crash = 5,
			.power = 5,
			.partition = 5,
			.heal = 3,
			.stop = 2,
			.step_down = 2,
			CLIENTS,
			LINKS}},
	{"everything", 2, 5, 1, 4, 60, 600, 4000, false,
		{.gap_ms = 500,
			.crash = 5,
			.power = 3,
			.blackout = 1,
			.pause = 4,
			.stop = 2,
			.partition = 6,
			.oneway = 3,
			.segment = 3,
			.heal = 8,
			.clock_step = 2,
			.clock_back = 2,
			.disk_slow = 2,
			.disk_fail = 2,
			.disk_short = 1,
			.wipe = 2,
			.remove = 2,
			.demote = 1,
			.drain = 1,
			.step_down = 2,
			.host = 5,
			.pool = 2,
			.free_lease = 1,
			.flap = 3,
			.recover = 1,
			.settings = 1,
			CLIENTS,
			LINKS}},
	{"restore", 1, 3, 0, 8, 40, 500, 1200, false,
		{.gap_ms = 500,
			.restore = 10,
			.crash = 1,
			.stop = 1,
			.client_off = 6,
			.client_leave = 25,
			.decline = 60,
			LINKS}},
	{"return", 2, 4, 0, 4, 30, 2500, 5000, false,
		{.gap_ms = 1200,
			.left = 4,
			.removed = 5,
			.crash = 5,
			.power = 2,
			.stop = 1,
			.pause = 1,
			.step_down = 2,
			CLIENTS,
			LINKS}},
	/* Large pools. */
	{"plenty", 2, 5, 0, 10, 80, 12000, 60000, false,
		{.gap_ms = 600,
			.crash = 8,
			.power = 4,
			.pause = 4,
			.stop = 2,
			.partition = 6,
			.oneway = 2,
			.segment = 2,
			.heal = 6,
			.host = 3,
			.free_lease = 1,
			.step_down = 3,
			.drain = 2,
			.crowd = 3,
			.client_move = 4,
			.client_off = 12,
			.release = 6,
			.decline = 60,
			LINKS,
			.asks_link = true}},
	{"rack", 1, 5, 0, 0, 0, 0, 0, false,
		{.peer_loss_permille = 10,
			.peer_repeat_permille = 10,
			.peer_delay_ms = 4,
			.segment_repeat_permille = 20,
			.segment_delay_ms = 10,
			.drift_ppm = 200}},
	{"suspend", 3, 5, 0, 6, 30, 500, 900, false, {LINKS}},
	{"secrets", 2, 5, 1, 8, 16, 2000, 4000, false,
		{.gap_ms = 700,
			.crash = 8,
			.power = 4,
			.blackout = 1,
			.pause = 3,
			.partition = 6,
			.oneway = 2,
			.heal = 8,
			.step_down = 2,
			.recover = 2,
			CLIENTS,
			LINKS}},
	{"erase", 1, 5, 1, 4, 6, 0, 0, false, {ERASE}},
	{"erasetwo", 2, 2, 0, 4, 6, 0, 0, false, {ERASE}},
	{"rollout", 1, 5, 1, 4, 6, 0, 0, false, {ERASE}},
	{"rollouttwo", 2, 2, 0, 4, 6, 0, 0, false, {ERASE}},
	{"time", 1, 5, 1, 6, 24, 700, 2500, false,
		{.gap_ms = 1500,
			WRONG_CLOCKS,
			.crash = 2,
			.power = 2,
			.partition = 5,
			.heal = 5,
			CLIENTS,
			LINKS,
			.is_slow = true}},
	{"timeerase", 1, 5, 1, 4, 6, 0, 0, false, {ERASE, WRONG_CLOCKS}},
	{"timerollout", 1, 5, 1, 4, 6, 0, 0, false, {ERASE, WRONG_CLOCKS}},
	{"identity", 1, 3, 1, 0, 0, 0, 0, false, {ERASE}},
	{"stops", 1, 3, 1, 0, 0, 0, 0, false, {ERASE}},
	{"eraseupgrade", 1, 3, 1, 4, 6, 0, 0, false, {ERASE, .version = 8, .raise = 4}},
	{"rolloutupgrade", 1, 3, 1, 4, 6, 0, 0, false, {ERASE, .version = 8, .raise = 4}},
	{"secretsupgrade", 1, 3, 1, 8, 16, 2000, 4000, false,
		{.gap_ms = 700,
			.crash = 3,
			.partition = 2,
			.heal = 6,
			.version = 6,
			.raise = 3,
			CLIENTS,
			LINKS}},
	{"faults", 1, 5, 1, 2, 8, 0, 0, false, {LINKS}},
	{"switches", 1, 5, 0, 2, 4, 3000, 5000, false, {LINKS}},
	{"rolloutbooted", 1, 5, 1, 4, 6, 0, 0, false, {ERASE}},
	{"stopsbooted", 1, 3, 1, 0, 0, 0, 0, false, {ERASE}},
	{"plans", 1, 3, 1, 0, 0, 0, 0, false, {ERASE}},
	{"rolloutparallel", 1, 3, 1, 4, 6, 0, 0, false, {ERASE}},
	{"pair", 2, 2, 0, 6, 24, 700, 2500, false,
		{.gap_ms = 2500,
			.clocks_wrong = 2,
			.clocks_right = 1,
			.clocks_restart = 2,
			.partition = 12,
			.flap = 10,
			.heal = 2,
			.crash = 3,
			.power = 2,
			.disk_slow = 2,
			.host = 2,
			.free_lease = 1,
			.take_over = 1,
			CLIENTS,
			LINKS,
			.is_slow = true}},
	{"snapshots", 1, 5, 0, 6, 24, 2500, 5000, false, {.gap_ms = 500, CLIENTS, LINKS}},
	{"damage", 1, 5, 0, 4, 30, 800, 4000, false,
		{.gap_ms = 600,
			.damage = 14,
			.crash = 4,
			.power = 2,
			.blackout = 1,
			.pause = 3,
			.partition = 8,
			.oneway = 1,
			.heal = 6,
			.step_down = 1,
			.wipe = 1,
			.remove = 1,
			.host = 2,
			CLIENTS,
			LINKS}},
	{"damageapart", 2, 3, 0, 6, 24, 700, 1500, false,
		{.gap_ms = 2500,
			.damage = 6,
			.partition = 12,
			.heal = 4,
			.flap = 2,
			.crash = 2,
			.host = 3,
			CLIENTS,
			LINKS,
			.is_slow = true}},
	{"damageerase", 2, 3, 0, 4, 6, 0, 0, false, {ERASE, .damage = 12}},
	{"damageupgrade", 1, 3, 1, 4, 20, 1500, 4000, false,
		{.gap_ms = 500,
			.damage = 8,
			.version = 20,
			.raise = 12,
			.crash = 2,
			.partition = 2,
			.heal = 4,
			CLIENTS,
			LINKS}},
	{"targets", 1, 3, 0, 0, 0, 0, 0, false, {ERASE}},
	{"outage", 2, 5, 1, 0, 0, 0, 0, false,
		{.peer_repeat_permille = 10,
			.peer_delay_ms = 4,
			.segment_repeat_permille = 20,
			.segment_delay_ms = 10,
			.drift_ppm = 200}},
	{"convert", 1, 5, 1, 6, 40, 800, 4000, false,
		{.gap_ms = 600,
			.crash = 3,
			.power = 1,
			.stop = 1,
			.pause = 2,
			.partition = 4,
			.oneway = 1,
			.heal = 10,
			.disk_slow = 1,
			.disk_fail = 1,
			.step_down = 1,
			.host = 8,
			.free_lease = 1,
			.settings = 1,
			CLIENTS,
			LINKS}},
	{"converterase", 1, 5, 1, 4, 6, 0, 0, false, {ERASE}},
	{"convertrollout", 1, 5, 1, 4, 6, 0, 0, false, {ERASE}},
	{"permissions", 1, 3, 0, 0, 0, 0, 0, false, {ERASE}},
};
/* A mode's number is part of its seed, so the modes from `secrets` on are numbered after all others,
 * each followed by its twin. The last ones have no twin. */
#define LATER_MODES 8
#define LAST_MODES  23
#define MODES       (sizeof modes / sizeof modes[0] - LATER_MODES - LAST_MODES)
#define SECRETS     (2 * MODES - 1)
#define IDENTITY    (SECRETS + 2 * (size_t)LATER_MODES)
#define COUNT       (IDENTITY + LAST_MODES)

static void run_secrets(struct sim *sim);
static void run_erase(struct sim *sim);
static void run_rollout(struct sim *sim);
static void run_identity(struct sim *sim);
static void run_stops(struct sim *sim);
static void run_plain_fleet(struct sim *sim);
static void run_pair(struct sim *sim);
static void upgrade_options(struct sim *sim, struct sim_options *options);
static void run_plain(struct sim *sim);
static void damage_options(struct sim *sim, struct sim_options *options);
static void run_damage(struct sim *sim);

/* Modes that follow a script of their own instead of drawing faults. */
static const struct script {
	const char *mode;
	void (*options)(struct sim *sim, struct sim_options *options);
	void (*run)(struct sim *sim);
} scripts[] = {
	{"upgrade", upgrade_options, run_plain},
	{"rack", sim_rack_options, sim_rack_run},
	{"suspend", sim_suspend_options, sim_suspend_run},
	{"secrets", sim_secret_options, run_secrets},
	{"erase", sim_erase_options, run_erase},
	{"erasetwo", sim_erase_options, run_erase},
	{"rollout", sim_rollout_options, run_rollout},
	{"rollouttwo", sim_rollout_options, run_rollout},
	{"timeerase", sim_erase_options, run_erase},
	{"timerollout", sim_rollout_options, run_rollout},
	{"identity", sim_fleet_options, run_identity},
	{"stops", sim_fleet_options, run_stops},
	{"eraseupgrade", sim_erase_options, run_erase},
	{"rolloutupgrade", sim_rollout_options, run_rollout},
	{"secretsupgrade", sim_secret_options, run_secrets},
	{"faults", sim_progress_options, sim_progress_run},
	{"switches", sim_switch_options, sim_switch_run},
	{"rolloutbooted", sim_rollout_options, run_rollout},
	{"stopsbooted", sim_fleet_options, run_stops},
	{"plans", sim_fleet_options, run_stops},
	{"rolloutparallel", sim_rollout_options, run_rollout},
	{"pair", sim_pair_options, run_pair},
	{"snapshots", sim_revert_options, sim_revert_run},
	{"damage", damage_options, run_damage},
	{"damageerase", sim_erase_options, run_erase},
	{"targets", sim_fleet_target_options, run_plain_fleet},
	{"outage", sim_outage_options, sim_outage_run},
	{"convert", upgrade_options, run_plain},
	{"converterase", sim_erase_options, run_erase},
	{"convertrollout", sim_rollout_options, run_rollout},
	{"permissions", sim_fleet_permission_options, run_plain_fleet},
};

/* The IPv4 modes are followed by one with IPv6 for each of them, except `upgrade`, which has IPv6
 * in some of its seeds. */
static unsigned base_of(unsigned mode)
{
	if (mode < MODES)
		return mode;
	if (mode >= IDENTITY)
		return (unsigned)(MODES + LATER_MODES + (mode - IDENTITY));
	if (mode >= SECRETS)
		return (unsigned)(MODES + (mode - SECRETS) / 2);
	unsigned base = 0;
	for (unsigned left = mode - (unsigned)MODES; left > 0 || modes[base].chaos.version > 0;
		base++)
		left -= modes[base].chaos.version == 0;
	return base;
}

static bool has_ipv6(unsigned mode)
{
	if (mode >= IDENTITY)
		return false;
	return mode >= SECRETS ? (mode - SECRETS) % 2 == 1 : mode >= MODES;
}

unsigned sim_mode_count(void)
{
	return COUNT;
}

const char *sim_mode_name(unsigned mode)
{
	static char names[COUNT][16];

	if (mode >= sim_mode_count())
		return "?";
	if (names[mode][0] == '\0')
		snprintf(names[mode], sizeof names[mode], "%s%s", modes[base_of(mode)].name,
			has_ipv6(mode) ? "6" : "");
	return names[mode];
}

unsigned sim_mode_named(const char *name)
{
	unsigned mode = 0;

	while (mode < sim_mode_count() && strcmp(sim_mode_name(mode), name) != 0)
		mode++;
	return mode;
}

static const struct script *script_of(unsigned mode)
{
	for (size_t i = 0; i < sizeof scripts / sizeof scripts[0]; i++)
		if (strcmp(scripts[i].mode, modes[base_of(mode)].name) == 0)
			return &scripts[i];
	return NULL;
}

static void draw_ipv6(struct sim *sim, struct sim_options *options)
{
	options->ipv6 = true;
	if (options->subnets == 1)
		options->subnets = 2;
	options->poolless[1] = sim_chance(sim, 500);
	options->poolless[2] = sim_chance(sim, 500);
	options->clients += options->clients < 4 ? 2 : 0;
}

/* One draw a statement: the order of arguments and initialisers is the compiler's. */
static void draw_times(struct sim *sim, const struct mode *m, struct sim_options *options)
{
	unsigned lease_max_s = sim_chance(sim, 500) ? 20 : 60;
	unsigned mclt_max_s = sim_chance(sim, 500) ? 6 : 15;

	options->lease_s = sim_between(sim, 10, lease_max_s);
	options->mclt_s = sim_between(sim, 3, mclt_max_s);
	options->offer_s = sim_between(sim, 3, 20);
	options->decline_s = sim_between(sim, 3, 20);
	/* With more, a crowd is served only as fast as the nodes give back. */
	options->reserve_percent = sim_chance(sim, 700) ? 0 : sim_between(sim, 10, 75);
	options->chaos_us = sim_between(sim, 8, 20) * (uint64_t)SIM_S;
	if (!m->chaos.is_slow)
		return;
	options->lease_s = sim_between(sim, 10, 15);
	options->mclt_s = sim_between(sim, 8, 20);
	options->chaos_us = sim_between(sim, 40, 90) * (uint64_t)SIM_S;
}

void sim_mode_options(
	struct sim *sim, unsigned mode, uint64_t seed, struct sim_options *ret_options)
{
	const struct mode *m = &modes[base_of(mode)];
	unsigned nodes = sim_between(sim, m->nodes_min, m->nodes_max);

	if (nodes > 3 && sim_chance(sim, 600) && m->nodes_min <= 3)
		nodes = 3;
	*ret_options = (struct sim_options){
		.seed = seed,
		.mode = mode,
		.nodes = nodes,
		/* Damage may wait for the next scan, and then blocks addresses for an MCLT. */
		.heal_us = m->chaos.damage > 0 ? 3 * HEAL_US : HEAL_US,
		.check_answers = m->check_answers,
		.retains_leases = seed % 4 >= 2,
		.has_first_boot = strstr(m->name, "booted") != NULL,
		.has_plans = strcmp(m->name, "plans") == 0,
		.has_targets = strcmp(m->name, "targets") == 0,
		.is_parallel = strcmp(m->name, "rolloutparallel") == 0,
		.converts = strstr(m->name, "convert") != NULL,
	};
	if (m->chaos.version > 0 || ret_options->converts)
		ret_options->level = STATE_LEVEL_MIN;
	ret_options->witnesses = m->witnesses_max > 0 &&
				 ((nodes == 2 && m->chaos.revert == 0) || sim_chance(sim, 200));
	unsigned low = m->clients_min, high = m->clients_max;
	if (sim_chance(sim, 700))
		high = (low + high) / 2;
	ret_options->clients = sim_between(sim, low, high);
	/* Behind relays nobody can be asked for an address. */
	ret_options->subnets = sim_chance(sim, m->chaos.restore > 0 ? 400 : 750)
				       ? 1
				       : sim_between(sim, 2, SIM_SUBNETS_MAX);
	draw_times(sim, m, ret_options);
	unsigned each = ret_options->clients / ret_options->subnets + 1;
	unsigned permille = sim_between(sim, m->pool_permille_min, m->pool_permille_max);
	ret_options->pool_size = each * permille / 1000 + 3;
	if (ret_options->pool_size > SIM_SECOND_POOL - 20)
		ret_options->pool_size = SIM_SECOND_POOL - 20;
	/* Where operators are at work. */
	ret_options->shared_link =
		m->chaos.pool > 0 && ret_options->subnets > 1 && sim_chance(sim, 500);
	ret_options->hosts =
		m->chaos.is_slow || sim_chance(sim, 500) ? ret_options->clients / 4 : 0;
	const struct script *script = script_of(mode);
	if (script != NULL)
		script->options(sim, ret_options);
	if (has_ipv6(mode) || ret_options->ipv6)
		draw_ipv6(sim, ret_options);
}

void sim_mode_chaos(struct sim *sim, unsigned mode)
{
	sim->chaos = modes[base_of(mode)].chaos;
	/* Some runs lose much, some nothing. */
	if (sim_chance(sim, 200))
		sim->chaos.peer_loss_permille *= 10;
	if (sim_chance(sim, 200))
		sim->chaos.peer_loss_permille = sim->chaos.peer_repeat_permille = 0;
	sim_vary_links(sim);
}

/* Whoever was lost is replaced while the chaos goes on, as far as it lets us. */
static void replace_lost(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);

	if (sim->joins_due == 0 || leader == NULL || !sim_chance(sim, 300))
		return;
	sim->joins_due--;
	sim_join(sim, leader, false);
}

/* `act` is one draw of the mode's own operator; NULL: it has none. */
static void run_chaos(struct sim *sim, void (*act)(struct sim *sim))
{
	sim_vary_clients(sim);
	for (unsigned i = 0; i < sim->client_count; i++)
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, 3 * SIM_S));
	sim_run_until(sim, sim->now_us + SIM_S);
	sim_trace(sim, SIM_TRACE_PHASE, -1, -1, 0, 0, "the chaos begins");
	sim->chaotic = true;
	if (sim->options.converts)
		sim_convert_plan(sim);
	uint64_t until_us = sim->now_us + sim->options.chaos_us;
	sim_post(sim, 1, &(struct sim_event){.kind = SIM_EVENT_CHAOS});
	while (sim->now_us < until_us + sim->skipped_us || sim->now_us < sim->conversion.end_us) {
		sim_run_until(sim, sim->now_us + 200 * SIM_MS);
		replace_lost(sim);
		if (act != NULL)
			act(sim);
		if (sim->survivor != NULL && sim_chance(sim, 30))
			sim_disaster_take_over(sim);
	}
	while (sim->survivor != NULL) {
		sim_run_until(sim, sim->now_us + 200 * SIM_MS);
		sim_disaster_take_over(sim);
	}
}

static void upgrade_options(struct sim *sim, struct sim_options *options)
{
	options->ipv6 = sim_chance(sim, 300);
}

static void run_plain(struct sim *sim)
{
	run_chaos(sim, NULL);
}

static void run_pair(struct sim *sim)
{
	sim_pair_setup(sim);
	run_chaos(sim, sim_pair_act);
}

static void damage_options(struct sim *sim, struct sim_options *options)
{
	options->witnesses = options->nodes > 1 && sim_chance(sim, 150);
	options->ipv6 = sim_chance(sim, 200);
}

/* A node that joins gets a snapshot, perhaps from the damaged one. */
static void join_sometimes(struct sim *sim)
{
	if (sim->node_count + sim->joins_due < 5 && sim_chance(sim, 10))
		sim->joins_due++;
}

static void run_damage(struct sim *sim)
{
	run_chaos(sim, join_sometimes);
}

static void run_secrets(struct sim *sim)
{
	sim_secret_setup(sim);
	run_chaos(sim, sim_secret_act);
}

static void run_erase(struct sim *sim)
{
	sim_erase_setup(sim, NULL);
	run_chaos(sim, sim_erase_act);
	sim_erase_finish(sim);
}

static void run_rollout(struct sim *sim)
{
	sim_rollout_setup(sim);
	run_chaos(sim, sim_rollout_act);
	sim_rollout_finish(sim);
}

static void run_fleet(struct sim *sim, unsigned variety_permille)
{
	sim_fleet_setup(sim, variety_permille);
	run_chaos(sim, sim_fleet_act);
	sim_fleet_finish(sim);
}

static void run_identity(struct sim *sim)
{
	run_fleet(sim, 1000);
}

static void run_stops(struct sim *sim)
{
	run_fleet(sim, sim->options.has_plans ? 400 : 150);
}

static void run_plain_fleet(struct sim *sim)
{
	run_fleet(sim, 0);
}

void sim_mode_run(struct sim *sim)
{
	sim->link_answers = sim->chaos.asks_link || sim->chaos.restore + sim->chaos.left > 0;
	const char *name = modes[base_of(sim->options.mode)].name;
	if (!sim->options.has_targets && !sim->options.has_days)
		sim_address_choose(
			sim, strcmp(name, "service") == 0 || strcmp(name, "switches") == 0);
	sim_setup(sim);
	sim_post(sim, 1, &(struct sim_event){.kind = SIM_EVENT_CHECK});
	const struct script *script = script_of(sim->options.mode);
	if (script != NULL)
		script->run(sim);
	else
		run_plain(sim);
	sim_heal(sim);
	sim_check_healed(sim);
	sim_convert_check_healed(sim);
}
