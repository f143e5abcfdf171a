/* ctl/image/transfer/image_push.h: files as a new version of an image, on all nodes. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_PUSH_H
#define CTL_IMAGE_TRANSFER_IMAGE_PUSH_H

#include "ctl/image/transfer/image_live.h"

/* Send what the cluster lacks, commit, wait until every living node holds it, tell the result. An
 * exit code. It may ask for a confirmation first (image_guard.h). */
int image_push(struct ctl *ctl, struct image_files *files);
/* Is there room? Then hash and push, and warn of missing files; the list is put in order. Unless it is NULL, `system_json`
 * becomes the member "system" of -o json. `origin` may be NULL. */
int image_push_list(struct ctl *ctl, const char *image, struct image_file_at *list, size_t count,
	const char *system_json, const Pxe__ImageOrigin *origin);
/* The same after image_live_begin(). If it sets live->wants_retry, list the files again and repeat both. */
int image_push_live(struct ctl *ctl, const char *image, struct image_file_at *list, size_t count,
	const char *system_json, struct image_live *live);

/* A root's files are packed, so its version has a small file with this prefix for each secret in them. That
 * file has two lines: the secret's path, and its kind. */
#define IMAGE_SECRETS_NOTE "root.secrets/"

/* A command with this option sets ctl->publishing. */
#define PUBLISH_OPTION                                                                                                    \
	{                                                                                                                 \
		"publish", "PATH", true,                                                                                  \
			"allow a private file, a directory of them or a pattern; a file that the image has stays allowed" \
	}

#endif
