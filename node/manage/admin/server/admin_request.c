/* A request on its way to its handler: decoded, authorized and routed by admin_requests.h. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/server/admin_right.h"
#include "node/manage/admin/server/admin_time.h"
#include "proto/base/array.h"
#include "proto/base/version.h"
#include "proto/codec/budget.h"
#include "proto/cred/keyfile.h"
#include "proto/cred/task_origin.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_field.h"
#include "proto/rule/rule_level.h"
#include "store/migrate/migrate.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define ADMIN_PATTERN_MAX   255
#define ADMIN_PATTERN_STARS 8
/* Of memory, for the largest sound request: an image's file list takes three blocks for a file, a
 * host of a set of changes up to thirty. */
#define ADMIN_REQUEST_BLOCKS 131072
#define ADMIN_REQUEST_HEAP   (16u << 20) /* bytes */

/* ---- routing */

#define ROW(body, handler, role, quorum, reply)                                                    \
	[PXE__ADMIN_REQUEST__BODY_##body] = {handler, NEEDS_##quorum, REPLY_##reply},
static const struct route {
	admin_handler *handler;
	enum { NEEDS_LOCAL, NEEDS_QUORUM } needs;
	enum { REPLY_AT_ONCE, REPLY_SERVED } reply;
} routes[] = {ADMIN_REQUESTS(ROW)};

static bool is_change(const Pxe__AdminRequest *request)
{
	size_t body = (size_t)request->body_case;

	return body < ARRAY_COUNT(routes) && routes[body].reply == REPLY_SERVED &&
	       admin_right_of(request) != ADMIN_RIGHT_VIEWER;
}

/* Most handlers would misread the records of an unconverted state. */
static bool works_on_old_state(const Pxe__AdminRequest *request)
{
	return request->body_case == PXE__ADMIN_REQUEST__BODY_STATUS ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_INFO ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_BACKUP ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_NODE_MOVE;
}

static void dispatch(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	size_t body = (size_t)request->body_case;
	char text[REPLICA_CONVERT_TEXT_BYTES];

	if (body >= ARRAY_COUNT(routes) || routes[body].handler == NULL)
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_INVALID, CODE(unsupported),
			"this node (version %s) does not support the request; is pxectl newer than the node?",
			PXE_VERSION);
	else if (migrate_is_needed(admin_model(admin)) && !works_on_old_state(request) &&
		 replica_convert_describe(admin->config.replica, text))
		admin_reply_as(
			client, PXE__ADMIN_STATUS__ADMIN_NO_QUORUM, CODE(converting), "%s", text);
	else if (routes[body].needs == NEEDS_QUORUM && admin_is_left_behind(admin))
		admin_reply_no_quorum(client);
	else
		routes[body].handler(admin, client, request);
}

/* Names are compared with it one after the other, on the loop. */
static bool is_pattern_too_long(const Pxe__AdminRequest *request)
{
	const char *pattern = "";
	size_t stars = 0;

	if (request->body_case == PXE__ADMIN_REQUEST__BODY_LIST)
		pattern = request->list->name;
	else if (request->body_case == PXE__ADMIN_REQUEST__BODY_AUDIT)
		pattern = request->audit->who;
	else if (request->body_case == PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY)
		pattern = request->boot_history->filter;
	else if (request->body_case == PXE__ADMIN_REQUEST__BODY_BOOT_LOG)
		pattern = request->boot_log->filter;
	else if (request->body_case == PXE__ADMIN_REQUEST__BODY_WATCH)
		pattern = request->watch->filter;
	for (const char *at = pattern; *at != '\0' && stars <= ADMIN_PATTERN_STARS; at++)
		stars += *at == '*';
	return stars > ADMIN_PATTERN_STARS || strlen(pattern) > ADMIN_PATTERN_MAX;
}

/* The node that runs the task may have signed with an earlier key of the API. */
static void take_origin(const struct admin *admin, struct admin_client *client, const char *origin)
{
	uint8_t key[32];

	if (origin[0] == '\0' || keyfile_z85_decode(client->key, key) != 0)
		return;
	for (size_t i = 0; i < admin->key_count; i++)
		if (task_origin_verify(admin->keys[i].secret_key, key, origin, client->address))
			return;
}

/* The pxectl of 0.8.0 states no level in the requests of which it has several in flight. They follow one
 * that does. */
