/* proto/base/hash.h: FNV-1a hashes. Pure, and not cryptographic.
 *
 * The values are the same on every machine and must never change: some are stored, and nodes of
 * different versions must compute the same ones.
 */
#ifndef PROTO_BASE_HASH_H
#define PROTO_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

#define HASH_FNV32_START UINT32_C(0x811c9dc5)
#define HASH_FNV64_START UINT64_C(0xcbf29ce484222325)

/* Continue `hash` over the bytes. The first call passes the START value. */
uint32_t hash_fnv32(uint32_t hash, const void *data, size_t bytes);
uint64_t hash_fnv64(uint64_t hash, const void *data, size_t bytes);
/* hash_fnv32() of a string, without its NUL. */
uint32_t hash_string(const char *text);
/* hash_fnv64() with a finalizer, so that every bit of the result depends on all of the input. */
uint64_t hash_mixed(const void *data, size_t bytes, uint64_t seed);

#endif
