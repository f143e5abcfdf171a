#include "node/manage/api/route/api_call.h"

#include "node/manage/api/route/api_build.h"
#include "node/manage/api/route/api_form.h"
#include "node/manage/api/route/api_hosts.h"
#include "node/manage/api/route/api_input.h"
#include "proto/base/mem.h"
#include "proto/base/word.h"
#include "proto/codec/msg_json_read.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/field/field.h"
#include "proto/rule/profile/erases.h"
#include "proto/value/edit_message.h"
#include "store/model/state_level.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CALL_TRIES    5   /* while others change things, too */
#define CALL_KEY_MAX  255 /* bytes of an Idempotency-Key */
#define CALL_ID_BYTES 16

enum call_stage {
	CALL_ASKED, /* the answer comes as it is */
	CALL_READ,  /* what is there, before it is changed */
	CALL_CHANGE,
	CALL_CHOSEN, /* the change is done; the host is read for its new address */
};

struct api_call {
	const struct api_route *route;
	const struct kind *kind;
	char name[API_NAME_BYTES];
	json_t *params, *body; /* body NULL: there is none */
	struct api_auto_ip auto_ip;
	bool is_form; /* view=form */
	bool is_forced, is_confirmed;
	struct api_list list;
	char if_match[API_NAME_BYTES], if_none_match[API_NAME_BYTES];
	uint8_t seed[32];    /* of the ids of its changes */
	bool is_retry_known; /* the client named it: it may have been decided before */
	uint64_t now_ms;

	enum call_stage stage;
	unsigned tries;          /* changes that met a conflict now */
	uint8_t id_number;       /* with those that met one when the client sent it before */
	uint64_t tried_revision; /* 0: none yet */
	uint8_t id[CALL_ID_BYTES];
	Pxe__AdminRequest *request;
	struct api_answer answer;
};

/* ---- answers and questions */

static enum api_next refuse(struct api_call *call, Pxe__AdminStatus status, const char *text)
{
	api_answer_refuse(&call->answer, status, "%s", text);
	return API_NEXT_ANSWER;
}

static void set_id(struct api_call *call)
{
	uint8_t message[sizeof call->seed + 1];

	memcpy(message, call->seed, sizeof call->seed);
	message[sizeof call->seed] = call->id_number;
	crypto_generichash(call->id, sizeof call->id, message, sizeof message, NULL, 0);
}

static enum api_next ask(struct api_call *call, Pxe__AdminRequest *request, enum call_stage stage)
{
	pxe__admin_request__free_unpacked(call->request, NULL);
	call->request = request;
	call->stage = stage;
	request->is_confirmed = call->is_confirmed;
	set_id(call);
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_CHANGE ||
		request->body_case == PXE__ADMIN_REQUEST__BODY_POWER ||
		request->body_case == PXE__ADMIN_REQUEST__BODY_POWER_LOGIN ||
		request->body_case == PXE__ADMIN_REQUEST__BODY_ROLLOUT_START ||
		request->body_case == PXE__ADMIN_REQUEST__BODY_SECRET_SET)
		request->request_id = message_data(call->id, CALL_ID_BYTES);
	return API_NEXT_ASK;
}

static enum api_next read_first(struct api_call *call)
{
	Pxe__AdminRequest *request = api_build_list(call->route->kind, call->name);

	/* What is to be changed is to be the newest, not this node's copy. */
	request->list->consistent = call->route->op != PXE__COMMAND__OP__NOT_SET;
	return ask(call, request, CALL_READ);
}

/* ---- what is read */

/* What the name in the path is of the question. */
static const char *field_of_path(const struct api_route *route)
{
	return route->field != NULL ? route->field : "name";
}

static bool set_params(struct api_call *call, ProtobufCMessage *message)
{
	const char *name;
	json_t *value;

	json_object_foreach(call->params, name, value)
	{
		if (call->name[0] != '\0' && strcmp(name, field_of_path(call->route)) == 0)
			return api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
				"the path already names '%.63s': omit the parameter '%.60s'",
				call->name, name);
		if (!api_build_param(
			    message, name, json_string_value(value), call->now_ms, &call->answer))
			return false;
	}
	return true;
}

