#include "ctl/client/context.h"

#include "ctl/cli/directory.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CURRENT "current"

/* ---- where */

bool context_directory(char ret_path[CONTEXT_PATH_BYTES])
{
	const char *base = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
	int bytes = -1;

	if (base != NULL && base[0] == '/')
		bytes = snprintf(ret_path, CONTEXT_PATH_BYTES, "%s/pxectl", base);
	else if (home != NULL && home[0] == '/')
		bytes = snprintf(ret_path, CONTEXT_PATH_BYTES, "%s/.config/pxectl", home);
	/* With room for a name and a file in it. */
	return bytes > 0 && bytes < CONTEXT_PATH_BYTES - CONTEXT_NAME_MAX - 32;
}

static bool is_name(const char *name)
{
	size_t bytes = strlen(name);

	for (size_t i = 0; i < bytes; i++)
		if (!isalnum((unsigned char)name[i]) && (i == 0 || strchr("-_.", name[i]) == NULL))
			return false;
	return bytes > 0 && bytes <= CONTEXT_NAME_MAX && strcmp(name, CURRENT) != 0 &&
	       strncmp(name, CONTEXT_OWN, strlen(CONTEXT_OWN)) != 0;
}

/* DIRECTORY/NAME */
static bool path_of(const char *name, char ret_path[CONTEXT_PATH_BYTES])
{
	if (!context_directory(ret_path))
		return false;
	struct strbuf path = strbuf_resume(ret_path, CONTEXT_PATH_BYTES);
	strbuf_printf(&path, "/%s", name);
	return true;
}

bool context_path(const char *name, char ret_path[CONTEXT_PATH_BYTES])
{
	return is_name(name) && path_of(name, ret_path);
}

bool context_exists(const char *name)
{
	char path[CONTEXT_PATH_BYTES];

	return context_path(name, path) && file_is_directory(path);
}

int context_find(const struct ctl *ctl, const char *name, char ret_path[CONTEXT_PATH_BYTES])
{
	if (context_exists(name) && context_path(name, ret_path))
		return CTL_OK;
	return ctl_fail(
		ctl, CTL_NOT_FOUND, "there is no context '%s'; see: pxectl context list", name);
}

/* ---- which */

void context_current(char ret_name[CONTEXT_NAME_MAX + 1])
{
	char path[CONTEXT_PATH_BYTES], error[400], *text;

	ret_name[0] = '\0';
	if (!path_of(CURRENT, path) || file_read_text(path, 256, &text, error, sizeof error) != 0)
		return;
	text[strcspn(text, "\n")] = '\0';
	if (context_exists(text))
		snprintf(ret_name, CONTEXT_NAME_MAX + 1, "%s", text);
	free(text);
}

int context_use(const struct ctl *ctl, const char *name)
{
	char path[CONTEXT_PATH_BYTES], text[CONTEXT_NAME_MAX + 2], error[400];

	if (context_find(ctl, name, path) != CTL_OK || !path_of(CURRENT, path))
		return CTL_NOT_FOUND;
	snprintf(text, sizeof text, "%s\n", name);
	return file_replace_text(path, 0600, text, error, sizeof error) == 0
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_REFUSED, "%s", error);
}

size_t context_list(char ***ret_names)
{
	char path[CONTEXT_PATH_BYTES];
	DIR *directory = context_directory(path) ? opendir(path) : NULL;
	size_t count = 0;

	*ret_names = NULL;
	for (struct dirent *entry; directory != NULL && (entry = readdir(directory)) != NULL;)
		if (context_exists(entry->d_name))
			ARRAY_PUSH(*ret_names, count, mem_strdup(entry->d_name));
	if (directory != NULL)
		closedir(directory);
	ARRAY_SORT(*ret_names, count, text_compare);
	return count;
}

/* ---- making and removing */

static int write_files(const struct ctl *ctl, const char *path, const struct keyfile *own,
	const struct keyfile *api, const char *endpoints)
{
	struct keyfile public_api = *api;
	char file[CONTEXT_PATH_BYTES + 16], text[KEYFILE_TEXT_MAX], error[400];
	int result;

	public_api.has_secret = false;
	snprintf(file, sizeof file, "%s/" CONTEXT_OWN, path);
	result = keyfile_save(file, own, error, sizeof error);
	snprintf(file, sizeof file, "%s/" CONTEXT_API, path);
	if (result == 0 && keyfile_format(&public_api, false, text, sizeof text) > 0)
		result = file_replace_text(file, 0644, text, error, sizeof error);
	snprintf(file, sizeof file, "%s/" CONTEXT_ENDPOINTS, path);
	if (result == 0)
		result = file_replace_text(file, 0644, endpoints, error, sizeof error);
	return result == 0 ? CTL_OK : ctl_fail(ctl, CTL_REFUSED, "%s", error);
}

int context_add(const struct ctl *ctl, const char *name, const struct keyfile *own,
	const struct keyfile *api, const char *endpoints)
{
	char path[CONTEXT_PATH_BYTES], current[CONTEXT_NAME_MAX + 1];
	int result;

	if (!context_path(name, path)) {
		return ctl_fail(ctl, CTL_USAGE,
			"'%s' is not a valid context name, or $HOME is not set; use up to %d "
			"letters, digits, '-', '_' and '.'",
			name, CONTEXT_NAME_MAX);
	}
	if (context_exists(name)) {
		return ctl_fail(ctl, CTL_CONFLICT,
			"context '%s' already exists; choose another name, or first run: pxectl "
			"context remove %s",
			name, name);
	}
	result = directory_make(ctl, path, 0700, 0700);
	if (result == CTL_OK)
		result = write_files(ctl, path, own, api, endpoints);
	context_current(current);
	return result == CTL_OK && current[0] == '\0' ? context_use(ctl, name) : result;
}

int context_remove(const struct ctl *ctl, const char *name)
{
	static const char *const files[] = {
		CONTEXT_OWN, CONTEXT_OWN "_secret", CONTEXT_API, CONTEXT_ENDPOINTS};
	char path[CONTEXT_PATH_BYTES], file[CONTEXT_PATH_BYTES + 32];

	if (context_find(ctl, name, path) != CTL_OK)
		return CTL_NOT_FOUND;
	for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
		snprintf(file, sizeof file, "%s/%s", path, files[i]);
		unlink(file);
	}
	return rmdir(path) == 0 ? CTL_OK
				: ctl_fail(ctl, CTL_REFUSED, "%s: %s", path, strerror(errno));
}

int context_own_key(const struct ctl *ctl, struct keyfile *ret_key)
{
	char path[CONTEXT_PATH_BYTES], directory[CONTEXT_PATH_BYTES], error[400];
	int result;

	if (!context_directory(directory) || !path_of(CONTEXT_OWN, path))
		return ctl_fail(ctl, CTL_REFUSED,
			"cannot store the key: $HOME is not set to a usable path");
	result = keyfile_load_secret(path, ret_key, error, sizeof error);
	if (result == -ENOENT) {
		if (directory_make(ctl, directory, 0700, 0700) != CTL_OK)
			return CTL_REFUSED;
		result = keyfile_generate("own", ret_key);
		snprintf(error, sizeof error, CTL_NO_RANDOM);
		if (result == 0)
			result = keyfile_save(path, ret_key, error, sizeof error);
	}
	return result == 0 ? CTL_OK : ctl_fail(ctl, CTL_REFUSED, "%s", error);
}
