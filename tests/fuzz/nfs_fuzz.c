/* What strangers send to the NFS server: calls are found in any bytes, and each has an answer that
 * names no bytes but those of its file. */
#include "node/files/nfs/nfs_answer.h"

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct nfs_tree *tree;

static void check(int holds)
{
	if (!holds)
		abort();
}

/* An image of three files, whose digest begins with 16 times "*". */
static void make_tree(void)
{
	static char paths[][16] = {"initrd", "live/root", "vmlinuz"};
	static uint8_t hash[32] = "********************************";
	static Pxe__ImageFile files[3];
	static Pxe__ImageFile *list[3];
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	for (size_t i = 0; i < 3; i++) {
		pxe__image_file__init(&files[i]);
		files[i].path = paths[i];
		files[i].bytes = 100000 * i;
		files[i].sha256 = (ProtobufCBinaryData){sizeof hash, hash};
		list[i] = &files[i];
	}
	version.digest = files[0].sha256;
	version.files = list;
	version.n_files = 3;
	tree = nfs_tree_new(&version);
}

static const struct nfs_tree *of_id(void *ctx, const uint8_t id[NFS_ID_BYTES], bool *ret_is_coming)
{
	bool found = memcmp(id, tree->id, NFS_ID_BYTES) == 0;
	*ret_is_coming = !found && id[0] % 2 == 0;
	*(int *)ctx += found;
	return found ? tree : NULL;
}

static const struct nfs_tree *of_path(
	void *ctx, const char *path, char ret_folder[NFS_PATH_MAX], bool *ret_is_coming)
{
	check(strlen(path) < NFS_PATH_MAX);
	strcpy(ret_folder, path);
	*ret_is_coming = strlen(path) == 5;
	return *ret_is_coming ? NULL : of_id(ctx, tree->id, ret_is_coming);
}

static void each_image(void *ctx, bool (*visit)(void *visit_ctx, const char *name), void *visit_ctx)
{
	(void)ctx;
	while (visit(visit_ctx, "an-image"))
		;
}

static void release(void *ctx, const struct nfs_tree *released)
{
	check(released == tree);
	*(int *)ctx -= 1;
}

static void answer(const uint8_t *call, size_t bytes)
{
	static struct nfs_answer answer;
	int users = 0;
	const struct nfs_source source = {&users, of_id, of_path, release, each_image};
	int result = nfs_answer(&source, 0, call, bytes, &answer);
	check(users == 0);
	if (result != 0)
		return;
	check(answer.head_bytes >= 24 && answer.head_bytes <= sizeof answer.head);
	check(answer.body_bytes <= NFS_READ_MAX);
	check(answer.body_bytes == 0 ||
		answer.body_offset + answer.body_bytes <= answer.file_bytes);
	if (answer.body_bytes > 0)
		nfs_answer_fail(&answer, NFS_JUKEBOX);
	(void)nfs_answer_portmap(IP6_LOOPBACK, call, bytes, &answer);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	size_t call_bytes, used;
	uint8_t *copy;
	if (tree == NULL)
		make_tree();
	answer(data, size);
	size = size < NFS_CALL_MAX ? size : NFS_CALL_MAX;
	copy = malloc(size + 1);
	memcpy(copy, data, size);
	for (size_t at = 0; nfs_rpc_record(copy + at, size - at, &call_bytes, &used) > 0;
		at += used) {
		check(used >= 4 && used <= size - at && call_bytes + 4 <= used);
		answer(copy + at + 4, call_bytes);
	}
	free(copy);
	return 0;
}
