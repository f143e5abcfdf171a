#include "ctl/cli/ctl.h"

#include "ctl/cli/ctl_report.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/url_mask.h"
#include "proto/codec/msg_json.h"
#include "proto/diag/codes/general.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

const char *ctl_exit_name(enum ctl_exit code)
{
	static const char *const names[] = {[CTL_NO] = "no",
		[CTL_USAGE] = "usage",
		[CTL_UNREACHABLE] = "unreachable",
		[CTL_NO_QUORUM] = "no_quorum",
		[CTL_NOT_ALLOWED] = "not_allowed",
		[CTL_NOT_FOUND] = "not_found",
		[CTL_CONFLICT] = "conflict",
		[CTL_UNKNOWN] = "unknown",
		[CTL_REFUSED] = "refused",
		[CTL_NO_RESULT] = "no_result"};

	return (size_t)code < ARRAY_COUNT(names) ? names[code] : NULL;
}

/* A formatted diagnostic without the passwords of URLs. */
struct message {
	char *text;
	char *fact;                  /* NULL if it has no remedy */
	struct report_remark remark; /* borrows both */
};

static struct message message_new(
	const struct ctl *ctl, struct diag_advice advice, const char *fact)
{
	const char *tail = ctl->omits_remedies ? "" : diag_tail(advice);
	char *whole = mem_printf("%s%s", fact, tail);
	struct message message = {
		.text = url_mask_text(whole), .fact = tail[0] != '\0' ? url_mask_text(fact) : NULL};

	message.remark = (struct report_remark){.advice = advice,
		.field = advice.field,
		.text = message.text,
		.fact = message.fact};
	free(whole);
	return message;
}

static void message_free(struct message *message)
{
	free(message->text);
	free(message->fact);
}

__attribute__((format(printf, 3, 0))) static struct message message_format(
	const struct ctl *ctl, struct diag_advice advice, const char *format, va_list args)
{
	struct strbuf buffer = {0};

	strbuf_vprintf(&buffer, format, args);
	char *fact = strbuf_take(&buffer);
	const struct message message = message_new(ctl, advice, fact);

	free(fact);
	return message;
}

/* The texts of nodes may quote what an unknown client has sent. `text` may be NULL. */
static void sanitise(char *text)
{
	const size_t bytes_max = 2047;

	if (text == NULL)
		return;
	text[strnlen(text, bytes_max)] = '\0';
	for (char *c = text; *c != '\0'; c++)
		if (((unsigned char)*c < ' ' && *c != '\n' && *c != '\t') || *c == 0x7f)
			*c = '?';
}

/* Frees the message. */
static void fail(const struct ctl *ctl, enum ctl_exit code, const Pxe__Refusal *refusal,
	struct message message)
{
	sanitise(message.text);
	sanitise(message.fact);
	message.remark.kind = ctl_exit_name(code);
	message.remark.refusal = refusal;
	ctl_record_remark(ctl, "errors", &message.remark);
	fprintf(ctl->err, "%spxectl:%s %s\n", ctl->color ? "\033[31m" : "",
		ctl->color ? "\033[0m" : "", message.text);
	message_free(&message);
}

int ctl_fail_as(const struct ctl *ctl, enum ctl_exit code, struct diag_advice advice,
	const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fail(ctl, code, NULL, message_format(ctl, advice, format, args));
	va_end(args);
	return (int)code;
}

int ctl_fail_refusal(const struct ctl *ctl, enum ctl_exit code, const Pxe__Refusal *refusal,
	const char *format, ...)
{
	va_list args;

	va_start(args, format);
	struct message message = message_format(ctl, NO_CODE, format, args);

	va_end(args);
	if (message.text[0] != '\0')
		fail(ctl, code, refusal, message);
	else
		message_free(&message);
	return (int)code;
}

int ctl_fail_read(const struct ctl *ctl, const char *path, int error)
{
	return ctl_fail(ctl,
		error == ENOENT   ? CTL_NOT_FOUND
		: error == EACCES ? CTL_NOT_ALLOWED
				  : CTL_REFUSED,
		"cannot read %s: %s", path, strerror(error));
}

static void print_remark(FILE *out, enum ctl_label label, const char *text)
{
	static const char *const labels[] = {
		[CTL_PLAIN] = "", [CTL_HINT] = "note: ", [CTL_WARNING] = "warning: "};

	fprintf(out, "%s%s\n", labels[label], text);
}

