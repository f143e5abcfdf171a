/* node/outbound/dns/dns_memory.h: names that are to be removed from DNS and could not be yet, in a file, so
 * that a restart, or a power cut while the name server is away, forgets none. It is written when they
 * wait for longer than usual, and at the end. Loop thread; a worker writes.
 *
 * A line each: a name whose A records are to go, a name followed by " AAAA", or an address whose PTR
 * record is to go. Further lines have the same form, followed by " = " and the history of an entry
 * whose removal or change is pending (dns_history.h). 
 */
#ifndef NODE_OUTBOUND_DNS_DNS_MEMORY_H
#define NODE_OUTBOUND_DNS_DNS_MEMORY_H

#include "node/outbound/dns/dns_plan.h"

#include <uv.h>

struct dns_memory;

struct dns_memory *dns_memory_new(uv_loop_t *loop, const char *directory);
/* What the file says, into the plan. Blocks on the disk: a small file. */
void dns_memory_recall(struct dns_memory *memory, struct dns_plan *plan, uint32_t now_s);
/* Every so often; now_ms: of the loop. */
void dns_memory_tick(struct dns_memory *memory, const struct dns_plan *plan, uint64_t now_ms);
/* At the end: waits until it is written. */
void dns_memory_free(struct dns_memory *memory, const struct dns_plan *plan);

/* Pure. All that waits to be removed, as lines; heap memory, "" if nothing does. NULL: no memory. */
char *dns_memory_text(const struct dns_plan *plan);
/* The other way; what makes no sense is left out. The text is changed. */
void dns_memory_read(struct dns_plan *plan, char *text, uint32_t now_s);

#endif
