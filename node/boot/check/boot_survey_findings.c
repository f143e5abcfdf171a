/* The findings of a survey, and their warnings. */
#include "node/boot/check/boot_survey_impl.h"

#include "node/boot/boot_tree.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/review.h"

#include <stdio.h>
#include <string.h>

#define SCOPES_BYTES 200 /* of one warning; further scopes are only counted */

uint64_t survey_hash(uint64_t hash, const char *text)
{
	return hash_mixed(text, strlen(text) + 1, hash);
}

void *survey_find(const struct hash_table *table, uint64_t key)
{
	uint64_t *item;
	size_t cursor = 0;

	while ((item = hash_table_next(table, (uint32_t)key, &cursor)) != NULL)
		if (*item == key)
			break;
	return item;
}

struct survey_verdict *survey_add_verdict(struct boot_survey *survey, uint64_t key)
{
	struct survey_verdict *verdict = mem_calloc(1, sizeof *verdict);

	verdict->key = key;
	ARRAY_PUSH(survey->verdicts, survey->verdict_count, verdict);
	hash_table_put(&survey->verdicts_by_key, (uint32_t)key, verdict);
	return verdict;
}

static bool stops_host(const struct survey_topic *topic)
{
	return topic->is_of_hosts && !topic->is_optional &&
	       (topic->kind == TOPIC_LACKING || topic->kind == TOPIC_UNBOOTABLE);
}

void boot_survey_add_absent(struct boot_survey *survey, const char *host)
{
	text_set_add(&survey->unbootable, host);
}

void survey_add_finding(
	const struct survey_visit *visit, const struct survey_topic *wanted, const char *detail)
{
	struct boot_survey *survey = visit->survey;
	const uint64_t topic_key = survey_hash(
		survey_hash(survey_hash(4 * (uint64_t)wanted->kind + (wanted->is_optional ? 2 : 0) +
						wanted->is_of_hosts,
				    wanted->profile),
			wanted->subject),
		detail);
	const uint64_t key = survey_hash(topic_key + visit->kind, visit->name);
	struct survey_topic *topic = survey_find(&survey->topics_by_key, topic_key);

	if (topic == NULL) {
		topic = mem_dup(wanted, sizeof *wanted);
		topic->key = topic_key;
		topic->index = survey->topic_count;
		ARRAY_PUSH(survey->topics, survey->topic_count, topic);
		hash_table_put(&survey->topics_by_key, (uint32_t)topic_key, topic);
	}
	if (survey_find(&survey->findings_by_key, key) != NULL)
		return;
	if (stops_host(topic))
		text_set_add(&survey->unbootable, visit->name);
	struct survey_finding *finding = mem_alloc(sizeof *finding + strlen(visit->name) + 1);

	*finding = (struct survey_finding){key, topic, visit->kind, visit->noun};
	strcpy(finding->name, visit->name);
	ARRAY_PUSH(survey->findings, survey->finding_count, finding);
	hash_table_put(&survey->findings_by_key, (uint32_t)key, finding);
}

/* ---- warnings */

static void word_erasure(const struct survey_topic *topic, const char *scopes, const char *verb,
	struct diag *ret_warning)
{
	const char *profile = topic->profile;

	if (topic->kind == TOPIC_UNCOVERED && profile[0] != '\0')
		diag_set(ret_warning, ABOUT("profile", profile, CODE(lock_uncovered, profile)),
			"the lock of %.70s does not cover profile %.63s, because the cluster cannot tell "
			"whether it erases a disk",
			scopes, profile);
	else if (topic->kind == TOPIC_UNCOVERED)
		diag_set(ret_warning, ABOUT("image", BOOT_TREE_ROOT, CODE(lock_uncovered__root)),
			"the lock of %s does not cover the TFTP root, because the cluster cannot tell "
			"whether it erases a disk",
			scopes);
	else if (topic->kind == TOPIC_WITHHELD)
		diag_set(ret_warning,
			ABOUT("profile", profile, CODE(installer_needs_arming__withheld, profile)),
			"profile %s is an unattended installer (%s), so it is withheld from %s",
			profile, topic->reason, scopes);
	else if (profile[0] != '\0')
		diag_set(ret_warning,
			ABOUT("profile", profile,
				topic->is_every_boot ? CODE(erasing_profile__left)
						     : CODE(erasing_profile, profile)),
			"profile %s %s an unattended installer for %s (%s). It ERASES A DISK "
			"at every network boot",
			profile, verb, scopes, topic->reason);
	else
		diag_set(ret_warning, ABOUT("image", BOOT_TREE_ROOT, CODE(erasing_profile__root)),
			"the TFTP root %s an unattended installer for %s (%s). It probably ERASES A "
			"DISK at every network boot",
			verb, scopes, topic->reason);
}

