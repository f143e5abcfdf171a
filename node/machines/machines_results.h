/* node/machines/machines_results.h: proposes the progress and the results of one-time boots
 * (BootEnd), and queues them while there is no quorum. Loop thread. */
#ifndef NODE_MACHINES_MACHINES_RESULTS_H
#define NODE_MACHINES_MACHINES_RESULTS_H

#include "node/machines/machines.h"

#include <sys/queue.h>

struct machines_results {
	const struct machines_config *config;
	LIST_HEAD(, machines_result) queue;
	size_t count;
	uint64_t no_quorum_ms; /* when there last was none, by the loop's clock */
};

/* `config` is borrowed. */
void machines_results_init(struct machines_results *results, const struct machines_config *config);
/* Queues what the event means for the host's one-time boot, if anything. */
void machines_results_on_event(
	struct machines_results *results, const struct event *event, const Pxe__Host *host);
/* Every MACHINES_PACE_MS: retries queued results, and ends the boots that are overdue. */
void machines_results_tick(struct machines_results *results);
/* Might this node or another one hold a result of the host's boot that is not in the log yet? */
bool machines_results_may_be_pending(struct machines_results *results, const char *host);
void machines_results_fini(struct machines_results *results);

#endif
