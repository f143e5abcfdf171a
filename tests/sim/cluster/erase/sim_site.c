/* sim_site.c: the operator of the machines.
 *
 * There is one command at a time, and it is repeated with its request id until a node answers. So the
 * operator knows the site, except after a recovery or a restore, when it is read from the cluster.
 * What a command allows is allowed from its sending; what it revokes is revoked by its answer.
 */
#include "tests/sim/cluster/erase/sim_erase.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"

#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 1500
#define ALL        UINT32_MAX

static char group_name[] = "odd"; /* has the hosts of the machines with odd numbers */

enum identity { BY_MAC, BY_MAC_AND_UUID, BY_UUID };

/* What the site says about one machine. */
struct entry {
	unsigned name; /* the host is "hostN"; 0: the machine is not declared */
	enum identity identity;
	bool is_locked, erases_usually;
	uint32_t serial;              /* in the site file, which outlives a disaster; 0: none */
	enum sim_installer installer; /* that the file states with the serial */
};

struct config {
	struct entry entries[SIM_MACHINES_MAX];
	bool is_group_locked;
};

/* A command, and what it means once it has succeeded. */
struct intent {
	struct config next;
	unsigned machine;
	struct sim_span *arming; /* NULL: it arms nothing */
	uint32_t disarms;        /* bits */
	bool is_cancel;
	bool keeps_boot; /* the machine's one-time boot must survive it */
	bool is_of_rollouts;
	uint32_t withdraws; /* from rollouts, besides `disarms`; bits */
	char text[100];
};

struct sim_site {
	struct sim *sim;
	struct config config;
	bool is_unknown; /* after a disaster */
	unsigned names;
	uint32_t serials;
	unsigned busy_permille;
	struct sim_span *armings[SIM_MACHINES_MAX]; /* the newest; NULL: none */
	struct sim_span *unlocked[SIM_MACHINES_MAX], *usual[SIM_MACHINES_MAX]; /* NULL: not open */
	bool may_forget[SIM_MACHINES_MAX];
	Pxe__Command *command; /* that is unanswered; NULL: none */
	struct intent intent;
	struct sim_node *asked; /* that owes an outcome; NULL: none */
};

static char *name_of(const struct entry *entry, char ret_name[16])
{
	snprintf(ret_name, 16, "host%u", entry->name);
	return ret_name;
}

static bool is_locked(const struct config *config, unsigned machine)
{
	const struct entry *entry = &config->entries[machine];

	return entry->name != 0 &&
	       (entry->is_locked || (config->is_group_locked && machine % 2 == 1));
}

/* ---- spans */

static void close_span(struct sim *sim, struct sim_span *span)
{
	if (span != NULL && span->time.until_us == SIM_OPEN)
		span->time.until_us = sim->now_us;
}

static void set_span(struct sim *sim, struct sim_span **span, enum sim_span_kind kind,
	unsigned machine, bool is_allowed, bool may_close)
{
	if (is_allowed && *span == NULL)
		*span = sim_span_open(sim, kind, 1u << machine);
	if (!is_allowed && may_close) {
		close_span(sim, *span);
		*span = NULL;
	}
}

static void set_spans(struct sim_site *site, const struct config *config, bool may_close)
{
	for (unsigned i = 0; i < site->sim->client_count; i++) {
		const struct entry *entry = &config->entries[i];

		set_span(site->sim, &site->unlocked[i], SIM_SPAN_UNLOCKED, i, !is_locked(config, i),
			may_close);
		set_span(site->sim, &site->usual[i], SIM_SPAN_USUAL, i,
			entry->name != 0 && entry->erases_usually, may_close);
		site->may_forget[i] |= site->usual[i] != NULL;
	}
}

static bool is_open(const struct sim_span *span)
{
	return span != NULL && span->time.until_us == SIM_OPEN;
}

static void close_armings(struct sim_site *site, uint32_t machines)
{
	for (unsigned i = 0; i < site->sim->client_count; i++) {
		struct sim_span *arming = site->armings[i];

		if (!is_open(arming))
			continue;
		arming->is_ended_by_lock = is_locked(&site->config, i);
		if (arming->is_ended_by_lock || (machines >> i & 1) != 0)
			close_span(site->sim, arming);
	}
}

