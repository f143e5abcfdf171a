/* node/daemon/daemon_admission.h: connects node/files/admission to the other nodes and to the state. */
#ifndef NODE_DAEMON_DAEMON_ADMISSION_H
#define NODE_DAEMON_DAEMON_ADMISSION_H

struct daemon;

/* Every REPLICA_CHECK_MS. */
void daemon_admission_tick(struct daemon *daemon);

#endif
