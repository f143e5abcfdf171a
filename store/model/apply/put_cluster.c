/* store/model/apply/put_cluster.c: the cluster's settings, operators' keys and join tokens. Pure. */
#include "store/model/update/put.h"

#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/security.h"
#include "proto/msg/msg_interface.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/profile_job.h"
#include "store/model/update/check_installer.h"
#include "store/model/update/check_secret.h"
#include "store/model/update/once.h"
#include <string.h>

#define PUT_TOKEN_MAX_MS (UINT64_C(366) * 86400000)

/* ---- settings ---- */

/* An address of the cluster must be nobody else's. `what`: "server address". */
static Pxe__Verdict put_check_own_ip(struct apply *a, const char *what, ipaddr ip)
{
	char text[TEXT_IP_BYTES];
	struct lease lease;
	text_ip_format(ip, text);
	const Pxe__Host *host = model_host_of_ip(a->model, ip);
	if (host != NULL)
		return internal_refuse_as(a, CONFLICT,
			ABOUT("host", host->name, CODE_ONLY(address_reserved)),
			"%s %s is reserved for host %s: pxectl host show %s", what, text,
			host->name, host->name);
	const Pxe__Block *block = model_block_of(a->model, ip);
	const Pxe__Member *owner = block != NULL ? model_member(a->model, block->owner) : NULL;
	if (owner != NULL && !owner->forced)
		return internal_refuse_as(a, CONFLICT, CODE(address_in_fallback_pool),
			"%s %s is in the fallback pool of a node: exclude it from its pool, "
			"then retry. Node %s must be running to return it",
			what, text, owner->name);
	if (block != NULL)
		return internal_refuse_as(a, CONFLICT, CODE(address_in_fallback_pool),
			"%s %s is in the fallback pool of a node: exclude it from its pool, "
			"then retry",
			what, text);
	if (model_lease_of_ip(a->model, ip, &lease) &&
		model_lease_state(a->model, &lease, a->now_ms) != PXE__LEASE_STATE__LEASE_FREE)
		return internal_refuse_as(a, CONFLICT, CODE_ONLY(address_leased),
			"%s %s is leased to a client: pxectl lease show %s", what, text, text);
	return OK;
}

static Pxe__Verdict put_check_server_ip(
	struct apply *a, const Pxe__Settings *settings, const Pxe__Settings *old)
{
	ipaddr ip = msg_ip_get(settings->server_ip);
	if (ip == 0 || internal_same_bytes(settings->server_ip, old->server_ip))
		return OK;
	return put_check_own_ip(a, "server address", ip);
}

/* Nodes add it to their interfaces: it must be nobody's, not even a node's own. */
static Pxe__Verdict put_check_service_ip(struct apply *a, ProtobufCBinaryData bytes)
{
	char text[TEXT_IP_BYTES];
	ipaddr ip = msg_ip_get(bytes), first, last;
	text_ip_format(ip, text);
	if (model_place(a->model, bytes.data, bytes.len) != NULL)
		return OK; /* is one already */
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(a->model, RECORD_MEMBER, i)) != NULL; i++)
		if (msg_member_has_ip(member, ip))
			return internal_refuse_as(a, CONFLICT, CODE_ONLY(address_special),
				"service address %s is the address of node %s: "
				"choose an unused address",
				text, member->name);
	const Pxe__Subnet *subnet = model_subnet_of(a->model, ip);
	if (subnet != NULL) {
		internal_subnet_range(subnet, &first, &last);
		if (ip == first || (ip == last && !ip_is6(ip)) || internal_is_gateway(subnet, ip))
			return internal_refuse_as(a, CONFLICT,
				ABOUT("subnet", subnet->name, CODE_ONLY(address_special)),
				"service address %s is the network, broadcast or gateway address "
				"of subnet %s",
				text, subnet->name);
	}
	return put_check_own_ip(a, "service address", ip);
}

static Pxe__Verdict put_check_addresses(
	struct apply *a, const Pxe__Settings *settings, const Pxe__Settings *old)
{
	Pxe__Verdict verdict = check_item(a, "server_ip", 0, put_check_server_ip(a, settings, old));
	for (size_t i = 0; i < settings->n_service_ip && verdict == OK; i++)
		verdict = check_item(
			a, "service_ip", i, put_check_service_ip(a, settings->service_ip[i]));
	return verdict;
}

