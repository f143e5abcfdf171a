/* tests/unit/node/files/nfs/nfs_kit.h: calls of an NFS client, and versions to ask about. */
#ifndef TESTS_UNIT_NODE_FILES_NFS_NFS_KIT_H
#define TESTS_UNIT_NODE_FILES_NFS_NFS_KIT_H

#include "node/files/nfs/nfs_answer.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum {
	NFS_KIT_GETATTR = 1,
	NFS_KIT_LOOKUP = 3,
	NFS_KIT_READ = 6,
	NFS_KIT_READDIR = 16,
	NFS_KIT_READDIRPLUS = 17
};

/* A call, with its arguments to be put behind. */
struct nfs_kit_call {
	uint8_t data[NFS_CALL_MAX];
	struct cursor_writer out;
};

static inline void nfs_kit_begin(
	struct nfs_kit_call *call, uint32_t program, uint32_t version, uint32_t procedure)
{
	static const uint8_t machine[20] = {0}; /* stamp, name, ids: all 0 */
	cursor_writer_init(&call->out, call->data, sizeof call->data);
	const uint32_t words[] = {0x1234, 0, 2, program, version, procedure, 1};
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		cursor_put_u32(&call->out, words[i]);
	nfs_rpc_put_opaque(&call->out, machine, sizeof machine);
	cursor_put_u64(&call->out, 0);
}

static inline void nfs_kit_handle(struct nfs_kit_call *call, uint8_t tag, uint32_t node)
{
	cursor_put_u32(&call->out, 24);
	cursor_put_bytes(&call->out, "PXF1", 4);
	cursor_put_fill(&call->out, tag, NFS_ID_BYTES);
	cursor_put_u32(&call->out, node);
}

static inline void nfs_kit_text(struct nfs_kit_call *call, const char *text)
{
	nfs_rpc_put_opaque(&call->out, text, (uint32_t)strlen(text));
}

/* The record of a version whose digest is `tag` all over; its files have 1000, 1001, ... bytes and
 * hashes of their place + 1. Paths are to be in order; free it by nfs_kit_version_free(). */
static inline Pxe__ImageVersion *nfs_kit_version(
	uint8_t tag, const char *const *paths, size_t count)
{
	Pxe__ImageVersion *version = calloc(1, sizeof *version);
	pxe__image_version__init(version);
	version->digest.data = malloc(32);
	version->digest.len = 32;
	memset(version->digest.data, tag, 32);
	version->created_ms = 1700000000123;
	version->files = calloc(count, sizeof *version->files);
	version->n_files = count;
	for (size_t i = 0; i < count; i++) {
		Pxe__ImageFile *file = version->files[i] = calloc(1, sizeof *file);
		pxe__image_file__init(file);
		file->path = strdup(paths[i]);
		file->bytes = 1000 + i;
		file->sha256.data = malloc(32);
		file->sha256.len = 32;
		memset(file->sha256.data, (int)i + 1, 32);
		version->bytes += file->bytes;
	}
	return version;
}

static inline void nfs_kit_version_free(Pxe__ImageVersion *version)
{
	pxe__image_version__free_unpacked(version, NULL);
}

#endif
