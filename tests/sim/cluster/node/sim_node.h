/* A node: its process, its clocks and its disk. */
#ifndef TESTS_SIM_CLUSTER_NODE_SIM_NODE_H
#define TESTS_SIM_CLUSTER_NODE_SIM_NODE_H

#include "node/daemon/daemon_removal.h"
#include "node/failover/service_ip/hold_input.h"
#include "node/lease/dhcp/dhcp_service.h"
#include "store/kv/kv.h"
#include "store/replica/replica.h"
#include "store/transport/transport.h"
#include "tests/sim/cluster/node/sim_address.h"
#include "tests/sim/cluster/sim_map.h"

struct kv;
struct transport;

/* What survives. */
struct sim_disk {
	struct sim_map state, meta, journal, rescue;
	bool has_checksums;
	struct sim_log_entry {
		uint64_t index, term;
		uint32_t type;
		uint8_t *payload;
		size_t payload_bytes;
	} * log; /* without holes */
	size_t log_count, log_capacity;
};

/* The connection from one node to another one. */
struct sim_dial {
	uint32_t life; /* of the other one's process; 0: there is none */
	unsigned refusals;
	uint64_t rests_until_us;
};

struct sim_node {
	struct sim *sim;
	unsigned at;
	uint64_t id;            /* member id; 0: the slot was never used */
	bool up, witness, gone; /* gone: off for ever */
	unsigned ticks;
	bool stays_off; /* no start succeeds */
	bool leaving;   /* an operator has removed it */
	unsigned reboots;
	bool power_cycled; /* CLOCK_BOOTTIME starts anew at the next start */
	uint32_t life;     /* of the process: what was meant for an earlier one is dropped */
	bool turn_due;
	uint64_t paused_until_us;
	char name[16];
	uint8_t key[32], serve_ip[4], serve_ip6[IP_BYTES_MAX];
	int64_t boot_zero_us; /* when CLOCK_BOOTTIME was 0 */
	int64_t drift_ppm;
	int64_t wall_offset_ms;
	bool wall_synchronised;
	uint64_t down_us;          /* when it crashed last */
	unsigned disk_us;          /* typical time of a sync */
	bool disk_short;           /* nearly full */
	bool disk_fail;            /* the next write ends the process */
	bool disk_stalled;         /* no write ends */
	uint64_t read_hangs_us;    /* since then a read of a file has not returned; 0: none */
	unsigned loss_permille;    /* on its links to other nodes, besides that of sim_chaos */
	uint32_t level_max;        /* that its program knows */
	bool unfit;                /* which is not enough */
	bool struck;               /* its state has differed */
	uint64_t odd_ms;           /* since then, and still; 0: no */
	struct sim_damage *damage; /* on its disk; NULL: none */
	struct sim_disk older;     /* a copy from which damage takes older values */
	bool was_damaged, has_found_damage;
	uint64_t emptied_us; /* when its database was replaced; 0: never */
	uint64_t up_since_us;
	uint64_t answerable_us; /* since when it could answer any client; 0: not */
	struct sim_disk disk;
	struct sim_disk saved; /* as it was at some time: what a restored virtual machine gets */
	bool is_saved;
	uint64_t had; /* its disk went back from there */
	struct kv *kv;
	struct transport *transport;
	struct replica *replica;
	struct dhcp_service *service;   /* NULL: a witness */
	struct content_source *content; /* with the next three, only in the modes of sim_erase.h */
	struct request_context *requests;
	struct machines *machines;
	uv_loop_t loop;
	struct observed *observed;   /* only in the modes of sim_fleet.h */
	struct rollout_power *power; /* only in the modes of sim_rollout.h */
	struct replica_env env;
	Pxe__Member *seed[SIM_NODES_MAX]; /* what the join reply named */
	unsigned seed_count;
	uint64_t seed_epoch;
	bool returns, former; /* it is to come back; it has, and the cluster went on without it */
	uint64_t told_us, returned_us; /* since when it would be told that; when it came back */
	uint64_t epoch;                /* that it was in when it was given up, */
	uint32_t knew;                 /* and whom it knew, bits */
	struct sim_dial dial[SIM_NODES_MAX];
	uint64_t dials_refused, refused_before, look_us;
	enum daemon_removal removal;
	struct sim_interface interface[SIM_SERVICES_MAX]; /* of the machine */
	struct hold hold;                                 /* from here on of the process */
	struct hold_effect go[HOLD_EFFECTS_MAX];          /* being carried out */
	size_t go_at, go_count;
	bool go_called, go_stopped; /* it stopped behind the call, or before it */
	bool can_hold, closing, stopping;
	uint64_t stop_since_us, stop_restart_us; /* of an orderly stop that hands over */
	uint64_t busy_until_us; /* answers from service addresses are on their way */
	uint64_t thaw_us;       /* the whole machine stands or stood still till then */
	uint64_t looked_serial, told_serial;
	uint32_t told_slots;
};

/* ---- sim_kv.c */
void sim_disk_clear(struct sim_disk *disk);
void sim_disk_copy(struct sim_disk *to, const struct sim_disk *from);
struct sim_map *sim_disk_table(struct sim_disk *disk, enum kv_table table); /* not KV_LOG */
void sim_kv_on_sync(struct kv *kv);                                         /* SIM_EVENT_DISK */
void sim_kv_on_linger(struct kv *kv);                                       /* SIM_EVENT_LINGER */
/* The process dies: what was in flight is there wholly or not at all, and nothing comes after it.
 */
void sim_kv_crash(struct kv *kv);
void sim_kv_free(struct kv *kv); /* after that */

/* ---- sim_node.c: doing things to nodes */
/* A new slot: id and key follow. */
struct sim_node *sim_node_new(struct sim *sim, uint64_t id, bool witness);
void sim_node_fill_member(const struct sim_node *node, Pxe__Member *ret_member,
	char ret_address[3][32]); /* strings are borrowed */
/* bootstrap: at its first start only. */
void sim_node_start(struct sim_node *node, const struct replica_bootstrap *bootstrap);
/* power: the machine too, so CLOCK_BOOTTIME starts anew. restart_us 0: it stays down. */
void sim_node_crash(struct sim_node *node, bool power, uint64_t restart_us, const char *why);
/* In order, as by systemctl stop: its service addresses go elsewhere first. */
void sim_node_stop(struct sim_node *node, uint64_t restart_us);
bool sim_node_stop_on(struct sim_node *node); /* true: it is down */
void sim_node_pause(struct sim_node *node, uint64_t for_us);
/* Its whole machine stands still, kernel and clocks too, as a virtual one can. */
void sim_node_freeze(struct sim_node *node, uint64_t for_us);
/* Its disk and member are lost for ever. */
void sim_node_destroy(struct sim_node *node);
void sim_node_on_event(struct sim_node *node, const struct sim_event *event);
/* To be called by all that gives a node something to do. */
void sim_node_turn(struct sim_node *node);
struct sim_node *sim_node_of_id(struct sim *sim, uint64_t id);
/* That the others follow, unless its state is unconverted; NULL: none. */
struct sim_node *sim_node_leader(struct sim *sim);
bool sim_node_runs(const struct sim_node *node); /* up and not paused */
/* Tell the others about itself, as the daemon does. */
void sim_node_tell_status(struct sim_node *node);
void sim_node_set_wall(struct sim_node *node, int64_t offset_ms, bool synchronised);
/* Free everything. */
void sim_node_forget(struct sim_node *node);
/* After a failure inside a node's code: what its processes held is lost. */
void sim_node_abandon(struct sim *sim);

#endif
