/* ctl/client/select.h: which hosts the words of a command line mean (proto/filter/filter.h).
 *
 * The node evaluates them. Functions that take words block on the cluster, and return CTL_OK, or an exit
 * code after printing the error. */
#ifndef CTL_CLIENT_SELECT_H
#define CTL_CLIENT_SELECT_H

#include "ctl/cli/ctl.h"
#include "proto/filter/filter_value.h"

#define SELECT_MAX        FILTER_HOSTS_MAX
#define SELECT_TEXT_BYTES 512

#define SELECT_CONDITIONS_HELP                                                                     \
	" Conditions such as phase=failed, locked=no or group!=db narrow the selection: see pxectl host list --help."
#define SELECT_HELP                                                                                \
	"Select hosts by name, MAC address, range (n[01-16]), pattern (n0*), or @GROUP for the hosts that name this group." SELECT_CONDITIONS_HELP
#define SELECT_LIST_HELP                                                                           \
	"Select hosts by name, MAC address, range (n[01-16]), pattern (n0*), or @GROUP for the hosts that name or match this group."
#define SELECT_MATCHING_HELP SELECT_LIST_HELP SELECT_CONDITIONS_HELP
#define SELECT_ALSO_HELP                                                                           \
	"Groups, ranges, conditions and several names select hosts as in pxectl host list."

struct select_names {
	char **name; /* each once, in the order of the words */
	size_t count;
};

/* For commands that can interrupt a machine. A plain name, or one of a range, is taken as it is, also if
 * there is no such host. Warns of hosts that are left out because they only match a group. */
int select_ask(struct ctl *ctl, const char *const *words, size_t word_count,
	struct select_names *ret_names);
/* Lists hosts with their locks, or their machines, leases or one-time boots. It is no error if there is
 * none. The client owns the list. */
int select_list(struct ctl *ctl, Pxe__ObjectKind kind, const char *const *words, size_t word_count,
	const Pxe__ObjectList **ret_list);
/* The same, but words that are select_is_pattern() are compared with the objects themselves. */
int select_objects(struct ctl *ctl, Pxe__ObjectKind kind, const char *const *words,
	size_t word_count, const Pxe__ObjectList **ret_list);
/* Returns true for no word, and for one name, address or shell pattern. These may also mean machines that are
 * not hosts, and hosts that do not exist yet. */
bool select_is_pattern(const char *const *words, size_t word_count);
/* The names of the hosts of a list. Conditions alone also select unknown machines, as MAC addresses. */
int select_with_unknown(struct ctl *ctl, const char *const *words, size_t word_count,
	struct select_names *ret_names);
/* Like select_list(), for ObjectList.resolved_hosts, without variables and hardware. */
int select_resolved(struct ctl *ctl, const char *const *words, size_t word_count,
	const Pxe__ObjectList **ret_list);
/* The machines that one word identifies. False if there is none, or the request fails; prints nothing. */
bool select_try_machines(struct ctl *ctl, const char *word, const Pxe__ObjectList **ret_machines);
/* The machines that match a group's rules without being hosts. */
int select_unknown_members(
	struct ctl *ctl, const char *group, const Pxe__ObjectList **ret_machines);
/* As client_locks_for(), of at least these hosts. */
int select_try_locks(struct ctl *ctl, const struct select_names *names, const char *profile,
	const Pxe__ObjectList **ret_hosts);
/* Prints the warnings and notes of a selection, which may be NULL. */
void select_print_notes(struct ctl *ctl, const Pxe__Selected *selected);
/* Is the word a single name, and not a range, pattern, group or condition? */
bool select_is_plain(const char *word);
bool select_are_plain(const char *const *words, size_t word_count);
/* "n01, n02, n03 and 90 more" */
char *select_names_text(const struct select_names *names, char ret_text[SELECT_TEXT_BYTES]);
/* The words as they were typed: "@rack7 phase=failed" */
char *select_words_text(
	const char *const *words, size_t word_count, char ret_text[SELECT_TEXT_BYTES]);
void select_names_fini(struct select_names *names);
/* "3 hosts will be removed: n01, n02, n03", and ctl_confirm(). */
int select_confirm(const struct ctl *ctl, const struct select_names *names, const char *done);
/* Returns false with --yes, and in a task of the API, whose request names the hosts and the action. */
bool select_will_ask(const struct ctl *ctl);

#endif
