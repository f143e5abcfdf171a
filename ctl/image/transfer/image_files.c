#include "ctl/image/transfer/image_files.h"

#include "ctl/image/media/disc_whole.h"
#include "ctl/object/edit.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/base/text.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/image.h"
#include "proto/wording/event_text.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH_MAX  ((MANIFEST_PATH_MAX + 1) / 2) /* the deepest that a valid path can be */
#define SOURCE_MAX 4096

struct search {
	const struct ctl *ctl;
	const char *const *patterns;
	size_t pattern_count;
	struct image_file_at *files;
	size_t count, directory_count;
	char *root; /* of a directory, without symbolic links; NULL: one file */
};

static bool wanted(const struct search *search, const char *path)
{
	for (size_t i = 0; i < search->pattern_count; i++)
		if (fnmatch(search->patterns[i], path, 0) == 0 ||
			fnmatch(search->patterns[i], basename(path), 0) == 0)
			return true;
	return search->pattern_count == 0;
}

/* Symbolic links may lead about in the directory, not out of it: who pushes a tree from elsewhere
 * shall not give away what it points to. CTL_NOT_FOUND, without a message: the file has just vanished. */
static int check_inside(const struct search *search, const char *source)
{
	if (search->root == NULL)
		return CTL_OK;
	size_t bytes = strlen(search->root);
	char *real = realpath(source, NULL);
	int result = CTL_OK;

	if (real == NULL) {
		result = errno == ENOENT ? CTL_NOT_FOUND
					 : image_refuse_read(search->ctl, source, errno);
	} else if (strncmp(real, search->root, bytes) != 0 || (bytes > 1 && real[bytes] != '/')) {
		result = ctl_fail_as(search->ctl, CTL_USAGE, CODE(image_link_outside),
			"%s links to %s, which is outside the directory; copy the file into the "
			"directory",
			source, real);
	}
	free(real);
	return result;
}

void image_files_add(struct image_file_at **list, size_t *count, const char *path,
	const char *source, uint64_t bytes)
{
	ARRAY_PUSH(*list, *count,
		(struct image_file_at){mem_strdup(path), mem_strdup(source), bytes, false});
}

static int add_file(struct search *search, const char *path, const char *source, uint64_t bytes)
{
	if (!wanted(search, path))
		return CTL_OK;
	const int result = check_inside(search, source);

	if (result != CTL_OK)
		return result == CTL_NOT_FOUND ? CTL_OK : result;
	if (search->count == MANIFEST_MANY_MAX) {
		return ctl_fail_as(search->ctl, CTL_USAGE, CODE(image_too_many_files),
			"more than %d files", MANIFEST_MANY_MAX);
	}
	image_files_add(&search->files, &search->count, path, source, bytes);
	return CTL_OK;
}

struct level {
	DIR *directory;
	size_t source_length, path_length;
	dev_t device;
	ino_t inode;
};

/* A symbolic link may lead back to a directory that we are in. */
static bool is_above(const struct level *levels, int depth, const struct stat *st)
{
	for (int i = 0; i <= depth; i++)
		if (levels[i].device == st->st_dev && levels[i].inode == st->st_ino)
			return true;
	return false;
}

/* Down and up again without recursion; `path` and `source` grow and shrink with the level. */
static int walk(struct search *search, const char *root)
{
	struct level levels[DEPTH_MAX];
	char source[SOURCE_MAX], path[SOURCE_MAX] = "";
	int depth = 0, result = CTL_OK;
	struct stat top;

	snprintf(source, sizeof source, "%s", root);
	levels[0] = (struct level){.directory = opendir(root), .source_length = strlen(source)};
	if (levels[0].directory == NULL || fstat(dirfd(levels[0].directory), &top) != 0)
		return image_refuse_read(search->ctl, root, errno);
	levels[0].device = top.st_dev;
	levels[0].inode = top.st_ino;
	while (depth >= 0 && result == CTL_OK) {
		struct level *level = &levels[depth];
		const struct dirent *entry = readdir(level->directory);
		struct stat st;
		source[level->source_length] = '\0';
		path[level->path_length] = '\0';
		if (entry == NULL) {
			closedir(level->directory);
			depth--;
			continue;
		}
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		snprintf(source + level->source_length, sizeof source - level->source_length, "/%s",
			entry->d_name);
		snprintf(path + level->path_length, sizeof path - level->path_length, "%s%s",
			level->path_length == 0 ? "" : "/", entry->d_name);
		if (stat(source, &st) != 0) {
			ctl_note(search->ctl, "left out: %s: %s", source, strerror(errno));
		} else if (S_ISREG(st.st_mode)) {
			result = add_file(search, path, source, (uint64_t)st.st_size);
		} else if (S_ISDIR(st.st_mode) && is_above(levels, depth, &st)) {
			ctl_note(search->ctl,
				"left out: %s: it links to one of its parent directories", path);
		} else if (S_ISDIR(st.st_mode) && ++search->directory_count > MANIFEST_MANY_MAX) {
			result = ctl_fail(search->ctl, CTL_USAGE,
				"more than %d directories, including linked ones",
				MANIFEST_MANY_MAX);
		} else if (S_ISDIR(st.st_mode) && depth + 1 < DEPTH_MAX) {
			DIR *directory = opendir(source);
			if (directory == NULL) {
				result = errno == ENOENT
						 ? CTL_OK
						 : image_refuse_read(search->ctl, source, errno);
			} else {
				levels[++depth] = (struct level){directory, strlen(source),
					strlen(path), st.st_dev, st.st_ino};
			}
		} else {
			ctl_note(search->ctl, "left out: %s: %s", source,
				S_ISDIR(st.st_mode) ? "nested too deeply"
						    : "neither a file nor a directory");
		}
	}
	for (; depth >= 0; depth--)
		closedir(levels[depth].directory);
	return result;
}

