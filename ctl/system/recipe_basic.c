#include "ctl/system/recipe_basic.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"

#include <stdio.h>
#include <string.h>

/* The length of the section that begins at `at` with `opening`; 0: there is none. */
static size_t section_bytes(const char *at, const char *opening)
{
	char closing[64];

	if (strncmp(at, opening, strlen(opening)) != 0)
		return 0;
	snprintf(closing, sizeof closing, "{{/%.*s}}", (int)strcspn(at + 3, "}"), at + 3);
	const char *end = strstr(at, closing);

	if (end == NULL)
		return 0;
	end += strlen(closing);
	/* A tag that is alone on its line takes the line with it. */
	return (size_t)(end - at) + (*end == '\n' && *(end - strlen(closing) - 1) == '\n');
}

/* The same for a section that needs a filter for items. Debian's section of this name needs none. */
static size_t packages_bytes(const char *at)
{
	const size_t bytes = section_bytes(at, "{{#vars.packages}}");

	return memmem(at, bytes, "|item_", strlen("|item_")) != NULL ? bytes : 0;
}

char *recipe_basic_form(const char *text)
{
	static const struct {
		const char *newer, *older;
	} filters[] = {{"|spaces}}", "|line}}"}, {"|commas}}", "|line}}"}, {"|sh_list}}", "|sh}}"}};
	struct strbuf out = {0};

	while (*text != '\0') {
		size_t i = 0;
		const size_t optional = section_bytes(text, "{{#installed.") +
					section_bytes(text, "{{#planned_serial}}") +
					packages_bytes(text);

		if (optional > 0) {
			text += optional;
			continue;
		}
		while (i < ARRAY_COUNT(filters) &&
			strncmp(text, filters[i].newer, strlen(filters[i].newer)) != 0)
			i++;
		if (i == ARRAY_COUNT(filters)) {
			strbuf_add_char(&out, *text++);
		} else {
			strbuf_add(&out, filters[i].older);
			text += strlen(filters[i].newer);
		}
	}
	return strbuf_take(&out);
}
