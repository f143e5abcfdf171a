#include "ctl/object/edit_template.h"

#include "proto/base/file.h"
#include "proto/base/suggest.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "proto/value/edit_message.h"

#include <stdlib.h>
#include <string.h>

static const char foreign_hint[] =
	"  If the file uses {{ for another template language (Jinja, Go), make {{=<% %>=}} its "
	"first "
	"line, and write pxecluster's variables as <%hostname%>\n";

struct name_check {
	char unknown[96];
	struct template_place place;
};

static bool check_one_name(void *ctx, const char *name, struct template_place place, bool section)
{
	struct name_check *check = ctx;

	(void)section;
	if (template_name_is_known(name) || template_name_secret(name) != NULL)
		return true;
	snprintf(check->unknown, sizeof check->unknown, "%s", name);
	check->place = place;
	return false;
}

static const char *nearest_name(const char *name)
{
	const char *names[128];
	size_t count = 0;

	while (count < 128 && template_name_at(count) != NULL) {
		names[count] = template_name_at(count)->name;
		count++;
	}
	return suggest_nearest(name, names, count);
}

int edit_template_check(const struct ctl *ctl, const char *source, const char *text)
{
	struct name_check check = {.unknown = ""};
	struct template_place place;
	char error[160];
	const char *nearest;

	if (template_check(text, &place, error, sizeof error) != 0) {
		return ctl_fail(
			ctl, CTL_USAGE, "%s:%u:%u: %s", source, place.line, place.column, error);
	}
	template_each_name(text, check_one_name, &check);
	if (check.unknown[0] == '\0')
		return CTL_OK;
	if (strncmp(check.unknown, "secret", strlen("secret")) == 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"%s:%u:%u: there is no {{%s}}; write a secret as {{secret.NAME}}, with "
			"letters, digits and '_' in NAME",
			source, check.place.line, check.place.column, check.unknown);
	}
	nearest = nearest_name(check.unknown);
	return ctl_fail(ctl, CTL_USAGE,
		"%s:%u:%u: there is no {{%s}}%s%s%s; write your own variables as {{vars.NAME}}",
		source, check.place.line, check.place.column, check.unknown,
		nearest != NULL ? ", did you mean '" : "", nearest != NULL ? nearest : "",
		nearest != NULL ? "'?" : "");
}

int edit_template_read(const struct ctl *ctl, const char *option, const char *path, char **field)
{
	char *text, error[400];
	int result;

	if (edit_is_none(path)) {
		edit_set_text(field, "");
		return CTL_OK;
	}
	if (file_read_text(path, TEMPLATE_BYTES_MAX, &text, error, sizeof error) != 0)
		return ctl_fail(ctl, CTL_USAGE, "--%s: %s", option, error);
	result = edit_template_check(ctl, path, text);
	if (result == CTL_OK)
		edit_set_text(field, text);
	else if (strstr(text, "{{=") == NULL)
		fputs(foreign_hint, ctl->err);
	free(text);
	return result;
}
