/* node/tracking/timeline/timeline_event.h: what a single event says about a boot. Pure.
 * In this folder, every event has its facts. */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_EVENT_H
#define NODE_TRACKING_TIMELINE_TIMELINE_EVENT_H

#include "proto/msg/event.pb-c.h"
#include "proto/msg/records.pb-c.h"
#include "proto/rule/profile/served_root.h"

#include <stdbool.h>

#define EVENT_KIND(name)  PXE__EVENT_KIND__EVENT_##name
#define EVENT_STAGE(name) PXE__BOOT_STAGE__STAGE_##name

/* How far a boot came. */
enum timeline_rank {
	TIMELINE_RANK_ADDRESS,
	TIMELINE_RANK_LOADER,
	TIMELINE_RANK_SCRIPT,
	TIMELINE_RANK_KERNEL,
	TIMELINE_RANK_INITRD,
	TIMELINE_RANK_SYSTEM,
	TIMELINE_RANK_REPORT,
	TIMELINE_RANKS
};

/* What the configuration says about the profile that an event names. The history files store these
 * bits, so their values must not change. */
enum timeline_trait {
	TIMELINE_INSTALLS = 1, /* the boot ends with an installer's report */
	TIMELINE_LOCAL = 2,    /* the machine is to start from its disk */
	TIMELINE_MENU = 4,     /* the built-in menu, or one of the profile */
	TIMELINE_WAITS = 8,    /* the profile `wait` */
	TIMELINE_CUSTOM = 16,  /* the node does not know which files the machine will request */
	TIMELINE_NEEDS_INITRD = 32, /* an initrd must follow the kernel */
	TIMELINE_HANDS_OVER = 64, /* after this event, the machine needs nothing from the cluster */
	TIMELINE_UNHEARD =
		128, /* DHCP is off in its subnet, so no event will show its system's request */
	TIMELINE_NEEDS_ROOT = 256,  /* its system reads its root file system from the cluster */
	TIMELINE_COPIES_ROOT = 512, /* and needs all of it before it can run */
	TIMELINE_IS_ROOT = 1024,    /* the file of this event is that root */
	TIMELINE_REPORTS = 2048,    /* its system is up only when it reports that */
};

/* `profile` is the one that the event names, or NULL if that is built in or does not exist. `root` is its root. */
unsigned timeline_event_traits(
	const Pxe__Event *event, const Pxe__Profile *profile, const struct served_root *root);
enum timeline_rank timeline_event_rank(const Pxe__Event *event);
/* The cause of a reply without a boot file if its profile intends that, or else 0. */
Pxe__BootCause timeline_event_cause_of_traits(unsigned traits);
/* The event's own cause. If a DHCP reply has neither a boot file nor a cause, its profile gives one. */
Pxe__BootCause timeline_event_cause(const Pxe__Event *event, unsigned traits);
/* The part of the event's text that completes the sentence of its cause. It is only displayed. */
const char *timeline_event_detail(const Pxe__Event *event);

bool timeline_event_is_dhcp(Pxe__EventKind kind);
/* A DISCOVER, or what a node reports instead while its DHCP is off. */
bool timeline_event_opens_exchange(const Pxe__Event *event);
/* An OFFER or ACK, also of the proxy. */
bool timeline_event_is_reply(Pxe__EventKind kind);
bool timeline_event_is_refusal(Pxe__EventKind kind);
bool timeline_event_is_start(Pxe__EventKind kind);
/* A file or script was delivered. */
bool timeline_event_is_done(Pxe__EventKind kind);
bool timeline_event_is_failure(Pxe__EventKind kind);
/* An HTTP transfer that any running system may request, such as a package or a template. */
bool timeline_event_is_download(const Pxe__Event *event);
/* A read by NFS, or any event of the download of a root file system. */
bool timeline_event_is_about_root(const Pxe__Event *event, unsigned traits);
/* The booted system has requested an address, or sent a report. */
bool timeline_event_is_system(Pxe__EventKind kind);
/* The time of the request; the event of a transfer has that of its end. */
uint64_t timeline_event_began_ms(const Pxe__Event *event);

#endif
