#include "store/model/update/check.h"

#include "proto/base/text.h"
#include "proto/diag/codes/object.h"
#include "store/model/state/levels.h"
#include "store/model/trial.h"
#include "store/model/update/check_secret.h"
#include <stdio.h>
#include <string.h>

/* The first flaw is the one that is told. */
static void check_on_flaw(const struct rule *rule, const char *text)
{
	struct apply *a = rule->ctx;
	if (rule->flaws == 0)
		internal_refuse_as(a, INVALID, CODE(invalid_value), "%s", text);
}

struct rule check_rule(struct apply *a)
{
	return (struct rule){
		.on_flaw = check_on_flaw, .ctx = a, .level = model_state_level(a->model)};
}

Pxe__Verdict check_field(struct apply *a, const char *field, Pxe__Verdict verdict)
{
	if (verdict != OK)
		a->result->refusal.field = field;
	return verdict;
}

Pxe__Verdict check_item(struct apply *a, const char *field, size_t index, Pxe__Verdict verdict)
{
	struct model_trial *trial = a->trial;

	if (verdict == OK)
		return OK;
	if (field != NULL) {
		a->result->refusal.field = field;
		a->result->refusal.index = (uint32_t)index;
	}
	if (trial == NULL)
		return verdict;
	a->result->verdict = verdict;
	trial->has_refusal = true;
	if (!trial->on_refusal(trial->ctx, trial->part, a->result, trial->is_skipped))
		trial->has_ended = true;
	return OK;
}

Pxe__Verdict check_unique(struct apply *a, const char *field, size_t index, Pxe__Verdict verdict)
{
	if (verdict != OK && a->trial != NULL)
		a->trial->is_skipped = true;
	return check_item(a, field, index, verdict);
}

bool check_is_skipped(const struct apply *a)
{
	return a->trial != NULL && a->trial->is_skipped;
}

Pxe__Verdict check_cause(struct apply *a, Pxe__RefusalCause cause, Pxe__ObjectKind kind,
	const char *name, Pxe__Verdict verdict)
{
	struct model_refusal *refusal = &a->result->refusal;

	refusal->cause = cause;
	refusal->kind = kind;
	snprintf(refusal->name, sizeof refusal->name, "%s", name);
	return verdict;
}

bool check_name(struct apply *a, const char *what, const char *name)
{
	struct rule rule = check_rule(a);
	return rule_name(&rule, what, name);
}

bool check_path(struct apply *a, const char *what, const char *path)
{
	struct rule rule = check_rule(a);
	return rule_path(&rule, what, path);
}

bool check_ip(struct apply *a, const char *what, ProtobufCBinaryData ip)
{
	struct rule rule = check_rule(a);
	return rule_ip(&rule, what, ip);
}

bool check_endpoint(struct apply *a, const char *what, const char *endpoint)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:[]";
	const char *colon = strrchr(endpoint, ':');
	uint64_t port = 0;
	bool is_good = colon != NULL && colon != endpoint && strlen(endpoint) <= 255 &&
		       text_u64_parse(colon + 1, 65535, &port) == 0 && port > 0 &&
		       strspn(endpoint, allowed) == strlen(endpoint);
	if (!is_good)
		internal_refuse(a, INVALID, "%s is not of the form ADDRESS:PORT", what);
	return is_good;
}

bool check_public_key(struct apply *a, const char *what, ProtobufCBinaryData key)
{
	static const uint8_t zero[32];
	if (key.len == 32 && memcmp(key.data, zero, 32) != 0)
		return true;
	internal_refuse(a, INVALID, "%s is not a public key of 32 bytes", what);
	return false;
}

bool check_profile_ref(struct apply *a, const char *what, const char *profile)
{
	if (profile[0] == '\0')
		return true;
	if (!check_name(a, what, profile))
		return false;
	if (rule_is_builtin_profile(profile) || model_profile(a->model, profile) != NULL)
		return true;
	check_cause(a, REFUSAL(MISSING), KIND(PROFILE), profile,
		internal_refuse_as(a, INVALID, CODE(reference_missing), "%s ('%s') does not exist",
			what, profile));
	return false;
}

bool check_usual_ref(
	struct apply *a, const char *what, const char *profile, const char *field, size_t index)
{
	return (check_profile_ref(a, what, profile) && check_secret_absent(a, profile)) ||
	       check_item(a, field, index, INVALID) == OK;
}

bool check_boot_refs(struct apply *a, const char *what, const char *profile,
	Pxe__ArchProfile *const *profiles, size_t count)
{
	if (!check_usual_ref(a, what, profile, "profile", 0))
		return false;
	for (size_t i = 0; i < count; i++)
		if (!check_usual_ref(
			    a, "profile by architecture", profiles[i]->profile, "profiles", i))
			return false;
	return true;
}

bool check_group_refs(
	struct apply *a, const char *field, const char *what, char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (model_group(a->model, names[i]) != NULL || rule_is_builtin_group(names[i]))
			continue;
		check_cause(a, REFUSAL(MISSING), KIND(GROUP), names[i],
			internal_refuse_as(a, INVALID, CODE(reference_missing__group),
				"group %s, named by %s, does not exist", names[i], what));
		if (check_item(a, field, i, INVALID) != OK)
			return false;
	}
	return true;
}

bool check_revision(struct apply *a, uint64_t if_revision)
{
	if (if_revision == 0 || if_revision == a->model->revision)
		return true;
	internal_refuse_as(a, CONFLICT, CODE(revision_changed),
		"the configuration is at revision %llu, not %llu",
		(unsigned long long)a->model->revision, (unsigned long long)if_revision);
	return false;
}
