/* Follows each machine from a DHCP reply to its downloads, or to its next start. The events of
 * different nodes may arrive in any order, so a try is judged by times, and only when it ends. */
#include "node/boot/steer/steer_impl.h"

#include "proto/base/hash.h"
#include "proto/msg/msg_ip.h"

#include <string.h>

#define WAYS           8u    /* slots in which a machine may be */
#define RESTART_MS     1000u /* an earlier DISCOVER is a late copy, and no new start */
#define SKEW_MS        100u  /* by which a download's event may precede that of its DHCP reply */
#define COPY_MS        10000u
#define FALLBACK_MS    3900u /* a script waits 4 s for a node that does not respond */
#define MOUNT_EARLY_MS 2000u /* see steer_on_mount() */
#define MOUNT_NEWS_MS  3000u /* until all nodes know of a mount */

/* ---- the table */

static uint64_t key_of(const uint8_t *mac, size_t mac_bytes)
{
	return hash_mixed(mac, mac_bytes, 0) | 1;
}

/* The machine's slot, or else the one that it would replace. */
static struct steer_machine *slot_of(struct steer *steer, uint64_t key)
{
	struct steer_machine *ways = &steer->machine[key % STEER_MACHINES / WAYS * WAYS];
	struct steer_machine *found = ways;

	for (unsigned i = 1; i < WAYS && found->key != key; i++)
		if (ways[i].key == key || ways[i].seen_ms < found->seen_ms)
			found = &ways[i];
	return found;
}

struct steer_machine *steer_machine_find(struct steer *steer, const uint8_t *mac, size_t mac_bytes)
{
	const uint64_t key = key_of(mac, mac_bytes);
	struct steer_machine *machine = slot_of(steer, key);

	return machine->key == key ? machine : NULL;
}

static uint16_t *index_of_ip(struct steer *steer, uint32_t hash)
{
	return &steer->machine_of_ip[hash_mixed(&hash, sizeof hash, 0) % STEER_MACHINES];
}

static struct steer_machine *machine_of_ip(struct steer *steer, ipaddr ip)
{
	const uint32_t hash = ip_hash(ip);
	struct steer_machine *known = &steer->machine[*index_of_ip(steer, hash)];

	return hash != 0 && known->ip_hash == hash ? known : NULL;
}

/* NULL if the event does not identify one. */
static struct steer_machine *machine_of(struct steer *steer, const Pxe__Event *event)
{
	if (event->mac.len == 0)
		return machine_of_ip(steer, msg_ip_get(event->ip));
	const uint64_t key = key_of(event->mac.data, event->mac.len);
	struct steer_machine *machine = slot_of(steer, key);

	if (machine->key != key)
		*machine = (struct steer_machine){.key = key};
	machine->seen_ms = event->at_ms;
	return machine;
}

/* ---- the end of a try */

/* This step or a later one, in the current try. */
static bool has_loaded(const struct steer_machine *machine, unsigned step)
{
	for (; step < STEER_STEPS; step++)
		if (machine->loaded_ms[step] + SKEW_MS >= machine->try.sent_ms)
			return true;
	return false;
}

bool steer_machine_has_loaded(const struct steer_machine *machine, enum steer_step step)
{
	return machine->try.node != 0 && has_loaded(machine, step);
}

static void add_failure(
	struct steer_machine *machine, uint64_t node, enum steer_step step, uint64_t now_ms)
{
	size_t last = 0;

	while (last + 1 < STEER_FAILURES && machine->failure[last].try.node != node)
		last++;
	memmove(&machine->failure[1], &machine->failure[0], last * sizeof machine->failure[0]);
	machine->failure[0] = (struct steer_failure){.try = machine->try, .found_ms = now_ms};
	machine->failure[0].try.node = node;
	machine->failure[0].try.step = (uint8_t)step;
	machine->trial_node = 0;
}

static bool awaits_kernel(const struct steer_machine *machine)
{
	return machine->try.node != 0 && machine->kernel_node != 0 &&
	       has_loaded(machine, STEER_SCRIPT) && !has_loaded(machine, STEER_KERNEL);
}

static bool awaits_mount(const struct steer_machine *machine)
{
	return machine->try.node != 0 && machine->mount_node != 0 &&
	       has_loaded(machine, STEER_SCRIPT) && has_loaded(machine, STEER_KERNEL) &&
	       !has_loaded(machine, STEER_MOUNT);
}

