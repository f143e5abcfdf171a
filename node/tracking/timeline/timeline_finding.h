/* node/tracking/timeline/timeline_finding.h: the cause that explains a boot if nothing else happens
 * in it, from the requests of its firmware and boot loaders. Pure.
 *
 * Events of different nodes arrive in any order, and a working boot has failures too: a transfer that
 * is repeated elsewhere, or a DHCP attempt in the other address family. The finding therefore
 * describes the furthest step, and not the newest event.
 */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_FINDING_H
#define NODE_TRACKING_TIMELINE_TIMELINE_FINDING_H

#include "node/tracking/timeline/timeline_cause.h"
#include "node/tracking/timeline/timeline_event.h"

#define TIMELINE_SKEW_MS      20 /* by which the cluster time of two nodes is assumed to differ */
#define TIMELINE_DETAIL_BYTES 256

/* How far the current DHCP exchange has come. */
enum timeline_exchange {
	TIMELINE_EXCHANGE_NONE,
	TIMELINE_EXCHANGE_REQUESTED,
	TIMELINE_EXCHANGE_REFUSED,
	TIMELINE_EXCHANGE_NO_FILE,
	TIMELINE_EXCHANGE_OFFERED,
	TIMELINE_EXCHANGE_ACKNOWLEDGED,
	TIMELINE_EXCHANGE_OVER, /* the machine has requested a file since */
};

/* All zero: nothing has happened yet. */
struct timeline_finding {
	Pxe__BootCause cause;
	char detail[TIMELINE_DETAIL_BYTES];
	uint8_t label_bytes; /* at the start of `detail`; the sentence of the cause omits them */
	uint64_t since_ms;   /* of the last progress; a retransmission is none */
	uint64_t done_ms;    /* of the last complete transfer */
	enum timeline_rank rank;
	enum timeline_exchange exchange;
	unsigned transfers;   /* in progress */
	unsigned loads;       /* of the same file in a row, before any script */
	uint32_t loaded_hash; /* of its path */
	uint16_t arch;        /* option 93, if is_pxe */
	bool is_pxe, by_proxy;
	bool is_rpi;     /* its firmware chooses its files itself, and probes for many (FIELD 58) */
	bool has_config; /* GRUB or PXELINUX has found a configuration */
	bool by_ipxe;    /* the current exchange is iPXE's */
	bool has_shim;   /* shim was loaded */
	bool has_menu;   /* the built-in menu was shown */
};

/* Returns true if the event is progress. `traits` are those of the event. */
bool timeline_finding_take(
	struct timeline_finding *finding, const Pxe__Event *event, unsigned traits);
/* Returns true if a DHCP reply or refusal is more than a repetition of what led to the finding. */
bool timeline_finding_is_superseded(
	const struct timeline_finding *finding, const Pxe__Event *event, unsigned traits);

#endif
