/* The join door: a machine with a token becomes a member.
 *
 *   JoinRequest -> its key is the connection's key? -> MemberJoin through the log
 *               -> JoinReply: itself, settings, API key, members
 *
 * A retry with the same request id, or of a node that is a member already with the very same key,
 * gets the same answer. A survey changes nothing: it names the serving nodes, so that the machine
 * can check its segment before it joins.
 */
#include "node/manage/admin/cluster/admin_authority.h"
#include "node/manage/admin/server/admin_impl.h"

#include "node/log/log.h"
#include "node/manage/admin/cluster/admin_segment.h"
#include "proto/base/ip_port.h"
#include "proto/cred/keyfile.h"
#include "proto/cred/token.h"
#include "proto/msg/msg_copy.h"
#include "store/model/state/real_time.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define JOIN_TOLD_EVERY_MS 1000
#define JOIN_UNKNOWN_PER_S 10u

static void send_join(const struct admin_client *client, const Pxe__JoinReply *reply)
{
	const ProtobufCBinaryData packed = msg_pack(&reply->base);

	admin_send(client, packed.data, packed.len);
	sodium_memzero(packed.data, packed.len);
	free(packed.data);
}

/* A line a second at most: anybody with the cluster's API key may knock. */
static void log_refusal(struct admin *admin, const char *text)
{
	uint64_t now_ms = uv_now(admin->config.loop);

	if (admin->join_told_ms != 0 && now_ms - admin->join_told_ms < JOIN_TOLD_EVERY_MS) {
		admin->joins_untold++;
		return;
	}
	if (admin->joins_untold > 0)
		log_warn("%" PRIu64 " more joins were refused", admin->joins_untold);
	log_warn("a join was refused: %s", text);
	admin->join_told_ms = now_ms;
	admin->joins_untold = 0;
}

