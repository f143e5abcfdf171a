#include "proto/codec/file_modes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SUFFIX          ".tmpl"
#define ARROW           " -> "
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

static bool is_owner(const char *owner)
{
	const size_t user = strspn(owner, NAME_CHARACTERS);
	const char *group = owner + user + 1;

	return user > 0 && owner[0] != '-' && owner[user] == ':' && group[0] != '\0' &&
	       group[strspn(group, NAME_CHARACTERS)] == '\0';
}

static const char *read_path(char *path, struct file_mode *entry)
{
	char *arrow = strstr(path, ARROW);

	if (arrow != NULL) {
		*arrow = '\0';
		if (strlen(arrow + strlen(ARROW)) >= sizeof entry->target)
			return "the target of the link is too long";
		strcpy(entry->target, arrow + strlen(ARROW));
	}
	path += strncmp(path, "./", 2) == 0 ? 2 : strspn(path, "/");
	char *end = strchr(path, '\0');

	entry->is_directory = arrow == NULL && end > path && end[-1] == '/';
	end -= entry->is_directory;
	*end = '\0';
	if (!manifest_path_is_plain(path) || end[-1] == ' ')
		return "a path has at most 255 bytes, no backslash or '..', and no space at its end";
	strcpy(entry->path, path);
	return NULL;
}

const char *file_modes_read(const char **text, struct file_mode *ret_entry)
{
	size_t bytes = strcspn(*text, "\n");
	char line[3 * MANIFEST_PATH_MAX], mode[5];
	int path_at = 0;

	*ret_entry = (struct file_mode){0};
	snprintf(line, sizeof line, "%.*s", (int)bytes, *text);
	*text += bytes + ((*text)[bytes] != '\0');
	for (bytes = strlen(line); bytes > 0 && strchr(" \t", line[bytes - 1]) != NULL;)
		line[--bytes] = '\0';
	if (sscanf(line, " %4[0-7]%*[ \t]%71s %n", mode, ret_entry->owner, &path_at) != 2 ||
		!is_owner(ret_entry->owner) || line[path_at] == '\0')
		return "write the mode, the owner and the path, as in: 0400 munge:munge etc/munge/munge.key.tmpl";
	ret_entry->mode = (unsigned)strtoul(mode, NULL, 8);
	return read_path(line + path_at, ret_entry);
}

void file_modes_write(const struct file_mode *entry, struct strbuf *out)
{
	strbuf_printf(out, "%04o %s %s%s%s\n", entry->mode, entry->owner, entry->path,
		entry->is_directory        ? "/"
		: entry->target[0] != '\0' ? ARROW
					   : "",
		entry->target);
}

bool file_modes_is_template(const struct file_mode *entry)
{
	const char *name = basename(entry->path), *dot = strrchr(name, '.');

	return !entry->is_directory && entry->target[0] == '\0' && dot != NULL && dot != name &&
	       strcmp(dot, SUFFIX) == 0;
}

size_t file_modes_installed_bytes(const struct file_mode *entry)
{
	return strlen(entry->path) - (file_modes_is_template(entry) ? strlen(SUFFIX) : 0);
}
