#include "node/content/content_grubs.h"

#include "node/images/version_list.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define GRUBS_CACHED      256        /* the oldest entry is evicted */
#define GRUBS_PROGRAM_MAX (16 << 20) /* signed builds have 1 to 4 MB; a larger file is not read */

struct grubs_entry {
	uint8_t digest[32]; /* of the version */
	char *path;         /* heap; NULL: the entry is unused */
	int found;          /* 1 or 0 */
	struct boot_grub_info info;
};

struct content_grubs {
	struct boot_grub_reader reader;
	struct blob_store *blobs;
	pthread_mutex_t lock; /* of the rest; never held while reading the disk */
	struct grubs_entry entry[GRUBS_CACHED];
	size_t next;
};

/* As boot_grub_reader.read, or -ENOENT if the result is not cached. */
static int cache_find(struct content_grubs *grubs, const uint8_t digest[32], const char *path,
	struct boot_grub_info *ret_info)
{
	int found = -ENOENT;

	pthread_mutex_lock(&grubs->lock);
	for (size_t i = 0; i < GRUBS_CACHED && found < 0; i++) {
		const struct grubs_entry *entry = &grubs->entry[i];

		if (entry->path != NULL && memcmp(entry->digest, digest, 32) == 0 &&
			strcmp(entry->path, path) == 0) {
			found = entry->found;
			*ret_info = entry->info;
		}
	}
	pthread_mutex_unlock(&grubs->lock);
	return found;
}

static void cache_add(struct content_grubs *grubs, const uint8_t digest[32], const char *path,
	int found, struct boot_grub_info info)
{
	struct grubs_entry *entry;

	pthread_mutex_lock(&grubs->lock);
	entry = &grubs->entry[grubs->next++ % GRUBS_CACHED];
	free(entry->path);
	*entry = (struct grubs_entry){.path = mem_strdup(path), .found = found, .info = info};
	memcpy(entry->digest, digest, 32);
	pthread_mutex_unlock(&grubs->lock);
}

/* 1, or a negative errno. */
static int read_program(
	struct blob_store *blobs, const struct manifest_file *file, struct boot_grub_info *ret_info)
{
	uint8_t sha256[32];
	uint64_t bytes;
	char *program;
	int fd, err;

	if (file->bytes == 0 || file->bytes > GRUBS_PROGRAM_MAX) {
		*ret_info = (struct boot_grub_info){0};
		return 1;
	}
	fd = blob_open(blobs, file->sha256, &bytes);
	if (fd < 0)
		return fd;
	program = mem_alloc((size_t)file->bytes);
	err = bytes == file->bytes ? file_read_at(fd, 0, program, (size_t)bytes) : -EIO;
	if (err == 0) {
		sha256_of(program, (size_t)bytes, sha256);
		err = memcmp(sha256, file->sha256, sizeof sha256) == 0 ? 0 : -EIO;
	}
	if (err == 0)
		*ret_info = boot_grub_info_of(program, (size_t)bytes);
	else
		blob_suspect(blobs, file->sha256);
	free(program);
	close(fd);
	return err == 0 ? 1 : err;
}

static int read_grub(void *ctx, const Pxe__ImageVersion *version, const char *path,
	struct boot_grub_info *ret_info)
{
	struct content_grubs *grubs = ctx;
	struct boot_grub_info info = {0};
	struct manifest_file file;
	int found = cache_find(grubs, version->digest.data, path, ret_info);

	if (found >= 0)
		return found;
	found = version_list_find(grubs->blobs, version, path, &file);
	if (found == 1)
		found = read_program(grubs->blobs, &file, &info);
	if (found < 0)
		return found;
	cache_add(grubs, version->digest.data, path, found, info);
	*ret_info = info;
	return found;
}

struct boot_grub_reader *content_grubs_new(struct blob_store *blobs)
{
	struct content_grubs *grubs = mem_calloc(1, sizeof *grubs);

	grubs->reader = (struct boot_grub_reader){read_grub, grubs};
	grubs->blobs = blobs;
	pthread_mutex_init(&grubs->lock, NULL);
	return &grubs->reader;
}

void content_grubs_free(struct boot_grub_reader *reader)
{
	struct content_grubs *grubs = reader->ctx;

	for (size_t i = 0; i < GRUBS_CACHED; i++)
		free(grubs->entry[i].path);
	pthread_mutex_destroy(&grubs->lock);
	free(grubs);
}