/* A question that the route stands for, with its name and parameters. */
static enum api_next ask_plainly(struct api_call *call)
{
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request = api_build_request(call->route, &inner);

	if (!set_params(call, inner) ||
		(call->name[0] != '\0' && !api_build_param(inner, field_of_path(call->route),
						  call->name, call->now_ms, &call->answer))) {
		pxe__admin_request__free_unpacked(request, NULL);
		return API_NEXT_ANSWER;
	}
	return ask(call, request, CALL_ASKED);
}

/* ---- changes */

/* Once, for the body of an object. "ip": "auto" of a host is for the cluster to choose. */
static bool prepare_body(struct api_call *call)
{
	const char *subnet = edit_auto_subnet(json_string_value(json_object_get(call->body, "ip")));

	if (call->route->kind == KIND(HOST) && subnet != NULL) {
		call->auto_ip.is_wanted = true;
		snprintf(call->auto_ip.subnet, sizeof call->auto_ip.subnet, "%s", subnet);
		json_object_set_new(call->body, "ip", json_null());
		json_object_set_new(call->body, "more_ip", json_null());
	}
	return api_plain_rewrite(call->body, call->kind->type, &call->answer);
}

static bool take_form(struct api_call *call, ProtobufCMessage *object)
{
	json_t *flaws = api_form_read(call->body, object, &call->auto_ip);
	bool good = json_array_size(flaws) == 0;

	if (!good)
		api_answer_flaws(&call->answer, flaws);
	json_decref(flaws);
	return good;
}

static enum api_next parse(struct api_call *call)
{
	ProtobufCMessage *object = edit_new(call->kind->type);

	if (take_form(call, object))
		api_answer_object(&call->answer, object);
	protobuf_c_message_free_unpacked(object, NULL);
	return API_NEXT_ANSWER;
}

/* The body goes into the object, at each try. */
static bool take_body(struct api_call *call, ProtobufCMessage *object)
{
	const char *name = json_string_value(json_object_get(call->body, "name"));
	const protobuf_c_boolean *locked = field_at(object, "locked", NULL);

	if (name != NULL && call->name[0] != '\0' && strcmp(name, call->name) != 0)
		return api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"the path names %.63s and the body %.63s: objects cannot be renamed here; "
			"create a new one and remove the old one",
			call->name, name);
	if (locked != NULL && *locked && json_is_null(json_object_get(call->body, "locked")))
		return api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"locked cannot be null: write false to end a lock, or omit it to keep one");
	if (call->route->kind == KIND(HOST) && json_object_get(call->body, "mac") != NULL)
		msg_cards_clear_marks((Pxe__Host *)(void *)object);
	return call->is_form ? take_form(call, object)
			     : api_build_body(object, call->body, &call->answer);
}

static bool lacks_erases(const struct api_call *call, const ProtobufCMessage *object)
{
	return object->descriptor == &pxe__profile__descriptor &&
	       json_object_get(call->body, "erases") == NULL;
}

static bool take_change(struct api_call *call, ProtobufCMessage *object)
{
	Pxe__Profile *old = lacks_erases(call, object) ? msg_copy(object) : NULL;
	Pxe__Profile *profile = (void *)object;
	const bool is_taken = take_body(call, object);

	if (old != NULL) {
		profile->erases = erases_carried_over(old, profile);
		pxe__profile__free_unpacked(old, NULL);
	}
	return is_taken;
}

