/* sim_fleet_site.c: the ledger's hosts and profiles as the product's objects. */
#include "tests/sim/cluster/fleet/sim_fleet.h"
#include "tests/sim/cluster/sim_setup.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/erases.h"

#include <assert.h>
#include <string.h>

#define PARTS_MAX (3 * LEDGER_MACHINES + LEDGER_PROFILES + 6)

char fleet_file_name[] = "site";
static char image_name[] = "os", kernel_name[] = "vmlinuz", initrd_name[] = "initrd.img";
static char group_name[] = "odd", override[] = FLEET_OVERRIDE;

char *fleet_host_name(const struct ledger_host *host, char ret_name[FLEET_TEXT_BYTES])
{
	snprintf(ret_name, FLEET_TEXT_BYTES, "host%u", host->name);
	return ret_name;
}

ipaddr fleet_reserved_ip(const struct fleet *fleet, unsigned machine)
{
	return sim_ip(
		fleet->sim, fleet->ledger.machines[machine].subnet, SIM_FIXED_FIRST + machine);
}

static char *profile_name(enum ledger_profile profile)
{
	return (char *)(uintptr_t)ledger_profile_name(profile); /* only read */
}

/* ---- a set of changes, which owns copies of its parts */

struct changes {
	Pxe__ChangeSet__Part *parts[PARTS_MAX];
	size_t count;
};

static void add_part(struct changes *changes, const Pxe__ChangeSet__Part *part)
{
	assert(changes->count < PARTS_MAX);
	changes->parts[changes->count++] = msg_copy(&part->base);
}

static void add_put(struct changes *changes, Pxe__Put *put)
{
	Pxe__ChangeSet__Part part = PXE__CHANGE_SET__PART__INIT;

	put->level = state_level_max();
	part.change_case = PXE__CHANGE_SET__PART__CHANGE_PUT;
	part.put = put;
	add_part(changes, &part);
}

static void add_removal(struct changes *changes, char *host)
{
	Pxe__ChangeSet__Part part = PXE__CHANGE_SET__PART__INIT;
	Pxe__Delete removal = PXE__DELETE__INIT;

	removal.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	removal.name = host;
	part.change_case = PXE__CHANGE_SET__PART__CHANGE_REMOVE;
	part.remove = &removal;
	add_part(changes, &part);
}

/* A single change is mostly a command of its own, and otherwise comes from a site file. */
static Pxe__Command *take_command(struct fleet *fleet, struct changes *changes)
{
	const Pxe__ChangeSet__Part *first = changes->parts[0];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ChangeSet set = PXE__CHANGE_SET__INIT;

	if (changes->count != 1 || sim_chance(fleet->sim, 300)) {
		set.parts = changes->parts;
		set.n_parts = changes->count;
		command.op_case = PXE__COMMAND__OP_CHANGE_SET;
		command.change_set = &set;
	} else if (first->change_case == PXE__CHANGE_SET__PART__CHANGE_BOOT_ONCE) {
		command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
		command.boot_once = first->boot_once;
	} else if (first->change_case == PXE__CHANGE_SET__PART__CHANGE_PUT) {
		command.op_case = PXE__COMMAND__OP_PUT;
		command.put = first->put;
	} else {
		command.op_case = PXE__COMMAND__OP_REMOVE;
		command.remove = first->remove;
	}
	Pxe__Command *copy = msg_copy(&command.base);
	for (size_t i = 0; i < changes->count; i++)
		protobuf_c_message_free_unpacked(&changes->parts[i]->base, NULL);
	return copy;
}

/* ---- hosts */

