/* Changes in words, as they read in a log. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_field.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/rollout_names.h"
#include "proto/rule/field/field.h"
#include "proto/rule/kind.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/update/put_keep.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the settings that differ */

void admin_differ(const ProtobufCMessage *before, const ProtobufCMessage *after, char *ret_text,
	size_t text_bytes)
{
	const ProtobufCMessageDescriptor *type = before->descriptor;
	struct strbuf text = strbuf_over(ret_text, text_bytes);

	for (unsigned i = 0; i < type->n_fields; i++) {
		const struct field *field =
			field_by_json(field_of_type(type), type->fields[i].name);
		if (field == NULL || msg_field_equal(before, after, type->fields[i].name))
			continue;
		const char *name = field->option != NULL ? field->option : field->json;
		if (text.bytes + strlen(name) + sizeof ", , ..." > text_bytes) {
			strbuf_add(&text, ", ...");
			break;
		}
		strbuf_item(&text, ", ", "%s", name);
	}
}

/* ---- changes */

static const char *done_by_mode(Pxe__MemberMode mode)
{
	switch (mode) {
	case PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE: return "promoted to voter";
	case PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE: return "demoted to non-voter";
	case PXE__MEMBER_MODE__MEMBER_MODE_DRAIN: return "draining";
	case PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN: return "no longer draining";
	case PXE__MEMBER_MODE__MEMBER_MODE_NONE:
	case _PXE__MEMBER_MODE_IS_INT_SIZE: break;
	}
	return "changed";
}

const ProtobufCMessage *admin_object_named(
	const struct model *model, Pxe__ObjectKind kind, const char *name)
{
	const struct kind *row = kind_of(kind);

	return row != NULL && row->columns != NULL ? model_object(model, kind, name) : NULL;
}

const ProtobufCMessage *admin_object_before(const struct model *model, const Pxe__Put *put)
{
	const struct kind *kind = kind_of_put(put);

	if (kind != NULL && kind->id == KIND(SETTINGS))
		return (const void *)model_settings(model);
	return kind == NULL ? NULL
			    : admin_object_named(
				      model, kind->id, kind_object_name(kind_put_object(put)));
}

/* "subnet lab added", "subnet lab changed: lease, dns". A site file says how an object is to be,
 * whether it is there or not. */
static void describe_put(
	const struct model *model, const Pxe__Put *put, char *ret_text, size_t text_bytes)
{
	const ProtobufCMessage *before = admin_object_before(model, put);
	bool is_new = put->precondition == PXE__PRECONDITION__PUT_CREATE ||
		      (put->precondition == PXE__PRECONDITION__PUT_ANY && before == NULL &&
			      put->object_case != PXE__PUT__OBJECT_OPERATOR_KEY);
	char what[72] = "";
	const ProtobufCMessage *after = kind_put_object(put);
	const char *name = after != NULL ? kind_object_name(after) : "";
	const char *kind = after != NULL ? kind_of_put(put)->noun : "object";

	if (!is_new && before != NULL) {
		ProtobufCMessage *whole = put_keep(before, put);

		admin_differ(before, whole != NULL ? whole : after, what, sizeof what);
		protobuf_c_message_free_unpacked(whole, NULL);
	}
	snprintf(ret_text, text_bytes, "%s%s%.63s %s%s%s", kind, name[0] == '\0' ? "" : " ", name,
		is_new ? "added" : "changed", what[0] == '\0' ? "" : ": ", what);
}

static const char *done_to_rollout(const Pxe__RolloutChange *change)
{
	if (change->action == ROLLOUT_ACTION(RESUME))
		return change->retry_failed ? "resumed with its failed hosts" : "resumed";
	return change->action == ROLLOUT_ACTION(CANCEL) ? "cancelled" : "paused";
}

