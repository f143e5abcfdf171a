/* proto/base/little_endian.h: numbers as ISO 9660, UDF, zip and the database store them. Pure; the caller
 * checks the bounds. */
#ifndef PROTO_BASE_LITTLE_ENDIAN_H
#define PROTO_BASE_LITTLE_ENDIAN_H

#include <stdint.h>

static inline uint16_t little_endian_16(const uint8_t *at)
{
	return (uint16_t)(at[0] | at[1] << 8);
}

static inline uint32_t little_endian_32(const uint8_t *at)
{
	return little_endian_16(at) | (uint32_t)little_endian_16(at + 2) << 16;
}

static inline uint64_t little_endian_64(const uint8_t *at)
{
	return little_endian_32(at) | (uint64_t)little_endian_32(at + 4) << 32;
}

static inline void little_endian_put(uint8_t *ret_bytes, uint64_t value, unsigned bytes)
{
	for (unsigned i = 0; i < bytes; i++)
		ret_bytes[i] = (uint8_t)(value >> 8 * i);
}

#endif
