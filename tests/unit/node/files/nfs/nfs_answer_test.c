/* Each procedure of NFS 3, MOUNT 3 and the port mapper, by the bytes that a client gets. */
#include "tests/unit/node/files/nfs/nfs_kit.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define TAG    0x2a
#define COMING 0x2c /* a version whose list of files is still to come */

static const char *const paths[] = {"initrd", "live/a", "live/b", "vmlinuz"};
enum { TOP, INITRD, LIVE, VMLINUZ, LIVE_A, LIVE_B };

struct site {
	struct nfs_tree *tree;
	unsigned users, images;
	struct nfs_answer answer;
	struct nfs_kit_call call;
	struct cursor_reader in; /* of the answer's results */
};

static const struct nfs_tree *take(struct site *s, bool found)
{
	s->users += found;
	return found ? s->tree : NULL;
}

static const struct nfs_tree *of_id(void *ctx, const uint8_t id[NFS_ID_BYTES], bool *ret_is_coming)
{
	struct site *s = ctx;
	*ret_is_coming = id[0] == COMING;
	return take(s, memcmp(id, s->tree->id, NFS_ID_BYTES) == 0);
}

static const struct nfs_tree *of_path(
	void *ctx, const char *path, char ret_folder[NFS_PATH_MAX], bool *ret_is_coming)
{
	*ret_is_coming = strncmp(path, "/coming", 7) == 0;
	bool found = strncmp(path, "/img", 4) == 0;
	snprintf(ret_folder, NFS_PATH_MAX, "%s", found && path[4] == '/' ? path + 5 : "");
	return take(ctx, found);
}

static void each_image(void *ctx, bool (*visit)(void *visit_ctx, const char *name), void *visit_ctx)
{
	const struct site *s = ctx;
	for (unsigned i = 0; i < s->images && visit(visit_ctx, "img"); i++)
		;
}

static void release(void *ctx, const struct nfs_tree *tree)
{
	struct site *s = ctx;
	assert_ptr_equal(tree, s->tree);
	s->users--;
}

static int setup(void **state)
{
	struct site *s = calloc(1, sizeof *s);
	Pxe__ImageVersion *version = nfs_kit_version(TAG, paths, 4);
	s->tree = nfs_tree_new(version);
	nfs_kit_version_free(version);
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct site *s = *state;
	nfs_tree_free(s->tree);
	free(s);
	return 0;
}

/* Answer what was built, from memory that ends where the call does. */
static int send_call(struct site *s)
{
	const struct nfs_source source = {s, of_id, of_path, release, each_image};
	size_t bytes = s->call.out.size;
	uint8_t *exact = malloc(bytes);
	memcpy(exact, s->call.data, bytes);
	int result = nfs_answer(&source, 0, exact, bytes, &s->answer);
	free(exact);
	assert_int_equal(s->users, 0);
	if (result == 0) {
		uint32_t body = (s->answer.body_bytes + 3) & ~3u;
		cursor_reader_init(&s->in, s->answer.head, s->answer.head_bytes);
		assert_int_equal(cursor_u32(&s->in),
			0x80000000u | (uint32_t)(s->answer.head_bytes - 4 + body));
	}
	return result;
}

/* The results of a call that is carried out. */
static void carry_out(struct site *s)
{
	assert_int_equal(send_call(s), 0);
	const uint32_t head[] = {0x1234, 1, 0, 0, 0, 0};
	for (size_t i = 0; i < 6; i++)
		assert_int_equal(cursor_u32(&s->in), head[i]);
}

