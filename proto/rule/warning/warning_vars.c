/* Warnings about variables that a profile's templates need and that no scope sets. They may be set
 * later, but a mistyped name looks the same. */
#include "proto/rule/warning/warning_impl.h"

#include "proto/base/text_set.h"
#include "proto/base/word.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/profile/root_args.h"
#include "proto/rule/variable/first_boot.h"
#include "proto/rule/variable/variable_use.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"

struct search {
	const struct warning_check *check;
	const Pxe__Profile *profile;
	struct text_set reported;
	/* The text that is being read. */
	const char *what, *name, *field;
	size_t index;
};

static bool is_set(const struct search *search, const char *name)
{
	return warning_has_variable(&search->profile->base, name) ||
	       search->check->is_set(search->check->ctx, name);
}

/* The values decide which sections are rendered. Unset variables are "": their sections are left out,
 * and they cause no error. */
static const char *value_of(void *ctx, const char *name)
{
	const struct search *search = ctx;
	const char *variable = template_name_variable(name);

	if (variable == NULL)
		return "x";
	const char *own =
		msg_variable_value(search->profile->vars, search->profile->n_vars, variable);

	return own != NULL ? own : is_set(search, variable) ? "x" : "";
}

static void on_shown(void *ctx, const char *shown)
{
	struct search *search = ctx;
	const char *name = template_name_variable(shown);

	if (name != NULL && !is_set(search, name) && text_set_add(&search->reported, name))
		warning_add(search->check, WARNING_VARIABLE_UNSET, search->field, search->index,
			CODE(variable_unset, search->profile->name, name),
			"{{vars.%s}} is used in %s%s, but is not set yet: machines get an error until you "
			"set it",
			name, search->what, search->name);
}

static void check_text(struct search *search, const char *what, const char *field, const char *text)
{
	struct template_place place;
	char error[256];

	search->what = what;
	search->field = field;
	if (template_check(text, &place, error, sizeof error) == 0)
		template_each_shown(text, &(struct template_values){search, value_of}, on_shown);
}

void warning_check_unset(const struct warning_check *check, const Pxe__Profile *profile)
{
	struct search search = {.check = check, .profile = profile, .name = ""};

	check_text(&search, "its arguments", "args", profile->args);
	check_text(&search, "its script", "script", profile->script);
	check_text(&search, "its GRUB script", "grub_script", profile->grub_script);
	check_text(&search, "its PXELINUX script", "pxelinux_script", profile->pxelinux_script);
	for (; search.index < profile->n_templates; search.index++) {
		search.name = profile->templates[search.index]->name;
		check_text(
			&search, "template ", "templates", profile->templates[search.index]->text);
	}
	text_set_fini(&search.reported);
}

/* ---- Warnings about variables that a change sets, and that will not have the intended effect. */

static bool warning_is_changed(const struct warning_check *check, const Pxe__Variable *variable)
{
	size_t count;
	Pxe__Variable *const *vars = warning_vars(check->before, &count);
	const char *old = msg_variable_value(vars, count, variable->name);

	return old == NULL || strcmp(old, variable->value) != 0;
}

/* The profile that a scope gives its machines, as far as it or a group that it names says so; "": none. */
static const char *usual_profile_of(
	const struct warning_check *check, const ProtobufCMessage *object)
{
	char *const *own = object != NULL ? field_at(object, "profile", NULL) : NULL;
	const char *name = own != NULL ? *own : "";
	const Pxe__ObjectList *groups =
		own != NULL && name[0] == '\0' && object->descriptor == &pxe__host__descriptor
			? warning_list(check, KIND(GROUP))
			: NULL;

	for (size_t i = 0; groups != NULL && name[0] == '\0' && i < groups->n_groups; i++)
		if (msg_host_names_group((const Pxe__Host *)object, groups->groups[i]->name))
			name = groups->groups[i]->profile;
	return name;
}

static bool is_diskless(const struct warning_check *check, const ProtobufCMessage *object)
{
	const char *name = usual_profile_of(check, object);
	const Pxe__ObjectList *all = name[0] != '\0' ? warning_list(check, KIND(PROFILE)) : NULL;
	const Pxe__Profile *profile = object->descriptor == &pxe__profile__descriptor
					      ? (const Pxe__Profile *)object
					      : NULL;

	for (size_t i = 0; all != NULL && i < all->n_profiles; i++)
		if (strcmp(all->profiles[i]->name, name) == 0)
			profile = all->profiles[i];
	return profile != NULL && root_args_are_used(profile) &&
	       !profile_job_of(profile)->installs &&
	       strstr(profile->args, "vars." FIRST_BOOT_SCRIPT) == NULL &&
	       profile->n_templates == 0;
}

void warning_check_first_boot(const struct warning_check *check, const ProtobufCMessage *object)
{
	size_t count;
	Pxe__Variable *const *vars = warning_vars(object, &count);

	for (size_t i = 0; i < count; i++) {
		if (strcmp(vars[i]->name, FIRST_BOOT_SCRIPT) != 0)
			continue;
		struct diag flaw;

		if (!word_is_no(vars[i]->value) && is_diskless(check, object) &&
			(check->is_review || warning_is_changed(check, vars[i]) ||
				strcmp(usual_profile_of(check, object),
					usual_profile_of(check, check->before)) != 0))
			warning_add(check, WARNING_FIRST_BOOT_INVALID, "vars", i,
				CODE(first_boot_invalid__diskless),
				FIRST_BOOT_SCRIPT
				" runs only after an installation, and these machines are diskless");
		if ((check->is_review || warning_is_changed(check, vars[i])) &&
			first_boot_flaw(vars[i]->value, &flaw))
			warning_add(check, WARNING_FIRST_BOOT_INVALID, "vars", i, ADVICE_OF(&flaw),
				FIRST_BOOT_SCRIPT " %.*s", DIAG_FACT(&flaw));
	}
}

/* Only changed variables count, because a profile with its own answers also has its recipe's defaults. */
void warning_check_unused(const struct warning_check *check, const Pxe__Profile *profile)
{
	char hint[VARIABLE_USE_HINT_BYTES];
	struct text_set used = {0};

	if (!profile_job_of(profile)->installs && profile->erases != PXE__ERASES__ERASES_YES)
		return;
	variable_use_add_profile(&used, profile);
	for (size_t i = 0; i < profile->n_vars; i++) {
		const char *name = profile->vars[i]->name;

		if (!text_set_has(&used, name) && warning_is_changed(check, profile->vars[i]))
			warning_add(check, WARNING_VARIABLE_UNUSED, "vars", i,
				variable_use_near_miss(&used, name) != NULL
					? CODE(variable_mistyped, profile->name, name)
					: CODE(variable_unused, profile->name),
				"the profile does not use the variable %s%s", name,
				variable_use_hint(&used, name, hint));
	}
	text_set_fini(&used);
}