/* ---- answers */

/* As `pxectl boot show`. */
static const Pxe__Once *show(const struct sim_node *node, const struct entry *entry)
{
	char name[16];

	return model_once(replica_model(node->replica), name_of(entry, name));
}

static void require_shown(struct sim_site *site, bool holds, const char *text)
{
	if (holds)
		return;
	site->sim->failed_client = (int)site->intent.machine;
	sim_fail(site->sim, SIM_ERASURE, "after '%s', %s", site->intent.text, text);
}

bool sim_site_was_locked(const struct sim *sim, unsigned machine, uint64_t since_us)
{
	const struct sim_span *unlocked = sim->erase->site->unlocked[machine];

	return machine < sim->client_count &&
	       (unlocked == NULL || unlocked->time.from_us > since_us);
}

/* The lock of a host that is declared only by its UUID covers both boards with that UUID. It stops
 * the other board's one-time boot when that board starts. A rename in the site file removes
 * the host, and does not carry the record of a stopped boot over to the new one. */
static bool is_stopped_by_neighbour(
	const struct sim_site *site, unsigned machine, const Pxe__Once *once)
{
	return (once != NULL ? once->stop == PXE__ONCE_STOP__ONCE_STOP_LOCK
			     : site->intent.withdraws != 0) &&
	       site->config.entries[machine ^ 1].identity == BY_UUID &&
	       sim_site_was_locked(site->sim, machine ^ 1, site->armings[machine]->time.from_us);
}

/* A serial that is only recorded replaces the result of a boot that has run. */
static bool is_replaced_by_serial(
	const struct sim_erase *erase, const struct sim_span *arming, const Pxe__Once *once)
{
	if (once == NULL || once->armed_ms != 0 ||
		once->serial_use != PXE__SERIAL_USE__SERIAL_RECORDED)
		return false;
	for (unsigned i = 0; i < erase->start_count; i++)
		if (erase->starts[i].armed_ms == arming->armed_ms)
			return true;
	return false;
}

/* A rollout may have replaced the arming that the operator knows of. */
static void check_shown(struct sim_site *site, const Pxe__Once *once)
{
	const struct intent *intent = &site->intent;
	struct sim_span *before = site->armings[intent->machine];

	if (site->sim->erase->rollouts != NULL)
		return;
	if (intent->is_cancel && before != NULL)
		before->erasures_shown = once != NULL ? (unsigned)once->n_erasures : 0;
	/* A later rename cannot bring back the record that this one has dropped. */
	if (intent->keeps_boot && is_open(before) && once == NULL &&
		is_stopped_by_neighbour(site, intent->machine, NULL))
		site->may_forget[intent->machine] = true;
	if (is_open(before) && is_replaced_by_serial(site->sim->erase, before, once))
		site->may_forget[intent->machine] = true;
	/* A boot that has ended may be forgotten once the machine has claimed its usual profile. */
	require_shown(site,
		!intent->keeps_boot || !is_open(before) || site->may_forget[intent->machine] ||
			(once != NULL && once->armed_ms == before->armed_ms &&
				!(once->withdrawn && once->state == PXE__ONCE_STATE__ONCE_FAILED &&
					once->tries == 0 &&
					!is_stopped_by_neighbour(site, intent->machine, once))),
		"the host has lost its one-time boot");
}

static void tell_rollouts(struct sim_site *site, const struct model *model, bool is_ok)
{
	const struct intent *intent = &site->intent;
	uint32_t locked = 0;

	for (unsigned i = 0; i < site->sim->client_count; i++)
		locked |= (uint32_t)is_locked(&site->config, i) << i;
	if (intent->is_of_rollouts)
		sim_rollout_on_answer(site->sim, model, is_ok);
	else if (is_ok)
		sim_rollout_on_site(site->sim, model, intent->disarms | intent->withdraws, locked);
}

