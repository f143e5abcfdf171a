#include "node/files/content/cache/content_inspector.h"

#include "node/files/content/cache/content_configs.h"
#include "node/files/images/version_list.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/rule/profile/erases.h"
#include "proto/template/template.h"
#include "store/blob/blob_watch.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define INSPECTOR_CACHED   256 /* the oldest entry is evicted */
#define INSPECTOR_STALL_MS 2000
#define INSPECTOR_PROGRAM_MAX                                                                      \
	(16 << 20) /* signed builds have 1 to 4 MB; a larger file is not read */
#define INSPECTOR_SCRIPT_MAX (1 << 20)
/* An ISO is too large to verify here. A result from a corrupt copy must not outlast its repair. */
#define INSPECTOR_ISO_MS (10u * 60 * 1000)

enum inspector_kind { INSPECTOR_GRUB, INSPECTOR_ISO, INSPECTOR_SIGN, INSPECTOR_SCRIPT };

union inspector_info {
	struct boot_grub_info grub;
	struct el_torito disc;
	const char *sign;
	bool is_script;
};

struct inspector_entry {
	uint8_t digest[32]; /* of the version */
	char *path;         /* heap; NULL: the entry is unused */
	int found;          /* 1 or 0 */
	enum inspector_kind kind;
	uint64_t until_ms;
	union inspector_info info;
};

struct content_inspector {
	struct boot_inspector reader;
	struct blob_store *blobs;
	struct content_configs *configs;
	pthread_mutex_t lock; /* of the rest; never held while reading the disk */
	struct inspector_entry entry[INSPECTOR_CACHED];
	size_t next;
};

/* As the functions of struct boot_inspector, or -ENOENT if the result is not cached. */
static int cache_find(struct content_inspector *inspector, const uint8_t digest[32],
	const char *path, enum inspector_kind kind, union inspector_info *ret_info)
{
	uint64_t now_ms = clock_now_ms();
	int found = -ENOENT;

	pthread_mutex_lock(&inspector->lock);
	for (size_t i = 0; i < INSPECTOR_CACHED && found < 0; i++) {
		const struct inspector_entry *entry = &inspector->entry[i];

		if (now_ms < entry->until_ms && entry->kind == kind &&
			memcmp(entry->digest, digest, 32) == 0 && strcmp(entry->path, path) == 0) {
			found = entry->found;
			*ret_info = entry->info;
		}
	}
	pthread_mutex_unlock(&inspector->lock);
	return found;
}

static void cache_add(struct content_inspector *inspector, const uint8_t digest[32],
	const char *path, enum inspector_kind kind, int found, union inspector_info info)
{
	uint64_t until_ms = kind == INSPECTOR_ISO ? clock_now_ms() + INSPECTOR_ISO_MS : UINT64_MAX;
	struct inspector_entry *entry;

	pthread_mutex_lock(&inspector->lock);
	entry = &inspector->entry[inspector->next++ % INSPECTOR_CACHED];
	free(entry->path);
	*entry = (struct inspector_entry){.path = mem_strdup(path),
		.found = found,
		.kind = kind,
		.until_ms = until_ms,
		.info = info};
	memcpy(entry->digest, digest, 32);
	pthread_mutex_unlock(&inspector->lock);
}

/* Returns 0 and the verified content with a final NUL, on the heap, or a negative errno. */
static int read_whole(struct blob_store *blobs, const struct manifest_file *file, char **ret_data)
{
	uint8_t sha256[32];
	uint64_t bytes;
	const int fd = blob_open(blobs, file->sha256, &bytes);

	if (fd < 0)
		return fd;
	char *data = mem_alloc((size_t)file->bytes + 1);
	int err = bytes == file->bytes ? blob_read_at(fd, 0, data, (size_t)bytes) : -EIO;

	close(fd);
	if (err == 0) {
		sha256_of(data, (size_t)bytes, sha256);
		err = memcmp(sha256, file->sha256, sizeof sha256) == 0 ? 0 : -EIO;
	}
	if (err != 0) {
		blob_suspect(blobs, file->sha256);
		free(data);
		return err;
	}
	data[bytes] = '\0';
	*ret_data = data;
	return 0;
}

/* For all kinds but INSPECTOR_ISO. `info` is zeroed, and stays so for a file that is empty or too large.
 * 1, or a negative errno. */
static int read_content(struct blob_store *blobs, const struct manifest_file *file,
	enum inspector_kind kind, union inspector_info *info)
{
	static const uint64_t max_bytes[] = {[INSPECTOR_GRUB] = INSPECTOR_PROGRAM_MAX,
		[INSPECTOR_SIGN] = ERASES_FILE_MAX,
		[INSPECTOR_SCRIPT] = INSPECTOR_SCRIPT_MAX};
	char *data = NULL;

	if (file->bytes == 0 || file->bytes > max_bytes[kind])
		return 1;
	const int err = read_whole(blobs, file, &data);

