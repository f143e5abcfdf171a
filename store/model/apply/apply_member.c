/* store/model/apply/apply_member.c: who belongs to the cluster. Pure.
 *
 *   token -> join -> member -> remove: marked -> (taken out of the Raft configuration) -> gone
 *
 * A member that leaves in order gives its reserve back and merges its journal first. One that is
 * removed by force is taken to be off from then on; its reserve is free when the last lease that it
 * may have given is over [R7]. A recovery does so to all but one.
 */
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/field/defaults.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/update/check.h"
#include "store/model/update/mutate.h"
#include "store/model/update/rollout.h"
#include <sodium.h>
#include <string.h>

/* By how much a recovery raises what is never used again. */
#define MEMBER_IDS_SKIPPED     100
#define MEMBER_SERIALS_SKIPPED (UINT64_C(1) << 20)

static bool member_is_serving(const Pxe__Member *member)
{
	return member->role == PXE__MEMBER_ROLE__MEMBER_FULL && !member->removing;
}

/* ---- join ---- */

static bool member_secret_matches(const Pxe__Token *token, ProtobufCBinaryData secret)
{
	uint8_t hash[32];
	if (secret.len == 0 || secret.len > 64 || token->secret_hash.len != sizeof(hash))
		return false;
	crypto_generichash(hash, sizeof(hash), secret.data, secret.len, NULL, 0);
	return sodium_memcmp(hash, token->secret_hash.data, sizeof(hash)) == 0;
}

/* The reason for which a stranger is refused tells nothing about other tokens. */
static Pxe__Verdict member_check_token(struct apply *a, const Pxe__MemberJoin *join)
{
	const Pxe__Token *token = NULL;
	if (join->token_id.len == 8)
		token = internal_find(a->model, RECORD_TOKEN, join->token_id.data, 8);
	if (token == NULL || !member_secret_matches(token, join->token_secret))
		return internal_refuse(a, DENIED,
			"the token is not known or was already used: "
			"create another with pxectl cluster token create");
	if (a->now_ms >= token->expires_ms)
		return internal_refuse(a, PXE__VERDICT__VERDICT_EXPIRED,
			"the token has expired: create another with pxectl cluster token create");
	if (join->member == NULL)
		return internal_refuse(a, INVALID, "the join names no node");
	if (!check_name(a, "node name", join->member->name))
		return INVALID;
	if (token->for_name[0] != '\0' && strcmp(token->for_name, join->member->name) != 0)
		return internal_refuse(a, DENIED, "the token is for node %s, not for %s",
			token->for_name, join->member->name);
	bool is_witness = join->member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS;
	if (is_witness != (token->kind == PXE__TOKEN_KIND__TOKEN_WITNESS))
		return internal_refuse(a, DENIED, "the token is for a %s, and this is a %s",
			is_witness ? "node that serves" : "witness",
			is_witness ? "witness" : "node that serves");
	return OK;
}

static bool member_has_reserved(const struct model *model, const Pxe__Member *member, ipaddr ip)
{
	const Pxe__Host *host = model_host_of_ip(model, ip);
	return host != NULL && msg_member_is_host(member, host);
}

/* The address that clients use must be no other member's, and not reserved for another machine. */
static Pxe__Verdict member_check_serve_ip(
	struct apply *a, const Pxe__Member *member, ProtobufCBinaryData bytes, uint64_t id)
{
	char text[TEXT_IP_BYTES];
	if (!check_ip(a, "address that clients use", bytes))
		return INVALID;
	ipaddr ip = msg_ip_get(bytes);
	text_ip_format(ip, text);
	const Pxe__Host *host = model_host_of_ip(a->model, ip);
	if (host != NULL && !member_has_reserved(a->model, member, ip))
		return internal_refuse_as(a, CONFLICT,
			ABOUT("host", host->name, CODE_ONLY(address_reserved)),
			"address %s is reserved for host %s: pxectl host show %s", text, host->name,
			host->name);
	if (model_place(a->model, bytes.data, bytes.len) != NULL)
		return internal_refuse_as(a, CONFLICT, CODE_ONLY(address_special),
			"address %s is a service address, which the nodes share: "
			"give the node a different address",
			text);
	const Pxe__Member *other;
	for (size_t i = 0; (other = internal_at(a->model, RECORD_MEMBER, i)) != NULL; i++)
		if (other->id != id && msg_member_has_ip(other, ip))
			return internal_refuse_as(a, CONFLICT, CODE_ONLY(address_special),
				"address %s belongs to node %s", text, other->name);
	return OK;
}