static void on_success(struct sim_site *site, const struct sim_node *node)
{
	const struct intent *intent = &site->intent;
	const Pxe__Once *once = show(node, &intent->next.entries[intent->machine]);

	check_shown(site, once);
	site->config = intent->next;
	close_armings(site, intent->disarms);
	if (intent->arming == NULL)
		return;
	require_shown(site, once != NULL, "the host has no one-time boot");
	intent->arming->armed_ms = once->armed_ms;
	site->armings[intent->machine] = intent->arming;
	site->may_forget[intent->machine] = site->usual[intent->machine] != NULL;
	if (sim_chance(site->sim, 400) || site->sim->erase->is_calm)
		sim_machine_restart(site->sim, &site->sim->erase->machines[intent->machine]);
}

static void forget_command(struct sim_site *site)
{
	pxe__command__free_unpacked(site->command, NULL);
	site->command = NULL;
}

static void on_done(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct sim_site *site = ctx;
	const struct sim_node *node = site->asked;

	site->asked = NULL;
	if (outcome != REPLICA_APPLIED || site->command == NULL || !node->up)
		return;
	forget_command(site);
	sim_trace(site->sim, SIM_TRACE_OUTCOME, (int)node->at, -1, 0, result->verdict,
		result->verdict == PXE__VERDICT__VERDICT_OK ? site->intent.text : result->detail);
	if (result->verdict == PXE__VERDICT__VERDICT_OK)
		on_success(site, node);
	else if (site->intent.arming != NULL)
		site->intent.arming->machines = 0;
	set_spans(site, &site->config, true);
	if (site->sim->erase->rollouts != NULL)
		tell_rollouts(site, replica_model(node->replica),
			result->verdict == PXE__VERDICT__VERDICT_OK);
}

static void propose(struct sim_site *site)
{
	struct sim_node *node = sim_operator_pick(site->sim);

	if (node == NULL || site->asked != NULL)
		return;
	site->asked = node;
	if (replica_propose(node->replica, site->command, TIMEOUT_MS, on_done, site) !=
		REPLICA_APPLIED)
		site->asked = NULL;
	sim_node_turn(node);
}

/* ---- commands */

static struct intent *begin(struct sim_site *site, unsigned machine, const char *text)
{
	site->intent = (struct intent){.next = site->config, .machine = machine};
	snprintf(site->intent.text, sizeof site->intent.text, "machine %u (host%u): %s", machine,
		site->config.entries[machine].name, text);
	return &site->intent;
}

static void send_command(struct sim_site *site, Pxe__Command *command)
{
	struct sim *sim = site->sim;
	uint64_t id[2];

	id[0] = sim_random64(sim);
	id[1] = sim_random64(sim);
	command->request_id = (ProtobufCBinaryData){sizeof id, (uint8_t *)id};
	site->command = msg_copy(&command->base);
	command->request_id = (ProtobufCBinaryData){0, NULL};
	set_spans(site, &site->intent.next, false);
	sim_trace(sim, SIM_TRACE_OPERATION, -1, -1, 0, ++sim->counts.operations, site->intent.text);
	propose(site);
}

/* The changes that lead from one configuration to the next. */
struct changes {
	Pxe__ChangeSet__Part parts[2 * SIM_MACHINES_MAX + 2], *list[2 * SIM_MACHINES_MAX + 2];
	size_t count;
	struct sim_host hosts[SIM_MACHINES_MAX];
	char *groups[1];
	Pxe__Delete removals[SIM_MACHINES_MAX];
	char removed[SIM_MACHINES_MAX][16];
	Pxe__Put put;
	Pxe__Group group;
};

static Pxe__ChangeSet__Part *add_part(
	struct changes *changes, Pxe__ChangeSet__Part__ChangeCase kind)
{
	Pxe__ChangeSet__Part *part = &changes->parts[changes->count];

	pxe__change_set__part__init(part);
	part->change_case = kind;
	changes->list[changes->count++] = part;
	return part;
}

static void add_host(
	struct sim *sim, struct changes *changes, unsigned machine, const struct entry *entry)
{
	struct sim_host *host = &changes->hosts[machine];

