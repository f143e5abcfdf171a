/* lab_query: runs pxectl's own main() in a forked process for each request, for deploy/lab/query.py.
 *
 * Most of the time of a short pxectl command goes into loading shared libraries, and this program
 * loads them once. Its standard input is a packet socket. A request is a list of strings that each
 * end with NUL: the path of a network namespace, "sysfs" if /sys must show that namespace, the
 * working directory, the environment, an empty string, and the command line. The reply is the wait
 * status, as an int. The command writes to this program's standard output and error. */
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { REQUEST_BYTES = 65536, NO_NAMESPACE = 255 /* as `ip netns exec` exits */ };
enum { NAMESPACE, SYSFS, DIRECTORY, ENVIRONMENT };

int pxectl_main(int argc, char **argv);

/* Does what `ip netns exec` does. */
static bool enter(const char *path, bool with_sysfs)
{
	int namespace = open(path, O_RDONLY | O_CLOEXEC);

	if (namespace < 0 || setns(namespace, CLONE_NEWNET) != 0)
		return false;
	close(namespace);
	if (!with_sysfs)
		return true;
	if (unshare(CLONE_NEWNS) != 0 || mount("", "/", "none", MS_SLAVE | MS_REC, NULL) != 0)
		return false;
	return mount("sysfs", "/sys", "sysfs", 0, NULL) == 0 ||
	       mount("sysfs", "/sys", "sysfs", MS_RDONLY, NULL) == 0;
}

static int run(char *request, size_t bytes)
{
	static char *words[REQUEST_BYTES + 1];
	int count = 0, end = ENVIRONMENT;

	for (size_t at = 0; at < bytes; at += strlen(request + at) + 1)
		words[count++] = request + at;
	while (end < count && words[end][0] != '\0')
		end++;
	if (end >= count || prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || chdir(words[DIRECTORY]) != 0 ||
		freopen("/dev/null", "r", stdin) == NULL)
		abort();
	if (!enter(words[NAMESPACE], words[SYSFS][0] != '\0')) {
		perror(words[NAMESPACE]);
		return NO_NAMESPACE;
	}
	words[end] = NULL;
	environ = &words[ENVIRONMENT];
	return pxectl_main(count - end - 1, &words[end + 1]);
}

int main(void)
{
	static char request[REQUEST_BYTES + 1];
	ssize_t bytes;

	while ((bytes = read(STDIN_FILENO, request, REQUEST_BYTES)) > 0) {
		pid_t child = fork();
		int status;

		if (child == 0)
			return run(request, (size_t)bytes);
		if (child < 0 || waitpid(child, &status, 0) != child ||
			write(STDIN_FILENO, &status, sizeof(status)) != sizeof(status))
			return 1;
	}
	return 0;
}
