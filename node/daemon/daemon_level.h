/* node/daemon/daemon_level.h: what is left of the way back when the state's level is raised: a
 * backup of the state as it was, from which a version of before can begin anew.
 *
 * Edge file. Loop thread: some records are copied in each turn, and a worker writes the file.
 * Neither needs anything but the loop.
 */
#ifndef NODE_DAEMON_DAEMON_LEVEL_H
#define NODE_DAEMON_DAEMON_LEVEL_H

#include "store/replica/replica.h"

#include <uv.h>

/* Write DIRECTORY/before-level-N.pxb, N being the new level. What goes wrong is logged and holds up
 * nothing. */
void daemon_level_keep(
	uv_loop_t *loop, const struct replica *replica, const char *directory, uint32_t level);

#endif
