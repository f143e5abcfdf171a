/* proto/codec/diagnostic.h: diagnostics in messages and in JSON. Pure, but uses the heap. */
#ifndef PROTO_CODEC_DIAGNOSTIC_H
#define PROTO_CODEC_DIAGNOSTIC_H

#include "proto/diag/diag.h"
#include "proto/msg/admin.pb-c.h"

#include <jansson.h>
#include <stdbool.h>

/* The caller frees the result with pxe__diagnostic__free_unpacked(). */
Pxe__Diagnostic *diagnostic_new(struct diag_advice advice, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
Pxe__Diagnostic *diagnostic_vnew(struct diag_advice advice, const char *format, va_list args)
	__attribute__((format(printf, 2, 0)));
/* The code of a refusal that has no specific one. */
const char *diagnostic_general_code(Pxe__AdminStatus status);

/* The result borrows from `message`. */
struct diag_advice diagnostic_advice(const Pxe__Diagnostic *message);
/* Passes a message on, as DIAG_AS() does. */
#define DIAGNOSTIC_AS(message) diagnostic_advice(message), "%s", (message)->fact

/* The results of these borrow from their arguments. An empty `fact`
 * stands for the whole text. */
struct diag diagnostic_read(const char *code, const char *text, const char *fact);
struct diag diagnostic_of_problem(const Pxe__Problem *problem);
struct diag diagnostic_of(const Pxe__Diagnostic *message);

/* Returns {"kind", "name"} for the object of the advice, or NULL if it has none. */
json_t *diagnostic_object_json(struct diag_advice advice);
/* Returns an object with "code", "text", "fact" and "remedy", and with "object" if there is one. */
json_t *diagnostic_json(const struct diag *diag);
/* Returns true if the change that it is about needs the operator's consent. */
bool diagnostic_is_harm(const Pxe__Diagnostic *message);

#endif
