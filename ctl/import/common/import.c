#include "ctl/import/common/import.h"

#include "ctl/cli/text_file.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <assert.h>
#include <ctype.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_BYTES_MAX 63u
#define REMARK_BYTES   500u   /* longer ones are cut */
#define COMMENT_BYTES  32768u /* Further TODOs of one object are only in the report. */

struct named {
	const char *kind, *name;
	void *what;
};

struct ignored {
	const char *what;
	size_t count;
};

struct import {
	struct yaml_tree *tree;
	struct yaml_node *root;
	struct hash_table named;
	struct import_remark *remarks;
	struct ignored *ignored;
	size_t remark_count, ignored_count;
	unsigned files;
	bool no_files;
	struct import *part, *whole;
	size_t whole_remarks; /* of a part: how many remarks of the whole it knows */
};

struct import *import_new(void)
{
	static const char *const lists[] = {"subnets", "groups", "hosts"};
	struct import *im = mem_calloc(1, sizeof *im);

	im->tree = yaml_tree_new();
	im->root = yaml_tree_add(im->tree, NULL, YAML_MAP);
	yaml_set_plain(im->tree, im->root, "version", "1");
	yaml_map(im->tree, im->root, "cluster");
	for (size_t i = 0; i < ARRAY_COUNT(lists); i++)
		yaml_list(im->tree, im->root, lists[i]);
	return im;
}

void import_free(struct import *im)
{
	if (im == NULL)
		return;
	if (im->part != NULL)
		hash_table_fini(&im->part->named);
	yaml_tree_free(im->tree);
	hash_table_fini(&im->named);
	free(im->remarks);
	free(im->ignored);
	free(im);
}

struct import *import_part(struct import *im)
{
	if (im->part == NULL) {
		im->part = import_alloc(im, sizeof *im->part);
		*im->part = (struct import){
			.tree = im->tree, .root = im->root, .no_files = im->no_files, .whole = im};
	}
	return im->part;
}

bool import_has_files(const struct import *im)
{
	return !im->no_files;
}

struct yaml_tree *import_tree(const struct import *im)
{
	return im->tree;
}

struct yaml_node *import_root(struct import *im)
{
	return im->root;
}

struct yaml_node *import_cluster(struct import *im)
{
	return yaml_map(im->tree, im->root, "cluster");
}

void *import_alloc(struct import *im, size_t bytes)
{
	return yaml_tree_alloc(im->tree, bytes);
}

char *import_copy(struct import *im, const char *text, size_t bytes)
{
	return yaml_tree_copy(im->tree, text, bytes);
}

char *import_text(struct import *im, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	char *text = yaml_vformat(im->tree, format, args);
	va_end(args);
	return text;
}

void import_no_files(struct import *im)
{
	im->no_files = true;
}

/* Below a directory where servers have their configurations? */
static bool is_of_this_machine(const char *path)
{
	static const char *const places[] = {"/etc/", "/usr/", "/var/", "/opt/"};
	char *whole = realpath(path, NULL);
	const bool found =
		whole != NULL && text_begins_with_any(whole, places, ARRAY_COUNT(places));

	free(whole);
	return found;
}

/* NULL: it is not there. */
static const char *path_beside(struct import *im, const char *path, const char *file)
{
	const char *slash = strrchr(file, '/');
	int length = slash == NULL ? 0 : (int)(slash + 1 - file);

	for (path += strspn(path, "/"); *path != '\0'; path += strspn(path, "/")) {
		const char *beside = import_text(im, "%.*s%s", length, file, path);

		if (access(beside, F_OK) == 0)
			return beside;
		path += strcspn(path, "/");
	}
	return NULL;
}

const char *import_path(struct import *im, const char *path, struct import_at at)
{
	if (im->no_files || at.file == NULL || strlen(path) >= PATH_MAX)
		return path;
	bool is_here = access(path, F_OK) == 0;
	if (is_here && is_of_this_machine(at.file))
		return path;
	const char *beside = path_beside(im, path, at.file);
	if (is_here && beside == NULL && path[0] == '/')
		import_remark(im, IMPORT_TODO, at, NULL,
			"%s was read from this host. If it is not the old server's file, copy the "
			"right one next to this file and import again",
			path);
	else if (is_here && beside != NULL && !file_is_same(beside, path))
		import_remark(im, IMPORT_NOTE, at, NULL, "%s was read instead of this host's %s",
			beside, path);
	return beside != NULL ? beside : path;
}

