/* proto/base/sha256.h: SHA-256, by GnuTLS, which uses the processor's SHA instructions. Any thread. */
#ifndef PROTO_BASE_SHA256_H
#define PROTO_BASE_SHA256_H

#include <stddef.h>
#include <stdint.h>

#define SHA256_BYTES 32

struct sha256;

struct sha256 *sha256_new(void);
void sha256_update(struct sha256 *hash, const void *data, size_t bytes);
/* Frees the hash, which may be NULL. `ret_digest` is NULL if the result is not needed. */
void sha256_finish(struct sha256 *hash, uint8_t *ret_digest);
void sha256_of(const void *data, size_t bytes, uint8_t ret_digest[SHA256_BYTES]);

#endif
