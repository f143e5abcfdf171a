#include "proto/base/hash.h"

#include <string.h>

uint32_t hash_fnv32(uint32_t hash, const void *data, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		hash = (hash ^ ((const uint8_t *)data)[i]) * UINT32_C(0x01000193);
	return hash;
}

uint64_t hash_fnv64(uint64_t hash, const void *data, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		hash = (hash ^ ((const uint8_t *)data)[i]) * UINT64_C(0x100000001b3);
	return hash;
}

uint32_t hash_string(const char *text)
{
	return hash_fnv32(HASH_FNV32_START, text, strlen(text));
}

uint64_t hash_mixed(const void *data, size_t bytes, uint64_t seed)
{
	uint64_t hash = hash_fnv64(HASH_FNV64_START ^ seed, data, bytes);

	hash ^= hash >> 33;
	hash *= UINT64_C(0xff51afd7ed558ccd);
	hash ^= hash >> 33;
	hash *= UINT64_C(0xc4ceb9fe1a85ec53);
	return hash ^ (hash >> 33);
}
