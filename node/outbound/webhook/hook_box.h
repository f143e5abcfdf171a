/* node/outbound/webhook/hook_box.h: which events wait for which webhooks, and what is sent next. Pure.
 *
 * Every node has a box. An event comes in when it happens here or another node tells of it, and waits
 * until the leader, who sends, says that the webhook has had it. So whoever leads next has what is
 * left. What others may lack is told to them again (hook_box_untold()): by each node to the leader, by
 * the leader to all, so that what waits outlives a restart of one node after the other.
 *
 * What was sent stays in the box, so that it is known when it comes again, until HOOK_BOX_SENT newer
 * events were sent or the room is needed. A full box drops the oldest event, and counts it for the webhooks that have not had it.
 *
 * An event that the receiver refuses is sent again after the others: it may be the only one.
 *
 * Times are of any clock that never goes back.
 */
#ifndef NODE_OUTBOUND_WEBHOOK_HOOK_BOX_H
#define NODE_OUTBOUND_WEBHOOK_HOOK_BOX_H

#include "proto/msg/event.pb-c.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/field/storm.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HOOK_BOX_HOOKS 16
/* A boot makes up to four events: new machine, script, system and report. A storm fills half the box. */
#define HOOK_BOX_EVENTS   (8 * STORM_MACHINES)
#define HOOK_BOX_SENT     4096
#define HOOK_BOX_CHAINS   8192
#define HOOK_PAUSE_MAX_MS 300000
#define HOOK_DEFER_MAX_MS 3600000 /* longest pause that a receiver can request */
#define HOOK_GONE_TEXT    "the receiver answered HTTP 410 (Gone)"
#define HOOK_TOLD_MS      1000  /* the leader has heard of an event by itself within this */
#define HOOK_AGAIN_MS     15000 /* the leader tells others again of what waits; all fit in between */
#define HOOK_REFUSED_MS   10000                 /* longest pause after a refusal */
#define HOOK_MANY         (HOOK_BOX_EVENTS / 2) /* a longer queue is reported */
#define HOOK_LONG_MS      15000 /* a webhook that fails for so long is told to operators */

struct hook_event {
	char node[RULE_NAME_MAX + 1]; /* node, at_ms and number name it on every node */
	uint64_t at_ms, number;
	uint32_t waits;   /* bits: webhooks that have not had it */
	uint32_t done;    /* ... that have */
	uint32_t refused; /* ... that refused it, since all others were tried */
	uint64_t tell_ms; /* others are told of it then; UINT64_MAX: the leader knows */
	uint8_t *data;    /* Event, packed */
	size_t bytes;
	struct hook_event *chain_next;
};

struct hook {
	char name[RULE_NAME_MAX + 1];  /* "": none */
	uint32_t groups;               /* hook_kind.h */
	uint64_t target;               /* of its wish */
	bool is_gone;                  /* its target answered 410: events wait for another target */
	bool is_busy;                  /* a request is under way */
	const struct hook_event *sent; /* by it; NULL: dropped meanwhile */
	unsigned failures;             /* in a row */
	uint64_t next_ms, failing_ms;  /* since when */
	char problem[300];             /* "": the last try was good */
	uint32_t waiting;
	uint64_t delivered, dropped;
};

struct hook_box {
	struct hook hook[HOOK_BOX_HOOKS];
	struct hook_event *event[HOOK_BOX_EVENTS]; /* oldest first */
	size_t count;
	size_t sent; /* no webhook waits for the events before this index */
	struct hook_event *chain[HOOK_BOX_CHAINS]; /* by event number */
};

struct hook_box *hook_box_new(void);
void hook_box_free(struct hook_box *box);

/* The webhooks that there are now. Who is new gets events from now on; what waits for others is not
 * changed. At most HOOK_BOX_HOOKS are taken. */
struct hook_wish {
	const char *name;
	uint32_t groups;
	uint64_t target; /* another number: another URL or secret, which is tried at once */
	bool is_gone;    /* the cluster has recorded that this target answered 410 */
};
void hook_box_set(struct hook_box *box, const struct hook_wish *wishes, size_t count);
/* NULL: there is none of that name. */
struct hook *hook_box_find(struct hook_box *box, const char *name);

/* An event, also one that is there. NULL: no webhook wants it, or the box is full of newer ones. */
struct hook_event *hook_box_add(struct hook_box *box, const Pxe__Event *event, uint64_t now_ms);
/* Of HookEvent; NULL: it is not there (any more). */
struct hook_event *hook_box_get(
	struct hook_box *box, const char *node, uint64_t at_ms, uint64_t number);
/* The webhook of that name has had it. */
void hook_box_done(struct hook_box *box, struct hook_event *event, const char *name);

/* The leader: what to send to it now, NULL: nothing. Then hook->is_busy, until the next. */
const struct hook_event *hook_box_next(struct hook_box *box, struct hook *hook, uint64_t now_ms);
/* Before the next: it refuses this event, and may take others. */
void hook_box_refused(struct hook_box *box, const struct hook *hook);
/* What became of it; problem NULL: it was taken. The event, now done; NULL: not, or it is gone. */
struct hook_event *hook_box_answered(
	struct hook_box *box, struct hook *hook, const char *problem, uint64_t now_ms);
/* After hook_box_answered(): the receiver requested this pause (Retry-After). It can only extend the
 * present one, up to HOOK_DEFER_MAX_MS. */
void hook_box_defer(struct hook *hook, uint64_t pause_ms, uint64_t now_ms);
/* The receiver takes what it gets: no pause, no problem. */
void hook_box_reached(struct hook *hook);
/* Milliseconds after the n-th failure in a row: 1 s, 2 s, 4 s ... HOOK_PAUSE_MAX_MS. */
uint64_t hook_box_pause_ms(unsigned failures);

/* Somebody else leads, or we do: nothing is under way, and nobody has been told of anything. */
void hook_box_new_leader(struct hook_box *box, uint64_t now_ms);
/* Somebody came, who knows nothing. */
void hook_box_tell_again(struct hook_box *box, uint64_t now_ms);
/* Events that others may not know, oldest first; they are told again HOOK_TOLD_MS later, unless
 * tell_ms is set to something else. */
size_t hook_box_untold(
	struct hook_box *box, uint64_t now_ms, struct hook_event **ret_events, size_t max);

/* Which webhook is disabled, has failed for long, and why, or else is too slow; for an operator; "" none. */
void hook_box_trouble(const struct hook_box *box, uint64_t now_ms, char *ret_text, size_t bytes);

#endif