/* object: what is there, or empty; it becomes the request's. */
static enum api_next put(struct api_call *call, ProtobufCMessage *object,
	Pxe__Precondition precondition, uint64_t if_revision)
{
	if (!take_change(call, object) || !api_build_judge(object, &call->answer)) {
		protobuf_c_message_free_unpacked(object, NULL);
		return API_NEXT_ANSWER;
	}
	Pxe__AdminRequest *request = api_build_put(object, precondition, if_revision,
		call->auto_ip.is_wanted ? call->auto_ip.subnet : NULL);
	const json_t *locked = json_object_get(call->body, "locked");

	if (call->route->what == API_REPLACE)
		request->change->command->put->keep_protection =
			lacks_erases(call, object) ||
			(field_at(object, "locked", NULL) != NULL &&
				(locked == NULL || json_is_null(locked)));
	return ask(call, request, CALL_CHANGE);
}

static enum api_next put_anew(struct api_call *call, uint64_t if_revision)
{
	ProtobufCMessage *object = edit_new(call->kind->type);
	bool is_new = call->route->what == API_CREATE || strcmp(call->if_none_match, "*") == 0;

	if (call->name[0] != '\0') {
		json_t *name = json_pack("{s:s}", "name", call->name);
		char error[100];
		bool is_named =
			name != NULL && msg_json_read(name, object, error, sizeof error) == 0;
		json_decref(name);
		if (!is_named) {
			protobuf_c_message_free_unpacked(object, NULL);
			return refuse(call, PXE__ADMIN_STATUS__ADMIN_INVALID,
				"the name in the path is not UTF-8");
		}
	}
	return put(call, object,
		is_new ? PXE__PRECONDITION__PUT_CREATE : PXE__PRECONDITION__PUT_ANY, if_revision);
}

static enum api_next remove_it(struct api_call *call, uint64_t if_revision)
{
	static const struct api_route removal = {
		.asks = PXE__ADMIN_REQUEST__BODY_CHANGE, .op = PXE__COMMAND__OP_REMOVE};
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request = api_build_request(&removal, &inner);
	Pxe__Delete *message = (Pxe__Delete *)(void *)inner;

	message->kind = call->route->kind;
	message->name = mem_strdup(call->name);
	message->even_if_used = call->is_forced;
	message->if_revision = if_revision;
	return ask(call, request, CALL_CHANGE);
}

/* The lease that was read, and none that is granted meanwhile. */
static enum api_next release(struct api_call *call, const Pxe__Lease *lease)
{
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request = api_build_request(call->route, &inner);
	Pxe__Release *message = (Pxe__Release *)(void *)inner;

	message->ip = message_data(lease->ip.data, lease->ip.len);
	message->client = message_data(lease->client.data, lease->client.len);
	message->by_operator = true;
	message->as_of_ms = lease->started_ms;
	return ask(call, request, CALL_CHANGE);
}

static enum api_next explain(struct api_call *call, const Pxe__Host *host)
{
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request = api_build_request(call->route, &inner);
	Pxe__BootExplainQuery *query = (Pxe__BootExplainQuery *)(void *)inner;

	if (host->n_mac == 0 || !set_params(call, inner)) {
		pxe__admin_request__free_unpacked(request, NULL);
		return host->n_mac > 0
			       ? API_NEXT_ANSWER
			       : refuse(call, PXE__ADMIN_STATUS__ADMIN_INVALID,
					 "the host has no MAC address; query a machine instead: "
					 "/machines/MAC/explain");
	}
	query->mac = message_data(host->mac[0].data, host->mac[0].len);
	query->any_card = true;
	return ask(call, request, CALL_ASKED);
}

/* ---- what was read, and what follows from it */

static enum api_next refuse_changed(struct api_call *call, const char *etag)
{
	api_answer_refuse_as(&call->answer, PXE__ADMIN_STATUS__ADMIN_CONFLICT,
		CODE_ONLY(revision_changed),
		"%s %.63s was changed meanwhile, nothing was done: read it again, and send its new "
		"ETag as If-Match",
		call->kind->noun, call->name);
	call->answer.status = 412;
	snprintf(call->answer.etag, sizeof call->answer.etag, "%s", etag);
	return API_NEXT_ANSWER;
}

