/* ctl/backup/restore_files.h: the files of images from a directory of backups into the store of this
 * machine, which is to be a node. Blocks on the disk. */
#ifndef CTL_BACKUP_RESTORE_FILES_H
#define CTL_BACKUP_RESTORE_FILES_H

#include "ctl/backup/backup_images.h"

struct restore_files {
	const struct ctl *ctl;
	const char *folder; /* "": the backup is without */
	const struct seal_key *key;
	bool is_partial; /* go on without what is missing or damaged */
	struct backup_needs needs;
	size_t missed;
};

/* What the state needs. CTL_OK, or CTL_NOT_FOUND after telling: some are missing. */
int restore_files_begin(struct restore_files *files, const struct backup_content *content);
/* Before the state is restored: start.yaml says "restore". data: the node's directory. An exit code,
 * told unless CTL_OK; what is there by then is to be removed. */
int restore_files_run(struct restore_files *files, const char *data);

#endif
