/* sim_address.c: service addresses: the nodes' interfaces, ARP, and what must
 * never happen with them.
 *
 * The nodes run node/failover/service_ip/hold.c; this takes the place of node/failover/service_ip/address.c and its edge.
 * An interface belongs to the machine's kernel: it goes on while the process is dead or stands
 * still, answers ARP, and drops an address when its lifetime has run out in true time, up to
 * HOLD_LATE_MS late; only a loss of power empties it. A call to the kernel may be held up by a stop
 * of the process right before it, or its outcome by one right behind it.
 *
 * Never: two entitled nodes have one address, whatever happens to ARP; nor any two nodes between
 * which ARP has passed for SETTLE_US. Excepted are the moment between a call that a stop held up
 * and the one that takes it back, and the time after a whole machine stood still, which knows
 * nothing of the time that has passed (sim_node_freeze()), and a kernel that lingers. After the chaos: each address is on
 * exactly one.
 */
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/state/record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_US              (50 * SIM_MS)
#define ARP_US               (3 * SIM_MS)
#define SETTLE_US            (2 * (uint64_t)SIM_S)
#define BUSY_MS              14000
#define ROUNDS               4
#define STOP_PERMILLE        2   /* of the calls that add, most of which are renewals */
#define STOP_REMOVE_PERMILLE 100 /* of those that remove */

/* A chance of its own, so that what else happens in a run is the same with other addresses. */
static uint64_t draw(struct sim *sim, uint64_t bound)
{
	sim->address_random = sim->address_random * 6364136223846793005u + 1442695040888963407u;
	return bound == 0 ? 0 : (sim->address_random >> 33) % bound;
}

void sim_address_reset(struct sim *sim, uint64_t seed)
{
	sim->address_random = seed * 0x9e3779b97f4a7c15u + 1;
	sim->service_count = 0;
	sim->arp_lost = sim->arp_passes = sim->arp_cached = sim->limits_moves = false;
	sim->blocked_ports = 0;
	memset(sim->service, 0, sizeof sim->service);
	sim->blows = sim->unquiet_us = sim->quiet_leader = 0;
}

void sim_address_choose(struct sim *sim, bool some)
{
	sim->service_count =
		draw(sim, 2) == 0 && !some ? 0 : 1 + (unsigned)draw(sim, SIM_SERVICES_MAX);
	sim->arp_passes = draw(sim, 3) == 0;
}

/* The first is the server identifier in any case. */
ipaddr sim_address_ip(const struct sim *sim, unsigned number)
{
	return number == 0 ? sim_ip(sim, 0, 1)
			   : sim_ip(sim, sim->options.ipv6, SIM_SUBNET_IPS - 50 + number);
}

void sim_address_fill(const struct sim *sim, unsigned count, struct sim_services *ret_services,
	Pxe__Settings *ret_settings)
{
	for (unsigned i = 0; i < count; i++)
		ret_services->list[i] = msg_ip_field(sim_address_ip(sim, i), ret_services->ip[i]);
	ret_settings->service_ip = ret_services->list;
	ret_settings->n_service_ip = count;
}

/* The last: the first that is left is the server identifier that clients know. */
bool sim_address_toggle(struct sim *sim)
{
	if (sim->service_count == 0 || draw(sim, 2) == 0)
		return false;
	const struct sim_node *node = sim_operator_pick(sim);
	if (node == NULL)
		return false;
	bool is_there =
		sim_address_is_service(sim, replica_model(node->replica), sim->service_count - 1);
	sim_operator_services(sim, sim->service_count - is_there);
	return true;
}

void sim_address_busy(struct sim_node *node)
{
	uint64_t for_ms = draw(node->sim, 2) == 0 ? 0 : draw(node->sim, BUSY_MS);
	node->busy_until_us = node->sim->now_us + for_ms * SIM_MS;
}

/* ---- the machine */