static void expect_words(struct site *s, const uint32_t *words, size_t count)
{
	for (size_t i = 0; i < count; i++)
		assert_int_equal(cursor_u32(&s->in), words[i]);
	assert_false(s->in.failed);
}
#define EXPECT(s, ...)                                                                             \
	expect_words(s, (const uint32_t[]){__VA_ARGS__},                                           \
		sizeof((const uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t))

static void expect_end(struct site *s)
{
	assert_int_equal(cursor_left(&s->in), 0);
	assert_false(s->in.failed);
}

static void expect_fattr(struct site *s, uint32_t node)
{
	bool folder = node == TOP || node == LIVE;
	uint32_t bytes = node == INITRD    ? 1000
			 : node == LIVE_A  ? 1001
			 : node == LIVE_B  ? 1002
			 : node == VMLINUZ ? 1003
					   : 4096;
	EXPECT(s, folder ? 2 : 1, folder ? 0555 : 0444, node == TOP ? 3 : folder ? 2 : 1, 0, 0);
	EXPECT(s, 0, bytes, 0, bytes, 0, 0, 0x2a2a2a2a, 0x2a2a2a2a, 0, node + 1);
	for (int i = 0; i < 3; i++)
		EXPECT(s, 1700000000, 123000000);
}

static void expect_attributes(struct site *s, uint32_t node)
{
	EXPECT(s, 1);
	expect_fattr(s, node);
}

static void expect_handle(struct site *s, uint32_t node)
{
	EXPECT(s, 24, 0x50584631, 0x2a2a2a2a, 0x2a2a2a2a, 0x2a2a2a2a, 0x2a2a2a2a, node);
}

static void begin(struct site *s, uint32_t procedure, uint32_t node)
{
	nfs_kit_begin(&s->call, NFS_PROGRAM, 3, procedure);
	nfs_kit_handle(&s->call, TAG, node);
}

/* ---- NFS */

static void attributes_say_what_a_node_is(void **state)
{
	struct site *s = *state;
	for (uint32_t node = TOP; node <= LIVE_B; node++) {
		begin(s, NFS_KIT_GETATTR, node);
		carry_out(s);
		EXPECT(s, NFS_OK);
		expect_fattr(s, node);
		expect_end(s);
		assert_int_equal(s->answer.use, NFS_USE_READ);
		assert_memory_equal(s->answer.id, s->tree->id, NFS_ID_BYTES);
	}
}

static void look_up(struct site *s, uint32_t folder, const char *name)
{
	begin(s, NFS_KIT_LOOKUP, folder);
	nfs_kit_text(&s->call, name);
	carry_out(s);
}

static void names_are_looked_up(void **state)
{
	static const struct {
		uint32_t folder;
		const char *name;
		uint32_t found;
	} cases[] = {{TOP, "vmlinuz", VMLINUZ}, {TOP, "live", LIVE}, {LIVE, "b", LIVE_B},
		{LIVE, ".", LIVE}, {LIVE, "..", TOP}, {TOP, "..", TOP}};
	struct site *s = *state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		look_up(s, cases[i].folder, cases[i].name);
		EXPECT(s, NFS_OK);
		expect_handle(s, cases[i].found);
		expect_attributes(s, cases[i].found);
		expect_attributes(s, cases[i].folder);
		expect_end(s);
	}
	look_up(s, TOP, "VMLINUZ");
	EXPECT(s, NFS_NOENT, 0);
	expect_end(s);
	look_up(s, TOP, "");
	EXPECT(s, NFS_NOENT, 0);
	look_up(s, VMLINUZ, "a");
	EXPECT(s, NFS_NOTDIR, 0);
	expect_end(s);
}

static void files_may_be_read_and_folders_looked_through(void **state)
{
	struct site *s = *state;
	begin(s, 4, VMLINUZ);
	cursor_put_u32(&s->call.out, 0x3f);
	carry_out(s);
	EXPECT(s, NFS_OK);
	expect_attributes(s, VMLINUZ);
	EXPECT(s, 0x1);
	expect_end(s);
	begin(s, 4, LIVE);
	cursor_put_u32(&s->call.out, 0x3e);
	carry_out(s);
	EXPECT(s, NFS_OK);
	expect_attributes(s, LIVE);
	EXPECT(s, 0x2);
}

static void read_at(struct site *s, uint32_t node, uint64_t offset, uint32_t count)
{
	begin(s, NFS_KIT_READ, node);
	cursor_put_u64(&s->call.out, offset);
	cursor_put_u32(&s->call.out, count);
	carry_out(s);
}

static void a_read_names_the_bytes_of_the_blob(void **state)
{
	static const struct {
		uint64_t offset;
		uint32_t asked, got, is_end;
	} cases[] = {{0, 100, 100, 0}, {100, 902, 902, 1}, {1000, 4096, 2, 1}, {1002, 1, 0, 1},
		{UINT64_MAX, UINT32_MAX, 0, 1}, {1, 1001, 1001, 1}, {0, 0, 0, 0}};
	struct site *s = *state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		read_at(s, LIVE_B, cases[i].offset, cases[i].asked);
		EXPECT(s, NFS_OK);
		expect_attributes(s, LIVE_B);
		EXPECT(s, cases[i].got, cases[i].is_end, cases[i].got);
		expect_end(s);
		assert_int_equal(s->answer.body_bytes, cases[i].got);
		if (cases[i].got > 0) {
			assert_int_equal(s->answer.body_offset, cases[i].offset);
			assert_int_equal(s->answer.file_bytes, 1002);
			assert_int_equal(s->answer.sha256[0], 3);
		}
	}
	read_at(s, LIVE, 0, 1);
	EXPECT(s, NFS_ISDIR, 0);
	expect_end(s);
}

