/* node/boot/steer/steer.h: which nodes a machine should avoid, judged by the outcome of boots [P11].
 *
 * A machine that was sent to a node, loaded nothing and starts again avoids that node. If several
 * machines of a subnet then succeed elsewhere, the whole subnet avoids it. README.md has the rules.
 *
 * Every node learns from the events of all nodes, so nothing is replicated or stored. No clock and
 * no I/O: times are cluster time. All functions take a lock, and may be called from any thread.
 */
#ifndef NODE_BOOT_STEER_STEER_H
#define NODE_BOOT_STEER_STEER_H

#include "proto/base/ip.h"
#include "proto/msg/event.pb-c.h"
#include "store/model/model.h"

#define STEER_MACHINES_NEEDED 3 /* for a finding */

struct steer;

struct steer *steer_new(void);
/* NULL is allowed. */
void steer_free(struct steer *steer);

/* ---- what happens */

struct steer_node {
	uint64_t id;
	uint64_t incarnation; /* of its process; 0: it does not run */
	bool serves;          /* it takes machines now */
	bool has_fault;       /* it has one that it knows itself (FITNESS_AVOIDED) */
	bool owns_address;
	bool is_excused; /* what fails now says nothing about it, as when events are missed */
};

/* All members that serve files. To be called about once a second. */
void steer_set_nodes(
	struct steer *steer, const struct steer_node *nodes, size_t count, uint64_t now_ms);

/* What the configuration says about an event. */
struct steer_context {
	uint64_t node;     /* Event.node */
	ipaddr network_ip; /* of the subnet of Event.ip; 0: none */
	bool loads_kernel; /* the script of Event.profile at once loads a kernel from the cluster */
	uint64_t mount_node; /* from which that kernel's system mounts an image by NFS; 0: none */
	uint64_t self;       /* the caller's node */
};

/* Is the event of any use? This spares the caller the context of most others. */
bool steer_wants(const Pxe__Event *event);
/* Returns true if a machine that has failed at context->self has now succeeded at another node. */
bool steer_on_event(
	struct steer *steer, const Pxe__Event *event, const struct steer_context *context);
/* The machine has mounted an image by NFS, which causes no event. The time may be 2 s too early.
 * mac_bytes is 0 if only its address is known. */
void steer_on_mount(
	struct steer *steer, const uint8_t *mac, size_t mac_bytes, ipaddr ip, uint64_t at_ms);
/* Firmware or iPXE has sent a DISCOVER or SOLICIT. Its event would come too late for the reply. */
void steer_on_start(
	struct steer *steer, const uint8_t *mac, size_t mac_bytes, bool is6, uint64_t at_ms);

/* ---- what follows from it */

/* All zero: the machine avoids no node. */
struct steer_advice {
	struct steer_rating {
		uint64_t id;
		uint64_t penalty; /* the node with the lowest is best; 0: nothing is against it */
		bool serves;
		bool hears_subnet; /* it has received a request from the machine's subnet */
	} node[MODEL_MEMBERS_MAX];
	size_t count;
	bool avoids_any;
	uint64_t script_node, kernel_node; /* have served its current boot; 0: none has */
};

struct steer_advice steer_advise(struct steer *steer, const uint8_t *mac, size_t mac_bytes,
	ipaddr network_ip, uint64_t now_ms);
/* All zero for an unknown member. */
struct steer_rating steer_rating_of(const struct steer_advice *advice, uint64_t id);

/* Machines of the subnet fail to load this from the node, and succeed at another one. */
struct steer_finding {
	uint64_t node;
	ipaddr network_ip;
	Pxe__BootStage stage; /* the loader, script or kernel; STAGE_SYSTEM: an NFS mount */
	size_t subnet_count;  /* of all subnets with a finding about this node */
};

/* At most one for each node. Returns their number. */
size_t steer_findings(
	struct steer *steer, uint64_t now_ms, struct steer_finding ret_findings[MODEL_MEMBERS_MAX]);

#endif