/* `first` is the first finding that `scopes` names. */
static enum warning_kind word_warning(const struct survey_finding *first, const char *scopes,
	const char *verb, struct diag *ret_warning)
{
	const struct survey_topic *topic = first->topic;
	const char *machines = topic->is_of_hosts ? "" : "unknown machines of ";
	const char *fails = topic->is_optional ? "get all files of" : "boot";
	const char *noun = topic->is_of_hosts ? "host" : NULL;

	switch (topic->kind) {
	case TOPIC_LACKING:
		diag_set(ret_warning,
			ABOUT(noun, first->name, CODE(variable_lacking, topic->subject)),
			"%s%s cannot %s profile %s: {{vars.%s}} is in its %s, and no scope sets vars.%s",
			machines, scopes, fails, topic->profile, topic->subject, topic->reason,
			topic->subject);
		return topic->is_optional ? WARNING_VARIABLE_UNSET : WARNING_CANNOT_BOOT;
	case TOPIC_OF_OTHERS:
		diag_set(ret_warning, CODE(variable_of_some_hosts),
			"%s%s cannot %s profile %s: {{vars.%s}} is in its %s, and is set only for other machines",
			machines, scopes, fails, topic->profile, topic->subject, topic->reason);
		return WARNING_VARIABLE_UNSET;
	case TOPIC_UNBOOTABLE:
		diag_set(ret_warning, ABOUT(noun, first->name, CODE(host_cannot_boot, first->name)),
			"%s cannot boot profile %s: %s", scopes, topic->profile, topic->reason);
		return WARNING_CANNOT_BOOT;
	case TOPIC_TIE:
		diag_set(ret_warning,
			ABOUT(noun, first->name, CODE(group_tie, topic->profile, topic->order + 1)),
			"groups %s and %s have the same order, and give %s different %s: %s wins, "
			"because its name sorts last",
			topic->subject, topic->profile, scopes, topic->reason, topic->profile);
		return WARNING_GROUP_TIE;
	case TOPIC_ERASES:
	case TOPIC_WITHHELD:
	case TOPIC_UNCOVERED: break;
	}
	word_erasure(topic, scopes, verb, ret_warning);
	return topic->kind == TOPIC_UNCOVERED ? WARNING_LOCK_UNCOVERED : WARNING_ERASING_PROFILE;
}

void boot_survey_report(const struct boot_survey *survey, const struct boot_survey *before,
	boot_survey_warn *warn, void *ctx)
{
	struct {
		const struct survey_finding *first;
		struct strbuf scopes;
		size_t omitted;
		bool breaks_boot;
	} *lists = mem_calloc(survey->topic_count + 1, sizeof *lists);
	struct diag warning;

	for (size_t i = 0; i < survey->finding_count; i++) {
		const struct survey_finding *finding = survey->findings[i];
		const size_t at = finding->topic->index;

		if (before != NULL && survey_find(&before->findings_by_key, finding->key) != NULL)
			continue;
		lists[at].breaks_boot |= before != NULL && stops_host(finding->topic) &&
					 !text_set_has(&before->unbootable, finding->name);
		if (lists[at].first == NULL)
			lists[at].first = finding;
		else if (finding->topic->kind == TOPIC_UNCOVERED)
			continue;
		if (lists[at].scopes.bytes < SCOPES_BYTES)
			strbuf_item(&lists[at].scopes, ", ", "%s%s", finding->noun, finding->name);
		else
			lists[at].omitted++;
	}
	for (size_t i = 0; i < survey->topic_count; i++) {
		if (lists[i].first == NULL)
			continue;
		if (lists[i].omitted > 0)
			strbuf_printf(&lists[i].scopes, " and %zu more", lists[i].omitted);
		const enum warning_kind kind = word_warning(lists[i].first, lists[i].scopes.text,
			before != NULL ? "will start" : "starts", &warning);

		if (lists[i].breaks_boot)
			warning.code = CODE_NAME(boot_broken);
		warn(ctx, kind, &warning);
		free(lists[i].scopes.text);
	}
	free(lists);
}

void boot_survey_each(const struct boot_survey *survey, boot_survey_visit *visit, void *ctx)
{
	struct diag warning;

	for (size_t i = 0; i < survey->finding_count; i++) {
		const struct survey_finding *finding = survey->findings[i];
		char *scope = mem_printf("%s%s", finding->noun, finding->name);

		(void)word_warning(finding, scope, "starts", &warning);
		visit(ctx, finding->kind, finding->name, &warning);
		free(scope);
	}
}

void boot_survey_warn_check(void *check, enum warning_kind kind, const struct diag *warning)
{
	warning_add(check, kind,
		kind == WARNING_ERASING_PROFILE || kind == WARNING_GROUP_TIE ? "" : "profile", 0,
		DIAG_AS(warning));
}
