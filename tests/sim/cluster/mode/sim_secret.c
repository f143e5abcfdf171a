/* sim_secret.c: the mode `secrets`: one-time boots with secrets [P9].
 *
 * Operators arm hosts for up to three tries. Machines with a host's address boot again and again, each
 * time with a new number. A boot whose claim succeeds has a ticket, and from then on asks any node
 * for the secrets, however old the ticket is. Impostors ask too: from another address with a stolen
 * ticket, or from the host's address with the boot's number, which the segment can hear.
 *
 * The profile is an ordinary boot, an installation or an inspection, and may ask for permits. Reports
 * and permits need the ticket too.
 *
 * A node sends the secrets when its BootGive is accepted, so each such verdict counts as a delivery.
 */
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/array.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/once_phase.h"
#include "store/model/once/once.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HOSTS          4 /* host N is client N */
#define RESERVED_HOSTS 2 /* the others lease from a pool */
#define BOOTS_MAX      256
#define REQUESTS_MAX   2048
#define TIMEOUT_MS     4000

struct boot {
	unsigned host;
	char number[16];
	ipaddr ip;
	uint64_t armed_ms; /* with the number, its ticket; 0: it has none */
	uint32_t attempt;
	ipaddr given_ip; /* 0: it has not received the secrets */
	bool has_sent_inventory;
};

enum asker { ASKER_MACHINE, ASKER_OTHER_ADDRESS, ASKER_NO_TICKET };

struct request {
	struct sim_node *node;
	struct boot *boot;
	enum asker asker;
	ipaddr ip;
};

struct sim_secrets {
	Pxe__Ends ends;
	struct boot boots[BOOTS_MAX];
	unsigned boot_count;
	struct request requests[REQUESTS_MAX];
	unsigned request_count;
};

static char profile_name[] = "install";

/* Those of a failed run may still be referred to by what it left behind. */
void sim_secret_reset(struct sim *sim)
{
	if (sim->failure == SIM_OK)
		free(sim->secrets);
	sim->secrets = NULL;
}

static char *host_name(unsigned host, char ret_name[16])
{
	snprintf(ret_name, 16, "host%u", host);
	return ret_name;
}

static const Pxe__Once *once_at(const struct sim_node *node, unsigned host)
{
	char name[16];

	return model_once(replica_model(node->replica), host_name(host, name));
}

/* ---- outcomes */

static bool is_accepted(enum replica_outcome outcome, const struct model_result *result)
{
	return outcome == REPLICA_APPLIED && result->verdict == PXE__VERDICT__VERDICT_OK;
}

static void check_asker(const struct request *request, const char *what)
{
	if (request->asker != ASKER_MACHINE)
		sim_fail(request->node->sim, SIM_SECRET, "host%u, boot %s: %s an impostor %s",
			request->boot->host, request->boot->number, what,
			request->asker == ASKER_NO_TICKET ? "without the ticket"
							  : "at another address");
}

static void on_claimed(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	const struct request *request = ctx;

	if (!is_accepted(outcome, result))
		return;
	check_asker(request, "the claim was granted to");
	const Pxe__Once *once = once_at(request->node, request->boot->host);
	if (request->boot->armed_ms == 0 && once != NULL &&
		strcmp(once->boot, request->boot->number) == 0) {
		request->boot->armed_ms = once->armed_ms;
		request->boot->attempt = once->tries;
	}
}

static void check_only_boot(struct sim *sim, const struct boot *boot, ipaddr ip)
{
	if (boot->given_ip != 0 && boot->given_ip != ip)
		sim_fail(sim, SIM_SECRET, "host%u, boot %s: the secrets went to two addresses",
			boot->host, boot->number);
	for (unsigned i = 0; i < sim->secrets->boot_count; i++) {
		const struct boot *other = &sim->secrets->boots[i];

		if (other != boot && other->given_ip != 0 && other->host == boot->host &&
			other->armed_ms == boot->armed_ms)
			sim_fail(sim, SIM_SECRET,
				"host%u was armed once, and the boots %s and %s have its secrets",
				boot->host, other->number, boot->number);
	}
}

