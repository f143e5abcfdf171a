#include "ctl/image/root/root_pack.h"

#include "ctl/cli/progress.h"
#include "ctl/image/root/root_added.h"
#include "ctl/image/root/root_path.h"
#include "proto/base/mem.h"
#include "proto/host/process.h"

#include <archive.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define PACK_BUFFER_BYTES (256 * 1024)
#define PACK_SAID_BYTES   600

struct packing {
	const struct ctl *ctl;
	struct root_source *source;
	const struct root_pack *pack;
	struct archive *writer;
	struct archive_entry_linkresolver *links;
	struct progress progress;
	int to_program; /* socket */
	int said;       /* what it writes, in memory: the disk may be full */
	char *buffer;
	bool told_keys;
	char error[200]; /* of libarchive */
};

/* ---- mksquashfs */

int root_pack_check(const struct ctl *ctl)
{
	const char *path = getenv("PATH");
	char program[512];

	path = path != NULL ? path : "/usr/bin:/bin";
	for (const char *folder = path; *folder != '\0';) {
		size_t bytes = strcspn(folder, ":");
		snprintf(program, sizeof program, "%.*s/mksquashfs", (int)bytes, folder);
		if (access(program, X_OK) == 0)
			return CTL_OK;
		folder += bytes + (folder[bytes] == ':');
	}
	return ctl_fail(ctl, CTL_REFUSED,
		"mksquashfs is not installed; it is needed to pack a root file system. Install "
		"the package squashfs-tools");
}

/* `/` must be root's: to who is not, mksquashfs gives it to the caller, but for a user namespace.
 */
static int start_program(const struct packing *packing, int input, pid_t *ret_pid)
{
	const struct root_pack *pack = packing->pack;
	const char *const words[] = {"unshare", "--map-root-user", "mksquashfs", "-", pack->out,
		"-tar", "-comp", pack->zstd ? "zstd" : "gzip", "-Xcompression-level",
		pack->zstd ? "3" : "6", "-b", "256K", "-root-mode", "755", "-noappend",
		"-no-progress", "-quiet", NULL};
	const char *const *argv = geteuid() == 0 ? words + 2 : words;
	char newest[32];
	int error;

	/* The time of the file system, and the latest of a file in it. */
	snprintf(newest, sizeof newest, "%" PRIu64, pack->newest_s);
	setenv("SOURCE_DATE_EPOCH", newest, 1);
	error = process_start(argv, NULL, input, packing->said, packing->said, ret_pid);
	return error == 0 ? CTL_OK
			  : ctl_fail(packing->ctl, CTL_REFUSED, "cannot start %s: %s", argv[0],
				    strerror(-error));
}

/* The last line that it wrote; why it failed is there. */
static char *last_said(const struct packing *packing, char ret_text[PACK_SAID_BYTES])
{
	off_t end = lseek(packing->said, 0, SEEK_END);
	ssize_t got = pread(packing->said, ret_text, PACK_SAID_BYTES - 1,
		end < PACK_SAID_BYTES ? 0 : end - PACK_SAID_BYTES + 1);
	char *line;

	ret_text[got > 0 ? got : 0] = '\0';
	for (got--; got >= 0 && (ret_text[got] == '\n' || ret_text[got] == '\r'); got--)
		ret_text[got] = '\0';
	line = strrchr(ret_text, '\n');
	return line != NULL ? line + 1 : ret_text;
}

static int end_program(const struct packing *packing, pid_t pid)
{
	char text[PACK_SAID_BYTES];
	const char *said;

	if (process_wait(pid) == 0)
		return CTL_OK;
	said = last_said(packing, text);
	return ctl_fail(packing->ctl, CTL_REFUSED, "mksquashfs failed: %s%s", said,
		strstr(text, "No space left") != NULL ? "; choose another directory with TMPDIR=DIR"
						      : "");
}

/* ---- entries */

