#include "proto/host/process.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define OUTPUT_BYTES_MAX ((size_t)64 << 20)

int process_start(const char *const *words, const char *const *environment, int input, int output,
	int errors, pid_t *ret_pid)
{
	const int sources[] = {input, output, errors};
	posix_spawn_file_actions_t actions;

	posix_spawn_file_actions_init(&actions);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (sources[fd] == PROCESS_NULL)
			posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
		else if (sources[fd] != PROCESS_INHERITED)
			posix_spawn_file_actions_adddup2(&actions, sources[fd], fd);
	int error = posix_spawnp(ret_pid, words[0], &actions, NULL, (char *const *)(uintptr_t)words,
		environment != NULL ? (char *const *)(uintptr_t)environment : environ);
	posix_spawn_file_actions_destroy(&actions);
	return -error;
}

int process_wait(pid_t pid)
{
	int status = 0;

	if (TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0)
		return -ECHILD;
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static int run_to_end(const char *const *words, const char *const *environment, int errors,
	char **ret_output, size_t *ret_bytes)
{
	char *output = NULL;
	size_t bytes = 0;
	int fds[2];
	pid_t pid;

	if (pipe2(fds, O_CLOEXEC) != 0)
		return -EMFILE;
	int result = process_start(words, environment, PROCESS_NULL, fds[1], errors, &pid);
	close(fds[1]);
	FILE *stream = mem_check(fdopen(fds[0], "r"));
	int error = file_read_stream(stream, OUTPUT_BYTES_MAX, &output, &bytes);
	fclose(stream);
	if (result == 0)
		result = process_wait(pid);
	if (error != 0)
		return error;
	if (ret_bytes != NULL)
		*ret_bytes = bytes;
	if (result == 0 && ret_output != NULL)
		*ret_output = output;
	else
		free(output);
	return result;
}

int process_run(const char *const *words, const char *const *environment, char **ret_output,
	size_t *ret_bytes)
{
	return run_to_end(words, environment, PROCESS_INHERITED, ret_output, ret_bytes);
}

char *process_query(const char *const *words)
{
	char *output = NULL;
	size_t bytes;

	if (run_to_end(words, PROCESS_WORDS("LC_ALL=C", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"),
		    PROCESS_NULL, &output, &bytes) != 0)
		return NULL;
	if (bytes > 0 && output[bytes - 1] == '\n')
		output[bytes - 1] = '\0';
	return output;
}
