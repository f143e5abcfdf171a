/* node/daemon/daemon_backup.h: the backups that a node writes to its own data directory.
 *
 * Loop thread. Each iteration of the loop copies some records, and a worker writes the file. A failure
 * is logged, and delays nothing else.
 */
#ifndef NODE_DAEMON_DAEMON_BACKUP_H
#define NODE_DAEMON_DAEMON_BACKUP_H

#include "store/replica/replica.h"

#include <uv.h>

/* All zero when the daemon starts. */
struct daily_backup {
	uint64_t first_ms; /* no backup is due before this cluster time */
	uint64_t day;      /* of the last attempt, in days since 1970 */
};

/* Writes DIRECTORY/before-level-N.pxb, from which the previous version can be restored. N is the new level. */
void daemon_backup_before_level(
	uv_loop_t *loop, const struct replica *replica, const char *directory, uint32_t level);
/* Call it every second. It writes DIRECTORY/daily-DATE.pxb when that is due, and deletes the oldest. */
void daemon_backup_daily(struct daily_backup *daily, uv_loop_t *loop, const struct replica *replica,
	const char *directory);

/* Writes before-damage.pxb at once, and logs the result. */
void daemon_backup_before_damage(const struct replica *replica, const char *directory);

#endif