static struct sim_interface *interface_of(struct sim_node *node, ipaddr ip)
{
	for (unsigned i = 0; i < SIM_SERVICES_MAX; i++)
		if (sim_address_ip(node->sim, i) == ip)
			return &node->interface[i];
	sim_fail(node->sim, SIM_CONTRACT, "node %u: %s is no service address", node->at + 1,
		TEXT_IP(ip));
}

/* A machine that stands still answers nothing. */
static bool has(const struct sim_node *node, const struct sim_interface *interface)
{
	return interface->until_us > node->sim->now_us && node->thaw_us <= node->sim->now_us;
}

unsigned sim_address_count(struct sim *sim, unsigned number)
{
	unsigned count = 0;
	for (unsigned i = 0; i < sim->node_count; i++)
		count += has(&sim->node[i], &sim->node[i].interface[number]);
	return count;
}

static bool has_by_right(const struct sim_node *node, const struct sim_interface *interface)
{
	return has(node, interface) && interface->entitled_until_us > node->sim->now_us;
}

unsigned sim_address_count_entitled(struct sim *sim, unsigned number)
{
	unsigned count = 0;
	for (unsigned i = 0; i < sim->node_count; i++)
		count += has_by_right(&sim->node[i], &sim->node[i].interface[number]);
	return count;
}

struct sim_node *sim_address_holder(struct sim *sim, unsigned number)
{
	for (unsigned i = 0; i < sim->node_count; i++)
		if (has(&sim->node[i], &sim->node[i].interface[number]))
			return &sim->node[i];
	return NULL;
}

bool sim_address_any(struct sim_node *node)
{
	for (unsigned i = 0; i < SIM_SERVICES_MAX; i++)
		if (has(node, &node->interface[i]))
			return true;
	return false;
}

/* Since when nobody has had it; 0: nobody ever had, or somebody has. */
static uint64_t free_since_us(struct sim *sim, ipaddr ip)
{
	uint64_t since_us = 0;
	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct sim_interface *other = interface_of(&sim->node[i], ip);
		if (has(&sim->node[i], other))
			return 0;
		since_us = other->until_us > since_us ? other->until_us : since_us;
	}
	return since_us;
}

static void note_gap(struct sim *sim, uint64_t gap_us)
{
	if (gap_us == 0 || !sim->chaotic)
		return;
	sim->counts.gaps++;
	sim->counts.gap_us_sum += gap_us;
	if (gap_us > sim->counts.gap_us_max)
		sim->counts.gap_us_max = gap_us;
}

/* It stood still whole, and has not had the time to learn of it. */
static bool is_excused(const struct sim_node *node)
{
	return node->thaw_us != 0 &&
	       node->sim->now_us < node->thaw_us + HOLD_WAIT_MS * (uint64_t)SIM_MS;
}

static bool is_cut(const struct sim *sim, unsigned from, unsigned to)
{
	return sim->cut[from][to] && !sim->arp_passes;
}

static void disturb(struct sim *sim, unsigned number, unsigned a, unsigned b)
{
	sim->service[number].disturbed_us[a][b] = sim->now_us;
	sim->service[number].disturbed_us[b][a] = sim->now_us;
}

static bool may_share(struct sim_node *a, struct sim_node *b, unsigned number)
{
	const struct sim *sim = a->sim;
	if (is_excused(a) || is_excused(b) || sim->now_us < sim->service[number].lingers_until_us)
		return true;
	if (has_by_right(a, &a->interface[number]) && has_by_right(b, &b->interface[number]) &&
		sim->now_us >= sim->service[number].unwaited_until_us)
		return false;
	return is_cut(sim, a->at, b->at) || is_cut(sim, b->at, a->at) ||
	       sim->now_us < sim->service[number].disturbed_us[a->at][b->at] + SETTLE_US;
}

