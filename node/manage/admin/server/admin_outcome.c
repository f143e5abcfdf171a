/* The outcome of a proposal as a status and a message, and the name of its requester. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/diag/codes/cluster.h"

#include <stdio.h>
#include <string.h>

Pxe__AdminStatus admin_status_of_verdict(Pxe__Verdict verdict)
{
	switch (verdict) {
	case PXE__VERDICT__VERDICT_OK:
	case PXE__VERDICT__VERDICT_DUPLICATE: return PXE__ADMIN_STATUS__ADMIN_OK;
	case PXE__VERDICT__VERDICT_NO_SUBNET:
	case PXE__VERDICT__VERDICT_NOT_FOUND: return PXE__ADMIN_STATUS__ADMIN_NOT_FOUND;
	case PXE__VERDICT__VERDICT_POOL_FULL:
	case PXE__VERDICT__VERDICT_IN_USE:
	case PXE__VERDICT__VERDICT_NOT_AVAILABLE:
	case PXE__VERDICT__VERDICT_EXISTS:
	case PXE__VERDICT__VERDICT_RESERVE:
	case PXE__VERDICT__VERDICT_STALE:
	case PXE__VERDICT__VERDICT_CONFLICT: return PXE__ADMIN_STATUS__ADMIN_CONFLICT;
	case PXE__VERDICT__VERDICT_INVALID: return PXE__ADMIN_STATUS__ADMIN_INVALID;
	case PXE__VERDICT__VERDICT_EXPIRED:
	case PXE__VERDICT__VERDICT_DENIED: return PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED;
	case PXE__VERDICT__VERDICT_IGNORED:
	case PXE__VERDICT__VERDICT_UNSUPPORTED:
	case PXE__VERDICT__VERDICT_LIMIT:
	case _PXE__VERDICT_IS_INT_SIZE: break;
	}
	return PXE__ADMIN_STATUS__ADMIN_REFUSED;
}

const char *admin_verdict_text(Pxe__Verdict verdict, const char *detail)
{
	const ProtobufCEnumValue *value =
		protobuf_c_enum_descriptor_get_value(&pxe__verdict__descriptor, (int)verdict);

	if (detail[0] != '\0')
		return detail;
	return value == NULL ? "refused by the cluster" : value->name;
}

void admin_reply_verdict(const struct admin_client *client, const struct model_result *result)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;

	reply.status = admin_status_of_verdict(result->verdict);
	reply.message = (char *)(uintptr_t)admin_verdict_text(
		result->verdict, result->detail); /* only read while packing */
	admin_reply_refusal(client, reply, &result->refusal);
}

void admin_reply_unproposed(const struct admin_client *client, enum replica_outcome outcome)
{
	if (outcome == REPLICA_NO_QUORUM) {
		admin_reply_no_quorum(client);
	} else if (outcome == REPLICA_NO_SPACE) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE(no_space),
			"no space: the disks of a majority are nearly full, so nothing was done; "
			"free space on them ('pxectl status' lists them; objects can still be "
			"removed), then run it again");
	} else if (outcome == REPLICA_BUSY) {
		admin_reply_busy(client, "this node is busy with other changes, nothing was done");
	} else {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
			"a majority did not respond within %d s, so the change may or may not "
			"have been applied.\n"
			"  It is safe to run it again: a change is never applied twice",
			ADMIN_PROPOSE_MS / 1000);
	}
}

bool admin_try_propose(const struct admin_client *client, Pxe__Command *command,
	replica_done_cb *on_done, void *ctx)
{
	struct admin *admin = client->door->admin;
	const enum replica_outcome outcome =
		replica_propose(admin->config.replica, command, ADMIN_PROPOSE_MS, on_done, ctx);

	if (outcome != REPLICA_APPLIED)
		admin_reply_unproposed(client, outcome);
	return outcome == REPLICA_APPLIED;
}

void admin_submit(struct admin_pending *pending, Pxe__Command command, const char *what,
	replica_done_cb *on_done)
{
	admin_audit(pending->admin, &pending->client, what, &command, &pending->asked);
	if (!admin_try_propose(&pending->client, &command, on_done, pending))
		admin_pending_free(pending);
}

bool admin_is_applied(const struct admin_pending *pending, enum replica_outcome outcome,
	const struct model_result *result, const char *unknown)
{
	struct admin *admin = pending->admin;

	if (admin == NULL)
		return false;
	if (outcome != REPLICA_APPLIED) {
		if (!admin_refuse(
			    &pending->client, PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME, unknown))
			admin_reply_unproposed(&pending->client, outcome);
		return false;
	}
	if (admin_status_of_verdict(result->verdict) == PXE__ADMIN_STATUS__ADMIN_OK)
		return true;
	admin_reply_verdict(&pending->client, result);
	return false;
}

const char *admin_asker(const struct admin *admin, const struct admin_client *client,
	char *ret_text, size_t text_bytes)
{
	const Pxe__Member *self = admin_self(admin);
	const char *colon = strchr(client->user, ':');

	if (strncmp(client->user, "operator:", 9) == 0) {
		snprintf(ret_text, text_bytes, "by %s", colon + 1);
	} else {
		snprintf(ret_text, text_bytes, "from %s",
			colon != NULL  ? colon + 1
			: self != NULL ? self->name
				       : "this node");
	}
	return ret_text;
}
