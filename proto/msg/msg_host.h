/* proto/msg/msg_host.h: queries on a host record. Pure. */
#ifndef PROTO_MSG_MSG_HOST_H
#define PROTO_MSG_MSG_HOST_H

#include "proto/base/array.h"
#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <string.h>

/* The group's match rules do not count. */
static inline bool msg_host_names_group(const Pxe__Host *host, const char *group)
{
	return ARRAY_HAS_TEXT(host->groups, host->n_groups, group);
}

/* All that identifies the host's machine: the MAC addresses first, then the client identifiers, the
 * circuits and the UUID. */
static inline size_t msg_host_id_count(const Pxe__Host *host)
{
	return host->n_mac + host->n_client_id + host->n_circuit_id + (host->uuid.len > 0);
}

static inline ProtobufCBinaryData msg_host_id(const Pxe__Host *host, size_t index)
{
	if (index < host->n_mac)
		return host->mac[index];
	index -= host->n_mac;
	if (index < host->n_client_id)
		return host->client_id[index];
	index -= host->n_client_id;
	return index < host->n_circuit_id ? host->circuit_id[index] : host->uuid;
}

#endif