/* Nothing has to follow a boot loader, because Secure Boot may refuse it. */
void steer_machine_on_start(struct steer_machine *machine, bool is6, uint64_t at_ms)
{
	if (machine == NULL || machine->try.node == 0 || machine->try.is6 != is6 ||
		at_ms < machine->try.sent_ms + RESTART_MS)
		return;
	if (!has_loaded(machine, machine->try.step))
		add_failure(machine, machine->try.node, machine->try.step, at_ms);
	else if (awaits_kernel(machine))
		add_failure(machine, machine->kernel_node, STEER_KERNEL, at_ms);
	else if (machine->sending_node != 0)
		add_failure(machine, machine->sending_node, STEER_STEPS, at_ms);
	else if (awaits_mount(machine) && at_ms >= machine->loaded_ms[STEER_KERNEL] + MOUNT_NEWS_MS)
		add_failure(machine, machine->mount_node, STEER_MOUNT, at_ms);
	machine->try.node = machine->sending_node = 0;
}

/* ---- the beginning of a try */

static struct steer_try try_of(const Pxe__Event *event)
{
	return (struct steer_try){.node = event->boot_node_id,
		.sent_ms = event->at_ms,
		.arch = (uint16_t)event->arch,
		.step = event->boot_stage == PXE__BOOT_STAGE__STAGE_SCRIPT ? STEER_SCRIPT
									   : STEER_LOADER,
		.is6 = event->ip.len == IP_BYTES_MAX};
}

/* A client takes the first of the replies to one request. iPXE asks in both families, and prefers
 * the file of DHCPv4. */
static bool replaces_try(
	const struct steer_machine *machine, const struct steer_try *try, uint32_t xid)
{
	const struct steer_try *last = &machine->try;

	if (last->node == 0 || try->sent_ms >= last->sent_ms + COPY_MS)
		return true;
	if (try->step != last->step)
		return try->sent_ms >= last->sent_ms;
	if (try->is6 != last->is6)
		return !try->is6 || try->step == STEER_LOADER;
	return (xid == machine->xid) == (try->sent_ms < last->sent_ms);
}

static void note_trial(
	struct steer *steer, struct steer_machine *machine, struct steer_subnet *subnet)
{
	const size_t member = steer_member_index(steer, machine->try.node);
	const uint64_t now_ms = machine->try.sent_ms;

	if (member == MODEL_MEMBERS_MAX ||
		steer_subnet_verdict(subnet, member, now_ms) == STEER_STEPS) {
		machine->trial_node = 0;
	} else if (steer_subnet_is_trial_due(&subnet->path[member], now_ms)) {
		subnet->path[member].trial_ms = now_ms;
		subnet->path[member].trials++;
		machine->trial_node = machine->try.node;
	}
}

void steer_machine_on_dhcp(
	struct steer *steer, const Pxe__Event *event, struct steer_subnet *subnet)
{
	struct steer_machine *machine = machine_of(steer, event);
	struct steer_try try = try_of(event);

	if (machine == NULL)
		return;
	if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_DECLINE) {
		machine->try.node = 0;
	} else if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY && event->ip.len == 0) {
		machine->offer = try;
		return;
	} else if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_OBSERVED) {
		try = machine->offer;
		try.sent_ms = event->at_ms;
		machine->offer.node = 0;
	}
	if (try.node == 0 || !replaces_try(machine, &try, event->xid))
		return;
	if (try.step == STEER_LOADER) /* firmware may have gone on to the other family */
		steer_machine_on_start(machine, !try.is6, try.sent_ms);
	machine->try = try;
	machine->xid = event->xid;
	machine->ip_hash = ip_hash(msg_ip_get(event->ip));
	*index_of_ip(steer, machine->ip_hash) = (uint16_t)(machine - steer->machine);
	if (subnet != NULL) {
		machine->try.subnet = ip_hash(subnet->network_ip);
		note_trial(steer, machine, subnet);
	}
}

/* ---- downloads */

/* A failure counts against a node only if the same firmware succeeds at another one. */
static void blame(struct steer *steer, const struct steer_machine *machine,
	const struct steer_failure *failure, struct steer_subnet *subnet)
{
	const struct steer_try *try = &failure->try;
	const size_t index = steer_member_index(steer, try->node);

	if (index == MODEL_MEMBERS_MAX || subnet == NULL ||
		try->subnet != ip_hash(subnet->network_ip) || try->arch != machine->try.arch ||
		try->sent_ms <= steer->member[index].excused_ms)
		return;
	steer->member[index].blames++;
	steer_subnet_on_failure(&subnet->path[index], failure, machine->key);
}

/* Has the machine failed at the node that serves it now, or wherever it is known to have been? */
static bool has_failed_everywhere(
	const struct steer_machine *machine, uint64_t node, enum steer_step step)
{
	size_t open = 0;

	for (size_t i = 0; i < STEER_FAILURES; i++) {
		const struct steer_failure *failure = &machine->failure[i];

		if (!steer_failure_is_open(failure) &&
			(failure->try.node == 0 || failure->try.step != step ||
				failure->rescued_ms != 0))
			continue;
		if (failure->try.node == node)
			return true;
		open++;
	}
	return open == STEER_FAILURES;
}