static enum api_next show(struct api_call *call, const ProtobufCMessage *object)
{
	api_answer_object(&call->answer, object);
	if (call->is_form) {
		free(call->answer.body);
		call->answer.body = api_form_text(object);
	}
	if (call->if_none_match[0] != '\0' &&
		api_etag_fits(call->if_none_match, call->answer.etag)) {
		free(call->answer.body);
		call->answer.body = NULL;
		call->answer.status = 304;
	}
	return API_NEXT_ANSWER;
}

static enum api_next on_object(
	struct api_call *call, const Pxe__ObjectList *list, ProtobufCMessage *object)
{
	char etag[API_ETAG_BYTES];

	api_etag(object, etag);
	if (call->if_match[0] != '\0' && !api_etag_fits(call->if_match, etag))
		return refuse_changed(call, etag);
	call->tried_revision = list->revision;
	switch (call->route->what) {
	case API_SHOW: return show(call, object);
	case API_REPLACE: return put_anew(call, list->revision);
	case API_MODIFY:
		return put(call, msg_copy(object), PXE__PRECONDITION__PUT_UPDATE, list->revision);
	case API_REMOVE: return remove_it(call, list->revision);
	case API_RELEASE: return release(call, (const Pxe__Lease *)(const void *)object);
	case API_EXPLAIN: return explain(call, (const Pxe__Host *)(const void *)object);
	case API_READ:
	case API_HEALTH:
	case API_LIST:
	case API_INVENTORY:
	case API_RESOLVED:
	case API_TARGETS:
	case API_PARSE:
	case API_CREATE:
	case API_COMMAND:
	case API_EVENTS:
	case API_SPEC:
	case API_LOCAL:
	case API_SELF: break;
	}
	abort(); /* nothing is read for them first */
}

static enum api_next refuse_missing(struct api_call *call, size_t count)
{
	if (count > 1) {
		api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_CONFLICT,
			"%zu objects match '%.63s': name exactly one", count, call->name);
	} else {
		api_answer_refuse_as(&call->answer, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			CODE_ONLY(object_not_found), "there is no %s '%.63s'", call->kind->noun,
			call->name);
	}
	if (call->if_match[0] != '\0')
		call->answer.status = 412; /* RFC 9110 §13.1.1 */
	return API_NEXT_ANSWER;
}

static enum api_next on_read(struct api_call *call, const struct api_replies *replies)
{
	ProtobufCMessage *const *objects;
	enum api_next next;
	Pxe__ObjectList *list =
		(Pxe__ObjectList *)(void *)api_replies_join(replies, &pxe__object_list__descriptor);
	size_t count;

	if (list == NULL)
		return refuse(
			call, PXE__ADMIN_STATUS__ADMIN_REFUSED, "the node's reply is malformed");
	objects = kind_objects(list, call->kind->id, &count);
	if (call->tried_revision != 0 && list->revision == call->tried_revision)
		next = API_NEXT_ANSWER; /* nobody wrote meanwhile: the refusal was meant */
	else
		next = count == 1 ? on_object(call, list, objects[0]) : refuse_missing(call, count);
	pxe__object_list__free_unpacked(list, NULL);
	return next;
}

/* This node has applied the change, so its own copy has the address. */
static enum api_next read_chosen(struct api_call *call)
{
	const char *name = json_string_value(json_object_get(call->body, "name"));

	return ask(call, api_build_list(KIND(HOST), name != NULL ? name : call->name), CALL_CHOSEN);
}

static enum api_next answer_list(struct api_call *call, const struct api_replies *replies)
{
	size_t at = 0;

	call->answer.status = api_route_status(call->route);
	call->answer.body = api_list_write(&call->list, replies, &at, SIZE_MAX);
	if (call->answer.body != NULL)
		return API_NEXT_ANSWER;
	return refuse(call, PXE__ADMIN_STATUS__ADMIN_REFUSED,
		"this node has too little memory for the response; request less data");
}

enum api_next api_call_go_on(struct api_call *call, const struct api_replies *replies)
{
	struct api_part last;
	bool may_have_moved;

