/* proto/rule/variable/private_key.h: a private key that was given by mistake in a variable for a public key:
 * any in ssh_key, or one of OpenPGP in mirror_key. Other variables may hold one on purpose. Pure.
 *
 * Nodes refuse to store one. Earlier releases did store it, so the state may hold one, and everything
 * that leaves a node has PRIVATE_KEY_HIDDEN in its place. The model does not know this rule.
 */
#ifndef PROTO_RULE_PRIVATE_KEY_H
#define PROTO_RULE_PRIVATE_KEY_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

#define PRIVATE_KEY_HIDDEN "(a private key, which is not shown)"

/* Recognises the formats of OpenSSH, PEM, OpenPGP, ssh.com and PuTTY, also without their line ends. */
bool private_key_is_in_text(const char *text);
/* Returns the error message if the variable has such a key, and otherwise NULL. */
const char *private_key_refuse(const char *name, const char *value);
/* The same for all variables of `object`, which is a message of any type. */
const char *private_key_refuse_object(const ProtobufCMessage *object);
/* Also true if a client has read the object, and has written it back with PRIVATE_KEY_HIDDEN. */
bool private_key_was_in_variable(const Pxe__Variable *variable);
/* Returns the name of the object's first variable for which that is true, or NULL. */
const char *private_key_find(const ProtobufCMessage *object);
/* Returns a copy of the object with PRIVATE_KEY_HIDDEN, or NULL if it has no private key. The caller
 * frees it with protobuf_c_message_free_unpacked(). */
ProtobufCMessage *private_key_hide(const ProtobufCMessage *object);

#endif
