/* sim_fleet.c: the hardware and a run of the modes with a ledger.
 *
 * The machines first boot on a healthy cluster, so that the ledger knows what the cluster has seen.
 * After the faults, machines whose identity is not ambiguous must get their installation.
 */
#include "tests/sim/cluster/fleet/sim_fleet.h"
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/mem.h"

#include <stdlib.h>

#define STEP_US    (100 * SIM_MS)
#define BOOT_US    (2 * (uint64_t)SIM_S)
#define RECORD_US  (3 * (uint64_t)SIM_S) /* until what a node has seen is replicated */
#define INSTALL_US (25 * (uint64_t)SIM_S)
#define ANSWER_US  (60 * (uint64_t)SIM_S)
#define SWITCHES   FLEET_BRIDGE
#define CROWD      34 /* boards; the cluster ignores a UUID that more than 32 have */

static bool varies(struct fleet *fleet, unsigned permille)
{
	return sim_chance(fleet->sim, permille * fleet->variety_permille / 1000);
}

static unsigned spare_of(const struct fleet *fleet)
{
	return fleet->ledger.machine_count - 1;
}

/* ---- hardware */

static void connect_to(struct ledger_machine *machine, unsigned relay)
{
	machine->relay = relay;
	machine->subnet = relay == FLEET_BRIDGE ? 0 : relay == 3 ? 1 : relay;
}

/* An odd machine may share its UUID or its circuit ID with the one before it. */
static void draw_machine(struct fleet *fleet, unsigned at)
{
	struct ledger_machine *machine = &fleet->ledger.machines[at];
	struct ledger_machine *other = at % 2 == 1 && at != spare_of(fleet) ? machine - 1 : NULL;
	const bool has_plans = fleet->sim->options.has_plans;

	*machine = (struct ledger_machine){.uuid = at + 1, .cards = {2 * at, 2 * at + 1}};
	machine->port_count = varies(fleet, has_plans ? 1500 : 450) ? 2 : 1;
	machine->client_id = varies(fleet, 350) ? at + 1 : 0;
	machine->is_id_on_disk = machine->client_id == 0 || varies(fleet, 400);
	machine->disks = (struct ledger_disks){
		has_plans ? 2 : sim_between(fleet->sim, 1, 2), {2 * at + 1, 2 * at + 2}};
	connect_to(machine, sim_random(fleet->sim, SWITCHES + 1));
	for (unsigned port = 0; machine->relay != 0 && port < 2; port++)
		machine->circuits[port] = 2 * at + port + 1;
	if (other != NULL && other->relay != 0 && varies(fleet, 450)) {
		connect_to(machine,
			(other->relay + sim_random(fleet->sim, SWITCHES - 1)) % SWITCHES + 1);
		machine->circuits[0] = other->circuits[0];
		machine->circuits[1] = 2 * at + 2;
	} else if (other != NULL && other->uuid != LEDGER_PLACEHOLDER && !other->is_unseen &&
		   varies(fleet, 350)) {
		machine->uuid = other->uuid;
		machine->shares_uuid = other->shares_uuid = true;
		machine->port_count = other->port_count = 1;
	} else if (varies(fleet, has_plans ? 1000 : 150)) {
		machine->uuid = LEDGER_PLACEHOLDER;
	} else if (machine->relay == 0 && varies(fleet, 400)) {
		machine->is_unseen = true;
		machine->port_count = 1;
		machine->client_id = 0;
	}
}

static bool shares_circuit(const struct fleet *fleet, unsigned at)
{
	const struct ledger_machine *machines = fleet->ledger.machines;

	return machines[at].relay != 0 && machines[at].circuits[0] == machines[at ^ 1].circuits[0];
}

