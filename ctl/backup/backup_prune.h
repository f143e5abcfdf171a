/* ctl/backup/backup_prune.h: old backups go, and with them the files of images that no other one needs.
 * Blocks on the disk. */
#ifndef CTL_BACKUP_BACKUP_PRUNE_H
#define CTL_BACKUP_BACKUP_PRUNE_H

#include "ctl/backup/backup_folder.h"

struct backup_pruned {
	size_t states, files;
	uint64_t bytes; /* of the files */
};

/* Keeps `keep` backups of the cluster: `newest`, whatever date its name has, and the newest of the others.
 * Backups of other clusters and with other names always stay. If one that stays cannot be read, no image
 * file is deleted. Returns an exit code, and has printed any error. */
int backup_prune(const struct backup_folder *folder, struct passphrase *passphrase,
	const Pxe__BackupHeader *cluster, const char *newest, size_t keep,
	struct backup_pruned *ret_pruned);

#endif
