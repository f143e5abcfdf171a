/* The puller's decisions. Each tick walks the versions in the state (there are at most a few per
 * image), drops what is gone, and moves each version one step on; work is handed to puller_work.c
 * and comes back through an after_x function.
 *
 *   LOOK -> LOOKING -> COMPLETE                 all blobs are here: tell the cluster, once
 *             |           ^
 *             v           | (look again)
 *          FETCHING ------+                     a failed round waits before it looks again
 */
#include "node/files/images/puller/puller_impl.h"

#include "node/files/images/fetch/plan.h"
#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/backoff.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/codec/manifest.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_oneof.h"
#include "store/blob/blob_writable.h"
#include "store/model/lookup/lookup_at.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PULLER_FULL_TRIES MANIFEST_FILES_MAX /* files that are tried although one had no room */
#define MANY_MIN          64 /* fewer are fetched one by one, each from the node that is best for it */
#define FAULT_ROUNDS      3 /* after so many failed rounds, an error is not transient */

static void tell(const struct image_puller *puller, Pxe__EventKind kind, const char *image,
	const uint8_t digest[32], uint64_t bytes)
{
	struct event event = {.kind = kind, .bytes = bytes};
	char digits[65];

	text_hex_format(digest, 32, digits, sizeof digits);
	snprintf(event.text, sizeof event.text, "%s@%.12s", image, digits);
	if (puller->config.cluster.on_event != NULL)
		puller->config.cluster.on_event(puller->config.cluster.ctx, &event);
}

/* ---- who is there */

static size_t peers_of(const struct image_puller *puller, const Pxe__ImageVersion *version,
	struct plan_peer peers[MODEL_MEMBERS_MAX])
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(puller_model(puller), members, MODEL_MEMBERS_MAX);

	for (size_t i = 0; i < count; i++) {
		const Pxe__Member *member = members[i];
		peers[i] = (struct plan_peer){
			.id = member->id,
			.ip = msg_ip_get(member->serve_ip),
			.port = (uint16_t)(member->http_port <= UINT16_MAX ? member->http_port : 0),
			.live = puller->config.cluster.is_live(
				puller->config.cluster.ctx, member->id),
			.full = member->role == PXE__MEMBER_ROLE__MEMBER_FULL && !member->forced,
			.leaves = member->removing,
			.holds = ARRAY_HAS(version->holders, version->n_holders, member->id),
			.no_room = ARRAY_HAS(version->no_room, version->n_no_room, member->id),
		};
	}
	return count;
}

/* A witness, a node that is leaving, and one that the state does not know yet fetch nothing. */
static bool serves(const struct image_puller *puller)
{
	const Pxe__Member *self = model_member(puller_model(puller), puller->config.cluster.self);

	return self != NULL && self->role == PXE__MEMBER_ROLE__MEMBER_FULL && !self->removing;
}

static struct puller_version *version_of(
	const struct image_puller *puller, const char *image, const uint8_t digest[32])
{
	for (size_t i = 0; i < puller->version_count; i++)
		if (memcmp(puller->versions[i]->digest, digest, 32) == 0 &&
			strcmp(puller->versions[i]->image, image) == 0)
			return puller->versions[i];
	return NULL;
}

void puller_look_again(struct image_puller *puller)
{
	for (size_t i = 0; i < puller->version_count; i++) {
		struct puller_version *version = puller->versions[i];
		if (version->state == PULLER_COMPLETE)
			version->state = PULLER_LOOK;
		else
			version->look_again = true;
	}
}

/* ---- telling the cluster */

struct puller_proposal {
	struct image_puller *puller;
	char image[MODEL_NAME_MAX + 1];
	uint8_t digest[32];
	bool held; /* else: publish, lost, or no room */
};

