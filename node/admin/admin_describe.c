/* Changes in words, as they read in a log. */
#include "node/admin/admin_impl.h"

#include "proto/base/text.h"
#include "store/model/levels.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

const char *admin_object_of_put(const Pxe__Put *put, const char **ret_name)
{
	*ret_name = "";
	if (put->object_case == PXE__PUT__OBJECT_SUBNET) {
		*ret_name = put->subnet->name;
		return "subnet";
	}
	if (put->object_case == PXE__PUT__OBJECT_POOL) {
		*ret_name = put->pool->name;
		return "pool";
	}
	if (put->object_case == PXE__PUT__OBJECT_HOST) {
		*ret_name = put->host->name;
		return "host";
	}
	if (put->object_case == PXE__PUT__OBJECT_PROFILE) {
		*ret_name = put->profile->name;
		return "profile";
	}
	if (put->object_case == PXE__PUT__OBJECT_GROUP) {
		*ret_name = put->group->name;
		return "group";
	}
	if (put->object_case == PXE__PUT__OBJECT_OPERATOR_KEY) {
		*ret_name = put->operator_key->name;
		return "key";
	}
	return "settings";
}

const char *admin_object_of_kind(Pxe__ObjectKind kind)
{
	const ProtobufCEnumValue *value =
		protobuf_c_enum_descriptor_get_value(&pxe__object_kind__descriptor, (int)kind);

	switch ((int)kind) {
	case PXE__OBJECT_KIND__OBJECT_SUBNET: return "subnet";
	case PXE__OBJECT_KIND__OBJECT_POOL: return "pool";
	case PXE__OBJECT_KIND__OBJECT_HOST: return "host";
	case PXE__OBJECT_KIND__OBJECT_PROFILE: return "profile";
	case PXE__OBJECT_KIND__OBJECT_GROUP: return "group";
	case PXE__OBJECT_KIND__OBJECT_IMAGE: return "image";
	case PXE__OBJECT_KIND__OBJECT_OPERATOR: return "key";
	case PXE__OBJECT_KIND__OBJECT_MACHINE: return "machine";
	default: return value != NULL ? value->name : "object";
	}
}

static const char *done_by_mode(Pxe__MemberMode mode)
{
	switch (mode) {
	case PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE: return "promoted to voter";
	case PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE: return "demoted, it votes no more";
	case PXE__MEMBER_MODE__MEMBER_MODE_DRAIN: return "draining";
	case PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN: return "back from draining";
	case PXE__MEMBER_MODE__MEMBER_MODE_NONE:
	case _PXE__MEMBER_MODE_IS_INT_SIZE: break;
	}
	return "changed";
}

const ProtobufCMessage *admin_object_named(
	const struct model *model, Pxe__ObjectKind kind, const char *name)
{
	switch ((int)kind) {
	case PXE__OBJECT_KIND__OBJECT_SUBNET: return (const void *)model_subnet(model, name);
	case PXE__OBJECT_KIND__OBJECT_POOL: return (const void *)model_pool(model, name);
	case PXE__OBJECT_KIND__OBJECT_HOST: return (const void *)model_host(model, name);
	case PXE__OBJECT_KIND__OBJECT_PROFILE: return (const void *)model_profile(model, name);
	case PXE__OBJECT_KIND__OBJECT_GROUP: return (const void *)model_group(model, name);
	default: return NULL;
	}
}

const ProtobufCMessage *admin_object_before(const struct model *model, const Pxe__Put *put)
{
	switch ((int)put->object_case) {
	case PXE__PUT__OBJECT_SUBNET: return (const void *)model_subnet(model, put->subnet->name);
	case PXE__PUT__OBJECT_POOL: return (const void *)model_pool(model, put->pool->name);
	case PXE__PUT__OBJECT_HOST: return (const void *)model_host(model, put->host->name);
	case PXE__PUT__OBJECT_PROFILE:
		return (const void *)model_profile(model, put->profile->name);
	case PXE__PUT__OBJECT_GROUP: return (const void *)model_group(model, put->group->name);
	case PXE__PUT__OBJECT_SETTINGS: return (const void *)model_settings(model);
	default: return NULL;
	}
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
	const char *name, *kind = admin_object_of_put(put, &name);

	if (!is_new && before != NULL)
		admin_differ(before, (const ProtobufCMessage *)put->subnet,
			put->level > 1 ? put->level : 1, what, sizeof what);
	snprintf(ret_text, text_bytes, "%s%s%.63s %s%s%s", kind, name[0] == '\0' ? "" : " ", name,
		is_new ? "added" : "changed", what[0] == '\0' ? "" : ": ", what);
}

void admin_describe(
	const struct model *model, const Pxe__Command *command, char *ret_text, size_t text_bytes)
{
	const char *what = "change", *name = "", *done = "made";
	char ip[TEXT_IP4_BYTES] = "";

	if (command->op_case == PXE__COMMAND__OP_PUT) {
		describe_put(model, command->put, ret_text, text_bytes);
		return;
	} else if (command->op_case == PXE__COMMAND__OP_REMOVE) {
		what = admin_object_of_kind(command->remove->kind);
		name = command->remove->name;
		done = "removed";
	} else if (command->op_case == PXE__COMMAND__OP_HOST_RENAME) {
		snprintf(ret_text, text_bytes, "host %.63s renamed to %.63s",
			command->host_rename->host, command->host_rename->name);
		return;
	} else if (command->op_case == PXE__COMMAND__OP_BOOT_ONCE) {
		snprintf(ret_text, text_bytes, "armed %.63s", command->boot_once->profile);
		return;
	} else if (command->op_case == PXE__COMMAND__OP_BOOT_CANCEL) {
		what = "cancelled";
		done = "";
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
		done = command->member_remove->force ? "taken out by force" : "taken out";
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
	} else if (command->op_case == PXE__COMMAND__OP_RELEASE && command->release->ip.len == 4) {
		const uint8_t *b = command->release->ip.data;
		snprintf(ip, sizeof ip, "%u.%u.%u.%u", b[0], b[1], b[2], b[3]);
		what = "lease";
		name = ip;
		done = "released";
	}
	snprintf(ret_text, text_bytes, "%s%s%.63s%s%s", what, name[0] == '\0' ? "" : " ", name,
		done[0] == '\0' ? "" : " ", done);
}

void admin_describe_all(const struct model *model, Pxe__Command *const *commands, size_t count,
	char *ret_text, size_t text_bytes)
{
	char one[160];
	size_t used = (size_t)snprintf(
		ret_text, text_bytes, "%zu change%s", count, count == 1 ? "" : "s");

	for (size_t i = 0; i < count && used < text_bytes; i++) {
		admin_describe(model, commands[i], one, sizeof one);
		if (used + strlen(one) + sizeof ", ..." > text_bytes) {
			snprintf(ret_text + used, text_bytes - used, ", ...");
			return;
		}
		used += (size_t)snprintf(
			ret_text + used, text_bytes - used, "%s%s", i == 0 ? ": " : ", ", one);
	}
}