static bool put_is_fixed(ProtobufCBinaryData given, ProtobufCBinaryData fixed)
{
	return given.len == 0 || internal_same_bytes(given, fixed);
}

/* A node that does not know of a shorter MCLT yet goes on with the longer one. apply_put() writes
 * the clock. */
static void put_keep_mclt(struct apply *a, uint64_t was_ms)
{
	if (was_ms <= model_mclt_ms(a->model))
		return;
	a->model->mclt_was_s = (uint32_t)(was_ms / 1000);
	a->model->mclt_was_ms = a->now_ms;
}

/* What a cluster is given once is kept: its id, the API key, the member counter. */
static bool put_check_menu_default(struct apply *a, const char *name, const char *old_name)
{
	const Pxe__Profile *profile = model_profile(a->model, name);

	if (!check_boot_refs(a, "menu-default", name, NULL, 0))
		return false;
	/* A default that became an installation later does not block other changes. */
	if (profile == NULL || strcmp(name, old_name) == 0 ||
		(profile->menu == NULL &&
			!(profile_job_of(profile)->installs && erases_for_certain(profile))))
		return true;
	internal_refuse_as(a, INVALID, ABOUT("profile", name, CODE(menu_default_invalid)),
		"profile %s %s, so it cannot be the default of the built-in menu: choose another "
		"profile, or local",
		name, profile->menu != NULL ? "is a menu" : "erases a disk");
	return check_item(a, "menu_default", 0, INVALID) == OK;
}

Pxe__Verdict put_settings(struct apply *a, const Pxe__Put *put)
{
	const Pxe__Settings *settings = put->settings;
	const Pxe__Settings *old = model_settings(a->model);
	struct rule rule = check_rule(a);
	if (old == NULL)
		return internal_refuse(a, NOT_FOUND, "there is no cluster yet");
	if (put->precondition == PXE__PRECONDITION__PUT_CREATE)
		return internal_refuse(
			a, PXE__VERDICT__VERDICT_EXISTS, "the cluster's settings already exist");
	if (settings->arming_limit_s == FIELD_NO_LIMIT &&
		!state_level_is(a->model, STATE_LEVEL_LAPSE))
		return check_field(a, "arming_limit_s",
			internal_refuse(a, INVALID,
				"arming-limit is none until the upgrade is finished: set it afterwards"));
	Pxe__Settings checked = *settings;
	/* A malformed domain that an earlier level accepted does not block other changes. */
	if (strcmp(old->domain, settings->domain) == 0)
		checked.domain = (char *)(uintptr_t)protobuf_c_empty_string;
	if (!rule_settings(&rule, &checked) ||
		!check_boot_refs(a, "default profile", settings->profile, settings->profiles,
			settings->n_profiles) ||
		!check_installer_scope(a, &old->base, &settings->base) ||
		!put_check_menu_default(a, settings->menu_default, old->menu_default) ||
		(!check_secret_settings(a, settings) && check_item(a, NULL, 0, INVALID) != OK))
		return INVALID;
	if (!put_is_fixed(settings->cluster_id, old->cluster_id))
		return internal_refuse(a, INVALID, "the cluster id cannot be changed");
	if (!put_is_fixed(settings->api_public_key, old->api_public_key))
		return internal_refuse(a, INVALID, "the cluster's API key cannot be changed");
	Pxe__Verdict verdict = put_check_addresses(a, settings, old);
	if (verdict != OK)
		return verdict;
	Pxe__Settings *copy = msg_copy(&settings->base);
	edit_set_bytes(&copy->cluster_id, old->cluster_id.data, old->cluster_id.len);
	edit_set_bytes(&copy->api_public_key, old->api_public_key.data, old->api_public_key.len);
	copy->next_member_id = old->next_member_id;
	copy->epoch = old->epoch;
	uint64_t mclt_was_ms = model_mclt_bound_ms(a->model);
	const uint32_t arming_limit_was_s = once_arming_limit_s(a->model);
	mutate_put(a, RECORD_SETTINGS, &copy->base);
	internal_place_on_settings(a, copy);
	put_keep_mclt(a, mclt_was_ms);
	if (once_arming_limit_s(a->model) != arming_limit_was_s ||
		!state_level_is(a->model, STATE_LEVEL_LAPSE))
		once_follow_arming_limit(a);
	return OK;
}

