#include "ctl/cluster/unit_paths.h"

#include "proto/base/array.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DROP_IN_DIRECTORY "/etc/systemd/system/pxecluster.service.d"
#define DROP_IN_FILE      "data.conf"
#define PATH_BYTES        512

static bool is_below(const char *path, const char *directory)
{
	size_t bytes = strlen(directory);

	return strncmp(path, directory, bytes) == 0 && (path[bytes] == '/' || path[bytes] == '\0');
}

/* As systemd reads it: in quotes, '%' doubled. '-': a directory that is gone, as of a node that
 * joined anew elsewhere, keeps the unit from nothing. */
static void quote(const char *path, char ret_text[UNIT_PATHS_BYTES])
{
	size_t used = 0;

	ret_text[used++] = '"';
	ret_text[used++] = '-';
	for (; *path != '\0' && used < UNIT_PATHS_BYTES - 3; path++) {
		if (*path == '%' || *path == '"' || *path == '\\')
			ret_text[used++] = *path == '%' ? '%' : '\\';
		ret_text[used++] = *path;
	}
	ret_text[used++] = '"';
	ret_text[used] = '\0';
}

char *unit_paths_text(const char *data_dir, char ret_text[UNIT_PATHS_BYTES])
{
	char path[UNIT_PATHS_BYTES];

	assert(data_dir != NULL && data_dir[0] == '/');
	ret_text[0] = '\0';
	/* StateDirectory= and ReadWritePaths= of the unit. */
	if (!is_below(data_dir, "/var/lib/pxecluster") && !is_below(data_dir, "/etc/pxecluster")) {
		quote(data_dir, path);
		snprintf(ret_text, UNIT_PATHS_BYTES, "[Service]\nReadWritePaths=%.900s\n", path);
	}
	return ret_text;
}

bool unit_paths_has_unit(const char *root)
{
	static const char *const places[] = {"/etc", "/lib", "/usr/lib", "/usr/local/lib"};
	char path[PATH_BYTES];

	for (size_t i = 0; i < ARRAY_COUNT(places); i++) {
		snprintf(path, sizeof path, "%s%s/systemd/system/pxecluster.service", root,
			places[i]);
		if (access(path, F_OK) == 0)
			return true;
	}
	return false;
}

static int write_file(const char *directory, const char *path, const char *text)
{
	FILE *file;
	int result;

	if (mkdir(directory, 0755) != 0 && errno != EEXIST)
		return -errno;
	file = fopen(path, "we");
	if (file == NULL)
		return -errno;
	result = fputs(text, file) < 0 ? -EIO : 0;
	return fclose(file) != 0 ? -errno : result;
}

/* What ProtectHome= and PrivateTmp= of the unit hide; NULL: it is not below that. */
static const char *hidden_of(const char *data_dir)
{
	static const char *const hidden[] = {"/home", "/root", "/run/user", "/tmp", "/var/tmp"};

	for (size_t i = 0; i < ARRAY_COUNT(hidden); i++)
		if (is_below(data_dir, hidden[i]))
			return hidden[i];
	return NULL;
}

#define HIDDEN                                                                                     \
	"--data %s: the systemd unit pxecluster cannot access %s; choose another directory, "      \
	"such as /srv/pxecluster"

int unit_paths_check(const struct ctl *ctl, const char *data_dir)
{
	const char *hidden = hidden_of(data_dir);

	return hidden == NULL ? CTL_OK : ctl_fail(ctl, CTL_USAGE, HIDDEN, data_dir, hidden);
}

void unit_paths_write(const struct ctl *ctl, const char *root, const char *data_dir)
{
	char directory[PATH_BYTES], path[PATH_BYTES + sizeof DROP_IN_FILE], text[UNIT_PATHS_BYTES];
	int result;

	if (!unit_paths_has_unit(root) || unit_paths_text(data_dir, text)[0] == '\0')
		return;
	if (hidden_of(data_dir) != NULL) {
		ctl_hint(ctl, HIDDEN, data_dir, hidden_of(data_dir));
		return;
	}
	snprintf(directory, sizeof directory, "%s" DROP_IN_DIRECTORY, root);
	snprintf(path, sizeof path, "%s/" DROP_IN_FILE, directory);
	result = write_file(directory, path, text);
	if (result == 0) {
		ctl_note(ctl, "  %s lets the unit write to %s", path, data_dir);
	} else {
		ctl_hint(ctl,
			"cannot write %s (%s). The unit needs it to write to %s; create it "
			"with these lines, then run: systemctl daemon-reload\n"
			"%s",
			path, strerror(-result), data_dir, text);
	}
}