static void record_remark(const struct ctl *ctl, enum ctl_label label, struct report_remark remark)
{
	if (ctl_is_step(ctl) && label < ctl->excerpt->least)
		return;
	remark.text += strspn(remark.text, " \n");
	if (remark.fact != NULL)
		remark.fact += strspn(remark.fact, " \n");
	if (remark.text[0] != '\0')
		ctl_record_remark(ctl, label == CTL_WARNING ? "warnings" : "notes", &remark);
}

void ctl_show_remark(const struct ctl *ctl, enum ctl_label label, const char *text)
{
	print_remark(ctl->err, label, text);
	if (ctl_is_step(ctl) && label >= ctl->excerpt->least)
		print_remark(ctl->excerpt->copy, label, text);
}

/* Frees the message. */
static void emit(const struct ctl *ctl, enum ctl_label label, const char *kind, bool is_shown,
	struct message message)
{
	if (is_shown)
		ctl_show_remark(ctl, label, message.text);
	message.remark.kind = kind;
	record_remark(ctl, label, message.remark);
	message_free(&message);
}

void ctl_print_remark(const struct ctl *ctl, enum ctl_label label, const char *kind,
	struct diag_advice advice, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	emit(ctl, label, kind, true, message_format(ctl, advice, format, args));
	va_end(args);
}

void ctl_advise(const struct ctl *ctl, enum ctl_label label, struct diag_advice advice,
	const char *format, ...)
{
	va_list args;

	va_start(args, format);
	emit(ctl, label, NULL, !ctl->quiet, message_format(ctl, advice, format, args));
	va_end(args);
}

void ctl_next(const struct ctl *ctl, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	struct message message = message_format(ctl, CODE(next_step), format, args);

	va_end(args);
	message.remark.fact = "";
	emit(ctl, CTL_PLAIN, NULL, !ctl->quiet && !ctl->omits_remedies, message);
}

/* These warnings have the kind "other" in the report, and scripts may select them by it. */
void ctl_warn_of_node(const struct ctl *ctl, const char *node_kind, struct diag_advice advice,
	const char *format, ...)
{
	char *remedy = url_mask_text(diag_remedy(advice.tail));
	va_list args;

	va_start(args, format);
	struct message message = message_format(ctl, advice, format, args);

	va_end(args);
	message.remark.node_kind = node_kind[0] != '\0' ? node_kind : NULL;
	message.remark.remedy = remedy;
	fflush(ctl->out);
	emit(ctl, CTL_WARNING, NULL, true, message);
	free(remedy);
}

void ctl_warn(
	const struct ctl *ctl, const char *kind, struct diag_advice advice, const char *format, ...)
{
	va_list args;

	fflush(ctl->out);
	va_start(args, format);
	emit(ctl, CTL_WARNING, kind, true, message_format(ctl, advice, format, args));
	va_end(args);
}

void ctl_print_remarks(const struct ctl *ctl, enum ctl_label label, const char *kind,
	struct diag_advice advice, const char *lines)
{
	fflush(ctl->out);
	while (lines != NULL && *lines != '\0') {
		const size_t bytes = strcspn(lines, "\n");

		ctl_print_remark(ctl, label, kind, advice, "%.*s", (int)bytes, lines);
		lines += bytes + (lines[bytes] != '\0');
	}
}

enum ctl_exit ctl_exit_of(Pxe__AdminStatus status)
{
	switch (status) {
	case PXE__ADMIN_STATUS__ADMIN_OK: return CTL_OK;
	case PXE__ADMIN_STATUS__ADMIN_NO: return CTL_NO;
	case PXE__ADMIN_STATUS__ADMIN_INVALID: return CTL_USAGE;
	case PXE__ADMIN_STATUS__ADMIN_NO_QUORUM: return CTL_NO_QUORUM;
	case PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED: return CTL_NOT_ALLOWED;
	case PXE__ADMIN_STATUS__ADMIN_NOT_FOUND: return CTL_NOT_FOUND;
	case PXE__ADMIN_STATUS__ADMIN_CONFLICT: return CTL_CONFLICT;
	case PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME: return CTL_UNKNOWN;
	case PXE__ADMIN_STATUS__ADMIN_REFUSED:
	case _PXE__ADMIN_STATUS_IS_INT_SIZE: break;
	}
	return CTL_REFUSED;
}

