/* tests/sim/cluster/sim_rule.h: the named rules of the ledger, and the violations that are known.
 *
 * A rule that known.txt lists is counted when it is violated, and the run continues. Any other rule
 * fails the run. checks.md explains the rules. Their names are stable.
 */
#ifndef TESTS_SIM_CLUSTER_SIM_RULE_H
#define TESTS_SIM_CLUSTER_SIM_RULE_H

#include <stdbool.h>
#include <stdint.h>

struct sim;

enum sim_rule {
	SIM_RULE_NONE,
	/* identity/: which host a machine is, what a lock covers, and whether a profile erases. */
	SIM_RULE_LOCK_DECLARED,
	SIM_RULE_LOCK_OTHER_PORT,
	SIM_RULE_LOCK_FOREIGN_CARD,
	SIM_RULE_LOCK_KERNEL_ARGUMENTS,
	SIM_RULE_CALLED_HARMLESS,
	SIM_RULE_TAKEN_FOR_UNKNOWN,
	SIM_RULE_CONTRADICTION,
	SIM_RULE_CIRCUIT_OTHER_SWITCH,
	SIM_RULE_CIRCUIT_AMBIGUOUS,
	SIM_RULE_SECOND_MACHINE,
	SIM_RULE_NEVER_ARMED,
	SIM_RULE_NOT_USUAL,
	SIM_RULE_NOT_INSTALLED,
	SIM_RULE_RESERVATION_LOST,
	SIM_RULE_NAME_LOST,
	SIM_RULE_RENEWAL,
	/* state/: the life of a one-time boot. */
	SIM_RULE_ARMED_HARMLESS,
	SIM_RULE_TOO_MANY_TRIES,
	SIM_RULE_AFTER_CANCEL,
	SIM_RULE_AFTER_NOT_ARMED,
	SIM_RULE_AFTER_LOCK,
	SIM_RULE_AFTER_REMOVAL,
	SIM_RULE_AFTER_REPLACEMENT,
	SIM_RULE_AFTER_ROLLOUT_STOP,
	SIM_RULE_AFTER_DISASTER,
	SIM_RULE_AFTER_END,
	SIM_RULE_AFTER_SUCCESS,
	SIM_RULE_SUCCESS_DISCARDED,
	SIM_RULE_FALSE_IN_TIME,
	SIM_RULE_INSTALLED_INHERITED,
	SIM_RULE_INSTALLED_UNWRITTEN,
	SIM_RULE_INSTALLED_INCOMPLETE,
	SIM_RULE_CANCELLED_IS_DONE,
	SIM_RULE_MENU_LOOPS,
	SIM_RULES,
};

/* It outlives the runs. */
struct sim_rules {
	bool is_tolerated[SIM_RULES];
	bool is_violated[SIM_RULES]; /* in the current run */
	struct sim_rule_count {
		uint64_t runs, first_seed;
		unsigned first_mode;
	} counts[SIM_RULES];
};

/* Fails the run unless the rule is tolerated. */
void sim_rule_violate(struct sim *sim, enum sim_rule rule, unsigned machine, const char *format,
	...) __attribute__((format(printf, 4, 5)));
/* Tolerates the rules of the file, except those whose names begin with `strict` (NULL: none). A file
 * that cannot be read ends the process. */
void sim_rule_tolerate(struct sim *sim, const char *path, const char *strict);
/* Runs the seeds of the file. Returns whether each still violates its rule, and no unlisted one. */
bool sim_rule_run_known(struct sim *sim, const char *path);
/* One line for each tolerated rule that was violated, with its first seed. */
void sim_rule_print_counts(const struct sim *sim);

#endif
