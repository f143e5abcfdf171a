/* ctl/image/image_push.h: files as a new version of an image, on all nodes. */
#ifndef CTL_IMAGE_IMAGE_PUSH_H
#define CTL_IMAGE_IMAGE_PUSH_H

#include "ctl/image/image_files.h"

/* Which files are unpacked. */
enum image_unpack {
	IMAGE_UNPACK_BY_NAME,    /* those whose name ends like an archive's */
	IMAGE_UNPACK_BY_CONTENT, /* those, and files whose content is an ISO, tar or zip archive */
	IMAGE_UNPACK_NEVER,
};

/* What `path` names, as a directory or file that image_files_read() takes: an archive is unpacked
 * into a tree that image_source_close() removes. */
struct image_source {
	char path[4096];
	char iso[4096]; /* the ISO image that was unpacked; "": the source is something else */
	void *tree;     /* struct temp_tree; NULL: none */
};
int image_source_open(const struct ctl *ctl, const char *path, enum image_unpack unpack,
	struct image_source *ret_source);
void image_source_close(struct image_source *source);

/* Send what the cluster lacks, commit, wait until every living node holds it, tell the result. An
 * exit code. */
int image_push(struct ctl *ctl, struct image_files *files);
/* Is there room? Then hash and push, and warn of missing files; the list is put in order. Unless it is NULL, `system_json`
 * becomes the member "system" of -o json. */
int image_push_list(struct ctl *ctl, const char *image, struct image_file_at *list, size_t count,
	const char *system_json);

#endif
