/* node/manage/task/task_limits.h: sizes that uploads and tasks share. */
#ifndef NODE_MANAGE_TASK_TASK_LIMITS_H
#define NODE_MANAGE_TASK_TASK_LIMITS_H

#include <stdint.h>

#define TASK_ID_BYTES    33 /* 32 hexadecimal digits and a NUL */
#define TASK_ERROR_BYTES 400
/* Uploads and tasks leave this much of the data directory's file system to the node's state. */
#define TASK_DISK_RESERVE (UINT64_C(1) << 30)
/* Of a task's process: its heap and the stacks of its threads. */
#define TASK_MEMORY_MIB 1024
/* The output of tasks is kept in memory too: this much of each, and of all that ended a while ago. */
#define TASK_OUTPUT_MIB 256

#endif