	if (err != 0)
		return err;
	if (kind == INSPECTOR_GRUB)
		info->grub = boot_grub_info_of(data, (size_t)file->bytes);
	else if (kind == INSPECTOR_SCRIPT)
		info->is_script =
			strncmp(data, "#!ipxe", 6) == 0 || strncmp(data, "#!gpxe", 6) == 0;
	else if (strlen(data) == file->bytes) /* a file with a NUL is not a text */
		info->sign = erases_sign_in(data);
	free(data);
	return 1;
}

struct iso_file {
	int fd;
	uint64_t bytes;
	int err; /* of a read within the file */
};

static bool on_iso_read(void *ctx, uint64_t offset, void *ret_data, size_t bytes)
{
	struct iso_file *iso = ctx;

	if (iso->err != 0 || offset + bytes > iso->bytes)
		return false;
	iso->err = blob_read_at(iso->fd, offset, ret_data, bytes);
	return iso->err == 0;
}

/* 1, or a negative errno. */
static int read_catalogue(
	struct blob_store *blobs, const struct manifest_file *file, struct el_torito *ret_disc)
{
	uint64_t stored_bytes;
	struct iso_file iso = {
		.fd = blob_open(blobs, file->sha256, &stored_bytes), .bytes = file->bytes};

	if (iso.fd < 0)
		return iso.fd;
	*ret_disc = el_torito_read(&(struct efi_fat_input){on_iso_read, &iso});
	close(iso.fd);
	return iso.err == 0 ? 1 : iso.err;
}

static int inspect(struct content_inspector *inspector, const Pxe__ImageVersion *version,
	const char *path, enum inspector_kind kind, union inspector_info *ret_info)
{
	struct manifest_file file;
	int found = cache_find(inspector, version->digest.data, path, kind, ret_info);

	if (found >= 0)
		return found;
	memset(ret_info, 0, sizeof *ret_info);
	if (blob_watch_wait_ms() >= INSPECTOR_STALL_MS)
		return -EIO; /* the caller may be the event loop, which must not hang too */
	found = version_list_find(inspector->blobs, version, path, &file);
	if (found == 1)
		found = kind == INSPECTOR_ISO
				? read_catalogue(inspector->blobs, &file, &ret_info->disc)
				: read_content(inspector->blobs, &file, kind, ret_info);
	if (found >= 0)
		cache_add(inspector, version->digest.data, path, kind, found, *ret_info);
	return found;
}

static int read_grub(void *ctx, const Pxe__ImageVersion *version, const char *path,
	struct boot_grub_info *ret_info)
{
	union inspector_info info;
	int found = inspect(ctx, version, path, INSPECTOR_GRUB, &info);

	if (found >= 0)
		*ret_info = info.grub;
	return found;
}

static int read_iso(
	void *ctx, const Pxe__ImageVersion *version, const char *path, struct el_torito *ret_disc)
{
	union inspector_info info;
	int found = inspect(ctx, version, path, INSPECTOR_ISO, &info);

	if (found >= 0)
		*ret_disc = info.disc;
	return found;
}

static int read_sign(
	void *ctx, const Pxe__ImageVersion *version, const char *path, const char **ret_sign)
{
	union inspector_info info;
	int found = inspect(ctx, version, path, INSPECTOR_SIGN, &info);

	if (found == 1)
		*ret_sign = info.sign;
	return found;
}

static int read_script(
	void *ctx, const Pxe__ImageVersion *version, const char *path, bool *ret_is_script)
{
	union inspector_info info;
	int found = inspect(ctx, version, path, INSPECTOR_SCRIPT, &info);

	if (found == 1)
		*ret_is_script = info.is_script;
	return found;
}

static int read_tree(void *ctx, const Pxe__ImageVersion *version, const Pxe__Profile *profile,
	const struct boot_tree_machine *machine, const char **ret_sign)
{
	const struct content_inspector *inspector = ctx;

	return content_configs_sign(inspector->configs, version, profile, machine, ret_sign);
}

static char *read_text(void *ctx, const Pxe__ImageVersion *version, const char *path)
{
	const struct content_inspector *inspector = ctx;
	struct manifest_file file;
	char *text = NULL;

	if (blob_watch_wait_ms() < INSPECTOR_STALL_MS &&
		version_list_find(inspector->blobs, version, path, &file) == 1 &&
		file.bytes <= TEMPLATE_SYSTEM_MAX)
		(void)read_whole(inspector->blobs, &file, &text);
	return text;
}

struct boot_inspector *content_inspector_new(struct blob_store *blobs)
{
	struct content_inspector *inspector = mem_calloc(1, sizeof *inspector);

	inspector->reader = (struct boot_inspector){
		read_grub, read_iso, read_sign, read_script, read_tree, read_text, inspector};
	inspector->configs = content_configs_new(blobs, read_whole);
	inspector->blobs = blobs;
	pthread_mutex_init(&inspector->lock, NULL);
	return &inspector->reader;
}

void content_inspector_free(struct boot_inspector *reader)
{
	struct content_inspector *inspector = reader->ctx;

	for (size_t i = 0; i < INSPECTOR_CACHED; i++)
		free(inspector->entry[i].path);
	content_configs_free(inspector->configs);
	pthread_mutex_destroy(&inspector->lock);
	free(inspector);
}
