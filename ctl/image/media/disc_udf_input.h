/* ctl/image/media/disc_udf_input.h: the block device that libudfread reads from. Blocks on the disk.
 *
 * libudfread verifies no CRCs, follows chains of descriptors without a limit, skips directory entries
 * that it cannot read, and reports symbolic links as files. So this input verifies and limits the
 * metadata that passes through it, and keeps the last file entry for the caller to examine. Offsets
 * and section numbers are those of ECMA-167. */
#ifndef CTL_IMAGE_MEDIA_DISC_UDF_INPUT_H
#define CTL_IMAGE_MEDIA_DISC_UDF_INPUT_H

#include "ctl/image/media/disc_list.h"

#include <udfread/blockinput.h>

struct disc_udf_input {
	udfread_block_input base; /* first: libudfread passes it to the callbacks */
	const struct unpack *unpack;
	bool is_content;         /* blocks are file content, and are passed on unexamined */
	uint64_t metadata_bytes; /* read so far */
	uint64_t volume_bytes;   /* up to the end of the partition */
	uint32_t last_block;     /* where the last read began */
	uint32_t entry_block;    /* 0: no file entry was read */
	uint8_t entry[DISC_BLOCK_BYTES];
	uint8_t *after; /* the blocks read after the entry: its directory; the owner frees it */
	size_t after_bytes;
};

/* What the last file entry says. */
struct disc_udf_entry {
	enum disc_kind kind;
	uint64_t bytes;
	const uint8_t *embedded; /* its content, if the entry itself holds that; else NULL */
};

void disc_udf_input_init(struct disc_udf_input *input, const struct unpack *unpack);
/* Call before libudfread opens a file or directory. */
void disc_udf_input_reset(struct disc_udf_input *input);
/* False: no valid file entry was read since the reset. */
bool disc_udf_input_entry(const struct disc_udf_input *input, struct disc_udf_entry *ret_entry);
/* The number of files in the directory that was read since the reset. False: it is damaged, or was
 * not read completely. */
bool disc_udf_input_count(const struct disc_udf_input *input, size_t *ret_count);

#endif