static ProtobufCBinaryData data_of(char *text)
{
	return (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
}

/* 1 is the first disk, and 2 the second. */
static Pxe__Variable disk_variable(unsigned disk)
{
	static char name[] = "disk", first[] = "sda", second[] = "sdb";
	Pxe__Variable variable = PXE__VARIABLE__INIT;

	variable.name = name;
	variable.value = disk == 2 ? second : first;
	return variable;
}

static void add_host(struct fleet *fleet, struct changes *changes, unsigned machine,
	const struct ledger_host *of)
{
	const struct ledger_identity *identity = &of->identity;
	char name[FLEET_TEXT_BYTES], texts[3][FLEET_TEXT_BYTES], *groups[] = {group_name};
	ProtobufCBinaryData client_id = fleet_client_id(identity->client_id, texts[0]);
	ProtobufCBinaryData circuit_id = data_of(fleet_circuit_id(identity->circuit, texts[1]));
	ProtobufCBinaryData remote_id = data_of(fleet_remote_id(identity->relay, texts[2]));
	ProtobufCBinaryData macs[LEDGER_CARDS], more_ips[2];
	uint8_t uuid[16], ips[3][IP_BYTES_MAX];
	Pxe__Variable disk = disk_variable(of->disk), *vars[] = {&disk};
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	host.name = fleet_host_name(of, name);
	host.mac = macs;
	for (unsigned card = 0; card < LEDGER_CARDS; card++)
		if ((identity->cards >> card & 1) != 0)
			macs[host.n_mac++] = (ProtobufCBinaryData){6, fleet->sim->client[card].mac};
	fleet_uuid(identity->uuid, uuid);
	host.uuid = (ProtobufCBinaryData){identity->uuid != 0 ? sizeof uuid : 0, uuid};
	host.client_id = &client_id;
	host.n_client_id = identity->client_id != 0;
	host.circuit_id = &circuit_id;
	host.n_circuit_id = identity->circuit != 0;
	host.remote_id = &remote_id;
	host.n_remote_id = identity->relay != 0;
	if (identity->has_reservation)
		host.ip = msg_ip_field(fleet_reserved_ip(fleet, machine), ips[0]);
	host.more_ip = more_ips;
	if (identity->has_second_reservation)
		more_ips[host.n_more_ip++] =
			msg_ip_field(sim_ip(fleet->sim, 0, SIM_FIXED_FIRST + machine), ips[1]);
	if (identity->has_reservation6)
		more_ips[host.n_more_ip++] = msg_ip_field(
			fleet_ip6(identity->subnet, SIM_FIXED_FIRST + machine), ips[2]);
	host.profile = profile_name(of->usual);
	host.locked = of->is_locked;
	if (of->overrides_answers)
		host.more_args = override;
	host.vars = vars;
	host.n_vars = of->disk != 0;
	host.groups = groups;
	host.n_groups = machine % 2 == 1 && !of->has_left_group;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	add_put(changes, &put);
}

/* It also matches the card that machine 1 has at first, so it may lock an undeclared machine. */
static void add_group(struct changes *changes, bool is_locked)
{
	char mac[] = "02:00:00:00:00:02", *macs[] = {mac};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	match.mac = macs;
	match.n_mac = 1;
	group.match = &match;
	group.name = group_name;
	group.locked = is_locked;
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	add_put(changes, &put);
}

static void add_wired_group(struct changes *changes, unsigned wired_disk)
{
	char name[] = "wired", texts[2][FLEET_TEXT_BYTES];
	char *circuits[] = {fleet_circuit_id(2 * LEDGER_WIRED + 1, texts[0]),
		fleet_circuit_id(2 * LEDGER_WIRED + 2, texts[1])};
	Pxe__Variable disk = disk_variable(wired_disk), *vars[] = {&disk};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	match.circuit_id = circuits;
	match.n_circuit_id = ARRAY_COUNT(circuits);
	group.match = &match;
	group.name = name;
	group.vars = vars;
	group.n_vars = wired_disk != 0;
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	add_put(changes, &put);
}

/* ---- subnets */

static void add_relayed_subnets(const struct fleet *fleet, struct changes *changes, bool is_shared)
{
	struct sim_subnet subnet;

	for (unsigned at = 1; at <= 2; at++) {
		sim_subnet_fill(fleet->sim, at, is_shared, &subnet);
		if (at == 2 && fleet->identifies_by_id)
			subnet.subnet.identify = PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID;
		add_put(changes, &subnet.put);
	}
}

static void add_subnets6(const struct fleet *fleet, struct changes *changes)
{
	struct sim_subnet subnet;

	for (unsigned at = 0; at < SIM_SUBNETS_MAX; at++) {
		sim_subnet_fill(fleet->sim, at, false, &subnet);
		snprintf(subnet.name, sizeof subnet.name, "six%u", at);
		subnet.subnet.network_ip = msg_ip_field(fleet_ip6(at, 0), subnet.network);
		subnet.subnet.prefix_len = 64;
		add_put(changes, &subnet.put);
	}
}

/* ---- profiles */

static bool is_recipe(const struct fleet *fleet, enum ledger_profile profile)
{
	return fleet->ledger.has_targets && profile == LEDGER_PERMIT;
}

const char *fleet_answers_name(const struct fleet *fleet, enum ledger_profile profile)
{
	return is_recipe(fleet, profile) ? "install.sh" : ledger_profile_name(profile);
}

/* Adds the lines by which the cluster recognises a shipped recipe, and predicts its disk. */
static void imitate_recipe(struct strbuf *args, struct strbuf *answers)
{
	strbuf_add(args, " one_disk");
	strbuf_add(answers, "pxe_disk={{#vars.disk}}{{vars.disk|sh}}{{/vars.disk}}\n"
			    "pxe_choose_disk \"$pxe_disk\"\nstatus=permit\n");
}

/* A recipe has the checksum that `profile add-os` stores, and an edited one still has the old one. */
static void promise_permit(const struct fleet *fleet, enum ledger_profile which,
	Pxe__Profile *profile, char checksum[ERASING_CHECKSUM_BYTES])
{
	static char always[] = "always";

	profile->permit = always;
	if (is_recipe(fleet, which) || which == LEDGER_EDITED) {
		erasing_permit_checksum(profile, checksum);
		profile->permit = checksum;
	}
}

/* The arguments tell the machine which system it runs, and where its answers are. */
static void add_profile(const struct fleet *fleet, struct changes *changes,
	const struct ledger_site *site, enum ledger_profile which)
{
	bool is_harmless =
		which == LEDGER_INSPECT || (which == LEDGER_RESCUE && !site->is_rescue_erasing);
	bool has_answers = which != LEDGER_KICKSTART && which != LEDGER_OPAQUE && !is_harmless;
	bool asks = which != LEDGER_REPORT || site->is_report_renewed;
	bool reports = has_answers && which != LEDGER_PLAIN;
	bool has_disk = fleet->sim->options.has_plans || fleet->ledger.has_targets;
	char args[200], answers[400], checksum[ERASING_CHECKSUM_BYTES], *initrds[] = {initrd_name};
	struct strbuf out = strbuf_over(args, sizeof args);
	struct strbuf text = strbuf_over(answers, sizeof answers);
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};
	Pxe__Variable disk = disk_variable(1), *vars[] = {&disk};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	struct sim_first_boot first_boot;
	Pxe__Put put = PXE__PUT__INIT;

	profile.name = profile_name(which);
	template.name = (char *)(uintptr_t)fleet_answers_name(fleet, which); /* only read */
	strbuf_printf(&out, "system=%s quiet", profile.name);
	if (has_answers)
		strbuf_printf(&out, " answers={{base_url}}/t/{{mac_dash}}/%s", template.name);
	if (which == LEDGER_INSPECT)
		strbuf_add(&out, " inventory={{base_url}}/@hardware/{{mac_dash}}");
	if (which == LEDGER_KICKSTART)
		strbuf_add(&out, " inst.ks=http://192.0.2.1/ks.cfg");
	strbuf_printf(&text, "clearpart\n%s%s%s", has_disk ? "disk {{vars.disk}}\n" : "",
		asks ? "permit {{permit_url}}\n" : "", reports ? "report {{phone_home}}\n" : "");
	if (is_recipe(fleet, which))
		imitate_recipe(&out, &text);
	if (is_recipe(fleet, which) && fleet->ledger.has_targets)
		strbuf_add(&text,
			"{{#planned_serial}}planned {{planned_serial}}{{/planned_serial}}\n");
	template.text = answers;
	profile.image = image_name;
	profile.kernel = kernel_name;
	profile.initrd = initrds;
	profile.n_initrd = 1;
	profile.args = args;
	profile.vars = vars;
	profile.n_vars = has_disk;
	profile.templates = templates;
	profile.n_templates = has_answers;
	profile.ends = reports ? PXE__ENDS__ENDS_REPORT : PXE__ENDS__ENDS_ADDRESS;
	if (which == LEDGER_INSPECT)
		profile.ends = PXE__ENDS__ENDS_INVENTORY;
	if (reports && fleet->sim->options.has_first_boot)
		sim_http_add_first_boot(&profile, &first_boot);
	profile.time_limit_s = which == LEDGER_REPORT ? 5 : fleet->ledger.time_limit_s;
	profile.every_boot = which >= LEDGER_USUAL && !site->lacks_every_boot;
	if (has_answers && asks)
		promise_permit(fleet, which, &profile, checksum);
	if (which == LEDGER_EDITED)
		strbuf_add(&text, FLEET_OVERRIDE "\n");
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	add_put(changes, &put);
}

