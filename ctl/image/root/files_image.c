#include "ctl/image/root/files_image.h"

#include "ctl/cli/charset.h"
#include "ctl/cli/text_file.h"
#include "ctl/image/transfer/image_guard.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text_copy.h"
#include "proto/codec/file_modes.h"
#include "proto/diag/codes/variable.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"

#include <grp.h>
#include <limits.h>
#include <locale.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ENTRIES_MAX 2000 /* so that the version's record lists them */

struct files_item {
	struct file_mode entry;
	char *data; /* of a regular file, and then a NUL */
	size_t bytes;
	bool has_secret;
};

struct files_tree {
	const struct ctl *ctl;
	const char *name;
	int64_t uid, gid; /* that stand for root; -1: those of the first entry */
	struct files_item *items;
	size_t count, bytes;
	char *overrides; /* the source's own list */
};

static int refuse_file(const struct files_tree *tree, const char *path, const char *why)
{
	return ctl_fail(
		tree->ctl, CTL_USAGE, "%s/%s: %s; nothing was pushed", tree->name, path, why);
}

/* ---- the source */

/* A name goes before a number, because the machine may have other numbers. */
static void add_owner(struct strbuf *out, int64_t id, int64_t root_id, const char *name)
{
	if (id == 0 || id == root_id)
		strbuf_item(out, ":", "root");
	else if (name != NULL && name[0] != '\0')
		strbuf_item(out, ":", "%s", name);
	else
		strbuf_item(out, ":", "%lld", (long long)id);
}

/* sshd and others refuse files that a group may write, as a checkout with umask 002 has them. */
static struct file_mode describe_entry(struct files_tree *tree, struct archive_entry *entry)
{
	const bool is_on_disk = archive_entry_sourcepath(entry) != NULL;
	const int64_t uid = archive_entry_uid(entry), gid = archive_entry_gid(entry);
	const struct passwd *user = is_on_disk ? getpwuid((uid_t)uid) : NULL;
	const struct group *group = is_on_disk ? getgrgid((gid_t)gid) : NULL;
	struct file_mode mode = {.mode = archive_entry_perm(entry),
		.is_directory = archive_entry_filetype(entry) == AE_IFDIR};
	struct strbuf owner = strbuf_over(mode.owner, sizeof mode.owner);

	if (tree->uid < 0) {
		tree->uid = uid;
		tree->gid = gid;
	}
	add_owner(
		&owner, uid, tree->uid, user != NULL ? user->pw_name : archive_entry_uname(entry));
	add_owner(&owner, gid, tree->gid,
		group != NULL ? group->gr_name : archive_entry_gname(entry));
	if (strcmp(mode.owner, "root:root") == 0 && (mode.mode & S_ISVTX) == 0)
		mode.mode &= mode.is_directory ? 0755 : ~022u;
	text_copy(mode.path, sizeof mode.path, archive_entry_pathname(entry));
	if (archive_entry_filetype(entry) == AE_IFLNK)
		text_copy(mode.target, sizeof mode.target, archive_entry_symlink(entry));
	return mode;
}

static int read_content(
	struct files_tree *tree, struct root_source *source, size_t bytes, struct files_item *item)
{
	ssize_t got = 0;

	tree->bytes += bytes;
	if (tree->bytes > TEMPLATE_SYSTEM_MAX)
		return refuse_file(tree, item->entry.path,
			"a machine's files have at most 8 MiB in all. Put large files into its root");
	item->data = mem_calloc(bytes + 1, 1);
	while (item->bytes < bytes &&
		(got = root_source_read(source, item->data + item->bytes, bytes - item->bytes)) > 0)
		item->bytes += (size_t)got;
	return got >= 0 ? CTL_OK : CTL_USAGE;
}

struct name_check {
	struct files_item *item;
	struct template_place place;
	char error[200];
};

static bool check_value_name(
	void *ctx, const char *name, struct template_place place, bool is_section)
{
	struct name_check *check = ctx;

	(void)is_section;
	check->item->has_secret |= template_name_secret(name) != NULL;
	if (template_name_is_known(name) || template_name_secret(name) != NULL ||
		template_name_group(name) != NULL || strcmp(name, TEMPLATE_NAME_HOSTS) == 0)
		return true;
	check->place = place;
	snprintf(check->error, sizeof check->error,
		"{{%s}} is not a known value; your own are {{vars.NAME}} and {{secret.NAME}}",
		name);
	return false;
}

