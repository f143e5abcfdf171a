#include "proto/finding/health.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/version.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/image.h"
#include "proto/finding/node_state.h"

#include <jansson.h>
#include <string.h>

static void add_reason(struct findings *reasons, struct diag reason)
{
	finding_add(reasons, FINDING_BAD, "", DIAG_AS(&reason));
}

static void add_warnings(const Pxe__Status *status, const char *code, enum finding_level level,
	struct findings *list)
{
	for (size_t i = 0; i < status->n_diagnostics; i++) {
		const struct diag warning = diagnostic_of(status->diagnostics[i]);

		if (strcmp(warning.code, code) == 0)
			finding_add(list, level, "", DIAG_AS(&warning));
	}
}

bool health_of(const Pxe__Status *status, struct findings *reasons)
{
	const bool has_sole_copy = ARRAY_FIND_POINTER(status->diagnostics, status->n_diagnostics,
					   kind, HEALTH_SOLE_COPY) != NULL;

	if (finding_has_old_state(status)) {
		add_warnings(status, CODE_NAME(converting), FINDING_BAD, reasons);
		if (reasons->count == 0)
			finding_add(reasons, FINDING_BAD, "", CODE(level_too_low),
				"the cluster still runs an old version: install %s on every node, and restart pxecluster there",
				PXE_VERSION);
		return false;
	}
	if (cluster_is(status, CLUSTER_HEALTHY))
		return status->ready || !has_sole_copy;
	add_warnings(status, CODE_NAME(node_healing), FINDING_BAD, reasons);
	if (reasons->count == 0) /* a node without a state knows nothing of the others */
		finding_list(status, FOR_HEALTH, NULL, reasons);
	if (reasons->count == 0 && !status->ready && finding_fenced_copy(status) == NULL &&
		!(has_sole_copy && status->n_problems > 0)) {
		/* The cause is among the node's warnings, which include the problems. */
		for (size_t i = 0; i < status->n_diagnostics; i++)
			add_reason(reasons, diagnostic_of(status->diagnostics[i]));
	} else {
		for (size_t i = 0; i < status->n_problems; i++)
			add_reason(reasons, diagnostic_of_problem(status->problems[i]));
	}
	if (reasons->count == 0)
		finding_add(reasons, FINDING_BAD, "", CODE(cluster_unhealthy),
			"%s reports the cluster as %s", status->node, status->health);
	return status->ready;
}

void health_warnings(const Pxe__Status *status, struct findings *warnings)
{
	const Pxe__Diagnostic *sole_copy = ARRAY_FIND_POINTER(
		status->diagnostics, status->n_diagnostics, kind, HEALTH_SOLE_COPY);

	if (sole_copy != NULL)
		finding_add(
			warnings, FINDING_WARN, "images", CODE(sole_copy), "%s", sole_copy->text);
	finding_conditions(status, warnings);
	/* A repair takes seconds, so monitoring would otherwise never hear of a failing disk. */
	add_warnings(status, CODE_NAME(state_repaired), FINDING_WARN, warnings);
	add_warnings(status, CODE_NAME(pool_blocked), FINDING_WARN, warnings);
	for (size_t i = 0; i < status->n_limits && !finding_is_out(status); i++)
		if (status->limits[i]->warning[0] != '\0')
			finding_add(warnings, FINDING_WARN, "limit", CODE(limit_near), "%s",
				status->limits[i]->warning);
}

static json_t *texts_of(const struct findings *list)
{
	json_t *texts = json_array();

	for (size_t i = 0; i < list->count; i++)
		json_array_append_new(texts, json_string(list->item[i].diag.text));
	return texts;
}

static json_t *details_of(const struct findings *list)
{
	json_t *details = json_array();

	for (size_t i = 0; i < list->count; i++)
		json_array_append_new(details, diagnostic_json(&list->item[i].diag));
	return details;
}

char *health_json(bool is_ready, const struct findings *reasons, const struct findings *warnings,
	bool is_indented)
{
	json_t *all = mem_check(json_pack("{s:b, s:b, s:o, s:o, s:o, s:o}", "healthy",
		reasons->count == 0, "ready", is_ready, "reasons", texts_of(reasons), "warnings",
		texts_of(warnings), "reason_details", details_of(reasons), "warning_details",
		details_of(warnings)));
	char *text;

	text = mem_check(json_dumps(all, is_indented ? JSON_INDENT(2) : 0));
	json_decref(all);
	return text;
}

#define REASONS_MAX 3

/* The warnings have the remedies. */
static void add_reasons(const struct findings *reasons, struct strbuf *text)
{
	for (size_t i = 0; i < reasons->count && i < REASONS_MAX; i++) {
		const struct finding *reason = &reasons->item[i];

		strbuf_printf(text, "%s%.*s", i == 0 ? ": " : "; ",
			(int)(reason->diag.fact_bytes - reason->heading_bytes),
			reason->diag.text + reason->heading_bytes);
	}
	if (reasons->count > REASONS_MAX)
		strbuf_printf(text, "; and %zu more", reasons->count - REASONS_MAX);
}

static void add_serving(const Pxe__Status *status, struct strbuf *text)
{
	size_t all = 0, serving = 0;

	for (size_t i = 0; i < status->n_nodes; i++) {
		all += !status->nodes[i]->witness;
		serving += status->nodes[i]->in_service != 0;
	}
	if (serving < all)
		strbuf_printf(text, ". %zu of %zu nodes %s serving.", serving, all,
			serving == 1 ? "is" : "are");
	else if (all == 1)
		strbuf_add(text, ". The node is serving.");
	else
		strbuf_printf(text, ". All %zu nodes are serving.", all);
}

enum finding_level summary_of_cluster(const Pxe__Status *status, char ret_text[SUMMARY_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, SUMMARY_BYTES);
	struct findings reasons = {.count = 0};
	const bool is_isolated = cluster_is(status, CLUSTER_NO_QUORUM);
	bool is_bad =
		!cluster_is(status, CLUSTER_DEGRADED) || status->no_space || status->n_problems > 0;

	health_of(status, &reasons);
	const bool is_healthy = reasons.count == 0;

	strbuf_printf(
		&text, "%s %s %s", status->cluster, is_isolated ? "has" : "is", status->health);
	add_reasons(&reasons, &text);
	finding_clear(&reasons);
	if (is_isolated)
		strbuf_add(&text, ". Nothing can be changed now.");
	else
		add_serving(status, &text);
	if (is_healthy)
		return status->n_warnings > 0 ? FINDING_WARN : FINDING_OK;
	for (size_t i = 0; i < status->n_service; i++)
		is_bad = is_bad || status->service[i]->problem[0] != '\0';
	return is_bad ? FINDING_BAD : FINDING_WARN;
}

enum finding_level summary_of_node(const Pxe__NodeStatus *node, char ret_text[SUMMARY_PART_BYTES])
{
	const bool is_ok = node_is(node, NODE_OK), has_fault = node_has_fault(node);
	struct strbuf text = strbuf_over(ret_text, SUMMARY_PART_BYTES);
	char part[NODE_CONDITIONS_BYTES];

	if (is_ok)
		strbuf_add(&text, has_fault ? "faulty" : node->witness ? "voting" : "serving");
	else
		strbuf_add(&text, finding_node_state(node, part, sizeof part));
	if (has_fault)
		strbuf_printf(&text, " (%s)", node_conditions_text(node, part));
	if (node->differs || !node_class_of(node).serves || node_is_out_of_service(node))
		return FINDING_BAD;
	return is_ok && !has_fault ? FINDING_OK : FINDING_WARN;
}