static bool has_profile(const struct fleet *fleet, enum ledger_profile profile)
{
	return (profile != LEDGER_EDITED || fleet->ledger.has_targets) &&
	       (profile != LEDGER_OPAQUE || fleet->sim->options.has_days);
}

/* ---- settings and serials */

static void add_settings(
	struct changes *changes, const struct model *model, const struct ledger_site *site)
{
	Pxe__Settings settings = *model_settings(model);
	Pxe__Put put = PXE__PUT__INIT;

	settings.profile = profile_name(site->of_unknown);
	settings.arming_limit_s = site->arming_limit_s;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	add_put(changes, &put);
}

/* The file states a serial that the operator has not raised, so it must arm nothing. */
static void add_serial(struct changes *changes, const struct ledger_host *host)
{
	Pxe__ChangeSet__Part part = PXE__CHANGE_SET__PART__INIT;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	char name[FLEET_TEXT_BYTES];

	if (host->id == 0 || host->serial == 0)
		return;
	once.host = fleet_host_name(host, name);
	once.profile = profile_name(host->once_profile);
	once.within_s = host->once_within_s;
	once.serial = host->serial;
	once.file = fleet_file_name;
	part.change_case = PXE__CHANGE_SET__PART__CHANGE_BOOT_ONCE;
	part.boot_once = &once;
	add_part(changes, &part);
}

