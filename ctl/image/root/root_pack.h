/* ctl/image/root/root_pack.h: the entries of a root file system as one squashfs file, by Debian's mksquashfs.
 * Blocks on the disk and on that program.
 *
 * Equal trees are equal bytes, whoever packs them.
 */
#ifndef CTL_IMAGE_ROOT_ROOT_PACK_H
#define CTL_IMAGE_ROOT_ROOT_PACK_H

#include "ctl/image/root/root_source.h"

struct root_pack {
	const char *out;  /* the file; there is none yet */
	bool zstd;        /* else gzip: the tree's kernel must be able to read it */
	bool makes_keys;  /* add a unit that makes keys of the SSH server at each start */
	bool has_systemd; /* add the files of root_added.h */
	bool has_client;  /* including the client */
	uint64_t newest_s, bytes;
};

/* Are the programs there? CTL_OK, or CTL_REFUSED after telling how to get them. */
int root_pack_check(const struct ctl *ctl);
/* CTL_OK, or an exit code after telling. */
int root_pack(const struct ctl *ctl, struct root_source *source, const struct root_pack *pack);

#endif
