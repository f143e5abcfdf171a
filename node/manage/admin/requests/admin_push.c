/* Pushed images: handed to the image intake, answered from its callbacks; then, after the commit,
 * told how far the copies are until every living full member holds the image, or has no room.
 *
 *   PushBegin            -> PushMissing
 *   PushData, PushFiles  -> PushProgress
 *   PushCommit           -> PushState ... PushState (last: more = false)
 */
#include "node/manage/admin/server/admin_impl.h"

#include "node/files/images/intake/intake.h"
#include "node/manage/admin/cluster/admin_copies.h"
#include "node/manage/admin/review/admin_harm.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/image.h"
#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_copies.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PUSH_TELL_MS 2000 /* at least so often, so that the client knows we live */
/* A node that had no room looks again within half a minute. */
#define PUSH_ROOM_MS     40000
#define PUSH_ELECTION_MS 2000 /* a longer time without a quorum is not an election */

static Pxe__AdminStatus status_of_error(int error)
{
	switch (-error) {
	case 0: return PXE__ADMIN_STATUS__ADMIN_OK;
	case EINVAL:
	case EBADMSG:
	case E2BIG: return PXE__ADMIN_STATUS__ADMIN_INVALID;
	case EAGAIN: return PXE__ADMIN_STATUS__ADMIN_NO_QUORUM;
	case ENOENT: return PXE__ADMIN_STATUS__ADMIN_NOT_FOUND;
	case EBUSY: return PXE__ADMIN_STATUS__ADMIN_CONFLICT;
	case ETIMEDOUT: return PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME;
	default: return PXE__ADMIN_STATUS__ADMIN_REFUSED;
	}
}

/* True: an answer was given, there is nothing to do. */
static bool refuse(struct admin *admin, const struct admin_client *client, const char *why)
{
	const Pxe__Member *self = admin_self(admin);

	/* What only a witness held, no other node could fetch: it serves nothing. */
	if (why == NULL &&
		(admin->config.intake == NULL ||
			(self != NULL && self->role == PXE__MEMBER_ROLE__MEMBER_WITNESS))) {
		why = "this node is a witness and does not accept images; use another node: pxectl --node "
		      "NAME image push";
	}
	return admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID, why);
}

static void reply_error(const struct admin_client *client, int error, const char *message)
{
	if (error == -EAGAIN) {
		admin_reply_no_quorum(client);
	} else {
		admin_reply_text(client, status_of_error(error), "%s",
			message != NULL && message[0] != '\0' ? message : strerror(-error));
	}
}

/* ---- begin */

static void on_listed(void *ctx, int error, const char *message, const uint8_t (*missing)[32],
	size_t missing_count, uint64_t next)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;
	Pxe__PushMissing list = PXE__PUSH_MISSING__INIT;

	if (admin != NULL && error != 0) {
		reply_error(&pending->client, error, message);
	} else if (admin != NULL) {
		list.sha256 = mem_calloc(missing_count + 1, sizeof *list.sha256);
		for (size_t i = 0; i < missing_count; i++) {
			list.sha256[i] =
				(ProtobufCBinaryData){32, (uint8_t *)(uintptr_t)missing[i]};
		}
		list.n_sha256 = missing_count;
		list.list_next = next;
		admin_reply_body(&pending->client, &list.base);
		free(list.sha256);
	}
	admin_pending_free(pending);
}

static void on_begun(void *ctx, int error, const char *message, const uint8_t (*missing)[32],
	size_t missing_count)
{
	on_listed(ctx, error, message, missing, missing_count, 0);
}

/* What the cluster would not take in the end is refused before hours of sending. */
static const char *refuse_level(
	const struct admin *admin, Pxe__ImageVersion *version, char ret_text[ADMIN_TEXT_BYTES])
{
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__Command command = msg_command(&stage.base);

	stage.version = version;
	return admin_level_refuse(admin, &command, ret_text, ADMIN_TEXT_BYTES);
}

void admin_on_push_begin(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__PushBegin *push = request->push_begin;
	const char *why = push->version == NULL ? "the request names no image" : NULL;
	struct admin_pending *pending;
	char text[ADMIN_TEXT_BYTES];

	if (why == NULL && push->version->list_files != 0)
		why = refuse_level(admin, push->version, text);
	if (refuse(admin, client, why))
		return;
	pending = admin_pending_new(client, ADMIN_PENDING_PUSH);
	if (pending != NULL && push->version->list_files != 0)
		image_intake_list(
			admin->config.intake, push->version, push->list_at, on_listed, pending);
	else if (pending != NULL)
		image_intake_begin(admin->config.intake, push->version, on_begun, pending);
}