/* A file with a secret that everyone could read becomes private. */
static int check_template(const struct files_tree *tree, struct files_item *item)
{
	struct name_check check = {.item = item};
	char *text = item->data;

	item->data = NULL;
	if (text_file_decode(text, item->bytes, &item->data, &item->bytes, check.error,
		    sizeof check.error) != 0)
		return refuse_file(tree, item->entry.path, check.error);
	if (template_check_syntax(item->data, &check.place, check.error, sizeof check.error) == 0)
		template_each_name(item->data, check_value_name, &check);
	if (check.error[0] != '\0')
		return ctl_fail_as(tree->ctl, CTL_USAGE, CODE(template_invalid), "%s/%s:%u: %s",
			tree->name, item->entry.path, check.place.line, check.error);
	if (item->has_secret && (item->entry.mode & S_IROTH) != 0)
		item->entry.mode &= ~077u;
	return CTL_OK;
}

static int read_entry(
	struct files_tree *tree, struct root_source *source, struct archive_entry *entry)
{
	const char *path = archive_entry_pathname(entry);
	const mode_t type = archive_entry_filetype(entry);

	if (strcmp(path, ".git") == 0 || strncmp(path, ".git/", strlen(".git/")) == 0)
		return CTL_OK;
	if (tree->count == ENTRIES_MAX)
		return refuse_file(tree, path, "an image of files has at most 2000 entries");
	if (root_path_is_void(path))
		return refuse_file(tree, path, "the machine mounts another file system there");
	if ((type != AE_IFREG && type != AE_IFDIR && type != AE_IFLNK) ||
		archive_entry_hardlink(entry) != NULL)
		return refuse_file(tree, path, "it is not a file, a directory or a symbolic link");
	struct files_item *item = ARRAY_APPEND(tree->items, tree->count);
	struct strbuf line = {0};
	struct file_mode stored;

	*item = (struct files_item){.entry = describe_entry(tree, entry)};
	file_modes_write(&item->entry, &line);
	const char *flaw = file_modes_read(&(const char *){line.text}, &stored);

	free(line.text);
	if (flaw != NULL || strcmp(stored.path, path) != 0 ||
		(type == AE_IFLNK && strcmp(stored.target, archive_entry_symlink(entry)) != 0))
		return refuse_file(tree, path,
			"its name, owner or target is too long, or has a backslash, a control character or ' -> '");
	int result = type == AE_IFREG
			     ? read_content(tree, source, (size_t)archive_entry_size(entry), item)
			     : CTL_OK;

	if (result == CTL_OK && file_modes_is_template(&item->entry))
		result = check_template(tree, item);
	else if (result == CTL_OK && type == AE_IFREG && (item->entry.mode & S_IXUSR) != 0 &&
		 strncmp(item->data, "#!", 2) == 0 &&
		 item->data[strcspn(item->data, "\r\n")] == '\r')
		result = refuse_file(tree, path,
			"this script has Windows line ends, so it would not run. Save it with LF");
	if (result == CTL_OK && strcmp(path, FILE_MODES) == 0) {
		tree->overrides = item->data;
		tree->count--;
	}
	return result;
}

/* ---- the source's own list */

static bool have_same_path(const struct file_mode *one, const struct file_mode *other)
{
	const size_t bytes = file_modes_installed_bytes(one);

	return bytes == file_modes_installed_bytes(other) &&
	       strncmp(one->path, other->path, bytes) == 0;
}

/* Returns NULL, or what is wrong with the line. */
static const char *apply_override(struct files_tree *tree, const char *line)
{
	struct file_mode wanted;
	const char *flaw = file_modes_read(&line, &wanted);

	for (size_t i = 0; flaw == NULL && i < tree->count; i++) {
		struct file_mode *entry = &tree->items[i].entry;

		if (have_same_path(entry, &wanted)) {
			entry->mode = wanted.mode;
			strcpy(entry->owner, wanted.owner);
			return NULL;
		}
	}
	if (flaw != NULL || (!wanted.is_directory && wanted.target[0] == '\0'))
		return flaw != NULL ? flaw
				    : "there is no such file. Correct the path, or remove the line";
	if (tree->count == ENTRIES_MAX)
		return "an image of files has at most 2000 entries";
	*ARRAY_APPEND(tree->items, tree->count) = (struct files_item){.entry = wanted};
	return NULL;
}

static int apply_overrides(struct files_tree *tree)
{
	char why[200], place[32], *text, *rest = tree->overrides;
	const char *line, *flaw = NULL;
	unsigned number = 0;

	tree->overrides = NULL;
	if (text_file_decode(rest, strlen(rest), &text, &(size_t){0}, why, sizeof why) != 0)
		return refuse_file(tree, FILE_MODES, why);
	for (rest = text; flaw == NULL && (line = strsep(&rest, "\n")) != NULL;) {
		line += strspn(line, " \t");
		snprintf(place, sizeof place, FILE_MODES ":%u", ++number);
		if (line[0] != '#' && line[0] != '\0')
			flaw = apply_override(tree, line);
	}
	free(text);
	return flaw == NULL ? CTL_OK : refuse_file(tree, place, flaw);
}

