/* dnsmasq's files: lines of KEY=WORD,WORD; quotes, comments, includes. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define QUOTED_BLANK '\1' /* stands for a blank in quotes until the words are trimmed */

/* A file that is being read; the one that includes it waits below. */
struct open_file {
	const char *path;
	const char *rest;
	const char *as; /* what its lines are values of ("dhcp-host"); NULL: directives */
	unsigned line;
	struct open_file *below;
};

struct reader {
	struct dnsmasq *dn;
	struct open_file *top;
	bool failed;
	/* Lines that name files of hosts and options: dnsmasq reads these after all others. */
	struct dnsmasq_line **late;
	size_t late_count;
	bool is_late;
};

/* The line as dnsmasq reads it: comments go; in quotes '\' escapes, and everything but '"' stands
 * for itself. Commas that separate become NUL, so that quoted ones stay. Returns the length. */
static size_t clean_line(const char *line, size_t length, char *ret_clean, size_t *ret_quoted)
{
	static const char escaped[] = "\"\\tnebr", meant[] = "\"\\\t\n\033\b\r";
	size_t used = 0, words = 1;
	bool quoted = false, white = true;

	for (size_t i = 0; i < length; i++) {
		const char *code = quoted && line[i] == '\\' && i + 1 < length
					   ? memchr(escaped, line[i + 1], sizeof escaped - 1)
					   : NULL;

		if (code != NULL) {
			ret_clean[used++] = meant[code - escaped];
			i++;
		} else if (line[i] == '"') {
			quoted = !quoted;
			*ret_quoted = words;
		} else if (!quoted && line[i] == '#' && white) {
			break;
		} else {
			bool ends = !quoted && line[i] == ',';

			words += ends ? 1 : 0;
			ret_clean[used++] = ends                       ? '\0'
					    : quoted && line[i] == ' ' ? QUOTED_BLANK
								       : line[i];
		}
		white = line[i] == ' ' || line[i] == '\t';
	}
	while (used > 0 && (ret_clean[used - 1] == ' ' || ret_clean[used - 1] == '\t' ||
				   ret_clean[used - 1] == '\r'))
		used--;
	ret_clean[used] = '\0';
	return used;
}

static const char *restore_blanks(char *text)
{
	for (char *at = text; (at = strchr(at, QUOTED_BLANK)) != NULL;)
		*at = ' ';
	return text;
}

/* Without blanks around. */
static const char *trim(struct import *im, const char *text, size_t length)
{
	size_t blank = strspn(text, " \t");

	blank = blank < length ? blank : length;
	while (length > blank && (text[length - 1] == ' ' || text[length - 1] == '\t'))
		length--;
	return restore_blanks(import_copy(im, text + blank, length - blank));
}

/* Words are separated by NUL in `text`. */
static void split_words(struct import *im, const char *text, size_t size, struct dnsmasq_line *line)
{
	char *joined = import_copy(im, text, size);

	line->count = 1;
	for (size_t at = 0; at < size; at++) {
		if (text[at] == '\0') {
			joined[at] = ',';
			line->count++;
		}
	}
	restore_blanks(joined);
	line->words = import_alloc(im, line->count * sizeof *line->words);
	line->tails = import_alloc(im, line->count * sizeof *line->tails);
	for (size_t i = 0, at = 0; i < line->count; i++, at += strlen(text + at) + 1) {
		line->words[i] = trim(im, text + at, strlen(text + at));
		line->tails[i] = joined + at + strspn(text + at, " \t");
	}
}

/* NULL if it is too long. */
static struct dnsmasq_line *parse_line(
	struct reader *reader, char *clean, size_t size, size_t quoted)
{
	struct dnsmasq *dn = reader->dn;
	const struct open_file *file = reader->top;
	struct dnsmasq_line *line = import_alloc(dn->im, sizeof *line);
	const char *equals = memchr(clean, '=', size);

