#include "node/files/nfs/nfs_answer.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/text.h"
#include "proto/rule/profile/served_root.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#define NFS_HANDLE_BYTES 24u

/* A call that is carried out: its arguments are read from `call`, its results written to `out`. */
struct nfs_work {
	const struct nfs_source *source;
	ipaddr local_ip;
	struct nfs_call *call;
	struct cursor_writer *out;
	struct nfs_answer *answer;
	const struct nfs_tree *tree; /* of the handle, or NULL */
	uint32_t node;
};

/* ---- NFS 3 (RFC 1813 §3.3) over trees that never change */

#define MAGIC "PXF1"

enum {
	GETATTR = 1,
	SETATTR,
	LOOKUP,
	ACCESS,
	READLINK,
	READ,
	WRITE,
	CREATE,
	MKDIR,
	SYMLINK,
	MKNOD,
	REMOVE,
	RMDIR,
	RENAME,
	LINK,
	READDIR,
	READDIRPLUS,
	FSSTAT,
	FSINFO,
	PATHCONF,
	COMMIT,
	PROCEDURES
};

/* How many "there are none" an error has in the place of attributes: one for post_op_attr, two for
 * wcc_data. */
static const uint8_t absent[PROCEDURES] = {
	[GETATTR] = 0,
	[SETATTR] = 2,
	[LOOKUP] = 1,
	[ACCESS] = 1,
	[READLINK] = 1,
	[READ] = 1,
	[WRITE] = 2,
	[CREATE] = 2,
	[MKDIR] = 2,
	[SYMLINK] = 2,
	[MKNOD] = 2,
	[REMOVE] = 2,
	[RMDIR] = 2,
	[RENAME] = 4,
	[LINK] = 3,
	[READDIR] = 1,
	[READDIRPLUS] = 1,
	[FSSTAT] = 1,
	[FSINFO] = 1,
	[PATHCONF] = 1,
	[COMMIT] = 2,
};

/* ---- handles and attributes */

static void nfs_put_handle(struct cursor_writer *out, const struct nfs_tree *tree, uint32_t node)
{
	cursor_put_u32(out, NFS_HANDLE_BYTES);
	cursor_put_bytes(out, MAGIC, 4);
	cursor_put_bytes(out, tree->id, sizeof tree->id);
	cursor_put_u32(out, node);
}

/* The node that the call is about. */
static enum nfs_status take_handle(struct nfs_work *work)
{
	struct cursor_reader handle;
	uint8_t id[NFS_ID_BYTES];
	uint32_t bytes;
	const uint8_t *data = nfs_rpc_opaque(&work->call->arguments, 64, &bytes);
	if (bytes != NFS_HANDLE_BYTES || memcmp(data, MAGIC, 4) != 0)
		return NFS_BADHANDLE;
	cursor_reader_init(&handle, data + 4, bytes - 4);
	cursor_copy(&handle, id, sizeof id);
	work->node = cursor_u32(&handle);
	bool is_coming = false;
	work->tree = work->source->of_id(work->source->ctx, id, &is_coming);
	if (is_coming)
		return NFS_JUKEBOX;
	if (work->tree == NULL || work->node >= work->tree->count)
		return NFS_STALE;
	return NFS_OK;
}

static void put_time(struct cursor_writer *out, uint64_t ms)
{
	cursor_put_u32(out, (uint32_t)(ms / 1000));
	cursor_put_u32(out, (uint32_t)(ms % 1000) * 1000000);
}

/* fattr3. Everybody may read everything, as by HTTP. */
static void put_fattr(struct cursor_writer *out, const struct nfs_tree *tree, uint32_t number)
{
	const struct nfs_node *node = &tree->nodes[number];
	uint64_t bytes = node->is_folder ? 4096 : node->bytes;
	cursor_put_u32(out, node->is_folder ? 2 : 1);
	cursor_put_u32(out, node->is_folder ? 0555 : 0444);
	cursor_put_u32(out, node->is_folder ? 2 + node->folder_count : 1);
	cursor_put_fill(out, 0, 8); /* root's */
	cursor_put_u64(out, bytes);
	cursor_put_u64(out, bytes);
	cursor_put_fill(out, 0, 8);         /* no device */
	cursor_put_bytes(out, tree->id, 8); /* the file system */
	cursor_put_u64(out, (uint64_t)number + 1);
	for (unsigned i = 0; i < 3; i++)
		put_time(out, tree->created_ms);
}

