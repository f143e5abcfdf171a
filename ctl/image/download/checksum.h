/* ctl/image/download/checksum.h: the SHA-256 or SHA-512 that a publisher states for a file. */
#ifndef CTL_IMAGE_DOWNLOAD_CHECKSUM_H
#define CTL_IMAGE_DOWNLOAD_CHECKSUM_H

#include <stdbool.h>
#include <stddef.h>

#define CHECKSUM_HEX_BYTES 129

enum checksum_kind { CHECKSUM_NONE, CHECKSUM_SHA256, CHECKSUM_SHA512 };

/* Zeroed: there is no checksum. */
struct checksum {
	enum checksum_kind kind;
	char hex[CHECKSUM_HEX_BYTES]; /* in lower case */
};

/* Reads `count` hexadecimal digits, whose number decides the kind. False unless it is 64 or 128. */
bool checksum_from_hex(const char *digits, size_t count, struct checksum *ret_checksum);
bool checksum_equal(const struct checksum *a, const struct checksum *b);
/* "SHA-256" or "SHA-512". */
const char *checksum_kind_name(enum checksum_kind kind);

/* `kind` is not CHECKSUM_NONE. */
struct checksum checksum_of_data(enum checksum_kind kind, const void *data, size_t bytes);
/* Reads the whole file, without moving its offset. Returns 0 or a negative errno. */
int checksum_of_file(enum checksum_kind kind, int fd, struct checksum *ret_checksum);
int checksum_of_path(enum checksum_kind kind, const char *path, struct checksum *ret_checksum);

/* Returns 0 if the file is readable, and has the wanted checksum or none is wanted. Otherwise it returns
 * -EBADMSG for a mismatch or another negative errno, with a message in which `name` stands for the file. */
int checksum_verify(const struct checksum *wanted, const char *path, const char *name,
	char *ret_error, size_t error_bytes);

/* Lists of checksums, as publishers write them. Pure.
 *
 *     HEX  NAME                   sha256sum and sha512sum; also "HEX *NAME"
 *     SHA256 (NAME) = HEX         BSD, Fedora and Rocky Linux; also OpenSSL's "SHA2-256(NAME)= HEX"
 *     HEX                         a file that describes one other file; also "sha256:HEX"
 *      HEX SIZE NAME              the indented lines of a Debian Release file
 *
 * All other lines are skipped: comments, the armour of a signature, and other algorithms. No signature
 * is verified here. */

#define CHECKSUM_LIST_BYTES_MAX (16u << 20) /* a limit for callers that read a list */

struct checksum_entry {
	char *name; /* without a leading "./"; "" if the line names no file */
	struct checksum checksum;
	unsigned line; /* from 1 */
};

/* The entries are in the order of their lines, and a name may occur several times. */
struct checksum_list {
	struct checksum_entry *entries;
	size_t count;
	/* The first line with a checksum of another algorithm or length, such as MD5; 0: none. */
	unsigned unsupported_line;
};

/* `text` is UTF-8, as text_file_decode() returns it. The list may be empty. */
struct checksum_list checksum_list_parse(const char *text);
void checksum_list_fini(struct checksum_list *list);

enum checksum_match { CHECKSUM_FOUND, CHECKSUM_MISSING, CHECKSUM_AMBIGUOUS };

/* Finds the entry for a file. `path` is a name of the list, or a longer path that ends with one. The
 * entry that shares the most trailing components with it is chosen, and SHA-256 before SHA-512. If
 * equally good entries disagree, the result is CHECKSUM_AMBIGUOUS, and *ret_entry is the first. */
enum checksum_match checksum_list_find(const struct checksum_list *list, const char *path,
	const struct checksum_entry **ret_entry);

#endif
