/* node/daemon/daemon_steer.h: feeds node/boot/steer with the events and the states of all nodes.
 * Edge; loop thread only. */
#ifndef NODE_DAEMON_DAEMON_STEER_H
#define NODE_DAEMON_DAEMON_STEER_H

struct daemon;
struct nfs_reader;
struct replica_view;

/* After the event queue. Returns 0. daemon->steer is freed with the daemon. */
int daemon_steer_open(struct daemon *daemon);
/* The reader has just mounted an image, at any node. It may be named again. */
void daemon_steer_on_mount(const struct daemon *daemon, const struct nfs_reader *reader);
/* Once a second. */
void daemon_steer_tick(struct daemon *daemon, const struct replica_view *view);

#endif
