/* sim_bmc.c: a node's node/manage/rollout/rollout_power.c, and the management controllers
 * that it commands. A controller may be slow, refuse a login or a command, or not confirm it. It carries out an
 * accepted command even if the node has died meanwhile.
 */
#include "tests/sim/cluster/erase/sim_rollout.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_trace.h"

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
	static char text[] = "the controller's reply";
	Pxe__PowerResult result = PXE__POWER_RESULT__INIT;

	(void)ctx;
	result.text = text;
	result.changed = true;
	rollout_power_done(node->power, number % ROLLOUT_POWER_JOBS,
		(Pxe__RolloutPower)(number / ROLLOUT_POWER_JOBS), &result);
}

static void end_dialogue(
	struct sim_node *node, size_t job, Pxe__RolloutPower result, uint64_t delay_us)
{
	sim_loop_call(node, delay_us, on_result, NULL, (uint64_t)result * ROLLOUT_POWER_JOBS + job);
}

static uint64_t draw_delay_us(struct sim *sim)
{
	return sim_between(sim, 5, fails(sim, 300) ? 6000 : 300) * (uint64_t)SIM_MS;
}

static void on_logged_in(struct sim_node *node, void *ctx, uint64_t job)
{
	(void)ctx;
	if (fails(node->sim, 50))
		end_dialogue(node, job, ROLLOUT_POWER(FAILED), 0);
	else
		rollout_power_ask(node->power, job);
}

static void begin(void *ctx, size_t job, const Pxe__Rollout *shown, const char *name)
{
	struct sim_node *node = ctx;
	struct sim_rollouts *rollouts = node->sim->erase->rollouts;

	rollouts->dialogues[node->at][job] = find_attempt(node, shown, name);
	rollouts->logs_in = node;
	sim_loop_call(node, draw_delay_us(node->sim), on_logged_in, NULL, job);
}

static void send_reset(struct sim_node *node, size_t job)
{
	struct sim *sim = node->sim;
	struct sim_attempt *attempt = sim->erase->rollouts->dialogues[node->at][job];
	unsigned machine = attempt->host->machine;
	uint64_t delay_us = draw_delay_us(sim);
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
	if (attempt->is_switched && attempt->rollout->options.power_cycle)
		sim_post(sim, sim_random(sim, (unsigned)delay_us),
			&(struct sim_event){.kind = SIM_EVENT_BMC, .client = (uint16_t)machine});
	end_dialogue(node, job, result, delay_us);
}

/* A controller that rejects the type of the reset has done nothing, and is asked for another. */
static void proceed(void *ctx, size_t job, bool is_allowed)
{
	struct sim_node *node = ctx;

	if (!is_allowed)
		end_dialogue(node, job, ROLLOUT_POWER(FAILED), draw_delay_us(node->sim));
	else if (fails(node->sim, 100))
		sim_loop_call(node, draw_delay_us(node->sim), on_logged_in, NULL, job);
	else
		send_reset(node, job);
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
	node->power = rollout_power_new(&(struct rollout_power_config){.replica = node->replica,
		.ctx = node,
		.is_ready = is_ready,
		.begin = begin,
		.proceed = proceed});
	sim_loop_call(node, sim_random(sim, TICK_US), on_tick, NULL, 0);
}

void sim_bmc_stop(struct sim_node *node)
{
	rollout_power_free(node->power);
	node->power = NULL;
}
