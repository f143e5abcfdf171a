/* ctl/backup/backup_folder.h: a directory of backups: many states of a cluster, and the files of images
 * that any of them needs, each once. Blocks on the disk.
 *
 *   lab-20261122T021500Z.pxb   a state, by its cluster and time (UTC)
 *   files/ab/<64 digits>       a file of an image, by its SHA-256
 *   files/ab/<64 digits>.sealed    the same, sealed, by seal_name()
 *   .lab-20261122T021500Z.pxb.no-images    an empty file: that state was saved without --images
 *   .verify-next               where backup_verify() continues
 *   sealed                     an empty sealed file: its passphrase is that of the directory
 *
 * What has its name is whole; until then it is called NAME.part.
 */
#ifndef CTL_BACKUP_BACKUP_FOLDER_H
#define CTL_BACKUP_BACKUP_FOLDER_H

#include "ctl/backup/passphrase.h"
#include "proto/codec/backup.h"

#include <limits.h>

#define BACKUP_FOLDER_BYTES 3072
#define BACKUP_SUFFIX       ".pxb"

struct backup_folder {
	const struct ctl *ctl;
	char path[BACKUP_FOLDER_BYTES];
	const struct seal_key *key; /* of what is written; NULL: not sealed */
	int lock_fd;                /* -1: not locked */
};

/* A file of an image. */
struct backup_blob {
	uint8_t sha256[32];
	uint64_t bytes;
};

/* To write into it: makes it (0700), waits until no other backup is written there, finds its key.
 * `seal`: with a passphrase. An exit code, told unless CTL_OK. */
int backup_folder_begin(const struct ctl *ctl, const char *path, bool seal,
	struct passphrase *passphrase, struct backup_folder *ret_folder);
void backup_folder_end(struct backup_folder *folder);
/* Everything written so far is on the disk. Returns an exit code. */
int backup_folder_sync(const struct backup_folder *folder);

/* Where the file of an image is, or would be: DIR/files/ab/... key: as it is sealed, or NULL. */
char *backup_folder_file(const char *folder, const struct seal_key *key, const uint8_t sha256[32],
	char path[PATH_MAX]);
/* Is it there, with the right size? */
bool backup_folder_has(
	const char *folder, const struct seal_key *key, const struct backup_blob *blob);

/* The path of the file that marks the state `name` as saved without image files. */
char *backup_folder_no_images(const char *folder, const char *name, char path[PATH_MAX]);

/* The states that are there: names, oldest first; heap. An exit code, told unless CTL_OK. */
struct backup_states {
	char **name;
	size_t count;
};
int backup_folder_states(const struct ctl *ctl, const char *path, struct backup_states *ret_states);
void backup_states_fini(struct backup_states *states);
/* "lab-20261122T021500Z.pxb" -> is it a state of this cluster, with such a name? Pure. */
bool backup_state_is_of(const char *name, const char *cluster);
/* Returns NULL if the header cannot be read with `key`, which may be NULL. The caller frees it. */
Pxe__BackupHeader *backup_read_header(const char *path, const struct seal_key *key);
/* When the backup of this path was taken, in ms since 1970: as it says itself; if it is sealed or
 * damaged, by its name; if that tells no time, by the file's. 0: there is none. */
uint64_t backup_taken_ms(const char *path);

/* What `path` names: a state, or a directory of them, of which the newest is meant. */
struct backup_source {
	char path[PATH_MAX];
	char folder[BACKUP_FOLDER_BYTES]; /* whose files of images are beside it; "": none are */
	bool omits_images; /* it was saved without them, so `folder` need not have them all */
};
/* CTL_OK, also when there is no such file; or an exit code after telling. */
int backup_source_find(const struct ctl *ctl, const char *path, struct backup_source *ret_source);

#endif