	sim_host_fill(sim, entry->name, &machine, 1, 0, host);
	if (entry->identity != BY_MAC)
		sim_host_fill_uuid(machine, host);
	host->host.n_mac = entry->identity != BY_UUID;
	host->put.level = state_level_max();
	host->host.locked = entry->is_locked;
	if (entry->erases_usually)
		host->host.profile = (char *)(uintptr_t)sim_installer_names[machine % 2];
	changes->groups[0] = group_name;
	host->host.groups = changes->groups;
	host->host.n_groups = machine % 2;
	add_part(changes, PXE__CHANGE_SET__PART__CHANGE_PUT)->put = &host->put;
}

static void add_removal(struct changes *changes, unsigned machine, const struct entry *entry)
{
	Pxe__Delete *removal = &changes->removals[machine];

	pxe__delete__init(removal);
	removal->kind = PXE__OBJECT_KIND__OBJECT_HOST;
	removal->name = name_of(entry, changes->removed[machine]);
	add_part(changes, PXE__CHANGE_SET__PART__CHANGE_REMOVE)->remove = removal;
}

static void add_group(struct changes *changes, bool is_group_locked)
{
	pxe__put__init(&changes->put);
	pxe__group__init(&changes->group);
	changes->group.name = group_name;
	changes->group.locked = is_group_locked;
	changes->put.object_case = PXE__PUT__OBJECT_GROUP;
	changes->put.level = state_level_max();
	changes->put.group = &changes->group;
	add_part(changes, PXE__CHANGE_SET__PART__CHANGE_PUT)->put = &changes->put;
}

static bool has_name(const struct config *config, unsigned name)
{
	for (unsigned i = 0; i < SIM_MACHINES_MAX; i++)
		if (config->entries[i].name == name)
			return true;
	return false;
}

static void add_differences(struct sim_site *site, struct changes *changes)
{
	const struct config *next = &site->intent.next;

	for (unsigned i = 0; i < site->sim->client_count; i++) {
		const struct entry *was = &site->config.entries[i], *is = &next->entries[i];

		if (was->name != 0 && !has_name(next, was->name))
			add_removal(changes, i, was);
		if (is->name != 0 && (is->name != was->name || is->identity != was->identity ||
					     is->is_locked != was->is_locked ||
					     is->erases_usually != was->erases_usually))
			add_host(site->sim, changes, i, is);
	}
	if (next->is_group_locked != site->config.is_group_locked)
		add_group(changes, next->is_group_locked);
}

/* Sends the intent as `pxectl apply` does, or as a command of its own if it is one change. */
static void send_changes(struct sim_site *site, Pxe__BootOnce *once)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ChangeSet set = PXE__CHANGE_SET__INIT;
	struct changes changes = {.count = 0};
	const Pxe__ChangeSet__Part *first = &changes.parts[0];

	add_differences(site, &changes);
	if (once != NULL)
		add_part(&changes, PXE__CHANGE_SET__PART__CHANGE_BOOT_ONCE)->boot_once = once;
	if (changes.count > 1 || sim_chance(site->sim, 300)) {
		set.parts = changes.list;
		set.n_parts = changes.count;
		command.op_case = PXE__COMMAND__OP_CHANGE_SET;
		command.change_set = &set;
	} else if (once != NULL) {
		command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
		command.boot_once = once;
	} else if (first->change_case == PXE__CHANGE_SET__PART__CHANGE_PUT) {
		command.op_case = PXE__COMMAND__OP_PUT;
		command.put = first->put;
	} else {
		command.op_case = PXE__COMMAND__OP_REMOVE;
		command.remove = first->remove;
	}
	send_command(site, &command);
}

/* Adds a one-time boot to the intent, and sends it. `is_new`: it is meant to arm the host. */
static void send_once(struct sim_site *site, enum sim_installer installer, unsigned tries,
	uint32_t serial, bool is_new)
{
	struct intent *intent = &site->intent;
	const struct entry *entry = &intent->next.entries[intent->machine];
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	char name[16];

	once.host = name_of(entry, name);
	once.profile = (char *)(uintptr_t)sim_installer_names[installer];
	once.tries = tries;
	once.serial = serial;
	once.serial_is_new = is_new && serial != 0;
	if (is_new) {
		intent->arming = sim_span_open(site->sim, SIM_SPAN_ARMED,
			(entry->identity == BY_UUID ? 3u : 1u) << intent->machine);
		intent->arming->installer = installer;
		intent->arming->tries = tries;
		intent->disarms = 1u << intent->machine;
	}
	send_changes(site, &once);
}