/* ---- commands */

static bool has_name(const struct ledger_site *site, const char *name)
{
	char own[FLEET_TEXT_BYTES];

	for (unsigned i = 0; i < LEDGER_MACHINES; i++)
		if (site->hosts[i].id != 0 &&
			strcmp(fleet_host_name(&site->hosts[i], own), name) == 0)
			return true;
	return false;
}

Pxe__Command *fleet_site_change(struct fleet *fleet, const struct ledger_site *was,
	const struct ledger_site *next, Pxe__BootOnce *once)
{
	Pxe__ChangeSet__Part part = PXE__CHANGE_SET__PART__INIT;
	struct changes changes = {.count = 0};
	char name[FLEET_TEXT_BYTES];

	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		if (was->hosts[i].id != 0 && !has_name(next, fleet_host_name(&was->hosts[i], name)))
			add_removal(&changes, name);
		if (next->hosts[i].id != 0 &&
			!ledger_site_is_same_host(&was->hosts[i], &next->hosts[i]))
			add_host(fleet, &changes, i, &next->hosts[i]);
	}
	if (next->is_report_renewed != was->is_report_renewed)
		add_profile(fleet, &changes, next, LEDGER_REPORT);
	if (next->is_rescue_erasing != was->is_rescue_erasing)
		add_profile(fleet, &changes, next, LEDGER_RESCUE);
	for (unsigned profile = LEDGER_USUAL; profile < LEDGER_MENU; profile++)
		if (next->lacks_every_boot != was->lacks_every_boot)
			add_profile(fleet, &changes, next, profile);
	if (next->of_unknown != was->of_unknown || next->arming_limit_s != was->arming_limit_s)
		add_settings(&changes, replica_model(sim_node_leader(fleet->sim)->replica), next);
	for (unsigned i = 0; once == NULL && !fleet_is_old(fleet) && i < LEDGER_MACHINES; i++)
		add_serial(&changes, &next->hosts[i]);
	if (next->wired_disk != was->wired_disk)
		add_wired_group(&changes, next->wired_disk);
	if (next->is_link_shared != was->is_link_shared)
		add_relayed_subnets(fleet, &changes, next->is_link_shared);
	part.change_case = PXE__CHANGE_SET__PART__CHANGE_BOOT_ONCE;
	part.boot_once = once;
	if (once != NULL)
		add_part(&changes, &part);
	if (next->is_group_locked != was->is_group_locked || changes.count == 0)
		add_group(&changes, next->is_group_locked);
	return take_command(fleet, &changes);
}