static void on_given(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	const struct request *request = ctx;
	struct boot *boot = request->boot;
	struct sim *sim = request->node->sim;

	if (!is_accepted(outcome, result))
		return;
	sim_trace(sim, SIM_TRACE_OUTCOME, (int)request->node->at, -1, request->ip, boot->host,
		boot->number);
	check_asker(request, "the secrets went to");
	check_only_boot(sim, boot, request->ip);
	sim->counts.boots += boot->given_ip == 0;
	boot->given_ip = request->ip;
	const Pxe__Once *once = once_at(request->node, boot->host);
	if (once != NULL && once->armed_ms == boot->armed_ms &&
		msg_ip_get(once->given_ip) != request->ip)
		sim_fail(sim, SIM_SECRET, "host%u, boot %s: the state lacks the secrets' address",
			boot->host, boot->number);
}

static bool has_sent_inventory(const struct sim *sim, unsigned host)
{
	for (unsigned i = 0; i < sim->secrets->boot_count; i++)
		if (sim->secrets->boots[i].host == host &&
			sim->secrets->boots[i].has_sent_inventory)
			return true;
	return false;
}

static void on_reported(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	const struct request *request = ctx;

	if (!is_accepted(outcome, result))
		return;
	check_asker(request, "a report was accepted from");
	const Pxe__Once *once = once_at(request->node, request->boot->host);
	if (once_phase(once) != ONCE_PHASE(SUCCEEDED))
		return;
	if (request->node->sim->secrets->ends != PXE__ENDS__ENDS_INVENTORY && once->given_ms == 0)
		sim_fail(request->node->sim, SIM_SECRET, "host%u succeeded without its secrets",
			request->boot->host);
	if (request->node->sim->secrets->ends == PXE__ENDS__ENDS_INVENTORY &&
		!has_sent_inventory(request->node->sim, request->boot->host))
		sim_fail(request->node->sim, SIM_SECRET, "host%u succeeded without an inventory",
			request->boot->host);
}

/* Without a one-time boot, any machine may get a permit, but none that presents a ticket. */
static void on_permit(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	if (is_accepted(outcome, result))
		check_asker(ctx, "a permit went to");
}

static void ignore_outcome(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	(void)ctx;
	(void)outcome;
	(void)result;
}

/* ---- requests */

/* An address that is certainly not the host's: any pool address may become that of a host without a
 * reservation before the request is applied. */
static ipaddr foreign_ip(struct sim *sim, unsigned host)
{
	const struct sim_client *stranger =
		&sim->client[HOSTS + sim_random(sim, sim->client_count - HOSTS)];

	if (host < RESERVED_HOSTS && stranger->ip != 0)
		return stranger->ip;
	if (host != 1 && sim_chance(sim, 500))
		return sim_ip(sim, sim->client[1].subnet, SIM_FIXED_FIRST + 1); /* of host1 */
	return sim_ip(sim, sim->client[host].subnet, SIM_FIXED_FIRST + 100);
}

/* NULL: no node runs, or there were too many. */
static struct request *new_request(struct sim *sim, struct boot *boot, enum asker asker)
{
	struct sim_node *node = sim_operator_pick(sim);
	ipaddr now_ip = sim->client[boot->host].ip;

	if (node == NULL || sim->secrets->request_count == REQUESTS_MAX)
		return NULL;
	struct request *request = &sim->secrets->requests[sim->secrets->request_count++];
	*request = (struct request){.node = node, .boot = boot, .asker = asker, .ip = boot->ip};
	if (asker == ASKER_OTHER_ADDRESS)
		request->ip = foreign_ip(sim, boot->host);
	else if (now_ip != 0 && sim_chance(sim, 500))
		request->ip = now_ip;
	return request;
}