/* ---- what the operator does */

static void arm(struct sim_site *site, unsigned machine)
{
	struct sim *sim = site->sim;
	enum sim_installer installer = sim_random(sim, 5) % SIM_INSTALLERS;
	unsigned tries = sim_between(sim, 1, 3);
	uint32_t serial = sim_chance(sim, 400) ? ++site->serials : 0;
	char text[40];

	snprintf(text, sizeof text, "arm %s, %u tries, serial %u", sim_installer_names[installer],
		tries, serial);
	struct entry *entry = &begin(site, machine, text)->next.entries[machine];
	entry->serial = serial != 0 ? serial : entry->serial;
	entry->installer = serial != 0 ? installer : entry->installer;
	send_once(site, installer, tries, serial, true);
}

static void apply_again(struct sim_site *site, unsigned machine)
{
	uint32_t serial = site->config.entries[machine].serial;

	if (serial == 0)
		return;
	begin(site, machine, "apply its serial again");
	send_once(site, site->config.entries[machine].installer, 1, serial, false);
}

static void cancel(struct sim_site *site, unsigned machine)
{
	struct intent *intent = begin(site, machine, "cancel");
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootCancel message = PXE__BOOT_CANCEL__INIT;
	char name[16];

	intent->is_cancel = true;
	intent->disarms = 1u << machine;
	message.host = name_of(&site->config.entries[machine], name);
	command.op_case = PXE__COMMAND__OP_BOOT_CANCEL;
	command.boot_cancel = &message;
	send_command(site, &command);
}

static void rename_host(struct sim_site *site, unsigned machine)
{
	struct intent *intent = begin(site, machine, "rename");
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__HostRename message = PXE__HOST_RENAME__INIT;
	char old_name[16], name[16];

	intent->next.entries[machine].name = ++site->names;
	intent->keeps_boot = true;
	message.host = name_of(&site->config.entries[machine], old_name);
	message.name = name_of(&intent->next.entries[machine], name);
	command.op_case = PXE__COMMAND__OP_HOST_RENAME;
	command.host_rename = &message;
	send_command(site, &command);
}

static void rename_in_file(struct sim_site *site, unsigned machine)
{
	struct intent *intent = begin(site, machine, "rename in the site file");
	struct entry *entry = &intent->next.entries[machine];

	entry->name = ++site->names;
	intent->keeps_boot = entry->identity != BY_UUID;
	intent->withdraws = 1u << machine;
	intent->disarms = entry->identity == BY_UUID ? 1u << machine : 0;
	if (entry->serial != 0)
		send_once(site, entry->installer, 1, entry->serial, false);
	else
		send_changes(site, NULL);
}

/* If the other machine is not declared, it replaces this one. */
static void swap(struct sim_site *site, unsigned machine)
{
	unsigned count = site->sim->client_count;
	unsigned other = (machine + 1 + sim_random(site->sim, count - 1)) % count;
	char text[40];

	snprintf(text, sizeof text, "swap names with machine %u", other);
	struct intent *intent = begin(site, machine, text);
	intent->next.entries[machine].name = site->config.entries[other].name;
	intent->next.entries[other].name = site->config.entries[machine].name;
	intent->disarms = 1u << machine | 1u << other;
	send_changes(site, NULL);
}

static void remove_host(struct sim_site *site, unsigned machine)
{
	struct intent *intent = begin(site, machine, "remove");

	intent->next.entries[machine].name = 0;
	intent->disarms = 1u << machine;
	send_changes(site, NULL);
}

static void add(struct sim_site *site, unsigned machine)
{
	begin(site, machine, "add")->next.entries[machine].name = ++site->names;
	send_changes(site, NULL);
}

static void toggle_lock(struct sim_site *site, unsigned machine)
{
	bool was_locked = is_locked(&site->config, machine);
	struct config *next = &begin(site, machine, was_locked ? "unlock" : "lock")->next;

	if (was_locked)
		next->entries[machine].is_locked = next->is_group_locked = false;
	else if (machine % 2 == 1 && sim_chance(site->sim, 500))
		next->is_group_locked = true;
	else
		next->entries[machine].is_locked = true;
	send_changes(site, NULL);
}

