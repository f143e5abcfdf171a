/* tests/sim/cluster/sim_bmc.c: a node's node/manage/rollout/rollout_power.c, and the management controllers
 * that it commands. A controller may be slow, refuse a command, or not confirm it. It carries out an
 * accepted command even if the node has died meanwhile.
 */
#include "tests/sim/cluster/sim_rollout.h"

#include "node/manage/rollout/rollout_power.h"
#include "store/model/lookup/lookup_rollout.h"

#define TICK_US (200 * SIM_MS) /* ADMIN_TICK_MS */

static bool fails(struct sim *sim, unsigned permille)
{
	return !sim->erase->rollouts->is_healed && sim_chance(sim, permille);
}

static bool is_ready(void *ctx, const char *host)
{
	struct sim_node *node = ctx;

	(void)host;
	return !fails(node->sim, 300);
}

static struct sim_attempt *find_attempt(
	struct sim_node *node, const Pxe__Rollout *shown, const char *name)
{
	const struct model *model = replica_model(node->replica);
	const struct sim_rollouts *rollouts = node->sim->erase->rollouts;
	struct model_rollout_hosts hosts = model_rollout_hosts(model, shown->number, name);
	const Pxe__Host *host = model_host(model, name);
	const struct sim_rollout *rollout = NULL;

	if (host == NULL)
		sim_fail(node->sim, SIM_ERASURE, "%s gets a power command after its removal", name);
	for (unsigned i = 0; i < rollouts->count; i++)
		if (sim_rollout_show(model, &rollouts->all[i]) == shown)
			rollout = &rollouts->all[i];
	return sim_attempt_of(
		node->sim, rollout, host->mac[0].data[5], model_rollout_next(&hosts)->armed_ms);
}

static void on_result(struct sim_node *node, void *ctx, uint64_t number)
{
	(void)ctx;
	rollout_power_done(node->power, number % ROLLOUT_POWER_JOBS,
		(Pxe__RolloutPower)(number / ROLLOUT_POWER_JOBS), "the controller's reply");
}

static void send_command(void *ctx, size_t job, const Pxe__Rollout *shown, const char *name)
{
	struct sim_node *node = ctx;
	struct sim *sim = node->sim;
	struct sim_attempt *attempt = find_attempt(node, shown, name);
	unsigned machine = attempt->host->machine;
	uint64_t delay_us = sim_between(sim, 5, fails(sim, 300) ? 6000 : 300) * (uint64_t)SIM_MS;
	Pxe__RolloutPower result = ROLLOUT_POWER(DONE);

	sim_trace(sim, SIM_TRACE_CLIENT, (int)node->at, (int)machine, 0, attempt->armed_ms,
		"GETS A POWER COMMAND");
	sim_rollout_require(sim, attempt->commanded_us == 0, attempt->rollout, machine,
		"got a second power command for one attempt");
	sim->counts.power_commands++;
	attempt->commanded_us = sim->now_us;
	if (fails(sim, 300))
		result = sim_chance(sim, 400) ? ROLLOUT_POWER(FAILED) : ROLLOUT_POWER(UNKNOWN);
	attempt->is_switched = result == ROLLOUT_POWER(DONE) ||
			       (result == ROLLOUT_POWER(UNKNOWN) && sim_chance(sim, 600));
	if (attempt->is_switched && shown->options->power_cycle)
		sim_post(sim, sim_random(sim, (unsigned)delay_us),
			&(struct sim_event){.kind = SIM_EVENT_BMC, .client = (uint16_t)machine});
	sim_loop_call(node, delay_us, on_result, NULL, (uint64_t)result * ROLLOUT_POWER_JOBS + job);
}

void sim_bmc_on_event(struct sim *sim, struct sim_client *client)
{
	if (client->booting != NULL)
		sim_machine_restart(sim, client->booting);
}

static void on_tick(struct sim_node *node, void *ctx, uint64_t number)
{
	sim_loop_call(node, TICK_US, on_tick, ctx, number);
	rollout_power_tick(node->power);
}

void sim_bmc_start(struct sim_node *node)
{
	struct sim *sim = node->sim;

	if (sim->erase == NULL || sim->erase->rollouts == NULL || node->witness || !node->up)
		return;
	node->power = rollout_power_new(&(struct rollout_power_config){
		.replica = node->replica, .ctx = node, .is_ready = is_ready, .send = send_command});
	sim_loop_call(node, sim_random(sim, TICK_US), on_tick, NULL, 0);
}

void sim_bmc_stop(struct sim_node *node)
{
	rollout_power_free(node->power);
	node->power = NULL;
}
