#include "ctl/image/transfer/image_live.h"

#include "ctl/client/client.h"
#include "ctl/image/media/disc_whole.h"
#include "ctl/image/transfer/image_list.h"
#include "proto/base/mem.h"
#include "proto/compat/features.h"
#include "proto/diag/codes/image.h"
#include "proto/msg/msg_copy.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define LIVE_TRIES   50 /* each one follows the success of another push */
#define LIVE_REREADS 2  /* of one file */

void image_live_begin(struct ctl *ctl, const char *image, struct image_live *live)
{
	const uint64_t started_ms = live->order.started_ms;
	const Pxe__ObjectList *list;
	char *pattern = mem_printf("%s*", image);

	live->wants_retry = false;
	live->result = client_try_objects(ctl, PXE__OBJECT_KIND__OBJECT_IMAGE, pattern, &list);
	free(pattern);
	if (live->result != CTL_OK || list->level < STATE_LEVEL_ORDERED_PUSHES)
		return;
	pxe__push_order__init(&live->order);
	const Pxe__Image *known = image_lists_image(&(struct image_lists){.images = list}, image);

	if (known != NULL) {
		const ProtobufCBinaryData latest = known->staged_digest.len != 0
							   ? known->staged_digest
							   : known->current_digest;

		live->order.follows_ms = known->pushed_ms;
		if (latest.len == sizeof live->accepted)
			memcpy(live->accepted, latest.data, latest.len);
	}
	live->is_superseded = started_ms != 0 && live->order.follows_ms > started_ms;
	/* A retry keeps its place, so that it does not supersede a push that began after it. */
	live->order.started_ms = started_ms != 0 ? started_ms : client_list_now_ms(list);
}

bool image_live_on_conflict(struct image_live *live, const struct image_files *files)
{
	memcpy(live->digest, files->version->digest.data, sizeof live->digest);
	live->wants_retry = live->order.started_ms != 0 && ++live->tries < LIVE_TRIES;
	return live->wants_retry;
}

/* ---- files that change */

struct settling {
	struct ctl *ctl;
	struct image_files *files;
	bool is_tree;
	struct image_lists lists; /* loaded for the first file that keeps changing */
};

static int find_out_if_tree(struct settling *settling)
{
	const char *image = settling->files->version->image;
	const Pxe__ObjectList *list;
	const int result =
		client_objects(settling->ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &list);

	settling->is_tree = strcmp(image, IMAGE_TFTP_ROOT) == 0;
	for (size_t i = 0; result == CTL_OK && i < list->n_profiles; i++) {
		const Pxe__Profile *profile = list->profiles[i];

		if (strcmp(profile->image, image) == 0 && profile->n_loaders > 0 &&
			profile->kernel[0] == '\0')
			settling->is_tree = true;
	}
	return result;
}

/* Gives `file` the content that it has in the current version, if it is there. */
static int keep_published(struct settling *settling, Pxe__ImageFile *file, bool *ret_stays)
{
	struct image_ref ref = {.previous = false};
	char error[256];
	int result = settling->lists.images == NULL
			     ? image_lists_load(settling->ctl, &settling->lists)
			     : CTL_OK;

	if (result != CTL_OK)
		return result;
	snprintf(ref.name, sizeof ref.name, "%s", settling->files->version->image);
	const Pxe__ImageVersion *current =
		image_lists_find(&settling->lists, &ref, error, sizeof error);

	if (current != NULL && (result = image_list_fill(
					settling->ctl, settling->lists.members, current)) != CTL_OK)
		return result;
	const Pxe__ImageFile *old = image_files_look_up(current, file->path);

	*ret_stays = old != NULL && old->sha256.len == file->sha256.len;
	if (*ret_stays) {
		memcpy(file->sha256.data, old->sha256.data, file->sha256.len);
		file->bytes = old->bytes;
	}
	ctl_warn(settling->ctl, NULL, CODE_ONLY(image_suspect),
		"%s is still being written, so %s. Push again when it is complete", file->path,
		*ret_stays ? "the image keeps its previous content" : "it is left out");
	return CTL_OK;
}

