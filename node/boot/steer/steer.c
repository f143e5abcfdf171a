#include "node/boot/steer/steer_impl.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>

#define FAILURE_MS 3600000u /* for which a machine avoids a node; a server restarts slowly */
#define RESCUED_MS 600000u  /* the same, from its success at another node */
#define TRIAL_MS   60000u   /* between two DHCP exchanges of one boot */
#define BOOT_MS    3600000u /* from a kernel to the last template that its installer requests */
/* A download of this size that takes so long shows a full port. */
#define CROWDED_BYTES (1u << 20)
#define CROWDED_MS    5000u

/* The penalty of a failure without a success since is its time, so the oldest one is tried first. */
enum { PENALTY_NONE, PENALTY_RESCUED, PENALTY_FINDING };

struct steer *steer_new(void)
{
	struct steer *steer = mem_calloc(1, sizeof *steer);

	pthread_mutex_init(&steer->lock, NULL);
	return steer;
}

void steer_free(struct steer *steer)
{
	if (steer == NULL)
		return;
	for (size_t i = 0; i < steer->subnet_count; i++)
		free(steer->subnet[i]);
	pthread_mutex_destroy(&steer->lock);
	free(steer);
}

/* ---- nodes */

/* A node's record is reset after a restart or a reported fault, because it may have been repaired. */
static void set_node(struct steer *steer, size_t index, struct steer_node node, uint64_t now_ms)
{
	struct steer_member *member = &steer->member[index];

	if (member->node.id != node.id || member->node.incarnation != node.incarnation ||
		member->node.has_fault != node.has_fault)
		for (size_t i = 0; i < steer->subnet_count; i++)
			steer->subnet[i]->path[index] = (struct steer_path){0};
	member->node = node;
	if (!node.serves || node.has_fault || node.is_excused)
		member->excused_ms = now_ms;
}

void steer_set_nodes(
	struct steer *steer, const struct steer_node *nodes, size_t count, uint64_t now_ms)
{
	assert(count <= MODEL_MEMBERS_MAX);
	pthread_mutex_lock(&steer->lock);
	for (size_t index = 0; index < MODEL_MEMBERS_MAX; index++) {
		struct steer_node node = {0};

		for (size_t i = 0; i < count; i++)
			if (nodes[i].id == steer->member[index].node.id)
				node = nodes[i];
		set_node(steer, index, node, now_ms);
	}
	for (size_t i = 0; i < count; i++)
		if (steer_member_index(steer, nodes[i].id) == MODEL_MEMBERS_MAX)
			set_node(steer, steer_member_index(steer, 0), nodes[i], now_ms);
	pthread_mutex_unlock(&steer->lock);
}

/* ---- events */

enum meaning { MEANS_NOTHING, MEANS_START, MEANS_DHCP, MEANS_BEGIN, MEANS_LOAD, MEANS_CHANGE };

static enum meaning meaning_of(const Pxe__Event *event)
{
	static const uint8_t meanings[] = {
		[PXE__EVENT_KIND__EVENT_DHCP_DISCOVER] = MEANS_START,
		[PXE__EVENT_KIND__EVENT_DHCP_ACK] = MEANS_DHCP,
		[PXE__EVENT_KIND__EVENT_DHCP_DECLINE] = MEANS_DHCP,
		[PXE__EVENT_KIND__EVENT_DHCP_INFORM] = MEANS_DHCP,
		[PXE__EVENT_KIND__EVENT_DHCP_PROXY] = MEANS_DHCP,
		[PXE__EVENT_KIND__EVENT_DHCP_OBSERVED] = MEANS_DHCP,
		[PXE__EVENT_KIND__EVENT_TFTP_START] = MEANS_BEGIN,
		[PXE__EVENT_KIND__EVENT_HTTP_START] = MEANS_BEGIN,
		[PXE__EVENT_KIND__EVENT_TFTP_DONE] = MEANS_LOAD,
		[PXE__EVENT_KIND__EVENT_HTTP_DONE] = MEANS_LOAD,
		[PXE__EVENT_KIND__EVENT_SCRIPT] = MEANS_LOAD,
		[PXE__EVENT_KIND__EVENT_QUEUED] = MEANS_LOAD,
		[PXE__EVENT_KIND__EVENT_IMAGE_PUBLISHED] = MEANS_CHANGE,
		[PXE__EVENT_KIND__EVENT_CONFIG_CHANGED] = MEANS_CHANGE,
	};