void admin_describe(
	const struct model *model, const Pxe__Command *command, char *ret_text, size_t text_bytes)
{
	const char *what = "change", *name = "", *done = "made";
	char ip[TEXT_IP_BYTES] = "";

	if (command->op_case == PXE__COMMAND__OP_PUT) {
		describe_put(model, command->put, ret_text, text_bytes);
		return;
	} else if (command->op_case == PXE__COMMAND__OP_REMOVE) {
		what = kind_noun(command->remove->kind);
		name = command->remove->name;
		done = "removed";
	} else if (command->op_case == PXE__COMMAND__OP_HOST_RENAME) {
		snprintf(ret_text, text_bytes, "host %.63s renamed to %.63s",
			command->host_rename->host, command->host_rename->name);
		return;
	} else if (command->op_case == PXE__COMMAND__OP_BOOT_ONCE &&
		   model_arming_of(model, command->boot_once) != MODEL_ARMING_ARMS) {
		snprintf(ret_text, text_bytes, "serial %" PRIu32 " of host %.63s %s without arming",
			command->boot_once->serial, command->boot_once->host,
			model_arming_of(model, command->boot_once) == MODEL_ARMING_RECORDS
				? "recorded"
				: "repeated");
		return;
	} else if (command->op_case == PXE__COMMAND__OP_SERIALS_KNOWN) {
		what = "the serials of a site file";
		done = "known";
	} else if (command->op_case == PXE__COMMAND__OP_BOOT_ONCE) {
		snprintf(ret_text, text_bytes, "armed %.63s", command->boot_once->profile);
		return;
	} else if (command->op_case == PXE__COMMAND__OP_BOOT_CANCEL) {
		what = "cancelled";
		done = "";
	} else if (command->op_case == PXE__COMMAND__OP_ROLLOUT_CHANGE) {
		snprintf(ret_text, text_bytes, "rollout %" PRIu64 " %s",
			command->rollout_change->number, done_to_rollout(command->rollout_change));
		return;
	} else if (command->op_case == PXE__COMMAND__OP_IMAGE_TAG) {
		what = "image";
		name = command->image_tag->name;
		done = "tagged";
	} else if (command->op_case == PXE__COMMAND__OP_LEVEL_RAISE) {
		snprintf(ret_text, text_bytes, "cluster raised to level %" PRIu32,
			command->level_raise->level);
		return;
	} else if (command->op_case == PXE__COMMAND__OP_LEASES_KNOWN) {
		what = "all leases";
		done = "known";
	} else if (command->op_case == PXE__COMMAND__OP_MEMBER_REMOVE) {
		what = "node";
		name = command->member_remove->name;
		done = command->member_remove->force ? "removed by force" : "removed";
	} else if (command->op_case == PXE__COMMAND__OP_MEMBER_SET) {
		what = "node";
		name = command->member_set->name;
		done = done_by_mode(command->member_set->mode);
	} else if (command->op_case == PXE__COMMAND__OP_MEMBER_UPDATE) {
		what = "node";
		name = command->member_update->member == NULL
			       ? ""
			       : command->member_update->member->name;
		done = "moved";
	} else if (command->op_case == PXE__COMMAND__OP_RELEASE &&
		   msg_ip_get(command->release->ip) != 0) {
		what = "lease";
		name = text_ip_format(msg_ip_get(command->release->ip), ip);
		done = "released";
	}
	snprintf(ret_text, text_bytes, "%s%s%.63s%s%s", what, name[0] == '\0' ? "" : " ", name,
		done[0] == '\0' ? "" : " ", done);
}

void admin_describe_all(const struct model *model, Pxe__Command *const *commands, size_t count,
	char *ret_text, size_t text_bytes)
{
	struct strbuf text = strbuf_over(ret_text, text_bytes);
	char one[160];

	strbuf_printf(&text, "%zu change%s", count, count == 1 ? "" : "s");
	for (size_t i = 0; i < count; i++) {
		admin_describe(model, commands[i], one, sizeof one);
		if (text.bytes + strlen(one) + sizeof ", ..." > text_bytes) {
			strbuf_add(&text, ", ...");
			return;
		}
		strbuf_printf(&text, "%s%s", i == 0 ? ": " : ", ", one);
	}
}
