/* proto/rule/profile/served_root.h: whether a profile's system takes its root file system from the cluster,
 * and which read shows that it has it. That follows from the kernel arguments. Pure, but uses the heap.
 */
#ifndef PROTO_RULE_SERVED_ROOT_H
#define PROTO_RULE_SERVED_ROOT_H

#include "proto/msg/records.pb-c.h"
#include "proto/template/template.h"

enum served_root_way {
	SERVED_ROOT_NONE,
	SERVED_ROOT_MOUNTED,    /* by NFS, on demand: any read counts */
	SERVED_ROOT_COPIED,     /* by NFS, into memory: the read of its end counts */
	SERVED_ROOT_DOWNLOADED, /* by HTTP or TFTP: a complete download counts */
};

struct served_root {
	enum served_root_way way;
	bool reports; /* its system is up only when it says so; served_root_of() leaves this false */
	char name[128]; /* of the downloaded file, as a pattern for fnmatch() */
};

/* `variables` decides the sections of the arguments, as for template_outline(). */
void served_root_of(const Pxe__Profile *profile, const struct template_values *variables,
	struct served_root *ret_root);
/* Is this path, of `bytes` characters, the file that the system downloads as its root? */
bool served_root_is_file(const struct served_root *root, const char *path, size_t bytes);
/* Does the name of `bytes` characters end as that of a packed root file system does? */
bool served_root_is_packed(const char *name, size_t bytes);

#endif
