/* store/replica/replica_former.c: members that a recovery took for lost, and that may come back.
 *
 * Once their power is back they are a majority of the configuration that they know, and would serve
 * the same pools beside the survivor [P1]. So the survivor remembers them, and goes on speaking to
 * them: they know its key, and see an epoch above theirs. Who sees that was left behind: it is
 * silent from then on, also after a restart, until it is wiped and joins anew.
 *
 * A second recovery may begin from one that the first left behind. Who had joined meanwhile is not
 * known to that survivor, and hears nothing from it. So who was left behind tells its own peers.
 *
 * Two nodes that have declared each other dead are in the same epoch. When they meet, the one with the
 * higher id is left behind.
 */
#include "store/replica/replica_impl.h"

#include "proto/base/array.h"
#include "proto/diag/codes/cluster.h"
#include "store/model/state/record.h"
#include <stdio.h>

#define FORMER_MS    100 /* they are spoken to so often */
#define FORMER_BYTES 2048

/* ---- the survivor */

struct former_keep {
	struct kv *kv;
	uint64_t self;
	unsigned count;
};

static void former_put(struct former_keep *keep, const uint8_t *bytes, size_t count)
{
	char name[24];
	snprintf(name, sizeof name, "former%u", keep->count++);
	kv_meta_put(keep->kv, name, bytes, count);
}

static bool former_keep(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct former_keep *keep = ctx;
	(void)key;
	(void)key_bytes;
	Pxe__Member *member = pxe__member__unpack(NULL, value_bytes, value);
	if (member != NULL && member->id != keep->self && value_bytes <= FORMER_BYTES)
		former_put(keep, value, value_bytes);
	pxe__member__free_unpacked(member, NULL);
	return keep->count < MODEL_MEMBERS_MAX;
}

static bool former_get(
	struct kv *kv, unsigned number, uint8_t ret_bytes[FORMER_BYTES], size_t *ret_count)
{
	char name[24];
	snprintf(name, sizeof name, "former%u", number);
	return number < MODEL_MEMBERS_MAX &&
	       kv_meta_get(kv, name, ret_bytes, FORMER_BYTES, ret_count) == 0;
}

void replica_former_put(struct kv *kv, uint64_t self)
{
	static const uint8_t prefix = RECORD_MEMBER;
	struct former_keep keep = {.kv = kv, .self = self};
	uint8_t bytes[FORMER_BYTES];
	size_t count;
	kv_state_each_prefix(kv, &prefix, sizeof prefix, former_keep, &keep);
	/* Those of earlier recoveries may still come back, too. Reads see what is durable: them. */
	for (unsigned i = 0; keep.count < MODEL_MEMBERS_MAX && former_get(kv, i, bytes, &count);
		i++)
		former_put(&keep, bytes, count);
}

void replica_former_add(struct replica *r, const Pxe__Member *member)
{
	replica_former_put(r->kv, r->config.self);
	if (r->former.count == MODEL_MEMBERS_MAX)
		pxe__member__free_unpacked(r->former.member[--r->former.count], NULL);
	r->former.member[r->former.count++] = msg_copy(&member->base);
}

static void former_read(struct replica *r)
{
	uint8_t bytes[FORMER_BYTES];
	size_t count;
	for (unsigned i = 0; former_get(r->kv, i, bytes, &count); i++) {
		r->former.member[r->former.count] = pxe__member__unpack(NULL, count, bytes);
		r->former.count += r->former.member[r->former.count] != NULL;
	}
}

/* A machine that was wiped and has joined anew has another key, at the same address. */
static bool former_is_back(const struct replica *r, const Pxe__Member *former)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	size_t count = model_members(r->model, member, MODEL_MEMBERS_MAX);
	return ARRAY_FIND_POINTER(member, count, peer_address, former->peer_address) != NULL;
}

void replica_former_connect(struct replica *r)
{
	if (r->transport == NULL)
		return;
	transport_set_epoch(r->transport, replica_epoch(r));
	for (unsigned i = 0; i < r->former.count; i++) {
		const Pxe__Member *former = r->former.member[i];
		if (model_member(r->model, former->id) != NULL)
			continue; /* the record of a partner that was taken over is dropped later */
		if (former_is_back(r, former))
			transport_remove_peer(r->transport, former->id);
		else if (former->public_key.len == 32)
			(void)transport_set_peer(r->transport, former->id, former->peer_address,
				former->public_key.data);
	}
}