static int compare_found(const void *a, const void *b)
{
	return strcmp(
		((const struct image_file_at *)a)->path, ((const struct image_file_at *)b)->path);
}

void image_files_sort(struct image_file_at *list, size_t count)
{
	ARRAY_SORT(list, count, compare_found);
}

/* ---- hashing */

int image_files_name(const struct ctl *ctl, Pxe__ImageVersion *version)
{
	char *text;
	uint8_t digest[32];
	size_t bytes;

	if (manifest_text(version, &text, &bytes) != 0)
		return ctl_fail(ctl, CTL_REFUSED, "the list of files is not valid");
	sha256_of(text, bytes, digest);
	free(text);
	edit_set_bytes(&version->digest, digest, sizeof digest);
	return CTL_OK;
}

static void take_files(const struct image_file_at *list, size_t count, struct image_files *files,
	struct image_hash *hashes)
{
	for (size_t i = 0; i < count; i++) {
		Pxe__ImageFile *entry = edit_new(&pxe__image_file__descriptor);
		hashes[i] =
			(struct image_hash){.source = list[i].source, .expected = list[i].bytes};
		edit_set_text(&entry->path, list[i].path);
		edit_set_bytes(
			&entry->sha256, hashes[i].sha256, 32); /* zeros, until it is hashed */
		entry->bytes = list[i].bytes;
		files->sources[i] = mem_strdup(list[i].source);
		files->is_download[i] = list[i].is_download;
		ARRAY_PUSH(files->version->files, files->version->n_files, entry);
	}
}

static void take_hashes(const struct image_hash *hashes, struct image_files *files)
{
	for (size_t i = 0; i < files->version->n_files; i++) {
		Pxe__ImageFile *entry = files->version->files[i];
		memcpy(entry->sha256.data, hashes[i].sha256, sizeof hashes[i].sha256);
		entry->bytes = hashes[i].stamp.bytes;
		files->stamps[i] = hashes[i].stamp;
		if (files->churn != NULL)
			files->churn[i].is_stale =
				hashes[i].error != 0 || files->churn[i].is_partial;
		files->version->bytes += entry->bytes;
	}
}

/* An image's only file may have any name, such as the last part of a URL. */
static int check_isos(const struct ctl *ctl, const struct image_file_at *list, size_t count,
	struct image_churn *churn)
{
	int result = CTL_OK;

	for (size_t i = 0; i < count && result == CTL_OK; i++) {
		if (count > 1 && fnmatch("*.iso", list[i].path, FNM_CASEFOLD) != 0)
			continue;
		if (churn != NULL && count > 1 && disc_whole_is_growing(list[i].source))
			churn[i].is_partial = true;
		else
			result = disc_whole_check(ctl, list[i].source);
	}
	return result;
}

/* The node would refuse such a name only after the upload. It accepts any in a list of many files. */
static int check_encoding(const struct ctl *ctl, const struct image_files *files)
{
	char name[SOURCE_MAX];
	unsigned line, column;

	if (manifest_is_many(files->version))
		return CTL_OK;
	for (size_t i = 0; i < files->version->n_files; i++)
		if (strcmp(event_text_clean(files->version->files[i]->path, name, sizeof name),
			    files->version->files[i]->path) != 0)
			return ctl_fail(ctl, CTL_REFUSED,
				"the name of the file '%s' %s; rename or remove the file", name,
				text_is_utf8(files->version->files[i]->path, &line, &column)
					? "has a control character"
					: "is not UTF-8 text");
	return CTL_OK;
}

