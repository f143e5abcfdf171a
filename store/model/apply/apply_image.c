/* store/model/apply/apply_image.c: versions of images: staged, held by members, published. Pure.
 *
 *   stage -> members fetch, verify and tell (held)
 *         -> published: current, and what was current is previous
 *
 * A version is published by itself once a majority of the full members that stay holds it and the
 * others have said that they have no room for it; the leader may publish when a majority of the
 * running ones does. Machines see a version only from then on, on all nodes at once [P7]. A tag
 * points the image to a version that is published already: back to an older one, or under another
 * name. Which versions stay is said in image_keep.c.
 *
 * A version that at most half of the servers hold can become unreachable while the cluster has a
 * quorum. Until a majority holds it, the image therefore keeps the version that it replaced as its
 * fallback, and the leader decides whether machines get that one instead (duty_tidy.c).
 */
#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_copies.h"
#include "store/model/update/check.h"
#include "store/model/update/mutate.h"
#include <stdlib.h>
#include <string.h>

#define IMAGE_FILE_BYTES_MAX   (UINT64_C(1) << 48)
#define IMAGE_ORIGIN_BYTES_MAX 4096

/* ---- judging a manifest ---- */

/* First parts of paths that mean something else to machines that ask. */
static bool image_is_reserved_name(const char *name)
{
	static const char *const reserved[] = {
		"boot", "blob", "phone-home", "boot.ipxe", "autoexec.ipxe"};
	return ARRAY_HAS_TEXT(reserved, ARRAY_COUNT(reserved), name);
}

static bool image_check_file(struct apply *a, const Pxe__ImageFile *file)
{
	if (!check_path(a, "path of an image's file", file->path))
		return false;
	if (file->sha256.len != 32) {
		internal_refuse(a, INVALID,
			"file %.120s has a hash of %zu bytes: give SHA-256, 32 bytes", file->path,
			file->sha256.len);
		return false;
	}
	if (file->bytes <= IMAGE_FILE_BYTES_MAX)
		return true;
	internal_refuse(a, INVALID, "file %.120s has %llu bytes: that is not possible", file->path,
		(unsigned long long)file->bytes);
	return false;
}

static int image_compare_paths(const void *a, const void *b)
{
	const Pxe__ImageFile *first = *(Pxe__ImageFile *const *)a;
	const Pxe__ImageFile *second = *(Pxe__ImageFile *const *)b;
	return strcmp(first->path, second->path);
}

/* Whether some other path has this one as its directory. Files are sorted by path. */
static bool image_is_directory(const Pxe__ImageVersion *version, const char *path)
{
	char prefix[257];
	size_t bytes = strlen(path), low = 0, high = version->n_files;
	memcpy(prefix, path, bytes);
	prefix[bytes] = '/';
	prefix[bytes + 1] = '\0';
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (strcmp(version->files[middle]->path, prefix) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < version->n_files && strncmp(version->files[low]->path, prefix, bytes + 1) == 0;
}

/* Sorts the files, which may not change the meaning: the digest is over the sorted list. */
static bool image_check_paths(struct apply *a, Pxe__ImageVersion *version)
{
	if (version->n_files > 0) /* else they are in a list */
		qsort(version->files, version->n_files, sizeof(*version->files),
			image_compare_paths);
	for (size_t i = 0; i < version->n_files; i++) {
		const char *path = version->files[i]->path;
		if (i > 0 && strcmp(path, version->files[i - 1]->path) == 0) {
			internal_refuse(a, INVALID, "path %.160s is given twice: keep one", path);
			return false;
		}
		if (image_is_directory(version, path)) {
			internal_refuse(a, INVALID,
				"path %.160s is a file and a directory: rename one", path);
			return false;
		}
	}
	return true;
}

static bool image_check_name(struct apply *a, const char *name)
{
	if (!check_name(a, "image name", name))
		return false;
	if (!image_is_reserved_name(name))
		return true;
	internal_refuse(
		a, INVALID, "image name %s is reserved for built-in URLs: choose another", name);
	return false;
}

static Pxe__Verdict image_check_room(struct apply *a, const char *name)
{
	if (model_image(a->model, name) != NULL ||
		a->model->shelf[RECORD_IMAGE].count < MODEL_IMAGES_MAX)
		return OK;
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
		"the cluster has reached its limit of %d images: remove one first",
		MODEL_IMAGES_MAX);
}