__attribute__((format(printf, 4, 5))) static void refuse_join(struct admin *admin,
	const struct admin_client *client, Pxe__AdminStatus status, const char *format, ...)
{
	Pxe__JoinReply reply = PXE__JOIN_REPLY__INIT;
	char text[ADMIN_TEXT_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	reply.status = status;
	reply.message = text;
	admin->stats.join_refused++;
	log_refusal(admin, text);
	send_join(client, &reply);
}

static void welcome(struct admin *admin, const struct admin_client *client, const Pxe__Member *self)
{
	Pxe__JoinReply reply = PXE__JOIN_REPLY__INIT;
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	char warning[ADMIN_TEXT_BYTES];

	if (admin_authority_check_member(admin, self, warning))
		reply.message = warning;
	reply.n_members = admin_members(admin, members);
	reply.members = (Pxe__Member **)(uintptr_t)
		members; /* only read while packing, as are the next two */
	reply.self = (Pxe__Member *)(uintptr_t)self;
	reply.settings = (Pxe__Settings *)(uintptr_t)model_settings(admin_model(admin));
	reply.api_secret_key = (ProtobufCBinaryData){32, admin->keys[0].secret_key};
	send_join(client, &reply);
}

static void answer_survey(
	struct admin *admin, const struct admin_client *client, bool is_token_known)
{
	Pxe__JoinReply reply = PXE__JOIN_REPLY__INIT;
	Pxe__Neighbour neighbours[MODEL_MEMBERS_MAX], *list[MODEL_MEMBERS_MAX];
	const Pxe__Member *running[MODEL_MEMBERS_MAX];
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	const struct model *model = admin_model(admin);
	struct diag fault;
	const struct replica_view view = admin_view(admin);

	for (unsigned i = 0; i < view.member_count; i++) {
		const struct replica_member_view *seen = &view.member[i];
		const Pxe__Member *member = model_member(model, seen->id);
		Pxe__Neighbour *neighbour = &neighbours[reply.n_neighbours];
		if (member == NULL || !seen->live)
			continue;
		running[reply.n_members++] = member;
		if (seen->status.link_mac.len == 0 || admin_segment_describe(model, &view, seen->id,
							      &fault) == ADMIN_SEGMENT_PROBLEM)
			continue;
		if (seen->status.is_routed && admin_segment_is_off(model, &seen->status))
			continue;
		pxe__neighbour__init(neighbour);
		neighbour->name = member->name;
		neighbour->ip = member->serve_ip;
		neighbour->mac = seen->status.link_mac;
		list[reply.n_neighbours++] = neighbour;
	}
	reply.neighbours = list;
	reply.leader = view.leader;
	/* The records are only read. An unknown token may be a guess, so it gets none of them. */
	reply.members = (Pxe__Member **)(uintptr_t)running;
	reply.n_members = is_token_known ? reply.n_members : 0;
	reply.has_service = model_places(model, places) > 0;
	send_join(client, &reply);
}

static void on_joined(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;
	const Pxe__Member *self;

	if (admin == NULL) {
		admin_pending_free(pending);
		return;
	}
	self = admin_member_of_key(admin, pending->key, true);
	if (outcome != REPLICA_APPLIED) {
		refuse_join(admin, &pending->client, PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
			"a majority of the nodes did not respond; it is safe to run the join again");
	} else if (self != NULL && (result->verdict == PXE__VERDICT__VERDICT_OK ||
					   result->verdict == PXE__VERDICT__VERDICT_DUPLICATE)) {
		welcome(admin, &pending->client, self);
		events_printf(admin->config.events, PXE__EVENT_KIND__EVENT_NODE_JOINED, 0,
			"%.63s is now member %" PRIu64 " (%.63s)", self->name, self->id,
			self->peer_address);
	} else {
		refuse_join(admin, &pending->client,
			result->verdict == PXE__VERDICT__VERDICT_DUPLICATE
				? PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED
				: admin_status_of_verdict(result->verdict),
			"%s",
			result->detail[0] != '\0' ? result->detail
						  : "the cluster refused the join");
	}
	admin_pending_free(pending);
}

static const char *refuse_request(
	const Pxe__JoinRequest *request, const struct admin_client *client)
{
	char key[KEYFILE_Z85_BYTES];

	if (request->member == NULL || request->member->public_key.len != 32)
		return "the request contains no node key";
	if (strcmp(keyfile_z85_encode(request->member->public_key.data, key), client->key) != 0)
		return "the node key of the request is not the key of this connection";
	if (request->token_id.len != 8 || request->token_secret.len != 16)
		return "the request contains no token";
	if (request->request_id.len != 0 && request->request_id.len != 16)
		return "the request's id is malformed";
	return NULL;
}

/* A joiner that leaves its name to us gets the token's, else the next pxeN. */
static void choose_name(
	const struct admin *admin, const Pxe__JoinRequest *request, char ret_name[64])
{
	const Pxe__Settings *settings = model_settings(admin_model(admin));
	const Pxe__Token *token = admin_token_of(admin, request->token_id.data);

	snprintf(ret_name, 64, "%s", request->member->name);
	if (ret_name[0] == '\0' && token != NULL)
		snprintf(ret_name, 64, "%s", token->for_name);
	if (ret_name[0] == '\0') {
		snprintf(ret_name, 64, "pxe%" PRIu64,
			settings == NULL ? 0 : settings->next_member_id);
	}
}

/* The log decides; but who guesses must not make every node write. A wrong secret is known here. A
 * token that is not may be so new that this node has not heard of it: some a second go through. */
static const char *refuse_token(struct admin *admin, const Pxe__JoinRequest *request)
{
	const Pxe__Token *token = admin_token_of(admin, request->token_id.data);
	uint8_t hash[32];
	uint64_t second = uv_now(admin->config.loop) / 1000;

	if (admin_is_left_behind(admin)) {
		return "the node named in the token was fenced because it was declared dead; create another token on an active node: pxectl cluster token create";
	}
	if (token != NULL) {
		token_hash_secret(request->token_secret.data, hash);
		return token->secret_hash.len == sizeof hash &&
				       sodium_memcmp(hash, token->secret_hash.data, sizeof hash) ==
					       0
			       ? NULL
			       : "the token is not known or was used before; create another with pxectl cluster token create";
	}
	if (admin->join_second != second) {
		admin->join_second = second;
		admin->joins_in_second = 0;
	}
	return ++admin->joins_in_second <= JOIN_UNKNOWN_PER_S
		       ? NULL
		       : "too many joins with unknown tokens; try again in a moment";
}

static void propose_join(
	struct admin *admin, const struct admin_client *client, Pxe__JoinRequest *request)
{
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_JOIN);
	Pxe__MemberJoin join = PXE__MEMBER_JOIN__INIT;
	Pxe__Command command = msg_command(&join.base);
	enum replica_outcome outcome;
	char text[ADMIN_TEXT_BYTES], name[64];
	Pxe__Member member = *request->member;
	Pxe__NodeServer server = PXE__NODE_SERVER__INIT;
	Pxe__NodeCard card = PXE__NODE_CARD__INIT, *cards[] = {&card};

	if (pending == NULL) {
		refuse_join(admin, client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"this node is busy; try again");
		return;
	}
	memcpy(pending->key, request->member->public_key.data, 32);
	choose_name(admin, request, name);
	member.name = name;
	card.ip = member.serve_ip;
	card.mac = request->mac;
	server.cards = cards;
	server.n_cards = 1;
	member.server = NULL;
	if (card.mac.len == 6)
		member.server = &server;
	member.other_segment = request->other_segment;
	join.token_id = request->token_id;
	join.token_secret = request->token_secret;
	join.member = &member;
	command.request_id = request->request_id;
	snprintf(text, sizeof text, "node %s joined with a token", name);
	admin_audit(admin, client, text, &command, &pending->asked);
	outcome = replica_propose(
		admin->config.replica, &command, ADMIN_PROPOSE_MS, on_joined, pending);
	if (outcome == REPLICA_APPLIED)
		return;
	refuse_join(admin, client,
		outcome == REPLICA_NO_QUORUM ? PXE__ADMIN_STATUS__ADMIN_NO_QUORUM
					     : PXE__ADMIN_STATUS__ADMIN_REFUSED,
		"%s",
		outcome == REPLICA_NO_QUORUM ? admin_quorum_text(admin, text)
		: outcome == REPLICA_NO_SPACE
			? "the disks of a majority are nearly full: free space there"
			: "this node is busy; try again in a moment");
	admin_pending_free(pending);
}

