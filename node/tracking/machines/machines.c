#include "node/tracking/machines/machines.h"

#include "node/tracking/machines/machines_claims.h"
#include "node/tracking/machines/machines_end.h"
#include "node/tracking/machines/machines_inventory.h"
#include "node/tracking/machines/machines_results.h"
#include "node/tracking/machines/machines_who.h"
#include "proto/base/mem.h"
#include "proto/base/text_copy.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/state_level.h"
#include "store/transport/handles.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A proposed Seen. Its outcome frees it, which may come after machines_close(). */
struct proposal {
	struct machines *machines; /* NULL: closed */
};

struct machines {
	struct machines_config config;
	struct machines_claims *claims;
	struct machines_results results;
	struct machines_inventory inventory;
	struct machines_entry batch[MACHINES_BATCH];
	Pxe__Machine message[MACHINES_BATCH];
	Pxe__Machine *messages[MACHINES_BATCH];
	Pxe__SystemReport report[MACHINES_BATCH];
	uint8_t ip[MACHINES_BATCH][IP_BYTES_MAX], ip6[MACHINES_BATCH][IP_BYTES_MAX];
	uint8_t link_ip[MACHINES_BATCH][2][IP_BYTES_MAX];
	ProtobufCBinaryData traits[MACHINES_BATCH][2];
	size_t batch_count;        /* of the last proposal */
	struct proposal *proposal; /* NULL: none is in progress */
	bool seen_waits;           /* an urgent change or a whole batch waits for its outcome */
	uint64_t seen_ms;          /* time of the last proposal, by the loop's clock */
	uv_timer_t pace;
};

static const struct model *model_of(const struct machines *machines)
{
	return replica_model(machines->config.replica);
}

static void on_pace(uv_timer_t *timer);

static void on_seen(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct proposal *proposal = ctx;
	struct machines *machines = proposal->machines;
	(void)outcome; /* what was not taken comes again with the machine's next message */
	(void)result;

	if (machines != NULL) {
		machines->proposal = NULL;
		if (machines->seen_waits) {
			uv_timer_start(
				&machines->pace, on_pace, MACHINES_HURRY_MS, MACHINES_PACE_MS);
		}
	}
	free(proposal);
}

static void fill(struct machines *machines, size_t i, char *node)
{
	struct machines_entry *entry = &machines->batch[i];
	Pxe__Machine *machine = &machines->message[i];

	pxe__machine__init(machine);
	machine->mac = (ProtobufCBinaryData){entry->mac_bytes, entry->mac};
	if (entry->has_uuid)
		machine->uuid = (ProtobufCBinaryData){sizeof entry->uuid, entry->uuid};
	machine->has_arch = entry->has_arch;
	machine->arch = entry->arch;
	machine->vendor_class = entry->vendor_class;
	machine->hostname = entry->hostname;
	machine->subnet = entry->subnet;
	machine->host = entry->host;
	if (entry->ip != 0)
		machine->ip = msg_ip_field(entry->ip, machines->ip[i]);
	if (entry->ip6 != 0)
		machine->ip6 = msg_ip_field(entry->ip6, machines->ip6[i]);
	if (entry->link_ip[0] != 0)
		machine->link_ip = msg_ip_field(entry->link_ip[0], machines->link_ip[i][0]);
	if (entry->link_ip[1] != 0)
		machine->link_ip6 = msg_ip_field(entry->link_ip[1], machines->link_ip[i][1]);
	machine->traits = machines->traits[i];
	for (size_t k = 0; k < 2; k++)
		if (entry->traits[k].bytes > 0)
			machine->traits[machine->n_traits++] = (ProtobufCBinaryData){
				entry->traits[k].bytes, entry->traits[k].data};
	machine->last_ms = entry->seen_ms;
	machine->boot_ms = entry->boot_ms;
	if (entry->boot_ms != 0) {
		machine->profile = entry->profile;
		machine->node = node;
	}
	if (entry->system.state != 0 && state_level_is(model_of(machines), STATE_LEVEL_FILES)) {
		pxe__system_report__init(machine->system = &machines->report[i]);
		machine->system->state = (Pxe__SystemState)entry->system.state;
		machine->system->revision = entry->system.revision;
		machine->system->reported_ms = entry->system.reported_ms;
		machine->system->text = entry->system.text;
	}
	machines->messages[i] = machine;
}

