/* node/manage/task/task_process.h: a pxectl process whose output goes to memory.
 *
 * Edge. The process has the calling thread's priority, and none of the daemon's descriptors or ambient
 * capabilities. posix_spawn() does not copy the daemon's page tables, so other threads do not stall.
 * The process applies its own limits (proto/host/task_child.h), and ends with the calling thread.
 */
#ifndef NODE_MANAGE_TASK_TASK_PROCESS_H
#define NODE_MANAGE_TASK_TASK_PROCESS_H

#include "proto/cred/keyfile.h"

#include <sys/types.h>

#define TASK_PROCESS_KEY_FILE "/proc/self/fd/3"
#define TASK_PROCESS_REPORT   "/proc/self/fd/4"
#define TASK_PROCESS_KILLED   8 /* pxectl's exit code for an unknown outcome */
#define TASK_PROCESS_TEXT_MAX (4u << 20)

struct task_process {
	pid_t pid;       /* 0: it has ended */
	bool is_stopped; /* by task_process_kill() */
	int code;
	int output, messages, report; /* descriptors */
};

/* `scratch` is its directory for downloads and temporary files. Returns 0 or a negative errno. */
int task_process_start(char *const *args, const struct keyfile *key, const char *origin,
	const char *directory, const char *scratch, struct task_process *ret_process);
/* Reaps the process if it has ended. */
void task_process_poll(struct task_process *process);
/* For a task that has not ended. `why` is added to the messages. A process still has to be reaped. */
void task_process_kill(struct task_process *process, const char *why);
/* The memory that its descriptors occupy. */
uint64_t task_process_output_bytes(const struct task_process *process);
/* The text in one of the descriptors, on the heap; of a longer one, the end and a note. */
char *task_process_text(int fd);
/* Waits for the process if it has not been reaped. */
void task_process_fini(struct task_process *process);

#endif