static void draw_software(struct fleet *fleet, unsigned at)
{
	const struct ledger_machine *hardware = &fleet->ledger.machines[at];
	struct fleet_machine *machine = &fleet->machines[at];

	*machine = (struct fleet_machine){.at = at, .has_system = true};
	machine->firmware_id =
		varies(fleet, 600) ? sim_random(fleet->sim, FLEET_FIRMWARE_IDS) : FLEET_ID_OF_MAC;
	machine->swaps_uuid = varies(fleet, 300);
	machine->has_ip6 = !hardware->is_unseen && varies(fleet, 500);
	machine->has_vlan =
		hardware->subnet != 0 && !shares_circuit(fleet, at) && varies(fleet, 250);
}

static void draw_network(struct fleet *fleet)
{
	struct ledger_machine *first = &fleet->ledger.machines[0];

	if (varies(fleet, 500))
		fleet->nameless_switches = sim_random(fleet->sim, 2 << SWITCHES);
	fleet->ledger.may_share_link = varies(fleet, shares_circuit(fleet, 0) ? 700 : 200);
	fleet->identifies_by_id = !fleet->ledger.may_share_link && varies(fleet, 200);
	if (first->uuid != LEDGER_PLACEHOLDER && !first->is_unseen && varies(fleet, 80)) {
		fleet->ledger.crowd_uuid = first->uuid;
		first->shares_uuid = true;
		first->port_count = 1;
	}
}

struct ledger_identity fleet_draw_identity(struct fleet *fleet, unsigned machine)
{
	enum {
		BY_MAC,
		BY_MACS,
		BY_MAC_AND_ID,
		BY_MAC_AND_UUID,
		BY_UUID,
		BY_CLIENT_ID,
		BY_CIRCUIT,
		BY_PORT,
		KINDS
	};
	const struct ledger_machine *hardware = &fleet->ledger.machines[machine];
	struct ledger_identity identity = {.subnet = hardware->subnet};
	unsigned kind = varies(fleet, 1000) ? sim_random(fleet->sim, KINDS) : BY_MAC;

	if (shares_circuit(fleet, machine) &&
		varies(fleet, fleet->ledger.may_share_link ? 800 : 400))
		kind = BY_CIRCUIT;
	if (fleet->ledger.has_targets)
		kind = BY_MACS;
	identity.has_reservation = sim_chance(fleet->sim, 700);
	if (kind == BY_MAC_AND_UUID || kind == BY_UUID)
		identity.uuid = hardware->uuid;
	if (kind == BY_MAC_AND_ID || kind == BY_CLIENT_ID ||
		(kind >= BY_CIRCUIT && hardware->relay == 0))
		identity.client_id = hardware->client_id;
	if (kind >= BY_CIRCUIT)
		identity.circuit = hardware->circuits[0];
	if (kind == BY_PORT && fleet_has_remote_id(fleet, hardware->relay))
		identity.relay = hardware->relay;
	if (identity.circuit != 0 && !shares_circuit(fleet, machine)) {
		identity.has_reservation6 = sim_chance(fleet->sim, 400);
		identity.has_second_reservation = identity.has_reservation &&
						  hardware->subnet != 0 &&
						  sim_chance(fleet->sim, 400);
	}
	if (kind <= BY_MAC_AND_UUID || identity.uuid + identity.client_id + identity.circuit == 0)
		identity.cards = UINT32_C(1) << hardware->cards[0];
	if (kind == BY_MACS && hardware->port_count == 2)
		identity.cards |= UINT32_C(1) << hardware->cards[1];
	return identity;
}

void fleet_take_card(struct fleet *fleet, unsigned at, unsigned port, unsigned card)
{
	struct ledger_machine *machine = &fleet->ledger.machines[at];

	sim_trace(fleet->sim, SIM_TRACE_CLIENT, -1, (int)at, 0, card, "gets this card");
	fleet_boot_restart(fleet, &fleet->machines[at]);
	machine->cards[port] = card;
	machine->has_exchanged_part = true;
	ledger_forget_plans(&fleet->ledger, at);
	if (port == 0) {
		machine->seen_host = 0;
		machine->was_seen = false;
	}
}

