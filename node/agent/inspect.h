/* node/agent/inspect.h: reporting the machine's hardware. Nothing on the machine is changed. */
#ifndef NODE_AGENT_INSPECT_H
#define NODE_AGENT_INSPECT_H

#include "node/agent/job.h"

void inspect_machine(struct job *job);

#endif
