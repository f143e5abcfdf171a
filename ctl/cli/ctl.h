/* ctl/cli/ctl.h: what every command of pxectl has at hand: the global options, where to write, exit
 * codes.
 *
 * Results go to `out`, everything else to `err`. A command returns its exit code; what went wrong
 * has been told by then.
 */
#ifndef CTL_CLI_CTL_H
#define CTL_CLI_CTL_H

#include "proto/diag/diag.h"
#include "proto/msg/admin.pb-c.h"
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define CTL_ENDPOINTS_MAX 16
#define CTL_NO_RANDOM     "the random number generator of this host is not available"

/* Documented in the manual page; scripts rely on them. */
enum ctl_exit {
	CTL_OK = 0,
	CTL_NO = 1,          /* the answer is no */
	CTL_USAGE = 2,       /* wrong usage or value; a dangerous command not confirmed */
	CTL_UNREACHABLE = 3, /* no node answers */
	CTL_NO_QUORUM = 4,
	CTL_NOT_ALLOWED = 5,
	CTL_NOT_FOUND = 6,
	CTL_CONFLICT = 7,
	CTL_UNKNOWN = 8,    /* timed out: run it again, it is safe */
	CTL_REFUSED = 9,    /* refused, or an error of this machine */
	CTL_NO_RESULT = 10, /* an installer has reported no result; a retry would erase again */
};

enum ctl_format { CTL_TABLE, CTL_WIDE, CTL_JSON, CTL_NAME };

/* What precedes a remark, in order of weight: nothing, "note: " or "warning: ". */
enum ctl_label { CTL_PLAIN, CTL_HINT, CTL_WARNING };

/* Collects the weightier remarks of a step whose other output is hidden. */
struct ctl_excerpt {
	FILE *source; /* the step's ctl.err */
	FILE *copy;
	enum ctl_label least;
};

struct client;
struct ctl_report;

struct invocation;

struct ctl {
	enum ctl_format format;
	const char *node;      /* --node: ask this one only; NULL: any */
	const char *directory; /* the node's configuration; never NULL */
	/* The --dir of the command line, if `serve` has replaced `directory`; otherwise NULL. */
	const char *host_directory;
	const char *socket; /* --socket; NULL: as node.yaml says */
	const char *endpoints[CTL_ENDPOINTS_MAX];
	size_t endpoint_count;
	const char *key, *server_key;
	const char *context; /* --context, or $PXECTL_CONTEXT; NULL: not said */
	unsigned timeout_ms; /* 0: the command's own */
	bool quiet, yes, no_header, color;
	/* The command changes what it reads first: lists hold all that was changed before they are
	 * asked for, whichever node answers, and none comes without the quorum. */
	bool reads_newest;
	/* The command may read from a node whose state is older than STATE_LEVEL_MIN (ctl/client/client.h). */
	bool reads_old_state;
	const struct invocation *publishing; /* the command, if it has the option --publish */
	bool told_stale;      /* that answers are given without the quorum: said once */
	bool adapts_profiles; /* after its pushes, which may therefore rename boot files */
	bool trusts_content;  /* the files of a push are verified or confirmed: see image_guard.h */
	bool has_checked_host; /* this command has already run ctl/preflight/host_check.h */
	FILE *out, *err;
	/* Called every 50 ms or more often while an answer is waited for; false: give up. NULL:
	 * nothing else is to be done meanwhile. */
	bool (*on_wait)(void *ctx);
	void *wait_ctx;
	/* Messages lose their remedies. `serve` sets it, because its user cannot follow advice
	 * about the commands that it runs. */
	bool omits_remedies;
	const struct ctl_excerpt *excerpt; /* may be NULL */
	struct client *client;             /* opened at the first request */
	const char *report_path;           /* --report; NULL: not given */
	struct ctl_report *report;         /* see ctl_report.h; NULL: nothing is recorded */
};

/* "pxectl: ..." on err; returns code. Errors, notes and warnings mask the passwords of URLs. If
 * `serve` may print one, its advice about pxectl commands or options must be the remedy of a code. */