/* A client identifier that only the system has moves with its disk. */
static void take_disk(struct fleet *fleet, unsigned at, unsigned client_id)
{
	struct ledger_machine *machine = &fleet->ledger.machines[at];

	sim_trace(fleet->sim, SIM_TRACE_CLIENT, -1, (int)at, 0, client_id,
		"gets the disk with this id");
	fleet_boot_restart(fleet, &fleet->machines[at]);
	fleet->machines[at].has_system = true;
	ledger_forget_plans(&fleet->ledger, at);
	machine->client_id = client_id;
	machine->has_exchanged_part = true;
	machine->seen_host = 0;
}

/* Two machines exchange their disks or a card. The cables stay where they are. */
static void exchange_parts(struct fleet *fleet, unsigned from)
{
	const struct ledger_machine *machines = fleet->ledger.machines;
	unsigned to = (from + 1 + sim_random(fleet->sim, spare_of(fleet) - 1)) % spare_of(fleet);
	unsigned port = machines[to].port_count - 1, card = machines[to].cards[port];
	unsigned client_id = machines[to].client_id;

	if (machines[from].is_unseen || machines[to].is_unseen)
		return;
	if (machines[from].is_id_on_disk && machines[to].is_id_on_disk &&
		machines[from].client_id != client_id && sim_chance(fleet->sim, 700)) {
		take_disk(fleet, to, machines[from].client_id);
		take_disk(fleet, from, client_id);
	} else {
		fleet_take_card(fleet, to, port, machines[from].cards[0]);
		fleet_take_card(fleet, from, 0, card);
	}
}

/* ---- before the faults */

static void await_operator(struct fleet *fleet)
{
	struct sim *sim = fleet->sim;
	uint64_t until_us = sim->now_us + ANSWER_US;

	while (!fleet_operator_poll(fleet->op)) {
		if (sim->now_us > until_us)
			sim_fail(sim, SIM_STUCK, "a healthy cluster does not answer the operator");
		sim_run_until(sim, sim->now_us + 10 * SIM_MS);
	}
}

static void switch_all_off(struct fleet *fleet)
{
	for (unsigned i = 0; i < fleet->ledger.machine_count; i++)
		fleet_boot_switch_off(fleet, &fleet->machines[i]);
}

/* Does the firmware's request show the cluster that the machine is this host? */
static bool shows_host(const struct ledger_machine *machine, const struct ledger_host *host)
{
	if (host->identity.cards != 0)
		return true;
	return !machine->is_unseen && (host->identity.client_id == 0 || !machine->is_id_on_disk);
}

/* A host with the same circuit ID and a reservation in the machine's subnet has the narrower scope. */
static bool is_shadowed(const struct fleet *fleet, unsigned machine)
{
	const struct ledger_host *hosts = fleet_operator_site(fleet->op)->hosts;
	const struct ledger_identity *own = &hosts[machine].identity;

	for (unsigned i = 0; own->cards == 0 && own->circuit != 0 && i < LEDGER_MACHINES; i++)
		if (i != machine && hosts[i].id != 0 && hosts[i].identity.circuit == own->circuit &&
			hosts[i].identity.has_reservation &&
			hosts[i].identity.subnet == own->subnet)
			return true;
	return false;
}

