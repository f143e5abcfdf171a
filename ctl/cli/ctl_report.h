/* ctl/cli/ctl_report.h: a command's results as data, for -o json and --report.
 *
 * A command prints its text to ctl->out and records its data here, whatever the format is. With
 * -o json the text is discarded and the report (proto/codec/report.h) is printed at the end, so standard
 * output is JSON even for a command that records nothing. With --report, which is how the API's tasks
 * run, each part also goes to a file at once. ctl_fail(), ctl_note(), ctl_warn(), ctl_confirm(), progress
 * lines and each_run() record by themselves.
 *
 * A step that redirects ctl->out or ctl->err is internal to its command: what it would print there is
 * not recorded either, except the errors and the ctl.excerpt of a step that has one. Any thread may record. Functions that take a json_t take over the reference.
 */
#ifndef CTL_CLI_CTL_REPORT_H
#define CTL_CLI_CTL_REPORT_H

#include "ctl/cli/ctl.h"
#include "proto/codec/msg_json.h"
#include "proto/codec/report.h"

/* What standard output has with -o json. */
enum ctl_json {
	CTL_JSON_REPORT,   /* the report, also after a failure */
	CTL_JSON_SEQUENCE, /* an object for each ctl_record_done(); the last one is the report */
	CTL_JSON_OWN,      /* what the command prints: a document or a stream, or else nothing */
};

/* ---- for main() */

/* Starts recording, before the command line is parsed. */
void ctl_report_new(struct ctl *ctl);
/* Applies -o json and --report. Returns CTL_OK, or an exit code after printing the error. */
int ctl_report_open(struct ctl *ctl, enum ctl_json json);
/* Prints the report if -o json asks for it, and frees it. Returns `code`, or the exit code for a report
 * that could not be written. */
int ctl_report_close(struct ctl *ctl, int code);
/* The same output, for a program that a signal is about to end. */
void ctl_report_interrupt(const struct ctl *ctl);

/* ---- for commands */

/* Is this a step whose output is hidden, apart from its excerpt and its failure? */
static inline bool ctl_is_step(const struct ctl *ctl)
{
	return ctl->excerpt != NULL && ctl->excerpt->source == ctl->err;
}

/* Does anything read the report? If not, a command need not build a large part. */
bool ctl_is_recording(const struct ctl *ctl);
/* Merges an object into the report. */
void ctl_record(const struct ctl *ctl, json_t *part);
/* The same, for the result of one change. */
void ctl_record_done(const struct ctl *ctl, json_t *part);

/* `list` is "warnings", "notes" or "errors". Prints nothing. */
void ctl_record_remark(const struct ctl *ctl, const char *list, const struct report_remark *remark);
/* The outcome (REPORT_DONE, ...) for one host or other object. `members` may be NULL. */
void ctl_record_result(
	const struct ctl *ctl, const char *name, const char *outcome, json_t *members);
void ctl_record_results(
	const struct ctl *ctl, const char *const *names, size_t count, const char *outcome);
/* Until it is called with NULL, remarks and ctl_record_done() also belong to the result of `name`. */
void ctl_record_subject(const struct ctl *ctl, const char *name);

/* For a command that prints JSON by itself: the real standard output. No report follows. */
FILE *ctl_json_out(const struct ctl *ctl);
/* Prints such a document. Returns CTL_OK. */
int ctl_print_document(const struct ctl *ctl, json_t *document);

#endif
