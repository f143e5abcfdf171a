#include "ctl/cli/ctl_report.h"

#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define REMARKS_MAX 10000 /* of one list, as `watch` and `serve` run for weeks */
/* Texts may quote what a BMC sent, and Jansson would not escape U+009B and its like otherwise. */
#define REPORT_FORMAT (JSON_INDENT(2) | JSON_ENSURE_ASCII)

struct ctl_report {
	pthread_mutex_t lock;
	struct report report;
	enum ctl_json json;
	FILE *out;        /* standard output */
	FILE *text, *err; /* ctl->out and ctl->err of the command itself */
	FILE *file;       /* of --report, or NULL */
	bool is_open;
	bool is_due;         /* the report has yet to be printed */
	json_t *done;        /* of a sequence: the newest object, which is not printed yet */
	const char *subject; /* borrowed; or NULL */
};

static void print(FILE *out, const json_t *json, size_t flags)
{
	json_dumpf(json, out, flags);
	fputc('\n', out);
	fflush(out);
}

/* Only a command whose text is discarded has a report on standard output. */
static bool prints_report(const struct ctl_report *report)
{
	return report->text != report->out;
}

/* ---- recording */

bool ctl_is_recording(const struct ctl *ctl)
{
	const struct ctl_report *report = ctl->report;

	return report != NULL &&
	       (!report->is_open || report->file != NULL || prints_report(report));
}

static bool records_output(const struct ctl *ctl)
{
	return ctl_is_recording(ctl) && ctl->out == ctl->report->text;
}

static void merge(struct ctl_report *report, json_t *part)
{
	pthread_mutex_lock(&report->lock);
	report_merge(&report->report, mem_check(part));
	if (report->file != NULL)
		print(report->file, part, JSON_COMPACT);
	pthread_mutex_unlock(&report->lock);
	json_decref(part);
}

void ctl_record(const struct ctl *ctl, json_t *part)
{
	if (records_output(ctl))
		merge(ctl->report, part);
	else
		json_decref(part);
}

void ctl_record_result(
	const struct ctl *ctl, const char *name, const char *outcome, json_t *members)
{
	ctl_record(ctl, report_part_result(name, outcome, members));
}

void ctl_record_results(
	const struct ctl *ctl, const char *const *names, size_t count, const char *outcome)
{
	json_t *results = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(
			results, json_pack("{s:o, s:s}", "name", msg_json_text(names[i]), "outcome",
					 outcome));
	ctl_record(ctl, json_pack("{s:o}", "results", results));
}

void ctl_record_subject(const struct ctl *ctl, const char *name)
{
	if (ctl->report != NULL)
		ctl->report->subject = name;
}

static void print_done(struct ctl_report *report)
{
	if (report->done != NULL)
		print(report->out, report->done, REPORT_FORMAT);
	json_decref(report->done);
	report->done = NULL;
}

void ctl_record_done(const struct ctl *ctl, json_t *part)
{
	struct ctl_report *report = ctl->report;

	if (records_output(ctl) && report->subject != NULL)
		ctl_record(ctl, report_part_success(report->subject, part));
	if (records_output(ctl) && prints_report(report)) {
		print_done(report);
		if (report->json == CTL_JSON_SEQUENCE && report->subject != NULL)
			json_object_set_new(part, "name", msg_json_text(report->subject));
		report->done = report->json == CTL_JSON_SEQUENCE ? json_incref(part) : NULL;
		report->is_due = true;
	}
	ctl_record(ctl, part);
}

void ctl_record_remark(const struct ctl *ctl, const char *list, const struct report_remark *remark)
{
	struct ctl_report *report = ctl->report;
	bool is_full;

	if (!ctl_is_recording(ctl) || (ctl->err != report->err && !ctl_is_step(ctl)))
		return;
	pthread_mutex_lock(&report->lock);
	is_full = json_array_size(json_object_get(report->report.json, list)) >= REMARKS_MAX;
	if (is_full)
		json_object_set_new(report->report.json, "truncated", json_true());
	pthread_mutex_unlock(&report->lock);
	if (is_full)
		return;
	json_t *part = report_part_remark(list, remark, report->subject);

	if (report->subject != NULL && strcmp(list, "errors") == 0)
		ctl_record(ctl, report_part_failure(report->subject, part));
	merge(report, part);
}

/* ---- documents of a command's own */

FILE *ctl_json_out(const struct ctl *ctl)
{
	struct ctl_report *report = ctl->report;

	if (report == NULL || ctl->out != report->text)
		return ctl->out;
	print_done(report);
	report->is_due = false;
	return report->out;
}

int ctl_print_document(const struct ctl *ctl, json_t *document)
{
	print(ctl_json_out(ctl), document, JSON_INDENT(2));
	json_decref(document);
	return CTL_OK;
}

/* ---- start and end */

void ctl_report_new(struct ctl *ctl)
{
	struct ctl_report *report = mem_calloc(1, sizeof *report);

	pthread_mutex_init(&report->lock, NULL);
	report_init(&report->report);
	report->out = report->text = ctl->out;
	report->err = ctl->err;
	ctl->report = report;
}

/* Not ctl_fail(), which records. */
static int fail_to_write(const struct ctl *ctl, int error)
{
	char *text =
		mem_printf("cannot write the report to %s: %s", ctl->report_path, strerror(error));

	fprintf(ctl->err, "pxectl: %s\n", text);
	ctl_record_remark(ctl, "errors",
		&(struct report_remark){.kind = "refused", .field = "report", .text = text});
	free(text);
	return CTL_REFUSED;
}

int ctl_report_open(struct ctl *ctl, enum ctl_json json)
{
	struct ctl_report *report = ctl->report;
	int fd;

	report->is_open = true;
	report->json = json;
	if (ctl->format == CTL_JSON && json != CTL_JSON_OWN) {
		/* A stream without a write function discards its data. */
		ctl->out = report->text =
			mem_check(fopencookie(NULL, "w", (cookie_io_functions_t){0}));
		report->is_due = true;
	}
	if (ctl->report_path == NULL)
		return CTL_OK;
	/* It may get a token. */
	fd = open(ctl->report_path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
	if (fd < 0)
		return fail_to_write(ctl, errno);
	report->file = mem_check(fdopen(fd, "w"));
	print(report->file, report->report.json, JSON_COMPACT);
	return CTL_OK;
}

void ctl_report_interrupt(const struct ctl *ctl)
{
	struct ctl_report *report = ctl->report;

	if (report == NULL || !report->is_due)
		return;
	report_end(&report->report);
	print(report->out, report->report.json, REPORT_FORMAT);
	report->is_due = false;
}

int ctl_report_close(struct ctl *ctl, int code)
{
	struct ctl_report *report = ctl->report;
	bool has_failed = report->file != NULL && ferror(report->file);

	if (report->file != NULL && fclose(report->file) != 0)
		has_failed = true;
	report->file = NULL;
	if (has_failed) {
		int failure = fail_to_write(ctl, EIO);
		code = code == CTL_OK ? failure : code;
	}
	json_object_set_new(report->report.json, "code", json_integer(code));
	ctl_report_interrupt(ctl);
	if (prints_report(report))
		fclose(report->text);
	ctl->out = report->out;
	ctl->report = NULL;
	json_decref(report->done);
	report_fini(&report->report);
	pthread_mutex_destroy(&report->lock);
	free(report);
	return code;
}
