/* lab_query: runs pxectl's own main() in a forked process for each request, for deploy/lab/query.py.
 *
 * Most of the time of a short pxectl command goes into loading shared libraries, and this program
 * loads them once. Its standard input is a packet socket. A request is the path of a network
 * namespace followed by the words of a command line, each ending with NUL. The reply is the wait
 * status, as an int. The command writes to this program's standard output and error. */
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { REQUEST_BYTES = 4096, NO_NAMESPACE = 255 /* as `ip netns exec` exits */ };

int pxectl_main(int argc, char **argv);

static int run(char *request, size_t bytes)
{
	static char *words[REQUEST_BYTES + 1];
	int count = 0, namespace = open(request, O_RDONLY | O_CLOEXEC);

	if (namespace < 0 || setns(namespace, CLONE_NEWNET) != 0) {
		perror(request);
		return NO_NAMESPACE;
	}
	close(namespace);
	if (freopen("/dev/null", "r", stdin) == NULL)
		abort();
	for (size_t at = strlen(request) + 1; at < bytes; at += strlen(request + at) + 1)
		words[count++] = request + at;
	return pxectl_main(count, words);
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
