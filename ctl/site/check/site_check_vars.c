/* The errors of a site file's templates: bad syntax, unknown names, and variables that machines lack. */
#include "ctl/site/check/site_check.h"

#include "node/boot/check/boot_survey.h"
#include "proto/diag/codes/review.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "store/model/model.h"

#include <string.h>

#define TEXT_BYTES 256

/* ---- the texts themselves */

struct names {
	struct site *site;
	const struct site_text *text;
};

static void tell_place(struct site *site, const struct site_text *text, struct template_place place,
	const char *message)
{
	text->profile->broken = true;
	if (text->file != NULL) {
		site_error_at(site, text->file, place.line, place.column, "%s", message);
	} else {
		site_error(site, text->node, "%s of profile %s, line %u: %s", text->what,
			text->profile->name, place.line, message);
	}
}

static bool check_name(void *ctx, const char *name, struct template_place place, bool section)
{
	const struct names *names = ctx;
	char message[TEXT_BYTES];

	(void)section;
	if (!template_name_is_known(name) && template_name_secret(name) == NULL) {
		snprintf(message, sizeof message,
			"{{%.60s}}: there is no such name; write your own variables as "
			"{{vars.NAME}}",
			name);
		tell_place(names->site, names->text, place, message);
	}
	return true;
}

static void check_text(struct site *site, const struct site_text *text)
{
	struct names names = {.site = site, .text = text};
	struct template_place place = {1, 1};
	char error[TEXT_BYTES];

	if (template_check(text->text, &place, error, sizeof error) != 0)
		tell_place(site, text, place, error);
	else
		template_each_name(text->text, check_name, &names);
}

void site_check_texts(struct site *site)
{
	for (size_t i = 0; i < site->object_count; i++) {
		struct site_object *object = site->objects[i];
		const Pxe__Profile *profile = (const Pxe__Profile *)(const void *)object->message;
		if (object->kind == KIND(PROFILE) && profile->args[0] != '\0') {
			check_text(site, &(struct site_text){.profile = object,
						 .what = "args",
						 .text = profile->args,
						 .node = site_key_node(object, "args")});
		}
	}
	for (size_t i = 0; i < site->text_count; i++)
		check_text(site, &site->texts[i]);
}

/* ---- variables */

/* The node's review reports what a change does to the objects outside the file, and all that is no error. */
static void report_finding(
	void *ctx, Pxe__ObjectKind kind, const char *name, const struct diag *warning)
{
	struct site_view *view = ctx;
	const struct site_object *object = site_find(view->site, kind, name);

	if (object == NULL || object->broken)
		return;
	if (strcmp(warning->code, CODE_NAME(variable_lacking)) == 0)
		site_miss(view, site_key_node(object, "boot"), "%.*s", DIAG_FACT(warning));
	else if (view->rest == NULL && strcmp(warning->code, CODE_NAME(host_cannot_boot)) != 0)
		site_warn(view->site, site_key_node(object, "boot"), DIAG_AS(warning));
}

void site_check_boots(struct site_view *view, const struct model *state)
{
	struct boot_survey *survey =
		boot_survey_new((struct boot_survey_options){.lacks_machines = true});

	boot_survey_add_all(survey, state);
	for (size_t i = 0; i < site_count(view->site); i++) {
		const struct site_object *object = site_at(view->site, i);
		const Pxe__Host *host =
			object->once_profile != NULL ? model_host(state, object->name) : NULL;

		if (host != NULL)
			boot_survey_add_arming(survey, state, host, object->once_profile);
	}
	boot_survey_each(survey, report_finding, view);
	boot_survey_free(survey);
}
