#include "ctl/image/image_fetch.h"

#include "ctl/image/image_hash.h"
#include "proto/base/text.h"
#include "proto/msg/confine_text.h"
#include "proto/msg/msg_ip4.h"

#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FETCH_STALL_S     10
#define FETCH_URL_BYTES   1200
#define FETCH_PART        ".pxectl-part"
#define FETCH_SMALL_BYTES 65536
#define FETCH_SILENT_MAX  3

/* ---- where */

static void choose_nodes(struct image_fetch *fetch, const struct image_lists *lists)
{
	for (size_t i = 0; i < lists->members->n_members; i++) {
		const Pxe__Member *member = lists->members->members[i];
		if (fetch->node_count < IMAGE_FETCH_NODES && member->serve_ip.len == 4 &&
			member->http_port > 0 && member->http_port <= 65535 &&
			member->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
			(fetch->ctl->node == NULL || strcmp(fetch->ctl->node, member->name) == 0))
			fetch->nodes[fetch->node_count++] = member;
	}
}

static void make_blob_url(
	const Pxe__Member *node, const uint8_t sha256[32], char ret_url[FETCH_URL_BYTES])
{
	char ip[TEXT_IP4_BYTES], digits[65];

	snprintf(ret_url, FETCH_URL_BYTES, "http://%s:%u/blob/%s",
		text_ip4_format(msg_ip4_get(node->serve_ip), ip), (unsigned)node->http_port,
		text_hex_format(sha256, 32, digits, sizeof digits));
}

/* Each byte of the path that is not plain as %XX. */
static void make_url(const struct image_fetch *fetch, const Pxe__Member *node,
	const Pxe__ImageFile *file, char ret_url[FETCH_URL_BYTES])
{
	char ip[TEXT_IP4_BYTES], digits[65];
	size_t used;

	if (fetch->by_hash) {
		make_blob_url(node, file->sha256.data, ret_url);
		return;
	}
	text_hex_format(fetch->version->digest.data, 32, digits, sizeof digits);
	text_ip4_format(msg_ip4_get(node->serve_ip), ip);
	used = (size_t)snprintf(ret_url, FETCH_URL_BYTES, "http://%s:%u/%.63s@%s/", ip,
		(unsigned)node->http_port, fetch->version->image, digits);
	for (const char *c = file->path; *c != '\0' && used + 4 < FETCH_URL_BYTES; c++) {
		bool plain = (*c >= 'a' && *c <= 'z') || (*c >= 'A' && *c <= 'Z') ||
			     (*c >= '0' && *c <= '9') || strchr("-._~/", *c) != NULL;
		used += (size_t)snprintf(ret_url + used, FETCH_URL_BYTES - used,
			plain ? "%c" : "%%%02X", (unsigned char)*c);
	}
}

/* ---- one file */

/* At once, for there may be 100 000s of them. */
static bool is_small_right(const char *path, const Pxe__ImageFile *file)
{
	uint8_t data[FETCH_SMALL_BYTES + 1], sha256[32];
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	ssize_t bytes = fd < 0 ? -1 : read(fd, data, sizeof data);

	if (fd >= 0)
		close(fd);
	return bytes >= 0 && (uint64_t)bytes == file->bytes &&
	       gnutls_hash_fast(GNUTLS_DIG_SHA256, data, (size_t)bytes, sha256) == 0 &&
	       memcmp(sha256, file->sha256.data, 32) == 0;
}

static bool is_large_right(const char *path, const Pxe__ImageFile *file)
{
	struct image_hash hash = {.source = path};
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && (uint64_t)st.st_size == file->bytes &&
	       image_hash_one(&hash) == 0 && memcmp(hash.sha256, file->sha256.data, 32) == 0;
}

bool image_fetch_is_right(const char *path, const Pxe__ImageFile *file)
{
	return file->bytes <= FETCH_SMALL_BYTES ? is_small_right(path, file)
						: is_large_right(path, file);
}

/* What comes, hashed as it is written. */
struct taking {
	int fd;
	gnutls_hash_hd_t hash;
	uint64_t bytes;
};

static int put(void *ctx, const void *data, size_t bytes)
{
	struct taking *taking = ctx;
	const char *at = data;

	gnutls_hash(taking->hash, data, bytes);
	taking->bytes += bytes;
	while (bytes > 0) {
		ssize_t wrote = write(taking->fd, at, bytes);
		if (wrote <= 0)
			return wrote < 0 ? errno : EIO;
		at += wrote;
		bytes -= (size_t)wrote;
	}
	return 0;
}

/* As fetch_url(). A node refuses a file of an image only because of the interface. */
static int ask_node(
	const struct ctl *ctl, struct fetch_url *from, char *ret_error, size_t error_bytes)
{
	int result = fetch_url(ctl, from, ret_error, error_bytes);

	if (result == CTL_REFUSED && from->status == 403) {
		snprintf(ret_error, error_bytes,
			"HTTP 403: " CONFINE_REFUSAL " (boot-interface-only=yes); run this command "
			"on a node");
	}
	return result;
}