struct pruning {
	struct changes changes;
	const struct ledger_site *next;
};

static bool prune(void *ctx, const void *object)
{
	struct pruning *pruning = ctx;
	const Pxe__Host *host = object;

	if (!has_name(pruning->next, host->name))
		add_removal(&pruning->changes, host->name);
	return true;
}

Pxe__Command *fleet_site_apply(
	struct fleet *fleet, const struct model *model, const struct ledger_site *next)
{
	struct pruning pruning = {.next = next};

	model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, prune, &pruning);
	for (unsigned profile = 0; profile < LEDGER_MENU; profile++)
		if (has_profile(fleet, profile))
			add_profile(fleet, &pruning.changes, next, profile);
	for (unsigned i = 0; i < LEDGER_MACHINES; i++)
		if (next->hosts[i].id != 0)
			add_host(fleet, &pruning.changes, i, &next->hosts[i]);
	for (unsigned i = 0; i < LEDGER_MACHINES; i++)
		add_serial(&pruning.changes, &next->hosts[i]);
	if (fleet->sim->options.has_days)
		add_settings(&pruning.changes, model, next);
	add_relayed_subnets(fleet, &pruning.changes, next->is_link_shared);
	add_group(&pruning.changes, next->is_group_locked);
	if (fleet->sim->options.has_plans)
		add_wired_group(&pruning.changes, next->wired_disk);
	return take_command(fleet, &pruning.changes);
}

static bool add_released_host(void *ctx, const void *object)
{
	Pxe__Host host = *(const Pxe__Host *)object;
	Pxe__Put put = PXE__PUT__INIT;

	host.locked = false;
	host.profile = profile_name(LEDGER_LOCAL);
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	add_put(ctx, &put);
	return true;
}

Pxe__Command *fleet_site_release(struct fleet *fleet, const struct model *model)
{
	struct changes changes = {.count = 0};

	model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, add_released_host, &changes);
	add_group(&changes, false);
	if (fleet->sim->options.has_days)
		add_settings(&changes, model, &(struct ledger_site){.of_unknown = LEDGER_LOCAL});
	return take_command(fleet, &changes);
}

/* ---- before the machines start */

/* Machines do not download the files, so no node needs their content. */
static void publish_image(struct sim *sim)
{
	uint8_t digest[32] = {1};
	Pxe__ImageFile kernel = PXE__IMAGE_FILE__INIT, initrd, *files[] = {&kernel, &initrd};
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	kernel.bytes = 1;
	kernel.sha256 = version.digest = held.digest = (ProtobufCBinaryData){sizeof digest, digest};
	initrd = kernel;
	kernel.path = kernel_name;
	initrd.path = initrd_name;
	version.image = held.image = image_name;
	version.files = files;
	version.n_files = ARRAY_COUNT(files);
	stage.version = &version;
	command.op_case = PXE__COMMAND__OP_IMAGE_STAGE;
	command.image_stage = &stage;
	sim_must(sim, sim_setup_founder(sim), &command, NULL);
	command.op_case = PXE__COMMAND__OP_IMAGE_HELD;
	command.image_held = &held;
	for (unsigned i = 0; i < sim->node_count; i++) {
		if (sim->node[i].gone || sim->node[i].witness)
			continue;
		held.member = sim->node[i].id;
		sim_must(sim, &sim->node[i], &command, NULL);
	}
}

static void must(struct sim *sim, Pxe__Command *command)
{
	sim_must(sim, sim_setup_founder(sim), command, NULL);
	pxe__command__free_unpacked(command, NULL);
}

void fleet_site_setup(struct fleet *fleet, enum ledger_profile of_unknown)
{
	struct sim *sim = fleet->sim;
	const struct replica *replica = sim_setup_founder(sim)->replica;
	const struct ledger_site site = {
		.lacks_every_boot = fleet_lacks_every_boot(fleet), .of_unknown = of_unknown};
	struct changes changes = {.count = 0};

	publish_image(sim);
	must(sim, fleet_site_apply(fleet, replica_model(replica), &site));
	add_settings(&changes, replica_model(replica), &site);
	add_subnets6(fleet, &changes);
	must(sim, take_command(fleet, &changes));
}