static int read_list(const struct ctl *ctl, const char *image, struct image_file_at *list,
	size_t count, bool is_live, struct image_files *ret_files)
{
	struct image_hash *hashes = mem_calloc(count, sizeof *hashes);
	char error[400];

	ret_files->version = edit_new(&pxe__image_version__descriptor);
	edit_set_text(&ret_files->version->image, image);
	ret_files->sources = mem_calloc(count, sizeof(char *));
	ret_files->stamps = mem_calloc(count, sizeof *ret_files->stamps);
	ret_files->is_download = mem_calloc(count, sizeof(bool));
	ret_files->is_derived = false;
	ret_files->churn = is_live ? mem_calloc(count, sizeof *ret_files->churn) : NULL;
	image_files_sort(list, count);
	take_files(list, count, ret_files, hashes);
	/* Check first, since hashing may take hours. */
	int result = manifest_check_many(ret_files->version, error, sizeof error) == 0
			     ? check_isos(ctl, list, count, ret_files->churn)
			     : ctl_fail(ctl, CTL_USAGE, "%s", error);
	if (result == CTL_OK)
		result = check_encoding(ctl, ret_files);
	if (result == CTL_OK)
		result = image_hash_files(ctl, is_live ? image : NULL, hashes, count);
	if (result == CTL_OK) {
		take_hashes(hashes, ret_files);
		result = image_files_name(ctl, ret_files->version);
	}
	free(hashes);
	if (result != CTL_OK)
		image_files_fini(ret_files);
	return result;
}

int image_files_of(const struct ctl *ctl, const char *image, struct image_file_at *list,
	size_t count, struct image_files *ret_files)
{
	return read_list(ctl, image, list, count, false, ret_files);
}

int image_files_of_live(const struct ctl *ctl, const char *image, struct image_file_at *list,
	size_t count, struct image_files *ret_files)
{
	return read_list(ctl, image, list, count, true, ret_files);
}

bool image_files_are_stale(const struct image_files *files)
{
	for (size_t i = 0; files->churn != NULL && i < files->version->n_files; i++)
		if (files->churn[i].is_stale)
			return true;
	return false;
}

static int compare_path(const void *path, const void *file)
{
	return strcmp(path, (*(Pxe__ImageFile *const *)file)->path);
}

const Pxe__ImageFile *image_files_look_up(const Pxe__ImageVersion *version, const char *path)
{
	if (version == NULL || version->n_files == 0)
		return NULL;
	Pxe__ImageFile *const *found = bsearch(
		path, version->files, version->n_files, sizeof(Pxe__ImageFile *), compare_path);

	return found != NULL ? *found : NULL;
}

int image_files_find(const struct ctl *ctl, const char *path, const char *const *patterns,
	size_t pattern_count, struct image_file_at **ret_list, size_t *ret_count)
{
	struct search search = {.ctl = ctl, .patterns = patterns, .pattern_count = pattern_count};
	struct stat st;
	int result;

	*ret_list = NULL;
	*ret_count = 0;
	if (stat(path, &st) != 0)
		return image_refuse_read(ctl, path, errno);
	if (!S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode))
		return ctl_fail(ctl, CTL_USAGE, "%s is neither a file nor a directory", path);
	search.root = S_ISDIR(st.st_mode) ? realpath(path, NULL) : NULL;
	result = S_ISDIR(st.st_mode)
			 ? walk(&search, path)
			 : add_file(&search, basename(path), path, (uint64_t)st.st_size);
	if (result == CTL_OK && search.count == 0) {
		result = ctl_fail(ctl, CTL_USAGE, "%s contains no files%s", path,
			pattern_count > 0 ? " that --only selects" : "");
	}
	free(search.root);
	*ret_list = search.files;
	*ret_count = search.count;
	return result;
}

void image_files_free_list(struct image_file_at *list, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		free(list[i].path);
		free(list[i].source);
	}
	free(list);
}

int image_files_read(
	const struct ctl *ctl, const char *image, const char *path, struct image_files *ret_files)
{
	struct image_file_at *list;
	size_t count;
	int result = image_files_find(ctl, path, NULL, 0, &list, &count);

	memset(ret_files, 0, sizeof *ret_files);
	if (result == CTL_OK)
		result = image_files_of(ctl, image, list, count, ret_files);
	image_files_free_list(list, count);
	return result;
}

void image_files_fini(struct image_files *files)
{
	for (size_t i = 0; files->version != NULL && i < files->version->n_files; i++)
		free(files->sources[i]);
	free(files->sources);
	free(files->stamps);
	free(files->churn);
	free(files->is_download);
	pxe__image_version__free_unpacked(files->version, NULL);
	memset(files, 0, sizeof *files);
}