/* ---- operators and tokens ---- */

Pxe__Verdict put_operator(struct apply *a, const Pxe__Put *put)
{
	const Pxe__Operator *operator_ = put->operator_key;
	if (!check_name(a, "key name", operator_->name))
		return INVALID;
	if (put_old(a, put) != NULL && put->precondition == PXE__PRECONDITION__PUT_CREATE)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_EXISTS, CODE_ONLY(object_exists),
			"key %s exists: revoke it first, or choose another name", operator_->name);
	Pxe__Verdict verdict = put_admit(a, put, MODEL_OPERATORS_MAX, "key", operator_->name);
	if (verdict != OK)
		return verdict;
	if (!check_public_key(a, "operator's key", operator_->public_key))
		return INVALID;
	const Pxe__Operator *same = model_operator_of_key(a->model, operator_->public_key.data);
	if (same != NULL && strcmp(same->name, operator_->name) != 0)
		return internal_refuse_as(a, CONFLICT, CODE(key_in_use),
			"this key is known as %s already: pxectl key list", same->name);
	if (operator_->expires_ms != 0 &&
		operator_->expires_ms <= real_time_of(&a->model->real_time, a->now_ms))
		return internal_refuse(a, INVALID,
			"the expiry time of key %s is in the past: choose a later one",
			operator_->name);
	mutate_put(a, RECORD_OPERATOR, msg_copy(&operator_->base));
	return OK;
}

Pxe__Verdict put_token(struct apply *a, const Pxe__Put *put)
{
	const Pxe__Token *token = put->token;
	if (token->id.len != 8 || token->secret_hash.len != 32)
		return internal_refuse(a, INVALID,
			"token id has %zu bytes and its hash %zu: give 8 and 32", token->id.len,
			token->secret_hash.len);
	char hex[17];
	text_hex_format(token->id.data, 8, hex, sizeof(hex));
	Pxe__Verdict verdict = put_admit(a, put, MODEL_TOKENS_MAX, "token", hex);
	if (verdict != OK)
		return verdict;
	if (token->kind != PXE__TOKEN_KIND__TOKEN_NODE &&
		token->kind != PXE__TOKEN_KIND__TOKEN_WITNESS)
		return internal_refuse(a, INVALID,
			"token kind %d is not known: use node or witness", (int)token->kind);
	if (token->for_name[0] != '\0') {
		if (!check_name(a, "node name of the token", token->for_name))
			return INVALID;
		if (model_member_named(a->model, token->for_name) != NULL)
			return internal_refuse_as(a, CONFLICT, CODE_ONLY(object_exists),
				"node %s is a member already: choose another name, "
				"or remove it first",
				token->for_name);
	}
	if (token->expires_ms <= a->now_ms || token->expires_ms - a->now_ms > PUT_TOKEN_MAX_MS)
		return internal_refuse(a, INVALID, "a token is valid for 1 s to 366 days");
	mutate_put(a, RECORD_TOKEN, msg_copy(&token->base));
	return OK;
}

/* After a restore or a recovery, the state may lack the revocation of any key, and the use of any token.
 * Keys are therefore suspended until an admin confirms them, and tokens are removed. */
void apply_keys_on_loss(struct apply *a)
{
	const Pxe__Operator *stored;
	const Pxe__Token *token;

	for (size_t i = 0; (stored = internal_at(a->model, RECORD_OPERATOR, i)) != NULL; i++) {
		Pxe__Operator *key = msg_copy(&stored->base);

		key->suspended = true;
		mutate_put(a, RECORD_OPERATOR, &key->base);
	}
	while ((token = internal_at(a->model, RECORD_TOKEN, 0)) != NULL)
		mutate_remove_same(a, RECORD_TOKEN, &token->base);
}