static void proposal_done(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct puller_proposal *proposal = ctx;
	struct image_puller *puller = proposal->puller;
	struct puller_version *version = version_of(puller, proposal->image, proposal->digest);

	if (version != NULL)
		version->proposing = false;
	if (!puller->closing && outcome == REPLICA_APPLIED) {
		if (result->verdict == PXE__VERDICT__VERDICT_OK && proposal->held) {
			tell(puller, PXE__EVENT_KIND__EVENT_IMAGE_HELD, proposal->image,
				proposal->digest, 0);
		} else if (result->verdict != PXE__VERDICT__VERDICT_OK &&
			   result->verdict != PXE__VERDICT__VERDICT_DUPLICATE) {
			log_debug("image %s: %s", proposal->image, result->detail);
		}
	}
	free(proposal);
	puller_unreference(puller);
}

static void propose(struct image_puller *puller, struct puller_version *version,
	Pxe__Command *command, bool held)
{
	struct puller_proposal *proposal = mem_calloc(1, sizeof *proposal);

	proposal->puller = puller;
	proposal->held = held;
	memcpy(proposal->image, version->image, sizeof proposal->image);
	memcpy(proposal->digest, version->digest, 32);
	version->proposing = true;
	puller->references++;
	if (puller->config.cluster.propose(puller->config.cluster.ctx, command, 0, proposal_done,
		    proposal) != REPLICA_APPLIED) {
		version->proposing = false; /* no quorum now: the next tick tries again */
		free(proposal);
		puller_unreference(puller);
	}
}

enum puller_word { PULLER_HOLDS, PULLER_LOST, PULLER_NO_ROOM };

static void propose_held(
	struct image_puller *puller, struct puller_version *version, enum puller_word word)
{
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	Pxe__Command command = msg_command(&held.base);

	held.image = version->image;
	held.digest.data = version->digest;
	held.digest.len = 32;
	held.member = puller->config.cluster.self;
	held.lost = word == PULLER_LOST;
	held.no_room = word == PULLER_NO_ROOM;
	propose(puller, version, &command, word == PULLER_HOLDS);
}

static void propose_publish(struct image_puller *puller, struct puller_version *version)
{
	Pxe__ImagePublish publish = PXE__IMAGE_PUBLISH__INIT;
	Pxe__Command command = msg_command(&publish.base);

	publish.image = version->image;
	publish.digest.data = version->digest;
	publish.digest.len = 32;
	propose(puller, version, &command, false);
}

/* ---- looking and fetching */

/* The round is over when nothing is left to start and nothing is under way. */
static void end_round(struct puller_version *version)
{
	if (version->state != PULLER_FETCHING || version->in_flight > 0 ||
		version->next < version->missing.count)
		return;
	version->state = PULLER_LOOK;
	version->next_ms = 0;
	if (version->failed) {
		version->failures++;
		version->next_ms = clock_now_ms() + backoff_ms(version->failures);
	}
}

static void after_look(struct puller_work *work)
{
	struct image_puller *puller = work->puller;
	struct puller_version *version = version_of(puller, work->image, work->digest);

	puller->looking--;
	if (version != NULL && version->number == work->number &&
		version->state == PULLER_LOOKING) {
		puller_blobs_fini(&version->missing);
		version->missing = work->found;
		memset(&work->found, 0, sizeof work->found);
		version->next = 0;
		version->failed = work->result != 0;
		version->state = version->missing.count > 0 || version->failed ? PULLER_FETCHING
									       : PULLER_COMPLETE;
		end_round(version); /* it could not be looked for */
		if (version->state == PULLER_COMPLETE) {
			version->failures = 0;
			version->no_room = false;
		}
		if (version->state == PULLER_COMPLETE && version->look_again) {
			version->look_again = false;
			version->state = PULLER_LOOK;
		}
	}
	puller_step(puller);
}

static void start_look(struct image_puller *puller, struct puller_version *version,
	const Pxe__ImageVersion *record)
{
	struct puller_work *work = puller_work_new(puller, PULLER_WORK_LOOK);

	memcpy(work->image, version->image, sizeof work->image);
	memcpy(work->digest, version->digest, 32);
	for (size_t i = 0; i < record->n_files; i++) {
		if (record->files[i]->sha256.len == 32) {
			puller_blobs_add(&work->blobs, record->files[i]->sha256.data,
				record->files[i]->bytes);
		}
	}
	if (record->list_files != 0)
		work->version = msg_copy(&record->base);
	work->number = version->number;
	version->state = PULLER_LOOKING;
	version->look_again = false;
	puller->looking++;
	puller_work_start(puller, work, after_look);
}

