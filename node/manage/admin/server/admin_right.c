#include "node/manage/admin/server/admin_right.h"

#include "node/manage/admin/server/admin_requests.h"
#include "proto/rule/kind.h"

#include <stdio.h>

#define VIEWER   ADMIN_RIGHT_VIEWER
#define OPERATOR ADMIN_RIGHT_OPERATOR
#define ADMIN    ADMIN_RIGHT_ADMIN
#define NODES    ADMIN_RIGHT_NODES

/* ---- the tables */

#define ROW(body, handler, role, quorum, reply)                                                    \
	[PXE__ADMIN_REQUEST__BODY_##body] = ADMIN_RIGHT_##role,
static const enum admin_right bodies[] = {ADMIN_REQUESTS(ROW)};

/* PUT and REMOVE: at least; the object says what they need. */
static const enum admin_right ops[] = {
	[PXE__COMMAND__OP_PUT] = OPERATOR,
	[PXE__COMMAND__OP_REMOVE] = OPERATOR,
	[PXE__COMMAND__OP_HOST_RENAME] = OPERATOR,
	[PXE__COMMAND__OP_RELEASE] = OPERATOR,
	[PXE__COMMAND__OP_LEASE_IMPORT] = OPERATOR,
	[PXE__COMMAND__OP_BOOT_ONCE] = OPERATOR,
	[PXE__COMMAND__OP_BOOT_CANCEL] = OPERATOR,
	[PXE__COMMAND__OP_SERIALS_KNOWN] = OPERATOR,
	[PXE__COMMAND__OP_ROLLOUT_CHANGE] = OPERATOR,
	[PXE__COMMAND__OP_IMAGE_TAG] = OPERATOR,
	[PXE__COMMAND__OP_MEMBER_REMOVE] = ADMIN,
	[PXE__COMMAND__OP_MEMBER_SET] = ADMIN,
	[PXE__COMMAND__OP_MEMBER_UPDATE] = ADMIN,
	[PXE__COMMAND__OP_LEASES_KNOWN] = ADMIN,
	[PXE__COMMAND__OP_LEVEL_RAISE] = ADMIN,
	[PXE__COMMAND__OP_OFFER] = NODES,
	[PXE__COMMAND__OP_BIND] = NODES,
	[PXE__COMMAND__OP_DECLINE] = NODES,
	[PXE__COMMAND__OP_SWEEP] = NODES,
	[PXE__COMMAND__OP_CHANGE_SET] = NODES, /* they make it of Changes */
	[PXE__COMMAND__OP_IMAGE_STAGE] = NODES,
	[PXE__COMMAND__OP_IMAGE_HELD] = NODES,
	[PXE__COMMAND__OP_IMAGE_PUBLISH] = NODES,
	[PXE__COMMAND__OP_BOOT_CLAIM] = NODES,
	[PXE__COMMAND__OP_BOOT_GIVE] = NODES,
	[PXE__COMMAND__OP_BOOT_PERMIT] = NODES,
	[PXE__COMMAND__OP_BOOT_END] = NODES,
	[PXE__COMMAND__OP_ROLLOUT_ADD] = NODES, /* they check the hosts first */
	[PXE__COMMAND__OP_ROLLOUT_STEP] = NODES,
	[PXE__COMMAND__OP_ROLLOUT_SWITCH] = NODES,
	[PXE__COMMAND__OP_SEEN] = NODES,
	[PXE__COMMAND__OP_IDENTIFY] = NODES,
	[PXE__COMMAND__OP_TASK_RECORD] = NODES,
	[PXE__COMMAND__OP_TIME_CORRECT] = NODES,
	[PXE__COMMAND__OP_HARDWARE_REPORT] = NODES,
	[PXE__COMMAND__OP_MEMBER_JOIN] = NODES,
	[PXE__COMMAND__OP_MEMBER_GONE] = NODES,
	[PXE__COMMAND__OP_RECOVER] = NODES,
	[PXE__COMMAND__OP_RESERVE_GIVE] = NODES,
	[PXE__COMMAND__OP_RESERVE_RETURN] = NODES,
	[PXE__COMMAND__OP_MERGE] = NODES,
	[PXE__COMMAND__OP_SETTLE] = NODES,
	[PXE__COMMAND__OP_AGREE] = NODES,
	[PXE__COMMAND__OP_TAKE_OVER] = NODES,
	[PXE__COMMAND__OP_JOURNAL_LOST] = NODES,
	[PXE__COMMAND__OP_PLACE_MOVE] = NODES,
	[PXE__COMMAND__OP_PLACE_TAKEN] = NODES,
	[PXE__COMMAND__OP_VAULT_KEY] = NODES,
	[PXE__COMMAND__OP_VAULT_SHARE] = NODES,
	[PXE__COMMAND__OP_SECRET_PUT] = NODES, /* they seal it */
	[PXE__COMMAND__OP_SECRET_REMOVE] = NODES,
	[PXE__COMMAND__OP_HOST_POWER] = NODES,     /* they do it, then */
	[PXE__COMMAND__OP_API_KEY_CHANGE] = NODES, /* they make it */
	[PXE__COMMAND__OP_API_KEY_END] = ADMIN,
};

#define LOOK_UP(table, index)                                                                      \
	((size_t)(index) < sizeof(table) / sizeof(table)[0] ? (table)[index] : ADMIN_RIGHT_NONE)

enum admin_right admin_right_of_body(Pxe__AdminRequest__BodyCase body)
{
	return LOOK_UP(bodies, body);
}

enum admin_right admin_right_of_op(Pxe__Command__OpCase op)
{
	return LOOK_UP(ops, op);
}

enum admin_right admin_right_of_kind(Pxe__ObjectKind kind)
{
	const struct kind *row = kind_of(kind);

	if (row == NULL)
		return ADMIN_RIGHT_NONE;
	return row->role == PXE__KEY_ROLE__KEY_OPERATOR ? OPERATOR : ADMIN;
}

/* ---- a request with all that it holds */

static enum admin_right of_command(const Pxe__Command *command)
{
	if (command == NULL)
		return OPERATOR;
	if (command->op_case == PXE__COMMAND__OP_PUT) {
		const struct kind *kind = kind_of_put(command->put);
		return kind != NULL ? admin_right_of_kind(kind->id) : ADMIN_RIGHT_NONE;
	}
	if (command->op_case == PXE__COMMAND__OP_REMOVE)
		return admin_right_of_kind(command->remove->kind);
	return admin_right_of_op(command->op_case);
}

/* What nobody may do, or nobody knows here, is told so to admins. */
static enum admin_right rank(enum admin_right needed)
{
	return needed == ADMIN_RIGHT_NONE || needed == NODES ? ADMIN : needed;
}

enum admin_right admin_right_of(const Pxe__AdminRequest *request)
{
	enum admin_right needed = rank(admin_right_of_body(request->body_case));
	const Pxe__Changes *changes = NULL;

	if (request->body_case == PXE__ADMIN_REQUEST__BODY_CHANGE)
		return rank(of_command(request->change->command));
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_AUTHORITY && request->authority->renew)
		return ADMIN;
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_POWER &&
		request->power->action == PXE__POWER_ACTION__POWER_STATUS && !request->power->pxe)
		return VIEWER;
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_CHANGES)
		changes = request->changes;
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_TRIAL)
		changes = request->trial->changes;
	for (size_t i = 0; changes != NULL && i < changes->n_commands; i++) {
		enum admin_right one = rank(of_command(changes->commands[i]));
		needed = one > needed ? one : needed;
	}
	return needed;
}

bool admin_right_has(Pxe__KeyRole role, enum admin_right needed)
{
	switch (role) {
	case PXE__KEY_ROLE__KEY_ADMIN: return true;
	case PXE__KEY_ROLE__KEY_OPERATOR: return needed == OPERATOR || needed == VIEWER;
	case PXE__KEY_ROLE__KEY_VIEWER: return needed == VIEWER;
	case _PXE__KEY_ROLE_IS_INT_SIZE: break;
	}
	return false;
}

const char *admin_right_text(enum admin_right needed)
{
	return needed == VIEWER ? "a viewer" : needed == OPERATOR ? "an operator" : "an admin";
}

const char *admin_right_refusal(const char *name, Pxe__KeyRole role, enum admin_right needed,
	char *ret_text, size_t text_bytes)
{
	snprintf(ret_text, text_bytes,
		"%s is %s, but this request requires %s; see pxectl key show %s", name,
		admin_right_text(role == PXE__KEY_ROLE__KEY_ADMIN      ? ADMIN
				 : role == PXE__KEY_ROLE__KEY_OPERATOR ? OPERATOR
								       : VIEWER),
		admin_right_text(needed), name);
	return ret_text;
}
