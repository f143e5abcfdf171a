/* node/manage/admin/server/admin_time.h: clients see only real time, and the node works only with cluster time
 * (store/model/state/real_time.h). This converts requests and replies at the boundary. Pure.
 *
 * In a reply, every uint64 field whose name ends in _ms is a cluster time, unless admin_time.c lists
 * it as an exception. Its test names all of them, so that a new field has to be classified.
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_TIME_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_TIME_H

#include "proto/msg/admin.pb-c.h"
#include "store/model/state/real_time.h"
#include <stdbool.h>

bool admin_time_is_converted(
	const ProtobufCMessageDescriptor *type, const ProtobufCFieldDescriptor *field);
/* Returns a copy of an AdminReply that this node has packed, with real times. The caller frees
 * `data`. */
ProtobufCBinaryData admin_time_convert_reply(
	const struct real_time *time, const uint8_t *data, size_t bytes);
/* Replaces the real times of a request with cluster times. now_ms: cluster time. */
void admin_time_convert_request(
	const struct real_time *time, uint64_t now_ms, Pxe__AdminRequest *request);

#endif
