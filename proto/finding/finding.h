/* proto/finding/finding.h: what a Status says about the cluster, as a list of findings. Pure.
 *
 * Each diagnosis is written once, in a file of this directory, with its severity and the
 * reports that include it:
 *
 *   status   the node evaluates its own Status and sends the texts as Status.warnings
 *   health   pxectl lists why the cluster is not healthy, without the remedies
 *   doctor   pxectl lists every check, including those that passed
 *
 * Diagnoses that need the replicated state are made by the node alone, and arrive in
 * Status.warnings and Status.problems.
 */
#ifndef PROTO_FINDING_FINDING_H
#define PROTO_FINDING_FINDING_H

#include "proto/diag/diag.h"
#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>
#include <stddef.h>

/* These follow "this node" or a node's name. */
#define FINDING_REMOVED "was removed from the cluster, or the other nodes have forgotten it"
#define FINDING_REMOVED_REMEDY                                                                     \
	". If you removed it, stop its pxed. If not, keep its data: their disks may have been rolled back"
#define FINDING_FENCED                                                                             \
	"was fenced because it was declared dead, and serves nothing; the cluster continues without it"
#define FINDING_FENCED_REMEDY                                                                      \
	". If that is healthy, stop this pxed, wipe it (remove its configuration and data) and join it with a token"

/* A format for a node's name and address. */
#define FINDING_LEASED                                                                                 \
	"%s has its address %s from DHCP. Only another running node can renew it, so the cluster may " \
	"not start after a power failure. Make that address static"

/* Problem.kind: the responding node is the fenced one of two copies. */
#define FINDING_FENCED_COPY "fenced_copy"

/* A note is not a risk: something is not set up, or could not be checked. */
enum finding_level { FINDING_OK, FINDING_NOTE, FINDING_WARN, FINDING_BAD };

enum finding_report { FOR_STATUS = 1, FOR_HEALTH = 2, FOR_DOCTOR = 4 };

struct finding {
	enum finding_level level;
	const char *problem_kind; /* FOR_STATUS: it is also a Problem of this kind; or NULL */
	const char *warning_kind; /* FOR_STATUS: for Status.warning_kinds; or NULL */
	size_t heading_bytes;     /* the start of the text that only repeats Status.health */
	char what[48];            /* the subject: "pool lab" */
	struct diag diag;         /* one printable line; its code may be borrowed from the Status */
};

/* All zero is an empty list. */
struct findings {
	struct finding *item;
	size_t count;
};

/* What the responding node knows beyond its Status. Each array runs parallel to one of the Status. */
struct finding_facts {
	uint64_t mclt_ms;
	const bool
		*short_of_room;   /* nodes: the space reserved for the database is nearly used up */
	const bool *link_full;    /* pools: it is in use, and all pools on its link are full */
	const bool *impostor;     /* foreign: it uses this cluster's server identifier */
	bool retains_leases;      /* the responding node extends leases without a limit [R11] */
	uint32_t unmerged_leases; /* running leases in the responding node's journal */
};

/* Appends the findings that belong in the report. `facts` is NULL unless that is FOR_STATUS. */
void finding_list(const Pxe__Status *status, enum finding_report report,
	const struct finding_facts *facts, struct findings *list);
void finding_add(struct findings *list, enum finding_level level, const char *what,
	struct diag_advice advice, const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Leaves an empty list. */
void finding_clear(struct findings *list);

/* Is the responding node removed or fenced? Then what it knows about the others is out of date. */
bool finding_is_out(const Pxe__Status *status);
/* Does the reporting node have a state that must be converted before this version can use it? */
bool finding_has_old_state(const Pxe__Status *status);
/* Describes the pool that would lack the most addresses if a server failed. Returns false if there is none. */
bool finding_pool_at_risk(const Pxe__Status *status, char ret_text[DIAG_TEXT_BYTES / 2]);
/* The problem of that kind, or NULL. */
const Pxe__Problem *finding_fenced_copy(const Pxe__Status *status);
/* "ok", "down for 4m". Both functions return ret_text. */
char *finding_node_state(const Pxe__NodeStatus *node, char *ret_text, size_t bytes);
/* "on pxe1 for 2h", "moving from pxe1 to pxe2". */
char *finding_service_state(const Pxe__Status *status, const Pxe__ServiceAddress *address,
	char *ret_text, size_t bytes);
/* Does the node's clock differ from the cluster's time by enough to report it? */
bool finding_clock_is_off(const Pxe__NodeStatus *node);
/* Adds a warning with all conditions of each node that has a fault. */
void finding_conditions(const Pxe__Status *status, struct findings *list);

/* The value of one of the status's counters; 0 if it is not listed. */
uint64_t finding_counter(const Pxe__Status *status, const char *name);

#endif
