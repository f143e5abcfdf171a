/* The list of findings, and the phrases that tables share with them. */
#include "proto/finding/finding_impl.h"
#include "proto/finding/node_state.h"
#include "proto/rule/rule_level.h"

#include "proto/base/array.h"
#include "proto/wording/event_text.h"
#include "proto/wording/server_names.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void finding_add(struct findings *list, enum finding_level level, const char *what,
	struct diag_advice advice, const char *format, ...)
{
	struct finding *finding = ARRAY_APPEND(list->item, list->count);
	char fact[DIAG_TEXT_BYTES], clean[DIAG_TEXT_BYTES], tail[DIAG_TEXT_BYTES];
	va_list args;

	finding->level = level;
	snprintf(finding->what, sizeof finding->what, "%s", what);
	va_start(args, format);
	vsnprintf(fact, sizeof fact, format, args);
	va_end(args);
	advice.tail = event_text_clean(diag_tail(advice), tail, sizeof tail);
	diag_set(&finding->diag, advice, "%s", event_text_clean(fact, clean, sizeof clean));
}

void finding_clear(struct findings *list)
{
	free(list->item);
	*list = (struct findings){.count = 0};
}

void check_about(struct check *check, const char *kind, const char *name)
{
	int room = (int)sizeof check->what - (int)strlen(kind) - (int)sizeof " ";

	check->kind = name[0] != '\0' ? kind : NULL;
	snprintf(check->name, sizeof check->name, "%s", name);
	snprintf(check->what, sizeof check->what, "%s%s%.*s", kind, name[0] != '\0' ? " " : "",
		room < 40 ? room : 40, name);
}

bool check_add(struct check *check, unsigned reports, enum finding_level level,
	struct diag_advice advice, const char *format, ...)
{
	va_list args;

	if ((reports & check->report) == 0)
		return false;
	const struct server_names names = server_names_of_status(check->status);
	const bool is_about_node = check->kind != NULL && strcmp(check->kind, "node") == 0;
	char fact[DIAG_TEXT_BYTES];

	va_start(args, format);
	vsnprintf(fact, sizeof fact, format, args);
	va_end(args);
	if (is_about_node || level != FINDING_OK)
		server_names_note(&names, is_about_node ? check->name : "", fact, sizeof fact);
	finding_add(check->list, level, check->what, ABOUT(check->kind, check->name, advice), "%s",
		fact);
	return true;
}

const char *check_remedy(const struct check *check, const char *remedy)
{
	return check->report == FOR_HEALTH ? "" : remedy;
}

char *check_age(uint64_t ms, char ret_text[TEXT_DURATION_BYTES])
{
	return text_duration_short(ms < 1000 ? 1000 : ms, ret_text);
}

const Pxe__Problem *finding_fenced_copy(const Pxe__Status *status)
{
	return ARRAY_FIND_POINTER(status->problems, status->n_problems, kind, FINDING_FENCED_COPY);
}

bool finding_has_old_state(const Pxe__Status *status)
{
	return status->cluster[0] != '\0' && status->level < STATE_LEVEL_MIN;
}

bool finding_pool_at_risk(const Pxe__Status *status, char ret_text[DIAG_TEXT_BYTES / 2])
{
	uint64_t worst = 0;

	for (size_t i = 0; i < status->n_pools; i++) {
		const Pxe__PoolStatus *pool = status->pools[i];

		if (pool->outage_room + worst >= pool->outage_need)
			continue;
		worst = pool->outage_need - pool->outage_room;
		snprintf(ret_text, DIAG_TEXT_BYTES / 2,
			"while a server is down, pool %s has room for only %llu new machines, and may need "
			"room for %llu",
			pool->name, (unsigned long long)pool->outage_room,
			(unsigned long long)pool->outage_need);
	}
	return worst > 0;
}

bool finding_is_out(const Pxe__Status *status)
{
	return status->left_behind || cluster_is(status, CLUSTER_REMOVED) ||
	       finding_fenced_copy(status) != NULL;
}

char *finding_node_state(const Pxe__NodeStatus *node, char *ret_text, size_t bytes)
{
	char age[TEXT_DURATION_BYTES];

	if (node_is(node, NODE_DOWN) && node->silent_ms != UINT64_MAX)
		snprintf(ret_text, bytes, "down for %s", check_age(node->silent_ms, age));
	else if (node_is(node, NODE_ISOLATED) && node->isolated_ms > 0)
		snprintf(ret_text, bytes, "isolated for %s", check_age(node->isolated_ms, age));
	else
		snprintf(ret_text, bytes, "%s", node->state);
	return ret_text;
}

char *finding_service_state(
	const Pxe__Status *status, const Pxe__ServiceAddress *address, char *ret_text, size_t bytes)
{
	uint64_t age_ms =
		status->cluster_ms > address->since_ms ? status->cluster_ms - address->since_ms : 0;
	const bool held = ARRAY_HAS_TEXT(address->held_by, address->n_held_by, address->holder);
	char age[TEXT_DURATION_BYTES];

	check_age(age_ms, age);
	if (address->holder_id == 0) {
		snprintf(ret_text, bytes, "without an owner for %s", age);
	} else if (!held && address->n_held_by > 0) {
		snprintf(ret_text, bytes, "on %s instead of %s", address->held_by[0],
			address->holder);
	} else if (cluster_is(status, CLUSTER_NO_QUORUM) && !held) {
		snprintf(ret_text, bytes, "was on %s when the quorum was lost", address->holder);
	} else if (held && address->taken) {
		snprintf(ret_text, bytes, "on %s for %s", address->holder, age);
	} else if (address->n_from > 0) {
		snprintf(
			ret_text, bytes, "moving from %s to %s", address->from[0], address->holder);
	} else {
		snprintf(ret_text, bytes, "assigned to %s", address->holder);
	}
	return ret_text;
}

uint64_t finding_counter(const Pxe__Status *status, const char *name)
{
	const Pxe__Counter *counter =
		ARRAY_FIND_POINTER(status->counters, status->n_counters, name, name);

	return counter != NULL ? counter->value : 0;
}