static Pxe__Verdict member_check_serve_ip6(struct apply *a, const Pxe__Member *member, uint64_t id)
{
	if (member->serve_ip6.len == 0)
		return OK;
	if (member->serve_ip6.len != IP_BYTES_MAX || member->serve_ip.len != 4)
		return internal_refuse(a, INVALID,
			"the second address of a node must be IPv6, and its first one IPv4");
	return member_check_serve_ip(a, member, member->serve_ip6, id);
}

static Pxe__Verdict member_check_addresses(struct apply *a, const Pxe__Member *member, uint64_t id)
{
	if (!check_endpoint(a, "address for nodes", member->peer_address) ||
		!check_endpoint(a, "address for pxectl", member->api_address))
		return INVALID;
	if (member->join_address[0] != '\0' &&
		!check_endpoint(a, "address for joining", member->join_address))
		return INVALID;
	if (member->http_port > 65535)
		return internal_refuse(
			a, INVALID, "HTTP port %u: use 1 to 65535", member->http_port);
	const char *interface = model_interface_of(a->model, msg_ip_get(member->serve_ip));
	if (interface[0] != '\0' && member->role == PXE__MEMBER_ROLE__MEMBER_FULL)
		return internal_refuse(a, CONFLICT,
			"address %s is in a subnet of the additional interface %s: use the node's "
			"address on the other nodes' boot segment",
			TEXT_IP(msg_ip_get(member->serve_ip)), interface);
	Pxe__Verdict verdict = OK;
	if (member->serve_ip.len != 0 || member->role != PXE__MEMBER_ROLE__MEMBER_WITNESS)
		verdict = member_check_serve_ip(a, member, member->serve_ip, id);
	return verdict != OK ? verdict : member_check_serve_ip6(a, member, id);
}

static Pxe__Verdict member_check_unique(struct apply *a, const Pxe__Member *member)
{
	const struct shelf *members = &a->model->shelf[RECORD_MEMBER];
	if (!check_public_key(a, "key of the node", member->public_key))
		return INVALID;
	for (size_t i = 0; i < members->count; i++) {
		const Pxe__Member *other = (const Pxe__Member *)members->records[i]->message;
		if (strcmp(other->name, member->name) == 0)
			return internal_refuse_as(a, PXE__VERDICT__VERDICT_EXISTS,
				CODE_ONLY(object_exists),
				"node %s is a member already: choose another name, or run pxectl "
				"node remove %s",
				other->name, other->name);
		if (internal_same_bytes(other->public_key, member->public_key))
			return internal_refuse_as(a, PXE__VERDICT__VERDICT_EXISTS, CODE(key_in_use),
				"this node has the same key as node %s: create a new key",
				other->name);
	}
	if (members->count >= MODEL_MEMBERS_MAX)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
			"the cluster has reached its limit of %d nodes: remove one first",
			MODEL_MEMBERS_MAX);
	return OK;
}

Pxe__Verdict apply_member_join(struct apply *a, const Pxe__MemberJoin *join)
{
	Pxe__Verdict verdict = member_check_token(a, join);
	if (verdict == OK)
		verdict = member_check_unique(a, join->member);
	if (verdict == OK)
		verdict = member_check_addresses(a, join->member, 0);
	if (verdict != OK)
		return verdict;
	const Pxe__Settings *old = model_settings(a->model);
	if (old == NULL)
		return internal_refuse(a, NOT_FOUND, "there is no cluster yet");
	Pxe__Settings *settings = msg_copy(&old->base);
	Pxe__Member *member = msg_copy(&join->member->base);
	member->id = settings->next_member_id++;
	member->joined_ms = a->now_ms;
	member->removing = member->forced = member->standby = member->draining = false;
	member->removing_ms = 0;
	a->result->id = member->id;
	mutate_remove(a, RECORD_TOKEN, join->token_id.data, join->token_id.len);
	mutate_put(a, RECORD_SETTINGS, &settings->base);
	mutate_put(a, RECORD_MEMBER, &member->base);
	mutate_next_revision(a);
	return OK;
}

