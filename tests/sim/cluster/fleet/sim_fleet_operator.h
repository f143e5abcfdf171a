/* sim_fleet_operator.h: what the files of the fleet's operator share. */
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
	action *on_success; /* NULL: the answer means no more than the new site */
	char text[100];
	struct sim_node *asked; /* that owes an outcome; NULL: none */
};

/* After a disaster, the operator applies the whole site file. The cluster refuses that if its state has a
 * lock or a usual installer that the file would drop, so the operator then ends those first. */
enum repair { REPAIR_DONE, REPAIR_APPLY, REPAIR_RELEASE, REPAIR_APPLY_AGAIN };

struct fleet_operator {
	struct fleet *fleet;
	struct ledger *ledger;
	unsigned busy_permille;
	const struct habit *habit;
	struct ledger_site *site;
	struct order order;
	uint64_t answered_index; /* in the log; a node that has applied less shows an older state */
	enum repair repair;
	bool is_upgrading;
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
/* Sends the changes that lead to the order's site, and then `once`, which may be NULL. */
void fleet_order_change(struct fleet_operator *op, Pxe__BootOnce *once);
/* Begins and sends an order. `serial` is 0 unless the request comes from the site file. */
const struct ledger_arming *fleet_order_arm(
	struct fleet_operator *op, const struct ledger_arming *request, uint32_t serial);

/* ---- sim_fleet_permission.c */
const struct habit *fleet_permission_draw_habit(struct sim *sim);
/* NULL: the operator does nothing now. */
action *fleet_permission_draw_action(struct fleet_operator *op, unsigned machine);
/* The value of `--within`; 0: the command has none. */
uint32_t fleet_permission_draw_within(struct fleet *fleet);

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