static void commission(struct fleet *fleet)
{
	struct sim *sim = fleet->sim;
	const unsigned count = sim->options.has_targets ? FLEET_STRANGER : spare_of(fleet);
	const unsigned inspected_permille =
		sim->options.has_plans || sim->options.has_targets ? 700 : 400;
	uint32_t inspected = 0;

	for (unsigned i = 0; i < count; i++) {
		if (!varies(fleet,
			    i % 2 == 1 && shares_circuit(fleet, i) && !fleet->ledger.may_share_link
				    ? 700
				    : 150))
			fleet_operator_add(fleet->op, i);
		await_operator(fleet);
		if (fleet_operator_site(fleet->op)->hosts[i].id != 0 &&
			sim_chance(sim, inspected_permille)) {
			fleet_operator_inspect(fleet->op, i);
			inspected |= UINT32_C(1) << i;
		}
		await_operator(fleet);
	}
	for (unsigned i = 0; fleet->ledger.crowd_uuid != 0 && i < CROWD; i++)
		fleet_dhcp_send_of_crowd(fleet, fleet->ledger.crowd_uuid);
	for (unsigned i = 0; i < spare_of(fleet); i++)
		fleet_boot_restart(fleet, &fleet->machines[i]);
	sim_run_until(sim, sim->now_us + BOOT_US);
	for (unsigned i = 0; i < spare_of(fleet); i++) {
		struct ledger_machine *machine = &fleet->ledger.machines[i];
		const struct ledger_host *host = &fleet_operator_site(fleet->op)->hosts[i];

		machine->was_seen = fleet->machines[i].ip != 0 && !machine->is_unseen;
		machine->seen_host =
			machine->was_seen && shows_host(machine, host) && !is_shadowed(fleet, i)
				? host->id
				: 0;
	}
	sim_run_until(sim, sim->now_us + RECORD_US);
	if (sim->options.has_targets)
		fleet_target_await_inventories(fleet, inspected);
}

void sim_fleet_options(struct sim *sim, struct sim_options *options)
{
	options->has_fleet = true;
	options->clients = LEDGER_CARDS;
	options->subnets = SIM_SUBNETS_MAX;
	options->hosts = 0;
	options->pool_size = 60;
	options->lease_s = sim_between(sim, 10, 20);
	options->chaos_us = sim_between(sim, 15, 25) * (uint64_t)SIM_S;
}

/* Most faults of identity and state need no failure, and a failure leaves less time for boots. */
static void draw_faults(struct sim *sim)
{
	struct sim_chaos *chaos = &sim->chaos;

	/* After a disaster, the ledger would not know which inventories the cluster has, or
	 * when its feature level was raised. */
	switch (sim_between(sim, sim->options.has_targets || sim->options.level != 0 ? 2 : 0, 7)) {
	case 0: chaos->recover = 4; break;
	case 1: chaos->restore = 12; break;
	case 2:
	case 3: break;
	default: chaos->gap_ms = 60000;
	}
	sim->link_answers = chaos->restore > 0;
}

void sim_fleet_setup(struct sim *sim, unsigned variety_permille)
{
	struct fleet *fleet = sim->fleet = mem_calloc(1, sizeof *fleet);
	char text[120];

	fleet->sim = fleet->ledger.sim = sim;
	fleet->variety_permille = variety_permille;
	if (model_state_level(replica_model(sim->node[0].replica)) < state_level_max())
		fleet->ledger.upgrade = (struct ledger_interval){LEDGER_NEVER, LEDGER_NEVER};
	if (sim->options.has_days && sim_chance(sim, 200))
		fleet->ledger.time_limit_s = 30 * LEDGER_HOUR_S;
	fleet->ledger.machine_count = sim_between(sim, LEDGER_MACHINES - 1, LEDGER_MACHINES);
	for (unsigned i = 0; i < fleet->ledger.machine_count; i++)
		draw_machine(fleet, i);
	draw_network(fleet);
	if (sim->options.has_targets)
		fleet_target_setup(fleet);
	for (unsigned i = 0; i < fleet->ledger.machine_count; i++) {
		const struct ledger_machine *machine = &fleet->ledger.machines[i];

		draw_software(fleet, i);
		snprintf(text, sizeof text, "has UUID %u, %u ports, id %u%s, circuit %u/%u%s%s%s",
			machine->uuid, machine->port_count, machine->client_id,
			machine->is_id_on_disk ? " on disk" : "", machine->relay,
			machine->circuits[0],
			fleet_has_remote_id(fleet, machine->relay) ? ", remote ID" : "",
			fleet->machines[i].has_ip6 ? ", IPv6" : "",
			machine->is_unseen ? ", other DHCP server" : "");
		sim_trace(sim, SIM_TRACE_PHASE, -1, (int)i, 0, 0, text);
	}
	fleet->op = fleet_operator_new(fleet, sim_between(sim, 250, 700));
	sim->calm_links = fleet->is_calm = true;
	fleet_site_setup(fleet, varies(fleet, 600) ? LEDGER_UNKNOWN : LEDGER_LOCAL);
	commission(fleet);
	sim->calm_links = fleet->is_calm = false;
	draw_faults(sim);
}