/* ---- changes ---- */

static Pxe__Verdict member_check_interface_address(
	struct apply *a, const Pxe__Member *member, const Pxe__InterfaceAddress *address)
{
	Pxe__Verdict verdict = member_check_serve_ip(a, member, address->ip, member->id);
	if (verdict != OK)
		return verdict;
	ipaddr ip = msg_ip_get(address->ip);
	const char *interface = model_interface_of(a->model, ip);
	struct lease lease;
	if (interface[0] == '\0' || strcmp(interface, address->interface) != 0)
		return internal_refuse(
			a, CONFLICT, "address %s is in no subnet of that interface", TEXT_IP(ip));
	if (!member_has_reserved(a->model, member, ip) && model_lease_of_ip(a->model, ip, &lease) &&
		lease_state_at(&lease, a->now_ms) == PXE__LEASE_STATE__LEASE_BOUND)
		return internal_refuse_as(a, CONFLICT, CODE_ONLY(address_leased),
			"address %s is leased to a client: give the node an address outside the pools",
			TEXT_IP(ip));
	return OK;
}

/* Also drops the addresses that are no longer in a subnet of their interface. */
static Pxe__Verdict member_update_interface(
	struct apply *a, const Pxe__Member *old, const Pxe__MemberUpdate *update)
{
	Pxe__InterfaceAddress *given = update->interface_address, *list[2 * MSG_INTERFACES_MAX];
	Pxe__Verdict verdict =
		update->withdraw ? OK : member_check_interface_address(a, old, given);
	if (verdict != OK)
		return verdict;
	size_t count = 0;
	if (!update->withdraw)
		list[count++] = given;
	for (size_t i = 0; i < old->n_interface_addresses && count < ARRAY_COUNT(list); i++) {
		Pxe__InterfaceAddress *kept = old->interface_addresses[i];
		if ((kept->ip.len != given->ip.len ||
			    strcmp(kept->interface, given->interface) != 0) &&
			model_ip_is_on(a->model, msg_ip_get(kept->ip), kept->interface))
			list[count++] = kept;
	}
	Pxe__Member member = *old;
	member.interface_addresses = list;
	member.n_interface_addresses = count;
	mutate_put(a, RECORD_MEMBER, msg_copy(&member.base));
	mutate_next_revision(a);
	return OK;
}

/* This is not a change of the configuration, so the revision stays. */
static Pxe__Verdict member_update_server(
	struct apply *a, const Pxe__Member *old, Pxe__NodeServer *server)
{
	if (strlen(server->host_name) > MSG_HOST_NAME_MAX || server->n_cards > MSG_NODE_CARDS_MAX)
		return internal_refuse(
			a, INVALID, "the server's host name is too long, or it has too many cards");
	Pxe__Member member = *old;
	member.server = server;
	mutate_put(a, RECORD_MEMBER, msg_copy(&member.base));
	return OK;
}

/* Clients send their renewals to the server identifier, so it must not stay behind. */
static void member_move_server_ip(struct apply *a, const Pxe__Member *old, const Pxe__Member *now)
{
	const Pxe__Settings *settings = model_settings(a->model);
	if (now->serve_ip.len != 4 || old->serve_ip.len != 4 ||
		!internal_same_bytes(settings->server_ip, old->serve_ip) ||
		internal_same_bytes(old->serve_ip, now->serve_ip))
		return;
	Pxe__Settings *moved = msg_copy(&settings->base);
	edit_set_bytes(&moved->server_ip, now->serve_ip.data, now->serve_ip.len);
	mutate_put(a, RECORD_SETTINGS, &moved->base);
}

