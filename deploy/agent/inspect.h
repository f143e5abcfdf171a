/* deploy/agent/inspect.h: reporting the machine's hardware. Nothing on the machine is changed. */
#ifndef DEPLOY_AGENT_INSPECT_H
#define DEPLOY_AGENT_INSPECT_H

#include "deploy/agent/job.h"

void inspect_machine(struct job *job);

#endif