void replica_former_tick(struct replica *r)
{
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	if (r->former.count == 0 || r->now_ms < r->former.due_ms)
		return;
	r->former.due_ms = r->now_ms + FORMER_MS;
	/* the epoch is what counts, and is on the envelope */
	for (unsigned i = 0; i < r->former.count; i++)
		replica_send_body(r, r->former.member[i]->id, &status.base);
}

void replica_former_fini(struct replica *r)
{
	for (unsigned i = 0; i < r->former.count; i++)
		pxe__member__free_unpacked(r->former.member[i], NULL);
	r->former.count = 0;
}

/* ---- who was left behind */

void replica_former_boot(struct replica *r)
{
	former_read(r);
	r->former.left_epoch = replica_disk_get_u64(r->kv, "left");
	r->status.left_epoch = r->former.left_epoch;
}

/* Another epoch was heard. */
static void replica_former_on_epoch(struct replica *r, uint64_t epoch)
{
	if (epoch <= replica_epoch(r) || epoch <= r->former.left_epoch)
		return;
	r->former.left_epoch = epoch;
	r->status.left_epoch = epoch;
	r->status_due = true;
	replica_disk_put_u64(r->kv, "left", epoch);
	r->tickets.queued = r->tickets.urgent = true;
	replica_wake(r);
}

void replica_former_on_status(
	struct replica *r, const struct replica_member *member, const Pxe__PeerStatus *status)
{
	const Pxe__Member *teller = model_member(r->model, member->id);
	bool was_left = replica_former_is_left(r);
	replica_former_on_epoch(r, status->left_epoch);
	if (!was_left && replica_former_is_left(r))
		replica_alarm(r, CODE_NAME(node_fenced),
			"node %s reports that the cluster is in epoch %llu, this node is in %llu: "
			"both were declared dead, are fenced and have stopped serving. "
			"Keep their data until another node reports a healthy cluster",
			teller == NULL ? "(unknown)" : teller->name,
			(unsigned long long)status->left_epoch,
			(unsigned long long)replica_epoch(r));
}

static const Pxe__Member *former_find(const struct replica *r, uint64_t id)
{
	for (unsigned i = 0; i < r->former.count; i++)
		if (r->former.member[i]->id == id && model_member(r->model, id) == NULL)
			return r->former.member[i];
	return NULL;
}

/* Only replica_former_tick() sends an empty status. Any other status of a former member is dropped,
 * because its left_epoch would fence this node too. */
bool replica_former_on_message(struct replica *r, uint64_t from, const Pxe__Envelope *envelope)
{
	const Pxe__Member *rival = former_find(r, from);
	if (rival == NULL || envelope->body_case != PXE__ENVELOPE__BODY_STATUS)
		return false;
	if (r->former.has_met_rival || pxe__peer_status__get_packed_size(envelope->status) != 0)
		return true;
	r->former.has_met_rival = true;
	if (from < r->config.self)
		replica_former_on_epoch(r, replica_epoch(r) + 1);
	replica_alarm(r, CODE_NAME(node_fenced),
		"node %s and this node have declared each other dead, and may have leased the same "
		"addresses: %s is fenced; wipe it and join it again",
		rival->name, from < r->config.self ? "this node" : rival->name);
	return true;
}

bool replica_former_is_left(const struct replica *r)
{
	return r->former.left_epoch > replica_epoch(r);
}

void replica_on_other_epoch(void *replica, uint64_t from, uint64_t epoch)
{
	struct replica *r = replica;
	assert(r != NULL);
	const Pxe__Member *member = model_member(r->model, from);
	uint64_t own = replica_epoch(r);
	char name[MODEL_NAME_MAX + 1];
	replica_former_on_epoch(r, epoch);
	if (member != NULL)
		snprintf(name, sizeof name, "%s", member->name);
	else
		snprintf(name, sizeof name, "with id %llu", (unsigned long long)from);
	if (epoch < own)
		replica_alarm(r, CODE_NAME(node_fenced),
			"node %s is still in epoch %llu, but the cluster is in epoch %llu: "
			"the node was fenced because it was declared dead; wipe it and join it again",
			name, (unsigned long long)epoch, (unsigned long long)own);
	else
		replica_alarm(r, CODE_NAME(node_fenced),
			"node %s is in epoch %llu, this node in %llu: this node was fenced because "
			"it was declared dead, and has stopped serving; wipe it and join it again",
			name, (unsigned long long)epoch, (unsigned long long)own);
}
