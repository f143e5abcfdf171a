/* The modes, and the calls by which a run drives them. */
#ifndef TESTS_SIM_CLUSTER_MODE_SIM_MODE_H
#define TESTS_SIM_CLUSTER_MODE_SIM_MODE_H

#include "tests/sim/cluster/sim.h"

/* ---- sim_mode.c */
unsigned sim_mode_count(void);
const char *sim_mode_name(unsigned mode);
/* sim_mode_count(): none. */
unsigned sim_mode_named(const char *name);
void sim_mode_options(
	struct sim *sim, unsigned mode, uint64_t seed, struct sim_options *ret_options);
/* Which chaos; after sim_reset(). */
void sim_mode_chaos(struct sim *sim, unsigned mode);
void sim_mode_run(struct sim *sim);

/* ---- sim_rack.c */
void sim_rack_options(struct sim *sim, struct sim_options *options); /* overrides some */
void sim_rack_run(struct sim *sim); /* after sim_setup(), until all machines have an address */

/* ---- sim_suspend.c: as in sim_rack.c */
void sim_suspend_options(struct sim *sim, struct sim_options *options);
void sim_suspend_run(struct sim *sim);

/* ---- sim_progress.c: as in sim_rack.c */
void sim_progress_options(struct sim *sim, struct sim_options *options);
void sim_progress_run(struct sim *sim);
void sim_progress_check(struct sim_node *node); /* as node/daemon/daemon_watch.c */

/* ---- sim_switch.c: as in sim_rack.c */
void sim_switch_options(struct sim *sim, struct sim_options *options);
void sim_switch_run(struct sim *sim);
/* The node adds a service address that it did not have. */
void sim_switch_on_has(const struct sim_node *node, unsigned number);

/* ---- sim_outage.c: as in sim_rack.c */
void sim_outage_options(struct sim *sim, struct sim_options *options);
void sim_outage_run(struct sim *sim);

/* ---- sim_pair.c */
void sim_pair_options(struct sim *sim, struct sim_options *options); /* overrides some */
void sim_pair_setup(struct sim *sim);                                /* after sim_setup() */
void sim_pair_act(struct sim *sim);                                  /* one draw */

/* ---- sim_operator.c */
void sim_operator_act(struct sim *sim);      /* one draw */
void sim_operator_settings(struct sim *sim); /* other times, another part in reserve */
void sim_operator_services(struct sim *sim, unsigned count); /* other service addresses */
void sim_operator_on_event(struct sim *sim, const struct sim_event *event);
void sim_operator_reset(struct sim *sim);
void sim_operator_remove(struct sim *sim, struct sim_node *node, bool force);
void sim_operator_member(struct sim *sim, struct sim_node *node, Pxe__MemberMode mode);
/* Some node that runs; NULL: none. */
struct sim_node *sim_operator_pick(struct sim *sim);
/* The command is copied. */
void sim_operator_command(struct sim *sim, Pxe__Command *command, const char *name);

/* ---- sim_boot.c */
void sim_boot_act(struct sim *sim); /* one draw */
void sim_boot_reset(struct sim *sim);

/* ---- sim_secret.c */
void sim_secret_options(struct sim *sim, struct sim_options *options); /* overrides some */
void sim_secret_setup(struct sim *sim);                                /* after sim_setup() */
void sim_secret_act(struct sim *sim);                                  /* one draw */
void sim_secret_reset(struct sim *sim);

/* ---- the files of sim_erase.h, as far as the others call them */
void sim_erase_options(struct sim *sim, struct sim_options *options); /* overrides some */
void sim_erase_act(struct sim *sim);                                  /* one draw */
void sim_erase_on_disaster(struct sim *sim);                          /* a recovery or a restore */
/* After sim_setup(). Takes over `rollouts`, which is NULL in the modes without them. */
struct sim_rollouts;
void sim_erase_setup(struct sim *sim, struct sim_rollouts *rollouts);
/* Heals everything, and fails unless a machine that is armed then gets installed. */
void sim_erase_finish(struct sim *sim);
void sim_erase_reset(struct sim *sim);
/* A node's process begins, or ends. */
void sim_http_start(struct sim_node *node);
void sim_http_stop(struct sim_node *node);
void sim_http_on_event(struct sim *sim, const struct sim_event *event); /* SIM_EVENT_HTTP */
void sim_http_reset(struct sim *sim);
/* Calls run() in the node's process, unless that has ended by then. */
void sim_loop_call(struct sim_node *node, uint64_t after_us,
	void (*run)(struct sim_node *node, void *ctx, uint64_t number), void *ctx, uint64_t number);
void sim_loop_on_event(struct sim_node *node, const struct sim_event *event); /* SIM_EVENT_CALL */
struct sim_answer;
/* For a client that is `booting`. */
void sim_machine_fill_saying(struct sim_client *client, struct sim_saying *saying);
void sim_machine_on_ack(
	struct sim *sim, struct sim_client *client, const struct sim_answer *answer);
void sim_machine_on_timer(struct sim *sim, struct sim_client *client, uint32_t timer);

/* ---- the files of sim_rollout.h, in the same way */
void sim_rollout_options(struct sim *sim, struct sim_options *options);
void sim_rollout_setup(struct sim *sim);
void sim_rollout_act(struct sim *sim);
/* Heals everything, and fails unless every rollout ends and a new one installs all its hosts. */
void sim_rollout_finish(struct sim *sim);
void sim_bmc_start(struct sim_node *node);
void sim_bmc_stop(struct sim_node *node);
void sim_bmc_on_event(struct sim *sim, struct sim_client *client); /* SIM_EVENT_BMC */

/* ---- the files of sim_fleet.h, in the same way */
void sim_fleet_options(struct sim *sim, struct sim_options *options);
void sim_fleet_target_options(struct sim *sim, struct sim_options *options);
void sim_fleet_permission_options(struct sim *sim, struct sim_options *options);
/* After sim_setup(). That share of the machines and hosts may be unusual. */
void sim_fleet_setup(struct sim *sim, unsigned variety_permille);
void sim_fleet_act(struct sim *sim);
void sim_fleet_on_disaster(struct sim *sim);
/* Heals everything, and installs each machine whose identity is not ambiguous. */
void sim_fleet_finish(struct sim *sim);
void sim_fleet_reset(struct sim *sim);
void sim_fleet_on_timer(struct sim *sim, const struct sim_event *event); /* SIM_EVENT_FLEET */
void sim_fleet_deliver6(struct sim_node *node, struct dhcp_input *input);
void sim_fleet_on_reply(struct sim *sim, const struct sim_client *card, const struct sim_node *node,
	const struct sim_bytes *bytes);

#endif