/* post_op_attr: a flag that attributes follow, and the attributes. */
static void put_attributes(struct cursor_writer *out, const struct nfs_tree *tree, uint32_t node)
{
	cursor_put_u32(out, 1);
	put_fattr(out, tree, node);
}

/* ---- READDIR and READDIRPLUS
 *
 * An entry's cookie is its place: 1 and 2 are "." and "..", then come the
 * children. Folders never change, so a client may go on with it anywhere and at any time. */

#define END_BYTES        8u /* no more entries, and whether that was all */
#define ATTRIBUTES_BYTES 88u

struct entry {
	uint32_t node;
	const char *name;
	uint32_t name_bytes;
};

/* Places begin at 0. */
static struct entry entry_at(const struct nfs_tree *tree, uint32_t folder, uint64_t place)
{
	if (place < 2)
		return (struct entry){place == 0 ? folder : tree->nodes[folder].parent, "..",
			(uint32_t)place + 1};
	uint32_t node = tree->nodes[folder].child + (uint32_t)(place - 2);
	return (struct entry){node, tree->nodes[node].name, tree->nodes[node].name_bytes};
}

static uint32_t entry_bytes(const struct entry *entry, bool plus)
{
	uint32_t bytes = 4 + 8 + 4 + ((entry->name_bytes + 3u) & ~3u) + 8;
	return bytes + (plus ? ATTRIBUTES_BYTES + 4 + 4 + NFS_HANDLE_BYTES : 0);
}

static void put_entry(struct cursor_writer *out, const struct nfs_tree *tree,
	const struct entry *entry, uint64_t cookie, bool plus)
{
	cursor_put_u32(out, 1);
	cursor_put_u64(out, (uint64_t)entry->node + 1);
	nfs_rpc_put_opaque(out, entry->name, entry->name_bytes);
	cursor_put_u64(out, cookie);
	if (plus) {
		put_attributes(out, tree, entry->node);
		cursor_put_u32(out, 1);
		nfs_put_handle(out, tree, entry->node);
	}
}

static enum nfs_status list_directory(struct nfs_work *work, bool plus)
{
	struct cursor_reader *in = &work->call->arguments;
	const struct nfs_node *folder = &work->tree->nodes[work->node];
	uint64_t place = cursor_u64(in), end = (uint64_t)folder->child_count + 2, first = place;
	(void)cursor_u64(in); /* the verifier: a cookie is never out of date */
	uint32_t max = cursor_u32(in);
	if (plus)
		max = cursor_u32(in); /* the first was for names alone, a hint */
	if (!folder->is_folder)
		return NFS_NOTDIR;
	max = max < NFS_FOLDER_MAX ? max : NFS_FOLDER_MAX;
	uint32_t used = ATTRIBUTES_BYTES + 8 + END_BYTES;
	put_attributes(work->out, work->tree, work->node);
	cursor_put_u64(work->out, 0);
	for (; place < end; place++) {
		const struct entry entry = entry_at(work->tree, work->node, place);
		used += entry_bytes(&entry, plus);
		if (used > max)
			break;
		put_entry(work->out, work->tree, &entry, place + 1, plus);
	}
	if (place == first && place < end)
		return NFS_TOOSMALL;
	cursor_put_u32(work->out, 0);
	cursor_put_u32(work->out, place >= end);
	return NFS_OK;
}

/* ---- procedures: the results behind the status, or another status than NFS_OK */

static void put_own(struct nfs_work *work)
{
	put_attributes(work->out, work->tree, work->node);
}

static enum nfs_status lookup(struct nfs_work *work)
{
	const struct nfs_node *folder = &work->tree->nodes[work->node];
	uint32_t bytes, found;
	const char *name =
		(const char *)nfs_rpc_opaque(&work->call->arguments, NFS_CALL_MAX, &bytes);
	if (!folder->is_folder)
		return NFS_NOTDIR;
	if (bytes == 1 && name[0] == '.')
		found = work->node;
	else if (bytes == 2 && memcmp(name, "..", 2) == 0)
		found = folder->parent;
	else
		found = bytes == 0 ? NFS_TREE_NONE
				   : nfs_tree_child(work->tree, work->node, name, bytes);
	if (found == NFS_TREE_NONE)
		return NFS_NOENT;
	nfs_put_handle(work->out, work->tree, found);
	put_attributes(work->out, work->tree, found);
	put_own(work);
	return NFS_OK;
}

