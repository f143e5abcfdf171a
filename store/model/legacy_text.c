#include "store/model/legacy_text.h"

#include "store/model/model.h"
#include <string.h>

_Static_assert(sizeof((struct model_result *)NULL)->detail == 240 && RULE_TEXT_BYTES >= 240,
	"a stored refusal is truncated after 239 bytes");

struct legacy_pair {
	const char *current;
	const char *frozen; /* never edit */
};

/* clang-format off */
static const struct legacy_pair legacy_pairs[] = {
	/* store/model */
	/* proto/rule */
	{NULL, NULL},
};
/* clang-format on */

const char *legacy_text(const char *text)
{
	for (const struct legacy_pair *pair = legacy_pairs; pair->current != NULL; pair++)
		if (strcmp(pair->current, text) == 0)
			return pair->frozen;
	return text;
}
