/* proto/host/process.h: running another program to its end. Blocks. */
#ifndef PROTO_HOST_PROCESS_H
#define PROTO_HOST_PROCESS_H

#include <stddef.h>

#define PROCESS_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Returns the exit code, 128 plus a signal's number, or a negative errno if the program could not be
 * started or wrote more than 64 MiB. Its standard error is ours. `environment` NULL: ours. After exit
 * code 0, *ret_output is its standard output, on the heap. Both results may be NULL. */
int process_run(const char *const *words, const char *const *environment, char **ret_output,
	size_t *ret_bytes);

#endif
