#include "ctl/cli/hidden_line.h"

#include "proto/base/file.h"

#include <errno.h>
#include <signal.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#define HIDDEN_FILE_MAX 65536

bool hidden_line(FILE *terminal, const char *question, char *ret_line, size_t bytes)
{
	struct termios before, silent;
	bool has_before = tcgetattr(fileno(terminal), &before) == 0;
	sigset_t signals;
	bool got;

	ctl_hold_signals(&signals);
	if (has_before) {
		silent = before;
		silent.c_lflag &= ~(tcflag_t)ECHO;
		tcsetattr(fileno(terminal), TCSAFLUSH, &silent);
	}
	fprintf(terminal, "%s: ", question);
	fflush(terminal);
	got = fgets(ret_line, (int)bytes, terminal) != NULL;
	if (has_before)
		tcsetattr(fileno(terminal), TCSADRAIN, &before);
	fputc('\n', terminal);
	sigprocmask(SIG_SETMASK, &signals, NULL);
	return got;
}

int hidden_file(const struct ctl *ctl, const char *path, char **ret_text)
{
	char error[400];
	struct stat st;
	int result;

	if (stat(path, &st) == 0 && S_ISREG(st.st_mode) && (st.st_mode & 077) != 0)
		return ctl_fail(ctl, CTL_USAGE, "%s is readable by other users; run: chmod 600 %s",
			path, path);
	result = file_read_text(path, HIDDEN_FILE_MAX, ret_text, error, sizeof error);
	return result == 0 ? CTL_OK
			   : ctl_fail(ctl,
				     result == -ENOENT   ? CTL_NOT_FOUND
				     : result == -EACCES ? CTL_NOT_ALLOWED
							 : CTL_USAGE,
				     "%s", error);
}
