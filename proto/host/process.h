/* proto/host/process.h: running other programs. */
#ifndef PROTO_HOST_PROCESS_H
#define PROTO_HOST_PROCESS_H

#include <stddef.h>
#include <sys/types.h>

#define PROCESS_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* In place of a file descriptor: /dev/null, or the same stream as in this process. */
#define PROCESS_NULL      (-1)
#define PROCESS_INHERITED (-2)

/* Starts a program from PATH with these standard streams, which stay open in the caller.
 * `environment` NULL: ours. Returns 0 or a negative errno. */
int process_start(const char *const *words, const char *const *environment, int input, int output,
	int errors, pid_t *ret_pid);
/* Blocks until the process ends. Returns the exit code, 128 plus a signal's number, or -ECHILD. */
int process_wait(pid_t pid);

/* Runs a program to its end. Returns the exit code, 128 plus a signal's number, or a negative errno if the program could not be
 * started or wrote more than 64 MiB. Its standard error is ours. `environment` NULL: ours. After exit
 * code 0, *ret_output is its standard output, on the heap. Both results may be NULL. */
int process_run(const char *const *words, const char *const *environment, char **ret_output,
	size_t *ret_bytes);
/* Runs a system tool in the C locale, and discards its errors. Returns its output without the final
 * newline, on the heap, or NULL if the tool is missing or has failed. */
char *process_query(const char *const *words);

#endif
