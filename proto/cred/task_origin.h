/* proto/cred/task_origin.h: the address of the client for which a task runs. Pure.
 *
 * A task is a pxectl on a node, and may connect to any node, so its own address says nothing in the
 * audit log. Its requests therefore carry the address of the API's client. An operator could claim any
 * address in the same way, so the node signs it, for one key, with a secret that only the nodes have.
 */
#ifndef PROTO_CRED_TASK_ORIGIN_H
#define PROTO_CRED_TASK_ORIGIN_H

#include "proto/base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define TASK_ORIGIN_BYTES (TEXT_IP_BYTES + 33) /* "ADDRESS SIGNATURE" */

/* `secret` is the secret key of the cluster's API, and `key` the public key of the operator. */
void task_origin_sign(const uint8_t secret[32], const uint8_t key[32], const char *address,
	char ret_origin[TASK_ORIGIN_BYTES]);
/* Returns true and sets `ret_address` if the origin was signed with this secret for this key. */
bool task_origin_verify(const uint8_t secret[32], const uint8_t key[32], const char *origin,
	char ret_address[TEXT_IP_BYTES]);

#endif
