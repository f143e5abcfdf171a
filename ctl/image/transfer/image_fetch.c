#include "ctl/image/transfer/image_fetch.h"

#include "ctl/image/media/image_hash.h"
#include "proto/base/file.h"
#include "proto/base/sha256.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/url.h"
#include "proto/msg/msg_member.h"
#include "proto/wording/confine_text.h"

#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define FETCH_STALL_S     10
#define FETCH_PEEK_S      2
#define FETCH_URL_BYTES   1200
#define FETCH_PART        ".pxectl-part"
#define FETCH_SMALL_BYTES 65536
#define FETCH_SILENT_MAX  3
#define FETCH_MISMATCH    "the data does not match its checksum"
#define FETCH_NO_NODE     "no node serves HTTP"

/* ---- where */

/* False if no node serves HTTP. */
static bool choose_nodes(struct image_fetch *fetch, const Pxe__ObjectList *members)
{
	for (size_t i = 0; i < members->n_members; i++) {
		const Pxe__Member *member = members->members[i];
		if (fetch->node_count < IMAGE_FETCH_NODES && msg_member_serves(member) &&
			(fetch->ctl->node == NULL || strcmp(fetch->ctl->node, member->name) == 0))
			fetch->nodes[fetch->node_count++] = member;
	}
	return fetch->node_count > 0;
}

static void make_blob_url(
	const Pxe__Member *node, const uint8_t sha256[32], char ret_url[FETCH_URL_BYTES])
{
	char base[URL_BASE_BYTES], digits[65];

	snprintf(ret_url, FETCH_URL_BYTES, "%s/blob/%s", msg_member_url(node, base),
		text_hex_format(sha256, 32, digits, sizeof digits));
}

static void make_url(const struct image_fetch *fetch, const Pxe__Member *node,
	const Pxe__ImageFile *file, char ret_url[FETCH_URL_BYTES])
{
	char base[URL_BASE_BYTES], digits[65];
	struct strbuf url = strbuf_over(ret_url, FETCH_URL_BYTES);

	if (fetch->by_hash) {
		make_blob_url(node, file->sha256.data, ret_url);
		return;
	}
	text_hex_format(fetch->version->digest.data, 32, digits, sizeof digits);
	strbuf_printf(
		&url, "%s/%.63s@%s/", msg_member_url(node, base), fetch->version->image, digits);
	url_add_encoded(&url, file->path, "/");
}

/* ---- one file */

bool image_fetch_is_right(const char *path, const Pxe__ImageFile *file)
{
	struct image_hash hash = {.source = path};
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && (uint64_t)st.st_size == file->bytes &&
	       image_hash_one(&hash) == 0 && memcmp(hash.sha256, file->sha256.data, 32) == 0;
}

/* What comes, hashed as it is written. */
struct taking {
	int fd;
	struct sha256 *hash;
};

static int put(void *ctx, const void *data, size_t bytes)
{
	struct taking *taking = ctx;

	sha256_update(taking->hash, data, bytes);
	return -file_write_all(taking->fd, data, bytes);
}

/* As fetch_url(). A node refuses a file of an image only because of the interface. */
static int ask_node(
	const struct ctl *ctl, struct fetch_url *from, char *ret_error, size_t error_bytes)
{
	from->is_node = true;
	int result = fetch_url(ctl, from, ret_error, error_bytes);

	if (result == CTL_REFUSED && from->status == 403) {
		snprintf(ret_error, error_bytes,
			"HTTP 403: " CONFINE_REFUSAL " (boot-interface-only=yes); run this command "
			"on a node");
	}
	return result;
}

