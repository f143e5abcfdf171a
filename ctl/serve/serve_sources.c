#include "ctl/serve/serve_sources.h"

#include "ctl/cli/ctl.h"
#include "ctl/cli/directory.h"
#include "ctl/image/download/fetch_file.h"
#include "ctl/image/download/fetch_url.h"
#include "ctl/image/media/disc_whole.h"
#include "ctl/image/media/sniff.h"
#include "ctl/image/media/temp_tree.h"
#include "ctl/image/named/named.h"
#include "ctl/image/transfer/image_archive.h"
#include "ctl/serve/serve_file.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/url_mask.h"
#include "proto/value/edit_message.h"

#include <ctype.h>
#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DOWNLOAD_TRIES   3
#define DOWNLOAD_STALL_S 60

/* ---- the ISOs in a directory and its subdirectories, by their names */

struct serve_isos {
	/* Heap. Each begins with the directory's path and a slash. Within a directory they are sorted
	 * by name, with its own files before those of its subdirectories. */
	char **paths;
	size_t count;
	bool has_plain_at_top; /* a file of the directory itself is named *.iso */
};

/* Is the file named like a compressed ISO, such as tool.iso.xz or tool.iso.7z? Pure. */
static bool serve_isos_is_compressed_name(const char *path)
{
	return fnmatch("*.iso.@(gz|xz|zst|bz2|zip|7z|rar|lz|lz4|lzma)", path,
		       FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static int by_kind_and_name(const FTSENT **a, const FTSENT **b)
{
	int order = ((*a)->fts_info == FTS_D) - ((*b)->fts_info == FTS_D);

	return order != 0 ? order : strcmp((*a)->fts_name, (*b)->fts_name);
}

static bool is_plain_name(const FTSENT *entry)
{
	return fnmatch("*.iso", entry->fts_name, FNM_CASEFOLD) == 0;
}

/* A dangling link is taken too, so that it is reported. */
static void take_file(const FTSENT *entry, struct serve_isos *isos)
{
	bool is_plain = is_plain_name(entry);

	if (is_plain || serve_isos_is_compressed_name(entry->fts_name))
		ARRAY_PUSH(isos->paths, isos->count, mem_strdup(entry->fts_path));
	isos->has_plain_at_top |= is_plain && entry->fts_level == 1;
}

/* Follows symbolic links, skips hidden names, and warns of a subdirectory that cannot be read. CTL_OK,
 * or an exit code after printing the error. The caller frees the paths in every case. */
static int serve_isos_find(
	const struct ctl *ctl, const char *directory, struct serve_isos *ret_isos)
{
	char *roots[] = {mem_strdup(directory), NULL};
	FTS *walk = mem_check(fts_open(roots, FTS_LOGICAL, by_kind_and_name));
	int result = CTL_OK;

	*ret_isos = (struct serve_isos){0};
	for (FTSENT *entry; (entry = fts_read(walk)) != NULL;) {
		bool is_root = entry->fts_level == FTS_ROOTLEVEL;
		if (!is_root && entry->fts_name[0] == '.')
			fts_set(walk, entry, FTS_SKIP);
		else if (is_root && entry->fts_errno != 0)
			result = ctl_fail_read(ctl, directory, entry->fts_errno);
		else if (entry->fts_info == FTS_D && entry->fts_level == 1 &&
			 is_plain_name(entry)) {
			take_file(entry, ret_isos); /* an unpacked ISO */
			fts_set(walk, entry, FTS_SKIP);
		} else if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR)
			fprintf(ctl->err, "warning: cannot search %s for ISOs: %s\n",
				entry->fts_path, strerror(entry->fts_errno));
		else if (entry->fts_info == FTS_F || entry->fts_info == FTS_SLNONE ||
			 entry->fts_info == FTS_NS)
			take_file(entry, ret_isos);
	}
	fts_close(walk);
	free(roots[0]);
	return result;
}

/* ---- arguments */

static bool is_url(const char *word)
{
	return fnmatch("http?(s)://*", word, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static int check_name(struct ctl *ctl, const struct invocation *in, const char *name)
{
	struct named named;
	int result = named_open(ctl, in, name, CATALOG_INSTALLER, &named);

	named_close(&named, result);
	return result;
}

int serve_sources_check(struct ctl *ctl, const struct invocation *in)
{
	char error[FETCH_ERROR_BYTES];
	bool has_name = false;
	struct stat st;

	for (size_t i = 0; i < in->arg_count; i++) {
		const bool is_name = catalog_is_name(in->args[i]);
		int result = is_name ? check_name(ctl, in, in->args[i])
				     : named_refuse_incomplete(ctl, in, in->args[i], CTL_NOT_FOUND);

		if (result != CTL_OK)
			return result;
		has_name = has_name || is_name;
		if (is_url(in->args[i]) && fetch_file_check_url(in->args[i], error) != CTL_OK)
			return ctl_fail(ctl, CTL_USAGE, "%s", error);
		if (is_name || is_url(in->args[i]))
			continue;
		if (stat(in->args[i], &st) != 0)
			return ctl_fail_read(ctl, in->args[i], errno);
		if (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode))
			return ctl_fail(ctl, CTL_USAGE, "%s is neither a file nor a directory",
				in->args[i]);
	}
	return has_name ? CTL_OK : named_refuse_mirror(ctl, in);
}

/* ---- names */

static int add_named(struct serve_systems *systems, const char *name)
{
	struct named named;
	int result = named_open(systems->ctl, systems->in, name, CATALOG_INSTALLER, &named);

	if (result == CTL_OK)
		result = serve_system_check_name(systems, named.download->name);
	if (result == CTL_OK)
		result = named_fetch(&named);
	if (result == CTL_OK)
		result = serve_system_add_download(systems, named.file.path, named.list.origin);
	named_close(&named, result);
	return result;
}

void serve_sources_warn_of_names(struct serve_systems *systems)
{
	for (size_t i = 0; i < systems->in->arg_count; i++) {
		const char *name = systems->in->args[i];
		struct named named;

		if (!catalog_is_name(name))
			continue;
		const int result =
			named_open(systems->ctl, systems->in, name, CATALOG_INSTALLER, &named);
		const struct recipe_set *set = &named.catalog.recipes;

		for (size_t k = 0; result == CTL_OK && k < set->count; k++)
			if (strcmp(set->recipes[k]->name, named.download->system) == 0)
				serve_system_warn_of_gateway(systems, set->recipes[k], name);
		named_close(&named, result);
	}
}

/* ---- URLs */

static int download(const struct ctl *ctl, const char *url, const char *path)
{
	struct progress progress = {0};
	struct fetch_url fetch = {.url = url,
		.tries = DOWNLOAD_TRIES,
		.stall_s = DOWNLOAD_STALL_S,
		.progress = &progress};
	char error[400];
	int result;

	fetch.fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fetch.fd < 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot write %s: %s", path, strerror(errno));
	result = fetch_url(ctl, &fetch, error, sizeof error);
	close(fetch.fd);
	return result == CTL_OK ? CTL_OK
				: ctl_fail(ctl, (enum ctl_exit)result, "%s: %s", url, error);
}

/* Decodes a URL's file name in place, unless it would get a slash or a control character. */
static void decode_name(char *name)
{
	int bytes;
	char *plain = mem_check(curl_easy_unescape(NULL, name, 0, &bytes));
	bool is_safe = true;

	for (int i = 0; i < bytes; i++)
		is_safe = is_safe && plain[i] != '/' && !iscntrl((unsigned char)plain[i]);
	if (is_safe)
		strcpy(name, plain);
	curl_free(plain);
}

/* The local path of an argument; the caller frees it in every case. A download keeps its file name,
 * because recipes recognise systems by those. */
static int locate(
	const struct serve_systems *systems, size_t index, const char *downloads, char **ret_path)
{
	const char *word = systems->in->args[index];

	if (!is_url(word)) {
		/* "." and "isos/" need their real name. */
		*ret_path = file_is_directory(word) ? realpath(word, NULL) : mem_strdup(word);
		return *ret_path != NULL ? CTL_OK : ctl_fail_read(systems->ctl, word, errno);
	}
	char *url = url_mask_text(word), *directory = mem_printf("%s/%zu", downloads, index);

	url[strcspn(url, "?#")] = '\0';
	char *name = basename(url);
	int result = directory_make(systems->ctl, directory, 0700, 0700);

	decode_name(name);
	*ret_path = mem_printf(
		"%s/%.200s", directory, name[strspn(name, ".")] != '\0' ? name : "download");
	if (result == CTL_OK && fnmatch("*.iso", name, FNM_CASEFOLD) == 0)
		result = serve_system_check_name(systems, *ret_path);
	free(directory);
	free(url);
	return result == CTL_OK ? download(systems->ctl, word, *ret_path) : result;
}

/* ---- ISOs, archives and directories */

static int add_compressed_iso(struct serve_systems *systems, const char *path)
{
	struct temp_tree tree;
	char *iso = NULL;
	int result = temp_tree_open(systems->ctl, &tree);

	if (result == CTL_OK)
		result = disc_compressed_unpack(systems->ctl, path, tree.path, &iso);
	if (result == CTL_OK)
		result = serve_system_add(systems, COMMAND_WORDS(iso), 1, false);
	free(iso);
	temp_tree_close(&tree);
	return result;
}

static int add_iso(struct serve_systems *systems, const char *path)
{
	enum sniff sniff = sniff_path(path);

	if (sniff != SNIFF_CONTENT)
		return ctl_fail(systems->ctl, CTL_USAGE,
			"%s is %s, not an ISO. Check where it came from, and download it again",
			path, sniff_name(sniff));
	if (disc_compressed_program(path) != NULL)
		return add_compressed_iso(systems, path);
	if (serve_isos_is_compressed_name(path) && image_archive_kind(path) != IMAGE_ARCHIVE_DISC)
		return ctl_fail(systems->ctl, CTL_USAGE,
			"%s is damaged, or not an ISO that is compressed with gzip, xz, zstd or bzip2. "
			"Unpack it yourself (7z x FILE, or lz4 -d FILE), and name the ISO",
			path);
	return serve_system_add(systems, &path, 1, false);
}

/* An ISO that cannot boot, or exists already, does not keep the rest of a collection from being added. */
static int leave_out(const struct ctl *ctl, int result, const char *directory, const char *path)
{
	if (result != CTL_USAGE && result != CTL_NOT_FOUND && result != CTL_CONFLICT)
		return result;
	ctl_warn(ctl, NULL, NO_CODE, "%s was left out", path + strlen(directory) + 1);
	return CTL_OK;
}

/* The files of a system may include ISOs, such as a disc with drivers. */
static int add_tree(struct serve_systems *systems, const char *path, const char *directory,
	const struct serve_isos *isos)
{
	for (size_t i = 0; i < isos->count; i++)
		ctl_hint(systems->ctl,
			"%s gets no menu item, because %s is a system itself; to serve that ISO, name it as an argument",
			isos->paths[i] + strlen(directory) + 1, basename(path));
	return serve_system_add_tree(systems, path, directory);
}

/* A tar or zip archive has a system, or else ISOs. */
static int add_archive(struct serve_systems *systems, const char *path)
{
	struct serve_isos isos = {0};
	struct image_source source;
	int result = image_source_open(systems->ctl, path, IMAGE_UNPACK_BY_CONTENT, &source);

	if (result == CTL_OK)
		result = serve_isos_find(systems->ctl, source.path, &isos);
	if (result == CTL_OK &&
		(isos.count == 0 || serve_system_is_tree(systems, path, source.path))) {
		result = add_tree(systems, path, source.path, &isos);
	} else if (result == CTL_OK && isos.count == 1) {
		result = add_iso(systems, isos.paths[0]);
	} else {
		for (size_t i = 0; i < isos.count && result == CTL_OK; i++)
			result = leave_out(systems->ctl, add_iso(systems, isos.paths[i]),
				source.path, isos.paths[i]);
	}
	edit_clear_texts(&isos.paths, &isos.count);
	image_source_close(&source);
	return result;
}

/* The content decides. A file that is nothing known gets the error that fits its name. */
static int add_file(struct serve_systems *systems, const char *path)
{
	enum image_archive_kind kind = image_archive_kind(path);
	bool is_iso = kind == IMAGE_ARCHIVE_DISC || disc_compressed_program(path) != NULL ||
		      (!image_archive_is(path) && kind == IMAGE_ARCHIVE_NONE);

	return is_iso ? add_iso(systems, path) : add_archive(systems, path);
}

static int add_directory(struct serve_systems *systems, const char *path)
{
	struct serve_isos isos;
	int result = serve_isos_find(systems->ctl, path, &isos);

	if (result == CTL_OK && !isos.has_plain_at_top &&
		(isos.count == 0 || serve_system_is_tree(systems, path, path))) {
		result = add_tree(systems, path, path, &isos);
	} else {
		for (size_t i = 0; i < isos.count && result == CTL_OK; i++)
			result = leave_out(systems->ctl, add_file(systems, isos.paths[i]), path,
				isos.paths[i]);
	}
	edit_clear_texts(&isos.paths, &isos.count);
	return result;
}

/* Is the file a kernel or an initrd, if it is anything? */
static bool is_loose(const char *path)
{
	return !image_archive_is(path) && !serve_isos_is_compressed_name(path) &&
	       image_archive_kind(path) == IMAGE_ARCHIVE_NONE &&
	       disc_compressed_program(path) == NULL;
}

int serve_sources_add(struct serve_systems *systems)
{
	char *paths[COMMAND_ARGS_MAX] = {NULL};
	const char *loose[COMMAND_ARGS_MAX];
	size_t count = systems->in->arg_count, loose_count = 0;
	struct temp_tree downloads;
	int result = temp_tree_open(systems->ctl, &downloads);

	for (size_t i = 0; i < count && result == CTL_OK; i++)
		if (!catalog_is_name(systems->in->args[i]))
			result = locate(systems, i, downloads.path, &paths[i]);
	for (size_t i = 0; i < count && result == CTL_OK; i++) {
		const char *path = paths[i];
		if (path == NULL)
			result = add_named(systems, systems->in->args[i]);
		else if (file_is_directory(path))
			result = add_directory(systems, path);
		else if (!is_loose(path))
			result = add_file(systems, path);
		else
			loose[loose_count++] = path;
	}
	if (result == CTL_OK && loose_count > 0)
		result = serve_system_add(systems, loose, loose_count, true);
	for (size_t i = 0; i < count; i++)
		free(paths[i]);
	temp_tree_close(&downloads);
	return result;
}