static void after_fetch(struct puller_work *work)
{
	struct image_puller *puller = work->puller;
	struct puller_version *version = version_of(puller, work->image, work->digest);
	char digits[65];

	puller->fetching--;
	if (work->result == 0) {
		puller->stats.fetched += work->fetched;
	} else if (!puller->closing) {
		puller->stats.failed++;
		text_hex_format(work->blob.sha256, 32, digits, sizeof digits);
		/* -EBUSY: another image's round fetches the same file just now. */
		if (work->result != -EBUSY) {
			log_warn("image %s: cannot fetch %.12s (%" PRIu64 " bytes): %s",
				work->image, digits, work->blob.bytes, work->error);
		}
	}
	if (version != NULL && version->number == work->number) {
		version->in_flight--;
		if (work->result != 0 || !version->failed)
			version->error = work->result;
		version->failed = version->failed || work->result != 0;
		if (work->result == -ENOSPC && !puller->closing) {
			version->no_room = true;
			puller_room_on_full(puller, version);
			if (version->missing.count > PULLER_FULL_TRIES)
				version->next = version->missing.count; /* not one by one */
		}
		end_round(version);
	}
	puller_step(puller);
}

/* The list of a version's files comes ahead of all other blobs: who asks for one of them waits for
 * it. */
static unsigned fetches_max(const struct puller_version *version, const Pxe__ImageVersion *record)
{
	bool is_list = record->list_files != 0 && version->missing.count == 1 &&
		       memcmp(version->missing.at[0].sha256, version->digest, 32) == 0;

	return is_list ? PULLER_FETCHES_MAX + PULLER_LISTS_MAX : PULLER_FETCHES_MAX;
}

/* The next missing blob. If many are missing, the small ones after it are fetched with it. */
static void take_missing(struct puller_version *version, struct puller_work *work)
{
	const struct puller_blobs *missing = &version->missing;
	bool are_many = missing->count - version->next >= MANY_MIN;
	uint64_t bytes;

	work->blob = missing->at[version->next++];
	bytes = work->blob.bytes;
	while (are_many && work->blob.bytes <= FETCH_MANY_FILE_BYTES && bytes < FETCH_MANY_BYTES &&
		version->next < missing->count && work->blobs.count + 1 < FETCH_MANY_FILES &&
		missing->at[version->next].bytes <= FETCH_MANY_FILE_BYTES) {
		const struct puller_blob *blob = &missing->at[version->next++];
		puller_blobs_add(&work->blobs, blob->sha256, blob->bytes);
		bytes += blob->bytes;
	}
}

static void start_fetches(struct image_puller *puller, struct puller_version *version,
	const Pxe__ImageVersion *record)
{
	struct plan_peer peers[MODEL_MEMBERS_MAX];
	size_t count = peers_of(puller, record, peers);

	while (puller->fetching < fetches_max(version, record) &&
		version->next < version->missing.count) {
		struct puller_work *work = puller_work_new(puller, PULLER_WORK_FETCH);
		memcpy(work->image, version->image, sizeof work->image);
		memcpy(work->digest, version->digest, 32);
		work->number = version->number;
		take_missing(version, work);
		work->source_count = plan_sources(peers, count, puller->config.cluster.self,
			work->blob.sha256, work->sources, PULLER_SOURCES_MAX);
		version->in_flight++;
		puller->fetching++;
		puller_work_start(puller, work, after_fetch);
	}
}

/* ---- one step of every version */

static bool has_live_holder(const struct image_puller *puller, const Pxe__ImageVersion *record)
{
	const struct image_cluster *cluster = &puller->config.cluster;

	for (size_t i = 0; i < record->n_holders; i++)
		if (record->holders[i] != cluster->self &&
			cluster->is_live(cluster->ctx, record->holders[i]))
			return true;
	return false;
}

