#include "ctl/cli/directory.h"

#include "proto/base/file.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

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

void directory_find_shipped(const char *below_prefix, char ret_path[PATH_MAX])
{
	char program[PATH_MAX - 64] = "";

	if (readlink("/proc/self/exe", program, sizeof program - 1) < 0)
		program[0] = '\0';
	for (int i = 0; i < 2 && strrchr(program, '/') != NULL; i++)
		*strrchr(program, '/') = '\0';
	snprintf(ret_path, PATH_MAX, "%s/%.62s", program, below_prefix);
	if (access(ret_path, F_OK) != 0)
		snprintf(ret_path, PATH_MAX, "/usr/%s", below_prefix);
}
