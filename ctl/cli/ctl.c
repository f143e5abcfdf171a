#include "ctl/cli/ctl.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/msg/msg_json.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

int ctl_fail(const struct ctl *ctl, enum ctl_exit code, const char *format, ...)
{
	char text[2048];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (ctl->adapt_error != NULL) {
		char original[sizeof text];
		struct strbuf out;

		memcpy(original, text, sizeof text);
		out = strbuf_over(text, sizeof text);
		ctl->adapt_error(original, &out);
	}
	for (char *c = text; *c != '\0'; c++)
		if (((unsigned char)*c < ' ' && *c != '\n' && *c != '\t') || *c == 0x7f)
			*c = '?'; /* texts of nodes may quote what a stranger sent */
	fprintf(ctl->err, "%spxectl:%s %s\n", ctl->color ? "\033[31m" : "",
		ctl->color ? "\033[0m" : "", text);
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

void ctl_note(const struct ctl *ctl, const char *format, ...)
{
	va_list args;

	if (!ctl->quiet) {
		va_start(args, format);
		vfprintf(ctl->err, format, args);
		va_end(args);
		fputc('\n', ctl->err);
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

enum ctl_exit ctl_confirm(const struct ctl *ctl, const char *question)
{
	char answer[16];

	if (ctl->yes)
		return CTL_OK;
	if (!isatty(STDIN_FILENO)) {
		ctl_fail(ctl, CTL_USAGE,
			"%s\n  This requires confirmation: run it in a terminal, or with --yes",
			question);
		return CTL_USAGE;
	}
	fprintf(ctl->err, "%s\nContinue? [y/N] ", question);
	fflush(ctl->err);
	if (wait_for_input() && fgets(answer, sizeof answer, stdin) != NULL &&
		(strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0))
		return CTL_OK;
	fprintf(ctl->err, "cancelled\n");
	return CTL_NO;
}

int ctl_print_json_with(const struct ctl *ctl, const ProtobufCMessage *message, const char *key,
	const char *value_json)
{
	char *text = mem_check(msg_json(message, true));

	if (value_json != NULL) {
		fprintf(ctl->out, "%.*s,\n  \"%s\": %s\n}\n", (int)(strlen(text) - strlen("\n}")),
			text, key, value_json);
	} else {
		fprintf(ctl->out, "%s\n", text);
	}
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

bool ctl_is_ending(void)
{
	sigset_t pending;
	struct sigaction action;

	sigemptyset(&pending);
	sigpending(&pending);
	for (size_t i = 0; i < ARRAY_COUNT(ending_signals); i++)
		/* Those that nohup and the like ignore wait, too. */
		if (sigismember(&pending, ending_signals[i]) == 1 &&
			sigaction(ending_signals[i], NULL, &action) == 0 &&
			action.sa_handler != SIG_IGN)
			return true;
	return false;
}
