/* sim_fleet_operator.h: what the two files of the fleet's operator share. */
#ifndef TESTS_SIM_CLUSTER_FLEET_SIM_FLEET_OPERATOR_H
#define TESTS_SIM_CLUSTER_FLEET_SIM_FLEET_OPERATOR_H

#include "tests/sim/cluster/fleet/sim_fleet.h"

#define ROLLOUTS_MAX 32

struct rollout {
	uint64_t id[2], number;          /* number 0: it was refused, or lost in a disaster */
	struct ledger_arming request;    /* for each of its hosts */
	unsigned hosts[LEDGER_MACHINES]; /* ids; 0: the machine is not in it */
	uint32_t taken_out;              /* machines that were cancelled or locked; bits */
	struct ledger_arming *newest[LEDGER_MACHINES]; /* with the plan that still counts */
};

typedef void action(struct fleet_operator *op, unsigned machine);

/* A fault needs a sequence of commands that uniform draws would rarely produce. Each seed's operator
 * therefore prefers one way to arm, and two commands while an installer runs. */
struct habit {
	action *arm;
	enum ledger_profile profile;
	action *meeting[2];
};

/* The unanswered command. */
struct order {
	Pxe__Command *command; /* NULL: there is none */
	struct ledger_site *next;
	unsigned machine;
	struct rollout *rollout;
	char text[100];
	struct sim_node *asked; /* that owes an outcome; NULL: none */
};

struct fleet_operator {
	struct fleet *fleet;
	struct ledger *ledger;
	unsigned busy_permille;
	const struct habit *habit;
	struct ledger_site *site;
	struct order order;
	uint64_t answered_index; /* in the log; a node that has applied less shows an older state */
	bool must_apply;         /* the whole site file, after a disaster */
	unsigned ids, names;
	uint32_t newest_serial;
	struct ledger_arming newest_request[LEDGER_MACHINES]; /* `tries` 0: none */
	struct rollout rollouts[ROLLOUTS_MAX];
	unsigned rollout_count;
};

static inline uint64_t now_us(const struct fleet_operator *op)
{
	return op->fleet->sim->now_us;
}

/* ---- sim_fleet_operator.c */
/* Returns the site that the command leads to, for the caller to change. */
struct ledger_site *fleet_order_begin(
	struct fleet_operator *op, unsigned machine, const char *text);
/* Takes the command over. */
void fleet_order_send(struct fleet_operator *op, Pxe__Command *command);

/* ---- sim_fleet_rollout.c */
action fleet_rollout_start, fleet_rollout_steer, fleet_rollout_tend;
bool fleet_rollout_has_failed(
	const struct fleet_operator *op, const struct rollout *rollout, unsigned machine);
/* The order has succeeded. `model` is that of the node that has answered. */
void fleet_rollout_on_answer(struct fleet_operator *op, const struct model *model);
void fleet_rollout_on_arming(struct fleet_operator *op, const struct model *model);
void fleet_rollout_show(
	struct fleet_operator *op, const struct model *model, const struct rollout *rollout);

#endif
