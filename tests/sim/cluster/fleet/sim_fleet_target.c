/* sim_fleet_target.c: the hardware of the mode `targets`, which changes without the operator's
 * knowledge. Each change restarts the machine, so a running installer never sees one. */
#include "tests/sim/cluster/fleet/sim_fleet.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_trace.h"

#include <string.h>

#define FIRST_NEW_SERIAL 100
#define INSPECTION_US    (30 * (uint64_t)SIM_S)

/* Machine 0 begins with two disks of one size, and machines 1 and 2 with different ones. */
uint64_t fleet_disk_bytes(const struct fleet *fleet, unsigned serial)
{
	const bool is_large = fleet->ledger.has_targets && serial > 2 && serial % 2 == 0;

	return is_large ? UINT64_C(4000000000000) : UINT64_C(99000000000);
}

/* Most faults of a target need no second node, and a run with one node costs a third. */
void sim_fleet_target_options(struct sim *sim, struct sim_options *options)
{
	sim_fleet_options(sim, options);
	if (sim_chance(sim, 700))
		options->nodes = 1;
	options->chaos_us = sim_between(sim, 12, 18) * (uint64_t)SIM_S;
}

void fleet_target_setup(struct fleet *fleet)
{
	struct sim *sim = fleet->sim;
	struct ledger *ledger = &fleet->ledger;
	struct fleet_troubles *troubles = &fleet->troubles;

	ledger->has_targets = true;
	ledger->machine_count = FLEET_STRANGER + 2;
	for (unsigned i = 0; i < ledger->machine_count; i++) {
		ledger->machines[i].disks.count = 2;
		ledger->machines[i].port_count = sim_between(sim, 1, 2);
	}
	troubles->disks_die = sim_chance(sim, 400);
	troubles->disks_appear = sim_chance(sim, 400);
	troubles->names_swap = sim_chance(sim, 400);
	troubles->card_moves = sim_chance(sim, 500);
	troubles->has_media = sim_chance(sim, 400);
	troubles->has_overrides = sim_chance(sim, 200);
	troubles->port = sim_random(sim, ledger->machines[0].port_count);
}

static bool lacks_inventory(struct sim *sim, void *ctx)
{
	const struct ledger_machine *machine = ctx;

	(void)sim;
	return machine->inventoried_us == 0;
}

void fleet_target_await_inventories(struct fleet *fleet, uint32_t machines)
{
	struct sim *sim = fleet->sim;

	for (unsigned i = 0; i < FLEET_STRANGER; i++) {
		struct ledger_machine *machine = &fleet->ledger.machines[i];

		if ((machines >> i & 1) != 0 &&
			sim_run_while(sim, sim->now_us + INSPECTION_US, lacks_inventory, machine))
			machine->inspected = machine->disks;
	}
}

/* ---- during the faults */

static unsigned new_serial(struct fleet *fleet)
{
	return FIRST_NEW_SERIAL + fleet->troubles.new_disks++;
}

static unsigned insert_disk(struct fleet *fleet, unsigned at)
{
	fleet->troubles.with_new_disk |= UINT32_C(1) << at;
	return new_serial(fleet);
}

static void note_disk(struct fleet *fleet, unsigned at, unsigned serial, const char *text)
{
	sim_trace(fleet->sim, SIM_TRACE_CLIENT, -1, (int)at, 0, serial, text);
	fleet_boot_restart(fleet, &fleet->machines[at]);
}

/* Unless it is replaced at once, the disks behind it move up by one name. */
static void lose_disk(struct fleet *fleet, unsigned at)
{
	struct ledger_disks *disks = &fleet->ledger.machines[at].disks;
	const unsigned place = sim_random(fleet->sim, disks->count);
	unsigned *serial = &disks->serials[place];

	note_disk(fleet, at, *serial, "loses this disk");
	if (disks->count == 1 || sim_chance(fleet->sim, 400))
		*serial = insert_disk(fleet, at);
	else
		memmove(serial, serial + 1, (--disks->count - place) * sizeof *serial);
}

