/* sim_rollout.h: the modes that check P10 through rollouts. They add to sim_erase.h.
 *
 *   sim_rollout.c        the operator's commands for rollouts, and a run
 *   sim_bmc.c            a node's real node/manage/rollout/rollout_power.c, and the machines' controllers
 *   sim_rollout_check.c  judges what happened to the machines by what the operator asked for
 *   sim_rollout_table.c  judges the rollouts' tables by what happened to the machines
 *
 * The operator edits the profile before each rollout, and the script states its edition. So a machine
 * knows which rollout has armed it, and {{once}} tells it when, without a look at any node's state.
 */
#ifndef TESTS_SIM_CLUSTER_ERASE_SIM_ROLLOUT_H
#define TESTS_SIM_CLUSTER_ERASE_SIM_ROLLOUT_H

#include "node/manage/rollout/rollout_power.h"
#include "tests/sim/cluster/erase/sim_erase.h"

#define SIM_ROLLOUTS_MAX 24
#define SIM_ORDERS_MAX   64 /* of each kind, for one rollout */
#define SIM_ATTEMPTS_MAX 256

/* When the operator learnt that something had been committed. */
struct sim_moment {
	uint64_t us; /* true time; 0: it has not happened */
	uint64_t ms; /* cluster time, which is that of the armings */
};

struct sim_resume {
	uint64_t from_ms, until_ms; /* it was committed in between */
	bool retries;
};

struct sim_stop {
	struct sim_moment at;
	bool disarms; /* every host that has no permit */
};

struct sim_rollout_host {
	unsigned machine;
	struct sim_moment added, withdrawn;
	struct sim_moment locked; /* its attempt may finish, but none may follow */
	bool was_locked;
};

/* What the operator has asked for, and was told. */
struct sim_rollout {
	uint64_t id[2];
	Pxe__RolloutOptions options;
	char own_profile[16]; /* of a rollout that arms its hosts together; it is never edited */
	enum sim_installer installer;
	unsigned edition;
	bool is_unbootable; /* the system that it installs */
	struct sim_rollout_host hosts[SIM_MACHINES_MAX];
	unsigned total, added;
	uint64_t number;
	bool is_started, is_cancelled;
	bool needs_client, has_client;
	uint64_t kept_ms; /* of the client's newest command */
	uint64_t lost_us; /* in a recovery or a restore; 0: it was not */
	struct sim_resume resumes[SIM_ORDERS_MAX];
	struct sim_stop stops[SIM_ORDERS_MAX];
	unsigned resume_count, stop_count;
};

/* One arming of a host by a rollout, from when its machine or its controller first noticed it. */
struct sim_attempt {
	const struct sim_rollout *rollout;
	const struct sim_rollout_host *host;
	uint64_t armed_ms;
	struct sim_span *span; /* for sim_erase_check.c, which counts the tries */
	uint64_t commanded_us; /* when the power command was sent; 0: it was not */
	bool is_switched;      /* the controller has accepted it */
	/* The rest sums up its starts. A time is 0 if there is none. */
	uint64_t first_script_us; /* the reply */
	uint64_t first_permit_us; /* the request, even if it was not answered */
	uint64_t last_grant_us;   /* the newest request that got a script or a permit */
	uint64_t last_permit_us;  /* the same for permits */
	bool has_written, has_installed, has_booted;
	bool has_reported_failure, has_failed_first_boot;
	bool is_boot_acknowledged; /* that start's first boot has succeeded, well within the time limit */
	bool is_acknowledged; /* the success of its newest start, well within the time limit */
};

enum sim_order { SIM_ORDER_NONE, SIM_ORDER_EDIT, SIM_ORDER_ADD, SIM_ORDER_CHANGE };

struct sim_rollouts {
	struct sim_rollout all[SIM_ROLLOUTS_MAX];
	struct sim_attempt attempts[SIM_ATTEMPTS_MAX];
	unsigned count, attempt_count, editions;
	struct sim_rollout *draft; /* whose parts are being sent; NULL: none */
	unsigned busy_permille;
	bool is_healed; /* controllers do not fail any more */
	struct sim_attempt *dialogues[SIM_NODES_MAX][ROLLOUT_POWER_JOBS]; /* with controllers */
	struct sim_node *logs_in; /* has begun the newest one */
	/* The unanswered command. */
	enum sim_order order;
	struct sim_rollout *subject;
	unsigned part_end;
	Pxe__RolloutChange change;
	uint64_t sent_ms;
};

/* ---- sim_rollout_check.c */
/* Finds or adds it. Fails if the rollout is NULL or does not list the machine. */
struct sim_attempt *sim_attempt_of(
	struct sim *sim, const struct sim_rollout *rollout, unsigned machine, uint64_t armed_ms);
/* Has the machine done all that the rollout calls a success? */
bool sim_attempt_has_succeeded(const struct sim_attempt *attempt);
/* Has it also told the cluster, in a way that leaves no doubt? */
bool sim_attempt_must_succeed(const struct sim_attempt *attempt);
void sim_rollout_require(struct sim *sim, bool holds, const struct sim_rollout *rollout,
	unsigned machine, const char *text);
/* Judges the whole history. No command of the operator may be unanswered. */
void sim_rollout_check(struct sim *sim);

/* ---- sim_rollout_table.c */
/* As `pxectl rollout show`; NULL: the cluster does not have it. */
const Pxe__Rollout *sim_rollout_show(const struct model *model, const struct sim_rollout *rollout);
/* After sim_rollout_check(). `is_final`: no report is under way any more. */
void sim_rollout_check_table(struct sim *sim, const struct model *model,
	const struct sim_rollout *rollout, bool is_final);

#endif
