/* image add: each URL's file -> the cache -> digest -> as image push.
 *
 * The part of a download stays in $XDG_CACHE_HOME/pxectl (~/.cache/pxectl), in a directory named by
 * the URL's hash, until the image is pushed. */
#include "ctl/cli/show.h"
#include "ctl/image/cmd_push.h"
#include "ctl/image/media/image_hash.h"
#include "ctl/image/media/temp_tree.h"
#include "ctl/image/transfer/fetch_url.h"
#include "ctl/object/edit.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/base/text.h"

#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define ADD_PATH_BYTES 3000
#define ADD_TRIES      6
#define ADD_STALL_S    60

struct download {
	const struct ctl *ctl;
	const char *url, *sha256; /* sha256: NULL if none was given */
	char *url_path;           /* decoded; on the heap */
	bool is_local;            /* a file: URL */
	char directory[ADD_PATH_BYTES / 2], path[ADD_PATH_BYTES], validator[ADD_PATH_BYTES];
	int fd;          /* of the file in the cache; -1: none */
	bool is_useless; /* the cached file is of no use to another run */
};

/* ---- the URL */

static int read_url(struct download *download)
{
	CURLU *parsed = mem_check(curl_url());
	char *scheme = NULL, *path = NULL;
	int result = CTL_OK;

	if (curl_url_set(parsed, CURLUPART_URL, download->url, 0) != CURLUE_OK ||
		curl_url_get(parsed, CURLUPART_SCHEME, &scheme, 0) != CURLUE_OK ||
		curl_url_get(parsed, CURLUPART_PATH, &path, CURLU_URLDECODE) != CURLUE_OK ||
		(strcmp(scheme, "http") != 0 && strcmp(scheme, "https") != 0 &&
			strcmp(scheme, "file") != 0)) {
		result = ctl_fail(download->ctl, CTL_USAGE,
			"'%s' is not an http, https or file URL; for local files, use: pxectl "
			"image push",
			download->url);
	} else {
		download->is_local = strcmp(scheme, "file") == 0;
		download->url_path = mem_strdup(path);
	}
	curl_free(scheme);
	curl_free(path);
	curl_url_cleanup(parsed);
	return result;
}

/* The file's name: the last part of the path, in letters that every file system takes. */
static void name_of(const char *path, char *ret_name, size_t bytes)
{
	const char *last = basename(path);
	size_t used = 0;

	for (; *last != '\0' && used + 1 < bytes; last++) {
		bool odd = (unsigned char)*last < ' ' || *last == 0x7f || *last == '\\';
		ret_name[used++] = odd ? '_' : *last;
	}
	ret_name[used] = '\0';
	if (used == 0 || strcmp(ret_name, ".") == 0 || strcmp(ret_name, "..") == 0)
		snprintf(ret_name, bytes, "download");
}

/* ---- the cache */