/* Of what is asked for: to read, and to look up in folders. */
static enum nfs_status may_access(struct nfs_work *work)
{
	uint32_t granted = work->tree->nodes[work->node].is_folder ? 0x3 : 0x1;
	put_own(work);
	cursor_put_u32(work->out, cursor_u32(&work->call->arguments) & granted);
	return NFS_OK;
}

static enum nfs_status read_file(struct nfs_work *work)
{
	const struct nfs_node *node = &work->tree->nodes[work->node];
	uint64_t offset = cursor_u64(&work->call->arguments);
	uint64_t count = cursor_u32(&work->call->arguments);
	if (node->is_folder)
		return NFS_ISDIR;
	uint64_t left = offset < node->bytes ? node->bytes - offset : 0;
	count = count < NFS_READ_MAX ? count : NFS_READ_MAX;
	count = count < left ? count : left;
	put_own(work);
	cursor_put_u32(work->out, (uint32_t)count);
	cursor_put_u32(work->out, count == left);
	cursor_put_u32(work->out, (uint32_t)count);
	work->answer->body_bytes = (uint32_t)count;
	work->answer->body_offset = offset;
	work->answer->file_bytes = node->bytes;
	work->answer->ends_root =
		count == left && served_root_is_packed(node->name, node->name_bytes);
	memcpy(work->answer->sha256, node->sha256, sizeof node->sha256);
	return NFS_OK;
}

static enum nfs_status file_system_use(struct nfs_work *work)
{
	put_own(work);
	cursor_put_u64(work->out, work->tree->bytes);
	cursor_put_fill(work->out, 0, 16); /* none free */
	cursor_put_u64(work->out, work->tree->count);
	cursor_put_fill(work->out, 0, 16);
	cursor_put_u32(work->out, UINT32_MAX); /* seconds that it stays so */
	return NFS_OK;
}

static enum nfs_status file_system_info(struct nfs_work *work)
{
	const uint32_t sizes[] = {NFS_READ_MAX, NFS_READ_MAX, 4096, NFS_WRITE_MAX, NFS_WRITE_MAX,
		4096, NFS_FOLDER_MAX};
	put_own(work);
	for (unsigned i = 0; i < ARRAY_COUNT(sizes); i++)
		cursor_put_u32(work->out, sizes[i]);
	cursor_put_u64(work->out, INT64_MAX);
	put_time(work->out, 1);         /* times are as exact as that */
	cursor_put_u32(work->out, 0x8); /* PATHCONF is the same for all files */
	return NFS_OK;
}

static enum nfs_status path_limits(struct nfs_work *work)
{
	/* Links, name; no_trunc, chown_restricted, case_insensitive, case_preserving. */
	const uint32_t limits[] = {1, 255, 1, 1, 0, 1};
	put_own(work);
	for (unsigned i = 0; i < ARRAY_COUNT(limits); i++)
		cursor_put_u32(work->out, limits[i]);
	return NFS_OK;
}

static enum nfs_status run_procedure(struct nfs_work *work)
{
	switch (work->call->procedure) {
	case GETATTR: put_fattr(work->out, work->tree, work->node); return NFS_OK;
	case LOOKUP: return lookup(work);
	case ACCESS: return may_access(work);
	case READLINK: return NFS_INVAL; /* there are no links */
	case READ: return read_file(work);
	case READDIR: return list_directory(work, false);
	case READDIRPLUS: return list_directory(work, true);
	case FSSTAT: return file_system_use(work);
	case FSINFO: return file_system_info(work);
	case PATHCONF: return path_limits(work);
	default: return NFS_ROFS;
	}
}

static bool nfs_files_answer(struct nfs_work *work)
{
	struct cursor_writer *out = work->out;
	if (work->call->procedure >= PROCEDURES)
		return false;
	size_t begin = out->size;
	cursor_put_u32(out, NFS_OK);
	enum nfs_status status = take_handle(work);
	if (status == NFS_OK)
		status = run_procedure(work);
	if (status != NFS_OK) {
		out->size = begin;
		cursor_put_u32(out, status);
		cursor_put_fill(out, 0, 4u * absent[work->call->procedure]);
	}
	work->answer->status = status;
	return true;
}

/* ---- how a client comes to its first handle: GETPORT of the port mapper, then MOUNT */

enum { MOUNT_MNT = 1, MOUNT_DUMP, MOUNT_UMNT, MOUNT_UMNTALL, MOUNT_EXPORT };

#define AUTH_NONE 0u
#define AUTH_SYS  1u

#define RPCBIND_STRING_MAX 128u