static void propose(struct request *request, Pxe__Command *command, replica_done_cb *done)
{
	if (replica_propose(request->node->replica, command, TIMEOUT_MS, done, request) ==
		REPLICA_APPLIED)
		sim_node_turn(request->node);
}

static uint64_t armed_ms_of(const struct request *request)
{
	return request->boot->armed_ms - (request->asker == ASKER_NO_TICKET);
}

static void claim(struct request *request)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;
	uint8_t ip[IP_BYTES_MAX];
	char name[16];

	if (request == NULL)
		return;
	message.host = host_name(request->boot->host, name);
	message.boot = request->boot->number;
	message.ip = msg_ip_field(request->ip, ip);
	command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
	command.boot_claim = &message;
	propose(request, &command, on_claimed);
}

static void fetch(struct request *request)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootGive message = PXE__BOOT_GIVE__INIT;
	uint8_t ip[IP_BYTES_MAX];
	char name[16];

	if (request == NULL)
		return;
	message.host = host_name(request->boot->host, name);
	message.boot = request->boot->number;
	message.armed_ms = armed_ms_of(request);
	message.ip = msg_ip_field(request->ip, ip);
	message.by = sim_chance(request->node->sim, 300) ? PXE__TRANSPORT__TRANSPORT_HTTPS
							 : PXE__TRANSPORT__TRANSPORT_HTTP;
	command.op_case = PXE__COMMAND__OP_BOOT_GIVE;
	command.boot_give = &message;
	propose(request, &command, on_given);
}

static void report(struct request *request)
{
	static const Pxe__BootEndKind kinds[] = {PXE__BOOT_END_KIND__BOOT_END_OK,
		PXE__BOOT_END_KIND__BOOT_END_OK, PXE__BOOT_END_KIND__BOOT_END_ADDRESS,
		PXE__BOOT_END_KIND__BOOT_END_PROGRESS, PXE__BOOT_END_KIND__BOOT_END_FAILED};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootEnd message = PXE__BOOT_END__INIT;
	char name[16];

	if (request == NULL)
		return;
	struct sim *sim = request->node->sim;
	message.host = host_name(request->boot->host, name);
	message.kind = kinds[sim_random(sim, ARRAY_COUNT(kinds))];
	message.boot = request->boot->number;
	message.armed_ms = armed_ms_of(request);
	/* It may have waited at the node. */
	message.arrived_ms = replica_now_ms(request->node->replica) - sim_random(sim, 1500);
	if (request->asker == ASKER_NO_TICKET && sim_chance(sim, 300))
		message.armed_ms = 0;
	message.once_ms = request->boot->armed_ms;
	message.attempt = request->boot->attempt;
	message.is_assumed = message.kind == PXE__BOOT_END_KIND__BOOT_END_FAILED;
	command.op_case = PXE__COMMAND__OP_BOOT_END;
	command.boot_end = &message;
	propose(request, &command, on_reported);
}

/* The installer has two disks, and may start again without a boot loader or have no boot id. */
static void ask_permit(struct request *request)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootPermit message = PXE__BOOT_PERMIT__INIT;
	Pxe__Disk disk = PXE__DISK__INIT;
	char name[] = "sda", boot_id[24] = "";

	if (request == NULL)
		return;
	struct sim *sim = request->node->sim;
	if (sim_chance(sim, 900))
		snprintf(boot_id, sizeof boot_id, "%s-%d", request->boot->number,
			sim_chance(sim, 150));
	name[2] = sim_chance(sim, 500) ? 'a' : 'b';
	disk.name = name;
	message.disk = &disk;
	message.mac = (ProtobufCBinaryData){6, sim->client[request->boot->host].mac};
	message.boot_id = boot_id;
	message.boot = request->boot->number;
	message.armed_ms = armed_ms_of(request);
	command.op_case = PXE__COMMAND__OP_BOOT_PERMIT;
	command.boot_permit = &message;
	propose(request, &command, on_permit);
}

