#include "ctl/object/edit.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/cli/text_file.h"
#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/patch/patch.h"
#include "proto/rule/field/rule.h"
#include "proto/template/template.h"
#include "proto/value/edit_message.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static_assert(COMMAND_GIVEN_MAX <= PATCH_ITEMS_MAX, "a patch holds all options of a command");

static void fail(const void *ctl, const char *option, const char *text)
{
	ctl_fail_field(ctl, option, CTL_USAGE, "%s", text);
}

static char *read_script(const void *ctl, const char *option, const char *path)
{
	char *text = mem_strdup("");

	if (edit_template_read(ctl, option, path, &text) == CTL_OK)
		return text;
	free(text);
	return NULL;
}

struct patch edit_patch(const struct ctl *ctl, const struct invocation *in)
{
	struct patch patch = {.io = {ctl, fail, read_script}, .count = in->given_count};

	for (size_t i = 0; i < in->given_count; i++)
		patch.items[i] = (struct patch_item){in->given[i].option, in->given[i].value};
	return patch;
}

int edit_values(const struct ctl *ctl, ProtobufCMessage *message, const struct field *field,
	const char *word, const char *const *texts, size_t count)
{
	const struct patch_io io = {ctl, fail, read_script};

	return patch_values(&io, message, field, word, texts, count) ? CTL_OK : CTL_USAGE;
}

int edit_option(const struct ctl *ctl, const struct invocation *in, ProtobufCMessage *message,
	const char *json)
{
	const struct patch patch = edit_patch(ctl, in);
	const struct field *field = field_by_json(field_of_type(message->descriptor), json);

	return patch_field(&patch, message, field) ? CTL_OK : CTL_USAGE;
}

int edit_fields(const struct ctl *ctl, const struct invocation *in, ProtobufCMessage *message)
{
	const struct patch patch = edit_patch(ctl, in);

	return patch_fields(&patch, message) ? CTL_OK : CTL_USAGE;
}

/* ---- notes */

void edit_print_note(const struct ctl *ctl, const Pxe__Diagnostic *note)
{
	ctl_record_remark(ctl, "warnings",
		&(struct report_remark){.kind = note->kind[0] != '\0' ? note->kind : NULL,
			.advice = diagnostic_advice(note),
			.field = note->field,
			.text = note->fact,
			.remedy = note->remedy});
	if (!ctl->quiet)
		ctl_show_remark(ctl, CTL_HINT, note->text);
}

void edit_print_notes(const struct ctl *ctl, const struct patch_notes *notes)
{
	for (size_t i = 0; i < notes->count; i++) {
		Pxe__Diagnostic *note = patch_notes_message_new(notes, i);

		edit_print_note(ctl, note);
		pxe__diagnostic__free_unpacked(note, NULL);
	}
}

int edit_check_name(const struct ctl *ctl, const char *noun, const char *name)
{
	if (!rule_is_name(name)) {
		return ctl_fail_field(ctl, "name", CTL_USAGE,
			"'%s' cannot be the name of %s %s: write up to %d letters, digits, '-', '_' "
			"or '.'",
			name, noun[0] == 'i' ? "an" : "a", noun, RULE_NAME_MAX);
	}
	return CTL_OK;
}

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
