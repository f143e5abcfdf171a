/* Replies, and the records of requests that wait. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/keys/vault/vault.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/text_copy.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_ANNOUNCE_MS 3000
/* Bytes of unread replies for one key. Above the limit requests are refused; above the margin for
 * those refusals they are dropped. */
#define ADMIN_UNREAD_MAX      (128u << 20)
#define ADMIN_UNREAD_REFUSALS (1u << 20)

/* ---- replies */

/* The API key that clients should use from now on. A new key is withheld until all nodes accept it. */
static ProtobufCBinaryData announced_key(const struct admin *admin)
{
	const Pxe__ApiKeys *keys = model_api_keys(admin_model(admin));
	bool is_new = keys != NULL && keys->n_old > 0 &&
		      replica_now_ms(admin->config.replica) < keys->changed_ms + KEY_ANNOUNCE_MS;

	return admin->key_count == 0 || is_new
		       ? (ProtobufCBinaryData){0, NULL}
		       : (ProtobufCBinaryData){32, (uint8_t *)(uintptr_t)admin->keys[0].public_key};
}

/* A refusal has a body if a part of the request was carried out. */
static bool confirms_change(const struct admin_client *client, const Pxe__AdminReply *reply)
{
	return client->is_change && !reply->more &&
	       (reply->status == PXE__ADMIN_STATUS__ADMIN_OK ||
		       reply->body_case != PXE__ADMIN_REPLY__BODY__NOT_SET);
}

int admin_reply(const struct admin_client *client, Pxe__AdminReply *reply)
{
	struct admin *admin = client->door->admin;
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	int result = 0;

	reply->sequence = client->sequence;
	if (!reply->more && reply->body_case != PXE__ADMIN_REPLY__BODY_PROGRESS) {
		reply->n_members = admin_members(admin, members);
		reply->members = (Pxe__Member **)(uintptr_t)members; /* only read while packing */
		reply->members_revision = model_revision(admin_model(admin));
		reply->api_public_key = announced_key(admin);
	}
	reply->level = model_state_level(admin_model(admin));
	const ProtobufCBinaryData packed = msg_pack(&reply->base);

	if (confirms_change(client, reply))
		admin_send_when_served(client, packed.data, packed.len);
	else
		result = admin_send(client, packed.data, packed.len);
	free(packed.data);
	reply->n_members = 0;
	reply->members = NULL;
	return result;
}

int admin_reply_part(const struct admin_client *client, const ProtobufCMessage *body, bool more)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;

	msg_oneof_set(&reply.base, body);
	reply.more = more;
	return admin_reply(client, &reply);
}

void admin_reply_body(const struct admin_client *client, const ProtobufCMessage *body)
{
	(void)admin_reply_part(client, body, false);
}

void admin_reply_refusal(
	const struct admin_client *client, Pxe__AdminReply reply, const struct model_refusal *known)
{
	const size_t fact_bytes = known->fact_bytes > 0 ? strnlen(reply.message, known->fact_bytes)
							: strlen(reply.message);
	Pxe__Refusal refusal = PXE__REFUSAL__INIT;

	refusal.cause = known->cause;
	refusal.kind = known->kind;
	refusal.name = (char *)(uintptr_t)known->name; /* only read while packing */
	if (known->field != NULL)
		refusal.field = (char *)(uintptr_t)known->field;
	refusal.fact = mem_strndup(reply.message, fact_bytes);
	refusal.remedy = (char *)(uintptr_t)diag_remedy(reply.message + fact_bytes);
	refusal.code =
		(char *)(uintptr_t)(known->code != NULL ? known->code
							: diagnostic_general_code(reply.status));
	reply.refusal = reply.status != PXE__ADMIN_STATUS__ADMIN_OK ? &refusal : NULL;
	admin_reply(client, &reply);
	free(refusal.fact);
}

void admin_reply_as(const struct admin_client *client, Pxe__AdminStatus status,
	struct diag_advice advice, const char *format, ...)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	struct diag diag;
	va_list args;

	va_start(args, format);
	diag_vset(&diag, advice, format, args);
	va_end(args);
	const struct kind *kind = diag.kind != NULL ? kind_of_noun(diag.kind) : NULL;
	struct model_refusal known = {
		.code = diag.code, .field = diag.field, .fact_bytes = diag.fact_bytes};

	if (kind != NULL) {
		known.kind = kind->id;
		text_copy(known.name, sizeof known.name, diag.name);
	}
	reply.status = status;
	reply.message = diag.text;
	admin_reply_refusal(client, reply, &known);
}

