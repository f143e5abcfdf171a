#include "ctl/serve/serve_message.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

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
		"interface", "mirror", "name", "no-menu", "range", "unattended", "var", "yes"};
	size_t bytes = strspn(word, LETTERS);

	for (size_t i = 0; i < ARRAY_COUNT(options); i++)
		if (strlen(options[i]) == bytes && begins_with(word, options[i]))
			return true;
	return false;
}

/* The first word that a user of `serve` cannot type; NULL if there is none. */
static const char *find_foreign(const char *sentence)
{
	for (const char *at = sentence; *at != '\0'; at++) {
		const char before = at != sentence ? at[-1] : ' ';

		if (strchr(" ('", before) != NULL && begins_with(at, "pxectl ") &&
			!begins_with(at, "pxectl serve"))
			return at;
		if (before == ' ' && begins_with(at, "--") && strspn(at + 2, LETTERS) > 0 &&
			!is_own_option(at + 2))
			return at;
	}
	return NULL;
}

/* Such a sentence says nothing without its end. */
static bool introduces_remedy(const char *sentence)
{
	static const char *const starts[] = {"For ", "To ", "With ", "If "};

	for (size_t i = 0; i < ARRAY_COUNT(starts); i++)
		if (begins_with(sentence + strspn(sentence, " "), starts[i]))
			return true;
	return false;
}

/* The length of the clauses that precede the one with `foreign`, without a label such as "note:". */
static size_t clauses_before(const char *sentence, const char *foreign)
{
	const char *label_end = sentence + strspn(sentence, LETTERS);

	for (const char *at = foreign; at-- > label_end + 1;)
		if ((strchr(":;,", at[0]) != NULL && at[1] == ' ') || begins_with(at, " (pxectl "))
			return (size_t)(at - sentence);
	return 0;
}

static void adapt_sentence(const char *sentence, bool is_required, struct strbuf *out)
{
	const char *foreign = find_foreign(sentence), *variable = strstr(sentence, " --var ");
	size_t bytes = strlen(sentence);

	if (foreign != NULL && variable != NULL && strstr(variable, "=") != NULL && !is_required) {
		strbuf_item(out, ". ", "Add%s", variable);
		return;
	}
	if (foreign != NULL)
		bytes = introduces_remedy(sentence) ? 0 : clauses_before(sentence, foreign);
	if (bytes > 0 || is_required)
		strbuf_item(
			out, ". ", "%.*s", (int)(bytes > 0 ? bytes : strlen(sentence)), sentence);
}

void serve_message_adapt(const char *text, struct strbuf *out)
{
	char *copy = mem_strdup(text), *rest = copy;

	for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
		/* The first sentence of an error or a warning is never lost. */
		bool is_required = line == copy && line[0] != ' ';
		const bool is_first = line == copy;
		struct strbuf kept = {0};

		for (char *end; line != NULL; is_required = false) {
			end = strstr(line, ". ");
			if (end != NULL)
				*end = '\0';
			adapt_sentence(line, is_required, &kept);
			line = end != NULL ? end + 2 : NULL;
		}
		if (kept.bytes > 0)
			strbuf_printf(out, "%s%s", is_first ? "" : "\n", kept.text);
		free(kept.text);
	}
	free(copy);
}

void serve_message_print(const struct ctl *ctl, const char *line)
{
	struct strbuf out = {0};

	serve_message_adapt(line, &out);
	if (out.bytes > 0)
		fprintf(ctl->err, "%s\n", out.text);
	free(out.text);
}