char *import_open(struct import *im, const char *path, struct import_at at, size_t *ret_bytes)
{
	const struct import_at whole = {import_text(im, "%s", path), 0};
	char why[200] = "file access is disabled", *read, *text = NULL;

	if (!im->no_files && ++im->files > IMPORT_FILES_MAX) {
		snprintf(why, sizeof why, "more than %u files", IMPORT_FILES_MAX);
	} else if (!im->no_files && text_file_read(path, IMPORT_FILE_BYTES_MAX, &read, ret_bytes,
					    why, sizeof why) == 0) {
		text = import_copy(im, read, *ret_bytes);
		free(read);
	}
	if (text == NULL) {
		import_remark(im, IMPORT_LEFT_OUT, at.file != NULL ? at : whole, NULL,
			"%s cannot be read: %s", path, why);
	}
	return text;
}

/* --- which server a file belongs to, in case it is given to the wrong command --- */

#define LINES_LOOKED_AT 200u

/* Without blanks and comments of all three servers in front. */
static const char *skip_blank(const char *at)
{
	for (;;) {
		at += strspn(at, " \t\r\n");
		const char *end = strncmp(at, "/*", 2) == 0 ? strstr(at, "*/") : NULL;

		if (end != NULL)
			at = end + 2;
		else if (*at == '#' || strncmp(at, "//", 2) == 0)
			at += strcspn(at, "\n");
		else
			return at;
	}
}

/* NULL: nobody can tell. Kea's begins with '{'; statements of dhcpd end with one of ";{}"; dnsmasq's
 * lines are KEY or KEY=VALUE. */
static const char *server_of(const char *text)
{
	size_t dhcpd = 0, dnsmasq = 0;

	text = skip_blank(text);
	if (*text == '{')
		return "kea";
	for (size_t i = 0; i < LINES_LOOKED_AT && *text != '\0'; i++, text = skip_blank(text)) {
		size_t length = strcspn(text, "\n"), end = strcspn(text, "#\n");
		size_t key = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-");

		while (end > 0 && strchr(" \t\r", text[end - 1]) != NULL)
			end--;
		if (end > 0 && strchr(";{}", text[end - 1]) != NULL)
			dhcpd++;
		else if (key > 0 && (key == end || text[key + strspn(text + key, " \t")] == '='))
			dnsmasq++;
		text += length;
	}
	return dhcpd > 2 * dnsmasq ? "dhcpd" : dnsmasq > 2 * dhcpd ? "dnsmasq" : NULL;
}

bool import_is_of(struct import *im, const char *path, const char *text, const char *server)
{
	const char *found = server_of(text);

	if (found == NULL || strcmp(found, server) == 0)
		return true;
	import_remark(im, IMPORT_LEFT_OUT, (struct import_at){import_text(im, "%s", path), 0}, NULL,
		"this is a %s configuration; use pxectl import %s %s", found, found, path);
	return false;
}

/* --- named objects --- */

static uint32_t hash_of(const char *kind, const char *name)
{
	return hash_fnv32(hash_string(kind), name, strlen(name));
}

/* NULL if there is none. */
static struct named *find_named(const struct import *im, const char *kind, const char *name)
{
	uint32_t hash = hash_of(kind, name);
	struct named *at;
	size_t cursor = 0;

	while ((at = hash_table_next(&im->named, hash, &cursor)) != NULL)
		if (strcmp(at->name, name) == 0 && strcmp(at->kind, kind) == 0)
			break;
	return at;
}

const char *import_clean_name(struct import *im, const char *name)
{
	size_t length = strlen(name);
	char *clean = import_copy(im, name, length > NAME_BYTES_MAX ? NAME_BYTES_MAX : length);

	for (char *at = clean; *at != '\0'; at++)
		if (!isalnum((unsigned char)*at) && strchr("-_.", *at) == NULL)
			*at = '-';
	return clean[0] == '\0' ? "unnamed" : clean;
}

void *import_recall(const struct import *im, const char *kind, const char *name)
{
	const struct named *found = find_named(im, kind, name);

	return found == NULL ? NULL : found->what;
}

