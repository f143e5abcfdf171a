/* proto/diag/diag.h: a warning, finding or refusal as a value: a stable code, an object, a field and
 * a fact. Pure. README.md explains how to add a code.
 *
 * The tables in codes/ have the remedies. A function that reports a diagnostic takes a row of a table
 * with the arguments of its remedy, and then the format of the fact:
 *
 *   diag_set(&problem, CODE(mac_in_use, owner), "mac %s belongs to host %s", mac, owner);
 */
#ifndef PROTO_DIAG_DIAG_H
#define PROTO_DIAG_DIAG_H

#include <stdarg.h>
#include <stddef.h>

#define DIAG_TEXT_BYTES 640
#define DIAG_NAME_BYTES 64

/* All of a diagnostic but its fact. It borrows its strings, and each may be NULL. */
struct diag_advice {
	const char *code;
	const char *tail;        /* the punctuation that follows the fact, and the remedy */
	const char *kind, *name; /* of the object: "host", "n01" */
	const char *field;
};

/* A whole diagnostic; all zero is none. Its pointers are borrowed from the advice. They are literals,
 * unless the advice came from a received message. */
struct diag {
	const char *code, *kind, *field;
	size_t fact_bytes;
	char name[DIAG_NAME_BYTES];
	char text[DIAG_TEXT_BYTES]; /* the fact and the tail, truncated to fit */
};

/* ---- rows of the tables */

/* `terminal` is the format of the tail. tests/checks/codes.py copies `meaning` to the manual, and
 * `page` to the web page. */
#define DIAG_CODE(code, meaning, terminal, page) DIAG_ROW(code, #code, terminal)
/* The same for a harm: a change that causes it is made only with the operator's consent. */
#define DIAG_HARM(code, meaning, terminal, page) DIAG_ROW(code, #code, terminal)
/* Another remedy for the same code. Calls name this row CODE__VARIANT. */
#define DIAG_VARIANT(code, variant, terminal) DIAG_ROW(code##__##variant, #code, terminal)
/* The last conversion takes an empty string, so that CODE() works without arguments in C11. */
#define DIAG_ROW(row, code, terminal)                                                              \
	static const char diag_code_##row[] = code, diag_tail_##row[] = terminal "%s"

/* ---- advice */

/* CODE(row, arguments of its remedy...). The result is valid until the end of the enclosing block. */
#define CODE(...) DIAG_ADVICE(__VA_ARGS__, "")
#define DIAG_ADVICE(row, ...)                                                                      \
	(sizeof diag_tail_##row == sizeof "%s"                                                     \
			? CODE_ONLY(row)                                                           \
			: diag_advise(diag_code_##row, (char[DIAG_TEXT_BYTES]){0},                 \
				  diag_tail_##row, __VA_ARGS__))
/* The code without its remedy. */
#define CODE_ONLY(row) ((struct diag_advice){.code = diag_code_##row})
/* The code with the remedy, object and field of other advice. */
#define CODE_FOR(row, advice) diag_recode(diag_code_##row, advice)
/* The code as a string. */
#define CODE_NAME(row) diag_code_##row
/* Leaves it to the receiver to choose a general code. */
#define NO_CODE                   ((struct diag_advice){0})
#define ABOUT(kind, name, advice) diag_about(kind, name, advice)

struct diag_advice diag_advise(const char *code, char tail[DIAG_TEXT_BYTES], const char *format,
	...) __attribute__((format(printf, 3, 4)));
struct diag_advice diag_recode(const char *code, struct diag_advice advice);
struct diag_advice diag_about(const char *kind, const char *name, struct diag_advice advice);
struct diag_advice diag_field(const char *field, struct diag_advice advice);
/* Returns the tail, or "". */
const char *diag_tail(struct diag_advice advice);
/* Returns the remedy in a tail, or "". `tail` may be NULL. */
const char *diag_remedy(const char *tail);

/* ---- whole diagnostics */

/* `ret_diag` may be NULL. No other argument may point into it. */
void diag_set(struct diag *ret_diag, struct diag_advice advice, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void diag_vset(struct diag *ret_diag, struct diag_advice advice, const char *format, va_list args)
	__attribute__((format(printf, 3, 0)));
/* The same, but it returns `result`. */
int diag_fail(int result, struct diag *ret_diag, struct diag_advice advice, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* The result borrows from `diag`. */
struct diag_advice diag_advice_of(const struct diag *diag);

/* These pass a diagnostic on: its advice, the arguments of "%.*s" for its fact, and both. */
#define ADVICE_OF(diag) diag_advice_of(diag)
#define DIAG_FACT(diag) (int)(diag)->fact_bytes, (diag)->text
#define DIAG_AS(diag)   ADVICE_OF(diag), "%.*s", DIAG_FACT(diag)

#endif
