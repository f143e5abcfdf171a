#include "proto/codec/outcome.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/report.h"

#define STATUS(name) PXE__ADMIN_STATUS__ADMIN_##name
#define UNREACHABLE  3 /* only a client finds this, so it is no AdminStatus */

enum outcome outcome_of_code(int code)
{
	if (code == STATUS(OK))
		return OUTCOME_DONE;
	return code == STATUS(UNKNOWN_OUTCOME) ? OUTCOME_UNKNOWN : OUTCOME_FAILED;
}

bool outcome_ends_all(int code)
{
	return code == STATUS(UNKNOWN_OUTCOME) || code == UNREACHABLE ||
	       code == STATUS(NO_QUORUM) || code == STATUS(NOT_ALLOWED);
}

bool outcome_is_late(Pxe__Cancelled cancelled)
{
	return cancelled == PXE__CANCELLED__CANCELLED_PERMITTED ||
	       cancelled == PXE__CANCELLED__CANCELLED_MAY_ERASE;
}

const char *outcome_word(enum outcome outcome)
{
	static const char *const words[] = {REPORT_DONE, REPORT_SKIPPED, REPORT_FAILED,
		REPORT_UNKNOWN, REPORT_NOT_STARTED, REPORT_RUNNING};

	return words[outcome];
}

size_t outcome_count(const struct outcomes *all, enum outcome outcome)
{
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++)
		count += all->of[i] == outcome;
	return count;
}

char *outcome_summary(const struct outcomes *all)
{
	return mem_printf("%s%zu of %zu %s were %s",
		outcome_count(all, OUTCOME_UNKNOWN) > 0 ? "at least " : "",
		outcome_count(all, OUTCOME_DONE), all->count, all->plural, all->done);
}

char *outcome_lists(const struct outcomes *all)
{
	const char *const labels[] = {
		all->done, "needed no change", "failed", "unknown", "not attempted"};
	struct strbuf lines = {0};

	for (enum outcome outcome = OUTCOME_DONE; outcome < OUTCOME_RUNNING; outcome++) {
		if (outcome_count(all, outcome) > 0)
			strbuf_item(&lines, "\n", "  %s:", labels[outcome]);
		for (size_t i = 0; i < all->count; i++)
			if (all->of[i] == outcome)
				strbuf_printf(&lines, " %s", all->names[i]);
	}
	return strbuf_take(&lines);
}