static void propose_seen(struct machines *machines)
{
	const Pxe__Member *self = model_member(model_of(machines), machines->config.self);
	Pxe__Seen seen = PXE__SEEN__INIT;
	struct replica_view view;
	char node[64];

	replica_get_view(machines->config.replica, &view);
	if (machines->inventory.count == 0 || machines->proposal != NULL || !view.has_quorum ||
		view.refusing)
		return;
	snprintf(node, sizeof node, "%s", self != NULL ? self->name : "");
	seen.n_machines =
		machines_inventory_take(&machines->inventory, machines->batch, MACHINES_BATCH);
	machines->batch_count = seen.n_machines;
	for (size_t i = 0; i < seen.n_machines; i++)
		fill(machines, i, node);
	seen.machines = machines->messages;
	machines->proposal = mem_calloc(1, sizeof *machines->proposal);
	machines->proposal->machines = machines;
	machines->seen_waits = machines->inventory.count >= MACHINES_BATCH;
	machines->seen_ms = uv_now(machines->config.loop);
	if (!replica_propose_op(machines->config.replica, &seen.base, on_seen, machines->proposal))
		on_seen(machines->proposal, REPLICA_UNKNOWN, NULL);
}

static void on_pace(uv_timer_t *timer)
{
	struct machines *machines = timer->data;

	machines_results_tick(&machines->results);
	propose_seen(machines);
}

/* Before the machine asks for what is made for it: that may be another node, which goes by the
 * record. */
static void hurry(struct machines *machines)
{
	uint64_t due_ms = machines->seen_ms + MACHINES_HURRY_MS;
	uint64_t now_ms = uv_now(machines->config.loop);

	if (machines->proposal != NULL)
		machines->seen_waits = true;
	else if (machines->seen_ms == 0 || now_ms >= due_ms)
		propose_seen(machines);
	else
		uv_timer_start(&machines->pace, on_pace, due_ms - now_ms, MACHINES_PACE_MS);
}

/* Is the machine in a proposal that has not been applied yet? */
static bool is_proposed(const struct machines *machines, const struct event *event)
{
	for (size_t i = 0; machines->proposal != NULL && i < machines->batch_count; i++)
		if (machines->batch[i].mac_bytes == event->mac_bytes &&
			memcmp(machines->batch[i].mac, event->mac, event->mac_bytes) == 0)
			return true;
	return false;
}

static void tell_new(struct machines *machines, const struct event *from)
{
	struct event event = *from;

	event.kind = PXE__EVENT_KIND__EVENT_MACHINE_NEW;
	event.bytes = 0;
	event.took_ms = 0;
	event.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_NONE;
	event.code = NULL;
	event.tail_bytes = event.file_bytes = event.detail_at = 0;
	event.profile[0] = '\0';
	snprintf(event.text, sizeof event.text, "%s", event.vendor_class);
	events_post(machines->config.events, &event);
}

static void nobody_waits(void *ctx)
{
	(void)ctx;
}

static void claim_again(struct machines *machines, const struct event *event, const Pxe__Host *host)
{
	const Pxe__Once *once = model_once(model_of(machines), host->name);
	struct content_claim claim = {.boot = ""};

	if (machines_end_begins_again(once, event, replica_now_ms(machines->config.replica))) {
		claim.once_ms = once->armed_ms;
		snprintf(claim.host, sizeof claim.host, "%s", host->name);
		memcpy(claim.mac, event->mac, sizeof claim.mac);
		claim.mac_bytes = event->mac_bytes;
		machines_claim(machines, &claim, nobody_waits, NULL);
	}
}

/* Several nodes and relays serve one link, so the stored address stays while its subnet does. */
static ipaddr stored_link_ip(
	const struct model *model, const Pxe__Machine *machine, const struct event *event)
{
	const ipaddr ip = event->arrival_ip;
	const Pxe__Subnet *link = ip != 0 ? model_subnet_of(model, ip) : NULL;

	if (link != NULL && link->vlan != 0 && event->stage == PXE__BOOT_STAGE__STAGE_SYSTEM)
		return 0;
	if (machine == NULL || ip == 0)
		return ip;
	const ipaddr old_ip = msg_ip_get(ip_is6(ip) ? machine->link_ip6 : machine->link_ip);

	return link != NULL && link == model_subnet_of(model, old_ip) ? old_ip : ip;
}