/* Replace the content of `fd` with the file from one node. False: the reason is in ret_error. */
static bool fetch_from(struct image_fetch *fetch, const Pxe__Member *node,
	const Pxe__ImageFile *file, int fd, char *ret_error, size_t error_bytes)
{
	struct taking taking = {.fd = fd};
	char url[FETCH_URL_BYTES];
	struct fetch_url from = {.url = url,
		.tries = 1,
		.stall_s = FETCH_STALL_S,
		.curl = fetch->curl,
		.part = {.bytes = file->bytes, .has_bytes = true, .is_immutable = true},
		.put = put,
		.ctx = &taking};
	uint8_t sha256[32];
	int result;

	if (lseek(fd, 0, SEEK_CUR) > 0 && (ftruncate(fd, 0) != 0 || lseek(fd, 0, SEEK_SET) != 0))
		return error_set(
			false, ret_error, error_bytes, "cannot write: %s", strerror(errno));
	taking.hash = sha256_new();
	make_url(fetch, node, file, url);
	result = ask_node(fetch->ctl, &from, ret_error, error_bytes);
	sha256_finish(taking.hash, sha256);
	if (result == CTL_OK && memcmp(sha256, file->sha256.data, 32) != 0)
		return error_set(false, ret_error, error_bytes, FETCH_MISMATCH);
	return result == CTL_OK;
}

/* Try each node, starting with the one that served the last file. */
static int fetch_into(
	struct image_fetch *fetch, const Pxe__ImageFile *file, int fd, char *ret_error)
{
	struct strbuf reasons = strbuf_over(ret_error, IMAGE_FETCH_ERROR_BYTES);
	char error[400];

	strbuf_printf(&reasons, "cannot download %.300s from any node:", file->path);
	for (size_t i = 0; i < fetch->node_count; i++) {
		size_t at = (fetch->node + i) % fetch->node_count;
		if (fetch_from(fetch, fetch->nodes[at], file, fd, error, sizeof error)) {
			fetch->node = at;
			return CTL_OK;
		}
		strbuf_printf(&reasons, "\n  %s: %s", fetch->nodes[at]->name, error);
	}
	return CTL_UNREACHABLE;
}

static int refuse_write(const char *path, char *ret_error)
{
	return error_set(CTL_UNREACHABLE, ret_error, IMAGE_FETCH_ERROR_BYTES,
		"cannot write %.300s: %s", path, strerror(errno));
}

int image_fetch_file(
	struct image_fetch *fetch, const Pxe__ImageFile *file, const char *path, char *ret_error)
{
	char part[2 * PATH_MAX + 32];

	snprintf(part, sizeof part, "%s" FETCH_PART, path);
	int fd = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0666);
	int result =
		fd < 0 ? refuse_write(part, ret_error) : fetch_into(fetch, file, fd, ret_error);
	/* The disk writes this file while the next ones arrive. It writes small ones better together. */
	if (result == CTL_OK && file->bytes > FETCH_SMALL_BYTES)
		(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	if (fd >= 0)
		close(fd);
	if (result == CTL_OK && rename(part, path) != 0)
		result = refuse_write(path, ret_error);
	if (result != CTL_OK)
		unlink(part);
	return result;
}

int image_fetch_read(const struct ctl *ctl, const Pxe__ObjectList *members,
	const Pxe__ImageVersion *version, const Pxe__ImageFile *file, char *ret_data,
	char *ret_error)
{
	struct image_fetch fetch = {.ctl = ctl, .version = version, .by_hash = version == NULL};

	if (!choose_nodes(&fetch, members))
		return error_set(
			CTL_UNREACHABLE, ret_error, IMAGE_FETCH_ERROR_BYTES, FETCH_NO_NODE);
	int fd = memfd_create("pxectl-file", MFD_CLOEXEC);
	if (fd < 0)
		return refuse_write(file->path, ret_error);
	int result = fetch_into(&fetch, file, fd, ret_error);
	if (result == CTL_OK && file_read_at(fd, 0, ret_data, file->bytes) != 0)
		result = refuse_write(file->path, ret_error);
	close(fd);
	return result;
}

struct peeking {
	uint8_t *data;
	size_t bytes;
};