static bool is_from_old_pxectl(const Pxe__AdminRequest *request)
{
	const Pxe__AdminRequest__BodyCase body = request->body_case;
	const bool is_import = body == PXE__ADMIN_REQUEST__BODY_CHANGE &&
			       request->change->command != NULL &&
			       request->change->command->op_case == PXE__COMMAND__OP_LEASE_IMPORT;
	const bool may_omit = is_import || body == PXE__ADMIN_REQUEST__BODY_LEASE_JUDGE ||
			      body == PXE__ADMIN_REQUEST__BODY_PUSH_DATA ||
			      body == PXE__ADMIN_REQUEST__BODY_PUSH_FILES ||
			      body == PXE__ADMIN_REQUEST__BODY_POWER ||
			      body == PXE__ADMIN_REQUEST__BODY_POWER_LOGIN ||
			      body == PXE__ADMIN_REQUEST__BODY_WATCH;

	return request->level < STATE_LEVEL_MIN && !(request->level == 0 && may_omit);
}

void admin_on_request(
	struct admin *admin, struct admin_client *client, const uint8_t *data, size_t bytes)
{
	struct msg_budget budget;
	Pxe__AdminRequest *request;
	const char *refusal;
	char text[ADMIN_TEXT_BYTES];

	msg_budget_init(&budget, ADMIN_REQUEST_BLOCKS, ADMIN_REQUEST_HEAP);
	request = pxe__admin_request__unpack(&budget.allocator, bytes, data);
	if (request == NULL) {
		admin->stats.malformed++;
		return;
	}
	client->sequence = request->sequence;
	client->is_confirmed = request->is_confirmed;
	snprintf(client->login, sizeof client->login, "%s", request->user);
	take_origin(admin, client, request->origin);
	if (request->request_id.len != 0 && request->request_id.len != 16) {
		admin->stats.malformed++;
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"malformed request: its id has %zu bytes, not 16", request->request_id.len);
	} else if (!msg_is_copyable(&request->base)) {
		admin->stats.malformed++;
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"malformed request: one of its fields has the number 0");
	} else if ((refusal = admin_refuse_client(admin, client)) != NULL ||
		   (refusal = admin_refuse_right(client, request, text, sizeof text)) != NULL) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED, "%s", refusal);
	} else if (is_from_old_pxectl(request)) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED,
			"this pxectl is too old for a node of version %s; install pxectl %s",
			PXE_VERSION, rule_level_needs(STATE_LEVEL_MIN));
	} else if (is_pattern_too_long(request)) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"the name pattern is too long: at most %d characters are allowed, including at most %d *",
			ADMIN_PATTERN_MAX, ADMIN_PATTERN_STARS);
	} else if (admin_is_reading(client)) {
		admin_time_convert_request(model_real_time(admin_model(admin)),
			replica_now_ms(admin->config.replica), request);
		client->is_change = is_change(request);
		dispatch(admin, client, request);
	}
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_SECRET_SET &&
		request->secret_set->value.len > 0)
		sodium_memzero(request->secret_set->value.data, request->secret_set->value.len);
	pxe__admin_request__free_unpacked(request, NULL);
}

/* ---- requests by HTTP */

/* Requests that came by HTTP (node/manage/api): from who has an operator's key, by the same table, rights
 * and audit as those of pxectl. */

void admin_set_web(struct admin *admin, admin_web_cb *on_reply, void *ctx)
{
	admin_send_held(admin);
	admin->on_web = on_reply;
	admin->should_pause = NULL;
	admin->web_ctx = ctx;
}

void admin_set_web_pause(struct admin *admin, admin_pause_cb *should_pause)
{
	admin->should_pause = should_pause;
}

const uint8_t *admin_origin_secret(const struct admin *admin)
{
	return admin->key_count > 0 ? admin->keys[0].secret_key : NULL;
}

void admin_ask_web(struct admin *admin, const struct admin_web *request)
{
	struct admin_client client = {
		.door = &admin->doors[ADMIN_DOOR_WEB], .identity_bytes = sizeof request->number};

	assert(request->bytes <= ADMIN_REQUEST_MAX);
	memcpy(client.identity, &request->number, sizeof request->number);
	keyfile_z85_encode(request->key, client.key);
	snprintf(client.address, sizeof client.address, "%s", request->address);
	admin->stats.requests++;
	client.is_change = request->known_id != NULL;
	/* Whose key is none any more is told so by the request itself. */
	if (request->known_id != NULL && admin_refuse_client(admin, &client) == NULL &&
		admin_answer_known(&client, request->known_id))
		return;
	admin_on_request(admin, &client, request->data, request->bytes);
}
