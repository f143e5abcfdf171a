/* node/boot/check/boot_survey.h: previews the next boots of every machine, once for each class of equal
 * machines. Pure, except through `lists`, but uses the heap. It finds:
 *
 * - unlocked machines whose usual profile is an installer without Profile.every_boot, which is withheld
 *   unless the site's own menu or boot tree starts it, and locked ones whose answer is "unknown" [P10];
 * - machines for which the arguments, a script or a template cannot be rendered (boot_preview.h);
 * - hosts to which groups of the same order give different values.
 *
 * The warnings of any change are the findings that the survey before it did not have. Groups, subnets and
 * the cluster stand in for the machines without a host.
 *
 * A survey borrows the model only during a call. Between calls, only hosts may change.
 */
#ifndef NODE_BOOT_BOOT_SURVEY_H
#define NODE_BOOT_BOOT_SURVEY_H

#include "node/boot/boot.h"
#include "proto/rule/warning/warning.h"

struct boot_survey_options {
	struct boot_lists lists;
	bool doubts;         /* as in struct boot_erases_query */
	bool lacks_machines; /* the model has only a configuration; erasures are not examined */
	bool has_every_boot; /* also finds the installers that have Profile.every_boot */
	/* Also examines the groups without a match, for the hosts that will name them. */
	bool has_all_groups;
	/* Optional: returns true for a host that boot_survey_add_all() must leave out. */
	bool (*skips)(void *ctx, const char *host);
	void *ctx;
};

struct boot_survey *boot_survey_new(struct boot_survey_options options);
/* NULL is allowed. */
void boot_survey_free(struct boot_survey *survey);

void boot_survey_add_all(struct boot_survey *survey, const struct model *model);
/* Examines a host, and the cards of its former version that no host has now. Either may be NULL. */
void boot_survey_add_host(struct boot_survey *survey, const struct model *model,
	const Pxe__Host *host, const Pxe__Host *former);
/* For the survey before a change: the host does not exist, so the change cannot break its boot. */
void boot_survey_add_absent(struct boot_survey *survey, const char *host);
/* Examines whether the host could boot this profile instead. */
void boot_survey_add_arming(struct boot_survey *survey, const struct model *model,
	const Pxe__Host *host, const char *profile);
/* Forgets the findings. */
void boot_survey_clear(struct boot_survey *survey);

typedef void boot_survey_warn(void *ctx, enum warning_kind kind, const struct diag *warning);
/* Gives one warning for each profile and kind, without the findings of `before`, which may be NULL.
 * A warning about a host that could boot before has the code boot_broken. */
void boot_survey_report(const struct boot_survey *survey, const struct boot_survey *before,
	boot_survey_warn *warn, void *ctx);
typedef void boot_survey_visit(
	void *ctx, Pxe__ObjectKind kind, const char *name, const struct diag *warning);
/* Gives one warning for each finding, with the object that it is about. */
void boot_survey_each(const struct boot_survey *survey, boot_survey_visit *visit, void *ctx);
/* A boot_survey_warn whose `ctx` is a struct warning_check. */
void boot_survey_warn_check(void *check, enum warning_kind kind, const struct diag *warning);

#endif