void import_remember(struct import *im, const char *kind, const char *name, void *what)
{
	struct named *at = find_named(im, kind, name);

	if (at == NULL) {
		at = import_alloc(im, sizeof *at);
		at->kind = import_text(im, "%s", kind);
		at->name = import_text(im, "%s", name);
		hash_table_put(&im->named, hash_of(kind, name), at);
	}
	at->what = what;
}

void *import_get(struct import *im, const char *kind, const char *name, size_t bytes)
{
	void *what = import_recall(im, kind, name);

	if (what == NULL) {
		what = import_alloc(im, bytes);
		import_remember(im, kind, name, what);
	}
	return what;
}

bool import_is_new(struct import *im, const char *kind, const char *name)
{
	if (import_recall(im, kind, name) != NULL)
		return false;
	import_remember(im, kind, name, im);
	return true;
}

struct yaml_node *import_named(struct import *im, const char *kind, const char *name)
{
	const char *clean = import_clean_name(im, name);
	struct yaml_node *node = import_recall(im, kind, clean);

	if (node == NULL) {
		node = yaml_tree_add(im->tree, yaml_list(im->tree, im->root, kind), YAML_MAP);
		yaml_set(im->tree, node, "name", clean);
		import_remember(im, kind, clean, node);
	}
	return node;
}

bool import_is_in(const struct yaml_node *object, const char *kind)
{
	return object->parent != NULL && object->parent->key != NULL &&
	       strcmp(object->parent->key->text, kind) == 0;
}

const char *import_free_name(struct import *im, const char *kind, const char *name)
{
	const char *clean = import_clean_name(im, name);
	const char *made, *numbers = import_text(im, "%s numbered", kind);
	unsigned *used;

	if (import_recall(im, kind, clean) == NULL)
		return clean;
	used = import_get(im, numbers, clean, sizeof *used);
	do
		made = import_text(im, "%.52s-%u", clean, ++*used + 1);
	while (import_recall(im, kind, made) != NULL);
	return made;
}

/* --- remarks --- */

static bool is_repeated(struct import *part, struct import_at at, const char *text)
{
	for (; part->whole_remarks < part->whole->remark_count; part->whole_remarks++) {
		const struct import_remark *remark = &part->whole->remarks[part->whole_remarks];

		import_is_first(part, remark->at, remark->text);
	}
	return !import_is_first(part, at, text);
}

void import_remark(struct import *im, enum import_remark_kind kind, struct import_at at,
	struct yaml_node *node, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	char *text = yaml_vformat(im->tree, format, args);
	va_end(args);
	/* What was read goes to terminals and into comments: one line, nothing that acts. */
	for (size_t bytes, i = 0, size = strlen(text); i < size; i += bytes) {
		bytes = text_utf8_bytes(text + i);
		if (bytes == 0 || text_is_control(text + i)) {
			bytes = bytes == 0 ? 1 : bytes;
			memset(text + i, '?', bytes);
		}
		if (i >= REMARK_BYTES && i + 3 < size) {
			strcpy(text + i, "...");
			break;
		}
	}
	if (im->whole != NULL && is_repeated(im, at, text))
		return;
	const struct import_remark remark = {kind, at, text, .is_harmless = im->whole != NULL};
	im = im->whole != NULL ? im->whole : im;
	ARRAY_PUSH(im->remarks, im->remark_count, remark);
	if (kind == IMPORT_TODO && node != NULL &&
		(node->todo == NULL || strlen(node->todo) < COMMENT_BYTES)) {
		node->todo = node->todo == NULL
				     ? import_text(im, "%s:%u: %s", at.file, at.line, text)
				     : import_text(im, "%s\n%s:%u: %s", node->todo, at.file,
					       at.line, text);
	}
}

void import_mark_harmless(struct import *im)
{
	if (im->remark_count > 0) /* The IPv6 part has no list of its own. */
		im->remarks[im->remark_count - 1].is_harmless = true;
}

bool import_is_first(struct import *im, struct import_at at, const char *what)
{
	char key[2 * REMARK_BYTES];

	snprintf(key, sizeof key, "%u %.*s %s", at.line, (int)REMARK_BYTES, what,
		at.file != NULL ? at.file : "");
	return import_is_new(im, "remarked", key);
}

