/* An operator's request for one change: the checks before it is proposed. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/cluster/admin_copies.h"
#include "node/manage/admin/cluster/admin_segment.h"
#include "node/manage/admin/requests/admin_rollout.h"
#include "node/manage/admin/requests/admin_var_secret.h"
#include "node/manage/admin/review/admin_arming.h"
#include "node/manage/admin/review/admin_harm.h"
#include "node/manage/admin/review/admin_probe.h"
#include "node/manage/admin/server/admin_right.h"
#include "node/manage/admin/server/admin_rollout_warn.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/msg_field.h"
#include "proto/msg/rollout_names.h"
#include "proto/rule/kind.h"
#include "proto/rule/variable/private_key.h"
#include "store/compat/model/update/put_level8.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_request.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What an operator may not do by hand: NULL, or why. */
static const char *refuse_put(const struct admin *admin, const Pxe__Put *put, uint64_t if_revision)
{
	const Pxe__Settings *now = model_settings(admin_model(admin));
	const Pxe__Settings *next;

	if (put->object_case == PXE__PUT__OBJECT__NOT_SET) {
		return "this node does not know that kind of object; "
		       "is pxectl newer than the node?";
	}
	if (put->object_case == PXE__PUT__OBJECT_TOKEN)
		return "create tokens with: pxectl cluster token create";
	const char *refusal =
		kind_of_put(put) != NULL ? private_key_refuse_object(kind_put_object(put)) : NULL;
	if (refusal != NULL)
		return refusal;
	if (put->object_case != PXE__PUT__OBJECT_SETTINGS)
		return NULL;
	/* The cluster may have replaced its key since these settings were read. The revision check
	 * reports that as a conflict, after which the client reads them again. */
	if (if_revision != 0 && if_revision != model_revision(admin_model(admin)))
		return NULL;
	next = put->settings;
	if (now == NULL || !msg_field_equal(&next->base, &now->base, "cluster_id") ||
		!msg_field_equal(&next->base, &now->base, "api_public_key") ||
		next->next_member_id != now->next_member_id || next->epoch != now->epoch)
		return "the cluster's identity and keys cannot be changed";
	return NULL;
}

const char *admin_refuse_change(
	const struct admin *admin, const Pxe__Command *command, uint64_t if_revision)
{
	if (command == NULL)
		return "the request contains no change";
	if (command->op_case == PXE__COMMAND__OP_PUT)
		return refuse_put(admin, command->put,
			if_revision != 0 ? if_revision : command->put->if_revision);
	switch (admin_right_of_op(command->op_case)) {
	case ADMIN_RIGHT_NONE:
		return "this node does not know that change; is pxectl newer than the node?";
	case ADMIN_RIGHT_NODES: return "only nodes may make this change";
	case ADMIN_RIGHT_VIEWER:
	case ADMIN_RIGHT_OPERATOR:
	case ADMIN_RIGHT_ADMIN: break;
	}
	return NULL;
}

static bool may_disarm(const Pxe__Command *command)
{
	return command->op_case == PXE__COMMAND__OP_REMOVE ||
	       command->op_case == PXE__COMMAND__OP_PUT;
}

/* The host whose next boot the change is about; "": none. */
static const char *boot_of(const Pxe__Command *command)
{
	return command->op_case == PXE__COMMAND__OP_BOOT_ONCE     ? command->boot_once->host
	       : command->op_case == PXE__COMMAND__OP_BOOT_CANCEL ? command->boot_cancel->host
								  : "";
}

/* A host that is only waiting in a rollout may have the record of an earlier boot, which says nothing
 * about this cancel. */
static bool cancels_a_boot(const struct model *model, const Pxe__Command *command)
{
	if (command->op_case != PXE__COMMAND__OP_BOOT_CANCEL)
		return false;
	const Pxe__Once *once = model_once(model, command->boot_cancel->host);

	return !once_is_withdrawn(once) || model_rollout_holding(model, once->host) == NULL;
}

/* Returns true if it has replied. */
static bool refuse_arming(
	struct admin *admin, const struct admin_client *client, const Pxe__Command *command)
{
	struct plan_arming arming;
	struct diag refusal;

	if (admin_var_secret_refuse_lost(admin, command, &refusal)) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_INVALID, DIAG_AS(&refusal));
		return true;
	}
	plan_arm(admin_model(admin), admin_arming_files(&admin->config.lists),
		(struct plan_request){.once = command->boot_once}, &arming);
	if (arming.problem == ROLLOUT_PROBLEM(NONE))
		return false;
	admin_reply_as(client, admin_plan_status(arming.problem), DIAG_AS(&arming.refusal));
	return true;
}

