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

static int start(
	const char *const *words, const char *const *environment, int output_fd, pid_t *ret_pid)
{
	posix_spawn_file_actions_t actions;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&actions, output_fd, STDOUT_FILENO);
	int error = posix_spawnp(ret_pid, words[0], &actions, NULL, (char *const *)(uintptr_t)words,
		environment != NULL ? (char *const *)(uintptr_t)environment : environ);
	posix_spawn_file_actions_destroy(&actions);
	return -error;
}

static int exit_code_of(pid_t pid)
{
	int status = 0;

	if (TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0)
		return -ECHILD;
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int process_run(const char *const *words, const char *const *environment, char **ret_output,
	size_t *ret_bytes)
{
	char *output = NULL;
	size_t bytes = 0;
	int fds[2];
	pid_t pid;

	if (pipe2(fds, O_CLOEXEC) != 0)
		return -EMFILE;
	int result = start(words, environment, fds[1], &pid);
	close(fds[1]);
	FILE *stream = mem_check(fdopen(fds[0], "r"));
	int error = file_read_stream(stream, OUTPUT_BYTES_MAX, &output, &bytes);
	fclose(stream);
	if (result == 0)
		result = exit_code_of(pid);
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
