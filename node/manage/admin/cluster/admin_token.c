/* Creating join tokens. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/ip_port.h"
#include "proto/cred/token.h"
#include "store/model/state/real_time.h"

#include <sodium.h>
#include <string.h>

#define TOKEN_VALID_DEFAULT_S 3600u
#define TOKEN_VALID_MAX_S     (30u * 86400u)

static void add_join_address(struct token *token, const Pxe__Member *member)
{
	struct token_address address;

	if (token->address_count < TOKEN_ADDRESSES_MAX &&
		ip_port_parse(member->join_address, &address.ip, &address.port))
		token->address[token->address_count++] = address;
}

/* This node first, then other living ones. */
static void add_join_addresses(const struct admin *admin, struct token *token)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = admin_members(admin, members);

	for (int pass = 0; pass < 2; pass++) {
		for (size_t i = 0; i < count; i++) {
			bool self = members[i]->id == admin->config.self;
			if (pass == 0 ? self
				      : !self && replica_is_live(
							 admin->config.replica, members[i]->id))
				add_join_address(token, members[i]);
		}
	}
}

/* Secret and id follow from the request id and the API's secret key, so that a retry through
 * another node gives the same token. */
static void derive(const struct admin *admin, const uint8_t request_id[16], struct token *token)
{
	uint8_t hash[TOKEN_ID_BYTES + TOKEN_SECRET_BYTES], message[32];

	memcpy(message, "pxe join token 1", 16);
	memcpy(message + 16, request_id, 16);
	crypto_generichash(
		hash, sizeof hash, message, sizeof message, admin->keys[0].secret_key, 32);
	memcpy(token->id, hash, TOKEN_ID_BYTES);
	memcpy(token->secret, hash + TOKEN_ID_BYTES, TOKEN_SECRET_BYTES);
	sodium_memzero(hash, sizeof hash);
}

static void make_token(
	const struct admin *admin, const Pxe__AdminRequest *request, struct token *ret_token)
{
	const Pxe__Settings *settings = model_settings(admin_model(admin));
	const Pxe__TokenCreate *create = request->token_create;
	const Pxe__Token *stored; /* by an earlier try of this request */
	uint32_t valid_s = create->valid_s == 0 ? TOKEN_VALID_DEFAULT_S : create->valid_s;

	memset(ret_token, 0, sizeof *ret_token);
	ret_token->kind = (uint8_t)create->kind;
	memcpy(ret_token->cluster_id, settings->cluster_id.data, 16);
	memcpy(ret_token->api_public_key, admin->keys[0].public_key, 32);
	derive(admin, request->request_id.data, ret_token);
	stored = admin_token_of(admin, ret_token->id);
	ret_token->expires_s = stored != NULL && stored->expires_ms != 0
				       ? stored->expires_ms / 1000
				       : replica_now_ms(admin->config.replica) / 1000 + valid_s;
	add_join_addresses(admin, ret_token);
}

static const char *refuse_token(const struct admin *admin, const Pxe__AdminRequest *request)
{
	const Pxe__Settings *settings = model_settings(admin_model(admin));

	if (request->request_id.len != 16)
		return "the request has no id";
	if (settings == NULL || settings->cluster_id.len != 16)
		return "this node has not received the cluster's settings yet; try again in a "
		       "moment";
	if (request->token_create->valid_s > TOKEN_VALID_MAX_S)
		return "a token is valid for at most 30 days";
	if (request->token_create->kind != PXE__TOKEN_KIND__TOKEN_NODE &&
		request->token_create->kind != PXE__TOKEN_KIND__TOKEN_WITNESS)
		return "this node does not know that kind of token";
	return NULL;
}

void admin_on_token_create(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Token record = PXE__TOKEN__INIT;
	struct admin_pending *pending;
	struct token token;
	uint8_t hash[32];

	if (admin_refuse(
		    admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID, refuse_token(admin, request)))
		return;
	pending = admin_pending_new(admin, client, ADMIN_PENDING_TOKEN);
	if (pending == NULL)
		return;
	make_token(admin, request, &token);
	pending->number = token.expires_s * 1000;
	/* The joining host compares the token's text with its own clock. */
	token.expires_s = real_time_of(model_real_time(admin_model(admin)), pending->number) / 1000;
	if (token.expires_s > UINT32_MAX)
		token.expires_s = UINT32_MAX;
	token_format(&token, pending->text);
	token_hash_secret(token.secret, hash);
	record.id = (ProtobufCBinaryData){TOKEN_ID_BYTES, token.id};
	record.secret_hash = (ProtobufCBinaryData){sizeof hash, hash};
	record.kind = request->token_create->kind;
	record.for_name = request->token_create->for_name;
	record.expires_ms = pending->number;
	put.object_case = PXE__PUT__OBJECT_TOKEN;
	put.token = &record;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	admin_propose_pending(admin, pending, &command, &request->request_id);
	sodium_memzero(&token, sizeof token);
}
