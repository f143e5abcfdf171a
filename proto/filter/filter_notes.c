#include "proto/filter/filter_notes.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/filter.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/machine/match_facts.h"

#include <string.h>

#define NAMES_KEPT 150 /* more than filter_notes_names() shows */

void filter_notes_leave_out(
	Pxe__Selected *selected, const char *group, const char *host, bool is_narrowed)
{
	Pxe__LeftOut *left_out =
		ARRAY_FIND_POINTER(selected->left_out, selected->n_left_out, group, group);

	if (left_out == NULL) {
		left_out = edit_new(&pxe__left_out__descriptor);
		left_out->group = mem_strdup(group);
		left_out->narrowed = is_narrowed;
		ARRAY_PUSH(selected->left_out, selected->n_left_out, left_out);
	}
	if (left_out->count++ < NAMES_KEPT)
		ARRAY_PUSH(left_out->names, left_out->n_names, mem_strdup(host));
}

void filter_notes_add_rules(Pxe__Selected *selected, const Pxe__Match *rules)
{
	if (!match_facts_are_stored(rules))
		selected->match_limit = PXE__MATCH_LIMIT__MATCH_LIMIT_UNSTORED;
	else if (rules != NULL && rules->n_circuit_id + rules->n_remote_id > 0 &&
		 selected->match_limit == PXE__MATCH_LIMIT__MATCH_LIMIT_NONE)
		selected->match_limit = PXE__MATCH_LIMIT__MATCH_LIMIT_PORTS;
}

void filter_notes_fini(Pxe__Selected *selected)
{
	for (size_t i = 0; i < selected->n_left_out; i++)
		pxe__left_out__free_unpacked(selected->left_out[i], NULL);
	free(selected->left_out);
}

char *filter_notes_names(
	char *const *names, size_t count, size_t total, char ret_text[FILTER_NAMES_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, FILTER_NAMES_BYTES);
	size_t i = 0;

	while (i < count && text.bytes <= FILTER_NAMES_BYTES - 100)
		strbuf_item(&text, ", ", "%.63s", names[i++]);
	if (i < total)
		strbuf_printf(&text, " and %zu more", total - i);
	return ret_text;
}

void filter_notes_warning(const Pxe__LeftOut *left_out, struct diag *ret_diag)
{
	const size_t count = left_out->count;
	char names[FILTER_NAMES_BYTES];

	filter_notes_names(left_out->names, left_out->n_names, count, names);
	if (left_out->group[0] == '\0')
		diag_set(ret_diag, CODE(left_out_uninspected),
			"this command leaves out hosts whose inventory no operator has requested: %s",
			names);
	else
		diag_set(ret_diag,
			left_out->narrowed
				? CODE(left_out__narrowed)
				: CODE(left_out, count, count == 1 ? "" : "s", left_out->group),
			"this command leaves out hosts that only match the group %s: %s",
			left_out->group, names);
}

const char *filter_notes_limit(const Pxe__Selected *selected)
{
	if (selected->match_limit == PXE__MATCH_LIMIT__MATCH_LIMIT_UNSTORED)
		return "more machines may match. The cluster does not store the user classes and client identifiers that machines send";
	if (selected->match_limit == PXE__MATCH_LIMIT__MATCH_LIMIT_PORTS)
		return "more machines may match. The cluster learns the switch port of a machine from its DHCP requests";
	return NULL;
}

Pxe__AdminStatus filter_notes_refusal(const struct filter_error *error, struct diag *ret_diag)
{
	if (error->problem == FILTER_INVALID) {
		diag_set(ret_diag, CODE(filter_invalid), "%s", error->fact);
		return PXE__ADMIN_STATUS__ADMIN_INVALID;
	}
	if (error->problem == FILTER_UNKNOWN)
		diag_set(ret_diag, CODE(filter_unknown), "%s", error->fact);
	else if (error->problem == FILTER_NO_MEMBERS)
		diag_set(ret_diag, CODE(selection_empty__group), "%s", error->fact);
	else
		diag_set(ret_diag, CODE(selection_empty), "%s", error->fact);
	return PXE__ADMIN_STATUS__ADMIN_NOT_FOUND;
}
