/* The faults that a run injects. */
#ifndef TESTS_SIM_CLUSTER_FAULT_SIM_FAULT_H
#define TESTS_SIM_CLUSTER_FAULT_SIM_FAULT_H

#include "tests/sim/cluster/sim.h"

/* ---- sim_fault.c */
/* The newest Raft configuration that the running node knows to be committed. */
const struct raft_conf *sim_fault_committed_conf(const struct sim_node *node);
/* All members are there and none is leaving. Three are committed voters, and two of those serve. */
bool sim_fault_may_lose_one(struct sim *sim);
/* All other nodes are destroyed, and this one continues alone, if it may. */
void sim_fault_recover(struct sim_node *node);
void sim_fault_draw(struct sim *sim);  /* SIM_EVENT_CHAOS */
void sim_fault_recut(struct sim *sim); /* SIM_EVENT_RECUT */
/* The end of the chaos: links heal, nodes come back, clocks are set, disks have room. */
void sim_heal(struct sim *sim);

/* ---- sim_vary.c */
/* From about 1 ms to max_ms; every order of magnitude is equally likely. */
uint64_t sim_vary_time_us(struct sim *sim, unsigned max_ms);
void sim_vary_links(struct sim *sim);   /* first: decides whether the seed is varied */
void sim_vary_clients(struct sim *sim); /* after sim_setup() */
uint64_t sim_vary_pause_us(struct sim *sim, uint64_t usual_us);
/* A node that was just paused may lose its links to its peers until some time after it resumes. */
void sim_vary_links_down(struct sim_node *node);
void sim_vary_on_links_up(struct sim *sim, uint32_t partition); /* SIM_EVENT_LINKS_UP */

/* ---- sim_time.c */
void sim_time_set_wrong(struct sim *sim);
void sim_time_set_right(struct sim *sim);
void sim_time_restart_wrong(struct sim *sim);
/* The time passes at no cost: all clocks run on, while every process, packet and machine stands still. */
void sim_time_skip(struct sim *sim, uint64_t for_us);
/* NULL, or why the real time of a running node is not true time. */
const char *sim_time_missing(const struct sim *sim, char *ret_text, size_t text_bytes);

/* ---- sim_offline.c */
bool sim_offline_is_behind(const struct sim_node *node, const struct sim_node *other);
bool sim_offline_may_recover(const struct sim_node *node); /* while it still runs */
/* As `pxectl cluster recover`, by somebody who looked at the clock. The node is off. */
void sim_offline_recover(struct sim_node *node);
void sim_offline_backup(const struct sim_node *node); /* in place of the one before */
/* A new node, which is off, with the state of the backup. */
struct sim_node *sim_offline_restore(struct sim *sim);
void sim_offline_forget(struct sim *sim); /* the backup */

/* ---- sim_disaster.c: one draw each */
void sim_disaster_restore(struct sim *sim);
void sim_disaster_left(struct sim *sim);
void sim_disaster_removed(struct sim *sim);
void sim_disaster_lose_partner(struct sim *sim);
/* The operator declares that partner dead, unless the survivor refuses for now. */
void sim_disaster_take_over(struct sim *sim);
void sim_disaster_return(struct sim_node *node); /* SIM_EVENT_RETURN */
/* Fails if it should be silent. */
void sim_disaster_on_answer(struct sim_node *node);

/* ---- sim_revert.c */
void sim_revert_save(struct sim_node *node);
void sim_clone(struct sim *sim, const struct sim_node *node);
void sim_revert(struct sim *sim, struct sim_node *node);
bool sim_revert_waits(struct sim *sim); /* until then no node fails */
void sim_revert_options(struct sim *sim, struct sim_options *options); /* the mode `snapshots` */
void sim_revert_run(struct sim *sim);

/* ---- sim_differ.c */
/* The node's state differs from now on, if the others can outvote it; once in its life. */
void sim_differ(struct sim *sim, struct sim_node *node);
bool sim_differ_is_odd(struct sim_node *node);

/* ---- sim_level.c */
void sim_level_change(struct sim *sim, struct sim_node *node); /* to the other version */
void sim_level_raise(struct sim *sim);                         /* if all know a higher one */
void sim_level_on_unfit(struct sim_node *node);
void sim_level_turn_end(struct sim_node *node);

#endif
