/* ctl/cluster/node_setup.h: making this machine a node: what `cluster init` and `cluster join` have in
 * common. Blocks on disk and system calls.
 *
 * Files are written so that node.yaml, which makes the machine a node, comes last: what is broken
 * off before can simply be run again. */
#ifndef CTL_CLUSTER_NODE_SETUP_H
#define CTL_CLUSTER_NODE_SETUP_H

#include "ctl/cli/command.h"
#include "proto/cred/keyfile.h"
#include "proto/cred/node_conf.h"

#define NODE_OBSTACLE_BYTES 1024

/* The waits of one command. */
struct node_wait {
	uint64_t note_due_ms;
	/* Called every few seconds while the node has no leader. Writes what may be in its
	 * way, or "", and returns true if it cannot get one. May be NULL. */
	bool (*is_blocked)(void *ctx, char ret_obstacle[NODE_OBSTACLE_BYTES]);
	void *ctx;
	char obstacle[NODE_OBSTACLE_BYTES];
};

struct node_wait node_setup_begin_wait(void);
/* Prints the text every 10 s, once the command has run for 15 s. */
void node_setup_show_progress(const struct ctl *ctl, struct node_wait *wait, const char *text);

/* What the options say of the node, but for its name, id and cluster: the interface and its address
 * (--interface, --address; neither: the way towards `towards`), paths and ports
 * (--data, --socket, --http-port, --tftp-port). pxed must be installed, this machine must not be a
 * node yet, and the data directory must not hold an earlier state. All functions here: CTL_OK, or an exit code after
 * telling. */
int node_setup_prepare(const struct ctl *ctl, const struct invocation *in, ipaddr towards,
	struct node_conf *ret_conf);
/* The same checks, paths and ports, for a caller that chooses the interface itself. */
int node_setup_check(
	const struct ctl *ctl, const struct invocation *in, struct node_conf *ret_conf);
/* Returns true if node_setup_start() would start the systemd unit. */
bool node_setup_will_start(const struct ctl *ctl, const struct invocation *in);
/* Makes the daemon's user the owner of a state that pxed has written as root. */
void node_setup_give_state(const struct node_conf *conf);
/* Make the directories and read or make the node's key: keys/node.key. */
int node_setup_key(const struct ctl *ctl, const struct node_conf *conf, struct keyfile *ret_key);
/* Write the API key, start.yaml and node.yaml; files belong to the daemon's user if there is one.
 * `start` is NULL for a node that already has a state. */
int node_setup_write(const struct ctl *ctl, const struct node_conf *conf, const struct keyfile *api,
	const struct node_start *start);
/* Makes the stopped node of another directory this host's node. Its node.yaml and keys are moved;
 * its state stays in place. */
int node_setup_adopt(const struct ctl *ctl, const struct invocation *in, const char *directory,
	const struct node_conf *old);
/* Start pxed with systemd and wait until node `name` votes; without systemd, print how to start it.
 * `ret_started` may be NULL. */
int node_setup_start(
	struct ctl *ctl, const struct invocation *in, const char *name, bool *ret_started);
int node_setup_start_with(struct ctl *ctl, const struct invocation *in, const char *name,
	struct node_wait *wait, bool *ret_started);
/* The record of this node, without id; its fields borrow from conf, key and the buffers. */
void node_setup_member(struct node_conf *conf, struct keyfile *key, uint8_t ip[IP_BYTES_MAX],
	Pxe__Member *ret_member);

#endif