	line->at = (struct import_at){file->path, file->line};
	line->words = import_alloc(dn->im, sizeof *line->words); /* of a key alone */
	line->quoted = quoted;
	if (file->as != NULL) {
		line->key = strcmp(file->as, "ethers") == 0 ? "dhcp-host" : file->as;
		if (line->key != file->as) /* "aa:bb:cc:dd:ee:ff 10.0.0.1" */
			clean[strcspn(clean, " \t")] = '\0';
		split_words(dn->im, clean, size, line);
	} else {
		/* A key has no comma: what stands in front of one is what a person can look for. */
		line->key = trim(dn->im, clean, equals != NULL ? (size_t)(equals - clean) : size);
		line->key += strncmp(line->key, "--", 2) == 0 ? 2 : 0;
		if (equals != NULL)
			split_words(dn->im, equals + 1, size - (size_t)(equals + 1 - clean), line);
	}
	if (line->count > DNSMASQ_WORDS_MAX) {
		dnsmasq_left_out(dn, line, "%s: too long", line->key);
		return NULL;
	}
	return line;
}

/* Returns true if the file is to be read, which dnsmasq does once. A file of hosts or options that was also
 * an argument, or in a directory that was one, has been mistaken for directives, and is read again. */
static bool is_new_file(struct import *im, const char *path, const char *as)
{
	char *real = realpath(path, NULL);
	struct open_file *first =
		import_get(im, "dnsmasq file", real != NULL ? real : path, sizeof *first);
	const bool is_mistaken = first->path != NULL && first->as == NULL && as != NULL;

	free(real);
	if (is_mistaken)
		import_remember(im, "dnsmasq mistaken", first->path, first);
	else if (first->path != NULL)
		return false;
	*first = (struct open_file){.path = path, .as = as};
	return true;
}

static void push_text(struct reader *reader, const char *path, const char *text, const char *as)
{
	struct open_file *file = import_alloc(reader->dn->im, sizeof *file);

	*file = (struct open_file){
		import_text(reader->dn->im, "%s", path), text, as, 0, reader->top};
	reader->top = file;
}

static void push_file(struct reader *reader, const char *path, const char *as, struct import_at at)
{
	struct import *im = reader->dn->im;
	size_t bytes = 0;
	const char *text;

	if (!is_new_file(im, path, as)) {
		import_remark(im, IMPORT_NOTE, at.file != NULL ? at : (struct import_at){path, 0},
			NULL, "%s was already read", path);
		return;
	}
	text = import_open(im, path, at, &bytes);
	if (text != NULL && (at.file != NULL || import_is_of(im, path, text, "dnsmasq")))
		push_text(reader, path, text, as);
	else
		reader->failed |= at.file == NULL;
}

static int by_name_down(const void *a, const void *b)
{
	return strcmp(*(const char *const *)b, *(const char *const *)a);
}

static bool ends_with(const char *name, const char *ending)
{
	size_t length = strlen(name), size = strlen(ending);

	return size < length && strcmp(name + length - size, ending) == 0;
}

/* "*.conf": only these; ".bak": not these. The words behind the directory. Debian starts dnsmasq
 * such that it never reads what its packages leave beside a file. */
static bool is_wanted(const char *name, const char *const *rules, size_t count)
{
	static const char *const left[] = {".dpkg-old", ".dpkg-dist", ".dpkg-new", "~"};
	bool only = false, found = false;
	size_t length = strlen(name);

	for (size_t i = 0; i < ARRAY_COUNT(left); i++)
		if (ends_with(name, left[i]))
			return false;
	if (name[0] == '.' || (name[0] == '#' && name[length - 1] == '#'))
		return false;
	for (size_t i = 0; i < count; i++) {
		const char *ending = rules[i] + (rules[i][0] == '*' ? 1 : 0);
		bool is_it = ending[0] != '\0' && ends_with(name, ending);

		if (is_it && ending == rules[i])
			return false;
		only |= ending[0] != '\0' && ending != rules[i];
		found |= is_it;
	}
	return !only || found;
}

/* All files of a directory; they are read in the order of their names. */
static void push_directory(struct reader *reader, const char *path, const char *as,
	const char *const *rules, size_t rule_count, struct import_at at)
{
	struct import *im = reader->dn->im;
	const char **names = NULL;
	size_t count = 0;
	DIR *directory = opendir(path);
	struct dirent *entry;

	if (directory == NULL) { /* nor can it be opened as a file, which is told */
		push_file(reader, path, as, at);
		return;
	}
	while (count <= IMPORT_FILES_MAX && (entry = readdir(directory)) != NULL)
		if (is_wanted(entry->d_name, rules, rule_count))
			ARRAY_PUSH(names, count, import_text(im, "%s/%s", path, entry->d_name));
	closedir(directory);
	if (count == 0 && at.file != NULL)
		import_remark(im, IMPORT_NOTE, at, NULL, "%s contains no matching files", path);
	ARRAY_SORT(names, count, by_name_down);
	for (size_t i = 0; i < count; i++)

		if (file_is_regular(names[i]))
			push_file(reader, names[i], as, at);
	free(names);
}