static int open_cache(struct download *download)
{
	const char *cache = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
	char base[ADD_PATH_BYTES / 3], name[200], digits[33];
	uint8_t hash[32];

	if (cache != NULL && cache[0] == '/')
		snprintf(base, sizeof base, "%.900s", cache);
	else if (home != NULL && home[0] == '/')
		snprintf(base, sizeof base, "%.900s/.cache", home);
	else
		snprintf(base, sizeof base, "/var/tmp/pxectl-%u", (unsigned)getuid());
	sha256_of(download->url, strlen(download->url), hash);
	text_hex_format(hash, 16, digits, sizeof digits);
	snprintf(download->directory, sizeof download->directory, "%s/pxectl/%s", base, digits);
	name_of(download->url_path, name, sizeof name);
	snprintf(download->path, sizeof download->path, "%s/%s", download->directory, name);
	snprintf(download->validator, sizeof download->validator, "%s.validator",
		download->directory);
	int error = file_make_directories(download->directory, 0700, 0700);
	if (error != 0) {
		return ctl_fail(download->ctl, CTL_REFUSED, "cannot create %s: %s",
			download->directory, strerror(-error));
	}
	download->fd = open(download->path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (download->fd < 0) {
		return ctl_fail(download->ctl, CTL_REFUSED, "cannot write %s: %s", download->path,
			strerror(errno));
	}
	return flock(download->fd, LOCK_EX | LOCK_NB) == 0
		       ? CTL_OK
		       : ctl_fail(download->ctl, CTL_CONFLICT,
				 "another pxectl is already downloading %s", download->url);
}

static void forget(const struct download *download)
{
	unlink(download->path);
	unlink(download->validator);
	rmdir(download->directory);
}

/* The record beside a partial file is one line: "RESOURCE BYTES VALIDATOR"; BYTES is 0 if unknown. */
static void write_part(const struct download *download, const struct download_part *part)
{
	FILE *file = fopen(download->validator, "we");

	if (file == NULL)
		return;
	fprintf(file, "%" PRIu64 " %" PRIu64 " %s\n", part->resource,
		part->has_bytes ? part->bytes : 0, part->validator);
	fclose(file);
}

/* Without a complete record, the download starts over. */
static struct download_part read_part(const struct download *download)
{
	struct download_part part = {0};
	FILE *file = fopen(download->validator, "re");
	char line[DOWNLOAD_VALIDATOR_BYTES + 48], *at = line;
	off_t have = lseek(download->fd, 0, SEEK_END);

	if (file == NULL)
		return part;
	if (fgets(line, sizeof line, file) != NULL && strchr(line, '\n') != NULL && have > 0) {
		part.offset = (uint64_t)have;
		part.resource = strtoull(at, &at, 10);
		part.bytes = strtoull(at, &at, 10);
		part.has_bytes = part.bytes > 0;
		at += strspn(at, " ");
		snprintf(part.validator, sizeof part.validator, "%.*s", (int)strcspn(at, "\n"), at);
	}
	fclose(file);
	return part;
}

/* ---- the download */

static int on_begin(void *ctx, const struct download_part *part)
{
	const struct download *download = ctx;
	uint64_t room = temp_tree_room(download->directory);
	uint64_t bytes = part->has_bytes ? part->bytes : 0, had_bytes = part->offset;
	char need[SHOW_BYTES], there[SHOW_BYTES];

	if (bytes > had_bytes && bytes - had_bytes > room) {
		return ctl_fail(download->ctl, CTL_REFUSED,
			"not enough disk space: %s needs %s more, but %s has only %s free. Choose "
			"another directory with XDG_CACHE_HOME=DIR",
			download->url, show_size(bytes - had_bytes, need), download->directory,
			show_size(room, there));
	}
	if (had_bytes > 0) {
		ctl_note(download->ctl, "resuming after the %s already downloaded",
			show_size(had_bytes, need));
	}
	write_part(download, part);
	return CTL_OK;
}

static int fetch(struct download *download)
{
	struct progress progress = {0};
	struct fetch_url fetch = {.url = download->url,
		.fd = download->fd,
		.part = read_part(download),
		.sha256 = download->sha256,
		.tries = ADD_TRIES,
		.stall_s = ADD_STALL_S,
		.on_begin = on_begin,
		.ctx = download,
		.progress = &progress};
	char error[400];
	int result;

	result = fetch_url(download->ctl, &fetch, error, sizeof error);
	if (result != CTL_OK && error[0] != '\0') {
		return ctl_fail(
			download->ctl, (enum ctl_exit)result, "%s: %s", download->url, error);
	}
	return result;
}

/* ---- the digest */

static int check_digest(const struct download *download, const char *path)
{
	const struct ctl *ctl = download->ctl;
	const char *wanted = download->sha256;
	struct image_hash file = {.source = path};
	char digits[65];
	struct stat st;
	int result;

	if (stat(path, &st) != 0)
		return image_refuse_read(ctl, path, errno);
	file.expected = (uint64_t)st.st_size;
	result = wanted == NULL ? CTL_OK : image_hash_files(ctl, &file, 1);
	if (wanted == NULL || result != CTL_OK)
		return result;
	text_hex_format(file.sha256, 32, digits, sizeof digits);
	if (strcasecmp(digits, wanted) == 0)
		return CTL_OK;
	return ctl_fail(ctl, CTL_REFUSED,
		"checksum mismatch: %s\n  SHA-256 expected %s\n  SHA-256 found    %s\n  nothing "
		"was pushed",
		download->url, wanted, digits);
}

static int check_wanted(const struct ctl *ctl, const char *wanted)
{
	uint8_t bytes[32];
	size_t count;

	if (wanted == NULL ||
		(text_hex_parse(wanted, bytes, sizeof bytes, &count) == 0 && count == 32))
		return CTL_OK;
	return ctl_fail_field(
		ctl, "sha256", CTL_USAGE, "--sha256 '%s': expected 64 hexadecimal digits", wanted);
}

/* ---- the command */

/* One download for each URL, with the --sha256 of the same position. */
static int read_arguments(
	const struct ctl *ctl, const struct invocation *in, struct download *downloads)
{
	size_t count = in->arg_count - 1, digest_count = 0, iterator = 0;
	const char *digest;
	int result = CTL_OK;

	for (size_t i = 0; i < count; i++)
		downloads[i] = (struct download){.ctl = ctl, .url = in->args[i + 1], .fd = -1};
	for (; (digest = command_next(in, "sha256", &iterator)) != NULL; digest_count++)
		if (digest_count < count)
			downloads[digest_count].sha256 = digest;
	if (digest_count != 0 && digest_count != count) {
		return ctl_fail(ctl, CTL_USAGE,
			"%zu --sha256 for %zu URL%s: give one for each URL, in the same order",
			digest_count, count, count == 1 ? "" : "s");
	}
	for (size_t i = 0; i < count && result == CTL_OK; i++) {
		struct download *download = &downloads[i];
		for (size_t k = 0; k < i; k++)
			if (strcmp(downloads[k].url, download->url) == 0)
				return ctl_fail(ctl, CTL_USAGE, "%s is given twice", download->url);
		result = check_wanted(ctl, download->sha256);
		if (result == CTL_OK)
			result = read_url(download);
	}
	return result;
}

/* Download and verify the file. *ret_path: where it is. */
static int obtain(struct download *download, const char **ret_path)
{
	int result;

	if (download->is_local) {
		*ret_path = download->url_path;
		return check_digest(download, download->url_path);
	}
	*ret_path = download->path;
	result = open_cache(download);
	if (result != CTL_OK)
		return result;
	result = fetch(download);
	download->is_useless = result == CTL_NOT_FOUND;
	if (result == CTL_OK) {
		result = check_digest(download, download->path);
		download->is_useless = result == CTL_REFUSED;
	}
	return result;
}

static void finish(struct download *download, int result)
{
	if (download->fd >= 0) {
		if (download->is_useless) {
			forget(download);
		} else if (result == CTL_REFUSED) {
			ctl_note(download->ctl,
				"the download is kept in %s; run the same command to resume",
				download->directory);
		}
		close(download->fd);
	}
	free(download->url_path);
}

static int cmd_image_add(struct ctl *ctl, const struct invocation *in)
{
	size_t count = in->arg_count - 1;
	struct download *downloads = mem_calloc(count, sizeof *downloads);
	const char *paths[COMMAND_ARGS_MAX];
	int result = read_arguments(ctl, in, downloads);

	if (result == CTL_OK)
		result = cmd_push_check(ctl, in);
	for (size_t i = 0; i < count && result == CTL_OK; i++)
		result = obtain(&downloads[i], &paths[i]);
	if (result == CTL_OK) {
		/* A checksum confirms the content, even if that is a web page or empty. */
		ctl->yes = ctl->yes || downloads[0].sha256 != NULL;
		result = cmd_push_paths(ctl, in, paths, true);
		/* A refused push may have lacked disk space: the next run uses the same files. */
		for (size_t i = 0; i < count; i++)
			downloads[i].is_useless = result == CTL_OK || result == CTL_USAGE;
	}
	for (size_t i = 0; i < count; i++)
		finish(&downloads[i], result);
	free(downloads);
	return result;
}

static const struct command_option image_add_options[] = {
	{"sha256", "HEX", true, "SHA-256 that the file must have; one for each URL, in order"},
	{"only", "PATTERN", true, "only files that match, such as \"*.efi\""},
	{"as-file", NULL, false, "keep an ISO image or archive as one file, do not unpack it"},
	{"keep-iso", NULL, false, "also store the whole ISO, as image.iso beside its files"},
	{"disk", NULL, false, "a raw or qcow2 disk image, for pxectl profile add --disk-image"},
};

const struct command image_add_commands[] = {
	{"image", "add", "NAME URL ...", 2, COMMAND_ARGS_MAX,
		"create an image from files on HTTP servers",
		"Several URLs, such as a kernel and its initrd, are combined into one image. ISO "
		"images, tar and zip archives are recognised by their content and unpacked.\n\n"
		"The next run resumes an interrupted download; the partial file is kept in "
		"~/.cache/pxectl.",
		"  pxectl image add netboot "
		"https://deb.debian.org/debian/dists/bookworm/main/"
		"installer-amd64/current/images/netboot/netboot.tar.gz",
		OPTIONS(image_add_options), cmd_image_add},
	{0},
};
