/* A profile's seed and its secrets, its shim, and the kinds of kernel that take no seed. */
#include "proto/rule/field/rule.h"

#include "proto/base/array.h"
#include "proto/rule/profile/initrd.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"

#include <string.h>

bool rule_profile_seeds(const Pxe__Profile *profile, const char *template_name)
{
	return ARRAY_HAS_TEXT(profile->seed, profile->n_seed, template_name);
}

struct secret_walk {
	bool (*on_name)(void *ctx, const char *name);
	void *ctx;
	bool goes_on;
};

static bool visit_name(void *ctx, const char *name, struct template_place place, bool section)
{
	struct secret_walk *walk = ctx;
	const char *secret = template_name_secret(name);

	(void)place;
	(void)section;
	if (secret != NULL)
		walk->goes_on = walk->on_name(walk->ctx, secret);
	return walk->goes_on;
}

bool rule_profile_each_secret(
	const Pxe__Profile *profile, bool (*on_name)(void *ctx, const char *name), void *ctx)
{
	struct secret_walk walk = {on_name, ctx, true};

	for (size_t i = 0; walk.goes_on && i < profile->n_templates; i++)
		if (rule_profile_seeds(profile, profile->templates[i]->name))
			template_each_name(profile->templates[i]->text, visit_name, &walk);
	return walk.goes_on;
}

static bool stop_at_first(void *ctx, const char *name)
{
	(void)ctx;
	(void)name;
	return false;
}

bool rule_profile_uses_secrets(const Pxe__Profile *profile)
{
	return !rule_profile_each_secret(profile, stop_at_first, NULL);
}

static bool rule_seed_name(struct rule *rule, const Pxe__Profile *profile, size_t index)
{
	const char *name = profile->seed[index];

	if (!rule_name(rule_at(rule, "seed", index), "seed file", name))
		return false;
	if (initrd_template(profile, name) == NULL)
		return rule_refuse(rule,
			"the seed of profile %s lists %s, which is not one of its templates: add "
			"the template, or remove it from the seed",
			profile->name, name);
	if (ARRAY_HAS_TEXT(profile->seed, index, name))
		return rule_refuse(rule, "the seed of profile %s lists %s twice: keep one",
			profile->name, name);
	return true;
}

/* The seed is added to the generated boot scripts only. */
static const char *why_no_seed(const Pxe__Profile *profile)
{
	if (profile->script[0] != '\0' || profile->grub_script[0] != '\0' ||
		profile->pxelinux_script[0] != '\0')
		return "has a script of its own";
	if (profile->local || profile->menu != NULL)
		return "is a menu or boots the local disk";
	return profile->kernel[0] == '\0' ? "has no kernel" : NULL;
}

/* An entry TEMPLATE=NAME is fetched without a ticket. */
static void rule_seed_initrds(struct rule *rule, const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_initrd && i < RULE_INITRDS_MAX; i++) {
		struct secret_walk walk = {stop_at_first, NULL, true};
		struct initrd_entry entry;
		const Pxe__Template *template = initrd_split(profile->initrd[i], &entry)
							? initrd_template(profile, entry.path)
							: NULL;
		if (template == NULL)
			continue;
		template_each_name(template->text, visit_name, &walk);
		if (!walk.goes_on)
			rule_refuse(rule_at(rule, "initrd", i),
				"template %s uses secrets, so only the seed may deliver it: remove it "
				"from the initrds",
				template->name);
	}
}

static void rule_seed(struct rule *rule, const Pxe__Profile *profile)
{
	if (profile->n_seed > RULE_SEED_MAX) {
		rule_refuse(rule_at(rule, "seed", 0),
			"the seed of profile %s has %zu files: use at most %d", profile->name,
			profile->n_seed, RULE_SEED_MAX);
		return;
	}
	for (size_t i = 0; i < profile->n_seed; i++)
		rule_seed_name(rule, profile, i);
	if (why_no_seed(profile) != NULL)
		rule_refuse(rule_at(rule, "seed", 0),
			"profile %s %s, so it cannot load a seed: use a kernel with the generated "
			"script, or remove the seed",
			profile->name, why_no_seed(profile));
	rule_seed_initrds(rule, profile);
}

static void rule_uki(struct rule *rule, const Pxe__Profile *profile)
{
	const char *field = profile->args[0] != '\0' ? "args"
			    : profile->n_initrd > 0  ? "initrd"
			    : profile->n_seed > 0    ? "seed"
						     : NULL;

	if (profile->kernel[0] == '\0')
		rule_refuse(rule_at(rule, "uki", 0),
			"profile %s has uki set but no kernel: add the unified kernel image as its "
			"kernel",
			profile->name);
	else if (field != NULL)
		rule_refuse(rule_at(rule, field, 0),
			"profile %s boots a unified kernel image, which contains its own arguments "
			"and initrd: remove '%s'",
			profile->name, field);
}

void rule_profile_trust(struct rule *rule, const Pxe__Profile *profile)
{
	if (profile->n_seed > 0)
		rule_seed(rule, profile);
	rule_field(rule, "the profile", &profile->base, field_by_json(OF(PROFILE), "secrets_by"));
	if (profile->shim[0] != '\0')
		rule_path(rule_at(rule, "shim", 0), "shim", profile->shim);
	if (profile->uki)
		rule_uki(rule, profile);
}