	if (call->stage == CALL_CHOSEN) {
		api_answer_add_host_ip(&call->answer, replies);
		return API_NEXT_ANSWER;
	}
	if (!api_replies_last(replies, &last))
		return refuse(
			call, PXE__ADMIN_STATUS__ADMIN_REFUSED, "the node's reply is malformed");
	if (call->stage == CALL_READ && last.status == PXE__ADMIN_STATUS__ADMIN_OK &&
		last.body_case == PXE__ADMIN_REPLY__BODY_OBJECTS)
		return on_read(call, replies);
	if (last.status == PXE__ADMIN_STATUS__ADMIN_NOT_FOUND && call->stage == CALL_READ)
		return refuse_missing(call, 0);
	if (api_list_is_route(call->route) && last.status == PXE__ADMIN_STATUS__ADMIN_OK)
		return answer_list(call, replies);
	/* A conflict may be that of the revision: then all is done again, with the next id. One that
	 * the read found is of an earlier request with this key, and no try of this one. */
	may_have_moved = last.status == PXE__ADMIN_STATUS__ADMIN_CONFLICT &&
			 (call->stage == CALL_READ ||
				 (call->stage == CALL_CHANGE && call->tried_revision != 0));
	api_answer_read(&call->answer, call->route, replies);
	if (call->auto_ip.is_wanted && last.status == PXE__ADMIN_STATUS__ADMIN_OK)
		return read_chosen(call);
	if (!may_have_moved || call->id_number == UINT8_MAX ||
		(call->stage == CALL_CHANGE && ++call->tries == CALL_TRIES))
		return API_NEXT_ANSWER;
	call->id_number++;
	return read_first(call);
}

/* ---- the beginning */

static void make_seed(const struct api_http *http, struct api_call *call)
{
	crypto_generichash_state state;

	call->is_retry_known = http->once != NULL && http->once[0] != '\0';
	if (!call->is_retry_known) {
		randombytes_buf(call->seed, sizeof call->seed);
		return;
	}
	crypto_generichash_init(&state, http->key, 32, sizeof call->seed);
	crypto_generichash_update(&state, (const uint8_t *)http->method, strlen(http->method) + 1);
	crypto_generichash_update(&state, (const uint8_t *)http->uri, strlen(http->uri) + 1);
	crypto_generichash_update(&state, (const uint8_t *)http->once, strlen(http->once));
	crypto_generichash_final(&state, call->seed, sizeof call->seed);
}

/* The API's names are exact: patterns are for lists. */
static bool check_name(struct api_call *call)
{
	if (call->name[0] == '\0' || strpbrk(call->name, "*?[\\") == NULL)
		return true;
	return api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
		"'%.63s': write one name; patterns are for lists: ?name=PATTERN", call->name);
}

/* Moves a secret's value out of the body. It is text there, whereas other bytes are hexadecimal. */
static bool take_secret(struct api_call *call, Pxe__SecretSet *set)
{
	const json_t *value = json_object_get(call->body, "value");
	char *text =
		(char *)(uintptr_t)json_string_value(value); /* wiped just before it is freed */
	size_t bytes = json_string_length(value);

	if (value == NULL)
		return true; /* the node refuses an empty secret */
	if (text == NULL)
		return api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"value: give the secret as a string");
	set->value = message_data(text, bytes);
	const bool is_valid = bytes == 0 || !json_is_true(json_object_get(call->body, "binary")) ||
			      sodium_base642bin(set->value.data, bytes, text, bytes, "\r\n",
				      &set->value.len, NULL, sodium_base64_VARIANT_ORIGINAL) == 0;

	sodium_memzero(text, bytes);
	json_object_del(call->body, "value");
	return is_valid || api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
				   "value: give a binary secret in base64");
}

static void free_request(Pxe__AdminRequest *request)
{
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_SECRET_SET &&
		request->secret_set->value.len > 0)
		sodium_memzero(request->secret_set->value.data, request->secret_set->value.len);
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_POWER_LOGIN)
		sodium_memzero(
			request->power_login->password, strlen(request->power_login->password));
	pxe__admin_request__free_unpacked(request, NULL);
}

