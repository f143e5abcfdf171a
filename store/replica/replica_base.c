/* store/replica/replica_base.c: what all parts use: time, waking the loop, alarms, who the
 * others are, sending to them.
 */
#include "proto/base/array_value.h"
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

uint64_t replica_see_time(struct replica *r)
{
	uint64_t now_ms = r->config.env->now_boot_ms(r->config.env->ctx);
	r->now_ms = MAX(r->now_ms, now_ms);
	return r->now_ms;
}

void replica_wake(struct replica *r)
{
	replica_loop_wake(r->loop);
}

void replica_alarm(struct replica *r, const char *code, const char *format, ...)
{
	va_list args;
	if (r->alarm_count == REPLICA_ALARMS_MAX)
		return; /* the first ones tell why */
	r->alarm_code[r->alarm_count] = code;
	va_start(args, format);
	vsnprintf(r->alarm[r->alarm_count++], sizeof r->alarm[0], format, args);
	va_end(args);
	replica_wake(r);
}

/* ---- ourselves */

const Pxe__Member *replica_self(const struct replica *r)
{
	if (r->heal.stage == REPLICA_HEAL_SOUND || model_settings(r->model) != NULL)
		return model_member(r->model, r->config.self);
	for (unsigned i = 0; i < r->seed_count; i++)
		if (r->seed[i]->id == r->config.self)
			return r->seed[i];
	return NULL;
}

uint64_t replica_epoch(const struct replica *r)
{
	assert(r != NULL);
	const uint64_t epoch = r->applied.index > 0 ? model_epoch(r->model) : r->seed_epoch;
	return epoch > r->receipts.epoch ? epoch : r->receipts.epoch;
}

bool replica_leads(const struct replica *r)
{
	return r->raft.role == RAFT_LEADER &&
	       raft_term_at(&r->raft, r->raft.commit) == r->raft.term;
}

const struct replica_digest *replica_newest_digest(const struct replica *r)
{
	if (r->applied.digest_count == 0)
		return NULL;
	return &r->applied.digest[(r->applied.digest_count - 1) % REPLICA_DIGESTS];
}

const struct replica_digest *replica_digest_at(const struct replica *r, uint64_t index)
{
	return ARRAY_FIND_BY(
		r->applied.digest, MIN(r->applied.digest_count, REPLICA_DIGESTS), index, index);
}

/* ---- the others */

struct replica_member *replica_find_member(const struct replica *r, uint64_t id)
{
	for (unsigned i = 0; id != 0 && i < REPLICA_MEMBERS; i++)
		if (r->member[i].id == id)
			return (struct replica_member *)&r->member[i];
	return NULL;
}

/* A learner with a longer log could have been promoted without this node's knowledge. */
static bool base_votes_only_with(
	const struct replica *r, const struct raft_conf *conf, const struct replica_member *partner)
{
	for (unsigned i = 0; i < conf->count; i++) {
		const struct replica_member *other = replica_find_member(r, conf->member[i].id);
		if (conf->member[i].id == r->config.self || other == partner)
			continue;
		if (conf->member[i].voter || other == NULL || !other->live ||
			other->status_ms <= partner->empty_since_ms || other->status.owed != 0 ||
			other->status.stored > r->raft.last)
			return false;
	}
	return raft_conf_is_voter(conf, r->config.self);
}

bool replica_is_sole_partner(const struct replica *r, const struct replica_member *member)
{
	const Pxe__Member *self = model_member(r->model, r->config.self);
	uint64_t index;
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, &index);
	/* The partner commits this node's removal or demotion alone, and everything after it. */
	if (self == NULL || self->removing || !model_member_votes(r->model, self) ||
		raft_is_owing(&r->raft) || r->sunk.torn)
		return false;
	return raft_conf_is_voter(conf, member->id) && base_votes_only_with(r, conf, member) &&
	       (index <= r->raft.commit || base_votes_only_with(r, &r->raft.conf[0].conf, member));
}

bool replica_is_live(const struct replica *r, uint64_t id)
{
	const struct replica_member *member = replica_find_member(r, id);
	return id == r->config.self || (member != NULL && member->live);
}

ProtobufCBinaryData replica_held_receipt(const struct replica_member *member)
{
	if (member == NULL || !member->receipt.exists)
		return (ProtobufCBinaryData){0};
	return (ProtobufCBinaryData){
		sizeof member->receipt.newest, (uint8_t *)&member->receipt.newest};
}

bool replica_can_convert(const struct replica_member *member)
{
	return member != NULL && member->status.level_max >= REPLICA_CONVERT_LEVEL;
}

bool replica_has_new_state(const struct replica_member *member)
{
	return replica_can_convert(member) && member->status.applied > 0 &&
	       !FITNESS_HAS(member->status, CONVERTING);
}

bool replica_knows_new_state(const struct replica *r)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (replica_has_new_state(&r->member[i]))
			return true;
	return false;
}

bool replica_is_converting(const struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	unsigned old_states = 0, new_states = 1;

	for (unsigned i = 0; i < conf->count; i++) {
		const struct replica_member *member = replica_find_member(r, conf->member[i].id);

		if (member == NULL || !conf->member[i].voter)
			continue;
		old_states += FITNESS_HAS(member->status, CONVERTING);
		new_states += replica_has_new_state(member);
	}
	return migrate_is_needed(r->model) ||
	       (old_states > 0 && new_states < raft_conf_majority(conf));
}

bool replica_is_mute(const struct replica *r)
{
	return r->sunk.is_replaced || r->sunk.is_astray;
}

bool replica_is_withheld(const struct replica *r, uint64_t peer, const Pxe__Envelope *envelope)
{
	const bool cannot_write =
		replica_is_withdrawn(r) && r->progress.fault == PXE__NODE_FAULT__NODE_FAULT_WRITES;
	const bool is_old_peer = migrate_is_needed(r->model) &&
				 !replica_can_convert(replica_find_member(r, peer)) &&
				 !replica_knows_new_state(r);
	return (cannot_write || is_old_peer || r->sunk.torn ||
		       r->heal.stage == REPLICA_HEAL_EMPTY) &&
	       (envelope->body_case == PXE__ENVELOPE__BODY_RAFT ||
		       envelope->body_case == PXE__ENVELOPE__BODY_SNAPSHOT_CHUNK);
}

void replica_send(struct replica *r, uint64_t to, Pxe__Envelope *envelope)
{
	if (replica_is_withheld(r, to, envelope))
		return;
	bool announces = r->sunk.move.is_stated && !r->sunk.is_replaced &&
			 envelope->body_case == PXE__ENVELOPE__BODY_STATUS;
	if (r->transport != NULL && to != r->config.self && (!replica_is_mute(r) || announces))
		(void)transport_send(r->transport, to, envelope);
}

void replica_send_body(struct replica *r, uint64_t to, const ProtobufCMessage *body)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;

	msg_oneof_set(&envelope.base, body);
	replica_send(r, to, &envelope);
}

void replica_broadcast(struct replica *r, const ProtobufCMessage *body)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->member[i].id != 0 && r->member[i].live)
			replica_send_body(r, r->member[i].id, body);
}
