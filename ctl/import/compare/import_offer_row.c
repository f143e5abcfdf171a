/* The rows of a comparison: one value of the old reply and of the new one. */
#include "ctl/import/compare/import_offer.h"

#include "proto/base/array.h"

#include <string.h>

static const char *copy(struct import *im, const char *text)
{
	return text != NULL ? import_copy(im, text, strlen(text)) : NULL;
}

void import_offer_add(const struct import_pair *pair, struct import_told told, bool names_kind)
{
	struct import_rows *rows = pair->rows;
	struct import *im = rows->old->im;

	if (!rows->keeps_all && !import_told_differs(&told))
		return;
	told.machine = rows->machines;
	told.of = rows->of;
	told.is_own = strcmp(told.value, "address") == 0 || strcmp(told.value, "host-name") == 0;
	told.value = names_kind ? import_text(im, "%s, %s", told.value,
					  old_kind_name(rows->old, pair->question->arch,
						  pair->question->is_ipxe))
				: copy(im, told.value);
	told.old = copy(im, told.old);
	told.new = copy(im, told.new);
	ARRAY_PUSH(rows->told, rows->count, told);
}

/* Further kinds get a row only where they are not like the first. */
void import_offer_told(const struct import_pair *pair, struct import_told told)
{
	const struct import_rows *rows = pair->rows;

	if (told.old == NULL && told.new == NULL)
		return;
	for (size_t i = rows->first; rows->kinds > 0 && i < rows->first_kind_end; i++)
		if (strcmp(rows->told[i].value, told.value) == 0 &&
			old_is_same_text(rows->told[i].old, told.old) &&
			old_is_same_text(rows->told[i].new, told.new))
			return;
	import_offer_add(pair, told, rows->kinds > 0);
}

void import_offer_row(
	const struct import_pair *pair, const char *name, const char *old, const char *new)
{
	import_offer_told(pair, (struct import_told){.value = name, .old = old, .new = new});
}