static la_ssize_t to_program(struct archive *writer, void *ctx, const void *data, size_t bytes)
{
	const struct packing *packing = ctx;
	ssize_t sent;

	while ((sent = send(packing->to_program, data, bytes, MSG_NOSIGNAL)) < 0 &&
		errno == EINTR) {
	}
	if (sent < 0)
		archive_set_error(writer, errno, "mksquashfs has exited");
	return sent;
}

/* Whatever differs when the same tree is read twice goes. */
static void make_plain(struct archive_entry *entry)
{
	archive_entry_set_mtime(entry, archive_entry_mtime(entry), 0);
	archive_entry_unset_atime(entry);
	archive_entry_unset_ctime(entry);
	archive_entry_unset_birthtime(entry);
	archive_entry_sparse_clear(entry);
}

/* CTL_REFUSED untold: mksquashfs has ended, and says why. */
static int put_entry(struct packing *packing, struct archive_entry *entry)
{
	ssize_t got = 0;

	make_plain(entry);
	if (archive_write_header(packing->writer, entry) < ARCHIVE_WARN)
		return CTL_REFUSED;
	if (archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry) != NULL)
		return CTL_OK;
	while ((got = root_source_read(packing->source, packing->buffer, PACK_BUFFER_BYTES)) > 0) {
		if (archive_write_data(packing->writer, packing->buffer, (size_t)got) < 0)
			return CTL_REFUSED;
		progress_add(&packing->progress, (uint64_t)got);
	}
	return got == 0 ? CTL_OK : CTL_USAGE;
}

/* False: with a note, if its loss may matter. */
static bool is_kept(struct packing *packing, struct archive_entry *entry)
{
	const char *path = archive_entry_pathname(entry), *hard = archive_entry_hardlink(entry);
	enum root_fate fate = root_path_fate(path, archive_entry_filetype(entry) == AE_IFDIR);

	if (fate == ROOT_SECRET && !packing->told_keys) {
		packing->told_keys = true;
		ctl_note(packing->ctl, "left out: SSH host keys%s",
			!packing->pack->makes_keys ? ""
			: packing->pack->has_client
				? "; the cluster gives each machine its own"
				: "; each machine generates its own at every boot");
	} else if (fate == ROOT_KEPT && hard != NULL && root_path_fate(hard, false) != ROOT_KEPT) {
		ctl_note(packing->ctl, "left out: %s: a link to %s, which is left out", path, hard);
		return false;
	} else if (fate == ROOT_KEPT && archive_entry_filetype(entry) == AE_IFSOCK) {
		ctl_note(packing->ctl, "left out: %s: a socket", path);
		return false;
	}
	return fate == ROOT_KEPT;
}

static int put_tree(struct packing *packing)
{
	struct archive_entry *entry, *later = NULL;
	int result = CTL_OK;

	while (result == CTL_OK && (result = root_source_next(packing->source, &entry)) == CTL_OK &&
		entry != NULL) {
		if (!is_kept(packing, entry))
			continue;
		archive_entry_linkify(packing->links, &entry, &later);
		result = put_entry(packing, entry);
	}
	return result;
}

/* ---- what is added */

/* A file with a text, or a link to it. */
static bool add(struct packing *packing, const char *path, unsigned mode, const char *text,
	const char *target)
{
	struct archive_entry *entry = mem_check(archive_entry_new());
	size_t bytes = text != NULL ? strlen(text) : 0;
	bool done;

	archive_entry_set_pathname(entry, path);
	archive_entry_set_mode(entry, mode);
	archive_entry_set_mtime(entry, (time_t)packing->pack->newest_s, 0);
	archive_entry_set_size(entry, (int64_t)bytes);
	if (target != NULL)
		archive_entry_set_symlink(entry, target);
	done = archive_write_header(packing->writer, entry) >= ARCHIVE_WARN &&
	       (bytes == 0 || archive_write_data(packing->writer, text, bytes) >= 0);
	archive_entry_free(entry);
	return done;
}