/* ---- data */

static void on_received(void *ctx, int error, const char *message, uint64_t received)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;
	Pxe__PushProgress progress = PXE__PUSH_PROGRESS__INIT;

	if (admin != NULL && error != 0) {
		reply_error(&pending->client, error, message);
	} else if (admin != NULL) {
		progress.sha256 = (ProtobufCBinaryData){sizeof pending->key, pending->key};
		progress.received = received;
		admin_reply_body(&pending->client, &progress.base);
	}
	admin_pending_free(pending);
}

void admin_on_push_data(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__PushData *push = request->push_data;
	struct admin_pending *pending;

	if (refuse(admin, client, push->sha256.len != 32 ? "the request names no file" : NULL))
		return;
	pending = admin_pending_new(client, ADMIN_PENDING_PUSH);
	if (pending != NULL) {
		memcpy(pending->key, push->sha256.data, 32);
		image_intake_data(admin->config.intake, pending->key, push->offset, push->data.data,
			push->data.len, push->last, on_received, pending);
	}
}

static void on_files(void *ctx, int error, const char *message)
{
	struct admin_pending *pending = ctx;

	on_received(ctx, error, message, pending->number);
}

/* Files that are whole; the answer names the last. */
void admin_on_push_files(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__PushFiles *push = request->push_files;
	struct blob_small files[INTAKE_FILES_MAX];
	struct admin_pending *pending;
	const char *why = NULL;

	if (push->n_files == 0 || push->n_files > INTAKE_FILES_MAX)
		why = "the request names no files, or too many";
	for (size_t i = 0; why == NULL && i < push->n_files; i++) {
		const Pxe__PushData *file = push->files[i];
		if (file->sha256.len != 32 || file->offset != 0 || !file->last) {
			why = "a file in the request is incomplete";
			break;
		}
		files[i] = (struct blob_small){.data = file->data.data, .bytes = file->data.len};
		memcpy(files[i].sha256, file->sha256.data, 32);
	}
	if (refuse(admin, client, why))
		return;
	pending = admin_pending_new(client, ADMIN_PENDING_PUSH);
	if (pending != NULL) {
		memcpy(pending->key, files[push->n_files - 1].sha256, 32);
		pending->number = files[push->n_files - 1].bytes;
		image_intake_files(admin->config.intake, files, push->n_files, on_files, pending);
	}
}

/* ---- commit and what follows */

/* How far the copies are, of the full members that stay. */
struct copies {
	struct model_copies all, running;
	uint64_t down[MODEL_MEMBERS_MAX];
	size_t down_count, without_room;
};

static struct copies count_copies(const struct admin *admin, const Pxe__ImageVersion *version)
{
	struct copies copies = {.all = model_count_copies(admin_model(admin), version, NULL, 0)};
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = admin_members(admin, members);

	for (size_t i = 0; i < count; i++)
		if (members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL && !members[i]->removing &&
			!replica_is_live(admin->config.replica, members[i]->id))
			copies.down[copies.down_count++] = members[i]->id;
	copies.running =
		model_count_copies(admin_model(admin), version, copies.down, copies.down_count);
	copies.without_room = copies.all.servers - copies.all.holders - copies.all.awaited;
	return copies;
}

/* Can the version not be published until a server that is down returns or is removed? */
static bool waits_for_down(
	const struct admin *admin, const Pxe__ImageVersion *version, const struct copies *copies)
{
	return admin_view(admin).no_quorum_ms >= PUSH_ELECTION_MS ||
	       (copies->running.awaited == 0 && !model_copies_suffice(admin_model(admin), version,
							copies->down, copies->down_count));
}

static bool names(const ProtobufCBinaryData *digest, const uint8_t *wanted)
{
	return digest->len == 32 && memcmp(digest->data, wanted, 32) == 0;
}

/* Is it what machines get? A version that is there from before is published, but the name may still
 * point to another one. */
static bool is_in_service(const struct admin *admin, const Pxe__ImageVersion *version)
{
	const Pxe__Image *image = model_image(admin_model(admin), version->image);

	if (image != NULL && names(&image->current_digest, version->digest.data))
		return !image->serves_fallback;
	return version->published &&
	       (image == NULL || !names(&image->staged_digest, version->digest.data));
}