/* To the node, a login without a user means its removal, which must not follow from an omission. */
static bool check_login(struct api_call *call, const Pxe__PowerLogin *login)
{
	if (login->user[0] != '\0')
		return true;
	api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
		"the login needs a user; to remove a login, send DELETE /bmc-logins/HOST");
	return api_answer_name_field(&call->answer, "user");
}

static enum api_next command(struct api_call *call)
{
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request = api_build_request(call->route, &inner);
	bool good = call->name[0] == '\0' || api_build_param(inner, call->route->field, call->name,
						     call->now_ms, &call->answer);

	if (good && (call->route->asks != PXE__ADMIN_REQUEST__BODY_CHANGE ||
			    api_route_resumes(call->route)))
		good = set_params(call, inner);
	if (good && call->body != NULL && call->route->asks == PXE__ADMIN_REQUEST__BODY_SECRET_SET)
		good = take_secret(call, request->secret_set);
	if (good && call->body != NULL)
		good = api_build_body(inner, call->body, &call->answer);
	if (good && call->body != NULL && call->route->asks == PXE__ADMIN_REQUEST__BODY_POWER_LOGIN)
		good = check_login(call, request->power_login);
	if (good)
		return ask(call, request, CALL_CHANGE);
	free_request(request);
	return API_NEXT_ANSWER;
}

static enum api_next local(struct api_call *call)
{
	const struct task_member *members = api_route_members(call->route);
	char error[TASK_ERROR_BYTES];
	const char *field = members != NULL ? task_members_check(members, call->body, error) : NULL;

	if (field == NULL)
		return API_NEXT_LOCAL;
	refuse(call, PXE__ADMIN_STATUS__ADMIN_INVALID, error);
	api_answer_name_field(&call->answer, field);
	return API_NEXT_ANSWER;
}

/* Moves "view" out of the parameters. */
static bool take_view(struct api_call *call)
{
	const char *view = json_string_value(json_object_get(call->params, "view"));

	if (view == NULL || !api_route_has_form(call->route))
		return true;
	call->is_form = strcmp(view, "form") == 0;
	json_object_del(call->params, "view");
	return call->is_form || api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
					"view: write form, or omit it");
}

static enum api_next begin(struct api_call *call)
{
	switch (call->route->what) {
	case API_READ:
	case API_HEALTH:
	case API_LIST:
	case API_INVENTORY:
	case API_RESOLVED: return ask_plainly(call);
	case API_TARGETS:
		return api_hosts_take_port(call->params, &call->list.target_port, &call->answer)
			       ? ask_plainly(call)
			       : API_NEXT_ANSWER;
	case API_PARSE: return parse(call);
	case API_SHOW:
	case API_MODIFY:
	case API_RELEASE:
	case API_EXPLAIN: return read_first(call);
	case API_REPLACE: return call->if_match[0] != '\0' ? read_first(call) : put_anew(call, 0);
	case API_REMOVE: return call->if_match[0] != '\0' ? read_first(call) : remove_it(call, 0);
	case API_CREATE: return put_anew(call, 0);
	case API_COMMAND: return command(call);
	case API_EVENTS:
		return ask_plainly(call) == API_NEXT_ASK ? API_NEXT_EVENTS : API_NEXT_ANSWER;
	case API_SPEC: return API_NEXT_SPEC;
	case API_SELF: return API_NEXT_SELF;
	case API_LOCAL: return local(call);
	}
	abort();
}

static void copy_header(const char *header, char ret_text[API_NAME_BYTES])
{
	snprintf(ret_text, API_NAME_BYTES, "%s", header != NULL ? header : "");
}

static enum api_next find_route(struct api_call *call, const char *method, const char *uri)
{
	enum api_match match = api_route_find(method, uri, &call->route, call->name);

