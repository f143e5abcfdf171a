/* If all daemons crash together, the records are lost, and the clients have been sent no FIN. The
 * kernel's orphaned sockets still name them, and would keep it from resetting them. They also name
 * the connections that were too young to be reported to any node. */
#include "node/failover/takeover/takeover_impl.h"

#include "proto/base/mem.h"

#define ORPHANS_MAX 8192u
#define STEP_MAX    64u
#define WAIT_MS     3000 /* for the peers to send their records */

struct takeover_orphans {
	int64_t due_ms;
	size_t count;
	struct tcp_connection ends[ORPHANS_MAX];
};

void takeover_orphans_open(struct takeover *takeover)
{
	struct takeover_orphans *orphans = takeover->orphans = mem_calloc(1, sizeof *orphans);

	orphans->count = takeover_stale_list_orphans(orphans->ends, ORPHANS_MAX);
	orphans->due_ms = takeover_now_ms() + WAIT_MS;
}

void takeover_orphans_step(struct takeover *takeover, int64_t now_ms)
{
	struct takeover_orphans *orphans = takeover->orphans;

	if (orphans == NULL || now_ms < orphans->due_ms)
		return;
	for (unsigned i = 0; i < STEP_MAX && orphans->count > 0; i++) {
		const struct tcp_connection *ends = &orphans->ends[--orphans->count];
		if (takeover_table_find(takeover, ends) != NULL)
			continue;
		(void)takeover_stale_remove_orphan(&takeover->stale, ends, true, NULL);
		takeover->config.on_lost(takeover->config.ctx, ends);
	}
	if (orphans->count == 0)
		takeover_orphans_close(takeover);
}

void takeover_orphans_close(struct takeover *takeover)
{
	free(takeover->orphans);
	takeover->orphans = NULL;
}
