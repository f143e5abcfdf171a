#include "proto/finding/summary.h"

#include "proto/base/strbuf.h"
#include "proto/finding/health.h"
#include "proto/finding/node_state.h"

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
