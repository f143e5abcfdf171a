/* node/boot/steer/steer_impl.h: the tables behind steer.h. The caller of each function holds the lock. */
#ifndef NODE_BOOT_STEER_STEER_IMPL_H
#define NODE_BOOT_STEER_STEER_IMPL_H

#include "node/boot/steer/steer.h"

#include <pthread.h>

#define STEER_MACHINES 8192u
#define STEER_FAILURES 3u /* that are remembered for a machine */

/* The steps of a boot. They may use different protocols, so each is judged by itself. */
enum steer_step { STEER_LOADER, STEER_SCRIPT, STEER_KERNEL, STEER_MOUNT, STEER_STEPS };

/* A machine was told to load something from a node. */
struct steer_try {
	uint64_t node; /* 0: there is no try */
	uint64_t sent_ms;
	uint32_t subnet; /* ip_hash() of its network address */
	uint16_t arch;
	uint8_t step;
	bool is6;
};

struct steer_failure {
	struct steer_try try; /* with STEER_STEPS, a later download has broken off */
	uint64_t found_ms;
	uint64_t rescued_ms;  /* when the machine loaded that step from another node; 0: not yet */
	bool has_fallen_back; /* its script went on to the next node, so it was not reset */
};

struct steer_machine {
	uint64_t key; /* 0: free */
	uint64_t seen_ms;
	uint32_t ip_hash, xid; /* of its last reply */
	struct steer_try try;
	struct steer_try offer; /* in proxy mode, until the machine has an address */
	uint64_t loaded_ms[STEER_STEPS];
	uint64_t kernel_node;   /* has sent it a script that loads a kernel; 0: none has */
	uint64_t kernel_sender; /* has sent it its last kernel */
	uint64_t mount_node;    /* as in steer_context */
	uint64_t sending_node;  /* has begun the last download of this try, and not finished it */
	uint64_t trial_node;    /* this boot tests a node that the subnet avoids */
	struct steer_failure failure[STEER_FAILURES]; /* the newest first */
};

/* How one step goes at one node, for the machines of one subnet. */
struct steer_record {
	uint64_t loaded_ms, failed_ms;
	struct steer_evidence {
		uint64_t machine;
		uint64_t from_ms, to_ms;   /* a reset in this time would explain its failure */
	} evidence[STEER_MACHINES_NEEDED]; /* independent failures since the last load */
	unsigned count;
};

struct steer_path {
	struct steer_record step[STEER_STEPS];
	uint64_t trial_ms; /* the pause before the next trial began then */
	unsigned trials;
	bool is_heard;
};

struct steer_subnet {
	ipaddr network_ip;
	uint64_t seen_ms;
	struct steer_path path[MODEL_MEMBERS_MAX]; /* by the index of steer.member */
};

struct steer_member {
	struct steer_node node; /* id 0: free */
	uint64_t excused_ms;
	unsigned blames; /* failures that have counted against it */
};

struct steer {
	pthread_mutex_t lock;
	struct steer_member member[MODEL_MEMBERS_MAX];
	size_t subnet_count;
	uint32_t subnet_hash[MODEL_SUBNETS_MAX];
	struct steer_subnet *subnet[MODEL_SUBNETS_MAX];
	uint16_t machine_of_ip[STEER_MACHINES]; /* for downloads whose event has no MAC address */
	struct steer_machine machine[STEER_MACHINES];
};

/* After its kernel, a machine often stops for reasons of its own. */
static inline bool steer_failure_is_open(const struct steer_failure *failure)
{
	return failure->try.node != 0 && failure->rescued_ms == 0 &&
	       failure->try.step <= STEER_KERNEL;
}

/* MODEL_MEMBERS_MAX if there is none. The id 0 finds a free index. */
static inline size_t steer_member_index(const struct steer *steer, uint64_t id)
{
	size_t i = 0;

	while (i < MODEL_MEMBERS_MAX && steer->member[i].node.id != id)
		i++;
	return i;
}

/* ---- steer_subnet.c */

/* NULL if nothing is known about it. */
struct steer_subnet *steer_subnet_find(const struct steer *steer, ipaddr network_ip);
struct steer_subnet *steer_subnet_of_try(const struct steer *steer, const struct steer_try *try);
struct steer_subnet *steer_subnet_touch(struct steer *steer, ipaddr network_ip, uint64_t now_ms);
void steer_subnet_on_load(struct steer_path *path, enum steer_step step, uint64_t now_ms);
/* The machine has failed in this try, and has now succeeded elsewhere. */
void steer_subnet_on_failure(
	struct steer_path *path, const struct steer_failure *failure, uint64_t machine);
/* The step because of which the subnet avoids the member; STEER_STEPS: it does not. */
enum steer_step steer_subnet_verdict(
	const struct steer_subnet *subnet, size_t member, uint64_t now_ms);
bool steer_subnet_is_trial_due(const struct steer_path *path, uint64_t now_ms);

/* ---- steer_machine.c */

/* NULL if nothing is known about it. */
struct steer_machine *steer_machine_find(struct steer *steer, const uint8_t *mac, size_t mac_bytes);
/* Has it loaded this step or a later one since it last started? */
bool steer_machine_has_loaded(const struct steer_machine *machine, enum steer_step step);
/* `machine` may be NULL. */
void steer_machine_on_start(struct steer_machine *machine, bool is6, uint64_t at_ms);
/* `subnet` is that of the event, or NULL. Its node must be a known member. */
void steer_machine_on_dhcp(
	struct steer *steer, const Pxe__Event *event, struct steer_subnet *subnet);
void steer_machine_on_load(struct steer *steer, const Pxe__Event *event,
	const struct steer_context *context, struct steer_subnet *subnet);
void steer_machine_on_begin(struct steer *steer, const Pxe__Event *event, uint64_t node);
void steer_machine_on_mount(
	struct steer *steer, const uint8_t *mac, size_t mac_bytes, ipaddr ip, uint64_t at_ms);

#endif