/* A store that fails is treated like a full one: the version is published without this node, which
 * serves it from the others. A node that cannot reach them could not, so that is only reported. */
static void note_faults(struct image_puller *puller, struct puller_version *version,
	const Pxe__ImageVersion *record)
{
	if (version->state == PULLER_FETCHING && blob_writable_errno(puller->config.blobs) != 0)
		version->no_room = true;
	if (!has_live_holder(puller, record))
		version->error = 0;
	if (version->failures < FAULT_ROUNDS)
		return;
	if (blob_writable_is_fault(version->error)) {
		version->no_room = true;
		puller->stats.store_errno = -version->error;
	} else if (version->error == -EHOSTUNREACH || version->error == -EBADMSG) {
		puller->stats.is_unfetched = true;
	}
}

static void step_version(struct image_puller *puller, struct puller_version *version,
	const Pxe__ImageVersion *record)
{
	uint64_t self = puller->config.cluster.self;

	note_faults(puller, version, record);
	if (version->no_room && !version->proposing &&
		!ARRAY_HAS(record->no_room, record->n_no_room, self))
		propose_held(puller, version, PULLER_NO_ROOM);
	switch (version->state) {
	case PULLER_LOOK:
		if (puller->looking == 0 && clock_now_ms() >= version->next_ms)
			start_look(puller, version, record);
		break;
	case PULLER_LOOKING: break;
	case PULLER_FETCHING:
		/* Nobody is to count on what a damaged disk took from us. */
		if (!version->proposing && ARRAY_HAS(record->holders, record->n_holders, self))
			propose_held(puller, version, PULLER_LOST);
		start_fetches(puller, version, record);
		break;
	case PULLER_COMPLETE:
		if (!version->proposing && !ARRAY_HAS(record->holders, record->n_holders, self))
			propose_held(puller, version, PULLER_HOLDS);
		break;
	}
}

/* The leader publishes what a majority holds when those that lack it are dead or have no room. */
static void step_publish(struct image_puller *puller, struct puller_version *version,
	const Pxe__ImageVersion *record)
{
	struct image_cluster *cluster = &puller->config.cluster;
	const Pxe__Image *image = model_image(puller_model(puller), record->image);
	struct plan_peer peers[MODEL_MEMBERS_MAX];

	if (record->published || version->proposing || image == NULL ||
		!cluster->is_leader(cluster->ctx) || image->staged_digest.len != 32 ||
		memcmp(image->staged_digest.data, version->digest, 32) != 0)
		return;
	if (plan_may_publish(peers, peers_of(puller, record, peers)))
		propose_publish(puller, version);
}

struct walk {
	const Pxe__ImageVersion **records;
	size_t count, file_count;
};

static struct walk walk_versions(const struct model *model)
{
	const Pxe__ImageVersion *record;
	struct walk walk = {0};

	for (size_t i = 0; (record = model_at(model, RECORD_IMAGE_VERSION, i)) != NULL; i++) {
		if (record->digest.len != 32 || strlen(record->image) > MODEL_NAME_MAX)
			continue;
		ARRAY_PUSH(walk.records, walk.count, record);
		walk.file_count += record->n_files;
	}
	return walk;
}

static struct puller_version *add_version(
	struct image_puller *puller, const Pxe__ImageVersion *record)
{
	struct puller_version *version = mem_calloc(1, sizeof *version);

	snprintf(version->image, sizeof version->image, "%s", record->image);
	memcpy(version->digest, record->digest.data, 32);
	version->number = ++puller->newest_number;
	ARRAY_PUSH(puller->versions, puller->version_count, version);
	return version;
}

/* Another member that has said so, and is still one. */
static bool others_hold(const struct image_puller *puller, const Pxe__ImageVersion *record)
{
	for (size_t i = 0; i < record->n_holders; i++)
		if (record->holders[i] != puller->config.cluster.self &&
			model_member(puller_model(puller), record->holders[i]) != NULL)
			return true;
	return false;
}

/* A list that is not here, and will not come. Nothing is kept for what it may name: where there is
 * no room for it, none would ever come; and where nobody has it, as after a restore, only another
 * push brings it, and with it all that is missing. While it is known what a list named that was
 * damaged since, its files stay: the next push has to bring the list alone. */
