/* ctl/image/transfer/image_secrets.h: keeps a push from publishing a secret without consent. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_SECRETS_H
#define CTL_IMAGE_TRANSFER_IMAGE_SECRETS_H

#include "ctl/image/transfer/image_files.h"

/* A root's files are packed, so its version has a small file with this prefix for each secret in them. That
 * file has two lines: the secret's path, and its kind. */
#define IMAGE_SECRETS_NOTE "root.secrets/"

/* A command with this option sets ctl->publishing. */
#define PUBLISH_OPTION                                                                                                    \
	{                                                                                                                 \
		"publish", "PATH", true,                                                                                  \
			"allow a private file, a directory of them or a pattern; a file that the image has stays allowed" \
	}

/* Refuses a secret that neither the image's current version has nor --publish names. --yes does not suffice,
 * because tasks and other questions imply it. Blocks on the disk.
 * Returns CTL_OK, or an exit code after printing the reason. */
int image_secrets_check(struct ctl *ctl, const struct image_files *files);

#endif
