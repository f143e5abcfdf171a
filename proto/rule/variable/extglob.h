/* proto/rule/variable/extglob.h: shell patterns with the groups of ksh, matched with a bounded effort. Pure.
 *
 * The syntax is that of fnmatch() with FNM_EXTMATCH in the C locale: * ? [a-z] \x, and the groups
 * @(a|b), ?(a), *(a), +(a) and !(a). fnmatch() backtracks, so its time grows exponentially with
 * nested repetitions. This matcher evaluates each group at most once for each position of the text.
 */
#ifndef PROTO_RULE_EXTGLOB_H
#define PROTO_RULE_EXTGLOB_H

#include <stddef.h>

#define EXTGLOB_TEXT_MAX  256     /* bytes */
#define EXTGLOB_DEPTH_MAX 32      /* groups within groups */
#define EXTGLOB_STEPS_MAX 1000000 /* a step is a few word operations, or one byte of the pattern */

enum extglob_result {
	EXTGLOB_MISMATCH,
	EXTGLOB_MATCH,
	EXTGLOB_UNDECIDED, /* one of the limits above was exceeded */
};

/* `ret_steps` may be NULL. It receives the effort, at most EXTGLOB_STEPS_MAX. */
enum extglob_result extglob_match(const char *pattern, const char *text, size_t *ret_steps);

#endif