void admin_on_join(
	struct admin *admin, const struct admin_client *client, const uint8_t *data, size_t bytes)
{
	Pxe__JoinRequest *request = pxe__join_request__unpack(NULL, bytes, data);
	const Pxe__Member *known;
	const char *refusal;
	const uint32_t level = MAX(model_state_level(admin_model(admin)), STATE_LEVEL_MIN);

	if (request == NULL) {
		admin->stats.malformed++;
		return;
	}
	admin->stats.joins += !request->survey;
	refusal = refuse_request(request, client);
	if (refusal != NULL) {
		refuse_join(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID, "%s", refusal);
	} else if ((known = admin_member_of_key(admin, request->member->public_key.data, true)) !=
			   NULL &&
		   (request->member->name[0] == '\0' ||
			   strcmp(known->name, request->member->name) == 0)) {
		welcome(admin, client, known); /* a retry: only the node itself holds that key */
	} else if ((refusal = refuse_token(admin, request)) != NULL) {
		refuse_join(admin, client, PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED, "%s", refusal);
	} else if (request->level_max < level) { /* before the log: the token stays good */
		refuse_join(admin, client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"the cluster is at feature level %u, which the version on this host does not support; install "
			"%s, then join again with the same token",
			level, rule_level_needs(level));
	} else if (request->survey) {
		answer_survey(admin, client, admin_token_of(admin, request->token_id.data) != NULL);
	} else {
		propose_join(admin, client, request);
	}
	pxe__join_request__free_unpacked(request, NULL);
}

/* ---- creating tokens */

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

static const char *refuse_creation(const struct admin *admin, const Pxe__AdminRequest *request)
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
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = msg_command(&put.base);
	Pxe__Token record = PXE__TOKEN__INIT;
	struct admin_pending *pending;
	struct token token;
	uint8_t hash[32];

	if (admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID, refuse_creation(admin, request)))
		return;
	pending = admin_pending_new(client, ADMIN_PENDING_TOKEN);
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
	admin_propose_pending(admin, pending, &command, &request->request_id);
	sodium_memzero(&token, sizeof token);
}
