#include "proto/msg/msg_uuid.h"

#include "proto/base/array.h"

#include <string.h>

bool msg_uuid_is_common(const uint8_t uuid[16])
{
	/* The defaults of two firmware vendors, each in both byte orders. */
	static const uint8_t common[][16] = {
		{3, 0, 2, 0, 4, 0, 5, 0, 0, 6, 0, 7, 0, 8, 0, 9},
		{0, 2, 0, 3, 0, 4, 0, 5, 0, 6, 0, 7, 0, 8, 0, 9},
		{0x12, 0x34, 0x56, 0x78, 0x12, 0x34, 0x56, 0x78, 0x90, 0xab, 0xcd, 0xde, 0xef, 0xaa,
			0xbb, 0xcc},
		{0x78, 0x56, 0x34, 0x12, 0x34, 0x12, 0x78, 0x56, 0x90, 0xab, 0xcd, 0xde, 0xef, 0xaa,
			0xbb, 0xcc},
	};
	for (size_t i = 0; i < ARRAY_COUNT(common); i++)
		if (memcmp(uuid, common[i], sizeof common[i]) == 0)
			return true;
	return memcmp(uuid, uuid + 1, 15) == 0; /* all bytes are equal */
}
