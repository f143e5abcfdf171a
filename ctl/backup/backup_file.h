/* ctl/backup/backup_file.h: a backup file on disk: what it holds, and whether it is whole. Blocks. */
#ifndef CTL_BACKUP_BACKUP_FILE_H
#define CTL_BACKUP_BACKUP_FILE_H

#include "ctl/backup/passphrase.h"
#include "proto/codec/backup.h"

#define BACKUP_MEMBERS_MAX 15

/* What a reader gathers; messages are heap. */
struct backup_content {
	Pxe__BackupHeader *header;
	Pxe__Settings *settings; /* NULL: the file holds none */
	Pxe__Vault *vault;       /* or NULL */
	Pxe__Member *member[BACKUP_MEMBERS_MAX];
	size_t member_count; /* of those; `members` counts all */
	Pxe__ImageVersion **version;
	size_t version_count;
	uint64_t leases, hosts, subnets, pools, groups, profiles, images, members, boots, machines,
		others, bytes;
	bool is_stale;     /* of one that is taken: its node said that the others may hold more */
	uint64_t proxied;  /* subnets whose addresses another server gives */
	uint64_t subnets6; /* IPv6 subnets */
	bool has_cert; /* its HTTP API was on once, so there are clients that know its certificate */
	bool has_machine_cert; /* the same for HTTPS and firmware */
	bool restores_secrets; /* set by a restore: its node can decrypt them */
};

void backup_content_fini(struct backup_content *content);
/* A backup as it was before it was sealed, to be read from its start: `path` itself ("-": stdin), or
 * a copy of it in memory, for a state is small. *ret_key: what it was sealed with, or NULL. CTL_OK;
 * else told: CTL_NOT_FOUND, CTL_NOT_ALLOWED, CTL_USAGE, ... */
int backup_file_open(struct passphrase *passphrase, const char *path, int *ret_fd,
	const struct seal_key **ret_key);
/* Read all of it and check it; `path` is told. CTL_OK, or CTL_USAGE with what is wrong with it. The
 * content is to be freed in any case. */
int backup_file_read(
	const struct ctl *ctl, int fd, const char *path, struct backup_content *ret_content);
/* Open, read and close. Call backup_content_fini() in any case. */
int backup_file_load(struct passphrase *passphrase, const char *path,
	struct backup_content *ret_content, const struct seal_key **ret_key);

/* Writes the state of the cluster, from whichever node answers, into a file. What comes is written and
 * read at the same time, so that no broken file is kept.
 * fd: an empty file, or a pipe; it stays the caller's. key: sealed; NULL: as it is. An exit code, told
 * unless CTL_OK; the content is to be freed in any case. */
int backup_take(
	struct ctl *ctl, int fd, const struct seal_key *key, struct backup_content *ret_content);

#endif