Pxe__Verdict apply_member_update(struct apply *a, const Pxe__MemberUpdate *update)
{
	const Pxe__Member *given = update->member;
	const Pxe__Member *old = given == NULL ? NULL : model_member(a->model, given->id);
	if (old == NULL)
		return internal_refuse_as(
			a, NOT_FOUND, CODE_ONLY(object_not_found), "there is no such node");
	if (update->server != NULL)
		return member_update_server(a, old, update->server);
	if (update->interface_address != NULL)
		return member_update_interface(a, old, update);
	Pxe__Member *member = msg_copy(&old->base);
	edit_set_text(&member->peer_address, given->peer_address);
	edit_set_text(&member->api_address, given->api_address);
	edit_set_text(&member->join_address, given->join_address);
	edit_set_bytes(&member->serve_ip, given->serve_ip.data, given->serve_ip.len);
	edit_set_bytes(&member->serve_ip6, given->serve_ip6.data, given->serve_ip6.len);
	member->http_port = given->http_port;
	Pxe__Verdict verdict = member_check_addresses(a, member, member->id);
	ProtobufCBinaryData before = msg_pack(&old->base);
	bool is_same = internal_same_bytes(before, mutate_pack(a->model, &member->base));
	free(before.data);
	if (verdict != OK || is_same) {
		protobuf_c_message_free_unpacked(&member->base, NULL);
		return verdict;
	}
	member_move_server_ip(a, old, member);
	mutate_put(a, RECORD_MEMBER, &member->base);
	mutate_next_revision(a);
	return OK;
}

