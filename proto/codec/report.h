/* proto/codec/report.h: the result of a pxectl command as one JSON object, built from parts.
 *
 * pxectl writes each part as a line when it happens, so the report of a command that is still running,
 * or was killed, is true as far as it goes. A part is an object:
 *
 *   warnings, notes, errors   its items are appended
 *   results                   each item updates the item with the same `name`, or is appended
 *   any other member          replaces the earlier value
 *
 * Pure. deploy/docs/json.md describes the members.
 */
#ifndef PROTO_CODEC_REPORT_H
#define PROTO_CODEC_REPORT_H

#include "proto/diag/diag.h"
#include "proto/msg/admin.pb-c.h"

#include <jansson.h>

/* Of one item of `results`. */
#define REPORT_NOT_STARTED "not_started"
#define REPORT_RUNNING     "running"
#define REPORT_DONE        "done"
#define REPORT_SKIPPED     "skipped"
#define REPORT_FAILED      "failed"
#define REPORT_UNKNOWN     "unknown"

struct report {
	json_t *json;
	json_t *by_name; /* the items of `results` */
};

void report_init(struct report *report);
void report_fini(struct report *report);

/* Shares the values of `part`. Ignores what does not have the shape above. */
void report_merge(struct report *report, json_t *part);
/* Merges the lines of a text, except an incomplete last one. Lines that would take their sum beyond
 * `max_bytes` are left out, and the member `truncated` says so. */
void report_merge_lines(struct report *report, const char *text, size_t bytes, size_t max_bytes);
/* The command has ended, so the outcome of what was running is unknown. */
void report_end(struct report *report);

/* Builds the parts of a report, for pxectl and for the tasks that
 * run without it. Pure, but uses the heap. Each function returns a new reference. */

/* A warning, note or error. All members but `text` are optional. */
struct report_remark {
	const char *kind;  /* NULL or empty: "other" */
	const char *field; /* an option without its dashes, a key of a site file, or a column */
	const char *text;  /* without a label such as "warning: " */
	const char *fact; /* the start of `text`, if a remedy follows there; "": it is all remedy */
	const char *remedy;
	/* Gives the code and the object. Without a code, an error has its kind, and the rest "other". */
	struct diag_advice advice;
	/* What the node has sent with the text. It gives the members that the remark lacks. */
	const Pxe__Refusal *refusal;
	const char *node_kind; /* the kind that a node gave its warning */
	const char *file;
	unsigned line, column;
};

/* A part with the fields of a message. */
json_t *report_part_message(const ProtobufCMessage *message);
/* A part with one result. It takes `members` over; both that and `outcome` may be NULL. */
json_t *report_part_result(const char *name, const char *outcome, json_t *members);
/* The result for `name` that goes with the part of its ChangeDone, or with that of its error. */
json_t *report_part_success(const char *name, const json_t *done);
json_t *report_part_failure(const char *name, const json_t *error);
/* `list` is "warnings", "notes" or "errors". `name` is the result that it belongs to, or NULL. */
json_t *report_part_remark(const char *list, const struct report_remark *remark, const char *name);
/* An object with "code" and "text", and with "fact" if the remark has one. */
json_t *report_part_text(const struct report_remark *remark, const char *general_code);

#endif
