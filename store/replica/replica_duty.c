/* store/replica/replica_duty.c: leader: ten times a second, it carries out what the duties
 * (store/leader) make of what it sees.
 */
#include "store/replica/replica_impl.h"

#include "store/leader/duty_conf.h"

_Static_assert(DUTY_COMMANDS_MAX >= REPLICA_PENDING_MAX, "what is left out would be refused");

static void duty_on_done(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	unsigned *waiting = ctx;
	(void)outcome;
	(void)result; /* a refusal: the next look sees why */
	--*waiting;
}

/* Returns how many were taken, and empties the list. waiting: counts those without an outcome yet;
 * NULL: nobody asks. */
static unsigned duty_propose(struct replica *r, struct duty_commands *commands, unsigned *waiting)
{
	unsigned taken = 0;
	for (; taken < commands->count; taken++) {
		Pxe__Command command;
		duty_pack(&commands->command[taken], &command);
		if (replica_propose(r, &command, 0, waiting == NULL ? NULL : duty_on_done,
			    waiting) != REPLICA_APPLIED)
			break;
		if (waiting != NULL)
			++*waiting;
	}
	commands->count = 0;
	return taken;
}

bool replica_duty_hand_over(struct replica *r, enum duty_heir worst)
{
	struct duty_view view;
	Pxe__PeerStatus own;
	replica_sight(r, &view, &own);
	uint64_t heir = 0;
	for (enum duty_heir wanted = DUTY_HEIR_GOOD; wanted <= worst && heir == 0; wanted++)
		heir = duty_conf_heir(&view, wanted);
	replica_raft_hand_over(r, heir);
	return heir != 0;
}

static void duty_change_conf(struct replica *r, const struct raft_conf *conf)
{
	ProtobufCBinaryData payload = replica_conf_pack(conf);
	uint64_t index;
	/* Refused (busy: a hand-over, say): the next round tries again. */
	(void)replica_raft_append(r, conf, payload.data, payload.len, &index);
}

static void duty_do_conf(struct replica *r, struct duty_commands *commands)
{
	struct duty_view view;
	Pxe__PeerStatus own;
	struct duty_conf_step step;
	uint64_t index;
	(void)raft_conf_in_force(&r->raft, &index);
	if (index > r->raft.commit || r->applied.index < index)
		return; /* the last change is not settled */
	replica_sight(r, &view, &own);
	duty_conf(&view, r->gone_ms, &step, commands);
	if (step.is_in_the_way)
		replica_duty_hand_over(r, DUTY_HEIR_SERVES);
	if (step.has_next)
		duty_change_conf(r, &step.next);
	if (commands->count > 0)
		r->gone_ms = r->now_ms;
	duty_propose(r, commands, NULL);
	if (step.should_hand_over)
		replica_duty_hand_over(r, DUTY_HEIR_GOOD);
}

static void duty_do_reserve(
	struct replica *r, const struct duty_view *view, struct duty_commands *commands)
{
	if (r->gives == 0) {
		uint64_t id = duty_reserve_give(view, commands);
		struct replica_member *member = replica_find_member(r, id);
		if (member != NULL)
			member->give_ms = r->now_ms;
		else if (id != 0)
			r->give_ms = r->now_ms;
		duty_propose(r, commands, &r->gives);
	}
	if (r->settles == 0) {
		duty_reserve_settle(view, r->settle_ms, commands);
		if (duty_propose(r, commands, &r->settles) > 0)
			r->settle_ms = r->now_ms;
	}
	if (r->agreements == 0) {
		duty_agree(view, r->agree_ms, commands);
		if (duty_propose(r, commands, &r->agreements) > 0)
			r->agree_ms = r->now_ms;
	}
}

static void duty_do_level(
	struct replica *r, const struct duty_view *view, struct duty_commands *commands)
{
	if (r->config.level_max <= model_state_level(r->model) ||
		(r->level_ms != 0 && r->now_ms - r->level_ms < REPLICA_LEVEL_MS))
		return;
	r->level_ms = r->now_ms;
	duty_level_raise(view, r->config.level_max, commands);
	duty_propose(r, commands, NULL);
}

static void duty_do_tidy(
	struct replica *r, const struct duty_view *view, struct duty_commands *commands)
{
	if (r->now_ms - r->sweep_ms >= REPLICA_TIDY_MS) {
		duty_tidy_sweep(view, commands);
		if (commands->count > 0)
			r->sweep_ms = r->now_ms;
		duty_propose(r, commands, NULL);
	}
	if (r->now_ms - r->publish_ms >= REPLICA_TIDY_MS) {
		r->publish_ms = r->now_ms;
		duty_tidy_publish(view, commands);
		duty_propose(r, commands, NULL);
	}
}

static void duty_do_time(struct replica *r)
{
	Pxe__TimeCorrect correct = PXE__TIME_CORRECT__INIT;
	if (!replica_time_correction(r, &correct.offset_ms))
		return;
	(void)replica_propose_op(
		r, &correct.base, NULL, NULL); /* the difference lasts if it fails */
}

void replica_duty_tick(struct replica *r)
{
	struct duty_view view;
	Pxe__PeerStatus own;
	struct duty_commands commands;
	if (r->raft.role != RAFT_LEADER || r->now_ms < r->duty_due_ms)
		return;
	r->duty_due_ms = r->now_ms + REPLICA_STATUS_MS;
	replica_time_lead(r);
	/* Odd: to one whose state most others have. A hand-over that failed left us without a
	 * lease for this term, so not fresh [R9]: the next leader has one, whoever it is. */
	bool is_void = r->raft.lease_void && r->raft.transfer_to == 0;
	if (replica_repair_is_odd(r) || is_void) {
		replica_duty_hand_over(r, is_void ? DUTY_HEIR_ANY : DUTY_HEIR_SERVES);
		return;
	}
	if (!replica_leads(r) || !r->time_ready || r->raft.transfer_to != 0)
		return;
	commands.count = 0;
	duty_do_conf(r, &commands);
	replica_sight(r, &view, &own); /* with the configuration that is in force by then */
	duty_do_reserve(r, &view, &commands);
	duty_place_look(&r->place, &view, r->moves > 0, &commands);
	duty_propose(r, &commands, &r->moves);
	duty_do_level(r, &view, &commands);
	duty_do_tidy(r, &view, &commands);
	duty_do_time(r);
	if (r->rollout_steps == 0) {
		duty_rollout_step(&view, &r->rollout_turn, &r->rollout_cursor, &commands);
		duty_propose(r, &commands, &r->rollout_steps);
	}
}

bool replica_step_down(struct replica *r)
{
	assert(r != NULL);
	replica_see_time(r);
	r->transfer_ms = 0; /* it was asked for: no matter when it was last tried */
	return replica_duty_hand_over(r, DUTY_HEIR_SERVES);
}