/* Was this very push made before? The same files with another origin are a change. */
static bool is_pushed(const struct admin *admin, const Pxe__ImageVersion *version)
{
	const uint8_t *digest = version->digest.data;
	const Pxe__Image *image = model_image(admin_model(admin), version->image);
	const Pxe__ImageVersion *known =
		model_image_version(admin_model(admin), version->image, digest);

	if (known != NULL && version->origin != NULL &&
		(known->origin == NULL || !msg_equal(&known->origin->base, &version->origin->base)))
		return false;
	return image != NULL && known != NULL &&
	       (names(&image->current_digest, digest) || names(&image->staged_digest, digest));
}

static size_t names_of(const struct admin *admin, const uint64_t *members, size_t count,
	char *ret_names[MODEL_MEMBERS_MAX])
{
	size_t named = 0;

	for (size_t i = 0; i < count && i < MODEL_MEMBERS_MAX; i++) {
		const Pxe__Member *member = model_member(admin_model(admin), members[i]);
		if (member != NULL)
			ret_names[named++] = member->name;
	}
	return named;
}

/* The first state in which machines get the version has the warnings about it. */
static int send_state(struct admin_pending *pending, Pxe__PushState *state, bool last)
{
	struct admin_warnings warnings = admin_warnings_for(&pending->client);
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;

	if (state->published && pending->warnings != NULL) {
		strbuf_add(&warnings.lines, pending->warnings);
		free(pending->warnings);
		pending->warnings = NULL;
	}
	reply.message = admin_warnings_finish(&warnings, &reply);
	reply.body_case = PXE__ADMIN_REPLY__BODY_PUSH;
	reply.push = state;
	reply.more = !last;
	const int err = admin_reply(&pending->client, &reply);

	admin_warnings_fini(&warnings);
	return err;
}

static int tell_state(struct admin *admin, struct admin_pending *pending,
	const Pxe__ImageVersion *version, const struct copies *copies, bool last)
{
	Pxe__PushState state = PXE__PUSH_STATE__INIT;
	char *holders[MODEL_MEMBERS_MAX], *no_room[MODEL_MEMBERS_MAX], *down[MODEL_MEMBERS_MAX];

	state.n_holder_names = names_of(admin, version->holders, version->n_holders, holders);
	state.holder_names = holders;
	state.n_no_room_names = names_of(admin, version->no_room, version->n_no_room, no_room);
	state.no_room_names = no_room;
	state.holders = version->holders;
	state.n_holders = version->n_holders;
	state.published = is_in_service(admin, version);
	state.sole_copy = last && copies->running.holders == 1 && copies->all.servers > 1;
	state.down_names = down;
	if (last || (!state.published && waits_for_down(admin, version, copies)))
		for (size_t i = 0; i < copies->down_count; i++)
			if (!admin_is_listed(version->holders, version->n_holders, copies->down[i]))
				down[state.n_down_names++] =
					model_member(admin_model(admin), copies->down[i])->name;
	state.revision = state.published ? model_revision(admin_model(admin)) : pending->number;
	pending->holders = version->n_holders;
	pending->published = state.published;
	pending->told_ms = uv_now(admin->config.loop);
	return send_state(pending, &state, last);
}

/* Are so many without room that no majority can come to hold it, so that waiting would be in vain?
 * What was said before this push began may be over. */
static bool is_in_vain(const struct admin_pending *pending, const Pxe__ImageVersion *version,
	const struct copies *copies, uint64_t now_ms)
{
	bool is_news = copies->without_room > pending->without_room ||
		       now_ms - pending->since_ms >= PUSH_ROOM_MS;

	return !version->published && is_news && copies->without_room * 2 >= copies->all.servers;
}

static void refuse_for_room(
	struct admin *admin, const struct admin_pending *pending, const Pxe__ImageVersion *version)
{
	char *no_room[MODEL_MEMBERS_MAX], text[400];
	struct strbuf list = strbuf_over(text, sizeof text);
	size_t count = names_of(admin, version->no_room, version->n_no_room, no_room);

	for (size_t i = 0; i < count; i++)
		strbuf_item(&list, ", ", "%s", no_room[i]);
	admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
		ABOUT("image", pending->text, CODE_ONLY(image_no_space)),
		"image %s is not published: more than half of the nodes must store it, and the disk is full or fails on %s (see pxectl status). Repair it, free space there, or remove old versions (pxectl image gc); the image is then published automatically",
		pending->text, text);
}

/* Returns true if the push waits for a node that gets no copies, and has been refused. A report from
 * before the push may be outdated, so the node is first given time for another try. */
