#include "ctl/image/download/checksum.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <gnutls/crypto.h>
#include <string.h>
#include <unistd.h>

#define BLOCK_BYTES (256u << 10)

static const struct {
	const char *name;
	gnutls_digest_algorithm_t algorithm;
	size_t bytes;
} kinds[] = {
	[CHECKSUM_SHA256] = {"SHA-256", GNUTLS_DIG_SHA256, 32},
	[CHECKSUM_SHA512] = {"SHA-512", GNUTLS_DIG_SHA512, 64},
};

bool checksum_from_hex(const char *digits, size_t count, struct checksum *ret_checksum)
{
	struct checksum checksum = {.kind = count == 64 ? CHECKSUM_SHA256 : CHECKSUM_SHA512};

	if (count != 2 * kinds[checksum.kind].bytes)
		return false;
	for (size_t i = 0; i < count; i++) {
		if (!isxdigit((unsigned char)digits[i]))
			return false;
		checksum.hex[i] = (char)tolower((unsigned char)digits[i]);
	}
	*ret_checksum = checksum;
	return true;
}

bool checksum_equal(const struct checksum *a, const struct checksum *b)
{
	return a->kind == b->kind && strcmp(a->hex, b->hex) == 0;
}

const char *checksum_kind_name(enum checksum_kind kind)
{
	assert(kind != CHECKSUM_NONE);
	return kinds[kind].name;
}

static gnutls_hash_hd_t start_hash(enum checksum_kind kind)
{
	gnutls_hash_hd_t hash;

	assert(kind != CHECKSUM_NONE);
	if (gnutls_hash_init(&hash, kinds[kind].algorithm) != 0)
		abort();
	return hash;
}

static struct checksum finish_hash(enum checksum_kind kind, gnutls_hash_hd_t hash)
{
	struct checksum checksum = {.kind = kind};
	uint8_t digest[CHECKSUM_HEX_BYTES / 2];

	gnutls_hash_deinit(hash, digest);
	text_hex_format(digest, kinds[kind].bytes, checksum.hex, sizeof checksum.hex);
	return checksum;
}

struct checksum checksum_of_data(enum checksum_kind kind, const void *data, size_t bytes)
{
	gnutls_hash_hd_t hash = start_hash(kind);

	if (bytes > 0 && gnutls_hash(hash, data, bytes) != 0)
		abort();
	return finish_hash(kind, hash);
}

int checksum_of_file(enum checksum_kind kind, int fd, struct checksum *ret_checksum)
{
	gnutls_hash_hd_t hash = start_hash(kind);
	void *block = mem_alloc(BLOCK_BYTES);
	ssize_t bytes;

	for (off_t at = 0; (bytes = pread(fd, block, BLOCK_BYTES, at)) > 0; at += bytes)
		if (gnutls_hash(hash, block, (size_t)bytes) != 0)
			abort();
	int error = bytes < 0 ? -errno : 0;
	struct checksum checksum = finish_hash(kind, hash);

	if (error == 0)
		*ret_checksum = checksum;
	free(block);
	return error;
}

int checksum_of_path(enum checksum_kind kind, const char *path, struct checksum *ret_checksum)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	int error = checksum_of_file(kind, fd, ret_checksum);
	close(fd);
	return error;
}

int checksum_verify(const struct checksum *wanted, const char *path, const char *name,
	char *ret_error, size_t error_bytes)
{
	struct checksum found = *wanted;
	int error = access(path, R_OK) == 0 ? 0 : -errno;

	if (error == 0 && wanted->kind != CHECKSUM_NONE)
		error = checksum_of_path(wanted->kind, path, &found);
	if (error != 0)
		return error_set(error, ret_error, error_bytes, "cannot read %s: %s", path,
			strerror(-error));
	if (checksum_equal(wanted, &found))
		return 0;
	return error_set(-EBADMSG, ret_error, error_bytes,
		"checksum mismatch: %s\n  %s expected %s\n  %s found    %s", name,
		checksum_kind_name(wanted->kind), wanted->hex, checksum_kind_name(found.kind),
		found.hex);
}

#define BLANKS     " \t"
#define HEX_DIGITS "0123456789abcdefABCDEF"
#define TAG_CHARS  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
#define MD5_DIGITS 32 /* fewer digits are not taken for a checksum */

/* The parts of a line. They point into it. */
struct fields {
	const char *tag; /* the algorithm; NULL: it is not stated */
	const char *digits;
	size_t digit_count;
	char *name;
};

/* ---- one line */