/* A call that a stop of the process held up is taken back at once: only what stays counts. */
static void check_alone(struct sim_node *node, ipaddr ip)
{
	struct sim *sim = node->sim;
	unsigned number = (unsigned)(interface_of(node, ip) - node->interface);
	if (!has(node, interface_of(node, ip)))
		return;
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *other = &sim->node[i];
		if (other != node && has(other, interface_of(other, ip)) &&
			!may_share(node, other, number))
			sim_fail(sim, SIM_TWO_HOLDERS,
				"node %u adds %s, which node %u has for %llu ms more", node->at + 1,
				TEXT_IP(ip), i + 1,
				(unsigned long long)((interface_of(other, ip)->until_us -
							     sim->now_us) /
						     SIM_MS));
	}
}

void sim_address_on_cut(struct sim *sim, unsigned from, unsigned to)
{
	for (unsigned n = 0; n < SIM_SERVICES_MAX && !sim->arp_passes; n++)
		disturb(sim, n, from, to);
}

void sim_address_check_alone(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++)
		for (unsigned n = 0; n < sim->service_count; n++)
			check_alone(&sim->node[i], sim_address_ip(sim, n));
}

/* A node that stood in for another becomes the owner without the wait, and may pass the address on
 * before that wait would have ended. */
static void note_owner(struct sim_node *node, unsigned number)
{
	struct sim *sim = node->sim;
	if (node->env.now_boot_ms(node) <= node->hold.handover_until_ms)
		sim->service[number].unwaited_until_us =
			sim->now_us + HOLD_WAIT_MS * (uint64_t)SIM_MS;
}

static void kernel_add(struct sim_node *node, ipaddr ip, bool is_entitled)
{
	struct sim *sim = node->sim;
	struct sim_interface *interface = interface_of(node, ip);
	unsigned number = (unsigned)(interface - node->interface);
	if (!has(node, interface)) {
		uint64_t since_us = free_since_us(sim, ip);
		uint64_t gap_us = since_us == 0 ? 0 : sim->now_us - since_us;
		note_gap(sim, gap_us);
		sim_switch_on_has(node, number);
		sim_takeover_on_has(node, number, gap_us);
		sim_trace(sim, SIM_TRACE_ADDRESS, (int)node->at, -1, ip, gap_us / SIM_MS, "has it");
	}
	sim_takeover_on_renewed(node, number);
	interface->until_us =
		sim->now_us + HOLD_LIFETIME_S * (uint64_t)SIM_S + draw(sim, HOLD_LATE_MS) * SIM_MS;
	if (is_entitled)
		interface->entitled_until_us = interface->until_us;
	if (is_entitled)
		note_owner(node, number);
}

static void kernel_remove(struct sim_node *node, ipaddr ip)
{
	struct sim_interface *interface = interface_of(node, ip);
	if (!has(node, interface))
		return;
	sim_trace(node->sim, SIM_TRACE_ADDRESS, (int)node->at, -1, ip, 0, "has it no more");
	interface->until_us = interface->entitled_until_us = node->sim->now_us;
}

void sim_address_linger(struct sim_node *node, uint64_t for_us)
{
	for (unsigned i = 0; i < SIM_SERVICES_MAX; i++)
		if (has(node, &node->interface[i]))
			node->interface[i].until_us = node->interface[i].entitled_until_us =
				node->sim->service[i].lingers_until_us = node->sim->now_us + for_us;
}

void sim_address_power_off(struct sim_node *node)
{
	memset(node->interface, 0, sizeof node->interface);
}

/* ---- ARP */

/* `to` hears a probe with this claim; NULL: that the address is another one's. */
static void post(struct sim_node *to, ipaddr ip, const struct hold_claim *claim)
{
	if (!to->up)
		return;
	struct sim_bytes *bytes = calloc(1, sizeof *bytes);
	if (bytes == NULL)
		abort();
	bytes->source_ip = ip;
	bytes->is_probe = claim != NULL;
	if (claim != NULL)
		bytes->claim = *claim;
	sim_post(to->sim, 1 + draw(to->sim, ARP_US),
		&(struct sim_event){.kind = SIM_EVENT_ARP,
			.node = (uint16_t)to->at,
			.life = to->life,
			.data = bytes});
}