/* True if the command promotes a node that machines cannot reach, and has been refused. */
static bool refuse_promotion(
	struct admin *admin, const struct admin_client *client, const Pxe__MemberSet *set)
{
	const Pxe__Member *member = model_member_named(admin_model(admin), set->name);
	struct diag fault;

	if (set->mode != PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE || member == NULL ||
		!member->standby)
		return false;
	const struct replica_view view = admin_view(admin);
	if (admin_segment_describe(admin_model(admin), &view, member->id, &fault) !=
		ADMIN_SEGMENT_PROBLEM)
		return false;
	admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE(node_off_segment),
		"not promoted: %s", fault.text);
	return true;
}

/* Returns true if it has replied. */
static bool refuse_removal(
	struct admin *admin, const struct admin_client *client, const Pxe__MemberRemove *removal)
{
	char text[ADMIN_COPIES_BYTES];
	const struct replica_view view = admin_view(admin);

	return admin_refuse_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE(sole_copy),
		admin_copies_refuse_removal(admin_model(admin), &view, removal, text));
}

void admin_on_change(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	Pxe__Command *command = request->change->command;
	struct admin_pending *pending;
	char *warnings = NULL;

	if (admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
		    admin_refuse_change(admin, command, 0)))
		return;
	if (command->op_case == PXE__COMMAND__OP_PUT &&
		!state_level_is(admin_model(admin), STATE_LEVEL_KEEP_FLAGS))
		put_level8_encode(command->put);
	if (admin_refuse_level(client, command) ||
		admin_probe_defers_change(client, request, admin_on_change))
		return;
	if (command->op_case == PXE__COMMAND__OP_BOOT_ONCE && refuse_arming(admin, client, command))
		return;
	if (command->op_case == PXE__COMMAND__OP_HOST_RENAME) {
		admin_on_rename(admin, client, request);
		return;
	}
	if (command->op_case == PXE__COMMAND__OP_ROLLOUT_CHANGE &&
		command->rollout_change->action == ROLLOUT_ACTION(KEEP)) {
		admin_rollout_keep(client, command);
		return;
	}
	if (command->op_case == PXE__COMMAND__OP_MEMBER_SET &&
		refuse_promotion(admin, client, command->member_set))
		return;
	if (command->op_case == PXE__COMMAND__OP_MEMBER_REMOVE &&
		(refuse_removal(admin, client, command->member_remove) ||
			admin_take_over(admin, client, request, admin_on_change)))
		return;
	if (command->op_case == PXE__COMMAND__OP_LEASE_IMPORT) {
		if (command->lease_import->n_leases > 0) {
			admin_on_import(admin, client, command->lease_import);
			return;
		}
		if (admin_import_is_known(admin, client, command->lease_import))
			return;
	}
	/* A retry only gets the remembered outcome. */
	if ((request->request_id.len == 0 ||
		    model_request(admin_model(admin), request->request_id.data) == NULL) &&
		admin_harm_refuse_command(client, command, &warnings))
		return;
	pending = admin_pending_new(client, ADMIN_PENDING_CHANGE);
	if (pending == NULL) {
		free(warnings);
	} else {
		pending->imported = command->op_case == PXE__COMMAND__OP_LEASE_IMPORT;
		admin_describe(admin_model(admin), command, pending->text, sizeof pending->text);
		pending->member_removed = command->op_case == PXE__COMMAND__OP_MEMBER_REMOVE;
		snprintf(pending->boot_of, sizeof pending->boot_of, "%s", boot_of(command));
		pending->cancels = cancels_a_boot(admin_model(admin), command);
		if (command->op_case == PXE__COMMAND__OP_BOOT_CANCEL)
			pending->left_rollout =
				admin_rollout_of_host(admin_model(admin), pending->boot_of);
		if (command->op_case == PXE__COMMAND__OP_ROLLOUT_CHANGE &&
			command->rollout_change->action == ROLLOUT_ACTION(CANCEL))
			pending->cancels_rollout = command->rollout_change->number;
		snprintf(pending->profile, sizeof pending->profile, "%s",
			admin_rollout_profile_of(command));
		pending->may_disarm = may_disarm(command);
		pending->warnings = warnings;
		if (command->op_case == PXE__COMMAND__OP_ROLLOUT_CHANGE &&
			command->rollout_change->retry_failed &&
			command->rollout_change->replan == NULL)
			admin_rollout_propose_retry(pending, command, &request->request_id);
		else
			admin_propose_pending(admin, pending, command, &request->request_id);
	}
}
