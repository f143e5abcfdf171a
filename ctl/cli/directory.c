#include "ctl/cli/directory.h"

#include "proto/base/file.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <string.h>

int directory_make(const struct ctl *ctl, const char *path, mode_t parent_mode, mode_t mode)
{
	int error = -file_make_directories(path, parent_mode, mode);

	if (error == 0)
		return CTL_OK;
	if (strlen(path) >= PATH_MAX)
		return ctl_fail(ctl, CTL_USAGE, "the directory's path is too long");
	return ctl_fail(ctl, error == EACCES ? CTL_NOT_ALLOWED : CTL_REFUSED,
		"cannot create %s: %s%s", path, strerror(error),
		error == EACCES ? " (use sudo)" : "");
}

bool directory_is_empty_or_missing(const char *path)
{
	DIR *directory = opendir(path);
	const struct dirent *entry;
	bool empty = true;

	while (directory != NULL && empty && (entry = readdir(directory)) != NULL)
		empty = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0;
	if (directory != NULL)
		closedir(directory);
	return empty;
}