/* RFC 1833 §2.2.1, GETADDR: program, version, network id, and two strings that say nothing here. The
 * result is a universal address (RFC 5665 §5.2.3.4), or empty. */
static void put_address(struct nfs_work *work)
{
	struct cursor_reader *in = &work->call->arguments;
	char address[TEXT_IP_BYTES + 8] = "";
	uint32_t program = cursor_u32(in), bytes = 0;
	(void)cursor_u32(in);
	const uint8_t *netid = nfs_rpc_opaque(in, RPCBIND_STRING_MAX, &bytes);
	bool is_tcp = netid == NULL || bytes == 0 || (bytes >= 3 && memcmp(netid, "tcp", 3) == 0);
	if (is_tcp && (program == NFS_PROGRAM || program == NFS_MOUNT_PROGRAM))
		snprintf(address, sizeof address, "%s.%u.%u", TEXT_IP(work->local_ip),
			NFS_PORT / 256u, NFS_PORT % 256u);
	nfs_rpc_put_opaque(work->out, address, (uint32_t)strlen(address));
}

/* RFC 1833 §3: program, version, protocol, and a port that says nothing here. Another version than
 * ours has the port as well: there its client hears which one is. */
static bool nfs_portmap_answer(struct nfs_work *work)
{
	struct cursor_reader *in = &work->call->arguments;
	if (work->call->procedure != NFS_PORTMAP_GETPORT)
		return false;
	if (work->call->version > 2) { /* the same number is GETADDR there */
		put_address(work);
		return true;
	}
	uint32_t program = cursor_u32(in);
	(void)cursor_u32(in);
	uint32_t protocol = cursor_u32(in);
	(void)cursor_u32(in);
	bool ours = program == NFS_PROGRAM || program == NFS_MOUNT_PROGRAM;
	cursor_put_u32(work->out, ours && protocol == IPPROTO_TCP ? NFS_PORT : 0);
	return true;
}

static enum nfs_status find(struct nfs_work *work)
{
	char path[NFS_PATH_MAX], folder[NFS_PATH_MAX];
	uint32_t bytes;
	const uint8_t *text = nfs_rpc_opaque(&work->call->arguments, sizeof path - 1, &bytes);
	if (text == NULL || memchr(text, '\0', bytes) != NULL)
		return NFS_NOENT;
	memcpy(path, text, bytes);
	path[bytes] = '\0';
	work->tree =
		work->source->of_path(work->source->ctx, path, folder, &work->answer->is_early);
	if (work->answer->is_early)
		return NFS_IO;
	if (work->tree == NULL)
		return NFS_NOENT;
	work->node = nfs_tree_find(work->tree, folder);
	if (work->node == NFS_TREE_NONE)
		return NFS_NOENT;
	return work->tree->nodes[work->node].is_folder ? NFS_OK : NFS_NOTDIR;
}

/* An exportnode (RFC 1813 §5.2.5). False: the answer is full, and the other images are left out. */
static bool put_export(void *ctx, const char *image)
{
	struct cursor_writer *out = ctx;
	char path[NFS_PATH_MAX];
	snprintf(path, sizeof path, "/%s", image);
	if (out->size + strlen(path) > NFS_FOLDER_MAX)
		return false;
	cursor_put_u32(out, 1);
	nfs_rpc_put_opaque(out, path, (uint32_t)strlen(path));
	cursor_put_u32(out, 0); /* no groups: any client may mount it */
	return true;
}

/* Who has mounted what is not kept: nothing is to be taken back. */
static bool nfs_mount_answer(struct nfs_work *work)
{
	struct cursor_writer *out = work->out;
	switch (work->call->procedure) {
	case MOUNT_MNT:
		work->answer->status = find(work);
		cursor_put_u32(out, work->answer->status);
		if (work->answer->status == NFS_OK) {
			nfs_put_handle(out, work->tree, work->node);
			cursor_put_u32(out, 2);
			cursor_put_u32(out, AUTH_SYS);
			cursor_put_u32(out, AUTH_NONE);
		}
		return true;
	case MOUNT_DUMP: cursor_put_u32(out, 0); return true;
	case MOUNT_EXPORT:
		work->source->each_image(work->source->ctx, put_export, out);
		cursor_put_u32(out, 0);
		return true;
	case MOUNT_UMNT:
	case MOUNT_UMNTALL: return true;
	default: return false;
	}
}

/* ---- the call's program, and that there is always a sound answer */