	/* A DECLINE has no options that would show who sends it. */
	if ((size_t)event->kind >= sizeof meanings ||
		(event->stage == PXE__BOOT_STAGE__STAGE_SYSTEM &&
			event->kind != PXE__EVENT_KIND__EVENT_DHCP_DECLINE))
		return MEANS_NOTHING;
	return meanings[event->kind];
}

bool steer_wants(const Pxe__Event *event)
{
	return meaning_of(event) != MEANS_NOTHING;
}

static void take_event(
	struct steer *steer, const Pxe__Event *event, const struct steer_context *context)
{
	const size_t member = steer_member_index(steer, context->node);
	const enum meaning meaning = meaning_of(event);

	/* A machine that succeeds after a change may owe that to the change. */
	for (size_t i = 0; meaning == MEANS_CHANGE && i < MODEL_MEMBERS_MAX; i++)
		steer->member[i].excused_ms = event->at_ms;
	if (context->node == 0 || member == MODEL_MEMBERS_MAX)
		return;
	struct steer_subnet *subnet =
		context->network_ip != 0
			? steer_subnet_touch(steer, context->network_ip, event->at_ms)
			: NULL;

	if (meaning == MEANS_START && event->took_ms < event->at_ms) {
		steer_machine_on_start(steer_machine_find(steer, event->mac.data, event->mac.len),
			event->ip.len == IP_BYTES_MAX, event->at_ms - event->took_ms);
	} else if (meaning == MEANS_DHCP) {
		if (subnet != NULL)
			subnet->path[member].is_heard = true;
		steer_machine_on_dhcp(steer, event, subnet);
	} else if (meaning == MEANS_BEGIN) {
		steer_machine_on_begin(steer, event, context->node);
	} else if (meaning == MEANS_LOAD) {
		if (event->bytes >= CROWDED_BYTES && event->took_ms >= CROWDED_MS)
			steer->member[member].excused_ms = event->at_ms;
		steer_machine_on_load(steer, event, context, subnet);
	}
}

static unsigned blames_of(const struct steer *steer, uint64_t node)
{
	const size_t member = steer_member_index(steer, node);

	return member < MODEL_MEMBERS_MAX ? steer->member[member].blames : 0;
}

bool steer_on_event(
	struct steer *steer, const Pxe__Event *event, const struct steer_context *context)
{
	pthread_mutex_lock(&steer->lock);
	const unsigned blames = blames_of(steer, context->self);

	take_event(steer, event, context);
	const bool is_blamed = blames_of(steer, context->self) != blames;

	pthread_mutex_unlock(&steer->lock);
	return is_blamed;
}

void steer_on_mount(
	struct steer *steer, const uint8_t *mac, size_t mac_bytes, ipaddr ip, uint64_t at_ms)
{
	pthread_mutex_lock(&steer->lock);
	steer_machine_on_mount(steer, mac, mac_bytes, ip, at_ms);
	pthread_mutex_unlock(&steer->lock);
}

void steer_on_start(
	struct steer *steer, const uint8_t *mac, size_t mac_bytes, bool is6, uint64_t at_ms)
{
	pthread_mutex_lock(&steer->lock);
	steer_machine_on_start(steer_machine_find(steer, mac, mac_bytes), is6, at_ms);
	pthread_mutex_unlock(&steer->lock);
}

/* ---- advice */

static uint64_t penalty_of_failure(const struct steer_failure *failure, uint64_t now_ms)
{
	if (failure->rescued_ms != 0)
		return now_ms < failure->rescued_ms + RESCUED_MS ? PENALTY_RESCUED : PENALTY_NONE;
	if (!steer_failure_is_open(failure))
		return now_ms < failure->found_ms + RESCUED_MS ? PENALTY_RESCUED : PENALTY_NONE;
	return now_ms < failure->found_ms + FAILURE_MS ? failure->try.sent_ms : PENALTY_NONE;
}

