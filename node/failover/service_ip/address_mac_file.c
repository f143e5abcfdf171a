#include "node/failover/service_ip/address_mac_file.h"

#include <limits.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FILE_NAME    "hardware-address"
#define BOOT_ID_PATH "/proc/sys/kernel/random/boot_id"
#define LINE_BYTES   (IF_NAMESIZE + 64)

static bool read_line(const char *path, char ret_line[LINE_BYTES])
{
	FILE *file = fopen(path, "re");
	if (file == NULL)
		return false;
	bool is_read = fgets(ret_line, LINE_BYTES, file) != NULL;
	fclose(file);
	ret_line[is_read ? strcspn(ret_line, "\n") : 0] = '\0';
	return is_read;
}

/* What the file says after a trial that passed. */
static bool make_line(const char *interface, char ret_line[LINE_BYTES])
{
	char boot[LINE_BYTES];
	return read_line(BOOT_ID_PATH, boot) &&
	       snprintf(ret_line, LINE_BYTES, "%s %s", boot, interface) < LINE_BYTES;
}

static bool find_file(const char *data_dir, char ret_path[PATH_MAX])
{
	return snprintf(ret_path, PATH_MAX, "%s/" FILE_NAME, data_dir) < PATH_MAX;
}

bool address_mac_file_read(const char *data_dir, const char *interface)
{
	char path[PATH_MAX], line[LINE_BYTES], wanted[LINE_BYTES];
	return find_file(data_dir, path) && read_line(path, line) && make_line(interface, wanted) &&
	       strcmp(line, wanted) == 0;
}

void address_mac_file_write(const char *data_dir, const char *interface, bool passed)
{
	char path[PATH_MAX], line[LINE_BYTES];
	if (!find_file(data_dir, path))
		return;
	FILE *file = passed && make_line(interface, line) ? fopen(path, "we") : NULL;
	if (file != NULL) {
		fprintf(file, "%s\n", line);
		fclose(file);
	} else {
		(void)unlink(path);
	}
}