static bool member_is_last_serving(const struct model *model, const Pxe__Member *member)
{
	const Pxe__Member *other;
	for (size_t i = 0; (other = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (other != member && member_is_serving(other))
			return false;
	return member->role == PXE__MEMBER_ROLE__MEMBER_FULL;
}

/* What the member may have leased without our knowledge is over after MCLT, and what it may have
 * extended, when that was promised [R7]. Returns the first of these times. */
static uint64_t member_await_leases(struct apply *a, uint64_t id)
{
	struct model *model = a->model;
	uint64_t off_at_ms = internal_off_at_ms(model, a->now_ms);
	apply_reserve_orphan(a, id, off_at_ms);
	if (model->settle_after_ms < off_at_ms)
		model->settle_after_ms = off_at_ms;
	/* A RELEASE that it did not see when it acknowledged the lease may still come in. */
	model->kept_ms = internal_after(a->now_ms, MODEL_LIFE_MS);
	return off_at_ms;
}

/* An operator asserts it. */
static void member_is_off(struct apply *a, uint64_t id)
{
	const uint64_t off_at_ms = member_await_leases(a, id);
	agreement_on_off(&a->model->agreement, id, off_at_ms);
}

static void member_begin_removal(struct apply *a, const Pxe__Member *old, bool is_forced)
{
	const uint64_t id = old->id;
	Pxe__Member *member = msg_copy(&old->base);
	bool is_new = !old->removing;
	if (is_new)
		member->removing_ms = a->now_ms;
	member->removing = true;
	member->forced = is_forced;
	mutate_put(a, RECORD_MEMBER, &member->base);
	if (is_forced)
		member_is_off(a, id);
	apply_image_on_members(a, 0);
	if (is_new)
		apply_api_key_on_removal(a);
}

Pxe__Verdict apply_member_remove(struct apply *a, const Pxe__MemberRemove *remove)
{
	const Pxe__Member *old = model_member_named(a->model, remove->name);
	if (old == NULL)
		return internal_refuse_as(a, NOT_FOUND, CODE_ONLY(object_not_found),
			"there is no such node: see pxectl node list");
	a->result->id = old->id;
	if (old->removing && (old->forced || !remove->force))
		return OK;
	if (!old->removing && member_is_last_serving(a->model, old))
		return internal_refuse_as(a, CONFLICT, CODE(last_node),
			"%s is the last node that serves clients: add another before removing it",
			old->name);
	member_begin_removal(a, old, remove->force);
	mutate_next_revision(a);
	return OK;
}

/* Drop its records; what it owned is not looked at. */
static void member_drop(struct apply *a, uint64_t id)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t bytes = record_key_u64(RECORD_MEMBER, id, key);
	mutate_remove(a, RECORD_MEMBER, key + 1, bytes - 1);
	mutate_remove(a, RECORD_WINDOW, key + 1, bytes - 1);
	apply_image_on_members(a, id);
	internal_place_on_member_gone(a, id);
}

Pxe__Verdict apply_member_gone(struct apply *a, const Pxe__MemberGone *gone)
{
	const Pxe__Member *member = model_member(a->model, gone->id);
	if (member == NULL)
		return internal_refuse_as(
			a, NOT_FOUND, CODE_ONLY(object_not_found), "there is no such node");
	if (member_is_last_serving(a->model, member))
		return internal_refuse_as(a, CONFLICT, CODE(last_node),
			"%s is the last node that serves clients: add another before removing it",
			member->name);
	if (model_reserve_held(a->model, gone->id) > 0)
		return internal_refuse_as(a, CONFLICT, CODE_ONLY(node_has_fallback_pool),
			"%s still has fallback addresses: wait until it returns them, "
			"or remove it with --force",
			member->name);
	member_drop(a, gone->id);
	mutate_next_revision(a);
	return OK;
}

/* ---- modes ---- */

static size_t member_voters_but(const struct model *model, const Pxe__Member *but)
{
	size_t count = 0;
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		count += member != but && !member->removing && !member->standby ? 1 : 0;
	return count;
}

static bool member_others_take_clients(const struct model *model, const Pxe__Member *but)
{
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (member != but && member_is_serving(member) && !member->draining)
			return true;
	return false;
}

static Pxe__Verdict member_may_set(struct apply *a, const Pxe__Member *member, Pxe__MemberMode mode)
{
	bool is_witness = member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS;
	if (mode != PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE &&
		mode != PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE &&
		mode != PXE__MEMBER_MODE__MEMBER_MODE_DRAIN &&
		mode != PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN)
		return internal_refuse(a, INVALID, "mode %d of a node is not known", (int)mode);
	if (member->removing)
		return internal_refuse_as(
			a, CONFLICT, CODE(node_removing), "%s is being removed", member->name);
	if (is_witness && (mode == PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE ||
				  mode == PXE__MEMBER_MODE__MEMBER_MODE_DRAIN))
		return internal_refuse_as(a, INVALID, CODE(node_is_witness),
			"%s is a witness, and voting is its only function: remove it instead",
			member->name);
	if (mode == PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE &&
		member_voters_but(a->model, member) == 0)
		return internal_refuse_as(a, CONFLICT, CODE(last_voter),
			"%s is the last voter: promote another node first", member->name);
	if (mode == PXE__MEMBER_MODE__MEMBER_MODE_DRAIN && !member->draining &&
		!member_others_take_clients(a->model, member))
		return internal_refuse_as(a, CONFLICT, CODE(last_node),
			"%s is the last node that accepts clients: undrain or add another first",
			member->name);
	return OK;
}

Pxe__Verdict apply_member_set(struct apply *a, const Pxe__MemberSet *set)
{
	const Pxe__Member *old = model_member_named(a->model, set->name);
	if (old == NULL)
		return internal_refuse_as(a, NOT_FOUND, CODE_ONLY(object_not_found),
			"there is no such node: see pxectl node list");
	Pxe__Verdict verdict = member_may_set(a, old, set->mode);
	if (verdict != OK)
		return verdict;
	a->result->id = old->id;
	bool standby = old->standby, draining = old->draining;
	if (set->mode == PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE ||
		set->mode == PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE)
		standby = set->mode == PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE;
	else
		draining = set->mode == PXE__MEMBER_MODE__MEMBER_MODE_DRAIN;
	if (standby == old->standby && draining == old->draining)
		return OK;
	Pxe__Member *member = msg_copy(&old->base);
	member->standby = standby;
	member->draining = draining;
	mutate_put(a, RECORD_MEMBER, &member->base);
	mutate_next_revision(a);
	return OK;
}

/* ---- a member without its journal ---- */

/* Whatever the member granted in isolation is waited for as after a forced removal, but the member stays
 * and gets a new fallback pool [P12]. Only one of two voters acknowledges a result by itself [P10]. A
 * cluster that retains leases may have been a pair when the member did that. */
Pxe__Verdict apply_journal_lost(struct apply *a)
{
	const Pxe__Member *member = model_member(a->model, a->command->origin);
	if (member == NULL || member->role != PXE__MEMBER_ROLE__MEMBER_FULL)
		return OK;
	agreement_on_journal_lost(
		&a->model->agreement, member->id, member_await_leases(a, member->id));
	if (a->model->agreement.count > 0 || member_voters_but(a->model, NULL) <= 2)
		apply_boot_on_take_over(a, false);
	mutate_put_clock(a);
	return OK;
}

/* ---- one goes on alone ---- */

static Pxe__Verdict member_may_recover(struct apply *a, const Pxe__Recover *recover)
{
	const Pxe__Member *survivor = model_member(a->model, recover->survivor);
	const Pxe__Settings *settings = model_settings(a->model);
	if (survivor == NULL || settings == NULL)
		return internal_refuse(
			a, NOT_FOUND, "the surviving node is not a member of the cluster");
	if (survivor->role != PXE__MEMBER_ROLE__MEMBER_FULL)
		return internal_refuse_as(a, INVALID, CODE(node_is_witness),
			"%s is a witness and stores no images: recover on a node that serves",
			survivor->name);
	if (recover->epoch <= settings->epoch)
		return internal_refuse(a, CONFLICT, "the cluster is in epoch %llu already",
			(unsigned long long)settings->epoch);
	if (recover->unknown_s > 2 * RULE_LEASE_MAX_S)
		return internal_refuse(a, INVALID,
			"the wait for unknown leases is %u s: use at most %u", recover->unknown_s,
			2 * RULE_LEASE_MAX_S);
	return OK;
}

static void member_drop_all_but(struct apply *a, uint64_t survivor)
{
	const struct shelf *members = &a->model->shelf[RECORD_MEMBER];
	for (size_t i = 0; i < members->count;) {
		const Pxe__Member *member = (const Pxe__Member *)members->records[i]->message;
		uint64_t id = member->id;
		if (id == survivor) {
			i++;
			continue;
		}
		member_is_off(a, id);
		member_drop(a, id);
		apply_api_key_on_removal(a);
	}
}

static void member_recover_survivor(struct apply *a, uint64_t id)
{
	Pxe__Member *member = msg_copy(&model_member(a->model, id)->base);
	member->removing = member->forced = member->standby = member->draining = false;
	member->removing_ms = 0;
	mutate_put(a, RECORD_MEMBER, &member->base);
}

/* The new epoch fences the partner, should it return. Its record is dropped like that of any member
 * that was removed by force. */
Pxe__Verdict apply_take_over(struct apply *a, const Pxe__TakeOver *take_over)
{
	const Pxe__Member *partner = model_member(a->model, take_over->partner), *member;
	uint64_t survivor = 0;
	for (size_t i = 0; (member = internal_at(a->model, RECORD_MEMBER, i)) != NULL; i++)
		if (member != partner && member_is_serving(member))
			survivor = member->id;
	if (partner == NULL || survivor == 0 || take_over->epoch <= model_epoch(a->model))
		return internal_refuse(
			a, CONFLICT, "the cluster is not the pair that was taken over");
	a->result->id = partner->id;
	if (!partner->forced)
		member_begin_removal(a, partner, true);
	member_recover_survivor(a, survivor);
	apply_boot_on_take_over(a, take_over->may_be_old);
	if (take_over->may_be_old) {
		rollout_on_recover(a);
		apply_serial_on_loss(a);
	}
	Pxe__Settings *settings = msg_copy(&model_settings(a->model)->base);
	settings->epoch = take_over->epoch;
	mutate_put(a, RECORD_SETTINGS, &settings->base);
	mutate_next_revision(a);
	return OK;
}

static void member_stop_installations(struct apply *a)
{
	apply_boot_on_recover(a);
	rollout_on_recover(a);
	apply_serial_on_loss(a);
}

#define RAISE_TO_LEASES(longest_s, object)                                                         \
	internal_max(longest_s, internal_max((object)->lease_s, (object)->lease_max_s))

static uint64_t member_longest_lease_ms(const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);
	uint64_t longest_s =
		RAISE_TO_LEASES(settings->lease_s == 0 ? DEFAULT_LEASE_S : 0, settings);
	const Pxe__Subnet *subnet;
	const Pxe__Pool *pool;
	const Pxe__Group *group;
	const Pxe__Host *host;
	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		longest_s = RAISE_TO_LEASES(longest_s, subnet);
	for (size_t i = 0; (pool = internal_at(model, RECORD_POOL, i)) != NULL; i++)
		longest_s = RAISE_TO_LEASES(longest_s, pool);
	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++)
		longest_s = RAISE_TO_LEASES(longest_s, group);
	for (size_t i = 0; (host = internal_at(model, RECORD_HOST, i)) != NULL; i++)
		longest_s = RAISE_TO_LEASES(longest_s, host);
	return longest_s * 1000;
}

