/* proto/host/task_child.h: the limits of a pxectl that pxed runs as a task of the HTTP API. Edge.
 *
 * The child applies them itself: posix_spawn() cannot, and the parent would do so too late.
 */
#ifndef PROTO_HOST_TASK_CHILD_H
#define PROTO_HOST_TASK_CHILD_H

/* In the environment of a task: its memory limit in MiB. */
#define TASK_CHILD_VARIABLE "PXE_TASK_MEMORY_MIB"
/* Likewise: the value of AdminRequest.origin. */
#define TASK_CHILD_ORIGIN "PXE_TASK_ORIGIN"
/* The only argument of a task. Any user could read the others in /proc, and they may contain variables and
 * credentials, so they are in this file, each followed by a NUL. */
#define TASK_CHILD_WORDS "/dev/fd/5"
/* Of its report, pxed leaves out the parts beyond this many bytes. */
#define TASK_CHILD_REPORT_MAX (4u << 20)

/* The limit; 0 if this process is not a task. */
unsigned task_child_memory_mib(void);
/* In a task: limits its memory, makes it the OOM killer's first choice, disables core dumps, and has it
 * killed when its parent ends. Returns 0, or a negative errno if the memory is not limited. */
int task_child_confine(void);

#endif
