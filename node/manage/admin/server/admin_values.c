#include "node/manage/admin/server/admin_values.h"

#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/kind.h"
#include "proto/value/value_diff.h"
#include "proto/yaml/yaml_make.h"
#include "store/migrate/old_key.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/state_level.h"
#include "store/model/update/put_keep.h"

#include <string.h>
#include <time.h>

#define VALUES_MAX (MODEL_CHANGES_BYTES_MAX / MODEL_CHANGE_OVERHEAD_BYTES)

struct admin_values {
	struct yaml_tree *memory; /* of all this */
	const struct model *model;
	Pxe__Asker *asker;
	size_t bytes;
	char *object;    /* that is being compared: "host n07" */
	bool chooses_ip; /* the cluster chooses that host's address when it applies the change */
	Pxe__ChangedValue *list[VALUES_MAX];
};

static void begin(struct admin_values *values, const char *kind, const char *name)
{
	values->object =
		yaml_format(values->memory, "%s%s%.63s", kind, name[0] != '\0' ? " " : "", name);
}

static void keep(
	struct admin_values *values, const char *key, const char *before, const char *after)
{
	Pxe__ChangedValue *change;

	values->bytes += MODEL_CHANGE_OVERHEAD_BYTES + strlen(values->object) + strlen(key) +
			 strlen(before) + strlen(after);
	if (values->bytes > MODEL_CHANGES_BYTES_MAX) {
		values->asker->changes_omitted++;
		return;
	}
	change = yaml_tree_alloc(values->memory, sizeof *change);
	pxe__changed_value__init(change);
	change->object = values->object;
	change->key = yaml_format(values->memory, "%s", key);
	change->before = yaml_format(values->memory, "%s", before);
	change->after = yaml_format(values->memory, "%s", after);
	values->list[values->asker->n_changes++] = change;
}

static void compare(
	struct admin_values *values, const char *key, const char *before, const char *after)
{
	if (strcmp(before, after) != 0)
		keep(values, key, before, after);
}

/* ---- objects with rows in the field table */

static void on_difference(void *ctx, const char *key, const char *before, const char *after)
{
	struct admin_values *values = ctx;
	char old_text[ADMIN_VALUE_BYTES], new_text[ADMIN_VALUE_BYTES];

	if (values->chooses_ip && strcmp(key, "ip") == 0) {
		values->chooses_ip = false;
		after = "auto";
	}
	before = admin_value_public(key, before, old_text);
	after = admin_value_public(key, after, new_text);
	/* If one of the two looks like a secret, the other one is a secret, too. */
	if (strcmp(before, ADMIN_SECRET) == 0 || strcmp(after, ADMIN_SECRET) == 0) {
		before = before[0] != '\0' ? ADMIN_SECRET : "";
		after = after[0] != '\0' ? ADMIN_SECRET : "";
	}
	keep(values, key, before, after);
}

static void add_object(struct admin_values *values, const Pxe__Put *put)
{
	const ProtobufCMessage *before = admin_object_before(values->model, put);
	const ProtobufCMessage *after = kind_put_object(put);
	ProtobufCMessage *whole = put_keep(before, put);

	values->chooses_ip = put->object_case == PXE__PUT__OBJECT_HOST && put->choose_ip &&
			     put->host->ip.len == 0;
	(void)value_diff(before, whole != NULL ? whole : after, on_difference, values);
	if (values->chooses_ip)
		keep(values, "ip", "", "auto");
	values->chooses_ip = false;
	protobuf_c_message_free_unpacked(whole, NULL);
}

/* ---- keys, images, next boots and nodes */

static const char *role_of(const Pxe__Operator *key)
{
	if (key == NULL)
		return "";
	return key->role == PXE__KEY_ROLE__KEY_VIEWER     ? "viewer"
	       : key->role == PXE__KEY_ROLE__KEY_OPERATOR ? "operator"
							  : "admin";
}

static const char *expiry_of(struct admin_values *values, const Pxe__Operator *key)
{
	time_t seconds = key == NULL ? 0 : (time_t)(old_key_read(key).expires_ms / 1000);
	char text[64];
	struct tm utc;

	if (seconds == 0 || gmtime_r(&seconds, &utc) == NULL ||
		strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc) == 0)
		return "";
	return yaml_format(values->memory, "%s", text);
}

static const char *suspension_of(const Pxe__Operator *key)
{
	return key != NULL && old_key_read(key).suspended ? "yes" : "";
}

/* `after` NULL: the key is revoked. */
static void add_key(struct admin_values *values, const char *name, const Pxe__Operator *after)
{
	const Pxe__Operator *before =
		(const void *)model_object(values->model, KIND(OPERATOR), name);

	compare(values, "role", role_of(before), role_of(after));
	compare(values, "expires", expiry_of(values, before), expiry_of(values, after));
	compare(values, "suspended", suspension_of(before), suspension_of(after));
}

static const char *digest_of(struct admin_values *values, ProtobufCBinaryData digest)
{
	char hex[13];

	if (digest.len < 6)
		return "";
	return yaml_format(
		values->memory, "sha256:%s", text_hex_format(digest.data, 6, hex, sizeof hex));
}

static void add_image(struct admin_values *values, const char *name, ProtobufCBinaryData digest)
{
	const Pxe__Image *image = model_image(values->model, name);

	begin(values, "image", name);
	compare(values, "digest", image != NULL ? digest_of(values, image->current_digest) : "",
		digest_of(values, digest));
}

