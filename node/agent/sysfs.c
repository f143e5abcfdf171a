#include "node/agent/sysfs.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *sysfs_text(const char *directory, const char *name, char buffer[HARDWARE_TEXT_BYTES])
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/%s", directory, name);
	FILE *file = fopen(path, "re");
	if (file == NULL)
		return "";
	size_t bytes = fgets(buffer, HARDWARE_TEXT_BYTES, file) != NULL ? strcspn(buffer, "\n") : 0;
	fclose(file);
	while (bytes > 0 && buffer[bytes - 1] == ' ')
		bytes--;
	buffer[bytes] = '\0';
	return buffer;
}

const char *sysfs_link(const char *directory, const char *name, char buffer[HARDWARE_TEXT_BYTES])
{
	char path[PATH_MAX], resolved[PATH_MAX];

	snprintf(path, sizeof path, "%s/%s", directory, name);
	snprintf(buffer, HARDWARE_TEXT_BYTES, "%s",
		realpath(path, resolved) != NULL ? basename(resolved) : "");
	return buffer;
}