static void add_disk(struct fleet *fleet, unsigned at)
{
	struct ledger_disks *disks = &fleet->ledger.machines[at].disks;
	const unsigned place = sim_random(fleet->sim, 2);
	unsigned *serial = &disks->serials[place];

	if (disks->count == LEDGER_DISKS)
		return;
	memmove(serial + 1, serial, (disks->count++ - place) * sizeof *serial);
	*serial = insert_disk(fleet, at);
	note_disk(fleet, at, *serial, "gets this disk");
}

static void swap_disk_names(struct fleet *fleet, unsigned at)
{
	struct ledger_disks *disks = &fleet->ledger.machines[at].disks;
	const unsigned first = disks->serials[0];

	if (disks->count == 1)
		return;
	disks->serials[0] = disks->serials[1];
	disks->serials[1] = first;
	note_disk(fleet, at, first, "now calls this disk sdb");
}

/* The second call moves it back. */
static void move_card(struct fleet *fleet)
{
	const struct ledger_machine *machines = fleet->ledger.machines;
	const unsigned port = fleet->troubles.port, card = machines[0].cards[port];

	fleet_take_card(fleet, 0, port, machines[FLEET_STRANGER].cards[0]);
	fleet_take_card(fleet, FLEET_STRANGER, 0, card);
}

/* A change matters most between two tries of one arming. */
void fleet_target_act(struct fleet *fleet)
{
	struct sim *sim = fleet->sim;
	const struct fleet_troubles *troubles = &fleet->troubles;
	const unsigned at = sim_random(sim, FLEET_STRANGER + 1);
	const unsigned permille = fleet->machines[at].stage == FLEET_WRITING ? 300 : 25;

	if (troubles->card_moves && (at == 0 || at == FLEET_STRANGER) &&
		sim_chance(sim, 2 * permille))
		move_card(fleet);
	else if (troubles->names_swap && sim_chance(sim, permille))
		swap_disk_names(fleet, at);
	else if (troubles->disks_die && sim_chance(sim, permille))
		lose_disk(fleet, at);
	else if (troubles->disks_appear && sim_chance(sim, permille))
		add_disk(fleet, at);
}

/* ---- after the faults */

/* The inventory stays with the old card, and so does the lease of a reserved address. */
static void replace_card(struct ledger_machine *machine, struct ledger_host *host)
{
	machine->cards[0] = machine->cards[1];
	machine->inspected = (struct ledger_disks){.count = 0};
	host->identity.cards = UINT32_C(1) << machine->cards[0];
	host->identity.has_reservation = false;
	host->declared_us = LEDGER_NEVER;
}

/* The repair removes a new disk, which may hold the last installation or look like the disk that
 * replaces it. The cluster then refuses the permit, and asks the operator to change the variable. */
static void choose_other_disk(const struct ledger *ledger, unsigned at, struct ledger_host *host)
{
	for (unsigned i = 0; i < ledger->start_count; i++) {
		const struct ledger_start *start = &ledger->starts[i];

		if (start->evidence.machine == at && start->permit.from_us != 0 &&
			!start->was_refused)
			host->disk = start->answered_disk == 2 ? 1 : 2;
	}
}

void fleet_target_repair(struct fleet *fleet, unsigned at, struct ledger_host *host)
{
	struct ledger_machine *machine = &fleet->ledger.machines[at];

	host->overrides_answers = false;
	if ((fleet->troubles.with_new_disk >> at & 1) != 0)
		choose_other_disk(&fleet->ledger, at, host);
	machine->disks = (struct ledger_disks){2, {2 * at + 1, 2 * at + 2}};
	if (sim_chance(fleet->sim, 500))
		machine->disks.serials[host->disk == 2] = new_serial(fleet);
	if (machine->port_count == 1 && sim_chance(fleet->sim, 300))
		replace_card(machine, host);
}
