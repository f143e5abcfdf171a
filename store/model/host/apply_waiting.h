/* store/model/host/apply_waiting.h: a host that waits for its turn to download uses up no time limit
 * (Seen.waiting). Pure. */
#ifndef STORE_MODEL_HOST_APPLY_WAITING_H
#define STORE_MODEL_HOST_APPLY_WAITING_H

#include <stdbool.h>
#include <stdint.h>

#define WAITING_REPORT_MS 5000 /* between two reports of a node */
#define WAITING_HOSTS_MAX 256  /* in one command */

struct apply;
struct model;

/* Returns true if a report of this host would change anything. */
bool waiting_needs_time(const struct model *model, const char *host, uint64_t now_ms);
void apply_waiting(struct apply *a, const char *host);

#endif
