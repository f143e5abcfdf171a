/* The lines of an explanation. */
#include "node/boot/explain/boot_explain.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"

#include <stdarg.h>
#include <stdio.h>

void boot_explain_line(Pxe__BootExplanation *explanation, const char *value, const char *from,
	const char *format, ...)
{
	Pxe__Explained *line;
	char result[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(result, sizeof result, format, args);
	va_end(args);
	line = edit_new(&pxe__explained__descriptor);
	line->value = mem_strdup(value);
	line->result = mem_strdup(result);
	line->from = mem_strdup(from);
	ARRAY_PUSH(explanation->lines, explanation->n_lines, line);
}

void boot_explain_problem(Pxe__BootExplanation *explanation, const char *from,
	struct diag_advice advice, const char *format, ...)
{
	struct diag problem;
	va_list args;

	va_start(args, format);
	diag_vset(&problem, advice, format, args);
	va_end(args);
	boot_explain_line(explanation, "problem", from, "%s", problem.text);
	explanation->lines[explanation->n_lines - 1]->code =
		mem_strdup(problem.code != NULL ? problem.code : CODE_NAME(other));
}

bool boot_explain_has(const Pxe__BootExplanation *explanation, const char *value)
{
	return ARRAY_FIND_POINTER(explanation->lines, explanation->n_lines, value, value) != NULL;
}