/* From one node. False: the reason is in ret_error. */
static bool fetch_from(struct image_fetch *fetch, const Pxe__Member *node,
	const Pxe__ImageFile *file, const char *part, char *ret_error, size_t error_bytes)
{
	struct taking taking = {
		.fd = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0666)};
	char url[FETCH_URL_BYTES];
	struct fetch_url from = {.url = url,
		.tries = 1,
		.stall_s = FETCH_STALL_S,
		.curl = fetch->curl,
		.put = put,
		.ctx = &taking};
	uint8_t sha256[32];
	int result;

	if (taking.fd < 0) {
		snprintf(ret_error, error_bytes, "cannot write %.300s: %s", part, strerror(errno));
		return false;
	}
	if (gnutls_hash_init(&taking.hash, GNUTLS_DIG_SHA256) != 0)
		abort();
	make_url(fetch, node, file, url);
	result = ask_node(fetch->ctl, &from, ret_error, error_bytes);
	gnutls_hash_deinit(taking.hash, sha256);
	close(taking.fd);
	if (result == CTL_OK &&
		(taking.bytes != file->bytes || memcmp(sha256, file->sha256.data, 32) != 0)) {
		snprintf(ret_error, error_bytes, "the data does not match its checksum");
		return false;
	}
	return result == CTL_OK;
}

int image_fetch_try(struct image_fetch *fetch, const Pxe__ImageFile *file, const char *path,
	char *ret_error, size_t error_bytes)
{
	char part[2 * PATH_MAX + 32], error[400], reasons[1200] = "";

	snprintf(part, sizeof part, "%s" FETCH_PART, path);
	for (size_t i = 0; i < fetch->node_count; i++) {
		size_t at = (fetch->node + i) % fetch->node_count, used = strlen(reasons);
		if (fetch_from(fetch, fetch->nodes[at], file, part, error, sizeof error)) {
			fetch->node = at;
			if (rename(part, path) == 0)
				return CTL_OK;
			snprintf(error, sizeof error, "cannot write %.300s: %s", path,
				strerror(errno));
		}
		snprintf(reasons + used, sizeof reasons - used, "\n  %s: %s",
			fetch->nodes[at]->name, error);
	}
	unlink(part);
	snprintf(ret_error, error_bytes, "cannot download %.300s from any node:%s", file->path,
		reasons);
	return CTL_UNREACHABLE;
}

int image_fetch_file(struct image_fetch *fetch, const Pxe__ImageFile *file, const char *path)
{
	char error[IMAGE_FETCH_ERROR_BYTES];
	int result = image_fetch_try(fetch, file, path, error, sizeof error);

	return result == CTL_OK ? CTL_OK : ctl_fail(fetch->ctl, (enum ctl_exit)result, "%s", error);
}

/* CTL_OK, or the reason in ret_error. */
static int blob_from(struct image_fetch *fetch, size_t at, struct fetch_url *into,
	bool (*is_right)(void *ctx), char *ret_error, size_t error_bytes)
{
	int result;

	if (fetch->silent[at] >= FETCH_SILENT_MAX) {
		snprintf(ret_error, error_bytes, "the node did not respond");
		return CTL_UNREACHABLE;
	}
	result = ask_node(fetch->ctl, into, ret_error, error_bytes);
	fetch->silent[at] = result == CTL_UNREACHABLE ? fetch->silent[at] + 1 : 0;
	if (result == CTL_OK && !is_right(into->ctx)) {
		snprintf(ret_error, error_bytes, "the data does not match its checksum");
		result = CTL_REFUSED;
	}
	return result;
}

int image_fetch_blob(struct image_fetch *fetch, const uint8_t sha256[32], struct fetch_url *into,
	bool (*is_right)(void *ctx), char *ret_error, size_t error_bytes)
{
	char url[FETCH_URL_BYTES], error[400];

	into->url = url;
	into->tries = 1;
	into->stall_s = FETCH_STALL_S;
	into->curl = fetch->curl;
	ret_error[0] = '\0';
	for (size_t i = 0; i < fetch->node_count; i++) {
		size_t at = (fetch->node + i) % fetch->node_count, used = strlen(ret_error);
		make_blob_url(fetch->nodes[at], sha256, url);
		if (blob_from(fetch, at, into, is_right, error, sizeof error) == CTL_OK) {
			fetch->node = at;
			return CTL_OK;
		}
		snprintf(ret_error + used, error_bytes - used, "\n  %s: %s", fetch->nodes[at]->name,
			error);
	}
	return CTL_UNREACHABLE;
}

int image_fetch_open(const struct ctl *ctl, const struct image_lists *lists,
	const Pxe__ImageVersion *version, struct image_fetch *ret_fetch)
{
	*ret_fetch = (struct image_fetch){.ctl = ctl, .version = version};
	choose_nodes(ret_fetch, lists);
	if (ret_fetch->node_count == 0)
		return ctl_fail(ctl, CTL_UNREACHABLE, "no node serves HTTP");
	ret_fetch->curl = curl_easy_init();
	return CTL_OK;
}

void image_fetch_close(struct image_fetch *fetch)
{
	curl_easy_cleanup(fetch->curl);
	fetch->curl = NULL;
}