/* As each node does when it finds that the time is up. */
static void end_if_overdue(struct request *request)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootEnd message = PXE__BOOT_END__INIT;
	char name[16];

	if (request == NULL)
		return;
	const Pxe__Once *once = once_at(request->node, request->boot->host);
	if (!once_is_overdue(once, replica_now_ms(request->node->replica)))
		return;
	message.host = host_name(request->boot->host, name);
	message.kind = PXE__BOOT_END_KIND__BOOT_END_SILENT;
	command.op_case = PXE__COMMAND__OP_BOOT_END;
	command.boot_end = &message;
	propose(request, &command, ignore_outcome);
}

static void send_inventory(struct request *request)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__HardwareReport message = PXE__HARDWARE_REPORT__INIT;
	Pxe__Hardware hardware = PXE__HARDWARE__INIT;
	char name[16];

	if (request == NULL)
		return;
	request->boot->has_sent_inventory = true;
	message.host = host_name(request->boot->host, name);
	message.mac = (ProtobufCBinaryData){6, request->node->sim->client[request->boot->host].mac};
	message.hardware = &hardware;
	command.op_case = PXE__COMMAND__OP_HARDWARE_REPORT;
	command.hardware_report = &message;
	propose(request, &command, ignore_outcome);
}

/* ---- what happens */

static void cancel(struct sim *sim, unsigned host)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootCancel message = PXE__BOOT_CANCEL__INIT;
	char name[16];

	message.host = host_name(host, name);
	command.op_case = PXE__COMMAND__OP_BOOT_CANCEL;
	command.boot_cancel = &message;
	sim_operator_command(sim, &command, "boot cancel");
}

static void arm(struct sim *sim, unsigned host)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	char name[16];

	once.host = host_name(host, name);
	once.profile = profile_name;
	once.tries = sim_between(sim, 1, 3);
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	sim_operator_command(sim, &command, "boot once");
}

static void begin_boot(struct sim *sim, unsigned host)
{
	struct sim_secrets *secrets = sim->secrets;

	if (sim->client[host].ip == 0 || secrets->boot_count == BOOTS_MAX)
		return;
	struct boot *boot = &secrets->boots[secrets->boot_count++];
	*boot = (struct boot){.host = host, .ip = sim->client[host].ip};
	snprintf(boot->number, sizeof boot->number, "b%u", secrets->boot_count);
	if (sim_chance(sim, 300))
		claim(new_request(sim, boot, ASKER_OTHER_ADDRESS));
	claim(new_request(sim, boot, ASKER_MACHINE));
}

static void continue_boot(struct sim *sim, struct boot *boot)
{
	if (sim_chance(sim, 100))
		end_if_overdue(new_request(sim, boot, ASKER_MACHINE));
	if (boot->armed_ms == 0) {
		claim(new_request(sim, boot, ASKER_MACHINE));
		return;
	}
	unsigned draw = sim_random(sim, 32);
	if (draw < 10)
		fetch(new_request(sim, boot, ASKER_MACHINE));
	else if (draw < 13)
		fetch(new_request(sim, boot, ASKER_OTHER_ADDRESS));
	else if (draw < 15)
		fetch(new_request(sim, boot, ASKER_NO_TICKET));
	else if (draw < 17)
		claim(new_request(sim, boot, ASKER_OTHER_ADDRESS));
	else if (draw < 23)
		report(new_request(sim, boot, draw < 19 ? ASKER_NO_TICKET : ASKER_MACHINE));
	else if (draw < 31)
		ask_permit(new_request(sim, boot, draw < 24 ? ASKER_NO_TICKET : ASKER_MACHINE));
	else
		send_inventory(new_request(sim, boot, ASKER_MACHINE));
}