#define ctl_fail(ctl, code, ...) ctl_fail_as((ctl), (code), NO_CODE, __VA_ARGS__)
/* The same with a specific diagnostic code, instead of the name of the exit code. */
int ctl_fail_as(const struct ctl *ctl, enum ctl_exit code, struct diag_advice advice,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
/* The same for a text that quotes a node's refusal, whose members the report gets. It may be NULL.
 * An empty text is that of an error that was printed already. */
int ctl_fail_refusal(const struct ctl *ctl, enum ctl_exit code, const Pxe__Refusal *refusal,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
/* The same, for an error in the value of one option or setting. */
#define ctl_fail_field(ctl, field, code, ...)                                                      \
	ctl_fail_as((ctl), (code), diag_field((field), NO_CODE), __VA_ARGS__)
/* "cannot read PATH: ..." for an errno; returns CTL_NOT_FOUND, CTL_NOT_ALLOWED or CTL_REFUSED. */
int ctl_fail_read(const struct ctl *ctl, const char *path, int error);
/* These three print on err unless -q is given: without a label, after "note: " and after "warning: ". */
#define ctl_note(ctl, ...)    ctl_advise((ctl), CTL_PLAIN, NO_CODE, __VA_ARGS__)
#define ctl_hint(ctl, ...)    ctl_advise((ctl), CTL_HINT, NO_CODE, __VA_ARGS__)
#define ctl_caution(ctl, ...) ctl_advise((ctl), CTL_WARNING, __VA_ARGS__)
/* The same for any label, with a code. */
void ctl_advise(const struct ctl *ctl, enum ctl_label label, struct diag_advice advice,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
/* As ctl_note(), for a line that only suggests a command, and so is a remedy without a fact. */
void ctl_next(const struct ctl *ctl, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* "warning: ..." on err, even with -q. `kind` is for the report, and may be NULL. */
void ctl_warn(const struct ctl *ctl, const char *kind, struct diag_advice advice,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
/* The same for a warning that a node has sent. `node_kind` is the kind that it gave, or "". */
void ctl_warn_of_node(const struct ctl *ctl, const char *node_kind, struct diag_advice advice,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Prints a finished text on err, even with -q. The caller records it. */
void ctl_show_remark(const struct ctl *ctl, enum ctl_label label, const char *text);
/* Prints a remark on err, even with -q, and records it. */
void ctl_print_remark(const struct ctl *ctl, enum ctl_label label, const char *kind,
	struct diag_advice advice, const char *format, ...) __attribute__((format(printf, 5, 6)));
/* The same for each line of `lines`, which may be NULL. */
void ctl_print_remarks(const struct ctl *ctl, enum ctl_label label, const char *kind,
	struct diag_advice advice, const char *lines);
/* The `kind` of an error in the report: "not_found". */
const char *ctl_exit_name(enum ctl_exit code);
/* The exit code of a node's answer. */
enum ctl_exit ctl_exit_of(Pxe__AdminStatus status);
/* Before something dangerous: show what will be done and ask. CTL_OK to go on; CTL_USAGE without a
 * terminal and without --yes; CTL_NO when the answer is no. */
enum ctl_exit ctl_confirm(const struct ctl *ctl, const char *question);
/* The same for a question that is a diagnostic, and for one that is the text of a node's refusal. */
enum ctl_exit ctl_confirm_as(const struct ctl *ctl, struct diag_advice advice, const char *format,
	...) __attribute__((format(printf, 3, 4)));
enum ctl_exit ctl_confirm_refusal(
	const struct ctl *ctl, const Pxe__Refusal *refusal, const char *question);
/* Ctrl-C and its like wait from here on, until ctl_release_signals(). */
void ctl_hold_signals(sigset_t *ret_before);
/* If this lets a waiting signal end the program, the report is printed first. */
void ctl_release_signals(const struct ctl *ctl, const sigset_t *before);
/* One of them waits, and would end the program. */
bool ctl_is_ending(void);
/* A message as JSON on standard output, in place of the report. */
int ctl_print_json(const struct ctl *ctl, const ProtobufCMessage *message);
/* The same with one more member at the end, unless `value_json` is NULL. */
int ctl_print_json_with(const struct ctl *ctl, const ProtobufCMessage *message, const char *key,
	const char *value_json);

#endif
