#include "ctl/import/compare/import_root.h"

#include "ctl/image/media/image_hash.h"
#include "proto/base/file.h"

#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <fts.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONFIG_BYTES_MAX (1u << 20)
#define SEPARATORS       " \t\r\"'=,;()"
#define LOADING_WORDS    "@(kernel|linux?(16|efi)|initrd?(16|efi)|include|config?(file)|source|chain)"
#define REQUESTED_NAMES                                                                            \
	"@(@(pxelinux.cfg/|grub.cfg-)+([0-9a-f:-])|pxelinux.cfg/default|grub.cfg|autoexec.ipxe|*??[:-]??[:-]??[:-]??[:-]??[:-]??.ipxe)"
#define NO_USER ((uid_t)-1)

struct import_root {
	struct old *old;
	char *directory; /* with a final slash */
	bool is_dnsmasq, lowers_case, needs_owner;
	uid_t user, other_user; /* the server runs as one of them */
};

static uid_t find_user(const char *name)
{
	const struct passwd *user = name != NULL ? getpwnam(name) : NULL;

	return user != NULL ? user->pw_uid : NO_USER;
}

struct import_root *import_root_open(struct old *old, const char *directory)
{
	struct import_root *root = import_alloc(old->im, sizeof *root);
	const size_t bytes = strlen(directory);

	root->old = old;
	root->directory = import_text(
		old->im, "%s%s", directory, bytes == 0 || directory[bytes - 1] == '/' ? "" : "/");
	root->is_dnsmasq = strcmp(old->server, "dnsmasq") == 0 && !old->has_no_tftp;
	root->user = root->other_user = find_user(root->is_dnsmasq ? old->tftp_user : NULL);
	root->lowers_case = root->is_dnsmasq && old->tftp_lowers_case;
	root->needs_owner = root->is_dnsmasq && old->tftp_needs_owner && root->user != 0;
	/* dnsmasq's default is nobody, but distributions name their own user on its command line. */
	if (root->needs_owner && old->tftp_user == NULL) {
		root->user = find_user("nobody");
		root->other_user = find_user("dnsmasq");
	}
	return access(root->directory, R_OK | X_OK) == 0 ? root : NULL;
}

/* ---- one name */

/* As root, dnsmasq enters every directory, but sends only world-readable files. */
static bool is_permitted(const struct import_root *root, const struct stat *st)
{
	const bool is_owner = st->st_uid == root->user || st->st_uid == root->other_user;

	if (S_ISDIR(st->st_mode))
		return root->user == 0 || (st->st_mode & (is_owner ? S_IXUSR : S_IXOTH)) != 0;
	if (root->needs_owner && !is_owner)
		return false;
	return (st->st_mode & (is_owner && root->user != 0 ? S_IRUSR : S_IROTH)) != 0;
}

/* Checks the directories of `path` that end behind its first `from` bytes. */
static bool may_enter(const struct import_root *root, char *path, size_t from)
{
	bool may = true;
	struct stat st;

	for (char *slash = path + from; may && (slash = strchr(slash, '/')) != NULL; slash++) {
		*slash = '\0';
		may = stat(path, &st) == 0 && is_permitted(root, &st);
		*slash = '/';
	}
	return may;
}

/* A link may lead into a directory that the server cannot enter. */
static bool may_reach(const struct import_root *root, char *path)
{
	char top[PATH_MAX], real[PATH_MAX];

	if (realpath(root->directory, top) == NULL || realpath(path, real) == NULL)
		return false;
	const size_t bytes = strlen(top);

	return may_enter(root, path, strlen(root->directory)) &&
	       may_enter(root, real,
		       strncmp(real, top, bytes) == 0 && real[bytes] == '/' ? bytes + 1 : 1);
}

/* Returns false if the server rejects the name itself. */
static bool map_name(const struct import_root *root, const char *name, char ret_path[PATH_MAX])
{
	const char *prefix = root->old->tftp_root;

	if (snprintf(ret_path, PATH_MAX, "%s%s", root->directory, name) >= PATH_MAX)
		return false;
	char *own = ret_path + strlen(root->directory);

	if (!root->is_dnsmasq)
		return true;
	for (char *c = own; *c != '\0'; c++)
		*c = (char)(*c == '\\' ? '/' : root->lowers_case ? tolower((unsigned char)*c) : *c);
	const size_t bytes = prefix != NULL ? strlen(prefix) : 0;

	if (bytes > 0 && own[0] == '/' && strncmp(own, prefix, bytes) == 0 &&
		(prefix[bytes - 1] == '/' || own[bytes] == '/'))
		memmove(own, own + bytes, strlen(own + bytes) + 1);
	return strstr(own - 1, "/../") == NULL;
}