static void act(struct sim *sim)
{
	struct sim_secrets *secrets = sim->secrets;

	if (sim_chance(sim, 300))
		arm(sim, sim_random(sim, HOSTS));
	if (sim_chance(sim, 60))
		cancel(sim, sim_random(sim, HOSTS));
	if (sim_chance(sim, 600))
		begin_boot(sim, sim_random(sim, HOSTS));
	for (unsigned i = 0; i < 6 && secrets->boot_count > 0; i++) {
		unsigned recent = secrets->boot_count < 6 || i == 0 ? secrets->boot_count : 6;

		continue_boot(
			sim, &secrets->boots[secrets->boot_count - 1 - sim_random(sim, recent)]);
	}
}

/* The nodes are off for so long that boots lapse and installations exceed their time limits. */
static void wait_for_hours(struct sim *sim)
{
	const uint64_t hours_us = (ONCE_GIVE_WITHIN_MS + 1000) * SIM_MS;

	sim->chaotic = false;
	for (unsigned i = 0; i < sim->client_count; i++)
		sim_client_off(sim, &sim->client[i]);
	for (unsigned i = 0; i < sim->node_count; i++)
		sim_node_crash(&sim->node[i], true, hours_us, "power of all, for hours");
	sim_run_until(sim, sim->now_us + hours_us);
	for (unsigned i = 0; i < sim->client_count; i++)
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, SIM_S));
	for (unsigned i = 0; i < 40; i++) {
		sim_run_until(sim, sim->now_us + 200 * SIM_MS);
		act(sim);
	}
}

void sim_secret_act(struct sim *sim)
{
	act(sim);
	/* That takes half a second of processor time, so only the smaller mode does it. */
	if (sim->options.level != 0 && sim->secrets->boot_count > 20 && sim_chance(sim, 5))
		wait_for_hours(sim);
}

/* ---- setup */

void sim_secret_options(struct sim *sim, struct sim_options *options)
{
	(void)sim;
	options->hosts = RESERVED_HOSTS;
}

static void put(struct sim *sim, Pxe__Put *object)
{
	Pxe__Command command = PXE__COMMAND__INIT;

	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = object;
	sim_must(sim, &sim->node[0], &command, NULL);
}

/* The secret is optional, so no vault is needed. */
static void put_profile(struct sim *sim)
{
	static const char installs[] = "clearpart {{phone_home}}?status=permit";
	char file[] = "answers", text[120];
	char *seed[] = {file};
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put object = PXE__PUT__INIT;

	profile.ends = sim->secrets->ends;
	snprintf(text, sizeof text, "{{#secret.token}}{{secret.token}}{{/secret.token}}\n%s",
		profile.ends != PXE__ENDS__ENDS_INVENTORY && sim_chance(sim, 500) ? installs : "");
	template.name = file;
	template.text = text;
	profile.name = profile.image = profile.kernel = profile_name;
	profile.templates = templates;
	profile.seed = seed;
	profile.n_templates = profile.n_seed = 1;
	object.object_case = PXE__PUT__OBJECT_PROFILE;
	object.profile = &profile;
	put(sim, &object);
}

/* The cluster takes an inventory only from a machine that it has seen. */
static void see_machines(struct sim *sim)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Seen seen = PXE__SEEN__INIT;
	Pxe__Machine machines[HOSTS], *list[HOSTS];

	for (unsigned i = 0; i < HOSTS; i++) {
		pxe__machine__init(list[i] = &machines[i]);
		machines[i].mac = (ProtobufCBinaryData){6, sim->client[i].mac};
	}
	seen.machines = list;
	seen.n_machines = HOSTS;
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	sim_must(sim, &sim->node[0], &command, NULL);
}

void sim_secret_setup(struct sim *sim)
{
	sim->secrets = calloc(1, sizeof *sim->secrets);
	if (sim->secrets == NULL)
		abort();
	sim->secrets->ends = (Pxe__Ends)(sim_random(sim, 5) / 2);
	put_profile(sim);
	see_machines(sim);
	for (unsigned i = RESERVED_HOSTS; i < HOSTS; i++) {
		struct sim_host host;

		sim_host_fill(sim, i, &i, 1, 0, &host);
		put(sim, &host.put);
	}
}
