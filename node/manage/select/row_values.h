/* node/manage/select/row_values.h: the values that a row has for each key. Pure.
 *
 * Conditions, sorting and counts all read them here, and therefore agree. */
#ifndef NODE_MANAGE_SELECT_ROW_VALUES_H
#define NODE_MANAGE_SELECT_ROW_VALUES_H

#include "node/manage/select/row.h"
#include "proto/filter/filter_key.h"

/* Visits each value, possibly several times, and the one that lists show first. A value is never empty,
 * and is borrowed for the call. Returns the number of visits. */
size_t row_values_each(struct row *row, enum filter_key key,
	void (*visit)(void *ctx, const char *text), void *ctx);
/* The same for all its names, addresses and serial numbers, but not for a host's DHCP names. */
void row_values_each_identity(
	struct row *row, void (*visit)(void *ctx, const char *text), void *ctx);
/* A hash that ignores letter case. */
uint32_t row_values_hash(const char *text);

#endif
