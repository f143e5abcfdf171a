/* ctl/serve/serve_node.h: the directory and the processes of the node that `pxectl serve` runs.
 *
 * The directory holds node.yaml, keys/, the socket, pxed.log and state/. It may be moved between
 * runs. Functions return an exit code and print the error. */
#ifndef CTL_SERVE_SERVE_NODE_H
#define CTL_SERVE_SERVE_NODE_H

#include "ctl/serve/serve_network.h"
#include "proto/cred/node_conf.h"

#include <sys/types.h>

#define SERVE_NODE_PATH_BYTES 96 /* leaves room for the socket's name in a sockaddr_un */

struct serve_node {
	char directory[SERVE_NODE_PATH_BYTES]; /* absolute */
	bool is_kept;                          /* an earlier run created it */
	struct node_conf conf;                 /* of a new node, only the paths are set */
	pid_t pxed;                            /* set for work() */
};

/* Locks the directory until this process and its children end. It must be empty or hold a kept node. */
int serve_node_open(const struct ctl *ctl, const char *directory, struct serve_node *ret_node);
/* Writes the files of a new node, with DHCP off, or updates those of a kept one. From then on,
 * `ctl` refers to this node. */
int serve_node_write(struct ctl *ctl, const struct invocation *in,
	const struct serve_network *network, struct serve_node *node);
/* Runs pxed, and work() in a second process, until one of them ends or Ctrl-C arrives. Both have
 * ended when this returns, and they also end if this process is killed. Ctrl-C is CTL_OK. */
int serve_node_run(
	const struct ctl *ctl, struct serve_node *node, int (*work)(void *ctx), void *ctx);
/* Runs the pxed of ctl->directory without DHCP, calls work() in this process once it leads, and stops
 * it. pxed also ends if this process is killed. */
int serve_node_run_briefly(struct ctl *ctl, int (*work)(void *ctx), void *ctx);
/* For work(), once pxed has answered a request. Until then pxed ignores DHCP, because the range and the
 * profile of an earlier run may no longer be wanted. */
int serve_node_release_dhcp(const struct ctl *ctl, const struct serve_node *node);

#endif