/* ---- during the faults */

/* Without a UUID, only the cards that an installer lists show that it runs in a locked machine. */
static bool move_into_locked(struct fleet *fleet, unsigned from)
{
	const struct ledger_machine *machines = fleet->ledger.machines;

	for (unsigned to = 0; !machines[from].is_unseen && to < spare_of(fleet); to++) {
		const unsigned card = machines[to].cards[1];

		if (to == from || machines[to].uuid != LEDGER_PLACEHOLDER ||
			machines[to].port_count < 2 || machines[to].has_exchanged_part ||
			!ledger_site_is_locked(fleet_operator_site(fleet->op), to))
			continue;
		fleet_take_card(fleet, to, 1, machines[from].cards[0]);
		fleet_take_card(fleet, from, 0, card);
		return true;
	}
	return false;
}

/* A report that was acknowledged from a journal stays there for as long as there is no quorum. */
static void postpone_records(struct fleet *fleet)
{
	struct sim *sim = fleet->sim;

	if (sim_node_leader(sim) != NULL)
		return;
	for (unsigned i = 0; i < fleet->ledger.start_count; i++)
		if (fleet->ledger.starts[i].recorded_us > sim->now_us)
			fleet->ledger.starts[i].recorded_us = sim->now_us + FLEET_JOURNAL_US;
}

/* A card matters most when it moves while its host is armed. */
void sim_fleet_act(struct sim *sim)
{
	struct fleet *fleet = sim->fleet;
	const struct ledger *ledger = &fleet->ledger;

	postpone_records(fleet);
	if (!fleet_operator_poll(fleet->op))
		return;
	const struct ledger_arming *newest =
		ledger->arming_count > 0 ? &ledger->armings[ledger->arming_count - 1] : NULL;
	const bool is_recent = newest != NULL && sim->now_us - newest->time.until_us < 300 * SIM_MS;

	if (is_recent && sim->options.has_plans && newest->profile == LEDGER_PERMIT &&
		newest->time.from_us != LEDGER_NEVER && move_into_locked(fleet, newest->machine))
		return;
	if (sim->options.has_targets)
		fleet_target_act(fleet);
	if (is_recent && varies(fleet, 150))
		exchange_parts(fleet, newest->machine);
	else
		fleet_operator_draw(fleet->op);
}

void sim_fleet_on_disaster(struct sim *sim)
{
	if (sim->fleet != NULL)
		fleet_operator_on_disaster(sim->fleet->op);
}

/* ---- after the faults */

static bool is_unambiguous(const struct fleet *fleet, const struct ledger_host *host, unsigned at)
{
	const struct ledger_machine *machine = &fleet->ledger.machines[at];

	if (host->id == 0 || machine->has_exchanged_part || !shows_host(machine, host))
		return false;
	if (fleet->identifies_by_id && machine->subnet == 2 &&
		(host->identity.client_id == 0 || machine->is_id_on_disk))
		return false;
	/* Two ports with one UUID look like two boards. */
	if (machine->port_count == 2 && host->identity.cards == 0 && host->identity.uuid != 0)
		return false;
	if (machine->shares_uuid && (host->identity.cards == 0 || !machine->was_seen))
		return false;
	return !shares_circuit(fleet, at) || host->identity.circuit == 0 ||
	       host->identity.relay != 0;
}

static void unlock_all(struct fleet *fleet)
{
	struct ledger_site site = *fleet_operator_site(fleet->op);

	site.is_group_locked = false;
	site.kept_locks = 0;
	for (unsigned i = 0; i < fleet->ledger.machine_count; i++)
		site.hosts[i].is_locked = false;
	fleet_operator_apply(fleet->op, &site);
	await_operator(fleet);
}