/* A machine that shares a host's UUID gets that host's usual profile, too. */
static void toggle_usual(struct sim_site *site, unsigned machine)
{
	const struct entry *entry = &site->config.entries[machine];

	if (entry->identity != BY_MAC)
		return;
	begin(site, machine, entry->erases_usually ? "boot the disk usually" : "install usually")
		->next.entries[machine]
		.erases_usually = !entry->erases_usually;
	send_changes(site, NULL);
}

/* Most commands are meant to meet a boot that is armed or under way. */
static unsigned permille_to_arm(const struct sim_span *newest)
{
	if (!is_open(newest))
		return 600;
	return newest->is_shown_installed ? 300 : 0;
}

void sim_site_draw(struct sim *sim)
{
	static void (*const actions[])(struct sim_site * site, unsigned machine) = {arm, arm,
		cancel, cancel, cancel, apply_again, rename_host, rename_in_file, swap, remove_host,
		toggle_lock, toggle_usual};
	static void (*const after_disaster[])(struct sim_site * site, unsigned machine) = {
		apply_again, apply_again, apply_again, rename_in_file, swap};
	struct sim_site *site = sim->erase->site;
	unsigned machine = sim_random(sim, sim->client_count);

	if (!sim_chance(sim, site->busy_permille))
		return;
	if (site->config.entries[machine].name == 0) {
		if (sim_chance(sim, 400))
			add(site, machine);
	} else if (is_locked(&site->config, machine) && sim_chance(sim, 400)) {
		toggle_lock(site, machine);
	} else if (sim->erase->disaster_us != 0 && sim_chance(sim, 500)) {
		after_disaster[sim_random(sim, ARRAY_COUNT(after_disaster))](site, machine);
	} else if (sim_chance(sim, permille_to_arm(site->armings[machine]))) {
		arm(site, machine);
	} else {
		actions[sim_random(sim, ARRAY_COUNT(actions))](site, machine);
	}
}

/* Rollouts need hosts, so a machine does not stay undeclared or locked for long. */
void sim_site_interfere(struct sim *sim)
{
	static void (*const actions[])(struct sim_site * site, unsigned machine) = {arm, cancel,
		cancel, apply_again, rename_host, rename_host, rename_in_file, swap, remove_host,
		toggle_lock};
	struct sim_site *site = sim->erase->site;
	unsigned machine = sim_random(sim, sim->client_count);

	if (site->config.entries[machine].name == 0)
		add(site, machine);
	else if (is_locked(&site->config, machine))
		toggle_lock(site, machine);
	else
		actions[sim_random(sim, ARRAY_COUNT(actions))](site, machine);
}

void sim_site_send(struct sim *sim, Pxe__Command *command, const char *text)
{
	struct intent *intent = begin(sim->erase->site, 0, "");

	intent->is_of_rollouts = true;
	snprintf(intent->text, sizeof intent->text, "%s", text);
	send_command(sim->erase->site, command);
}

bool sim_site_declares_uuid(const struct sim *sim, unsigned machine)
{
	const struct entry *neighbour = &sim->erase->site->config.entries[machine ^ 1];

	return neighbour->name != 0 && neighbour->identity != BY_MAC;
}

const struct sim_span *sim_site_install(struct sim *sim, unsigned machine)
{
	struct sim_site *site = sim->erase->site;
	struct config *next = &begin(site, machine, "install")->next;
	struct entry *entry = &next->entries[machine];

	*entry = (struct entry){.name = entry->name != 0 ? entry->name : ++site->names};
	next->is_group_locked = false;
	/* The lock of a host that has declared the machine's UUID may still cover the machine. */
	for (unsigned i = 0; i < sim->client_count; i++)
		next->entries[i].is_locked = false;
	send_once(site, SIM_INSTALLER_PERMIT, 3, 0, true);
	return site->intent.arming;
}

/* ---- reading */

bool sim_site_name(const struct sim *sim, unsigned machine, char ret_name[16])
{
	const struct entry *entry = &sim->erase->site->config.entries[machine];

	name_of(entry, ret_name);
	return entry->name != 0;
}