static void a_file_that_is_on_its_way_is_asked_for_again(void **state)
{
	struct site *s = *state;
	read_at(s, VMLINUZ, 0, 1003);
	nfs_answer_fail(&s->answer, NFS_JUKEBOX);
	assert_int_equal(s->answer.body_bytes, 0);
	cursor_reader_init(&s->in, s->answer.head, s->answer.head_bytes);
	EXPECT(s, 0x80000000u | 32, 0x1234, 1, 0, 0, 0, 0, NFS_JUKEBOX, 0);
	expect_end(s);
}

/* Entries from `cookie` on; returns the last one's cookie, or 0 at the end. */
static uint64_t list(struct site *s, bool plus, uint32_t folder, uint64_t cookie, uint32_t max,
	const uint32_t *nodes, size_t count)
{
	begin(s, plus ? NFS_KIT_READDIRPLUS : NFS_KIT_READDIR, folder);
	cursor_put_u64(&s->call.out, cookie);
	cursor_put_u64(&s->call.out, 0);
	if (plus)
		cursor_put_u32(&s->call.out, 512);
	cursor_put_u32(&s->call.out, max);
	carry_out(s);
	assert_true(cursor_left(&s->in) <= (uint64_t)max + 4);
	EXPECT(s, NFS_OK);
	expect_attributes(s, folder);
	EXPECT(s, 0, 0);
	for (size_t i = 0; i < count; i++) {
		uint32_t bytes;
		EXPECT(s, 1, 0, nodes[i] + 1);
		assert_non_null(nfs_rpc_opaque(&s->in, 255, &bytes));
		cookie = cursor_u64(&s->in);
		if (plus) {
			expect_attributes(s, nodes[i]);
			EXPECT(s, 1);
			expect_handle(s, nodes[i]);
		}
	}
	EXPECT(s, 0);
	bool end = cursor_u32(&s->in) == 1;
	expect_end(s);
	return end ? 0 : cookie;
}

static void folders_are_listed_in_pieces_that_fit(void **state)
{
	static const uint32_t all[] = {TOP, TOP, INITRD, LIVE, VMLINUZ};
	struct site *s = *state;
	for (int plus = 0; plus < 2; plus++) {
		uint32_t one = plus ? 104 + 32 + 120 : 104 + 32;
		assert_int_equal(list(s, plus, TOP, 0, 4096, all, 5), 0);
		assert_int_equal(list(s, plus, TOP, 0, UINT32_MAX, all, 5), 0);
		uint64_t cookie = 0;
		for (size_t i = 0; i < 5; i++) {
			cookie = list(s, plus, TOP, cookie, one, all + i, 1);
			assert_int_equal(cookie == 0, i == 4);
		}
		list(s, plus, TOP, 99, 4096, NULL, 0);
	}
	begin(s, NFS_KIT_READDIR, TOP);
	cursor_put_fill(&s->call.out, 0, 16);
	cursor_put_u32(&s->call.out, 120);
	carry_out(s);
	EXPECT(s, NFS_TOOSMALL, 0);
	expect_end(s);
	begin(s, NFS_KIT_READDIR, VMLINUZ);
	cursor_put_fill(&s->call.out, 0xff, 20);
	carry_out(s);
	EXPECT(s, NFS_NOTDIR, 0);
}

static void the_file_system_tells_its_limits(void **state)
{
	struct site *s = *state;
	begin(s, 18, TOP);
	carry_out(s);
	EXPECT(s, NFS_OK);
	expect_attributes(s, TOP);
	EXPECT(s, 0, 4006, 0, 0, 0, 0, 0, 6, 0, 0, 0, 0, UINT32_MAX);
	expect_end(s);
	begin(s, 19, TOP);
	carry_out(s);
	EXPECT(s, NFS_OK);
	expect_attributes(s, TOP);
	EXPECT(s, 1 << 20, 1 << 20, 4096, 8192, 8192, 4096, 32768, 0x7fffffff, 0xffffffff, 0,
		1000000, 8);
	expect_end(s);
	begin(s, 20, TOP);
	carry_out(s);
	EXPECT(s, NFS_OK);
	expect_attributes(s, TOP);
	EXPECT(s, 1, 255, 1, 1, 0, 1);
	expect_end(s);
}

