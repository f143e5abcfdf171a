/* The generated parts of an initramfs with named files; node/boot/boot_initrd.h explains how they
 * fit together. The format is cpio's "newc", as in Linux's "initramfs buffer format". */
#include "node/content/content_impl.h"
#include "proto/rule/initrd.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CPIO_ALIGN          4u
#define CPIO_HEAD_ALIGN     4096u /* iPXE starts each initrd at such a boundary */
#define CPIO_MODE_FILE      0100644u
#define CPIO_MODE_DIRECTORY 040755u

/* Bytes that are being written. */
struct archive {
	FILE *out;
	char *data;
	size_t bytes;
};

static void archive_open(struct archive *archive)
{
	archive->out = open_memstream(&archive->data, &archive->bytes);
	if (archive->out == NULL)
		abort();
}

static void archive_close(struct archive *archive)
{
	if (fclose(archive->out) != 0)
		abort();
}

static size_t gap(uint64_t bytes, size_t align)
{
	return (size_t)((align - bytes % align) % align);
}

static void put_zeros(FILE *out, size_t count)
{
	for (size_t i = 0; i < count; i++)
		fputc(0, out);
}

/* Owned by root, with one link and a time of 0, so that all nodes write the same bytes. */
static void put_entry(FILE *out, const char *name, size_t name_bytes, unsigned mode, uint32_t bytes)
{
	fprintf(out, "070701%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%.*s", 0u, mode, 0u,
		0u, 1u, 0u, (unsigned)bytes, 0u, 0u, 0u, 0u, (unsigned)name_bytes + 1, 0u,
		(int)name_bytes, name);
	fputc(0, out);
	put_zeros(out, gap((uint64_t)ftell(out), CPIO_ALIGN));
}

/* The kernel creates no missing directories, and it replaces a symbolic link such as /lib by a
 * directory of the same name. A name that ends in '/' makes it follow the link instead. */
static void put_head(FILE *out, const char *name, uint32_t bytes)
{
	for (const char *at = strchr(name, '/'); at != NULL; at = strchr(at + 1, '/'))
		put_entry(out, name, (size_t)(at + 1 - name), CPIO_MODE_DIRECTORY, 0);
	put_entry(out, name, strlen(name), CPIO_MODE_FILE, bytes);
}

/* The kernel skips zeros between archives, so the padding goes in front. */
static void put_padded_head(FILE *out, const char *name, uint32_t bytes)
{
	struct archive head;

	archive_open(&head);
	put_head(head.out, name, bytes);
	archive_close(&head);
	put_zeros(out, gap(head.bytes, CPIO_HEAD_ALIGN));
	fwrite(head.data, 1, head.bytes, out);
	free(head.data);
}

static void put_whole(FILE *out, const char *name, const struct content *content)
{
	static const char trailer[] = "TRAILER!!!";

	put_head(out, name, (uint32_t)content->bytes);
	fwrite(content->text, 1, (size_t)content->bytes, out);
	put_zeros(out, gap(content->bytes, CPIO_ALIGN));
	put_entry(out, trailer, sizeof trailer - 1, 0, 0);
}

/* The content takes over the archive's bytes. */
static void set_archive(struct content *content, struct archive *archive)
{
	archive_close(archive);
	free(content->text);
	content->kind = CONTENT_TEXT;
	content->text = archive->data;
	content->bytes = archive->bytes;
	content->media_type = "application/octet-stream";
	content->stage = PXE__BOOT_STAGE__STAGE_INITRD;
	content_hash_text(content);
}

static int open_of_file(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	const struct content_path nothing = {.kind = CONTENT_NAME_FILE};
	struct content_boot boot;
	struct archive archive;
	uint8_t digest[32];
	int err = content_find_file(source, state, request, path, digest, content);

	if (err != 0 || content->kind != CONTENT_FILE)
		return err;
	if (path->part == CONTENT_PART_HEAD && content->bytes > INITRD_FILE_MAX)
		return -ENOENT;
	content_boot_init(&boot, source, state, request, &nothing);
	boot.client.goes_on = true;
	content_boot_choose(&boot);
	content_boot_name(&boot, content);
	archive_open(&archive);
	if (path->part == CONTENT_PART_HEAD)
		put_padded_head(archive.out, path->name, (uint32_t)content->bytes);
	else /* never empty, which some loaders take for an error */
		put_zeros(archive.out, CPIO_ALIGN + gap(content->bytes, CPIO_ALIGN));
	set_archive(content, &archive);
	return 0;
}

int content_open_initrd(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct archive archive;
	int err;

	if (path->part == CONTENT_PART_HEAD || path->part == CONTENT_PART_PAD)
		return open_of_file(source, state, request, path, content);
	err = content_open_template(source, state, request, path, content);
	if (err != 0 || content->kind != CONTENT_TEXT)
		return err;
	content->stage = PXE__BOOT_STAGE__STAGE_INITRD;
	if (path->part == CONTENT_PART_CPIO) {
		archive_open(&archive);
		put_whole(archive.out, path->name, content);
		set_archive(content, &archive);
	}
	return 0;
}