bool sim_site_is_locked(const struct sim *sim, unsigned machine)
{
	return is_locked(&sim->erase->site->config, machine);
}

static void read_entry(struct sim_site *site, const struct model *model, unsigned machine)
{
	struct entry *entry = &site->config.entries[machine];
	const Pxe__Host *host = model_host_of_mac(model, site->sim->client[machine].mac, 6);
	uint8_t uuid[16];

	sim_client_uuid(machine, uuid);
	if (entry->identity == BY_UUID)
		host = model_host_of_uuid(model, uuid);
	*entry = (struct entry){.identity = entry->identity, .serial = entry->serial};
	if (host == NULL)
		return;
	entry->name = (unsigned)strtoul(host->name + strlen("host"), NULL, 10);
	entry->is_locked = host->locked;
	entry->erases_usually = host->profile[0] != '\0';
}

static void read_site(struct sim_site *site, const struct model *model)
{
	for (unsigned i = 0; i < site->sim->client_count; i++)
		read_entry(site, model, i);
	site->config.is_group_locked = model_group(model, group_name)->locked;
	site->is_unknown = false;
	set_spans(site, &site->config, true);
}

static bool note_installed(void *ctx, const void *object)
{
	struct sim_erase *erase = ctx;
	const Pxe__Once *once = object;

	if (once->state != PXE__ONCE_STATE__ONCE_DONE || !once->installation || once->rollout != 0)
		return true;
	for (unsigned i = 0; i < erase->span_count; i++)
		if (erase->spans[i].armed_ms == once->armed_ms)
			erase->spans[i].is_shown_installed = true;
	return true;
}

bool sim_site_poll(struct sim *sim)
{
	struct sim_site *site = sim->erase->site;
	struct sim_node *leader = sim_node_leader(sim);

	if (site->command != NULL) {
		propose(site);
		return false;
	}
	if (leader != NULL && site->is_unknown)
		read_site(site, replica_model(leader->replica));
	if (leader != NULL)
		model_each(replica_model(leader->replica), PXE__OBJECT_KIND__OBJECT_ONCE,
			note_installed, sim->erase);
	return !site->is_unknown;
}

/* Every one-time boot ends. Until the site is read again, it may be any earlier one. */
void sim_site_on_disaster(struct sim *sim)
{
	struct sim_site *site = sim->erase->site;
	struct config loosest = {.is_group_locked = false};

	if (site->command != NULL)
		close_span(sim, site->intent.arming);
	forget_command(site);
	close_armings(site, ALL);
	for (unsigned i = 0; i < sim->client_count; i++)
		loosest.entries[i] = (struct entry){.name = 1, .erases_usually = true};
	set_spans(site, &loosest, false);
	site->is_unknown = true;
}

/* ---- life cycle */

void sim_site_put(struct sim *sim, Pxe__Put *object)
{
	Pxe__Command command = PXE__COMMAND__INIT;

	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = object;
	object->level = state_level_max();
	sim_must(sim, &sim->node[0], &command, NULL);
}

void sim_site_setup(struct sim *sim)
{
	struct sim_site *site = mem_calloc(1, sizeof *site);
	struct changes changes = {.count = 0};

	sim->erase->site = site;
	site->sim = sim;
	site->busy_permille = sim_between(sim, 150, 700);
	sim_site_put_profiles(sim);
	add_group(&changes, false);
	for (unsigned i = 0; i < sim->client_count; i++) {
		struct entry *entry = &site->config.entries[i];

		/* A power command needs a host that is one machine. */
		if (i % 2 == 0 && i + 1 < sim->client_count)
			entry->identity = sim_random(sim, sim->erase->rollouts != NULL ? 2 : 3);
		else if (i % 2 == 1 && entry[-1].identity != BY_MAC && sim_chance(sim, 700))
			continue; /* it matches its neighbour's host by the UUID */
		entry->name = ++site->names;
		add_host(sim, &changes, i, entry);
	}
	for (size_t i = 0; i < changes.count; i++)
		sim_site_put(sim, changes.parts[i].put);
	set_spans(site, &site->config, true);
}

void sim_site_free(struct sim_site *site)
{
	if (site != NULL)
		forget_command(site);
	free(site);
}
