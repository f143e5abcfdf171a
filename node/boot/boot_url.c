#include "node/boot/boot_url.h"

#include <stdio.h>
#include <string.h>

char *boot_url_path(const char *path, char ret_path[BOOT_URL_PATH_BYTES])
{
	size_t used = 0;

	for (; *path != '\0' && used + sizeof "%00" <= BOOT_URL_PATH_BYTES; path++) {
		unsigned char c = (unsigned char)*path;
		if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
			strchr("-._~/@+", c) != NULL)
			ret_path[used++] = *path;
		else
			used += (size_t)snprintf(ret_path + used, sizeof "%00", "%%%02X", c);
	}
	ret_path[used] = '\0';
	return ret_path;
}
