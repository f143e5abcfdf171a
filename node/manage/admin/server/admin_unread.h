/* node/manage/admin/server/admin_unread.h: how many bytes of answers are on the way to the clients of each key.
 *
 * ZeroMQ keeps what a client does not read, and counts messages, not bytes: who asks for lists and
 * reads none would have the node's memory. All connections with one key count together, so that
 * several of them bring no more; so do all on the unix socket, which have none.
 *
 * Loop thread, but for the end of a message, which ZeroMQ's thread tells.
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_UNREAD_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_UNREAD_H

#include <stddef.h>
#include <zmq.h>

/* A list of them, NULL at first. */
struct admin_unread;

/* Bytes that this key's clients have not been sent yet. */
size_t admin_unread_bytes(const struct admin_unread *all, const char *key);
/* A message with a copy of `data`, which counts until it is sent or closed. 0 or -ENOMEM. */
int admin_unread_message(struct admin_unread **all, const char *key, const void *data, size_t bytes,
	zmq_msg_t *ret_message);
/* Forget keys that nothing is on the way to. */
void admin_unread_sweep(struct admin_unread **all);
/* Forget all keys; messages may still be under way. */
void admin_unread_close(struct admin_unread **all);

#endif
