/* node/events/events.h: what happens, to whom, told to the log, to watchers and to the other nodes.
 *
 * events_post() may be called from any thread and never blocks: a full queue counts what it drops.
 * Delivery is on the loop. Tickets are removed from the text, whoever put them there.
 */
#ifndef NODE_EVENTS_EVENTS_H
#define NODE_EVENTS_EVENTS_H

#include "node/boot/boot_ticket.h"
#include "proto/base/ip.h"
#include "proto/base/text_copy.h"
#include "proto/diag/diag.h"
#include "proto/msg/event.pb-c.h"
#include "proto/rule/field/storm.h"
#include "proto/rule/machine/traits.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct events;

/* One event by value; strings are cut to fit. ip in host byte order, 0 none. */
struct event {
	Pxe__EventKind kind;
	uint8_t mac[16];
	uint8_t mac_bytes;
	ipaddr ip;
	char host[64];
	char text[256];
	const char *code;   /* a literal, or NULL; see event_set_diag() */
	uint8_t tail_bytes; /* what follows the fact in `text` */
	uint64_t bytes;
	uint32_t took_ms;
	bool at_once; /* HTTP_DONE of a file that left in one go: HTTP_START is told with it */
	Pxe__BootStage stage;
	Pxe__BootCause cause;
	uint64_t boot_node_id; /* this and the next two: as in event.proto */
	Pxe__BootStage boot_stage;
	uint32_t xid;
	char profile[64]; /* that the machine boots; "" not known */
	/* What a DHCP message tells of its machine, for the inventory; not told to other nodes. */
	uint32_t arch; /* 1 + option 93; 0: none */
	bool has_uuid;
	uint8_t uuid[16];
	char vendor_class[64], hostname[64]; /* control bytes as '?' */
	bool is_ipxe;                        /* an iPXE sent it, not the firmware itself */
	bool failed, interim, by_command;    /* as in event.proto */
	/* These three and `is_ipxe` become Event.facts. To save space, the strings are parts of `text`. */
	uint8_t file_bytes; /* `text` begins with the name of a file of this length */
	uint8_t detail_at;  /* the words before it only repeat the cause, or the boot's state */
	bool taken_over;
	bool is_part; /* this and the next two: as in EventFacts */
	bool to_other_server;
	ipaddr link_ip;
	ipaddr arrival_ip;    /* for Machine.link_ip; 0: the request does not show its link */
	struct traits traits; /* for Machine.traits */
	/* SYSTEM_REPORT, for Machine.system. A routine one only renews that record, and goes only to on_own. */
	uint8_t system_state;
	bool is_routine;
	uint64_t revision;
	/* The boot whose ticket the request presented. With `failed`, the event ends that boot. Not sent
	 * to other nodes. */
	struct boot_ticket ticket;
};

/* Sets the text, the code and the remedy. The code must be a literal. */
static inline void event_set_diag(struct event *event, const struct diag *diag)
{
	text_copy(event->text, sizeof event->text, diag->text);
	event->code = diag->code;
	event->tail_bytes = (uint8_t)strlen(event->text + strnlen(event->text, diag->fact_bytes));
}

/* A script, or a loader's configuration, is given to a machine: it boots what we say. */
static inline bool event_is_script(const struct event *event)
{
	return event->kind == PXE__EVENT_KIND__EVENT_SCRIPT ||
	       (event->kind == PXE__EVENT_KIND__EVENT_TFTP_START &&
		       event->stage == PXE__BOOT_STAGE__STAGE_SCRIPT);
}

struct events_config {
	uv_loop_t *loop;
	const char *node; /* member name; copied */
	void *ctx;
	uint64_t (*now_ms)(void *ctx);                         /* cluster time, loop thread */
	void (*broadcast)(void *ctx, const Pxe__Event *event); /* to the other nodes; may be NULL */
	/* May edit an event of this node before it is delivered. Loop thread; may be NULL. */
	void (*annotate)(void *ctx, struct event *event);
	/* This node's own, with all that was posted; before the watchers. It may post. May be NULL. `event` is NULL for a routine one.
	 */
	void (*on_own)(void *ctx, const struct event *posted, const Pxe__Event *event);
};

struct events *events_open(const struct events_config *config);
void events_post(struct events *events, const struct event *event);
/* An event of another node: to watchers only. Loop thread. */
void events_deliver_foreign(struct events *events, const Pxe__Event *event);
/* Watchers, loop thread. The callback must not post. Returns a handle. */
typedef void events_watch_cb(void *ctx, const Pxe__Event *event);
uint64_t events_watch(struct events *events, events_watch_cb *on_event, void *ctx);
void events_unwatch(struct events *events, uint64_t handle);
uint64_t events_dropped(const struct events *events);
/* The highest Event.number so far. Loop thread, as the next two. */
uint64_t events_newest(const struct events *events);
/* The watchers have missed events of some node, or may have. events_gaps() counts these occasions. */
void events_note_gap(struct events *events);
uint64_t events_gaps(const struct events *events);
void events_close(struct events *events);

/* `ip` may be 0. The text is truncated to fit. Does nothing if `events` is NULL. */
void events_printf(struct events *events, Pxe__EventKind kind, ipaddr ip, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* The same for an EVENT_ALARM. `code` is a CODE_NAME(). */
void events_alarm(struct events *events, const char *code, ipaddr ip, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* It holds the four events of a DHCP exchange for every machine of a storm. */
#define EVENTS_QUEUED_MAX ((size_t)4 * STORM_MACHINES)

#endif