static bool is_tag_of(const char *tag, enum checksum_kind kind)
{
	return fnmatch(kind == CHECKSUM_SHA256 ? "sha?(2)?([-_])256?(sum)"
					       : "sha?(2)?([-_])512?(sum)",
		       tag, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* "HEX", "HEX  NAME" or "HEX *NAME". */
static bool split_plain(char *line, struct fields *fields)
{
	size_t count = strspn(line, HEX_DIGITS);
	char *name = line + count + strspn(line + count, BLANKS);

	if (count < MD5_DIGITS || (name == line + count && *name != '\0'))
		return false;
	fields->digits = line;
	fields->digit_count = count;
	fields->name = name + (*name == '*');
	return true;
}

/* "TAG (NAME) = HEX", or a plain line after "TAG:", "TAG=" or "TAG ". */
static bool split_tagged(char *line, struct fields *fields)
{
	char *tag_end = line + strspn(line, TAG_CHARS);
	char *rest = tag_end + strspn(tag_end, BLANKS ":="), *close = strrchr(rest, ')');

	if (*rest == '(' && close != NULL) {
		if (!split_plain(close + 1 + strspn(close + 1, BLANKS "="), fields))
			return false;
		*close = '\0';
		fields->name = rest + 1;
	} else if (rest == tag_end || !split_plain(rest, fields)) {
		return false;
	}
	*tag_end = '\0';
	fields->tag = line;
	return true;
}

/* sha256sum doubles the backslashes of a name, and marks such a line with a leading one. */
static void unescape(char *name)
{
	char *to = name;

	for (const char *from = name; *from != '\0'; from++) {
		from += from[0] == '\\' && from[1] == '\\';
		*to++ = *from;
	}
	*to = '\0';
}

static char *skip_size(char *name)
{
	size_t digit_count = strspn(name, "0123456789");
	size_t blank_count = strspn(name + digit_count, BLANKS);

	return digit_count > 0 && blank_count > 0 ? name + digit_count + blank_count : name;
}

/* `section` is the algorithm that the last heading named, or NULL. */
static void add_line(struct checksum_list *list, char *line, unsigned number, const char *section)
{
	const size_t indent = strspn(line, BLANKS);
	const bool is_escaped = line[indent] == '\\';
	char *start = line + indent + is_escaped;
	struct fields fields = {.tag = section};
	struct checksum_entry entry = {.line = number};

	if (!split_plain(start, &fields) && !split_tagged(start, &fields))
		return;
	if (!checksum_from_hex(fields.digits, fields.digit_count, &entry.checksum) ||
		(fields.tag != NULL && !is_tag_of(fields.tag, entry.checksum.kind))) {
		if (list->unsupported_line == 0)
			list->unsupported_line = number;
		return;
	}
	if (is_escaped)
		unescape(fields.name);
	if (indent > 0 && section != NULL)
		fields.name = skip_size(fields.name);
	while (strncmp(fields.name, "./", 2) == 0)
		fields.name += 2;
	entry.name = mem_strdup(strcmp(fields.name, "-") == 0 ? "" : fields.name);
	ARRAY_PUSH(list->entries, list->count, entry);
}

/* The algorithm that a heading names: Debian's "SHA256:" or Gentoo's "# BLAKE2B HASH". Otherwise NULL. */
static const char *read_heading(char *line)
{
	if (fnmatch("@(?(# )@(MD5|SHA)*([-0-9])?(Sum):|# +([-A-Z0-9_]) HASH)", line,
		    FNM_EXTMATCH) != 0)
		return NULL;
	line += strspn(line, "# ");
	line[strspn(line, TAG_CHARS)] = '\0';
	return line;
}

struct checksum_list checksum_list_parse(const char *text)
{
	struct checksum_list list = {0};
	char *copy = mem_strdup(text), *rest = copy;
	const char *section = NULL;

	for (unsigned number = 1; rest != NULL; number++) {
		char *line = strsep(&rest, "\n");
		size_t bytes = strlen(line);

		while (bytes > 0 && strchr(BLANKS "\r", line[bytes - 1]) != NULL)
			line[--bytes] = '\0';
		const char *heading = bytes < MD5_DIGITS ? read_heading(line) : NULL;
		if (heading != NULL)
			section = heading;
		else
			add_line(&list, line, number, section);
	}
	free(copy);
	return list;
}

void checksum_list_fini(struct checksum_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		free(list->entries[i].name);
	free(list->entries);
	*list = (struct checksum_list){0};
}

/* ---- searching */

/* A list that was made on Windows has backslashes. */
static bool is_separator(char c)
{
	return c == '/' || c == '\\';
}

/* How well an entry fits a path; 0: their file names differ. Each common trailing component counts
 * most, then that these are the entry's whole name, and then the kind. */
static unsigned rank(const struct checksum_entry *entry, const char *path)
{
	const char *name = entry->name;
	size_t n = strlen(name), p = strlen(path);
	unsigned components = 0;

	while (n > 0 && p > 0 &&
		(name[n - 1] == path[p - 1] || (is_separator(name[n - 1]) && path[p - 1] == '/'))) {
		n--;
		p--;
		components +=
			(n == 0 || is_separator(name[n - 1])) && (p == 0 || path[p - 1] == '/');
	}
	if (components == 0)
		return 0;
	const bool is_whole = n == 0 && (p == 0 || path[p - 1] == '/');
	return 4 * components + (is_whole ? 2u : 0u) + (entry->checksum.kind == CHECKSUM_SHA256);
}

enum checksum_match checksum_list_find(
	const struct checksum_list *list, const char *path, const struct checksum_entry **ret_entry)
{
	enum checksum_match match = CHECKSUM_MISSING;
	unsigned best = 0;

	for (size_t i = 0; i < list->count; i++) {
		const struct checksum_entry *entry = &list->entries[i];
		const unsigned score = rank(entry, path);

		if (score > best) {
			best = score;
			match = CHECKSUM_FOUND;
			*ret_entry = entry;
		} else if (score > 0 && score == best &&
			   !checksum_equal(&entry->checksum, &(*ret_entry)->checksum)) {
			match = CHECKSUM_AMBIGUOUS;
		}
	}
	return match;
}