static void nothing_can_be_changed(void **state)
{
	/* By procedure: how many words follow the status (RFC 1813). */
	static const uint8_t words[22] = {[2] = 2,
		[7] = 2,
		[8] = 2,
		[9] = 2,
		[10] = 2,
		[11] = 2,
		[12] = 2,
		[13] = 2,
		[14] = 4,
		[15] = 3,
		[21] = 2};
	struct site *s = *state;
	for (uint32_t procedure = 0; procedure < 22; procedure++) {
		if (words[procedure] == 0)
			continue;
		begin(s, procedure, TOP);
		carry_out(s);
		EXPECT(s, NFS_ROFS);
		for (unsigned i = 0; i < words[procedure]; i++)
			EXPECT(s, 0);
		expect_end(s);
	}
	begin(s, 5, VMLINUZ); /* there are no links to read */
	carry_out(s);
	EXPECT(s, NFS_INVAL, 0);
	expect_end(s);
}

static void handles_of_no_version_are_stale_and_foreign_ones_bad(void **state)
{
	struct site *s = *state;
	nfs_kit_begin(&s->call, NFS_PROGRAM, 3, NFS_KIT_GETATTR);
	nfs_kit_handle(&s->call, TAG + 1, TOP);
	carry_out(s);
	EXPECT(s, NFS_STALE);
	expect_end(s);
	nfs_kit_begin(&s->call, NFS_PROGRAM, 3, NFS_KIT_GETATTR);
	nfs_kit_handle(&s->call, COMING, TOP);
	carry_out(s);
	EXPECT(s, NFS_JUKEBOX);
	expect_end(s);
	begin(s, NFS_KIT_GETATTR, LIVE_B + 1);
	carry_out(s);
	EXPECT(s, NFS_STALE);
	nfs_kit_begin(&s->call, NFS_PROGRAM, 3, NFS_KIT_GETATTR);
	nfs_kit_text(&s->call, "another server's");
	carry_out(s);
	EXPECT(s, NFS_BADHANDLE);
	expect_end(s);
}

/* ---- MOUNT and the port mapper */

static void mount(struct site *s, const char *path)
{
	nfs_kit_begin(&s->call, NFS_MOUNT_PROGRAM, 3, 1);
	nfs_kit_text(&s->call, path);
	carry_out(s);
}

static void images_and_their_folders_are_mounted(void **state)
{
	struct site *s = *state;
	mount(s, "/img");
	EXPECT(s, NFS_OK);
	expect_handle(s, TOP);
	EXPECT(s, 2, 1, 0);
	expect_end(s);
	assert_int_equal(s->answer.use, NFS_USE_MOUNT);
	assert_memory_equal(s->answer.id, s->tree->id, NFS_ID_BYTES);
	mount(s, "/img/live");
	EXPECT(s, NFS_OK);
	expect_handle(s, LIVE);
	mount(s, "/other");
	EXPECT(s, NFS_NOENT);
	expect_end(s);
	mount(s, "/img/no");
	EXPECT(s, NFS_NOENT);
	mount(s, "/img/vmlinuz");
	EXPECT(s, NFS_NOTDIR);
	assert_int_equal(s->answer.use, NFS_USE_NONE);
	assert_false(s->answer.is_early);
	mount(s, "/coming");
	EXPECT(s, NFS_IO);
	assert_true(s->answer.is_early);
	nfs_kit_begin(&s->call, NFS_MOUNT_PROGRAM, 3, 3);
	nfs_kit_text(&s->call, "/img");
	carry_out(s);
	expect_end(s);
}

static uint32_t ask_port(struct site *s, uint32_t program, uint32_t protocol)
{
	nfs_kit_begin(&s->call, NFS_PORTMAP, 2, 3);
	cursor_put_u32(&s->call.out, program);
	cursor_put_u32(&s->call.out, 3);
	cursor_put_u32(&s->call.out, protocol);
	cursor_put_u32(&s->call.out, 0);
	carry_out(s);
	uint32_t port = cursor_u32(&s->in);
	expect_end(s);
	return port;
}

