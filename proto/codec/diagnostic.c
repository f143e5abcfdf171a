#include "proto/codec/diagnostic.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/msg_json.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/harm.h"
#include "proto/msg/msg_copy.h"

#include <string.h>

Pxe__Diagnostic *diagnostic_vnew(struct diag_advice advice, const char *format, va_list args)
{
	Pxe__Diagnostic *message = edit_new(&pxe__diagnostic__descriptor);
	struct strbuf fact = {0};

	strbuf_vprintf(&fact, format, args);
	message->code = mem_strdup(advice.code != NULL ? advice.code : CODE_NAME(other));
	message->fact = strbuf_take(&fact);
	message->remedy = mem_strdup(diag_remedy(advice.tail));
	message->text = mem_printf("%s%s", message->fact, diag_tail(advice));
	if (advice.field != NULL)
		message->field = mem_strdup(advice.field);
	if (advice.kind != NULL) {
		message->object = edit_new(&pxe__diagnostic_object__descriptor);
		message->object->kind = mem_strdup(advice.kind);
		message->object->name = mem_strdup(advice.name);
	}
	return message;
}

Pxe__Diagnostic *diagnostic_new(struct diag_advice advice, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	Pxe__Diagnostic *message = diagnostic_vnew(advice, format, args);

	va_end(args);
	return message;
}

bool diagnostic_is_harm(const Pxe__Diagnostic *message)
{
	return !message->is_tolerated && harm_is_code(message->code);
}

const char *diagnostic_general_code(Pxe__AdminStatus status)
{
	switch (status) {
	case PXE__ADMIN_STATUS__ADMIN_OK: return CODE_NAME(ok);
	case PXE__ADMIN_STATUS__ADMIN_NO: return CODE_NAME(no);
	case PXE__ADMIN_STATUS__ADMIN_INVALID: return CODE_NAME(usage);
	case PXE__ADMIN_STATUS__ADMIN_NO_QUORUM: return CODE_NAME(no_quorum);
	case PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED: return CODE_NAME(not_allowed);
	case PXE__ADMIN_STATUS__ADMIN_NOT_FOUND: return CODE_NAME(not_found);
	case PXE__ADMIN_STATUS__ADMIN_CONFLICT: return CODE_NAME(conflict);
	case PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME: return CODE_NAME(unknown);
	case PXE__ADMIN_STATUS__ADMIN_REFUSED:
	case _PXE__ADMIN_STATUS_IS_INT_SIZE: break;
	}
	return CODE_NAME(refused);
}

struct diag_advice diagnostic_advice(const Pxe__Diagnostic *message)
{
	const struct diag_advice advice = {.code = message->code,
		.tail = message->text + strnlen(message->text, strlen(message->fact)),
		.field = message->field[0] != '\0' ? message->field : NULL};

	return message->object != NULL ? ABOUT(message->object->kind, message->object->name, advice)
				       : advice;
}

struct diag diagnostic_read(const char *code, const char *text, const char *fact)
{
	const size_t fact_bytes = fact[0] != '\0' ? strnlen(text, strlen(fact)) : strlen(text);
	const struct diag_advice advice = {
		.code = code[0] != '\0' ? code : CODE_NAME(other), .tail = text + fact_bytes};
	struct diag diag;

	diag_set(&diag, advice, "%.*s", (int)fact_bytes, text);
	return diag;
}

struct diag diagnostic_of_problem(const Pxe__Problem *problem)
{
	return diagnostic_read(problem->code, problem->text, problem->fact);
}

struct diag diagnostic_of(const Pxe__Diagnostic *message)
{
	struct diag diag;

	diag_set(&diag, DIAGNOSTIC_AS(message));
	return diag;
}

json_t *diagnostic_object_json(struct diag_advice advice)
{
	if (advice.kind == NULL)
		return NULL;
	return json_pack("{s:o, s:o}", "kind", msg_json_text(advice.kind), "name",
		msg_json_text(advice.name));
}

json_t *diagnostic_json(const struct diag *diag)
{
	Pxe__Diagnostic *message = diagnostic_new(DIAG_AS(diag));
	json_t *json = json_pack("{s:o, s:o, s:o, s:o, s:o*}", "code", msg_json_text(message->code),
		"text", msg_json_text(message->text), "fact", msg_json_text(message->fact),
		"remedy", msg_json_text(message->remedy), "object",
		diagnostic_object_json(ADVICE_OF(diag)));

	pxe__diagnostic__free_unpacked(message, NULL);
	return mem_check(json);
}
