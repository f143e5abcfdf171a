/* node/agent/names.h: the labels and UUIDs by which a boot loader or a system finds its volumes. */
#ifndef NODE_AGENT_NAMES_H
#define NODE_AGENT_NAMES_H

#include "node/agent/volume.h"

#define NAMES_SEED_LABEL "CIDATA"

/* The most telling kind comes first. */
enum name_kind {
	NAME_LABEL, /* of a file system, swap area, RAID array or encrypted volume, as the next */
	NAME_UUID,
	NAME_VOLUME_GROUP,
	NAME_PARTITION_LABEL,
	NAME_PARTITION_UUID,
	NAME_TABLE_ID,
	NAME_KINDS
};

/* All zero is an empty set. */
struct names {
	struct name {
		enum name_kind kind;
		char *text;
	} * items;
	size_t count;
};

void names_fini(struct names *names);
/* Copies the text. It ignores NULL, "" and the default labels of partitioning tools. */
void names_add(struct names *names, enum name_kind kind, const char *text);
/* Adds the names in a disk: in its partitions, and in the Linux RAID members and logical volumes that
 * these hold. It only reads, and skips what it cannot read. */
void names_scan(struct names *names, const struct volume *disk);
/* A name of `names` that `others` has too, or NULL. */
const struct name *names_find_common(const struct names *names, const struct names *others);
/* For messages, such as "partition label". */
const char *names_kind_text(enum name_kind kind);

#endif