/* No node has a newer state, but the machines may have. The lost history may have installed armed hosts
 * [P10], and granted leases until a moment ago [P1]. */
static Pxe__Verdict member_continue_reverted(struct apply *a)
{
	struct model *model = a->model;
	if (model_settings(model) == NULL)
		return internal_refuse(a, NOT_FOUND, "there is no cluster yet");
	const uint64_t unknown_ms = member_longest_lease_ms(model) + model_mclt_ms(model);
	member_stop_installations(a);
	model->serial = internal_after(model->serial, MEMBER_SERIALS_SKIPPED);
	model->restored_ms = a->now_ms;
	model->unknown_until_ms =
		internal_max(model->unknown_until_ms, internal_after(a->now_ms, unknown_ms));
	model->kept_ms = internal_after(a->now_ms, MODEL_LIFE_MS);
	mutate_next_revision(a);
	return OK;
}

Pxe__Verdict apply_recover(struct apply *a, const Pxe__Recover *recover)
{
	struct model *model = a->model;
	if (recover->was_reverted)
		return member_continue_reverted(a);
	Pxe__Verdict verdict = member_may_recover(a, recover);
	if (verdict != OK)
		return verdict;
	if (recover->drop_blocks)
		apply_reserve_drop_all(a);
	member_drop_all_but(a, recover->survivor);
	member_recover_survivor(a, recover->survivor);
	member_stop_installations(a);
	apply_keys_on_loss(a);
	if (recover->drop_blocks)
		apply_api_key_on_restore(a);
	Pxe__Settings *settings = msg_copy(&model_settings(model)->base);
	settings->epoch = recover->epoch;
	/* Members and blocks that were made after this state and are lost stay apart from new ones.
	 */
	settings->next_member_id = internal_after(settings->next_member_id, MEMBER_IDS_SKIPPED);
	model->serial = internal_after(model->serial, MEMBER_SERIALS_SKIPPED);
	mutate_put(a, RECORD_SETTINGS, &settings->base);
	if (recover->drop_blocks)
		model->restored_ms = a->now_ms;
	else if (a->now_ms >= model->unknown_until_ms)
		model->restored_ms = 0;
	uint64_t unknown_ms = internal_after(a->now_ms, (uint64_t)recover->unknown_s * 1000);
	if (model->unknown_until_ms < unknown_ms && recover->unknown_s != 0)
		model->unknown_until_ms = unknown_ms;
	model->kept_ms = internal_after(a->now_ms, MODEL_LIFE_MS);
	mutate_next_revision(a);
	return OK;
}