/* If the whole directory was moved away, its files must not count as removed. */
static bool has_directory(const char *source, const char *path)
{
	char *directory = mem_printf("%.*s.", (int)(strlen(source) - strlen(path)), source);
	const bool exists = access(directory, F_OK) == 0;

	free(directory);
	return exists;
}

static int settle_file(struct settling *settling, size_t index, bool *ret_stays)
{
	struct image_files *files = settling->files;
	struct image_churn *churn = &files->churn[index];
	Pxe__ImageFile *file = files->version->files[index];
	struct image_hash hash = {.source = files->sources[index]};
	int error = access(hash.source, F_OK) == 0 ? EAGAIN : errno;

	churn->is_stale = false;
	if (!settling->is_tree && churn->is_partial &&
		disc_whole_check(settling->ctl, hash.source) != CTL_OK)
		return CTL_USAGE;
	if (!settling->is_tree || churn->is_kept)
		return image_hash_refuse(settling->ctl, hash.source, error);
	for (; error == EAGAIN && !churn->is_partial && churn->rereads < LIVE_REREADS;
		churn->rereads++)
		error = image_hash_one(&hash);
	if (error == 0) {
		memcpy(file->sha256.data, hash.sha256, sizeof hash.sha256);
		file->bytes = hash.stamp.bytes;
		files->stamps[index] = hash.stamp;
		return CTL_OK;
	}
	if (error == EAGAIN) {
		churn->is_kept = true;
		files->stamps[index] = (struct image_stamp){0};
		return keep_published(settling, file, ret_stays);
	}
	if (error != ENOENT || !has_directory(hash.source, file->path))
		return image_hash_refuse(settling->ctl, hash.source, error);
	ctl_note(settling->ctl, "left out: %s: it was removed during the push", file->path);
	*ret_stays = false;
	return CTL_OK;
}

static int settle_files(struct ctl *ctl, struct image_files *files)
{
	struct settling settling = {.ctl = ctl, .files = files};
	Pxe__ImageVersion *version = files->version;
	int result = find_out_if_tree(&settling);
	size_t kept = 0;

	version->bytes = 0;
	for (size_t i = 0; i < version->n_files; i++) {
		bool stays = true;

		if (result == CTL_OK && files->churn[i].is_stale)
			result = settle_file(&settling, i, &stays);
		if (!stays) {
			pxe__image_file__free_unpacked(version->files[i], NULL);
			free(files->sources[i]);
			continue;
		}
		version->bytes += version->files[i]->bytes;
		version->files[kept] = version->files[i];
		files->sources[kept] = files->sources[i];
		files->stamps[kept] = files->stamps[i];
		files->is_download[kept] = files->is_download[i];
		files->churn[kept++] = files->churn[i];
	}
	version->n_files = kept;
	if (result == CTL_OK && kept == 0)
		return ctl_fail(
			ctl, CTL_CONFLICT, "no complete file is left, so nothing was pushed");
	return result == CTL_OK ? image_files_name(ctl, version) : result;
}

int image_live_settle(struct ctl *ctl, struct image_live *live, struct image_files *files)
{
	Pxe__ImageVersion *version = files->version;
	int result = client_report(ctl, live->result);

	if (result == CTL_OK && image_files_are_stale(files))
		result = settle_files(ctl, files);
	if (result != CTL_OK)
		return result;
	if (live->is_superseded && memcmp(version->digest.data, live->digest, 32) == 0 &&
		memcmp(live->digest, live->accepted, 32) != 0)
		return ctl_fail(ctl, CTL_CONFLICT,
			"a later push or rollback has given image %s other files, and they stay. To replace them, push again",
			version->image);
	if (live->order.started_ms != 0 && version->order == NULL)
		version->order = msg_copy(&live->order.base);
	return CTL_OK;
}