static bool arrives(struct sim_node *from, const struct sim_node *to, ipaddr ip)
{
	struct sim *sim = from->sim;
	if (from == to || to->witness)
		return false;
	if (!is_cut(sim, from->at, to->at) && !sim->arp_lost && to->thaw_us <= sim->now_us &&
		draw(sim, 1000) >= sim->chaos.segment_loss_permille)
		return true;
	disturb(sim, (unsigned)(interface_of(from, ip) - from->interface), from->at, to->at);
	return false;
}

static bool is_blocked(const struct sim_node *node)
{
	return (node->sim->blocked_ports >> node->at & 1) != 0;
}

static void arp_probe(struct sim_node *node, ipaddr ip, const struct hold_effect *probe)
{
	const struct hold_claim *claim = &probe->claim;
	size_t number = (size_t)(interface_of(node, ip) - node->interface);
	/* The claim passes such a switch too, as a frame of the nodes' own. */
	if (!probe->is_claim_only && node->sim->arp_cached &&
		node->sim->service[number].holder != 0 && !is_blocked(node))
		post(node, ip, NULL);
	for (unsigned i = 0; i < node->sim->node_count; i++) {
		struct sim_node *other = &node->sim->node[i];
		if (!arrives(node, other, ip))
			continue;
		post(other, ip, claim);
		if (!probe->is_claim_only && has(other, interface_of(other, ip)) &&
			arrives(other, node, ip))
			post(node, ip, NULL);
	}
}

static void arp_announce(struct sim_node *node, ipaddr ip)
{
	for (unsigned i = 0; i < node->sim->node_count; i++)
		if (arrives(node, &node->sim->node[i], ip))
			post(&node->sim->node[i], ip, NULL);
}

void sim_address_on_arp(struct sim_node *node, const struct sim_event *event)
{
	const struct sim_bytes *bytes = event->data;
	uint8_t ip[IP_BYTES_MAX];
	size_t size = ip_write(bytes->source_ip, ip);
	if (bytes->is_probe)
		hold_on_probe(&node->hold, ip, size, bytes->claim, node->env.now_boot_ms(node));
	else
		hold_on_arp(&node->hold, ip, size, HOLD_FROM_NODE, node->env.now_boot_ms(node));
}

/* ---- a look, as node/failover/service_ip/address.c takes it */

static ipaddr ip_of(const struct hold_effect *effect)
{
	return msg_ip_get((ProtobufCBinaryData){
		.len = effect->ip_bytes, .data = (uint8_t *)(uintptr_t)effect->ip});
}

static void propose_taken(struct sim_node *node, const struct hold_effect *effect)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceTaken taken = PXE__PLACE_TAKEN__INIT;
	taken.ip = (ProtobufCBinaryData){
		.len = effect->ip_bytes, .data = (uint8_t *)(uintptr_t)effect->ip};
	taken.serial = effect->serial;
	command.op_case = PXE__COMMAND__OP_PLACE_TAKEN;
	command.place_taken = &taken;
	note_owner(node, (unsigned)(interface_of(node, ip_of(effect)) - node->interface));
	(void)replica_propose(node->replica, &command, 2000, NULL, NULL);
}

static void done(struct sim_node *node, const struct hold_effect *effect)
{
	if (hold_on_done(&node->hold, effect, 0, node->env.now_boot_ms(node))) {
		struct hold_effect remove = *effect;
		remove.op = HOLD_REMOVE;
		kernel_remove(node, ip_of(effect));
		(void)hold_on_done(&node->hold, &remove, 0, node->env.now_boot_ms(node));
	}
	check_alone(node, ip_of(effect));
}

