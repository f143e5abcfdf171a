/* ctl/import/source/import_expression.h: conditions as ISC dhcpd and Kea write them. Pure.
 *
 * substring(option vendor-class-identifier, 0, 9) = "PXEClient" and not known
 * substring(option[60].hex, 0, 9) == 'PXEClient' and not member('KNOWN')
 *
 * Both compare what a machine sends, or a part of it, with a constant. A comparison of anything
 * else is OLD_STRANGE, as it is written. */
#ifndef CTL_IMPORT_SOURCE_IMPORT_EXPRESSION_H
#define CTL_IMPORT_SOURCE_IMPORT_EXPRESSION_H

#include "ctl/import/source/old.h"

struct import_language {
	struct old *old;
	bool is_kea; /* else dhcpd's */
	/* Whose name that is: "agent.circuit-id" of dhcpd, "vendor-class-identifier" of both. */
	bool (*find)(const void *names, const char *name, struct old_field *ret_field);
	const void *names;
};

/* NULL: it holds for everybody. */
struct old_cond *import_expression(const struct import_language *language, const char *text);

/* Members of Kea's class, also of those that it has itself. NULL: everybody. */
struct old_cond *import_member(struct old *old, const char *name);

/* The bytes of a text in quotes; `from` is behind the opening one, *ret_end behind the closing one.
 * dhcpd's have escapes: \n, \x41, \101. */
const char *import_unquote(struct import *im, bool has_escapes, const char *from,
	const char **ret_end, size_t *ret_size);

#endif