static Pxe__Verdict image_check_list(struct apply *a, const Pxe__ImageVersion *version)
{
	if (version->list_files > MANIFEST_MANY_MAX)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT,
			ABOUT("image", version->image, CODE_ONLY(image_too_many_files)),
			"image %s has %u files: use at most %d, pack the others into an archive",
			version->image, version->list_files, MANIFEST_MANY_MAX);
	if (version->n_files != 0 || version->list_bytes == 0 ||
		version->bytes > IMAGE_FILE_BYTES_MAX)
		return internal_refuse(
			a, INVALID, "the file list of image %s is invalid", version->image);
	return OK;
}

static Pxe__Verdict image_check(struct apply *a, const Pxe__ImageVersion *version)
{
	if (version == NULL)
		return internal_refuse(a, INVALID, "no version is given");
	if (!image_check_name(a, version->image))
		return INVALID;
	if (version->digest.len != 32)
		return internal_refuse(a, INVALID, "the digest of image %s has %zu bytes: give 32",
			version->image, version->digest.len);
	if (version->origin != NULL &&
		pxe__image_origin__get_packed_size(version->origin) > IMAGE_ORIGIN_BYTES_MAX)
		return internal_refuse(a, INVALID,
			"the origin of image %s has more than %d bytes: use a shorter URL",
			version->image, IMAGE_ORIGIN_BYTES_MAX);
	if (version->list_files != 0)
		return image_check_list(a, version);
	if (version->n_files == 0)
		return internal_refuse(a, INVALID, "image %s has no files", version->image);
	if (version->n_files > MANIFEST_FILES_MAX)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT,
			ABOUT("image", version->image, CODE_ONLY(image_too_many_files)),
			"image %s has %zu files: use at most %d, pack the others into an archive",
			version->image, version->n_files, MANIFEST_FILES_MAX);
	for (size_t i = 0; i < version->n_files; i++)
		if (!image_check_file(a, version->files[i]))
			return INVALID;
	return OK;
}

/* ---- changes ---- */

/* Keep the image as changed (taken over), and of its versions those that are to stay. */
static void image_write(struct apply *a, Pxe__Image *image)
{
	mutate_put(a, RECORD_IMAGE, &image->base);
	internal_image_tidy(a, image);
}

static bool image_has_majority(const struct model *model, const Pxe__ImageVersion *version)
{
	return model_copies_are_majority(model_count_copies(model, version, NULL, 0));
}

/* `next` is about to become the current version. */
static void image_choose_fallback(
	const struct model *model, Pxe__Image *image, const Pxe__ImageVersion *next)
{
	image->serves_fallback = false;
	if (next->n_holders == 0 || image_has_majority(model, next) ||
		internal_same_bytes(image->fallback_digest, next->digest))
		edit_set_bytes(&image->fallback_digest, NULL, 0);
	else if (image->fallback_digest.len == 0)
		edit_set_bytes(&image->fallback_digest, image->current_digest.data,
			image->current_digest.len);
}

/* Drops the fallback once a majority holds the current version. Returns true if it has. */
static bool image_drop_fallback(struct apply *a, const Pxe__Image *image)
{
	if (image->fallback_digest.len == 0 ||
		!image_has_majority(a->model,
			model_image_version(a->model, image->name, image->current_digest.data)))
		return false;
	Pxe__Image *copy = msg_copy(&image->base);
	edit_set_bytes(&copy->fallback_digest, NULL, 0);
	copy->serves_fallback = false;
	image_write(a, copy);
	return true;
}

/* From now on machines get this version. */
static void image_point(struct apply *a, Pxe__Image *image, const uint8_t digest[32])
{
	image_choose_fallback(a->model, image, model_image_version(a->model, image->name, digest));
	if (image->current_digest.len != 0)
		edit_set_bytes(&image->previous_digest, image->current_digest.data,
			image->current_digest.len);
	edit_set_bytes(&image->current_digest, digest, 32);
	if (internal_same_bytes(image->staged_digest, image->current_digest))
		edit_set_bytes(&image->staged_digest, NULL, 0);
	image->published_ms = a->now_ms;
}

void apply_image_publish_staged(struct apply *a, const Pxe__Image *image)
{
	Pxe__Image *copy = msg_copy(&image->base);
	const Pxe__ImageVersion *staged =
		model_image_version(a->model, image->name, image->staged_digest.data);
	image_point(a, copy, staged->digest.data);
	Pxe__ImageVersion *version = msg_copy(&staged->base);
	version->published = true;
	mutate_put(a, RECORD_IMAGE_VERSION, &version->base);
	image_write(a, copy);
}