static uint64_t penalty_of(const struct steer *steer, const struct steer_machine *machine,
	const struct steer_subnet *subnet, size_t member, uint64_t now_ms)
{
	const struct steer_node *node = &steer->member[member].node;
	uint64_t own = PENALTY_NONE;
	bool has_come_back = false;

	for (size_t i = 0; machine != NULL && i < STEER_FAILURES; i++) {
		const struct steer_failure *failure = &machine->failure[i];
		const uint64_t penalty = penalty_of_failure(failure, now_ms);

		has_come_back =
			has_come_back || (penalty != PENALTY_NONE && failure->rescued_ms == 0);
		/* A root at another node's own address would not fail over, so it needs a firm reason. */
		if (failure->try.node == node->id &&
			(failure->try.step != STEER_MOUNT ||
				failure->try.sent_ms > steer->member[member].excused_ms))
			own = penalty;
	}
	if (own > PENALTY_FINDING)
		return own;
	if (node->has_fault)
		return PENALTY_FINDING;
	if (subnet == NULL || steer_subnet_verdict(subnet, member, now_ms) == STEER_STEPS)
		return own;
	const bool is_trial = steer_subnet_is_trial_due(&subnet->path[member], now_ms) ||
			      (machine != NULL && machine->trial_node == node->id &&
				      now_ms < machine->try.sent_ms + TRIAL_MS);

	/* A machine does not spend its second try on a trial. */
	return is_trial && !has_come_back ? PENALTY_NONE : PENALTY_FINDING;
}

static bool is_of_current_boot(
	const struct steer_machine *machine, enum steer_step step, uint64_t now_ms)
{
	return steer_machine_has_loaded(machine, step) &&
	       now_ms < machine->loaded_ms[step] + BOOT_MS;
}

struct steer_advice steer_advise(struct steer *steer, const uint8_t *mac, size_t mac_bytes,
	ipaddr network_ip, uint64_t now_ms)
{
	struct steer_advice advice = {.count = 0};

	pthread_mutex_lock(&steer->lock);
	const struct steer_machine *machine = steer_machine_find(steer, mac, mac_bytes);
	const struct steer_subnet *subnet = steer_subnet_find(steer, network_ip);

	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++) {
		const struct steer_node *node = &steer->member[i].node;

		if (node->id == 0)
			continue;
		const uint64_t penalty = penalty_of(steer, machine, subnet, i, now_ms);

		advice.node[advice.count++] = (struct steer_rating){.id = node->id,
			.penalty = penalty,
			.serves = node->serves,
			.hears_subnet = subnet != NULL && subnet->path[i].is_heard};
		advice.avoids_any = advice.avoids_any || penalty != PENALTY_NONE;
	}
	if (machine != NULL) {
		if (is_of_current_boot(machine, STEER_SCRIPT, now_ms))
			advice.script_node = machine->kernel_node;
		if (is_of_current_boot(machine, STEER_KERNEL, now_ms))
			advice.kernel_node = machine->kernel_sender;
	}
	pthread_mutex_unlock(&steer->lock);
	return advice;
}

struct steer_rating steer_rating_of(const struct steer_advice *advice, uint64_t id)
{
	for (size_t i = 0; i < advice->count; i++)
		if (advice->node[i].id == id)
			return advice->node[i];
	return (struct steer_rating){0};
}

size_t steer_findings(
	struct steer *steer, uint64_t now_ms, struct steer_finding ret_findings[MODEL_MEMBERS_MAX])
{
	static const Pxe__BootStage stages[STEER_STEPS] = {PXE__BOOT_STAGE__STAGE_LOADER,
		PXE__BOOT_STAGE__STAGE_SCRIPT, PXE__BOOT_STAGE__STAGE_KERNEL,
		PXE__BOOT_STAGE__STAGE_SYSTEM};
	size_t count = 0;

	pthread_mutex_lock(&steer->lock);
	for (size_t member = 0; member < MODEL_MEMBERS_MAX; member++) {
		struct steer_finding finding = {.node = steer->member[member].node.id};

		for (size_t i = 0; finding.node != 0 && i < steer->subnet_count; i++) {
			enum steer_step step =
				steer_subnet_verdict(steer->subnet[i], member, now_ms);

			if (step == STEER_STEPS || finding.subnet_count++ > 0)
				continue;
			finding.network_ip = steer->subnet[i]->network_ip;
			finding.stage = stages[step];
		}
		if (finding.subnet_count > 0)
			ret_findings[count++] = finding;
	}
	pthread_mutex_unlock(&steer->lock);
	return count;
}
