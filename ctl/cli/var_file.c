#include "ctl/cli/var_file.h"

#include "ctl/cli/text_file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/template/template_names.h"

#include <stdlib.h>
#include <string.h>

#define BLANKS  " \t\n"
#define SETTING VAR_FILE_OPTION "."

size_t var_file_value_bytes(const char *text, char ret_why[VAR_FILE_WHY_BYTES])
{
	size_t bytes = strlen(text);
	unsigned line, column;

	if (!text_is_utf8(text, &line, &column)) {
		snprintf(ret_why, VAR_FILE_WHY_BYTES,
			"line %u is not UTF-8: save the file as UTF-8", line);
		return 0;
	}
	/* An empty value would remove the variable. */
	if (text[strspn(text, BLANKS)] == '\0') {
		snprintf(ret_why, VAR_FILE_WHY_BYTES, "it is empty");
		return 0;
	}
	while (strchr(BLANKS, text[bytes - 1]) != NULL)
		bytes--;
	return bytes;
}

static bool is_pair(const char *pair)
{
	const size_t bytes = strcspn(pair, "=");
	char *tag = mem_printf("vars.%.*s", (int)bytes, pair);
	const bool has_name = template_name_variable(tag) != NULL;

	free(tag);
	return has_name && pair[bytes] == '=' && pair[bytes + 1] != '\0';
}

/* Turns NAME=FILE into NAME=VALUE after `prefix`. Returns NULL after printing the error. */
static const char *read_pair(
	const struct ctl *ctl, const char *prefix, const char *pair, struct arena *arena)
{
	char why[VAR_FILE_WHY_BYTES], *text = NULL;
	const char *expanded = NULL;
	size_t bytes;

	if (!is_pair(pair) || strchr(pair, '\n') != NULL) {
		ctl_fail_field(ctl, VAR_FILE_OPTION, CTL_USAGE,
			VAR_FILE_OPTION ": write NAME=FILE, such as ssh_key=key.pub, with letters, "
					"digits and '_' in NAME");
		return NULL;
	}
	const int name_bytes = (int)strcspn(pair, "=");
	const char *path = pair + name_bytes + 1;

	if (text_file_read(path, VAR_FILE_BYTES_MAX, &text, &bytes, why, sizeof why) == 0 &&
		(bytes = var_file_value_bytes(text, why)) > 0) {
		char *joined =
			mem_printf("%s%.*s=%.*s", prefix, name_bytes, pair, (int)bytes, text);

		expanded = arena_copy(arena, joined, strlen(joined));
		free(joined);
	} else {
		ctl_fail_field(ctl, VAR_FILE_OPTION, CTL_USAGE,
			"cannot read the variable %.*s from %s: %s", name_bytes, pair, path, why);
	}
	free(text);
	return expanded;
}

/* The last value would win, but two files of keys are meant to add up. */
static bool is_given_as_value(const struct invocation *in, const char *pair)
{
	const char *other;
	size_t iterator = 0;

	while ((other = command_next(in, "var", &iterator)) != NULL)
		if (strncmp(other, pair, strcspn(pair, "=") + 1) == 0)
			return true;
	return false;
}

int var_file_expand(const struct ctl *ctl, struct invocation *in, struct arena *arena)
{
	for (size_t i = 0; i < in->given_count; i++) {
		const char *pair = in->given[i].value;

		if (strcmp(in->given[i].option, VAR_FILE_OPTION) != 0)
			continue;
		if (is_given_as_value(in, pair))
			return ctl_fail_field(ctl, VAR_FILE_OPTION, CTL_USAGE,
				"the variable %.*s is given twice: put its whole value into one file",
				(int)strcspn(pair, "="), pair);
		in->given[i].option = "var";
		in->given[i].value = read_pair(ctl, "", pair, arena);
		if (in->given[i].value == NULL)
			return CTL_USAGE;
	}
	for (size_t i = 0; in->command->fields == OF(SETTINGS) && i < in->arg_count; i++) {
		if (strncmp(in->args[i], SETTING, strlen(SETTING)) == 0)
			in->args[i] = read_pair(ctl, "var.", in->args[i] + strlen(SETTING), arena);
		if (in->args[i] == NULL)
			return CTL_USAGE;
	}
	return CTL_OK;
}
