/* Who changed what: told to the log with each change of an operator, and read from the outcomes that
 * the state remembers. What machines do has no outcome there. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/mem.h"

#include <fnmatch.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AUDIT_VALUES_BYTES ((size_t)4 << 20) /* of one reply */

/* Who has a key of its own has its name; pxectl of a node tells who runs it. */
void admin_audit(const struct admin *admin, const struct admin_client *client, const char *what,
	Pxe__Command *command, struct admin_asked *ret_asked)
{
	const Pxe__Member *self = admin_self(admin);
	const char *node = self != NULL ? self->name : "";
	const char *colon = strchr(client->user, ':');
	bool is_node = strncmp(client->user, "node:", 5) == 0;
	bool is_local = client->door->kind == ADMIN_DOOR_IPC;

	snprintf(ret_asked->who, sizeof ret_asked->who, "%s",
		colon != NULL && !is_node ? colon + 1 : client->login);
	snprintf(ret_asked->from, sizeof ret_asked->from, "%s",
		is_local  ? node
		: is_node ? colon + 1
			  : client->address);
	snprintf(ret_asked->what, sizeof ret_asked->what, "%s", what);
	pxe__asker__init(&ret_asked->asker);
	ret_asked->asker.who = ret_asked->who;
	ret_asked->asker.from = ret_asked->from;
	ret_asked->asker.what = ret_asked->what;
	command->asker = &ret_asked->asker; /* never as a client says it */
	if (command->request_id.len != 0)
		return;
	/* What has no id is not remembered. */
	randombytes_buf(ret_asked->request_id, sizeof ret_asked->request_id);
	command->request_id =
		(ProtobufCBinaryData){sizeof ret_asked->request_id, ret_asked->request_id};
}

/* ---- reading it */

static bool is_wanted(const Pxe__RequestOutcome *outcome, const Pxe__AuditQuery *query)
{
	return outcome->asker != NULL && outcome->verdict == PXE__VERDICT__VERDICT_OK &&
	       (query->who[0] == '\0' || fnmatch(query->who, outcome->asker->who, 0) == 0);
}

/* *bytes counts what the reply holds so far. Once that is too much, entries come without values. */
static void entry_of(const Pxe__RequestOutcome *outcome, size_t *bytes, Pxe__AuditEntry *ret_entry)
{
	pxe__audit_entry__init(ret_entry);
	ret_entry->at_ms = outcome->at_ms;
	ret_entry->who = outcome->asker->who;
	ret_entry->from = outcome->asker->from;
	ret_entry->what = outcome->asker->what;
	ret_entry->revision = outcome->revision;
	ret_entry->changes_omitted = outcome->asker->changes_omitted;
	*bytes += pxe__asker__get_packed_size(outcome->asker);
	if (*bytes <= AUDIT_VALUES_BYTES) {
		ret_entry->changes = outcome->asker->changes;
		ret_entry->n_changes = outcome->asker->n_changes;
	} else {
		ret_entry->changes_omitted += (uint32_t)outcome->asker->n_changes;
	}
}

void admin_on_audit(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__AuditQuery *query = request->audit;
	size_t most = query->limit == 0 || query->limit > MODEL_REQUESTS_MAX ? MODEL_REQUESTS_MAX
									     : query->limit;
	Pxe__AuditEntry *entries = mem_calloc(most, sizeof *entries);
	Pxe__AuditEntry **list = mem_calloc(most, sizeof *list);
	Pxe__AuditList body = PXE__AUDIT_LIST__INIT;
	const Pxe__RequestOutcome *outcome;
	size_t bytes = 0;

	for (size_t i = 0; body.n_entries < most &&
			   (outcome = model_request_newest(admin_model(admin), i)) != NULL &&
			   outcome->at_ms >= query->since_ms;
		i++) {
		if (!is_wanted(outcome, query))
			continue;
		body.n_entries++;
		entry_of(outcome, &bytes, &entries[most - body.n_entries]);
		list[most - body.n_entries] = &entries[most - body.n_entries];
	}
	body.entries = list + most - body.n_entries;
	body.now_ms = replica_now_ms(admin->config.replica);
	admin_reply_body(client, &body.base);
	free(list);
	free(entries);
}