/* `once` NULL: the next boot is cancelled. */
static void add_once(struct admin_values *values, const char *host, const Pxe__BootOnce *once)
{
	const Pxe__Once *old = model_once(values->model, host);

	if (once != NULL && model_arming_of(values->model, once) != MODEL_ARMING_ARMS)
		return;
	begin(values, "host", host);
	compare(values, "once", once_is_open(old) ? old->profile : "",
		once != NULL ? once->profile : "");
}

static const char *serve_ip_of(struct admin_values *values, const Pxe__Member *member)
{
	if (member->serve_ip.len == 0)
		return "";
	return yaml_format(values->memory, "%s", TEXT_IP(msg_ip_get(member->serve_ip)));
}

static void add_member(struct admin_values *values, const Pxe__Member *after)
{
	const Pxe__Member *before = model_member_named(values->model, after->name);

	if (before == NULL)
		return;
	begin(values, "node", after->name);
	compare(values, "peer_address", before->peer_address, after->peer_address);
	compare(values, "api_address", before->api_address, after->api_address);
	compare(values, "join_address", before->join_address, after->join_address);
	compare(values, "serve_ip", serve_ip_of(values, before), serve_ip_of(values, after));
}

/* ---- commands */

static void add_put(struct admin_values *values, const Pxe__Put *put)
{
	const struct kind *kind = kind_of_put(put);

	if (kind == NULL || kind->id == KIND(TOKEN))
		return;
	begin(values, kind->noun, kind_object_name(kind_put_object(put)));
	if (kind->id == KIND(OPERATOR))
		add_key(values, put->operator_key->name, put->operator_key);
	else
		add_object(values, put);
}

static void add_removal(struct admin_values *values, const Pxe__Delete *remove)
{
	const ProtobufCMessage *before =
		admin_object_named(values->model, remove->kind, remove->name);

	begin(values, kind_noun(remove->kind), remove->name);
	if (before != NULL)
		(void)value_diff(before, NULL, on_difference, values);
	else if (remove->kind == KIND(OPERATOR))
		add_key(values, remove->name, NULL);
	else if (remove->kind == KIND(IMAGE))
		add_image(values, remove->name, (ProtobufCBinaryData){0});
}

/* The parts that create an object, or all others. */
static void add_set(struct admin_values *values, const Pxe__ChangeSet *set, bool creations)
{
	for (size_t i = 0; i < set->n_parts; i++) {
		const Pxe__ChangeSet__Part *part = set->parts[i];
		bool is_put = part->change_case == PXE__CHANGE_SET__PART__CHANGE_PUT;

		if (creations != (is_put && admin_object_before(values->model, part->put) == NULL))
			continue;
		if (is_put)
			add_put(values, part->put);
		else if (part->change_case == PXE__CHANGE_SET__PART__CHANGE_REMOVE)
			add_removal(values, part->remove);
		else if (part->change_case == PXE__CHANGE_SET__PART__CHANGE_BOOT_ONCE)
			add_once(values, part->boot_once->host, part->boot_once);
		else if (part->change_case == PXE__CHANGE_SET__PART__CHANGE_BOOT_CANCEL)
			add_once(values, part->boot_cancel->host, NULL);
	}
}

static void add_command(struct admin_values *values, const Pxe__Command *command)
{
	switch ((int)command->op_case) {
	case PXE__COMMAND__OP_PUT: add_put(values, command->put); break;
	case PXE__COMMAND__OP_REMOVE: add_removal(values, command->remove); break;
	case PXE__COMMAND__OP_CHANGE_SET:
		add_set(values, command->change_set, false);
		add_set(values, command->change_set, true);
		break;
	case PXE__COMMAND__OP_BOOT_ONCE:
		add_once(values, command->boot_once->host, command->boot_once);
		break;
	case PXE__COMMAND__OP_BOOT_CANCEL:
		add_once(values, command->boot_cancel->host, NULL);
		break;
	case PXE__COMMAND__OP_HOST_RENAME:
		begin(values, "host", command->host_rename->host);
		compare(values, "name", command->host_rename->host, command->host_rename->name);
		break;
	case PXE__COMMAND__OP_IMAGE_TAG:
		add_image(values, command->image_tag->name, command->image_tag->digest);
		break;
	case PXE__COMMAND__OP_IMAGE_STAGE:
		add_image(values, command->image_stage->version->image,
			command->image_stage->version->digest);
		break;
	case PXE__COMMAND__OP_MEMBER_UPDATE:
		if (command->member_update->member != NULL)
			add_member(values, command->member_update->member);
		break;
	default: break; /* it has no values, or only secret ones */
	}
}

struct admin_values *admin_values_attach(const struct model *model, Pxe__Command *command)
{
	struct admin_values *values;
	struct yaml_tree *memory;

	if (command->asker == NULL)
		return NULL;
	memory = yaml_tree_new();
	values = yaml_tree_alloc(memory, sizeof *values);
	values->memory = memory;
	values->model = model;
	values->asker = command->asker;
	values->asker->changes = values->list;
	add_command(values, command);
	return values;
}

void admin_values_free(struct admin_values *values)
{
	if (values != NULL)
		yaml_tree_free(values->memory);
}