static void the_port_mapper_names_the_port_of_both_programs(void **state)
{
	struct site *s = *state;
	assert_int_equal(ask_port(s, 100003, 6), 2049);
	assert_int_equal(ask_port(s, 100005, 6), 2049);
	assert_int_equal(ask_port(s, 100003, 17), 0);
	assert_int_equal(ask_port(s, 100021, 6), 0);
}

static void who_asks_by_udp_gets_ports_alone(void **state)
{
	struct site *s = *state;
	begin(s, NFS_KIT_GETATTR, TOP);
	assert_int_equal(nfs_answer_portmap(0, s->call.data, s->call.out.size, &s->answer), 0);
	assert_int_equal(s->answer.head_bytes, 28);
	assert_int_equal(s->answer.head[27], NFS_RPC_PROG_UNAVAIL);
}

/* ---- what is no sound call */

static void other_programs_versions_and_procedures_are_told_apart(void **state)
{
	struct site *s = *state;
	nfs_kit_begin(&s->call, NFS_PROGRAM, 4, 0); /* mount.nfs tries 4.2 first */
	assert_int_equal(send_call(s), 0);
	EXPECT(s, 0x1234, 1, 0, 0, 0, NFS_RPC_PROG_MISMATCH, 3, 3);
	expect_end(s);
	nfs_kit_begin(&s->call, 100227, 3, 0);
	assert_int_equal(send_call(s), 0);
	EXPECT(s, 0x1234, 1, 0, 0, 0, NFS_RPC_PROG_UNAVAIL);
	expect_end(s);
	nfs_kit_begin(&s->call, NFS_PROGRAM, 3, 22);
	assert_int_equal(send_call(s), 0);
	EXPECT(s, 0x1234, 1, 0, 0, 0, NFS_RPC_PROC_UNAVAIL);
	nfs_kit_begin(&s->call, NFS_PROGRAM, 3, 0);
	carry_out(s);
	expect_end(s);
}

static void a_call_that_is_cut_short_is_garbage_or_no_call(void **state)
{
	struct site *s = *state;
	begin(s, NFS_KIT_READ, VMLINUZ);
	size_t head = s->call.out.size - 28;
	cursor_put_u64(&s->call.out, 0);
	cursor_put_u32(&s->call.out, 4096);
	for (size_t bytes = s->call.out.size - 1; bytes > 0; bytes--) {
		s->call.out.size = bytes;
		int result = send_call(s);
		assert_int_equal(result, bytes < head ? -EBADMSG : 0);
		if (result == 0)
			EXPECT(s, 0x1234, 1, 0, 0, 0, NFS_RPC_GARBAGE_ARGS);
		assert_int_equal(s->answer.body_bytes, 0);
	}
}

static void credentials_that_promise_more_are_refused(void **state)
{
	struct site *s = *state;
	nfs_kit_begin(&s->call, NFS_PROGRAM, 3, 0);
	s->call.data[27] = 6; /* RPCSEC_GSS */
	assert_int_equal(send_call(s), 0);
	EXPECT(s, 0x1234, 1, 1, 1, 1);
	expect_end(s);
	s->call.data[11] = 3; /* the version of RPC */
	assert_int_equal(send_call(s), 0);
	EXPECT(s, 0x1234, 1, 1, 0, 2, 2);
	expect_end(s);
	s->call.data[7] = 1; /* an answer */
	assert_int_equal(send_call(s), -EBADMSG);
}

/* ---- records */

static void a_call_comes_together_from_its_fragments(void **state)
{
	uint8_t data[] = {
		0, 0, 0, 3, 'a', 'b', 'c', 0, 0, 0, 1, 'd', 0x80, 0, 0, 2, 'e', 'f', 0x80};
	size_t bytes = 0, used = 0;
	(void)state;
	for (size_t i = 0; i < sizeof data - 1; i++)
		assert_int_equal(nfs_rpc_record(data, i, &bytes, &used), 0);
	assert_int_equal(nfs_rpc_record(data, sizeof data, &bytes, &used), 1);
	assert_int_equal(bytes, 6);
	assert_int_equal(used, sizeof data - 1);
	assert_memory_equal(data + 4, "abcdef", 6);
}

