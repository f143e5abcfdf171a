#include "ctl/image/transfer/image_archive.h"

#include "ctl/cli/charset.h"
#include "ctl/image/media/disc.h"
#include "ctl/image/media/disc_whole.h"
#include "ctl/image/media/image_hash.h"
#include "ctl/image/media/unpack_archive.h"
#include "proto/diag/codes/image.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <locale.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool image_archive_is(const char *name)
{
	return fnmatch("?*.@(iso|tar|tar.gz|tgz|tar.xz|txz|tar.zst|tzst|tar.bz2|tbz2|zip)", name,
		       FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* The formats that begin at offset 0 come first: an archive may contain a disc image. */
static enum image_archive_kind kind_of(int fd)
{
	char magic[5];

	if (pread(fd, magic, sizeof magic, 0) == sizeof magic && memcmp(magic, "07070", 5) == 0)
		return IMAGE_ARCHIVE_NONE; /* cpio */
	if (unpack_archive_is_zip(fd))
		return IMAGE_ARCHIVE_ZIP;
	if (unpack_archive_is_tar(fd))
		return IMAGE_ARCHIVE_TAR;
	return disc_is(fd) ? IMAGE_ARCHIVE_DISC : IMAGE_ARCHIVE_NONE;
}

enum image_archive_kind image_archive_kind(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	enum image_archive_kind kind = IMAGE_ARCHIVE_NONE;

	if (fd >= 0) {
		kind = kind_of(fd);
		close(fd);
	}
	return kind;
}

static int write_entries(struct unpack *unpack, enum image_archive_kind kind)
{
	switch (kind) {
	case IMAGE_ARCHIVE_DISC: return disc_unpack(unpack);
	case IMAGE_ARCHIVE_TAR: return unpack_archive_tar(unpack);
	case IMAGE_ARCHIVE_ZIP: return unpack_archive_zip(unpack);
	case IMAGE_ARCHIVE_NONE: break;
	}
	if (unpack_archive_ends_as_zip(unpack->source_fd, unpack->source_bytes))
		return unpack_archive_zip(unpack);
	return unpack_archive_refuse(unpack);
}

static int unpack_all(struct unpack *unpack)
{
	enum image_archive_kind kind;
	struct stat st;
	int result;

	unpack->source_fd = open(unpack->source, O_RDONLY | O_CLOEXEC);
	if (unpack->source_fd < 0 || fstat(unpack->source_fd, &st) != 0)
		return image_refuse_read(unpack->ctl, unpack->source, errno);
	unpack->source_bytes = (uint64_t)st.st_size;
	unpack->root_fd = open(unpack->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (unpack->root_fd < 0)
		return unpack_refuse_write(unpack, "");
	progress_start(&unpack->progress, unpack->ctl, "unpack", unpack->source_bytes);
	kind = kind_of(unpack->source_fd);
	result = write_entries(unpack, kind);
	/* Discs that are root file systems have links to /proc and the like. */
	if (result == CTL_OK)
		result = unpack_link_finish(unpack, kind != IMAGE_ARCHIVE_DISC);
	if (result == CTL_OK)
		unpack_end(unpack);
	return result;
}

int image_archive_unpack(
	const struct ctl *ctl, const char *path, const char *directory, uint64_t room_bytes)
{
	struct unpack unpack = {.ctl = ctl,
		.source = path,
		.directory = directory,
		.source_fd = -1,
		.root_fd = -1,
		.room_bytes = room_bytes};
	/* libarchive converts names to the locale's character set: the same everywhere. */
	locale_t before = uselocale(charset_utf8_locale());
	int result;

	assert(path != NULL && directory != NULL);
	result = unpack_all(&unpack);
	unpack_link_fini(&unpack);
	if (unpack.source_fd >= 0)
		close(unpack.source_fd);
	if (unpack.root_fd >= 0)
		close(unpack.root_fd);
	uselocale(before);
	return result;
}

/* ---- the source of an image */

static bool is_unpacked(const struct ctl *ctl, const char *path, enum image_unpack unpack)
{
	if (unpack == IMAGE_UNPACK_NEVER)
		return false;
	if (image_archive_is(path))
		return true;
	if (image_archive_kind(path) == IMAGE_ARCHIVE_NONE)
		return false;
	if (unpack == IMAGE_UNPACK_BY_NAME) {
		ctl_advise(ctl, CTL_PLAIN, CODE(archive_not_unpacked),
			"%s is an archive, but its name has no archive suffix, so it is stored as "
			"one file",
			path);
	}
	return unpack == IMAGE_UNPACK_BY_CONTENT;
}

/* Some systems load a compressed ISO themselves, so it is not changed. */
static void note_compressed_iso(const struct ctl *ctl, const char *path)
{
	const char *program = disc_compressed_program(path);

	if (program != NULL)
		ctl_hint(ctl,
			"%s is a compressed ISO, which machines cannot boot. Decompress it, and "
			"push the result: %s -dc FILE > NEW.iso",
			basename(path), program);
}

int image_source_open(const struct ctl *ctl, const char *path, enum image_unpack unpack,
	struct image_source *ret_source)
{
	struct temp_tree *tree = &ret_source->tree;
	struct stat st;
	int result;

	memset(ret_source, 0, sizeof *ret_source);
	if (stat(path, &st) != 0)
		return image_refuse_read(ctl, path, errno);
	if (snprintf(ret_source->path, sizeof ret_source->path, "%s", path) >=
		(int)sizeof ret_source->path)
		return ctl_fail(ctl, CTL_USAGE, "the path is too long");
	if (S_ISREG(st.st_mode))
		note_compressed_iso(ctl, path);
	if (!S_ISREG(st.st_mode) || !is_unpacked(ctl, path, unpack))
		return CTL_OK;
	if (image_archive_kind(path) == IMAGE_ARCHIVE_DISC)
		snprintf(ret_source->iso, sizeof ret_source->iso, "%s", path);
	result = temp_tree_open(ctl, tree);
	if (result == CTL_OK)
		result = image_archive_unpack(ctl, path, tree->path, temp_tree_room(tree->path));
	snprintf(ret_source->path, sizeof ret_source->path, "%s", tree->path);
	if (result != CTL_OK)
		image_source_close(ret_source);
	return result;
}

void image_source_close(struct image_source *source)
{
	temp_tree_close(&source->tree);
}