/* Updates the inventory from an event that has a MAC address. Returns false if the machine is left out. */
static bool note_event(struct machines *machines, const struct event *event, const Pxe__Host *host)
{
	const struct model *model = model_of(machines);
	const uint64_t now_ms = replica_now_ms(machines->config.replica);
	const Pxe__Subnet *subnet = event->ip != 0 ? model_subnet_of(model, event->ip) : NULL;
	const Pxe__Machine *machine = model_machine_reported(model, event->mac, event->mac_bytes);
	struct event stored = *event;

	/* A stored Machine.host stays until the machine's first binding replaces it. */
	text_copy(stored.host, sizeof stored.host, machine != NULL ? machine->host : "");
	stored.arrival_ip = stored_link_ip(model, machine, event);
	/* The steps of one boot are not to use up the allowance for new machines. */
	bool was_proposed = machine == NULL &&
			    machines_inventory_sees_boots(&machines->inventory, now_ms) &&
			    is_proposed(machines, event);
	enum machines_news news = machines_inventory_step(&machines->inventory, &stored, machine,
		host != NULL || was_proposed, subnet != NULL ? subnet->name : "", now_ms);

	if (news == MACHINES_NEW && !is_proposed(machines, event))
		tell_new(machines, event);
	if (machines_inventory_is_urgent(event, machine) ||
		machines->inventory.count == MACHINES_BATCH)
		hurry(machines);
	return news != MACHINES_LEFT_OUT;
}

static const Pxe__Host *host_of_event(const struct model *model, const struct event *event)
{
	const Pxe__Host *host = model_host_of_mac(model, event->mac, event->mac_bytes);

	/* It may be declared by UUID, for example. */
	return host == NULL && event->host[0] != '\0' ? model_host(model, event->host) : host;
}

/* As the event of the script would, which follows only when the script has been sent. */
static bool record_choice(void *ctx, const struct content_claim *claim)
{
	struct machines *machines = ctx;
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_SCRIPT, .mac_bytes = claim->mac_bytes};

	memcpy(event.mac, claim->mac, sizeof event.mac);
	snprintf(event.host, sizeof event.host, "%s", claim->host);
	snprintf(event.profile, sizeof event.profile, "%s", claim->chosen_profile);
	bool is_recorded = note_event(machines, &event, host_of_event(model_of(machines), &event));

	hurry(machines);
	return is_recorded;
}

void machines_on_event(struct machines *machines, const struct event *event)
{
	const struct model *model = model_of(machines);
	uint64_t now_ms = replica_now_ms(machines->config.replica);
	struct event known = *event;
	const Pxe__Host *host;

	if (known.mac_bytes == 0 && !machines_mac_of_ip(model, machines->config.observed, known.ip,
					    now_ms, known.mac, &known.mac_bytes))
		return;
	host = host_of_event(model, &known);
	(void)note_event(machines, &known, host);
	if (host != NULL) {
		machines_results_on_event(&machines->results, &known, host);
		claim_again(machines, &known, host);
	}
}

uint64_t machines_left_out(const struct machines *machines)
{
	return machines->inventory.left_out;
}

size_t machines_results_waiting(const struct machines *machines)
{
	return machines->results.count;
}

void machines_on_record(struct machines *machines)
{
	machines_claims_on_record(machines->claims);
}

void machines_on_journal(struct machines *machines, uint64_t number)
{
	machines_results_on_journal(&machines->results, number);
}

void machines_claim(
	void *ctx, const struct content_claim *claim, void (*done)(void *done_ctx), void *done_ctx)
{
	struct machines *machines = ctx;

	machines_claims_add(machines->claims, claim, done, done_ctx);
}

struct machines *machines_open(const struct machines_config *config)
{
	struct machines *machines;

	assert(config != NULL && config->loop != NULL && config->replica != NULL &&
		config->kv != NULL && config->events != NULL);
	machines = mem_calloc(1, sizeof *machines);
	machines->config = *config;
	machines_results_init(&machines->results, &machines->config);
	machines->claims = machines_claims_open(
		&machines->config, &machines->results, record_choice, machines);
	uv_timer_init(config->loop, &machines->pace);
	machines->pace.data = machines;
	uv_timer_start(&machines->pace, on_pace, MACHINES_PACE_MS, MACHINES_PACE_MS);
	return machines;
}

void machines_close(struct machines *machines)
{
	if (machines == NULL)
		return;
	machines_claims_close(machines->claims);
	machines_results_fini(&machines->results);
	if (machines->proposal != NULL)
		machines->proposal->machines = NULL;
	handles_close(free, machines, &machines->pace, NULL);
}