void admin_reply_busy(const struct admin_client *client, const char *fact)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	struct diag busy;

	diag_set(&busy, CODE(busy), "%s", fact);
	reply.status = PXE__ADMIN_STATUS__ADMIN_REFUSED;
	reply.message = busy.text;
	admin_reply_refusal(client, reply,
		&(struct model_refusal){.cause = PXE__REFUSAL_CAUSE__REFUSAL_BUSY,
			.code = busy.code,
			.fact_bytes = busy.fact_bytes});
}

bool admin_refuse_as(const struct admin_client *client, Pxe__AdminStatus status,
	struct diag_advice advice, const char *refusal)
{
	if (refusal != NULL)
		admin_reply_as(client, status, advice, "%s", refusal);
	return refusal != NULL;
}

bool admin_refuse(const struct admin_client *client, Pxe__AdminStatus status, const char *refusal)
{
	return admin_refuse_as(client, status, NO_CODE, refusal);
}

void admin_reply_unsealed(const struct admin_client *client, Pxe__AdminStatus status, int error)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;

	reply.status = status;
	reply.message = (char *)(uintptr_t)vault_error(error); /* only read while packing */
	reply.again = error == -EAGAIN;
	admin_reply_refusal(client, reply,
		&(struct model_refusal){.code = reply.again ? CODE_NAME(busy) : NULL});
}

bool admin_is_reading(const struct admin_client *client)
{
	struct admin *admin = client->door->admin;
	size_t unread = admin_unread_bytes(admin->unread, client->key);
	size_t most = admin->config.unread_max != 0 ? admin->config.unread_max : ADMIN_UNREAD_MAX;

	if (unread <= most)
		return true;
	if (unread > most + ADMIN_UNREAD_REFUSALS) {
		admin->stats.replies_dropped++;
		return false;
	}
	admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE_ONLY(busy),
		"%s of earlier replies to your key are still unread; retry when your other commands have finished",
		TEXT_SIZE(unread));
	return false;
}

/* ---- pending requests */

struct admin_pending *admin_pending_own(struct admin *admin, enum admin_pending_kind kind)
{
	struct admin_pending *pending = mem_calloc(1, sizeof *pending);

	pending->admin = admin;
	pending->kind = kind;
	LIST_INSERT_HEAD(&admin->pending, pending, link);
	admin->pending_count++;
	return pending;
}

struct admin_pending *admin_pending_new(
	const struct admin_client *client, enum admin_pending_kind kind)
{
	struct admin *admin = client->door->admin;

	if (admin->pending_count >= ADMIN_PENDING_MAX) {
		if (client->door->kind != ADMIN_DOOR_JOIN) {
			char fact[64];

			snprintf(fact, sizeof fact, "this node already has %zu pending requests",
				admin->pending_count);
			admin_reply_busy(client, fact);
		}
		return NULL;
	}
	struct admin_pending *pending = admin_pending_own(admin, kind);
	pending->client = *client;
	return pending;
}

void admin_pending_free(struct admin_pending *pending)
{
	if (pending->admin != NULL) {
		LIST_REMOVE(pending, link);
		pending->admin->pending_count--;
	}
	admin_values_free(pending->values);
	free(pending->warnings);
	timeline_filter_free(pending->filter);
	pxe__admin_request__free_unpacked(pending->request, NULL);
	pxe__list_query__free_unpacked(pending->list, NULL);
	free(pending);
}

void admin_pending_keep_query(struct admin_pending *pending, const Pxe__ListQuery *query)
{
	const size_t text_max = 255; /* a waiting request must not keep much memory */

	pending->list = mem_dup(query, sizeof *query);
	pending->list->name = mem_strndup(query->name, text_max);
	pending->list->after = mem_strndup(query->after, text_max);
	pending->list->group = mem_strndup(query->group, text_max);
	pending->list->cursor = mem_strndup(query->cursor, text_max);
	pending->list->locks_profile = mem_strndup(query->locks_profile, text_max);
	/* A shortened filter could select more hosts. */
	pending->list->filter = mem_strdup(query->filter);
	pending->list->select = query->select != NULL ? msg_copy(&query->select->base) : NULL;
	pending->list->base.n_unknown_fields = 0;
	pending->list->base.unknown_fields = NULL;
}