static void carry_out(struct sim_node *node, const struct hold_effect *effect)
{
	ipaddr ip = ip_of(effect);
	switch (effect->op) {
	case HOLD_ADD: kernel_add(node, ip, effect->claim.rank == HOLD_RANK_ENTITLED); break;
	case HOLD_REMOVE: kernel_remove(node, ip); break;
	case HOLD_PROBE: arp_probe(node, ip, effect); return;
	case HOLD_ANNOUNCE: arp_announce(node, ip); return;
	case HOLD_TAKEN: propose_taken(node, effect); return;
	case HOLD_CONFLICT:
		sim_fail(node->sim, SIM_ALARM, "node %u takes a member for a stranger",
			node->at + 1);
	}
}

/* The process stands still in the middle of a call; the rest follows when it goes on. Not where
 * states differ: those who are there could not outvote a leader that is odd. */
static bool stops(struct sim_node *node, enum hold_op op)
{
	unsigned permille = op == HOLD_REMOVE ? STOP_REMOVE_PERMILLE : STOP_PERMILLE;
	if (!node->sim->chaotic || node->sim->chaos.differ > 0 ||
		draw(node->sim, 1000) >= permille || node->sim->now_us < node->sim->hushed_until_us)
		return false;
	uint64_t for_us = (1 + draw(node->sim, 4000)) * SIM_MS;
	sim_node_pause(node, for_us);
	sim_post(node->sim, for_us,
		&(struct sim_event){.kind = SIM_EVENT_ADDRESS_GO,
			.node = (uint16_t)node->at,
			.life = node->life});
	return true;
}

static bool is_left_out(const struct sim_node *node, const struct hold_effect *effect)
{
	return effect->op == HOLD_ADD && !node->go_stopped && !node->go_called &&
	       !hold_is_in_time(
		       &node->hold, effect, node->env.now_boot_ms((void *)(uintptr_t)node));
}

/* Goes on where it stopped. false: it has stopped again. */
static bool go(struct sim_node *node)
{
	while (node->go_at < node->go_count) {
		const struct hold_effect *effect = &node->go[node->go_at];
		bool is_call = effect->op == HOLD_ADD || effect->op == HOLD_REMOVE;
		if (is_left_out(node, effect)) {
			node->go_at++;
			continue;
		}
		if (is_call && !node->go_stopped && stops(node, effect->op)) {
			node->go_stopped = true;
			return false;
		}
		if (!node->go_called)
			carry_out(node, effect);
		/* Not twice around one call: then it could not be taken back at once. */
		if (is_call && !node->go_stopped && stops(node, effect->op)) {
			node->go_called = node->go_stopped = true;
			return false;
		}
		node->go_called = node->go_stopped = false;
		if (is_call)
			done(node, effect);
		node->go_at++;
	}
	return true;
}

static void adopt_found(struct sim_node *node, const struct hold_input *input)
{
	uint32_t slots = hold_slots(&node->hold);
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		const struct hold_place *place = &input->place[i];
		ipaddr ip = msg_ip_get((ProtobufCBinaryData){
			.len = place->ip_bytes, .data = (uint8_t *)(uintptr_t)place->ip});
		if (ip != 0 && has(node, interface_of(node, ip)) &&
			node->hold.slot[i].state == HOLD_ABSENT && (slots & (1u << i)) == 0)
			hold_on_found(&node->hold, i, place->ip, place->ip_bytes);
	}
}

static bool changes_something(const struct sim_node *node)
{
	for (size_t i = 0; i < node->go_count; i++)
		if (node->go[i].op == HOLD_ADD || node->go[i].op == HOLD_REMOVE)
			return true;
	return false;
}

/* What the others are told is told at once when it changes. */
static void tell_others(struct sim_node *node)
{
	uint32_t slots = sim_address_told(node);
	uint64_t serial = model_place_serial(replica_model(node->replica));
	if (slots == node->told_slots && serial == node->told_serial)
		return;
	node->told_slots = slots;
	node->told_serial = serial;
	sim_node_tell_status(node);
}