	if (match == API_MATCH_OK)
		return API_NEXT_ASK;
	if (match == API_MATCH_NO_PATH)
		return refuse(call, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			"there is no such path; see " API_ROOT "/openapi.json");
	api_answer_refuse(&call->answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
		"this path does not accept %.12s", method);
	call->answer.status = 405;
	api_route_methods(uri, call->answer.allow, sizeof call->answer.allow);
	return API_NEXT_ANSWER;
}

/* A change must not ignore a precondition (RFC 9110 §13.1). NULL: the route evaluates them all. */
static const char *check_preconditions(const struct api_route *route, const struct api_http *http)
{
	bool can_create = route->what == API_CREATE || route->what == API_REPLACE;

	if (http->if_match != NULL && (route->what == API_CREATE || route->what == API_COMMAND ||
					      route->what == API_LOCAL))
		return "this path cannot check If-Match: send the request without it";
	if (http->if_none_match != NULL && api_route_is_change(route) &&
		!(can_create && strcmp(http->if_none_match, "*") == 0))
		return "a change accepts If-None-Match only as '*', and only to create an object";
	return NULL;
}

enum api_next api_call_begin(const struct api_http *http, struct api_call **ret_call)
{
	struct api_call *call = mem_calloc(1, sizeof *call);
	const char *query = strchr(http->uri, '?'), *refusal;
	enum api_next next;

	*ret_call = call;
	call->now_ms = http->now_ms;
	next = find_route(call, http->method, http->uri);
	if (next != API_NEXT_ASK)
		return next;
	call->kind = kind_of(call->route->kind);
	call->params = api_input_params(call->route, query != NULL ? query + 1 : "", &call->answer);
	if (call->params == NULL || !take_view(call))
		return API_NEXT_ANSWER;
	if (api_route_takes_yes(call->route)) {
		call->is_forced = api_input_take_flag(call->params, "force");
		call->is_confirmed = api_input_take_flag(call->params, "yes");
	}
	call->list = (struct api_list){.route = call->route, .is_form = call->is_form};
	refusal = check_preconditions(call->route, http);
	if (refusal != NULL)
		return refuse(call, PXE__ADMIN_STATUS__ADMIN_INVALID, refusal);
	if (http->once != NULL && strlen(http->once) > CALL_KEY_MAX)
		return refuse(call, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"an Idempotency-Key has at most 255 characters");
	copy_header(http->if_match, call->if_match);
	copy_header(http->if_none_match, call->if_none_match);
	make_seed(http, call);
	if (!check_name(call) || !api_input_body(call->route, http->body, http->body_bytes,
					 &call->body, &call->answer))
		return API_NEXT_ANSWER;
	if (call->route->op == PXE__COMMAND__OP_PUT && !call->is_form && !prepare_body(call))
		return API_NEXT_ANSWER;
	return begin(call);
}

/* ---- for who drives it */

const Pxe__AdminRequest *api_call_request(const struct api_call *call)
{
	return call->request;
}

const uint8_t *api_call_known_id(const struct api_call *call)
{
	bool is_change = call->route->op != PXE__COMMAND__OP__NOT_SET;

	return call->stage == CALL_READ && call->is_retry_known && is_change ? call->id : NULL;
}

bool api_call_has_answer(const struct api_call *call)
{
	return call->stage == CALL_CHOSEN;
}

struct api_list *api_call_list(struct api_call *call)
{
	return api_list_is_route(call->route) ? &call->list : NULL;
}

struct api_local_input api_call_local(const struct api_call *call)
{
	return (struct api_local_input){call->route, call->name, call->params, call->body,
		call->seed, call->is_retry_known};
}

struct api_answer *api_call_answer(struct api_call *call)
{
	return &call->answer;
}

void api_call_free(struct api_call *call)
{
	if (call == NULL)
		return;
	if (call->request != NULL)
		free_request(call->request);
	api_list_fini(&call->list);
	json_decref(call->params);
	json_decref(call->body);
	api_answer_fini(&call->answer);
	free(call);
}