const uint8_t *import_root_find(struct import_root *root, const char *name)
{
	char path[PATH_MAX], key[48];
	struct stat st;

	if (!map_name(root, name, path) || stat(path, &st) != 0 || !S_ISREG(st.st_mode)) {
		errno = ENOENT;
		return NULL;
	}
	if (!is_permitted(root, &st) || !may_reach(root, path)) {
		errno = EACCES;
		return NULL;
	}
	snprintf(key, sizeof key, "%jx %jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	struct image_hash *hash = import_get(root->old->im, "old file", key, sizeof *hash);

	if (hash->source == NULL) {
		hash->source = import_text(root->old->im, "%s", path);
		(void)image_hash_one(hash);
	}
	errno = EIO;
	return hash->error == 0 ? hash->sha256 : NULL;
}

/* ---- all names */

/* A name is relative to the root or to the loader, which may be in any directory above `config`. */
static void visit_word(
	const struct import_root_visitor *visitor, const char *config, const char *word)
{
	char name[PATH_MAX];

	if (strncmp(word, "tftp://", 7) == 0)
		word += 7 + strcspn(word + 7, "/");
	else if (strncmp(word, "::", 2) == 0)
		word += 2;
	visitor->on_name(visitor->ctx, word, config);
	for (const char *slash = config; (slash = strchr(slash, '/')) != NULL; slash++) {
		snprintf(name, sizeof name, "%.*s/%s", (int)(slash - config), config, word);
		visitor->on_name(visitor->ctx, name, config);
	}
}

static void visit_line(const struct import_root_visitor *visitor, const char *config, char *line)
{
	const char *previous = "";
	char *rest;

	/* A path on GRUB's device (http,HOST) is not one of the TFTP root. */
	for (char *url = line; (url = strstr(url, "(http")) != NULL;)
		memset(url, ' ', strcspn(url, " \t"));
	for (const char *word = strtok_r(line, SEPARATORS, &rest); word != NULL && word[0] != '#';
		previous = word, word = strtok_r(NULL, SEPARATORS, &rest))
		if (strpbrk(word, "/\\.") != NULL ||
			fnmatch(LOADING_WORDS, previous, FNM_EXTMATCH | FNM_CASEFOLD) == 0)
			visit_word(visitor, config, word);
}

/* Loaders request an IP address in capitals, and their other names in small letters. */
static void visit_as_requested(const struct import_root_visitor *visitor, const char *path)
{
	const int flags = FNM_EXTMATCH | FNM_CASEFOLD;
	char name[PATH_MAX];

	snprintf(name, sizeof name, "%s", path);
	char *tail = strcasestr(name, "pxelinux.cfg/");

	if (tail == NULL)
		tail = basename(name);
	if (fnmatch(REQUESTED_NAMES, tail, flags) != 0)
		return;
	for (char *c = tail; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	if (fnmatch("@(pxelinux.cfg/|grub.cfg-)+([0-9a-f])", tail, flags) == 0)
		for (char *c = name + strlen(name) - 1; isxdigit((unsigned char)*c); c--)
			*c = (char)toupper((unsigned char)*c);
	visitor->on_name(visitor->ctx, name, NULL);
}

static void visit_file(
	const struct import_root_visitor *visitor, const FTSENT *entry, const char *path)
{
	char *text, *rest;
	size_t bytes;

	visitor->on_name(visitor->ctx, path, NULL);
	visit_as_requested(visitor, path);
	if (entry->fts_statp->st_size > CONFIG_BYTES_MAX ||
		file_read(entry->fts_path, CONFIG_BYTES_MAX, &text, &bytes) != 0)
		return;
	if (strlen(text) == bytes)
		for (char *line = strtok_r(text, "\n", &rest); line != NULL;
			line = strtok_r(NULL, "\n", &rest))
			visit_line(visitor, path, line);
	free(text);
}

static int compare_entries(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

void import_root_walk(struct import_root *root, const struct import_root_visitor *visitor)
{
	FTS *walk = fts_open((char *[]){root->directory, NULL}, FTS_LOGICAL, compare_entries);

	if (walk == NULL) {
		visitor->on_gap(visitor->ctx, ".", "cannot be read here");
		return;
	}
	for (const FTSENT *entry; (entry = fts_read(walk)) != NULL;) {
		const char *path =
			entry->fts_level > 0 ? entry->fts_path + strlen(root->directory) : ".";

		if (entry->fts_info == FTS_F)
			visit_file(visitor, entry, path);
		else if (entry->fts_info == FTS_DC)
			visitor->on_gap(
				visitor->ctx, path, "links to one of its parent directories");
		else if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR ||
			 entry->fts_info == FTS_NS)
			visitor->on_gap(visitor->ctx, path, "cannot be read here");
	}
	fts_close(walk);
}