static bool is_out_of_reach(const struct image_puller *puller, const Pxe__ImageVersion *record)
{
	bool has_room = !ARRAY_HAS(record->no_room, record->n_no_room, puller->config.cluster.self);

	return (!has_room || !others_hold(puller, record)) &&
	       !blob_exists(puller->config.blobs, record->digest.data, NULL) &&
	       !image_guard_has_list(puller->config.guard, record->digest.data);
}

/* Of versions whose files stand in a list: what it names is told by who reads it. */
static void refer_lists(struct image_puller *puller, const struct walk *walk)
{
	uint8_t(*digest)[32] = mem_calloc(walk->count, sizeof *digest);
	size_t count = 0;

	for (size_t i = 0; i < walk->count; i++)
		if (walk->records[i]->list_files != 0 && !is_out_of_reach(puller, walk->records[i]))
			memcpy(digest[count++], walk->records[i]->digest.data, 32);
	image_guard_refer_lists(
		puller->config.guard, (const uint8_t(*)[32])digest, count, clock_now_ms());
	free(digest);
}

static void refer(struct image_puller *puller, const struct walk *walk)
{
	uint8_t(*sha256)[32] = mem_alloc(walk->file_count * 32);
	size_t count = 0;

	for (size_t i = 0; i < walk->count; i++) {
		for (size_t k = 0; k < walk->records[i]->n_files; k++) {
			const Pxe__ImageFile *file = walk->records[i]->files[k];
			if (file->sha256.len == 32)
				memcpy(sha256[count++], file->sha256.data, 32);
		}
	}
	image_guard_refer(puller->config.guard, (const uint8_t(*)[32])sha256, count);
	free(sha256);
	refer_lists(puller, walk);
}

/* Our list follows the state's. That a version is published is told by whoever leads, so that
 * watchers hear it once; what was published before this node started is no news. */
static void sync_versions(struct image_puller *puller, const struct walk *walk)
{
	const struct image_cluster *cluster = &puller->config.cluster;
	size_t kept = 0;

	for (size_t i = 0; i < puller->version_count; i++)
		puller->versions[i]->seen = false;
	for (size_t i = 0; i < walk->count; i++) {
		const Pxe__ImageVersion *record = walk->records[i];
		struct puller_version *version =
			version_of(puller, record->image, record->digest.data);
		if (version == NULL) {
			version = add_version(puller, record);
			version->published = record->published && !puller->walked;
		}
		if (record->published && !version->published && cluster->is_leader(cluster->ctx)) {
			tell(puller, PXE__EVENT_KIND__EVENT_IMAGE_PUBLISHED, record->image,
				version->digest, record->bytes);
		}
		version->published = record->published;
		version->seen = true;
	}
	puller->walked = true;
	for (size_t i = 0; i < puller->version_count; i++) {
		struct puller_version *version = puller->versions[i];
		if (version->seen) {
			puller->versions[kept++] = version;
		} else {
			puller_blobs_fini(&version->missing);
			free(version);
		}
	}
	puller->version_count = kept;
}

void puller_step(struct image_puller *puller)
{
	if (puller->closing)
		return;
	const struct walk walk = walk_versions(puller_model(puller));

	if (puller->woken) {
		refer(puller, &walk);
		puller->woken = false;
	}
	sync_versions(puller, &walk);
	puller->stats.versions = (unsigned)walk.count;
	puller->stats.held = 0;
	puller->stats.store_errno = serves(puller) ? blob_writable_errno(puller->config.blobs) : 0;
	puller->stats.is_unfetched = false;
	for (size_t i = 0; i < walk.count; i++) {
		struct puller_version *version =
			version_of(puller, walk.records[i]->image, walk.records[i]->digest.data);
		if (serves(puller))
			step_version(puller, version, walk.records[i]);
		step_publish(puller, version, walk.records[i]);
		puller->stats.held += version->state == PULLER_COMPLETE;
	}
	free(walk.records);
	puller_room_step(puller);
}
