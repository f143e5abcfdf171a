#include "ctl/lease/lease_files.h"

#include "proto/base/array.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/* A file that cannot be examined counts as present, so that reading it reports the error. */
static bool exists(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0 || errno != ENOENT;
}

static bool has_content(const char *path)
{
	struct stat status;

	if (stat(path, &status) != 0)
		return exists(path);
	return !S_ISREG(status.st_mode) || status.st_size > 0;
}

static bool ends_with(const char *text, const char *end)
{
	return strlen(text) > strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

/* The name of the current file of the set that `path` belongs to. */
static const char *kea_current(struct import *im, const char *path)
{
	static const char *const suffixes[] = {".1", ".2", ".completed"};

	for (size_t i = 0; i < ARRAY_COUNT(suffixes); i++) {
		if (!ends_with(path, suffixes[i]) || !exists(path))
			continue;
		const char *current = import_copy(im, path, strlen(path) - strlen(suffixes[i]));
		if (ends_with(current, ".csv") || exists(current))
			return current;
	}
	return path;
}

static void add_if_any(struct lease_files *files, const char *path)
{
	if (has_content(path))
		files->path[files->count++] = path;
}

static const char *kea_note(struct import *im, const char *current, const struct lease_files *files)
{
	const char *text = files->path[0];

	if (files->count == 1 && files->path[0] == current)
		return import_text(im,
			"only %s is read. Kea's cleanup moves older leases to files that end in "
			".2, .1 or .completed: if the old server has any, copy them beside it and run "
			"this again",
			current);
	for (size_t i = 1; i < files->count; i++)
		text = import_text(im, "%s, then %s", text, files->path[i]);
	if (!exists(current))
		return import_text(im,
			"only %s is read. Kea's newest leases are in %s, which is missing", text,
			current);
	return import_text(im, "reading %s", text);
}

void lease_files_of_kea(struct import *im, const char *path, struct lease_files *ret_files)
{
	const char *current = kea_current(im, path);
	const char *completed = import_text(im, "%s.completed", current);

	*ret_files = (struct lease_files){.count = 0};
	if (exists(completed)) {
		add_if_any(ret_files, completed);
	} else {
		add_if_any(ret_files, import_text(im, "%s.2", current));
		add_if_any(ret_files, import_text(im, "%s.1", current));
	}
	/* The file that was named must be readable. */
	if (ret_files->count == 0 || has_content(current) || !exists(path))
		ret_files->path[ret_files->count++] = current;
	if (exists(path) || strcmp(path, "-") == 0)
		ret_files->note = kea_note(im, current, ret_files);
}

void lease_files_of_dhcpd(struct import *im, const char *path, struct lease_files *ret_files)
{
	const char *backup = import_text(im, "%s~", path);

	*ret_files = (struct lease_files){.path = {path}, .count = 1};
	if (ends_with(path, "~"))
		ret_files->note = import_text(im,
			"%s is dhcpd's backup and lacks the newest leases; they are in the file "
			"without the ~",
			path);
	else if (!has_content(path) && has_content(backup))
		ret_files->note = import_text(im,
			"if dhcpd was stopped while it rewrote its file, the leases are in %s",
			backup);
}

void lease_files_of_dnsmasq(struct import *im, const char *path, struct lease_files *ret_files)
{
	(void)im;
	*ret_files = (struct lease_files){.path = {path}, .count = 1};
}
