#include "ctl/image/media/disc_rock.h"

#include "proto/base/little_endian.h"
#include "proto/base/strbuf.h"

#include <string.h>
#include <unistd.h>

#define ROCK_AREAS_MAX    16
#define ROCK_HEADER_BYTES 4 /* signature, length, version */

enum { COMPONENT_CONTINUES = 1, COMPONENT_CURRENT = 2, COMPONENT_PARENT = 4, COMPONENT_ROOT = 8 };

static bool append(char text[PATH_MAX], const void *more, size_t bytes)
{
	struct strbuf buf = strbuf_resume(text, PATH_MAX);

	strbuf_add_bytes(&buf, more, bytes);
	return !buf.overflowed && memchr(more, '\0', bytes) == NULL;
}

/* The component records of an SL entry (P1282 §4.1.3.1). */
static bool take_components(struct disc_rock *rock, const uint8_t *at, size_t bytes)
{
	while (bytes > 0) {
		bool fits;
		if (bytes < 2 || at[1] > bytes - 2 ||
			(rock->needs_slash && !append(rock->target, "/", 1)))
			return false;
		if (at[0] & COMPONENT_ROOT)
			fits = append(rock->target, "/", 1);
		else if (at[0] & (COMPONENT_CURRENT | COMPONENT_PARENT))
			fits = append(rock->target, "..", at[0] & COMPONENT_PARENT ? 2 : 1);
		else
			fits = append(rock->target, at + 2, at[1]);
		if (!fits)
			return false;
		rock->needs_slash = !(at[0] & (COMPONENT_CONTINUES | COMPONENT_ROOT));
		bytes -= 2u + at[1];
		at += 2u + at[1];
	}
	return true;
}

static bool is_entry(const uint8_t *entry, const char *signature, size_t bytes_min)
{
	return memcmp(entry, signature, 2) == 0 && entry[2] >= bytes_min;
}

static bool take_entry(struct disc_rock *rock, const uint8_t *entry, struct disc_extent *ret_next)
{
	if (is_entry(entry, "NM", 5))
		return append(rock->name, entry + 5, entry[2] - 5u);
	if (is_entry(entry, "SL", 5))
		return take_components(rock, entry + 5, entry[2] - 5u);
	if (is_entry(entry, "PX", 12))
		rock->mode = little_endian_32(entry + 4);
	if (is_entry(entry, "CL", 12))
		rock->child_block = little_endian_32(entry + 4);
	if (is_entry(entry, "CE", 28)) {
		ret_next->offset = (uint64_t)little_endian_32(entry + 4) * DISC_BLOCK_BYTES +
				   little_endian_32(entry + 12);
		ret_next->bytes = little_endian_32(entry + 20);
	}
	rock->is_relocated |= is_entry(entry, "RE", 4);
	rock->is_zisofs |= is_entry(entry, "ZF", 4) || is_entry(entry, "Z2", 4);
	return true;
}

static bool take_area(
	struct disc_rock *rock, const uint8_t *at, size_t bytes, struct disc_extent *ret_next)
{
	while (bytes >= ROCK_HEADER_BYTES && at[0] != 0 && !is_entry(at, "ST", 4)) {
		if (at[2] < ROCK_HEADER_BYTES || at[2] > bytes || !take_entry(rock, at, ret_next))
			return false;
		bytes -= at[2];
		at += at[2];
	}
	return true;
}

bool disc_rock_read(int fd, const uint8_t *area, size_t bytes, struct disc_rock *ret_rock)
{
	uint8_t continuation[DISC_BLOCK_BYTES];

	memset(ret_rock, 0, sizeof *ret_rock);
	for (unsigned i = 0; i < ROCK_AREAS_MAX; i++) {
		struct disc_extent next = {0};
		if (!take_area(ret_rock, area, bytes, &next))
			return false;
		if (next.bytes == 0)
			return true;
		if (next.bytes > sizeof continuation ||
			pread(fd, continuation, next.bytes, (off_t)next.offset) !=
				(ssize_t)next.bytes)
			return false;
		area = continuation;
		bytes = next.bytes;
	}
	return false;
}