/* An empty /etc/machine-id: systemd makes one at each start, and takes none of them for the first
 * one, at which it would ask questions. An empty /etc/hostname: once a network manager starts
 * systemd-hostnamed, the name in that file would replace the machine's own. */
static int put_own(struct packing *packing)
{
	bool done = add(packing, "etc/machine-id", AE_IFREG | 0444, NULL, NULL) &&
		    add(packing, "etc/hostname", AE_IFREG | 0644, NULL, NULL);
	const struct root_pack *pack = packing->pack;
	const struct root_added_file *file;

	for (size_t i = 0; done && pack->has_systemd && (file = root_added_file(i)) != NULL; i++) {
		if ((file->when == ROOT_ADDED_FOR_SSH && !pack->makes_keys) ||
			(file->when == ROOT_ADDED_FOR_CLIENT && !pack->has_client))
			continue;
		done = file->mode != 0
			       ? add(packing, file->path, AE_IFREG | file->mode, file->text, NULL)
			       : add(packing, file->path, AE_IFLNK | 0777, NULL, file->text);
	}
	return done ? CTL_OK : CTL_REFUSED;
}

static int put_all(struct packing *packing)
{
	int result;

	packing->writer = mem_check(archive_write_new());
	packing->links = mem_check(archive_entry_linkresolver_new());
	packing->buffer = mem_alloc(PACK_BUFFER_BYTES);
	archive_write_set_format_pax_restricted(packing->writer);
	archive_entry_linkresolver_set_strategy(packing->links, archive_format(packing->writer));
	progress_start(&packing->progress, packing->ctl, "pack", packing->pack->bytes);
	result = archive_write_open(packing->writer, packing, NULL, to_program, NULL) == ARCHIVE_OK
			 ? put_tree(packing)
			 : CTL_REFUSED;
	if (result == CTL_OK)
		result = put_own(packing);
	if (result == CTL_OK) {
		result = archive_write_close(packing->writer) == ARCHIVE_OK ? CTL_OK : CTL_REFUSED;
		progress_end(&packing->progress);
	}
	if (result == CTL_REFUSED && archive_error_string(packing->writer) != NULL) {
		snprintf(packing->error, sizeof packing->error, "%s",
			archive_error_string(packing->writer));
	}
	archive_write_fail(packing->writer); /* does nothing after a close in order */
	archive_write_free(packing->writer);
	archive_entry_linkresolver_free(packing->links);
	free(packing->buffer);
	return result;
}

/* The program's end of the socket is closed here as soon as it has it. */
static int run(struct packing *packing)
{
	int ends[2], result, ended;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
		return ctl_fail(
			packing->ctl, CTL_REFUSED, "cannot start mksquashfs: %s", strerror(errno));
	}
	packing->to_program = ends[1];
	result = start_program(packing, ends[0], &pid);
	close(ends[0]);
	if (result != CTL_OK) {
		close(ends[1]);
		return result;
	}
	result = put_all(packing);
	if (result == CTL_USAGE)
		kill(pid, SIGKILL); /* what is wrong with the tree has been told */
	close(ends[1]);
	if (result == CTL_USAGE) {
		(void)process_wait(pid);
		return result;
	}
	ended = end_program(packing, pid);
	return ended != CTL_OK || result == CTL_OK
		       ? ended
		       : ctl_fail(packing->ctl, CTL_REFUSED,
				 "the tree cannot be written as a tar archive: %s", packing->error);
}

int root_pack(const struct ctl *ctl, struct root_source *source, const struct root_pack *pack)
{
	struct packing packing = {.ctl = ctl, .source = source, .pack = pack};
	int result;

	packing.said = memfd_create("mksquashfs", MFD_CLOEXEC);
	if (packing.said < 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot start mksquashfs: %s", strerror(errno));
	result = run(&packing);
	close(packing.said);
	return result;
}
