/* The options and the faults of a run, as plain data. */
#ifndef TESTS_SIM_CLUSTER_SIM_OPTIONS_H
#define TESTS_SIM_CLUSTER_SIM_OPTIONS_H

#include "tests/sim/cluster/sim_base.h"

/* Everything about a run but its chaos. Chosen by sim_mode_options(), or by a scenario. */
struct sim_options {
	uint64_t seed;
	unsigned mode;
	bool verbose;
	unsigned nodes, witnesses; /* witnesses besides the nodes */
	unsigned clients, subnets, hosts;
	bool ipv6; /* all subnets but the first are IPv6; the second is on the nodes' link, too */
	bool poolless[SIM_SUBNETS_MAX]; /* at first, so that its addresses are derived */
	bool shared_link;               /* all subnets are on one link */
	bool has_fleet;                 /* the clients are the network cards of sim_fleet.h */
	bool has_sightings;             /* nodes run node/link/observed, as they do with a fleet */
	bool has_first_boot;            /* installed systems report their first boot */
	bool has_plans;      /* variables choose the fleet's disks, and rollouts plan them */
	bool has_targets;    /* the fleet's disks and cards change, and installers vary */
	bool has_days;       /* days pass between the commands of the fleet's operator */
	bool retains_leases; /* the setting retain-leases */
	bool is_parallel;    /* rollouts keep a number of hosts active */
	bool converts;       /* the nodes begin with an old program (sim_convert.h) */
	uint32_t level;      /* of the state, and that the first nodes know; 0: the highest */
	unsigned pool_size;  /* addresses of each subnet's pool */
	uint32_t lease_s, mclt_s, offer_s, decline_s, reserve_percent;
	uint64_t chaos_us;
	uint64_t heal_us;     /* within which all must be well after the end of the chaos */
	bool checks_progress; /* the nodes call replica_check_progress(), as the daemon does */
	bool check_answers;   /* the chaos leaves the conditions of [P3] clear */
};

/* How often what happens: weights of one draw of the chaos, and permille. */
struct sim_chaos {
	unsigned gap_ms; /* mean time between two draws */
	bool is_slow;    /* so long that leases run out while nodes are apart */
	bool asks_link;  /* nodes can ask it for addresses */
	bool is_varied;  /* by sim_vary.c */
	unsigned crash, power, blackout, pause, stop; /* of nodes; blackout: all of them */
	unsigned partition, oneway, segment, heal;    /* of links; segment: of the clients' side */
	unsigned flap;         /* links heal, and one node is cut off again while it settles */
	unsigned recover;      /* all but one node are destroyed, and that one goes on alone */
	unsigned damage;       /* of a database; see sim_damage.h */
	unsigned differ;       /* a node's state is not what the log makes of it */
	unsigned save, revert; /* a disk is copied; and goes back to that */
	unsigned sleep;        /* a machine stands still, and its own clock with it */
	unsigned restore, left, removed, take_over; /* see sim_disaster.c */
	unsigned version,
		raise; /* a node is restarted with the other version; the level is raised */
	unsigned clock_step, clock_back, drift_ppm, reboot_permille;
	unsigned clocks_wrong, clocks_right, clocks_restart; /* of several nodes: see sim_time.c */
	unsigned disk_slow, disk_fail, disk_short;
	unsigned wipe, remove, demote, drain, step_down;
	unsigned host, pool, free_lease, settings;
	unsigned client_leave;
	unsigned client_move, client_off, crowd, release, decline, reboot_client;
	unsigned peer_loss_permille, peer_repeat_permille, peer_delay_ms;
	unsigned segment_loss_permille, segment_repeat_permille, segment_delay_ms;
};

#endif