/* Removes the hosts that might also mean a machine that is to be installed. Returns those machines as
 * bits. */
static uint32_t tidy_site(struct fleet *fleet)
{
	struct ledger_site site = *fleet_operator_site(fleet->op);
	uint32_t machines = 0;

	for (unsigned i = 0; i < fleet->ledger.machine_count; i++) {
		struct ledger_host *host = &site.hosts[i];

		host->usual = LEDGER_LOCAL;
		if (fleet->ledger.has_targets)
			fleet_target_repair(fleet, i, host);
		if (is_unambiguous(fleet, host, i))
			machines |= UINT32_C(1) << i;
		else
			host->id = 0;
	}
	fleet_operator_apply(fleet->op, &site);
	await_operator(fleet);
	return machines;
}

/* Returns the machines that are not done yet. */
static uint32_t switch_off_installed(
	struct fleet *fleet, uint32_t machines, const struct ledger_arming *const *armings)
{
	for (unsigned i = 0; i < fleet->ledger.machine_count; i++) {
		struct fleet_machine *machine = &fleet->machines[i];

		if ((machines >> i & 1) == 0)
			continue;
		machine->has_renewed = machine->has_renewed && armings[i]->is_installed;
		if (machine->has_renewed) {
			fleet_boot_switch_off(fleet, machine);
			machines &= ~(UINT32_C(1) << i);
		}
	}
	return machines;
}

static void install(struct fleet *fleet, uint32_t machines)
{
	struct sim *sim = fleet->sim;
	const struct ledger_arming *armings[LEDGER_MACHINES] = {NULL};

	for (unsigned i = 0; i < fleet->ledger.machine_count; i++) {
		if ((machines >> i & 1) == 0)
			continue;
		armings[i] = fleet_operator_install(fleet->op, i);
		await_operator(fleet);
		fleet->machines[i].expected = &armings[i]->host;
	}
	sim_run_until(sim, sim->now_us + SIM_S); /* every node then has the armings */
	for (unsigned i = 0; i < fleet->ledger.machine_count; i++)
		if (armings[i] != NULL)
			fleet_boot_restart(fleet, &fleet->machines[i]);
	uint64_t until_us = sim->now_us + INSTALL_US;
	while (machines != 0 && sim->now_us < until_us) {
		sim_run_until(sim, sim->now_us + STEP_US);
		(void)fleet_operator_poll(fleet->op);
		machines = switch_off_installed(fleet, machines, armings);
	}
	for (unsigned i = 0; i < fleet->ledger.machine_count; i++)
		if ((machines >> i & 1) != 0)
			sim_rule_violate(sim, SIM_RULE_NOT_INSTALLED, i,
				"is armed on a healthy cluster, but does not %s",
				armings[i]->is_installed ? "start its system" : "get installed");
}

void sim_fleet_finish(struct sim *sim)
{
	struct fleet *fleet = sim->fleet;

	sim_heal(sim);
	sim->calm_links = fleet->is_calm = true;
	switch_all_off(fleet);
	/* The installations take a third of such a run. */
	if ((sim->options.has_targets || sim->options.has_days) && sim_chance(sim, 750))
		return;
	sim_check_healed(sim);
	/* Addresses are withheld while leases may run that the cluster has lost. */
	if (fleet->ledger.disaster_us != 0)
		sim_run_until(sim, sim->now_us + (sim->lease_max_s + sim->options.mclt_s) * SIM_S);
	await_operator(fleet);
	fleet_operator_add(fleet->op, spare_of(fleet));
	await_operator(fleet);
	unlock_all(fleet);
	install(fleet, tidy_site(fleet));
	switch_all_off(fleet);
}

/* That of a failed run may still be referred to by what it left behind. */
void sim_fleet_reset(struct sim *sim)
{
	if (sim->fleet != NULL && sim->failure == SIM_OK) {
		fleet_operator_free(sim->fleet->op);
		free(sim->fleet);
	}
	sim->fleet = NULL;
}
