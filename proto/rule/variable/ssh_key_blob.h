/* proto/rule/variable/ssh_key_blob.h: the binary form of a public SSH key (RFC 4253 §6.6, RFC 5656 §3.1,
 * RFC 8709 §4, and OpenSSH's PROTOCOL.u2f). Pure. */
#ifndef PROTO_RULE_SSH_KEY_BLOB_H
#define PROTO_RULE_SSH_KEY_BLOB_H

#include <stddef.h>

/* Checks the base64 text of a key. Returns NULL and sets *ret_type to a constant if the key is
 * usable. Otherwise it returns a phrase that follows "line N". */
const char *ssh_key_blob_check(const char *base64, size_t base64_bytes, const char **ret_type);

#endif
