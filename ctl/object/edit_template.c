#include "ctl/object/edit_template.h"

#include "ctl/cli/text_file.h"
#include "proto/patch/patch.h"
#include "proto/template/template.h"
#include "proto/value/edit_message.h"

#include <stdlib.h>
#include <string.h>

static const char foreign_hint[] =
	"  If the file uses {{ for another template language (Jinja, Go), make {{=<% %>=}} its "
	"first "
	"line, and write pxecluster's variables as <%hostname%>\n";

int edit_template_check(const struct ctl *ctl, const char *source, const char *text)
{
	char *error = patch_template_error(source, text);
	const int result = error != NULL ? ctl_fail(ctl, CTL_USAGE, "%s", error) : CTL_OK;

	free(error);
	return result;
}

int edit_template_read(const struct ctl *ctl, const char *option, const char *path, char **field)
{
	char *text, error[400];
	int result;

	if (edit_is_none(path)) {
		edit_set_text(field, "");
		return CTL_OK;
	}
	if (text_file_read_template(path, TEMPLATE_BYTES_MAX, &text, error, sizeof error) != 0)
		return ctl_fail(ctl, CTL_USAGE, "--%s: %s", option, error);
	result = edit_template_check(ctl, path, text);
	if (result == CTL_OK)
		edit_set_text(field, text);
	else if (strstr(text, "{{=") == NULL)
		fputs(foreign_hint, ctl->err);
	free(text);
	return result;
}
