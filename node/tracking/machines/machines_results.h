/* node/tracking/machines/machines_results.h: proposes the progress and the results of one-time boots
 * (BootEnd), and keeps results while there is no quorum. Loop thread.
 *
 *   report -> proposed --applied--------------------------------> acknowledged
 *                `--no quorum--> journal --durable--> acknowledged, if no quorum can exist without
 *                                   |                 this node; otherwise the reply is 503
 *                                   `--> proposed again until it is applied, also after a restart
 *
 * An acknowledged result therefore always precedes the machine's next try in the log [P10]: while a
 * member holds results, no further try is proposed.
 */
#ifndef NODE_TRACKING_MACHINES_MACHINES_RESULTS_H
#define NODE_TRACKING_MACHINES_MACHINES_RESULTS_H

#include "node/tracking/machines/machines.h"
#include "node/tracking/machines/machines_inventory.h"

#include <sys/queue.h>

#define MACHINES_RESULTS_MAX 4096 /* that wait for a commit */
/* After the quorum has returned, queued results are replicated within this time. */
#define RESULTS_DUE_MS (5000 + 2 * MACHINES_PACE_MS)

struct machines_results {
	const struct machines_config *config;
	LIST_HEAD(, machines_result) queue;
	size_t count;
	size_t held;           /* results among them that a first proposal did not commit */
	uint64_t serial;       /* of the newest journal entry of this process */
	uint64_t durable;      /* the newest number of replica_config.on_journal */
	uint64_t no_quorum_ms; /* when there last was none, by the loop's clock */
	uint64_t watched_ms;   /* when the quorum was last looked at, likewise */
	uint64_t paused_ms, resumed_ms; /* the last pause of this process, likewise; 0: none */
};

/* Loads the journal. `config` is borrowed. */
void machines_results_init(struct machines_results *results, const struct machines_config *config);
/* A machine's report of its result, claim->command. Calls done() as a content_claim_cb does, with
 * CONTENT_GRANTED if the report may be acknowledged. */
void machines_results_report(struct machines_results *results, const struct content_claim *claim,
	void (*done)(void *done_ctx), void *done_ctx);
/* Queues what any other event means for the host's one-time boot, if anything. */
void machines_results_on_event(
	struct machines_results *results, const struct event *event, const Pxe__Host *host);
void machines_results_on_journal(struct machines_results *results, uint64_t number);
/* Every MACHINES_PACE_MS: retries queued results, and ends the boots that are overdue. */
void machines_results_tick(struct machines_results *results);
/* Is this node or a live member known to hold a result that is not in the log yet? With
 * `only_acknowledged`, an isolated member does not count if a quorum can exist without it. */
bool machines_results_are_held(
	const struct machines_results *results, const char *host, bool only_acknowledged);
/* Might a member hold one that it has had no time to announce? */
bool machines_results_may_be_unheard(struct machines_results *results, bool only_acknowledged);
/* May a request that is read now have waited in a socket since before `cluster_ms`, because this
 * process was paused? */
bool machines_results_may_predate(struct machines_results *results, uint64_t cluster_ms);
/* Calls done() of the reports that wait. */
void machines_results_fini(struct machines_results *results);

#endif