struct program {
	uint32_t number, version;
	bool (*answer)(struct nfs_work *work); /* false: there is no such procedure */
};

static const struct program programs[] = {
	{NFS_PORTMAP, 2, nfs_portmap_answer},
	{NFS_PROGRAM, NFS_VERSION, nfs_files_answer},
	{NFS_MOUNT_PROGRAM, 3, nfs_mount_answer},
};

static void carry_out(struct nfs_work *work, size_t program_count)
{
	const struct program *program =
		ARRAY_FIND_BY(programs, program_count, number, work->call->program);

	if (program == NULL) {
		nfs_rpc_accept(work->call, NFS_RPC_PROG_UNAVAIL, work->out);
		return;
	}
	/* Version 2 of the port mapper has no IPv6 addresses. IPv4 clients fall back to it. */
	bool is_rpcbind = program->number == NFS_PORTMAP && ip_is6(work->local_ip) &&
			  (work->call->version == 3 || work->call->version == 4);
	if (program->version != work->call->version && !is_rpcbind) {
		nfs_rpc_mismatch(work->call, program->version, work->out);
		return;
	}
	nfs_rpc_accept(work->call, NFS_RPC_SUCCESS, work->out);
	if (work->call->procedure != 0 && !program->answer(work))
		nfs_rpc_accept(work->call, NFS_RPC_PROC_UNAVAIL, work->out);
	if (work->call->arguments.failed) {
		nfs_rpc_accept(work->call, NFS_RPC_GARBAGE_ARGS, work->out);
		work->answer->status = NFS_INVAL;
		work->answer->body_bytes = 0;
	}
}

static void note_use(const struct nfs_work *work)
{
	struct nfs_answer *answer = work->answer;
	if (answer->status != NFS_OK)
		return;
	answer->use = work->call->program == NFS_MOUNT_PROGRAM ? NFS_USE_MOUNT : NFS_USE_READ;
	memcpy(answer->id, work->tree->id, sizeof answer->id);
}

static void finish(struct nfs_answer *answer, size_t bytes)
{
	size_t body = (size_t)answer->body_bytes + nfs_answer_padding(answer);
	nfs_rpc_mark((uint32_t)(bytes + body), answer->head);
	answer->head_bytes = NFS_MARK_BYTES + bytes;
}

static int answer(const struct nfs_source *source, size_t program_count, ipaddr local_ip,
	const void *call, size_t call_bytes, struct nfs_answer *ret_answer)
{
	struct cursor_writer out;
	struct nfs_call decoded;
	ret_answer->status = NFS_OK;
	ret_answer->body_bytes = 0;
	ret_answer->use = NFS_USE_NONE;
	ret_answer->is_early = false;
	cursor_writer_init(
		&out, ret_answer->head + NFS_MARK_BYTES, sizeof ret_answer->head - NFS_MARK_BYTES);
	int result = nfs_rpc_begin(call, call_bytes, &decoded, &out);
	if (result < 0)
		return result;
	if (result > 0) {
		struct nfs_work work = {.source = source,
			.local_ip = local_ip,
			.call = &decoded,
			.out = &out,
			.answer = ret_answer};
		carry_out(&work, program_count);
		if (work.tree != NULL) {
			note_use(&work);
			source->release(source->ctx, work.tree);
		}
	}
	assert(!out.failed);
	finish(ret_answer, out.size);
	return 0;
}

int nfs_answer(const struct nfs_source *source, ipaddr local_ip, const void *call,
	size_t call_bytes, struct nfs_answer *ret_answer)
{
	assert(source != NULL && ret_answer != NULL);
	return answer(source, ARRAY_COUNT(programs), local_ip, call, call_bytes, ret_answer);
}

int nfs_answer_portmap(
	ipaddr local_ip, const void *call, size_t call_bytes, struct nfs_answer *ret_answer)
{
	return answer(NULL, 1, local_ip, call, call_bytes, ret_answer);
}

void nfs_answer_fail(struct nfs_answer *failed, enum nfs_status status)
{
	struct cursor_writer out;
	assert(failed->body_bytes > 0 && status != NFS_OK);
	cursor_writer_init(&out, failed->head + NFS_MARK_BYTES + NFS_RPC_HEAD_BYTES, 8);
	cursor_put_u32(&out, status);
	cursor_put_u32(&out, 0); /* no attributes */
	failed->status = status;
	failed->body_bytes = 0;
	finish(failed, NFS_RPC_HEAD_BYTES + out.size);
}
