/* node/boot/check/boot_survey_impl.h: what the files of a survey share. */
#ifndef NODE_BOOT_CHECK_BOOT_SURVEY_IMPL_H
#define NODE_BOOT_CHECK_BOOT_SURVEY_IMPL_H

#include "node/boot/boot_erases.h"
#include "node/boot/check/boot_survey.h"
#include "proto/base/text_set.h"
#include "proto/template/template.h"
#include "store/model/lookup/lookup_resolve.h"

#define SURVEY_PLACES_MAX 16   /* subnets that are tried for a machine whose subnet is not known */
#define SURVEY_EXACT_MAX  1024 /* see survey_hash_value() */

enum survey_topic_kind {
	TOPIC_ERASES,
	TOPIC_WITHHELD,
	TOPIC_UNCOVERED,  /* by a lock */
	TOPIC_LACKING,    /* a variable */
	TOPIC_OF_OTHERS,  /* unknown machines lack a variable that other machines have */
	TOPIC_UNBOOTABLE, /* for another reason */
	TOPIC_TIE,
};

/* What the findings of one warning share. */
struct survey_topic {
	uint64_t key;
	size_t index;
	enum survey_topic_kind kind;
	char profile[MODEL_NAME_MAX + 1];    /* "": the TFTP root. Of a tie: the group that wins */
	char subject[TEMPLATE_NAME_MAX + 1]; /* the variable, or the group that loses */
	char reason[300];
	uint32_t order; /* of a tie */
	bool is_every_boot, is_of_hosts;
	bool is_optional; /* the machine may boot without the text that lacks the variable */
};

struct survey_finding {
	uint64_t key;
	const struct survey_topic *topic;
	Pxe__ObjectKind kind;
	const char *noun;
	char name[];
};

/* What equal machines share. Each key uses one member. */
struct survey_verdict {
	uint64_t key;
	struct erases_answer answer;
	bool needs_arming;
	bool has_variables, is_open; /* of a profile */
	bool is_outdated;            /* of a rollout */
	uint64_t secrets;            /* of a host: a hash of the names of its own */
	struct survey_topic *fault;  /* of a preview, on the heap; NULL: none */
};

struct boot_survey {
	struct boot_survey_options options;
	struct survey_topic **topics;
	struct survey_finding **findings;
	struct survey_verdict **verdicts;
	size_t topic_count, finding_count, verdict_count;
	struct hash_table topics_by_key, findings_by_key, verdicts_by_key;
	/* Subnets that differ in what their machines boot. */
	char places[SURVEY_PLACES_MAX][MODEL_NAME_MAX + 1];
	uint64_t place_keys[SURVEY_PLACES_MAX];
	size_t place_count;
	bool is_prepared, has_root;
	bool has_open_default;     /* a scope other than a host names a profile that is open */
	bool has_variable_default; /* likewise, one that has variables */
	bool has_equal_orders;     /* of two groups */
	struct hash_table orders;  /* has an entry for each */
	bool has_variable_args;    /* a subnet or group adds arguments that use a variable */
	struct text_set variables; /* that any subnet or group sets */
	struct text_set
		of_hardware;        /* those of groups that match it, if the model lacks machines */
	struct text_set unbootable; /* hosts that cannot boot, or do not exist */
	size_t matching_groups, matching_boots; /* the latter have a profile */
	size_t erasure_count, preview_count;
};

/* The machine that is being examined. */
struct survey_visit {
	struct boot_survey *survey;
	const struct model *model;
	struct boot_source source;
	const char *noun, *name;
	Pxe__ObjectKind kind;
	struct model_levels levels;
	struct resolved card;
	struct boot_tree_machine machine;
	bool leaves_host; /* nobody has chosen what it boots next, so Profile.every_boot is no consent */
};

/* ---- boot_survey_findings.c */

uint64_t survey_hash(uint64_t hash, const char *text);
/* The items of the table begin with their key. */
void *survey_find(const struct hash_table *table, uint64_t key);
struct survey_verdict *survey_add_verdict(struct boot_survey *survey, uint64_t key);
/* `detail` tells the topic from others of its kind and profile. */
void survey_add_finding(
	const struct survey_visit *visit, const struct survey_topic *wanted, const char *detail);

/* ---- boot_survey_erasure.c */

/* Rendering a profile for 100 000 hosts would take seconds, so machines with the same values share a
 * verdict. After SURVEY_EXACT_MAX verdicts, a host's values with digits but without a sign or a URL count as
 * equal: they are its serial numbers and addresses. */
uint64_t survey_hash_value(uint64_t hash, const char *value, bool is_exact);
const struct survey_verdict *survey_erasure_of(
	const struct survey_visit *visit, const Pxe__Profile *profile);
bool survey_is_intended(const struct boot_survey *survey, const Pxe__Profile *profile);
void survey_check_erasure(struct survey_visit *visit, const Pxe__Host *host);

/* ---- boot_survey_fault.c */

bool survey_names_variable(const char *text);
/* Can the profile yield a finding about an erasure (`is_open`), or about a variable? */
const struct survey_verdict *survey_traits_of(const struct survey_visit *visit, const char *name);
/* For secret_map_each(). */
bool survey_note_secret(void *survey, const Pxe__Secret *secret);
bool survey_has_boot(const Pxe__Group *group);
bool survey_hides_hardware(const struct survey_visit *visit, const Pxe__Group *group);
/* As boot explain, this assumes x64 UEFI for a machine that has never booted. A machine whose subnet is not
 * known must fail in each of them. `profile` is NULL for the usual one. */
void survey_check_boot(struct survey_visit *visit, const char *profile);

#endif
