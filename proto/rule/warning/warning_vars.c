/* Warnings about variables that a profile's templates need and that no scope sets. They may be set
 * later, but a mistyped name looks the same. */
#include "proto/rule/warning/warning_impl.h"

#include "proto/base/text_set.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/variable/variable_need.h"
#include "proto/template/template.h"

struct search {
	const struct warning_check *check;
	const Pxe__Profile *profile;
	struct text_set reported;
	/* The text that is being read. */
	const char *what, *name, *field;
	size_t index;
};

static bool is_set(const void *ctx, const char *name)
{
	const struct search *search = ctx;

	return warning_has_variable(&search->profile->base, name) ||
	       search->check->is_set(search->check->ctx, name);
}

static void on_needed(void *ctx, const char *name)
{
	struct search *search = ctx;

	if (!is_set(search, name) && text_set_add(&search->reported, name))
		warning_add(search->check, WARNING_VARIABLE_UNSET, search->field, search->index,
			CODE(variable_unset, search->profile->name, name),
			"{{vars.%s}} is used in %s%s, but is not set yet: machines get an error until you "
			"set it",
			name, search->what, search->name);
}

static void check_text(struct search *search, const char *what, const char *field, const char *text)
{
	const struct variable_scope scope = {search->profile, is_set, search};
	struct template_place place;
	char error[256];

	search->what = what;
	search->field = field;
	if (template_check(text, &place, error, sizeof error) == 0)
		variable_need_each(text, &scope, on_needed, search);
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
