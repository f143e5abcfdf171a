/* ctl/image/transfer/image_files.h: a directory or file as an image version: its files, their SHA-256, the digest
 * that names the whole. Blocks on the disk. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_FILES_H
#define CTL_IMAGE_TRANSFER_IMAGE_FILES_H

#include "ctl/image/media/image_hash.h"

#define IMAGE_TFTP_ROOT "tftp"

/* What has happened to a file during a live push (image_live.h). */
struct image_churn {
	bool is_stale;   /* it has changed or vanished, so its hash is wrong */
	bool is_kept;    /* its hash is that of the published version */
	bool is_partial; /* it is an ISO that is still being copied */
	unsigned rereads;
};

struct image_files {
	Pxe__ImageVersion *version; /* image, digest, files in byte order of their paths, bytes */
	char **sources;             /* where each file is, parallel to version->files */
	struct image_stamp *stamps; /* what each was when it was hashed */
	bool *is_download;          /* as in struct image_file_at */
	struct image_churn *churn;  /* NULL: a file that changes is an error */
	bool is_derived;            /* pxectl has made the files from images that are published */
};

/* A file by the path that it has in the image, and where it is now. */
struct image_file_at {
	char *path, *source;
	uint64_t bytes;
	bool is_download; /* it was downloaded or uploaded by itself, and not in an archive */
};
/* patterns: keep only files whose path or last name matches one of them; none: all. Symbolic links
 * are followed in the directory, unless they lead in a circle; a file that is outside
 * of it refuses the whole. CTL_OK, or an exit code after telling. */
int image_files_find(const struct ctl *ctl, const char *path, const char *const *patterns,
	size_t pattern_count, struct image_file_at **ret_list, size_t *ret_count);
/* Appends copies of the strings to a heap array. */
void image_files_add(struct image_file_at **list, size_t *count, const char *path,
	const char *source, uint64_t bytes);
/* By path. */
void image_files_sort(struct image_file_at *list, size_t count);
/* In every case. */
void image_files_free_list(struct image_file_at *list, size_t count);
/* What an image may not hold is refused before anything is hashed. */
int image_files_of(const struct ctl *ctl, const char *image, struct image_file_at *list,
	size_t count, struct image_files *ret_files);
/* The same with cached hashes, and with `churn`. */
int image_files_of_live(const struct ctl *ctl, const char *image, struct image_file_at *list,
	size_t count, struct image_files *ret_files);
bool image_files_are_stale(const struct image_files *files);
/* Sets the digest from the files. */
int image_files_name(const struct ctl *ctl, Pxe__ImageVersion *version);
/* Returns the file with exactly this path, or NULL. The version may be NULL. */
const Pxe__ImageFile *image_files_look_up(const Pxe__ImageVersion *version, const char *path);
/* image_files_find() and image_files_of(). */
int image_files_read(
	const struct ctl *ctl, const char *image, const char *path, struct image_files *ret_files);
void image_files_fini(struct image_files *files);

#endif