static void look(struct sim_node *node)
{
	struct hold_input input;
	struct replica_view view;
	if (node->witness || node->go_at < node->go_count)
		return;
	for (unsigned round = 0; round < ROUNDS; round++) {
		uint64_t before_ms = node->env.now_boot_ms(node);
		replica_get_view(node->replica, &view);
		hold_input_of(replica_model(node->replica), &view, "", &input);
		input.now_ms = before_ms;
		input.may_hold = input.may_hold && !node->closing;
		input.silent_ms = is_blocked(node) ? UINT64_MAX : 0;
		node->can_hold = input.may_hold && !is_blocked(node);
		node->looked_serial = model_place_serial(replica_model(node->replica));
		adopt_found(node, &input);
		node->go_at = 0;
		node->go_count = hold_step(&node->hold, &input, node->go);
		if (!go(node))
			return;
		if (!changes_something(node))
			break;
	}
	tell_others(node);
}

void sim_address_on_go(struct sim_node *node)
{
	if (go(node))
		look(node);
}

void sim_address_tick(struct sim_node *node)
{
	look(node);
	if (node->stopping && sim_node_stop_on(node))
		return;
	sim_post(node->sim, LOOK_US,
		&(struct sim_event){
			.kind = SIM_EVENT_ADDRESS, .node = (uint16_t)node->at, .life = node->life});
}

void sim_address_turn_end(struct sim_node *node)
{
	if (!node->witness && node->looked_serial != UINT64_MAX &&
		node->looked_serial != model_place_serial(replica_model(node->replica)))
		look(node);
}

void sim_address_start(struct sim_node *node)
{
	node->hold = (struct hold){0};
	node->looked_serial = UINT64_MAX;
	node->go_at = node->go_count = 0;
	node->go_called = node->go_stopped = node->closing = node->stopping = node->can_hold =
		false;
	node->told_slots = 0;
	node->told_serial = 0;
	if (!node->witness && node->sim->service_count > 0)
		sim_post(node->sim, 1 + draw(node->sim, LOOK_US),
			&(struct sim_event){.kind = SIM_EVENT_ADDRESS,
				.node = (uint16_t)node->at,
				.life = node->life});
}

/* An orderly end takes them off the interface. */
void sim_address_stop(struct sim_node *node)
{
	if (node->sim->service_count == 0)
		return;
	node->go_at = node->go_count = 0;
	node->closing = true;
	for (unsigned i = 0; i < SIM_SERVICES_MAX; i++)
		kernel_remove(node, sim_address_ip(node->sim, i));
}

uint32_t sim_address_told(const struct sim_node *node)
{
	return node->witness || node->sim->service_count == 0
		       ? 0
		       : hold_input_told(replica_model(node->replica), node->looked_serial,
				 hold_slots(&node->hold));
}

/* ---- after the chaos */

bool sim_address_is_service(struct sim *sim, const struct model *model, unsigned number)
{
	uint8_t ip[IP_BYTES_MAX];
	return model_place(model, ip, ip_write(sim_address_ip(sim, number), ip)) != NULL;
}

static bool can_any(struct sim *sim, const struct model *model)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		const Pxe__Member *member = model_member(model, sim->node[i].id);
		if (sim->node[i].up && !sim->node[i].witness && member != NULL && !member->removing)
			return true;
	}
	return false;
}

const char *sim_address_missing(
	struct sim *sim, const struct model *model, char *text, size_t bytes)
{
	if (!can_any(sim, model))
		return NULL;
	for (unsigned n = 0; n < sim->service_count; n++) {
		uint8_t raw[IP_BYTES_MAX];
		unsigned having = sim_address_count(sim, n);
		const Pxe__Place *place =
			model_place(model, raw, ip_write(sim_address_ip(sim, n), raw));
		snprintf(text, bytes, "service address %u is on %u nodes%s", n + 1, having,
			place == NULL  ? ", and is none any more"
			: place->taken ? ""
				       : ", not taken");
		if (place == NULL ? having > 0 : having != 1 || !place->taken)
			return text;
	}
	return NULL;
}
