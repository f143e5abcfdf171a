/* store/kv/kv_rescue.c: the rescue file, and the damaged database that it helps to replace.
 *
 * The rescue file holds the "meta" records with which a new database begins, as a kv_records block
 * that ends with a checksum. A database without records beside such a file counts as damaged, so a
 * crash at any step of the replacement only repeats it.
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

void kv_rescue_take(struct kv *kv, const void *block, size_t bytes)
{
	kv->rescue = mem_realloc(kv->rescue, bytes + KV_CHECKSUM_BYTES, 1);
	if (bytes > 0)
		memcpy(kv->rescue, block, bytes);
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
	else if (unlink(path) == 0)
		error = file_sync_parent(path);
	else
		error = errno == ENOENT ? 0 : -errno;
	free(path);
	if (error != 0)
		atomic_store(&kv->is_rescue_due, true);
	else
		atomic_store(&kv->has_rescue, kv->rescue_bytes > 0);
}

int kv_rescue_set_aside(const struct kv *kv, char *ret_error, size_t error_bytes)
{
	char *kept = mem_printf("%s" KV_DAMAGED_SUFFIX, kv->file);
	struct stat file;
	int error = 0;

	/* The empty file of an interrupted attempt must not replace the damaged one. */
	if (stat(kv->file, &file) != 0 ||
		(file.st_size <= EMPTY_PAGES * sysconf(_SC_PAGESIZE) && access(kept, F_OK) == 0))
		error = unlink(kv->file) == 0 || errno == ENOENT ? 0 : -errno;
	else if (rename(kv->file, kept) != 0)
		error = -errno;
	else
		(void)!truncate(kept, file.st_size); /* frees the space allocated beyond its end */
	if (error != 0)
		(void)error_set(error, ret_error, error_bytes,
			"cannot move the damaged %s to %s: %s", kv->file, kept, strerror(-error));
	free(kept);
	return error;
}
