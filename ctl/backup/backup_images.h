/* ctl/backup/backup_images.h: the files of images that a state refers to, and those that a directory of
 * backups has. Blocks on the disk. */
#ifndef CTL_BACKUP_BACKUP_IMAGES_H
#define CTL_BACKUP_BACKUP_IMAGES_H

#include "ctl/backup/backup_file.h"
#include "ctl/backup/backup_folder.h"

struct backup_need {
	struct backup_blob blob;
	const Pxe__ImageVersion *version; /* that has it, or one of them; of the content */
};

/* In order of the hashes, each once. */
struct backup_needs {
	struct backup_need *at;
	size_t count;
	uint64_t bytes;
	size_t lists, lists_damaged; /* that were looked at last */
};

/* Did some node have its files? Those that none has, nobody can keep. Pure. */
bool backup_is_held(const Pxe__ImageVersion *version);
/* The files of all versions that some node had; of versions whose list of files is a file itself,
 * that list. */
void backup_needs_begin(const struct backup_content *content, struct backup_needs *ret_needs);
/* What stands in those lists, as far as the directory has them. A damaged one adds nothing; `heal`:
 * it is removed, so that it is missed. */
void backup_needs_lists(const char *folder, const struct seal_key *key,
	const struct backup_content *content, bool heal, struct backup_needs *needs);
void backup_needs_fini(struct backup_needs *needs);
/* The name of an image that no node has, but whose files an older backup left in the directory; or
 * NULL. Only such an older backup can restore that image. */
const char *backup_lost_image(
	const char *folder, const struct seal_key *key, const struct backup_content *content);

/* One file from its begin to its end, to `put` (may be NULL), which ends it by a value other than 0.
 * *ret_right: all of it came, with its size and hash. 0, what put returned, or negative errno: it
 * cannot be opened, or not with this key. */
int backup_blob_read(const char *folder, const struct seal_key *key, const struct backup_blob *blob,
	int (*put)(void *ctx, const void *data, size_t bytes), void *ctx, bool *ret_right);

/* ---- reading back the stored image files that a new backup relies on
 *
 * All backups of a directory share one copy of each file, so damage to it would affect them all. A run
 * that reaches its time limit records where it stopped, and the next one continues there. A round
 * is one pass over all files.
 */

struct backup_verified {
	size_t files; /* that were read, including the damaged ones */
	size_t damaged;
	size_t left;    /* to the next run */
	bool is_midway; /* files remain that no run of the present round has read */
};

/* Removes damaged files, so that backup_fetch() fetches them again. It starts no file after
 * `limit_ms`, but reads at least one. Returns an exit code, and prints the error unless CTL_OK. */
int backup_verify(const struct backup_folder *folder, const struct backup_content *content,
	uint64_t limit_ms, struct backup_verified *ret_verified);

#endif
