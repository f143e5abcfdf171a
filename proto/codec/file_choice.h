/* proto/codec/file_choice.h: which file of an image a requested name means. Pure.
 *
 * It is the file with exactly that path, or else the only one whose path differs in letter case alone
 * (FIELD 56). The nodes serve by these functions, and `import --compare` checks a tree with them.
 */
#ifndef PROTO_CODEC_FILE_CHOICE_H
#define PROTO_CODEC_FILE_CHOICE_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

struct file_choice {
	const char *name; /* normalised; the other members start as zero */
	size_t matches;   /* 1: the name means the path that was accepted last */
	bool is_exact;
};

/* Considers one path of the image, in any order. Returns true if it accepts the path. */
bool file_choice_offer(struct file_choice *choice, const char *path);

/* Returns the file of version->files that a normalised name means, or NULL. The files must be in the byte
 * order of their paths, as the cluster stores them. */
const Pxe__ImageFile *file_choice_find(const Pxe__ImageVersion *version, const char *name);

#endif