static const Pxe__ImageVersion *image_staged(const struct model *model, const Pxe__Image *image)
{
	if (image->staged_digest.len != 32)
		return NULL;
	return model_image_version(model, image->name, image->staged_digest.data);
}

/* Publish what is staged if a majority holds it and nobody else is going to. */
static bool image_publish_if_held(struct apply *a, const Pxe__Image *image)
{
	const Pxe__ImageVersion *staged = image_staged(a->model, image);
	if (staged == NULL)
		return false;
	struct model_copies copies = model_count_copies(a->model, staged, NULL, 0);
	if (copies.awaited > 0 || !model_copies_are_majority(copies))
		return false;
	apply_image_publish_staged(a, image);
	return true;
}

/* The copies of the image's versions have changed. Returns true if the image has changed too. */
static bool image_on_copies(struct apply *a, const Pxe__Image *image)
{
	return image_publish_if_held(a, image) || image_drop_fallback(a, image);
}

/* ---- commands ---- */

static bool image_same_list(const Pxe__ImageVersion *a, const Pxe__ImageVersion *b)
{
	return a->list_files == b->list_files && a->list_bytes == b->list_bytes &&
	       (a->list_files == 0 || a->bytes == b->bytes);
}

static bool image_same_files(const Pxe__ImageVersion *a, const Pxe__ImageVersion *b)
{
	if (a->n_files != b->n_files)
		return false;
	for (size_t i = 0; i < a->n_files; i++)
		if (strcmp(a->files[i]->path, b->files[i]->path) != 0 ||
			a->files[i]->bytes != b->files[i]->bytes ||
			!internal_same_bytes(a->files[i]->sha256, b->files[i]->sha256))
			return false;
	return true;
}

/* What only the cluster decides is set afresh. */
static void image_reset(struct apply *a, Pxe__ImageVersion *version)
{
	if (version->list_files == 0)
		version->bytes = 0;
	for (size_t i = 0; i < version->n_files; i++)
		version->bytes += version->files[i]->bytes;
	free(version->holders);
	version->holders = NULL;
	version->n_holders = 0;
	free(version->no_room);
	version->no_room = NULL;
	version->n_no_room = 0;
	version->created_ms = a->now_ms;
	version->published = false;
	version->until_ms = 0;
	version->read_ms = 0;
	pxe__push_order__free_unpacked(version->order, NULL);
	version->order = NULL;
}

/* A copy of the image to point elsewhere; a new one if there is none. */
static Pxe__Image *image_draft(struct apply *a, const char *name)
{
	const Pxe__Image *image = model_image(a->model, name);
	if (image != NULL)
		return msg_copy(&image->base);
	Pxe__Image *draft = edit_new(&pxe__image__descriptor);
	draft->name = mem_strdup(name);
	return draft;
}

/* The same files may be pushed again from another download. A push without an origin keeps it. */
static void image_update_origin(
	struct apply *a, const Pxe__ImageVersion *known, const Pxe__ImageVersion *pushed)
{
	Pxe__ImageVersion *copy = msg_copy(&known->base);

	pxe__image_origin__free_unpacked(copy->origin, NULL);
	copy->origin = msg_copy(&pushed->origin->base);
	mutate_put(a, RECORD_IMAGE_VERSION, &copy->base);
}

/* Would the push replace other files that were accepted after it began? No clock decides this. */
static bool image_is_overtaken(
	const Pxe__Image *image, const Pxe__PushOrder *order, ProtobufCBinaryData digest)
{
	return image != NULL && order != NULL && order->follows_ms != image->pushed_ms &&
	       !internal_same_bytes(digest, image->staged_digest.len != 0 ? image->staged_digest
									  : image->current_digest);
}

/* Overtakes the pushes that are under way. A change without an order counts as having begun now. */
static void image_mark_push(const struct apply *a, Pxe__Image *image, const Pxe__PushOrder *order)
{
	const uint64_t started_ms = order != NULL
					    ? order->started_ms
					    : real_time_of(model_real_time(a->model), a->now_ms);

	if (order != NULL || image->pushed_ms != 0)
		image->pushed_ms =
			started_ms > image->pushed_ms ? started_ms : image->pushed_ms + 1;
}