/* Returns false after Ctrl-C, if ctl_hold_signals() has kept it from ending the program. */
static bool wait_for_input(void)
{
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};

	while (poll(&input, 1, 100) == 0)
		if (ctl_is_ending())
			return false;
	return true;
}

static enum ctl_exit confirm(const struct ctl *ctl, const struct report_remark *question)
{
	char answer[16];

	if (ctl->yes)
		return CTL_OK;
	if (!isatty(STDIN_FILENO)) {
		char *text = mem_printf(
			"%s\n  This requires confirmation: run it in a terminal, or with --yes",
			question->text);
		struct message error = message_new(ctl, CODE(confirmation_required), text);

		error.remark.fact = question->fact;
		fail(ctl, CTL_USAGE, question->refusal, error);
		free(text);
		ctl_record(ctl, json_pack("{s:o}", "confirmation",
					report_part_text(question, CODE_NAME(other))));
		return CTL_USAGE;
	}
	FILE *terminal = ctl_is_step(ctl) ? stderr : ctl->err;

	print_remark(terminal, CTL_PLAIN, question->text);
	fputs("Continue? [y/N] ", terminal);
	fflush(terminal);
	if (wait_for_input() && fgets(answer, sizeof answer, stdin) != NULL &&
		(strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0))
		return CTL_OK;
	fprintf(ctl->err, "cancelled\n");
	ctl_record_remark(ctl, "errors",
		&(struct report_remark){.kind = ctl_exit_name(CTL_NO), .text = "cancelled"});
	return CTL_NO;
}

enum ctl_exit ctl_confirm_refusal(
	const struct ctl *ctl, const Pxe__Refusal *refusal, const char *question)
{
	return confirm(ctl, &(struct report_remark){.text = question, .refusal = refusal});
}

enum ctl_exit ctl_confirm(const struct ctl *ctl, const char *question)
{
	return ctl_confirm_refusal(ctl, NULL, question);
}

enum ctl_exit ctl_confirm_as(
	const struct ctl *ctl, struct diag_advice advice, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	struct message question = message_format(ctl, advice, format, args);

	va_end(args);
	const enum ctl_exit result = confirm(ctl, &question.remark);

	message_free(&question);
	return result;
}

int ctl_print_json_with(const struct ctl *ctl, const ProtobufCMessage *message, const char *key,
	const char *value_json)
{
	char *text = mem_check(msg_json(message, true));
	FILE *out = ctl_json_out(ctl);

	if (value_json != NULL) {
		fprintf(out, "%.*s,\n  \"%s\": %s\n}\n", (int)(strlen(text) - strlen("\n}")), text,
			key, value_json);
	} else {
		fprintf(out, "%s\n", text);
	}
	fflush(out);
	free(text);
	return CTL_OK;
}

int ctl_print_json(const struct ctl *ctl, const ProtobufCMessage *message)
{
	return ctl_print_json_with(ctl, message, NULL, NULL);
}

static const int ending_signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};

void ctl_hold_signals(sigset_t *ret_before)
{
	sigset_t ending;

	sigemptyset(&ending);
	for (size_t i = 0; i < ARRAY_COUNT(ending_signals); i++)
		sigaddset(&ending, ending_signals[i]);
	sigprocmask(SIG_BLOCK, &ending, ret_before);
}

/* Would a waiting signal end the program if only those in `blocked` were held? */
static bool is_ending_without(const sigset_t *blocked)
{
	sigset_t pending;
	struct sigaction action;

	sigemptyset(&pending);
	sigpending(&pending);
	for (size_t i = 0; i < ARRAY_COUNT(ending_signals); i++)
		/* Those that nohup and the like ignore wait, too. */
		if (sigismember(&pending, ending_signals[i]) == 1 &&
			sigismember(blocked, ending_signals[i]) == 0 &&
			sigaction(ending_signals[i], NULL, &action) == 0 &&
			action.sa_handler != SIG_IGN)
			return true;
	return false;
}

bool ctl_is_ending(void)
{
	sigset_t none;

	sigemptyset(&none);
	return is_ending_without(&none);
}

void ctl_release_signals(const struct ctl *ctl, const sigset_t *before)
{
	if (is_ending_without(before))
		ctl_report_interrupt(ctl);
	sigprocmask(SIG_SETMASK, before, NULL);
}
