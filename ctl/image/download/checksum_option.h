/* ctl/image/download/checksum_option.h: the option --checksum, and its older name --sha256.
 *
 * A value is a checksum, a line or several lines of a list (checksum.h), or the path or URL of a
 * list. There is one value for each file, in the same order, or one list for all files. Blocks on the
 * network and the disk. */
#ifndef CTL_IMAGE_DOWNLOAD_CHECKSUM_OPTION_H
#define CTL_IMAGE_DOWNLOAD_CHECKSUM_OPTION_H

#include "ctl/cli/command.h"
#include "ctl/image/download/checksum.h"

/* clang-format off */
#define CHECKSUM_OPTIONS \
	{"checksum", "SUM|FILE|URL", true, "SHA-256 or SHA-512 that the file must have, or a list of them; one for each file, in order, or one list for all"}, \
	{"sha256", "SUM|FILE|URL", true, "the same as --checksum"}
/* clang-format on */

bool checksum_option_is_given(const struct invocation *in);
/* Finds the checksum for each of `sources`, which are URLs or local paths. Without the option,
 * ret_checksums is unchanged. Returns an exit code, and prints the error. */
int checksum_option_read(const struct ctl *ctl, const struct invocation *in,
	const char *const *sources, size_t count, struct checksum *ret_checksums);

#endif
