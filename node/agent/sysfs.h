/* node/agent/sysfs.h: attributes in /sys. A missing one is "". */
#ifndef NODE_AGENT_SYSFS_H
#define NODE_AGENT_SYSFS_H

#include "proto/rule/machine/hardware.h"

/* The first line, without trailing spaces. */
const char *sysfs_text(const char *directory, const char *name, char buffer[HARDWARE_TEXT_BYTES]);
/* The last component of a link's target. */
const char *sysfs_link(const char *directory, const char *name, char buffer[HARDWARE_TEXT_BYTES]);

#define SYSFS_TEXT(directory, name) sysfs_text((directory), (name), (char[HARDWARE_TEXT_BYTES]){0})
#define SYSFS_LINK(directory, name) sysfs_link((directory), (name), (char[HARDWARE_TEXT_BYTES]){0})

#endif
