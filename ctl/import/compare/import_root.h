/* ctl/import/compare/import_root.h: the old TFTP root as its server reads it. Blocks on the disk.
 *
 * The kernel resolves each name, and nothing here uses the code with which a push lists a directory, so
 * the comparison does not share that code's mistakes. Beside dhcpd and Kea, the TFTP server is taken to
 * serve the world-readable files under their exact names. Results belong to the import. */
#ifndef CTL_IMPORT_COMPARE_IMPORT_ROOT_H
#define CTL_IMPORT_COMPARE_IMPORT_ROOT_H

#include "ctl/import/source/old.h"
#include "proto/msg/records.pb-c.h"

struct import_root;

/* Returns NULL with errno if the directory cannot be read. */
struct import_root *import_root_open(struct old *old, const char *directory);
/* The SHA-256 of what the old server sends for this name. Otherwise NULL, and errno is ENOENT, EACCES if
 * the server refuses the file, or EIO if this process cannot read it. */
const uint8_t *import_root_find(struct import_root *root, const char *name);

struct import_root_visitor {
	/* A name that a client may request. `config` is the file that contains it, or NULL. */
	void (*on_name)(void *ctx, const char *name, const char *config);
	/* A directory whose names cannot be listed; `why` is a predicate. */
	void (*on_gap)(void *ctx, const char *path, const char *why);
	void *ctx;
};

/* Visits the name of each file, and each word of a text file that may be a file name. */
void import_root_walk(struct import_root *root, const struct import_root_visitor *visitor);

#endif
