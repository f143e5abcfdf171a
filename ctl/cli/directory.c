#include "ctl/cli/directory.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

int directory_make(const struct ctl *ctl, const char *path, mode_t parent_mode, mode_t mode)
{
	char part[PATH_MAX];
	size_t end = 0;

	if (strlen(path) >= sizeof part)
		return ctl_fail(ctl, CTL_USAGE, "the path of the directory is too long");
	do {
		end += strspn(path + end, "/");
		end += strcspn(path + end, "/");
		snprintf(part, sizeof part, "%.*s", (int)end, path);
		end += strspn(path + end, "/");
		if (mkdir(part, path[end] == '\0' ? mode : parent_mode) != 0 && errno != EEXIST) {
			return ctl_fail(ctl, errno == EACCES ? CTL_NOT_ALLOWED : CTL_REFUSED,
				"cannot make %s: %s%s", part, strerror(errno),
				errno == EACCES ? " (use sudo)" : "");
		}
	} while (path[end] != '\0');
	return CTL_OK;
}