/* Takes the (sorted, sound) version over. */
static Pxe__Verdict image_stage_checked(struct apply *a, Pxe__ImageVersion *version)
{
	const Pxe__Image *image = model_image(a->model, version->image);
	const Pxe__ImageVersion *known =
		model_image_version(a->model, version->image, version->digest.data);
	Pxe__Verdict verdict = image_check_room(a, version->image);
	if (verdict != OK)
		return verdict;
	if (known != NULL &&
		(!image_same_files(known, version) || !image_same_list(known, version)))
		return internal_refuse(a, INVALID,
			"image %s has another file list under this digest: "
			"compute the digest again",
			version->image);
	const Pxe__PushOrder *order = version->order;
	if (image_is_overtaken(image, order, version->digest))
		return internal_refuse(a, CONFLICT,
			"another push has changed image %s since this one began", version->image);
	if (known != NULL && version->origin != NULL)
		image_update_origin(a, known, version);
	Pxe__Image *draft = image_draft(a, version->image);
	image_mark_push(a, draft, order);
	bool is_current = internal_same_bytes(draft->current_digest, version->digest);
	edit_set_bytes(&draft->staged_digest, version->digest.data, is_current ? 0 : 32);
	if (image != NULL && internal_same_bytes(image->staged_digest, draft->staged_digest)) {
		if (draft->pushed_ms != image->pushed_ms)
			mutate_put(a, RECORD_IMAGE, &draft->base);
		else
			protobuf_c_message_free_unpacked(&draft->base, NULL);
		return OK; /* this is how things are */
	}
	if (known == NULL) {
		Pxe__ImageVersion *kept = msg_copy(&version->base);
		image_reset(a, kept);
		mutate_put(a, RECORD_IMAGE_VERSION, &kept->base);
	}
	image_write(a, draft);
	image_publish_if_held(a, draft);
	mutate_next_revision(a);
	return OK;
}

/* A repeated push names its version only by the digest, because a timer would fill the log with lists. */
static Pxe__Verdict image_stage_again(struct apply *a, const Pxe__ImageVersion *named)
{
	if (!image_check_name(a, named->image))
		return INVALID;
	const Pxe__ImageVersion *known =
		named->digest.len == 32
			? model_image_version(a->model, named->image, named->digest.data)
			: NULL;

	if (known == NULL)
		return internal_refuse(a, CONFLICT,
			"this version of image %s was removed during the push", named->image);
	Pxe__ImageVersion version = *known;

	version.origin = NULL;
	version.order = named->order;
	return image_stage_checked(a, &version);
}

Pxe__Verdict apply_image_stage(struct apply *a, const Pxe__ImageStage *stage)
{
	if (stage->version != NULL && stage->version->order != NULL &&
		stage->version->order->is_repeat)
		return image_stage_again(a, stage->version);
	Pxe__Verdict verdict = image_check(a, stage->version);
	if (verdict != OK)
		return verdict;
	Pxe__ImageVersion *version = msg_copy(&stage->version->base);
	verdict = image_check_paths(a, version) ? image_stage_checked(a, version) : INVALID;
	protobuf_c_message_free_unpacked(&version->base, NULL);
	return verdict;
}

static Pxe__Verdict image_find(struct apply *a, const char *name, ProtobufCBinaryData digest,
	const Pxe__Image **ret_image, const Pxe__ImageVersion **ret_version)
{
	*ret_image = model_image(a->model, name);
	*ret_version = NULL;
	if (*ret_image != NULL && digest.len == 32)
		*ret_version = model_image_version(a->model, name, digest.data);
	if (*ret_version != NULL)
		return OK;
	return internal_refuse_as(a, NOT_FOUND, CODE_ONLY(object_not_found),
		"there is no such version of the image: see pxectl image list");
}

static size_t image_unlist(uint64_t *members, size_t count, uint64_t member)
{
	size_t kept = 0;
	for (size_t i = 0; i < count; i++)
		if (members[i] != member)
			members[kept++] = members[i];
	return kept;
}

/* What is known of a member and the version: it holds it, it has no room for it, or neither. False:
 * that is how things are. */
static bool image_set_member(struct apply *a, const Pxe__ImageVersion *version, uint64_t member,
	bool holds, bool no_room)
{
	if (ARRAY_HAS(version->holders, version->n_holders, member) == holds &&
		ARRAY_HAS(version->no_room, version->n_no_room, member) == no_room)
		return false;
	Pxe__ImageVersion *copy = msg_copy(&version->base);
	copy->n_holders = image_unlist(copy->holders, copy->n_holders, member);
	copy->n_no_room = image_unlist(copy->no_room, copy->n_no_room, member);
	if (holds)
		ARRAY_PUSH(copy->holders, copy->n_holders, member);
	if (no_room)
		ARRAY_PUSH(copy->no_room, copy->n_no_room, member);
	mutate_put(a, RECORD_IMAGE_VERSION, &copy->base);
	return true;
}

