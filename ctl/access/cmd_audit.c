/* audit: who changed what, when and from where. */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"

#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/text.h"

#include <inttypes.h>

static const struct table_column columns[] = {{"WHEN", false, false}, {"WHO", false, false},
	{"FROM", false, false}, {"REVISION", true, true}, {"WHAT", false, false}};

/* A row that continues the one above it, up to its last column. */
static void continue_row(struct table *table)
{
	for (size_t i = 1; i < ARRAY_COUNT(columns); i++)
		table_cell(table, " ");
}

static void add_values(struct table *table, const Pxe__AuditEntry *entry)
{
	for (size_t i = 0; i < entry->n_changes; i++) {
		const Pxe__ChangedValue *change = entry->changes[i];
		continue_row(table);
		table_cellf(table, "  %s %s: %s -> %s", change->object, change->key,
			change->before[0] != '\0' ? change->before : "(none)",
			change->after[0] != '\0' ? change->after : "(none)");
	}
	if (entry->changes_omitted > 0) {
		continue_row(table);
		table_cellf(table, "  and %" PRIu32 " more values", entry->changes_omitted);
	}
}

static int print_list(struct ctl *ctl, const Pxe__AuditList *list)
{
	struct table *table;
	char text[SHOW_BYTES];

	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &list->base);
	table = table_new(columns, ARRAY_COUNT(columns));
	for (size_t i = 0; i < list->n_entries; i++) {
		const Pxe__AuditEntry *entry = list->entries[i];
		table_cell(table, show_clock(entry->at_ms, text));
		table_cell(table, entry->who);
		table_cell(table, entry->from);
		table_cellf(table, "%" PRIu64, entry->revision);
		table_cell(table, entry->what);
		add_values(table, entry);
	}
	return show_table(ctl, table);
}

static int cmd_audit_list(struct ctl *ctl, const struct invocation *in)
{
	const char *who = command_text(in, "who"), *since = command_text(in, "since");
	uint64_t ms = 0, now_ms = clock_wall_ms() / 1000 * 1000;
	Pxe__AuditQuery query = PXE__AUDIT_QUERY__INIT;
	const Pxe__AdminReply *reply;
	int result;

	if (since != NULL && (text_duration_parse(since, &ms) != 0 || ms == 0))
		return ctl_fail_field(ctl, "since", CTL_USAGE,
			"--since '%s': write how far to look back, such as 2h or 1d", since);
	if (since != NULL && ms < now_ms)
		query.since_ms = now_ms - ms;
	if (who != NULL)
		query.who = (char *)(uintptr_t)who; /* only read */
	result = client_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_AUDIT_LIST, &reply);
	if (result == CTL_OK && who != NULL && reply->audit_list->n_entries == 0)
		ctl_hint(ctl, "the user '%s' is unknown to the audit log%s", who,
			since != NULL ? " of that period" : "");
	return result == CTL_OK ? print_list(ctl, reply->audit_list) : result;
}

static const struct command_option audit_options[] = {
	{"since", "TIME", false, "only changes of the last 2h, 1d, ..."},
	{"who", "NAME", false,
		"only changes by this user, or by users whose names match a pattern"},
};

const struct command audit_commands[] = {
	{"audit", "list", "", 0, 0, "show who changed what, when and from where",
		"The cluster keeps the newest 4096 requests; those that changed something are "
		"shown. To see what machines did: pxectl boot history",
		"  pxectl audit list --since 1d --who alice", OPTIONS(audit_options),
		cmd_audit_list},
	{0},
};
