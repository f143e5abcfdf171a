/* ctl/client/select.h: which hosts the words of a command line mean.
 *
 *   n07           that host             n[01-16]   n01, n02 ... n16
 *   n0*  n?7      hosts by a pattern    @compute   hosts that name the group
 *
 * select_hosts() is pure; it takes memory from the heap.
 */
#ifndef CTL_CLIENT_SELECT_H
#define CTL_CLIENT_SELECT_H

#include "ctl/cli/ctl.h"

#define SELECT_MAX        10000 /* names of one command line: the hosts of the largest rollout */
#define SELECT_TEXT_BYTES 512

#define SELECT_HELP                                                                                \
	"Select hosts by name, range (n[01-16]), pattern (n0*), or @GROUP for the hosts that "     \
	"name this group."
#define SELECT_MATCHING_HELP                                                                       \
	"Select hosts by name, range (n[01-16]), pattern (n0*), or @GROUP for the hosts that "     \
	"name or match this group."

struct select_names {
	char **name; /* each once, in the order of the words */
	size_t count;
};

/* The names that the words mean among `hosts`. A plain name, or one of a range, is taken as it is:
 * whether there is such a host is the cluster's to say; a pattern or a group that means nobody is
 * refused. CTL_OK, or the exit code, and it was told. */
int select_hosts(const struct ctl *ctl, const Pxe__ObjectList *hosts, const char *const *words,
	size_t word_count, struct select_names *ret_names);
/* The same, but a group also means the hosts that fit its match rules. Blocks on the cluster. */
int select_with_matching(struct ctl *ctl, const Pxe__ObjectList *hosts, const char *const *words,
	size_t word_count, struct select_names *ret_names);
/* select_hosts() among the cluster's hosts, for commands that can interrupt a machine. Warns of
 * hosts that are left out because they only match a group. */
int select_ask(struct ctl *ctl, const char *const *words, size_t word_count,
	struct select_names *ret_names);
/* For lists: sets is_selected[i] for each of `hosts` that the word means, including those that
 * match a group. It is no error if there is none. CTL_OK, or an exit code after printing the error. */
int select_mark(struct ctl *ctl, const Pxe__ObjectList *hosts, const char *word, bool *is_selected);
/* Is the word a single name, and not a range, pattern or group? */
bool select_is_plain(const char *word);
/* "n01, n02, n03 and 90 more" */
char *select_names_text(const struct select_names *names, char ret_text[SELECT_TEXT_BYTES]);
void select_names_fini(struct select_names *names);
/* "3 hosts will be removed: n01, n02, n03", and ctl_confirm(). */
int select_confirm(const struct ctl *ctl, const struct select_names *names, const char *done);

#endif