/* The machine has loaded this step from the node. */
static void settle_failures(struct steer *steer, struct steer_machine *machine, uint64_t node,
	enum steer_step step, struct steer_subnet *subnet)
{
	const bool was_outage = has_failed_everywhere(machine, node, step);

	for (size_t i = 0; i < STEER_FAILURES; i++) {
		struct steer_failure *failure = &machine->failure[i];

		if (failure->try.node == node && failure->try.step == step)
			*failure = (struct steer_failure){0};
		if (failure->try.node == 0 || failure->try.step > step || failure->rescued_ms != 0)
			continue;
		failure->rescued_ms = machine->loaded_ms[step];
		if (failure->try.step == step && !was_outage)
			blame(steer, machine, failure, subnet);
	}
	const size_t member = steer_member_index(steer, node);

	if (subnet != NULL && member < MODEL_MEMBERS_MAX)
		steer_subnet_on_load(&subnet->path[member], step, machine->loaded_ms[step]);
}

/* Only behind a service address does a script begin with the node that has sent it. */
static bool has_fallen_back(
	const struct steer *steer, const struct steer_machine *machine, const Pxe__Event *event)
{
	const size_t index = steer_member_index(steer, machine->kernel_node);

	return awaits_kernel(machine) && index < MODEL_MEMBERS_MAX &&
	       steer->member[index].node.owns_address &&
	       event->at_ms >= machine->loaded_ms[STEER_SCRIPT] + event->took_ms + FALLBACK_MS;
}

/* A file that has no known part in the boot stands for the one that DHCP has named. */
static enum steer_step step_of(const struct steer_machine *machine, const Pxe__Event *event)
{
	if (event->stage == PXE__BOOT_STAGE__STAGE_LOADER)
		return STEER_LOADER;
	if (event->stage == PXE__BOOT_STAGE__STAGE_SCRIPT ||
		event->kind == PXE__EVENT_KIND__EVENT_QUEUED)
		return STEER_SCRIPT;
	if (event->stage == PXE__BOOT_STAGE__STAGE_KERNEL ||
		(event->mac.len == 0 && awaits_kernel(machine)))
		return STEER_KERNEL;
	return machine->try.node != 0 && !has_loaded(machine, machine->try.step) ? machine->try.step
										 : STEER_STEPS;
}

void steer_machine_on_load(struct steer *steer, const Pxe__Event *event,
	const struct steer_context *context, struct steer_subnet *subnet)
{
	struct steer_machine *machine = machine_of(steer, event);
	const enum steer_step step = machine != NULL ? step_of(machine, event) : STEER_STEPS;

	if (machine != NULL && machine->sending_node == context->node &&
		(event->kind == PXE__EVENT_KIND__EVENT_TFTP_DONE ||
			event->kind == PXE__EVENT_KIND__EVENT_HTTP_DONE))
		machine->sending_node = 0;
	if (step == STEER_STEPS)
		return;
	if (step == STEER_KERNEL && has_fallen_back(steer, machine, event)) {
		add_failure(machine, machine->kernel_node, STEER_KERNEL, event->at_ms);
		machine->failure[0].has_fallen_back = true;
		if (context->node != machine->kernel_node)
			machine->mount_node = 0; /* the arguments may name another one now */
	}
	if (step == STEER_KERNEL)
		machine->kernel_sender = context->node;
	if (step == STEER_SCRIPT) {
		machine->mount_node = context->mount_node;
		machine->kernel_node =
			context->loads_kernel && event->kind != PXE__EVENT_KIND__EVENT_QUEUED
				? context->node
				: 0;
	}
	machine->loaded_ms[step] = event->at_ms;
	settle_failures(steer, machine, context->node, step, subnet);
}

void steer_machine_on_begin(struct steer *steer, const Pxe__Event *event, uint64_t node)
{
	struct steer_machine *machine = machine_of(steer, event);

	if (machine != NULL && machine->try.node != 0)
		machine->sending_node = node;
}

void steer_machine_on_mount(
	struct steer *steer, const uint8_t *mac, size_t mac_bytes, ipaddr ip, uint64_t at_ms)
{
	struct steer_machine *machine = mac_bytes > 0 ? steer_machine_find(steer, mac, mac_bytes)
						      : machine_of_ip(steer, ip);

	if (machine == NULL || !awaits_mount(machine) ||
		at_ms + MOUNT_EARLY_MS < machine->loaded_ms[STEER_KERNEL])
		return;
	machine->loaded_ms[STEER_MOUNT] =
		at_ms > machine->loaded_ms[STEER_KERNEL] ? at_ms : machine->loaded_ms[STEER_KERNEL];
	settle_failures(steer, machine, machine->mount_node, STEER_MOUNT,
		steer_subnet_of_try(steer, &machine->try));
}
