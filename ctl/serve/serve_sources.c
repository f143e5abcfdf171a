#include "ctl/serve/serve_sources.h"

#include "ctl/cli/directory.h"
#include "ctl/image/fetch_url.h"
#include "ctl/image/image_archive.h"
#include "ctl/image/temp_tree.h"
#include "ctl/serve/serve_file.h"
#include "proto/base/mem.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DOWNLOAD_TRIES   3
#define DOWNLOAD_STALL_S 60

static bool is_url(const char *word)
{
	return fnmatch("http?(s)://*", word, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

int serve_sources_check(const struct ctl *ctl, const struct invocation *in)
{
	struct stat st;

	for (size_t i = 0; i < in->arg_count; i++) {
		if (is_url(in->args[i]))
			continue;
		if (stat(in->args[i], &st) != 0)
			return ctl_fail_read(ctl, in->args[i], errno);
		if (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode))
			return ctl_fail(ctl, CTL_USAGE, "%s is neither a file nor a directory",
				in->args[i]);
	}
	return CTL_OK;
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

/* The local path of an argument; the caller frees it in every case. A download keeps its file name,
 * because recipes recognise systems by those. */
static int locate(
	const struct serve_systems *systems, size_t index, const char *downloads, char **ret_path)
{
	const char *word = systems->in->args[index];

	if (!is_url(word)) {
		/* "." and "isos/" need their real name. */
		*ret_path = serve_file_is_directory(word) ? realpath(word, NULL) : mem_strdup(word);
		return *ret_path != NULL ? CTL_OK : ctl_fail_read(systems->ctl, word, errno);
	}
	char *url = mem_strndup(word, strcspn(word, "?#")),
	     *directory = mem_printf("%s/%zu", downloads, index);
	const char *name = basename(url);
	int result = directory_make(systems->ctl, directory, 0700, 0700);

	*ret_path = mem_printf(
		"%s/%.200s", directory, name[strspn(name, ".")] != '\0' ? name : "download");
	free(directory);
	free(url);
	return result == CTL_OK ? download(systems->ctl, word, *ret_path) : result;
}

/* ---- directories */

static int is_iso_entry(const struct dirent *entry)
{
	return fnmatch("*.iso", entry->d_name, FNM_PERIOD | FNM_CASEFOLD) == 0;
}

/* An ISO that cannot boot does not keep the rest of a collection from being served. */
static int add_collected(struct serve_systems *systems, const char *directory, const char *name)
{
	char *path = mem_printf("%s/%s", directory, name);
	int result = serve_system_add(systems, COMMAND_WORDS(path), 1, false);

	if (result == CTL_USAGE || result == CTL_NOT_FOUND) {
		fprintf(systems->ctl->err, "warning: %s was left out\n", name);
		result = CTL_OK;
	}
	free(path);
	return result;
}

static int add_directory(struct serve_systems *systems, const char *path)
{
	struct dirent **isos;
	int count = scandir(path, &isos, is_iso_entry, alphasort), result = CTL_OK;

	if (count < 0)
		return ctl_fail_read(systems->ctl, path, errno);
	for (int i = 0; i < count; i++) {
		if (result == CTL_OK)
			result = add_collected(systems, path, isos[i]->d_name);
		free(isos[i]);
	}
	free(isos);
	return count > 0 ? result : serve_system_add(systems, &path, 1, false);
}

int serve_sources_add(struct serve_systems *systems)
{
	char *paths[COMMAND_ARGS_MAX] = {NULL};
	const char *loose[COMMAND_ARGS_MAX];
	size_t count = systems->in->arg_count, loose_count = 0;
	struct temp_tree downloads;
	int result = temp_tree_open(systems->ctl, &downloads);

	for (size_t i = 0; i < count && result == CTL_OK; i++)
		result = locate(systems, i, downloads.path, &paths[i]);
	for (size_t i = 0; i < count && result == CTL_OK; i++) {
		const char *path = paths[i];
		if (serve_file_is_directory(path))
			result = add_directory(systems, path);
		else if (image_archive_is(path) || image_archive_kind(path) != IMAGE_ARCHIVE_NONE)
			result = serve_system_add(systems, &path, 1, false);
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