Pxe__Verdict apply_image_held(struct apply *a, const Pxe__ImageHeld *held)
{
	const Pxe__Image *image;
	const Pxe__ImageVersion *version;
	Pxe__Verdict verdict = image_find(a, held->image, held->digest, &image, &version);
	if (verdict != OK)
		return verdict;
	const Pxe__Member *member = model_member(a->model, held->member);
	if (member == NULL || member->role != PXE__MEMBER_ROLE__MEMBER_FULL)
		return internal_refuse(a, INVALID, "node %llu does not store images",
			(unsigned long long)held->member);
	bool holds = !held->lost && !held->no_room;
	if (image_set_member(a, version, held->member, holds, held->no_room) &&
		image_on_copies(a, image))
		mutate_next_revision(a);
	return OK;
}

static Pxe__Verdict image_switch_fallback(struct apply *a, const Pxe__Image *image, bool is_served)
{
	if (image->fallback_digest.len == 0 || image->serves_fallback == is_served)
		return OK;
	Pxe__Image *copy = msg_copy(&image->base);
	copy->serves_fallback = is_served;
	mutate_put(a, RECORD_IMAGE, &copy->base);
	mutate_next_revision(a);
	return OK;
}

Pxe__Verdict apply_image_publish(struct apply *a, const Pxe__ImagePublish *publish)
{
	const Pxe__Image *image;
	const Pxe__ImageVersion *version;
	Pxe__Verdict verdict = image_find(a, publish->image, publish->digest, &image, &version);
	if (verdict != OK)
		return verdict;
	if (internal_same_bytes(image->current_digest, publish->digest))
		return image_switch_fallback(a, image, publish->serves_fallback);
	if (!internal_same_bytes(image->staged_digest, publish->digest))
		return internal_refuse_as(a, CONFLICT,
			ABOUT("image", image->name, CODE_ONLY(version_missing)),
			"this version of image %s is not staged: push it again", image->name);
	struct model_copies copies = model_count_copies(a->model, version, NULL, 0);
	if (!model_copies_suffice(a->model, version, publish->down, publish->n_down))
		return internal_refuse_as(a, CONFLICT,
			ABOUT("image", image->name, CODE(image_not_copied)),
			"image %s is stored on %zu of %zu nodes: a majority must store it",
			image->name, copies.holders, copies.servers);
	apply_image_publish_staged(a, image);
	mutate_next_revision(a);
	return OK;
}

/* The same files under another image's name; whoever holds one holds the other. */
static void image_copy_version(struct apply *a, const Pxe__ImageVersion *version, const char *name)
{
	Pxe__ImageVersion *copy = msg_copy(&version->base);
	edit_set_text(&copy->image, name);
	mutate_put(a, RECORD_IMAGE_VERSION, &copy->base);
}

Pxe__Verdict apply_image_tag(struct apply *a, const Pxe__ImageTag *tag)
{
	const Pxe__Image *image;
	const Pxe__ImageVersion *version;
	uint8_t digest[32];
	if (!image_check_name(a, tag->name) || !check_name(a, "image name", tag->image))
		return INVALID;
	Pxe__Verdict verdict = image_find(a, tag->image, tag->digest, &image, &version);
	if (verdict == OK)
		verdict = image_check_room(a, tag->name);
	if (verdict != OK)
		return verdict;
	if (!version->published)
		return internal_refuse_as(a, CONFLICT,
			ABOUT("image", tag->image, CODE(image_not_copied)),
			"this version of image %s is not published yet: "
			"wait until the nodes have stored it",
			tag->image);
	memcpy(digest, version->digest.data, sizeof(digest));
	Pxe__Image *draft = image_draft(a, tag->name);
	if (internal_same_bytes(draft->current_digest, tag->digest)) {
		protobuf_c_message_free_unpacked(&draft->base, NULL);
		return OK; /* this is how things are */
	}
	if (strcmp(tag->name, tag->image) != 0)
		image_copy_version(a, version, tag->name);
	image_mark_push(a, draft, NULL);
	image_point(a, draft, digest);
	image_write(a, draft);
	mutate_next_revision(a);
	return OK;
}

void apply_image_on_members(struct apply *a, uint64_t gone)
{
	const Pxe__ImageVersion *version;
	for (size_t i = 0; (version = internal_at(a->model, RECORD_IMAGE_VERSION, i)) != NULL; i++)
		image_set_member(a, version, gone, false, false);
	const struct shelf *images = &a->model->shelf[RECORD_IMAGE];
	for (size_t i = 0; i < images->count; i++)
		image_on_copies(a, (const Pxe__Image *)images->records[i]->message);
}