static bool refuse_for_fault(struct admin *admin, const struct admin_pending *pending,
	const Pxe__ImageVersion *version, uint64_t now_ms)
{
	struct diag fault;

	if (now_ms - pending->since_ms < PUSH_ROOM_MS)
		return false;
	const struct replica_view view = admin_view(admin);
	for (unsigned i = 0; i < view.member_count; i++) {
		const struct replica_member_view *seen = &view.member[i];

		if (!seen->status.images_unfetched ||
			admin_is_listed(version->holders, version->n_holders, seen->id) ||
			admin_is_listed(version->no_room, version->n_no_room, seen->id) ||
			!admin_copies_fault(admin_model(admin), seen, &fault))
			continue;
		admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			ABOUT("image", pending->text, CODE(image_not_copied)),
			"image %s is %s: %s. The push then completes automatically", pending->text,
			is_in_service(admin, version) ? "not on all nodes" : "not published",
			fault.text);
		return true;
	}
	return false;
}

/* True: this one is finished. */
static bool follow(struct admin *admin, struct admin_pending *pending, uint64_t now_ms)
{
	const Pxe__ImageVersion *version =
		model_image_version(admin_model(admin), pending->text, pending->key);
	struct copies copies;
	bool last;

	if (version == NULL) {
		admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_CONFLICT,
			ABOUT("image", pending->text, CODE_ONLY(version_missing)),
			"this version of image %s was removed or replaced while it was being copied",
			pending->text);
		return true;
	}
	copies = count_copies(admin, version);
	if (is_in_vain(pending, version, &copies, now_ms)) {
		refuse_for_room(admin, pending, version);
		return true;
	}
	if (refuse_for_fault(admin, pending, version, now_ms))
		return true;
	last = is_in_service(admin, version) && copies.running.awaited == 0;
	if (!last && version->n_holders == pending->holders &&
		is_in_service(admin, version) == pending->published &&
		now_ms - pending->told_ms < PUSH_TELL_MS)
		return false;
	return tell_state(admin, pending, version, &copies, last) == -EHOSTUNREACH || last;
}

void admin_push_tick(struct admin *admin, uint64_t now_ms)
{
	struct admin_pending *next;

	for (struct admin_pending *pending = LIST_FIRST(&admin->pending); pending != NULL;
		pending = next) {
		next = LIST_NEXT(pending, link);
		if (pending->kind == ADMIN_PENDING_COMMIT && follow(admin, pending, now_ms))
			admin_pending_free(pending);
	}
}

static void on_committed(void *ctx, int error, const char *message, uint64_t revision)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;
	const Pxe__ImageVersion *version;

	if (admin == NULL || error != 0) {
		if (admin != NULL)
			reply_error(&pending->client, error, message);
		admin_pending_free(pending);
		return;
	}
	pending->kind = ADMIN_PENDING_COMMIT;
	pending->number = revision;
	pending->holders = SIZE_MAX; /* the first state is always told */
	version = model_image_version(admin_model(admin), pending->text, pending->key);
	pending->without_room = version == NULL ? 0 : count_copies(admin, version).without_room;
	pending->since_ms = uv_now(admin->config.loop);
	if (follow(admin, pending, uv_now(admin->config.loop)))
		admin_pending_free(pending);
}

void admin_on_push_commit(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__ImageVersion *version = request->push_commit->version;
	struct admin_pending *pending;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__Command told = msg_command(&stage.base);
	char text[ADMIN_TEXT_BYTES];

	if (refuse(admin, client,
		    version == NULL || version->digest.len != 32
			    ? "the request names no image version"
			    : NULL))
		return;
	pending = admin_pending_new(client, ADMIN_PENDING_PUSH);
	if (pending == NULL)
		return;
	snprintf(pending->text, sizeof pending->text, "%s", version->image);
	memcpy(pending->key, version->digest.data, 32);
	if (version->order != NULL)
		version->order->is_repeat = is_pushed(admin, version);
	/* A push that changes nothing is not audited, but it must still overtake the older ones. */
	if (version->order != NULL && version->order->is_repeat) {
		image_intake_commit(
			admin->config.intake, version, NULL, NULL, on_committed, pending);
		return;
	}
	if (is_pushed(admin, version)) {
		on_committed(pending, 0, "", model_revision(admin_model(admin)));
		return;
	}
	snprintf(text, sizeof text, "image %s pushed", pending->text);
	stage.version = request->push_commit->version;
	if (admin_harm_refuse_command(client, &told, &pending->warnings)) {
		admin_pending_free(pending);
		return;
	}
	told.request_id = request->request_id;
	admin_audit(admin, client, text, &told, &pending->asked);
	pending->values = admin_values_attach(admin_model(admin), &told);
	image_intake_commit(admin->config.intake, version,
		told.request_id.len == 16 ? told.request_id.data : NULL, told.asker, on_committed,
		pending);
}
