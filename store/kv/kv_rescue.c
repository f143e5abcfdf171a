/* store/kv/kv_rescue.c: the rescue file, and the damaged database that it helps to replace.
 *
 * The rescue file holds the "meta" records with which a new database begins, as a kv_records block
 * that ends with a checksum. A database without records beside such a file counts as damaged, so a
 * crash at any step of the replacement only repeats it.
 *
 * The database that was set aside may be the cluster's last copy, because all nodes can find damage at
 * once. It is replaced only if the file HEALED_NAME shows that this node has had the whole state since.
 * Of the databases that are set aside before that, the largest is kept beside it.
 */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "store/kv/kv_internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RESCUE_NAME      "rescue"
#define HEALED_NAME      "healed"
#define SECOND_SUFFIX    KV_DAMAGED_SUFFIX ".2"
#define RESCUE_MAX_BYTES ((size_t)1 << 20)
#define EMPTY_PAGES      4 /* of a database that holds only its format */

bool kv_rescue_read(const struct kv *kv, struct kv_records *ret_records)
{
	char *path = mem_printf("%s/" RESCUE_NAME, kv->directory), *data = NULL;
	struct kv_record file = {.key = NULL};
	const int error = file_read(path, RESCUE_MAX_BYTES, &data, &file.value_bytes);

	free(path);
	if (error != 0)
		return false;
	file.value = (uint8_t *)data;
	if (!kv_checksum_verify(KV_NO_TABLE, &file)) {
		free(data);
		return false;
	}
	*ret_records = (struct kv_records){(uint8_t *)data, file.value_bytes, file.value_bytes};
	return true;
}

void kv_rescue_take(struct kv *kv, const struct kv_op *op)
{
	const size_t bytes = op->value_bytes;

	kv->is_healing = op->type != 0;
	kv->rescue = mem_realloc(kv->rescue, bytes + KV_CHECKSUM_BYTES, 1);
	if (bytes > 0)
		memcpy(kv->rescue, op->value, bytes);
	(void)kv_checksum_append(KV_NO_TABLE, NULL, 0, kv->rescue, bytes);
	kv->rescue_bytes = bytes;
	atomic_store(&kv->is_rescue_due, true);
}

void kv_rescue_check(struct kv *kv)
{
	struct kv_records records = {0};

	if (atomic_load(&kv->has_rescue) && !kv_rescue_read(kv, &records)) {
		atomic_store(&kv->has_rescue, false);
		atomic_store(&kv->is_rescue_due, true);
	}
	kv_records_fini(&records);
}

static int remove_durably(const char *path)
{
	if (unlink(path) == 0)
		return file_sync_parent(path);
	return errno == ENOENT ? 0 : -errno;
}

/* A failure only keeps a damaged file for longer. */
static void mark_healed(const struct kv *kv)
{
	char *kept = mem_printf("%s" KV_DAMAGED_SUFFIX, kv->file);
	char *healed = mem_printf("%s/" HEALED_NAME, kv->directory), unused[1];

	if (access(kept, F_OK) == 0 && access(healed, F_OK) != 0)
		(void)!file_replace(healed, 0640, "", 0, unused, sizeof unused);
	free(healed);
	free(kept);
}

void kv_rescue_write(struct kv *kv)
{
	char unused[1];
	int error;

	if (kv->rescue == NULL || !atomic_exchange(&kv->is_rescue_due, false))
		return;
	char *path = mem_printf("%s/" RESCUE_NAME, kv->directory);

	if (kv->rescue_bytes > 0)
		error = file_replace(path, 0640, kv->rescue, kv->rescue_bytes + KV_CHECKSUM_BYTES,
			unused, sizeof unused);
	else
		error = remove_durably(path);
	free(path);
	if (error != 0)
		atomic_store(&kv->is_rescue_due, true);
	else
		atomic_store(&kv->has_rescue, kv->rescue_bytes > 0);
	if (!kv->is_healing)
		mark_healed(kv);
}

/* Gives the database this name, unless a file that is at least as large has it. */
static int keep_larger(const char *database, off_t bytes, const char *name)
{
	struct stat other;

	if (stat(name, &other) == 0 && other.st_size >= bytes)
		return remove_durably(database);
	if (rename(database, name) != 0)
		return -errno;
	(void)!truncate(name, bytes); /* frees the space allocated beyond its end */
	return file_sync_parent(name);
}

static int move_database(
	const char *database, const char *kept, const char *second, const char *healed)
{
	struct stat file;
	int error = 0;

	if (stat(database, &file) != 0)
		return errno == ENOENT ? remove_durably(healed) : -errno;
	const bool is_empty = file.st_size <= EMPTY_PAGES * sysconf(_SC_PAGESIZE);

	if (!is_empty && access(healed, F_OK) == 0) {
		(void)unlink(second);
		error = remove_durably(kept);
	}
	if (error == 0)
		error = remove_durably(healed);
	if (error != 0)
		return error;
	const bool is_first = access(kept, F_OK) != 0 && errno == ENOENT;

	return keep_larger(database, file.st_size, is_first || is_empty ? kept : second);
}

int kv_rescue_set_aside(const struct kv *kv, char *ret_error, size_t error_bytes)
{
	char *kept = mem_printf("%s" KV_DAMAGED_SUFFIX, kv->file);
	char *second = mem_printf("%s" SECOND_SUFFIX, kv->file);
	char *healed = mem_printf("%s/" HEALED_NAME, kv->directory);
	const int error = move_database(kv->file, kept, second, healed);

	if (error != 0)
		(void)error_set(error, ret_error, error_bytes,
			"cannot move the damaged %s to %s: %s", kv->file, kept, strerror(-error));
	free(healed);
	free(second);
	free(kept);
	return error;
}
