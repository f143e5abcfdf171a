#include "node/agent/volume.h"

#include "proto/base/file.h"

struct volume volume_part(const struct volume *volume, uint64_t offset, uint64_t bytes)
{
	struct volume part = *volume;

	offset = offset < volume->bytes ? offset : volume->bytes;
	part.offset += offset;
	part.bytes = bytes < volume->bytes - offset ? bytes : volume->bytes - offset;
	return part;
}

void volume_load(const struct volume *volume, uint64_t offset, uint64_t bytes)
{
	struct volume part = volume_part(volume, offset, bytes);

	if (part.load != NULL && part.bytes > 0)
		part.load(part.ctx, part.offset, part.bytes);
}

bool volume_read(const struct volume *volume, uint64_t offset, void *ret_data, size_t bytes)
{
	struct volume part = volume_part(volume, offset, bytes);

	volume_load(&part, 0, bytes);
	return part.bytes == bytes && file_read_at(part.fd, part.offset, ret_data, bytes) == 0;
}
