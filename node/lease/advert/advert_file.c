#include "node/lease/advert/advert_file.h"

#include "node/log/log.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_BYTES_MAX (1u << 20)
#define ERROR_BYTES    256

struct advert_file {
	uv_loop_t *loop;
	uv_work_t work;
	char *path;
	char *text; /* what the file has, or is about to have; the worker reads it */
	bool is_writing, is_closed;
};

static void free_file(struct advert_file *file)
{
	free(file->path);
	free(file->text);
	free(file);
}

static void write_file(uv_work_t *work)
{
	const struct advert_file *file = work->data;
	char error[ERROR_BYTES];

	if (file->text[0] == '\0')
		(void)unlink(file->path);
	else if (file_replace_text(file->path, 0600, file->text, error, sizeof error) != 0)
		log_warn(
			"cannot save the advertised prefixes, so this node could not withdraw them "
			"after a restart: %s",
			error);
}

static void on_written(uv_work_t *work, int status)
{
	struct advert_file *file = work->data;
	(void)status;

	file->is_writing = false;
	if (file->is_closed)
		free_file(file);
}

struct advert_file *advert_file_open(
	uv_loop_t *loop, const char *directory, struct advert_memory *memory)
{
	struct advert_file *file = mem_calloc(1, sizeof *file);
	char error[ERROR_BYTES];

	file->loop = loop;
	file->work.data = file;
	file->path = mem_printf("%s/adverts", directory);
	int result = file_read_text(file->path, FILE_BYTES_MAX, &file->text, error, sizeof error);
	if (result != 0)
		file->text = mem_strdup("");
	if (result != 0 && result != -ENOENT)
		log_warn("cannot load the prefixes that were advertised before the restart: %s",
			error);
	advert_memory_read(memory, file->text, uv_now(loop));
	return file;
}

void advert_file_save(struct advert_file *file, const struct advert_memory *memory)
{
	if (file->is_writing)
		return;
	char *text = advert_memory_text(memory, uv_now(file->loop));
	const bool has_changed = strcmp(text, file->text) != 0;

	free(file->text);
	file->text = text;
	if (has_changed)
		file->is_writing =
			uv_queue_work(file->loop, &file->work, write_file, on_written) == 0;
}

void advert_file_close(struct advert_file *file)
{
	file->is_closed = true;
	if (!file->is_writing)
		free_file(file);
}
