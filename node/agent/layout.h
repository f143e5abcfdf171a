/* node/agent/layout.h: the image's partition table, fitted to the disk: a GPT's backup moves to the end, and
 * a partition for the cloud-init seed is added before it. Nothing is written to the disk. */
#ifndef NODE_AGENT_LAYOUT_H
#define NODE_AGENT_LAYOUT_H

#include "node/agent/target.h"

#define LAYOUT_SEED_BYTES ((size_t)4 << 20)
#define LAYOUT_TAIL_BYTES ((size_t)1 << 20)

struct layout {
	uint8_t *tail; /* the end of the disk, in a target_buffer() */
	uint64_t seed_offset;
	bool is_gpt;
	struct layout_esp {
		uint32_t number;       /* from 1; 0: there is no EFI system partition */
		uint64_t start, size;  /* in sectors */
		uint8_t signature[16]; /* as in a UEFI device path */
	} esp;
};

/* Updates `head`, the image's first chunk. Fails if the image does not suit the disk. */
void layout_plan(const struct target *target, uint64_t image_bytes, uint8_t *head,
	struct layout *ret_layout);

#endif
