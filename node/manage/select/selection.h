/* node/manage/select/selection.h: evaluates a filter (proto/filter/filter.h) in short steps. Pure, but uses
 * the heap.
 *
 *   check the names of objects -> visit each selector's hosts -> find the hosts that are left out,
 *                                 or for a list, those that its other words identify
 *                              -> look for values that no visited host had -> sort the names
 *
 * The model may change between steps, so each host is tested as it is when it is visited. Only the match
 * rules of a group, a pattern without a prefix, a word that is no host name, and a value that no selected
 * host has cost a visit of all hosts. */
#ifndef NODE_MANAGE_SELECT_SELECTION_H
#define NODE_MANAGE_SELECT_SELECTION_H

#include "proto/filter/filter_error.h"
#include "proto/msg/selection.pb-c.h"
#include "store/model/model.h"

/* A step ends with the row that reaches this amount. One unit is about one lookup or comparison. */
#define SELECTION_STEP_WORK 512

struct row;
struct selection;

/* Both copy their arguments. A syntax error ends the first step. */
struct selection *selection_new(const Pxe__Select *select);
/* For SELECT_LIST, from the texts of filter_add_line() and filter_add_search(). Both may be empty. */
struct selection *selection_of_lines_new(const char *filter, const char *search);
/* NULL is allowed. */
void selection_free(struct selection *selection);

/* Before the first step of a list: without selectors, it also visits the unknown machines. */
void selection_include_unknown(struct selection *selection);
/* Likewise, for a list of machines: a plain word also finds a host by the name that it sends by DHCP. */
void selection_find_dhcp_names(struct selection *selection);
/* Likewise: each visited row goes to `visit`, with the result of conditions_test(), and is not kept. */
void selection_set_visitor(struct selection *selection,
	void (*visit)(void *ctx, struct row *row, uint32_t failed), void *ctx);

/* Returns true while work is left. */
bool selection_step(struct selection *selection, const struct model *model);
/* The work of all steps so far. */
size_t selection_work(const struct selection *selection);

/* The rest is for the time after the last step. Results are borrowed from the selection. */

/* NULL: it has succeeded. */
const struct filter_error *selection_error(const struct selection *selection);
/* It has no names after an error. Without conditions, it keeps names and ranges as they were written,
 * also if there is no such host. */
const Pxe__Selected *selection_result(const struct selection *selection);
/* The configuration's revision at the first step. */
uint64_t selection_revision(const struct selection *selection);
/* Of a list: the next row_id() in byte order; NULL at the end. */
const char *selection_take(struct selection *selection);
bool selection_has(const struct selection *selection, const char *id);
/* The same for a machine that is no host. The model need not have a record of it. */
bool selection_has_unknown(
	struct selection *selection, const struct model *model, const Pxe__Machine *unknown);

#endif
