/* ctl/backup/passphrase.h: the passphrase of sealed backups, and the keys that it makes. It comes from
 * --passphrase-file, from PXECTL_PASSPHRASE, or is asked for on the terminal: never from an
 * argument, which everybody on the machine can read. Blocks. */
#ifndef CTL_BACKUP_PASSPHRASE_H
#define CTL_BACKUP_PASSPHRASE_H

#include "ctl/backup/seal.h"
#include "ctl/cli/command.h"

#define PASSPHRASE_BYTES    1024
#define PASSPHRASE_KEYS_MAX 8

#define PASSPHRASE_FILE_OPTION                                                                     \
	{                                                                                          \
		"passphrase-file", "FILE", false,                                                  \
			"file whose first line is the passphrase of an encrypted backup "          \
			"(default: $PXECTL_PASSPHRASE, else a prompt)"                             \
	}

struct passphrase {
	const struct ctl *ctl;
	const char *file; /* --passphrase-file */
	char text[PASSPHRASE_BYTES];
	bool has_text;
	struct seal_key key[PASSPHRASE_KEYS_MAX]; /* made so far: each takes a while */
	size_t key_count;
};

/* Asks for nothing yet. CTL_OK, or CTL_REFUSED after telling. */
int passphrase_begin(
	const struct ctl *ctl, const struct invocation *in, struct passphrase *ret_passphrase);
/* Overwrites all of it. */
void passphrase_end(struct passphrase *passphrase);
/* Is there one without a question on the terminal? */
bool passphrase_is_given(const struct passphrase *passphrase);
/* With a new salt; on a terminal it is asked for twice. */
int passphrase_new_key(struct passphrase *passphrase, const struct seal_key **ret_key);
/* Open a file, sealed or not, to be read from its start; `name` is told. *ret_key (may be NULL):
 * NULL when it is not sealed. An exit code, told unless CTL_OK; CTL_NOT_ALLOWED: the passphrase is
 * wrong. */
int passphrase_open(struct passphrase *passphrase, int fd, const char *name,
	struct seal_reader **ret_reader, const struct seal_key **ret_key);

#endif
