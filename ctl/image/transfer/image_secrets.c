#include "ctl/image/transfer/image_secrets.h"

#include "ctl/cli/command.h"
#include "ctl/image/media/key_scan.h"
#include "ctl/image/transfer/image_guard.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/profile/root_args.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SECRETS_SHOWN 30

struct secrets {
	struct ctl *ctl;
	const struct image_files *files;
	struct key_scan scan;
	size_t public_index; /* of the file for which has_public_sibling() last searched, plus one */
	bool has_public;
	bool has_current;
	const Pxe__ImageVersion *current; /* NULL: the image is new */
	struct strbuf list;
	size_t count;
};

static bool is_world_readable(const char *source)
{
	struct stat st;

	return stat(source, &st) != 0 || (st.st_mode & S_IROTH) != 0;
}

static bool have_same_source(const struct image_files *files, size_t a, size_t b)
{
	const size_t bytes = strlen(files->sources[a]) - strlen(files->version->files[a]->path);

	return bytes == strlen(files->sources[b]) - strlen(files->version->files[b]->path) &&
	       strncmp(files->sources[a], files->sources[b], bytes) == 0;
}

/* If no file of a source is world-readable, the modes only reflect the umask. */
static bool has_public_sibling(struct secrets *secrets, size_t index)
{
	const struct image_files *files = secrets->files;

	if (secrets->public_index != 0 && have_same_source(files, secrets->public_index - 1, index))
		return secrets->has_public;
	secrets->public_index = index + 1;
	secrets->has_public = false;
	for (size_t i = 0; i < files->version->n_files && !secrets->has_public; i++)
		secrets->has_public =
			have_same_source(files, i, index) && is_world_readable(files->sources[i]);
	return secrets->has_public;
}

/* Distributions make their kernels and initrds private, so the mode of a large file means nothing. */
static bool is_private(struct secrets *secrets, size_t index)
{
	const struct image_files *files = secrets->files;
	const uint64_t bytes = files->version->files[index]->bytes;

	return bytes > 0 && bytes <= KEY_SCAN_FILE_BYTES && !files->is_download[index] &&
	       !is_world_readable(files->sources[index]) && has_public_sibling(secrets, index) &&
	       image_files_look_up(files->version, ROOT_IMAGE_FACTS) == NULL;
}

static bool is_allowed(const struct ctl *ctl, const char *path)
{
	bool is_found = false;
	size_t iterator = 0;
	const char *given;

	while (!is_found && ctl->publishing != NULL &&
		(given = command_next(ctl->publishing, "publish", &iterator)) != NULL) {
		given += strncmp(given, "./", 2) == 0 ? 2 : strspn(given, "/");
		char *pattern = mem_printf("%.*s",
			(int)strlen(given) - (given[0] != '\0' && strchr(given, '\0')[-1] == '/'),
			given);

		is_found =
			strcmp(pattern, path) == 0 || fnmatch(pattern, path, FNM_LEADING_DIR) == 0;
		free(pattern);
	}
	return is_found;
}

/* `file` is the path in the image, which differs from `path` for a root. */
static int add_secret(struct secrets *secrets, const char *file, const char *path, const char *kind)
{
	struct ctl *ctl = secrets->ctl;
	int result = CTL_OK;

	if (is_allowed(ctl, path))
		return CTL_OK;
	if (!secrets->has_current)
		result =
			image_guard_current(ctl, secrets->files->version->image, &secrets->current);
	secrets->has_current = true;
	if (image_files_look_up(secrets->current, file) == NULL && secrets->count++ < SECRETS_SHOWN)
		strbuf_printf(&secrets->list, "\n    %s (%s)", path, kind);
	return result;
}

static int check_note(struct secrets *secrets, const char *file, const char *source)
{
	char *text, error[256];

	if (file_read_text(source, KEY_SCAN_FILE_BYTES, &text, error, sizeof error) != 0)
		return ctl_fail(secrets->ctl, CTL_REFUSED, "%s", error);
	char *kind = text;
	const char *path = strsep(&kind, "\n");
	const int result =
		add_secret(secrets, file, path, kind != NULL ? strsep(&kind, "\n") : "secret");

	free(text);
	return result;
}

static int check_file(struct secrets *secrets, size_t index)
{
	const Pxe__ImageFile *file = secrets->files->version->files[index];
	const char *source = secrets->files->sources[index];
	struct key_scan *scan = &secrets->scan;
	const size_t count = scan->count;

	if (strncmp(file->path, IMAGE_SECRETS_NOTE, strlen(IMAGE_SECRETS_NOTE)) == 0)
		return check_note(secrets, file->path, source);
	key_scan_add_file(scan, file->path, source, file->bytes);
	if (scan->count > count)
		return add_secret(
			secrets, file->path, scan->found[count].path, scan->found[count].kind);
	return is_private(secrets, index)
		       ? add_secret(secrets, file->path, file->path, "not world-readable")
		       : CTL_OK;
}

int image_secrets_check(struct ctl *ctl, const struct image_files *files)
{
	struct secrets secrets = {.ctl = ctl, .files = files};
	int result = CTL_OK;

	/* These files are public already. */
	if (files->version->origin != NULL || files->is_derived)
		return CTL_OK;
	for (size_t i = 0; i < files->version->n_files && result == CTL_OK; i++)
		result = check_file(&secrets, i);
	key_scan_warn(ctl, &secrets.scan);
	if (secrets.count > SECRETS_SHOWN)
		strbuf_printf(&secrets.list, "\n    and %zu more", secrets.count - SECRETS_SHOWN);
	if (result == CTL_OK && secrets.count > 0)
		result = ctl_fail_as(ctl, CTL_REFUSED, CODE(secrets_published),
			"image %s was not pushed, because anyone on the network could read these files:%s",
			files->version->image, secrets.list.text);
	free(secrets.list.text);
	key_scan_fini(&secrets.scan);
	return result;
}
