/* ctl/import/compare/import_show.h: what two servers tell machines, for people: a block for machines that have
 * the same differences, with what each server says in a line of its own.
 *
 *   for 812 machines: n001, n002, n003 and 809 more
 *     lease             old: 12h
 *                       new: 1h
 *
 * Nothing is cut: what is too long for the terminal goes on below. Pure but for the stream.
 */
#ifndef CTL_IMPORT_COMPARE_IMPORT_SHOW_H
#define CTL_IMPORT_COMPARE_IMPORT_SHOW_H

#include "ctl/import/common/import.h"

#define IMPORT_SHOW_NAMES 3 /* machines of a block that are named; four are, too */

/* One thing that a machine is told; NULL: not by this server. */
struct import_told {
	size_t machine;         /* index */
	const char *of, *value; /* the machine's name, "routers" */
	const char *old, *new;
	bool is_own; /* such as its address: that each has another one is no difference among them */
	bool is_harmless; /* the texts may differ, but the client does the same */
};

bool import_told_differs(const struct import_told *told);

/* Only what differs. `told` is in the order of the machines; width 0: no terminal. Returns how many
 * machines are not named. */
size_t import_show_equal(
	struct import *im, const struct import_told *told, size_t count, FILE *out, unsigned width);
/* All that each machine is told. */
void import_show_each(const struct import_told *told, size_t count, FILE *out, unsigned width);

#endif
