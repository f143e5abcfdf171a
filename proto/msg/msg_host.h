/* proto/msg/msg_host.h: queries on a host record. Pure. */
#ifndef PROTO_MSG_MSG_HOST_H
#define PROTO_MSG_MSG_HOST_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <string.h>

/* The group's match rules do not count. */
static inline bool msg_host_names_group(const Pxe__Host *host, const char *group)
{
	for (size_t i = 0; i < host->n_groups; i++)
		if (strcmp(host->groups[i], group) == 0)
			return true;
	return false;
}

#endif
