#include "ctl/image/transfer/image_live.h"

#include "ctl/client/client.h"
#include "ctl/image/media/disc_whole.h"
#include "ctl/image/transfer/image_list.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/image.h"
#include "proto/msg/msg_copy.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define LIVE_TRIES      50 /* each one follows the success of another push */
#define LIVE_REREADS    2  /* of one file */
#define LIVE_RELISTINGS 2  /* after any change of a directory */
#define LIVE_POLL_MS    20
#define LIVE_RETURN_MS  1000 /* that a tool gets to write a file that it has removed or emptied */

void image_live_begin(struct ctl *ctl, const char *image, struct image_live *live)
{
	const uint64_t started_ms = live->order.started_ms;
	const Pxe__ObjectList *list;
	const bool keeps_order = live->wants_listing;

	live->wants_retry = live->wants_listing = false;
	live->unfinished[0] = '\0';
	live->listed_us = clock_read_us(CLOCK_REALTIME_COARSE);
	if (keeps_order)
		return;
	char *pattern = mem_printf("%s*", image);

	live->result = client_try_objects(ctl, PXE__OBJECT_KIND__OBJECT_IMAGE, pattern, &list);
	free(pattern);
	if (live->result != CTL_OK)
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
	struct image_live *live;
	bool is_tree;
	const Pxe__ImageVersion *current; /* of a tree; may be NULL */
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

static int load_current(struct settling *settling)
{
	struct image_lists lists;
	const int result = image_lists_load(settling->ctl, &lists);

	if (result != CTL_OK)
		return result;
	settling->current = image_lists_version(&lists, settling->files->version->image);
	/* A long list comes by HTTP, which the pushing host need not be able to reach. */
	if (settling->current != NULL && image_files_are_stale(settling->files))
		return image_list_fill(settling->ctl, lists.members, settling->current);
	return CTL_OK;
}

/* Gives `file` the content that it has in the current version, if it is there. */
static int keep_published(struct settling *settling, Pxe__ImageFile *file, bool *ret_stays)
{
	const Pxe__ImageFile *old = image_files_look_up(settling->current, file->path);

	snprintf(settling->live->unfinished, sizeof settling->live->unfinished, "%s", file->path);
	*ret_stays = old != NULL && old->sha256.len == file->sha256.len;
	if (*ret_stays) {
		memcpy(file->sha256.data, old->sha256.data, file->sha256.len);
		file->bytes = old->bytes;
	}
	ctl_warn(settling->ctl, NULL, CODE_ONLY(image_suspect), "%s is still being written, so %s",
		file->path, *ret_stays ? "the image keeps its previous content" : "it is left out");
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

static int settle_files(struct settling *settling)
{
	const struct ctl *ctl = settling->ctl;
	struct image_files *files = settling->files;
	Pxe__ImageVersion *version = files->version;
	int result = CTL_OK;
	size_t kept = 0;

	version->bytes = 0;
	for (size_t i = 0; i < version->n_files; i++) {
		bool stays = true;

		if (result == CTL_OK && files->churn[i].is_stale)
			result = settle_file(settling, i, &stays);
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

/* ---- directories that change */

static bool has_changed_since(const struct stat *st, uint64_t time_us)
{
	return (uint64_t)st->st_ctim.tv_sec * 1000000 + (uint64_t)st->st_ctim.tv_nsec / 1000 >=
	       time_us;
}

/* Has the nearest existing directory above this file changed? */
static bool has_parent_changed(const char *source, uint64_t since_us)
{
	char *path = mem_strdup(source), *slash;
	struct stat st;
	bool exists = false;

	while (!exists && (slash = strrchr(path, '/')) != NULL) {
		*slash = '\0';
		exists = stat(path, &st) == 0;
	}
	free(path);
	return exists && has_changed_since(&st, since_us);
}

static bool is_listing_outdated(const struct settling *settling)
{
	for (size_t i = 0; i < settling->files->version->n_files; i++)
		if (has_parent_changed(settling->files->sources[i], settling->live->listed_us))
			return true;
	return false;
}

/* Puts the published file `old` back into the list. */
static void restore_file(struct image_files *files, const Pxe__ImageFile *old, const char *source)
{
	Pxe__ImageVersion *version = files->version;
	const size_t count = version->n_files;
	size_t at = 0;

	while (at < count && strcmp(version->files[at]->path, old->path) < 0)
		at++;
	if (at == count || strcmp(version->files[at]->path, old->path) != 0) {
		version->files = array_insert(version->files, count, at, sizeof(Pxe__ImageFile *));
		files->sources = array_insert(files->sources, count, at, sizeof(char *));
		files->stamps = array_insert(files->stamps, count, at, sizeof *files->stamps);
		files->is_download = array_insert(files->is_download, count, at, sizeof(bool));
		files->churn = array_insert(files->churn, count, at, sizeof *files->churn);
		files->sources[at] = mem_strdup(source);
		version->n_files++;
	}
	pxe__image_file__free_unpacked(version->files[at], NULL); /* it is missing or empty */
	version->files[at] = msg_copy(&old->base);
	version->bytes += old->bytes;
	files->churn[at].is_kept = true;
}

static void restore_if_back(
	struct settling *settling, const Pxe__ImageFile *old, const char *source)
{
	struct image_live *live = settling->live;
	struct image_hash hash = {.source = source};
	struct stat st;

	if (stat(source, &st) != 0 || !S_ISREG(st.st_mode) || (st.st_size == 0 && old->bytes > 0))
		return;
	/* Otherwise it was there all the time, and --only has excluded it. */
	if (!has_changed_since(&st, live->listed_us) &&
		!has_parent_changed(source, live->listed_us))
		return;
	restore_file(settling->files, old, source);
	if (image_hash_one(&hash) != 0 || old->sha256.len != sizeof hash.sha256 ||
		memcmp(hash.sha256, old->sha256.data, sizeof hash.sha256) != 0) {
		snprintf(live->unfinished, sizeof live->unfinished, "%s", old->path);
		live->wants_listing = live->relistings <= LIVE_RELISTINGS;
	}
}

/* Returns false if no published file has just been removed or emptied. */
static bool look_for_lost_files(struct settling *settling)
{
	struct image_files *files = settling->files;
	const char *root = files->sources[0];
	const int root_bytes = (int)strlen(root) - (int)strlen(files->version->files[0]->path);
	const uint64_t recent_us = settling->live->listed_us - LIVE_RETURN_MS * UINT64_C(1000);
	bool has_lost = false;

	for (size_t i = 0; i < settling->current->n_files; i++) {
		const Pxe__ImageFile *old = settling->current->files[i];
		const Pxe__ImageFile *now = image_files_look_up(files->version, old->path);

		if (now != NULL && (now->bytes > 0 || old->bytes == 0))
			continue;
		char *source = mem_printf("%.*s%s", root_bytes, root, old->path);

		if (now != NULL || has_parent_changed(source, recent_us)) {
			has_lost = true;
			restore_if_back(settling, old, source);
		}
		free(source);
	}
	return has_lost;
}

/* Many tools remove or empty a machine's file before they write it. If that gap were published, the
 * machine would get the default, which may be an installer. */
static int restore_rewritten_files(struct settling *settling)
{
	const uint64_t until_ms = clock_now_ms() + LIVE_RETURN_MS;

	while (look_for_lost_files(settling) && clock_now_ms() < until_ms)
		clock_sleep_ms(LIVE_POLL_MS);
	return image_files_name(settling->ctl, settling->files->version);
}

/* Old names with new contents may be a state that the directory never had. */
static int check_listing(struct settling *settling)
{
	struct image_live *live = settling->live;
	int result = CTL_OK;

	live->wants_listing = live->relistings < LIVE_RELISTINGS && is_listing_outdated(settling);
	if (!live->wants_listing && settling->current != NULL)
		result = restore_rewritten_files(settling);
	if (result != CTL_OK || !live->wants_listing)
		return result;
	live->relistings++;
	live->wants_retry = true;
	return CTL_CONFLICT;
}

static int settle_changes(struct settling *settling)
{
	int result = find_out_if_tree(settling);

	if (result == CTL_OK && settling->is_tree)
		result = load_current(settling);
	if (result == CTL_OK && image_files_are_stale(settling->files))
		result = settle_files(settling);
	return result == CTL_OK && settling->is_tree ? check_listing(settling) : result;
}

int image_live_settle(struct ctl *ctl, struct image_live *live, struct image_files *files)
{
	Pxe__ImageVersion *version = files->version;
	int result = client_report(ctl, live->result);

	if (result == CTL_OK && files->churn != NULL &&
		(image_files_are_stale(files) ||
			memcmp(version->digest.data, live->accepted, 32) != 0))
		result = settle_changes(
			&(struct settling){.ctl = ctl, .files = files, .live = live});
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
