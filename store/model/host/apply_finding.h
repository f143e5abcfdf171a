/* store/model/host/apply_finding.h: records why the machine of a one-time boot has stopped
 * (Once.finding). Pure.
 *
 * Each node has a boot history of its own, which may have gaps, and a witness has none. Every node
 * therefore proposes what it concludes, and the finding about the newest request wins. A finding is only
 * displayed: no try, permit or retry depends on it. A later release that adds a BootCause must not
 * propose it before its feature level. */
#ifndef STORE_MODEL_HOST_APPLY_FINDING_H
#define STORE_MODEL_HOST_APPLY_FINDING_H

#include "proto/msg/command.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

#define ONCE_FINDINGS_MAX      128 /* in one command */
#define ONCE_FINDING_WHY_BYTES 512

struct apply;

/* Requests before this time say nothing about the boot: they precede its arming, try or permit. */
uint64_t once_finding_from_ms(const Pxe__Once *once);
/* Returns true if the finding would be recorded. `once` may be NULL. */
bool once_finding_is_news(const Pxe__Once *once, const Pxe__OnceFinding *finding);

void apply_finding(struct apply *a, const Pxe__SeenBoot *seen);
/* Records that a rollout has waited in vain. `once` may be NULL, and is invalid afterwards. */
void apply_finding_of_time_limit(struct apply *a, const Pxe__Once *once, const char *text);
/* The same for a failed power command that leaves the host armed. */
void apply_finding_of_power(struct apply *a, const Pxe__Once *once, const char *text);

#endif