static void a_call_that_is_too_long_is_known_by_its_mark(void **state)
{
	uint8_t data[NFS_CALL_MAX] = {0x80, 0, (NFS_CALL_MAX - 4) >> 8, (NFS_CALL_MAX - 4) & 0xff};
	size_t bytes, used;
	(void)state;
	assert_int_equal(nfs_rpc_record(data, 4, &bytes, &used), 0);
	assert_int_equal(nfs_rpc_record(data, sizeof data, &bytes, &used), 1);
	assert_int_equal(bytes, NFS_CALL_MAX - 4);
	data[3]++;
	assert_int_equal(nfs_rpc_record(data, 4, &bytes, &used), -EMSGSIZE);
	memset(data, 0, sizeof data); /* fragments without a byte, and no end */
	assert_int_equal(nfs_rpc_record(data, sizeof data, &bytes, &used), -EMSGSIZE);
}

#define ON_SITE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

static void test_export_lists_as_many_images_as_fit(void **state)
{
	struct site *s = *state;
	s->images = 1;
	nfs_kit_begin(&s->call, NFS_MOUNT_PROGRAM, 3, 5);
	carry_out(s);
	EXPECT(s, 1, 4, 0x2f696d67, 0, 0); /* "/img", no groups, the end */
	expect_end(s);
	s->images = 100000;
	nfs_kit_begin(&s->call, NFS_MOUNT_PROGRAM, 3, 5);
	carry_out(s);
	while (cursor_u32(&s->in) == 1)
		EXPECT(s, 4, 0x2f696d67, 0);
	expect_end(s);
	assert_true(s->answer.head_bytes > NFS_FOLDER_MAX - 16);
}

/* GETADDR of rpcbind 4. Returns the reply's accept_stat; its address is left in s->in. */
static uint32_t ask_address(struct site *s, ipaddr local_ip, const char *netid)
{
	nfs_kit_begin(&s->call, NFS_PORTMAP, 4, 3);
	cursor_put_u32(&s->call.out, NFS_MOUNT_PROGRAM);
	cursor_put_u32(&s->call.out, 3);
	nfs_kit_text(&s->call, netid);
	nfs_kit_text(&s->call, "");
	nfs_kit_text(&s->call, "");
	assert_int_equal(
		nfs_answer_portmap(local_ip, s->call.data, s->call.out.size, &s->answer), 0);
	cursor_reader_init(&s->in, s->answer.head + 24, s->answer.head_bytes - 24);
	return cursor_u32(&s->in);
}

static void ipv6_clients_get_a_universal_address(void **state)
{
	struct site *s = *state;
	const ipaddr ip6 = IP6(0x20010db800000000, 5);
	assert_int_equal(ask_address(s, ip6, "tcp6"), NFS_RPC_SUCCESS);
	assert_int_equal(cursor_u32(&s->in), 15);
	assert_memory_equal(s->answer.head + 32, "2001:db8::5.8.1", 15);
	assert_int_equal(ask_address(s, ip6, "udp6"), NFS_RPC_SUCCESS);
	assert_int_equal(cursor_u32(&s->in), 0);
	assert_int_equal(ask_address(s, 0x0a000005, "tcp"), NFS_RPC_PROG_MISMATCH);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ON_SITE(attributes_say_what_a_node_is),
		ON_SITE(names_are_looked_up),
		ON_SITE(files_may_be_read_and_folders_looked_through),
		ON_SITE(a_read_names_the_bytes_of_the_blob),
		ON_SITE(a_file_that_is_on_its_way_is_asked_for_again),
		ON_SITE(folders_are_listed_in_pieces_that_fit),
		ON_SITE(the_file_system_tells_its_limits),
		ON_SITE(nothing_can_be_changed),
		ON_SITE(handles_of_no_version_are_stale_and_foreign_ones_bad),
		ON_SITE(images_and_their_folders_are_mounted),
		ON_SITE(the_port_mapper_names_the_port_of_both_programs),
		ON_SITE(who_asks_by_udp_gets_ports_alone),
		ON_SITE(other_programs_versions_and_procedures_are_told_apart),
		ON_SITE(a_call_that_is_cut_short_is_garbage_or_no_call),
		ON_SITE(credentials_that_promise_more_are_refused),
		cmocka_unit_test(a_call_comes_together_from_its_fragments),
		cmocka_unit_test(a_call_that_is_too_long_is_known_by_its_mark),
		cmocka_unit_test_setup_teardown(
			test_export_lists_as_many_images_as_fit, setup, teardown),
		ON_SITE(ipv6_clients_get_a_universal_address),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
