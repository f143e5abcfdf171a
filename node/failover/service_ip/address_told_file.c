#include "node/failover/service_ip/address_told_file.h"

#include "node/failover/service_ip/address_told.h"
#include "node/log/log.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <unistd.h>

#define FILE_BYTES_MAX (4u << 20)

struct address_told_file {
	uv_loop_t *loop;
	uv_work_t work;
	char *path;
	uint64_t digest;                      /* of the newest list; 0: it is empty */
	ProtobufCBinaryData writing, waiting; /* packed messages; data is NULL if there is none */
	bool has_failed;                      /* the worker's */
	bool is_closed;
};

static void write_file(uv_work_t *work)
{
	struct address_told_file *file = work->data;
	char error[256];

	if (file->writing.len == 0) {
		(void)unlink(file->path);
		return;
	}
	int result = file_replace(
		file->path, 0600, file->writing.data, file->writing.len, error, sizeof error);

	if (result != 0 && !file->has_failed)
		log_warn("cannot save the open connections, so their clients may hang if all nodes "
			 "fail: %s",
			error);
	file->has_failed = result != 0;
}

static void write_next(uv_work_t *work, int status)
{
	struct address_told_file *file = work->data;
	(void)status;

	free(file->writing.data);
	file->writing = file->waiting;
	file->waiting.data = NULL;
	if (file->writing.data != NULL) {
		(void)uv_queue_work(file->loop, work, write_file, write_next);
	} else if (file->is_closed) {
		free(file->path);
		free(file);
	}
}

struct address_told_file *address_told_file_open(uv_loop_t *loop, const char *directory)
{
	struct address_told_file *file = mem_calloc(1, sizeof *file);

	file->loop = loop;
	file->work.data = file;
	file->path = mem_printf("%s/connections", directory);
	return file;
}

size_t address_told_file_load(
	struct address_told_file *file, struct tcp_connection *ret_list, size_t max)
{
	char *data = NULL;
	size_t bytes = 0, count = 0;

	if (file_read(file->path, FILE_BYTES_MAX, &data, &bytes) != 0)
		return 0;
	Pxe__Connections *message = pxe__connections__unpack(NULL, bytes, (const uint8_t *)data);

	if (message != NULL)
		count = address_told_unpack(message, ret_list, max);
	pxe__connections__free_unpacked(message, NULL);
	free(data);
	file->digest = UINT64_MAX;
	return count;
}

void address_told_file_save(
	struct address_told_file *file, const struct tcp_connection *list, size_t count)
{
	Pxe__Connections message = PXE__CONNECTIONS__INIT;
	uint64_t digest = count;

	for (size_t i = 0; i < count; i++)
		digest += tcp_connection_hash(&list[i], 0);
	if (digest == file->digest)
		return;
	uint8_t *storage = mem_alloc(count * ADDRESS_TOLD_STORAGE_BYTES);

	file->digest = digest;
	address_told_pack(list, count, storage, &message);
	free(file->waiting.data);
	file->waiting.data = mem_alloc(pxe__connections__get_packed_size(&message));
	file->waiting.len = pxe__connections__pack(&message, file->waiting.data);
	free(storage);
	if (file->writing.data == NULL)
		write_next(&file->work, 0);
}

void address_told_file_close(struct address_told_file *file)
{
	file->is_closed = true;
	if (file->writing.data == NULL)
		write_next(&file->work, 0);
}
