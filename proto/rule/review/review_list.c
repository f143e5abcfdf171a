#include "proto/rule/review/review_list.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/rule/kind.h"

_Static_assert(WARNING_KINDS < 64, "WARNING_BIT() also takes the kind of a later version");

bool review_is_wide_risk(enum warning_kind kind, const char *noun)
{
	return (kind == WARNING_ERASING_PROFILE || kind == WARNING_LOCK_UNCOVERED) &&
	       strcmp(noun, kind_noun(KIND(HOST))) != 0;
}

static void add_warning(void *ctx, const struct warning *warning)
{
	struct review_list *list = ctx;
	struct warning named = *warning;
	const bool is_harm = warning_is_harm(warning);

	if (++list->count_of[warning->kind][is_harm] > REVIEW_KIND_MIN &&
		list->count >= REVIEW_LIST_MAX &&
		!review_is_wide_risk(warning->kind, kind_noun(list->subject.kind))) {
		list->omitted++;
		return;
	}
	named.advice = ABOUT(kind_noun(list->subject.kind), list->subject.name, warning->advice);
	Pxe__Diagnostic *message = warning_message_new(&named);

	message->change = (uint32_t)list->subject.index;
	ARRAY_PUSH(list->warnings, list->count, message);
}

struct warning_check review_list_about(struct review_list *list, struct review_subject subject)
{
	list->subject = subject;
	return (struct warning_check){.report = add_warning, .ctx = list, .ignored = list->ignored};
}

Pxe__Review *review_list_take(struct review_list *list)
{
	Pxe__Review *review = mem_alloc(sizeof *review);

	pxe__review__init(review);
	review->warnings = list->warnings;
	review->n_warnings = list->count;
	review->omitted = (uint32_t)list->omitted;
	*list = (struct review_list){.ignored = list->ignored};
	return review;
}

enum warning_kind review_kind_of(const Pxe__Diagnostic *warning)
{
	enum warning_kind kind = 0;

	while (kind < WARNING_KINDS && strcmp(warning_kind_name(kind), warning->kind) != 0)
		kind++;
	return kind;
}