static int put_peeked(void *ctx, const void *data, size_t bytes)
{
	struct peeking *peeking = ctx;

	memcpy(peeking->data + peeking->bytes, data, bytes);
	peeking->bytes += bytes;
	return 0;
}

bool image_fetch_peek(const struct ctl *ctl, const Pxe__ObjectList *members,
	const Pxe__ImageFile *file, void *ret_data, size_t bytes,
	char ret_error[IMAGE_FETCH_PEEK_ERROR_BYTES])
{
	struct image_fetch fetch = {.ctl = ctl};
	char url[FETCH_URL_BYTES], error[240] = FETCH_NO_NODE;

	(void)choose_nodes(&fetch, members);
	for (size_t i = 0; i < fetch.node_count && file->sha256.len == 32; i++) {
		struct peeking peeking = {.data = ret_data};
		struct fetch_url from = {.url = url,
			.tries = 1,
			.stall_s = FETCH_PEEK_S,
			.connect_s = FETCH_PEEK_S,
			.part = {.end = bytes, .is_immutable = true},
			.put = put_peeked,
			.ctx = &peeking};
		make_blob_url(fetch.nodes[i], file->sha256.data, url);
		if (ask_node(ctl, &from, error, sizeof error) != CTL_OK)
			continue;
		if (peeking.bytes == bytes)
			return true;
		snprintf(error, sizeof error, "the reply is too short");
	}
	return error_set(false, ret_error, IMAGE_FETCH_PEEK_ERROR_BYTES,
		"cannot download %.120s from any node: %s", file->path, error);
}

/* CTL_OK, or the reason in ret_error. */
static int blob_from(struct image_fetch *fetch, size_t at, struct fetch_url *into,
	bool (*is_right)(void *ctx), char *ret_error, size_t error_bytes)
{
	int result;

	if (fetch->silent[at] >= FETCH_SILENT_MAX)
		return error_set(
			CTL_UNREACHABLE, ret_error, error_bytes, "the node did not respond");
	result = ask_node(fetch->ctl, into, ret_error, error_bytes);
	fetch->silent[at] = result == CTL_UNREACHABLE ? fetch->silent[at] + 1 : 0;
	if (result == CTL_OK && !is_right(into->ctx))
		return error_set(CTL_REFUSED, ret_error, error_bytes, FETCH_MISMATCH);
	return result;
}

int image_fetch_blob(struct image_fetch *fetch, const uint8_t sha256[32], struct fetch_url *into,
	bool (*is_right)(void *ctx), char *ret_error, size_t error_bytes)
{
	struct strbuf reasons = strbuf_over(ret_error, error_bytes);
	char url[FETCH_URL_BYTES], error[400];

	into->url = url;
	into->tries = 1;
	into->stall_s = FETCH_STALL_S;
	into->curl = fetch->curl;
	for (size_t i = 0; i < fetch->node_count; i++) {
		size_t at = (fetch->node + i) % fetch->node_count;
		make_blob_url(fetch->nodes[at], sha256, url);
		if (blob_from(fetch, at, into, is_right, error, sizeof error) == CTL_OK) {
			fetch->node = at;
			return CTL_OK;
		}
		strbuf_printf(&reasons, "\n  %s: %s", fetch->nodes[at]->name, error);
	}
	return CTL_UNREACHABLE;
}

int image_fetch_open(const struct ctl *ctl, const struct image_lists *lists,
	const Pxe__ImageVersion *version, struct image_fetch *ret_fetch)
{
	*ret_fetch = (struct image_fetch){.ctl = ctl, .version = version};
	if (!choose_nodes(ret_fetch, lists->members))
		return ctl_fail(ctl, CTL_UNREACHABLE, FETCH_NO_NODE);
	ret_fetch->curl = curl_easy_init();
	return CTL_OK;
}

void image_fetch_close(struct image_fetch *fetch)
{
	curl_easy_cleanup(fetch->curl);
	fetch->curl = NULL;
}
