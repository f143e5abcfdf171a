/* proto/wording/server_names.h: says on which server a node runs. Pure.
 *
 * Nodes are numbered in the order of their joins, so the node pxe2 may run on the server pxe3. A report
 * that named only the node would send the operator to the wrong computer.
 */
#ifndef PROTO_WORDING_SERVER_NAMES_H
#define PROTO_WORDING_SERVER_NAMES_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>

#define SERVER_NAMES_MAX 16

/* The nodes whose host names differ from their own. The strings are borrowed. */
struct server_names {
	const char *node[SERVER_NAMES_MAX], *host[SERVER_NAMES_MAX];
	size_t count;
};

/* False if the host name is empty, or is the node's name with or without a domain. */
bool server_names_differ(const char *node, const char *host);
struct server_names server_names_of_status(const Pxe__Status *status);
struct server_names server_names_of_members(const Pxe__Member *const *members, size_t count);

/* Inserts " (pxe2 runs on the server pxe3)" for the node `subject`, which may be "", and for each node
 * that the text names. It follows the first clause that names one, so phrases and commands stay whole.
 * A text that already has such a note, or has no room for it in `bytes`, is not changed. */
void server_names_note(
	const struct server_names *names, const char *subject, char *text, size_t bytes);

#endif