void import_ignore(struct import *im, const char *what)
{
	size_t i = 0;

	im = im->whole != NULL ? im->whole : im;
	while (i < im->ignored_count && strcmp(im->ignored[i].what, what) != 0)
		i++;
	if (i == im->ignored_count)
		ARRAY_APPEND(im->ignored, im->ignored_count)->what = import_text(im, "%s", what);
	im->ignored[i].count++;
}

size_t import_remark_count(const struct import *im)
{
	return im->remark_count;
}

const struct import_remark *import_remark_at(const struct import *im, size_t index)
{
	assert(index < im->remark_count);
	return &im->remarks[index];
}

size_t import_count(const struct import *im, enum import_remark_kind kind)
{
	size_t count = 0;

	for (size_t i = 0; i < im->remark_count; i++)
		count += im->remarks[i].kind == kind ? 1 : 0;
	return count;
}

static int by_place(const void *a, const void *b)
{
	const struct import_remark *one = a, *other = b;
	int order = strcmp(one->at.file, other->at.file);

	if (order == 0)
		order = (one->at.line > other->at.line) - (one->at.line < other->at.line);
	return order != 0 ? order : strcmp(one->text, other->text);
}

static void report_size(const struct import *im, const char *kind, FILE *err)
{
	const struct yaml_node *list = yaml_child(im->root, kind);
	size_t size = list != NULL ? list->count : 0;

	/* Without the last letter when there is one. */
	fprintf(err, "%zu %.*s, ", size, (int)strlen(kind) - (size == 1 ? 1 : 0), kind);
}

void import_report(struct import *im, FILE *err)
{
	static const char *const words[] = {
		[IMPORT_NOTE] = "note", [IMPORT_TODO] = "TODO", [IMPORT_LEFT_OUT] = "left out"};

	ARRAY_SORT(im->remarks, im->remark_count, by_place);
	for (size_t i = 0; i < im->remark_count; i++) {
		const struct import_remark *remark = &im->remarks[i];

		fprintf(err, "%s:", remark->at.file);
		if (remark->at.line > 0)
			fprintf(err, "%u:", remark->at.line);
		fprintf(err, " %s (%s)\n", remark->text, words[remark->kind]);
	}
	for (size_t i = 0; i < im->ignored_count; i++)
		fprintf(err, "%s: %zu\n", im->ignored[i].what, im->ignored[i].count);
	report_size(im, "subnets", err);
	report_size(im, "groups", err);
	report_size(im, "hosts", err);
	report_size(im, "profiles", err);
	fprintf(err, "%zu left out, %zu to review (marked # TODO)\n",
		import_count(im, IMPORT_LEFT_OUT), import_count(im, IMPORT_TODO));
}

bool import_is_among(struct import *im, const char *word, const char *list)
{
	return strchr(word, ' ') == NULL && strstr(list, import_text(im, " %s ", word)) != NULL;
}

const char *import_lower(struct import *im, const char *text)
{
	char *lower = import_copy(im, text, strlen(text));

	for (char *at = lower; *at != '\0'; at++)
		*at = (char)tolower((unsigned char)*at);
	return lower;
}

bool import_netmask(uint32_t mask, unsigned *ret_prefix)
{
	unsigned prefix = 0;

	while (prefix < 32 && text_ip4_mask(prefix) != mask)
		prefix++;
	*ret_prefix = prefix;
	return text_ip4_mask(prefix) == mask;
}

void import_set_lease(struct import *im, struct yaml_node *map, const char *key, uint64_t seconds)
{
	char text[TEXT_DURATION_BYTES];
	bool endless = seconds >= UINT32_MAX;

	/* The longest that text and protocol both know; a machine asks again after half of it. */
	yaml_set(im->tree, map, key,
		text_duration_format((endless ? UINT64_C(365) * 86400 : seconds) * 1000, text));
	if (endless)
		import_ignore(
			im, "infinite lease times converted to one year (clients renew them)");
}

int import_write(const struct import *im, const char *from, FILE *out)
{
	fprintf(out, "# site.yaml, imported from %s. Review the lines marked TODO.\n", from);
	return yaml_write(im->root, out);
}
