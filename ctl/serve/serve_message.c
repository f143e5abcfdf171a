#include "ctl/serve/serve_message.h"

#include "proto/base/array.h"

#include <stdlib.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyz-"

static bool begins_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/* `word` follows the two dashes. */
static bool is_own_option(const char *word)
{
	static const char *const options[] = {"args", "data", "dns", "gateway", "http-port",
		"interface", "name", "no-menu", "range", "unattended", "var", "yes"};
	size_t bytes = strspn(word, LETTERS);

	for (size_t i = 0; i < ARRAY_COUNT(options); i++)
		if (strlen(options[i]) == bytes && begins_with(word, options[i]))
			return true;
	return false;
}

/* The first word that a user of `serve` cannot type; NULL if there is none. */
static const char *find_foreign(const char *line)
{
	for (const char *at = line; *at != '\0'; at++) {
		if (at != line && strchr(" ('", at[-1]) == NULL)
			continue;
		if (begins_with(at, "pxectl ") && !begins_with(at, "pxectl serve"))
			return at;
		if (begins_with(at, "--") && strspn(at + 2, LETTERS) > 0 && !is_own_option(at + 2))
			return at;
	}
	return NULL;
}

/* The last of the `marks` before `end` that is followed by a space; NULL if there is none. */
static const char *find_break(const char *start, const char *end, const char *marks)
{
	for (const char *at = end; at-- > start;)
		if (strchr(marks, *at) != NULL && at[1] == ' ')
			return at;
	return NULL;
}

void serve_message_adapt(const char *line, struct strbuf *out)
{
	const char *foreign = find_foreign(line), *text = line + strcspn(line, " "), *end,
		   *variable;

	if (foreign == NULL) {
		strbuf_add(out, line);
		return;
	}
	end = find_break(text, foreign, ".;");
	if (end == NULL)
		end = find_break(text, foreign, ":,");
	if (end == NULL && !begins_with(line, "note:") && line[0] != ' ')
		end = strchr(line, '\0'); /* an error or a warning is never lost */
	if (end == NULL || line[0] == ' ')
		return;
	strbuf_printf(out, "%.*s", (int)(end - line), line);
	variable = strstr(end, " --var ");
	if (variable != NULL)
		strbuf_printf(out, ". Add%s", variable);
}

void serve_message_print(const struct ctl *ctl, const char *line)
{
	struct strbuf out = {0};

	serve_message_adapt(line, &out);
	if (out.bytes > 0)
		fprintf(ctl->err, "%s\n", out.text);
	free(out.text);
}