/* Does the line name other files? Then these are read at once, or after all others. */
static bool include(struct reader *reader, struct dnsmasq_line *line)
{
	static const struct {
		const char *key, *as;
	} includes[] = {{"conf-file", NULL}, {"conf-dir", NULL}, {"dhcp-hostsfile", "dhcp-host"},
		{"dhcp-hostsdir", "dhcp-host"}, {"dhcp-optsfile", "dhcp-option"},
		{"dhcp-optsdir", "dhcp-option"}, {"read-ethers", "ethers"}};
	static const char *ethers[] = {"/etc/ethers"};
	size_t i = 0, count = ARRAY_COUNT(includes);

	while (i < count && strcmp(line->key, includes[i].key) != 0)
		i++;
	if (i + 1 == count) {
		line->words = ethers;
		line->count = 1;
	}
	if (i == count || line->count == 0 || line->words[0][0] == '\0')
		return false;
	if (includes[i].as != NULL && !reader->is_late) {
		ARRAY_PUSH(reader->late, reader->late_count, line);
		return true;
	}
	const char *path = import_path(reader->dn->im, line->words[0], line->at);
	if (file_is_directory(path))
		push_directory(
			reader, path, includes[i].as, line->words + 1, line->count - 1, line->at);
	else
		push_file(reader, path, includes[i].as, line->at);
	return true;
}

/* The next line of the file on top. */
static void read_line(struct reader *reader)
{
	struct open_file *file = reader->top;
	struct dnsmasq *dn = reader->dn;
	size_t length = strcspn(file->rest, "\n"), quoted = 0;
	char *clean = mem_alloc(length + 1);

	file->line++;
	size_t size = clean_line(file->rest, length, clean, &quoted);
	file->rest += length + (file->rest[length] == '\n' ? 1 : 0);
	size_t blank = strspn(clean, " \t");
	struct dnsmasq_line *line =
		size > blank ? parse_line(reader, clean + blank, size - blank, quoted) : NULL;
	free(clean);
	if (line != NULL && (file->as != NULL || !include(reader, line)))
		ARRAY_PUSH(dn->lines, dn->line_count, line);
}

static void read_all(struct reader *reader)
{
	while (reader->top != NULL)
		if (*reader->top->rest == '\0') {
			reader->top = reader->top->below;
		} else if (reader->dn->line_count < DNSMASQ_LINES_MAX) {
			read_line(reader);
		} else {
			import_remark(reader->dn->im, IMPORT_LEFT_OUT,
				(struct import_at){reader->top->path, reader->top->line + 1}, NULL,
				"an import reads at most %u lines", DNSMASQ_LINES_MAX);
			reader->top = NULL;
			reader->failed = true;
		}
}

int dnsmasq_read(struct dnsmasq *dn, const struct import_source *sources, size_t count)
{
	struct reader reader = {.dn = dn};
	const struct import_at nowhere = {NULL, 0};

	for (size_t i = 0; i < count; i++) {
		const char *path = sources[i].path, *text = sources[i].text;

		if (text == NULL && file_is_directory(path))
			push_directory(&reader, path, NULL, NULL, 0, nowhere);
		else if (text == NULL)
			push_file(&reader, path, NULL, nowhere);
		else if (import_is_of(dn->im, path, text, "dnsmasq"))
			push_text(&reader, path, text, NULL);
		else
			reader.failed = true;
		read_all(&reader);
	}
	const size_t early_count = dn->line_count;
	size_t kept = 0;

	reader.is_late = true;
	for (size_t i = 0; i < reader.late_count; i++) {
		include(&reader, reader.late[i]);
		read_all(&reader);
	}
	for (size_t i = 0; i < dn->line_count; i++)
		if (i >= early_count ||
			import_recall(dn->im, "dnsmasq mistaken", dn->lines[i]->at.file) == NULL)
			dn->lines[kept++] = dn->lines[i];
	dn->line_count = kept;
	free(reader.late);
	return reader.failed ? -ENOENT : 0;
}