/* ---- the image */

static int compare_items(const void *a, const void *b)
{
	return strcmp(((const struct files_item *)a)->entry.path,
		((const struct files_item *)b)->entry.path);
}

static int check_items(const struct files_tree *tree)
{
	for (size_t i = 0; i < tree->count; i++) {
		const struct file_mode *entry = &tree->items[i].entry;

		if (strcmp(entry->path, "etc") == 0 && (entry->mode & S_IXOTH) == 0)
			return refuse_file(tree, entry->path,
				"only its owner may read it, and the machines would get these modes. Run chmod -R go+rX on the files that are public");
		for (size_t k = 0; file_modes_is_template(entry) && k < i; k++)
			if (have_same_path(entry, &tree->items[k].entry))
				return refuse_file(tree, entry->path,
					"the same file also exists without .tmpl. Remove one");
	}
	return tree->count > 0 ? CTL_OK : ctl_fail(tree->ctl, CTL_USAGE, "%s is empty", tree->name);
}

/* The copy is private if the file is, so that the push refuses to publish it (image_push.c). */
static int store_file(
	const struct files_tree *tree, const struct files_item *item, struct root_image *image)
{
	const bool is_public = item->has_secret || (item->entry.mode & S_IROTH) != 0;
	char *copy = mem_printf("%s/%s", image->tree.path, item->entry.path),
	     *slash = strrchr(copy, '/');
	char error[PATH_MAX];

	*slash = '\0';
	(void)file_make_directories(copy, 0700, 0700);
	*slash = '/';
	const int err = file_replace(
		copy, is_public ? 0644 : 0600, item->data, item->bytes, error, sizeof error);

	image_files_add(&image->files, &image->file_count, item->entry.path, copy, item->bytes);
	free(copy);
	return err == 0 ? CTL_OK : ctl_fail(tree->ctl, CTL_REFUSED, "%s", error);
}

static int store_items(struct files_tree *tree, struct root_image *image)
{
	struct strbuf list = {0};

	ARRAY_SORT(tree->items, tree->count, compare_items);
	int result = check_items(tree);

	for (size_t i = 0; result == CTL_OK && i < tree->count; i++) {
		file_modes_write(&tree->items[i].entry, &list);
		if (tree->items[i].data != NULL)
			result = store_file(tree, &tree->items[i], image);
	}
	if (result == CTL_OK)
		result = store_file(tree,
			&(struct files_item){
				{.mode = 0644, .path = FILE_MODES}, list.text, list.bytes, false},
			image);
	free(list.text);
	image_files_sort(image->files, image->file_count);
	return result;
}

int files_image_make(const struct ctl *ctl, const char *source, struct root_image *ret_image)
{
	struct files_tree tree = {.ctl = ctl, .name = source, .uid = -1};
	locale_t before = uselocale(charset_utf8_locale());
	struct root_source *reader = NULL;
	struct archive_entry *entry;
	struct stat st;

	memset(ret_image, 0, sizeof *ret_image);
	if (stat(source, &st) == 0 && S_ISDIR(st.st_mode)) {
		tree.uid = st.st_uid;
		tree.gid = st.st_gid;
	}
	int result = root_source_open(ctl, source, source, &reader);

	while (result == CTL_OK && (result = root_source_next(reader, &entry)) == CTL_OK &&
		entry != NULL)
		result = read_entry(&tree, reader, entry);
	root_source_close(reader);
	uselocale(before);
	if (result == CTL_OK && tree.overrides != NULL)
		result = apply_overrides(&tree);
	if (result == CTL_OK)
		result = temp_tree_open(ctl, &ret_image->tree);
	if (result == CTL_OK)
		result = store_items(&tree, ret_image);
	for (size_t i = 0; i < tree.count; i++)
		free(tree.items[i].data);
	free(tree.items);
	free(tree.overrides);
	return result;
}

int files_image_is_implied(struct ctl *ctl, const char *image, const char *source, bool *is_files)
{
	const Pxe__ImageVersion *current = NULL;
	char *list = mem_printf("%s/" FILE_MODES, source);

	*is_files |= access(list, F_OK) == 0;
	free(list);
	const int result = *is_files ? CTL_OK : image_guard_current(ctl, image, &current);

	*is_files |= image_files_look_up(current, FILE_MODES) != NULL;
	return result;
}
