#include "ctl/backup/backup_folder.h"

#include "ctl/cli/directory.h"

#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FOLDER_LOCK   ".backup-lock"
#define FOLDER_SEALED "sealed"
#define HEADER_BYTES  4096                              /* a header is shorter */
#define STAMP_FORM    "-99999999T999999Z" BACKUP_SUFFIX /* 9: any digit */

/* ---- names */

char *backup_folder_file(const char *folder, const struct seal_key *key, const uint8_t sha256[32],
	char path[PATH_MAX])
{
	uint8_t name[32];
	char digits[65];

	if (key != NULL)
		seal_name(key, sha256, name);
	text_hex_format(key != NULL ? name : sha256, 32, digits, sizeof digits);
	snprintf(path, PATH_MAX, "%.3071s/files/%.2s/%s%s", folder, digits, digits,
		key != NULL ? ".sealed" : "");
	return path;
}

bool backup_folder_has(
	const char *folder, const struct seal_key *key, const struct backup_blob *blob)
{
	uint64_t bytes = key != NULL ? seal_file_bytes(blob->bytes) : blob->bytes;
	char path[PATH_MAX];
	struct stat st;

	return stat(backup_folder_file(folder, key, blob->sha256, path), &st) == 0 &&
	       S_ISREG(st.st_mode) && (uint64_t)st.st_size == bytes;
}

char *backup_folder_no_images(const char *folder, const char *name, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%.3071s/.%.255s.no-images", folder, name);
	return path;
}

/* "-20261122T021500Z.pxb" at the end of a name; NULL: there is none. */
static const char *stamp_of(const char *name)
{
	size_t bytes = strlen(name), stamp = sizeof STAMP_FORM - 1;
	const char *at = name + bytes - stamp;

	if (bytes < stamp)
		return NULL;
	for (size_t i = 0; i < stamp; i++)
		if (STAMP_FORM[i] == '9' ? at[i] < '0' || at[i] > '9' : at[i] != STAMP_FORM[i])
			return NULL;
	return at;
}

bool backup_state_is_of(const char *name, const char *cluster)
{
	size_t bytes = strlen(cluster);

	return strncmp(name, cluster, bytes) == 0 && stamp_of(name) == name + bytes;
}

static bool on_header(void *ret_header, const Pxe__BackupHeader *header)
{
	*(Pxe__BackupHeader **)ret_header = msg_copy(&header->base);
	return false; /* that is enough */
}

Pxe__BackupHeader *backup_read_header(const char *path, const struct seal_key *key)
{
	Pxe__BackupHeader *header = NULL;
	struct backup_reader reader = {.ctx = &header, .on_header = on_header};
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct seal_reader *file = NULL;
	uint8_t part[HEADER_BYTES];
	struct seal_salt salt;
	bool is_sealed;
	ssize_t got;

	if (fd < 0)
		return NULL;
	backup_read_begin(&reader);
	if (seal_reader_open(fd, &file, &salt, &is_sealed) == 0 &&
		(!is_sealed || (key != NULL && seal_reader_unlock(file, key) == 0)))
		while ((got = seal_read(file, part, sizeof part)) > 0 &&
			backup_read(&reader, part, (size_t)got) == 0)
			continue;
	(void)backup_read_end(&reader);
	seal_reader_close(file);
	close(fd);
	return header;
}

uint64_t backup_taken_ms(const char *path)
{
	const char *stamp = stamp_of(path);
	struct tm tm = {.tm_sec = 0};
	Pxe__BackupHeader *header = backup_read_header(path, NULL);
	uint64_t taken_ms = header != NULL ? header->created_ms : 0;
	struct stat st;

	pxe__backup_header__free_unpacked(header, NULL);
	if (taken_ms == 0 && stamp != NULL && strptime(stamp, "-%Y%m%dT%H%M%SZ", &tm) != NULL)
		taken_ms = (uint64_t)timegm(&tm) * 1000;
	if (taken_ms == 0 && stat(path, &st) == 0)
		taken_ms = (uint64_t)st.st_mtime * 1000;
	return taken_ms;
}

/* ---- states */

/* By their time, whatever the cluster; names that tell none are older than all. */
static int compare_names(const void *a, const void *b)
{
	const char *x = *(char *const *)a, *y = *(char *const *)b;
	const char *x_stamp = stamp_of(x), *y_stamp = stamp_of(y);
	int order = 0;

	if (x_stamp != NULL && y_stamp != NULL)
		order = strcmp(x_stamp, y_stamp);
	else if (x_stamp != y_stamp)
		order = x_stamp != NULL ? 1 : -1;
	return order != 0 ? order : strcmp(x, y);
}

static bool is_state(const char *name)
{
	return name[0] != '.' && text_ends_with(name, BACKUP_SUFFIX);
}

int backup_folder_states(const struct ctl *ctl, const char *path, struct backup_states *ret_states)
{
	DIR *directory = opendir(path);
	const struct dirent *entry;

	*ret_states = (struct backup_states){.count = 0};
	if (directory == NULL)
		return ctl_fail_read(ctl, path, errno);
	while ((entry = readdir(directory)) != NULL)
		if (is_state(entry->d_name))
			ARRAY_PUSH(ret_states->name, ret_states->count, mem_strdup(entry->d_name));
	closedir(directory);
	ARRAY_SORT(ret_states->name, ret_states->count, compare_names);
	return CTL_OK;
}

void backup_states_fini(struct backup_states *states)
{
	for (size_t i = 0; i < states->count; i++)
		free(states->name[i]);
	free(states->name);
	*states = (struct backup_states){.count = 0};
}

/* In a directory that holds files of images; a state of any other name may lie beside anything. */
static void find_files(const char *folder, const char *name, struct backup_source *source)
{
	char files[PATH_MAX];

	snprintf(source->folder, sizeof source->folder, "%s", folder);
	snprintf(files, sizeof files, "%.3071s/files", folder);
	if (stamp_of(name) == NULL || !file_is_directory(files))
		source->folder[0] = '\0';
	source->omits_images = access(backup_folder_no_images(folder, name, files), F_OK) == 0;
}

/* Of several that were taken at once the last one. */
static const char *newest_of(const char *folder, const struct backup_states *states)
{
	const char *newest = states->name[0];
	char path[PATH_MAX];
	uint64_t newest_ms = 0;

	for (size_t i = 0; i < states->count; i++) {
		uint64_t taken_ms;
		snprintf(path, sizeof path, "%.3071s/%.255s", folder, states->name[i]);
		taken_ms = backup_taken_ms(path);
		if (taken_ms >= newest_ms) {
			newest_ms = taken_ms;
			newest = states->name[i];
		}
	}
	return newest;
}

int backup_source_find(const struct ctl *ctl, const char *path, struct backup_source *ret_source)
{
	const char *slash = strrchr(path, '/');
	char folder[PATH_MAX];
	struct backup_states states;
	int result;

	if (!file_is_directory(path)) {
		snprintf(ret_source->path, sizeof ret_source->path, "%s", path);
		snprintf(folder, sizeof folder, "%.*s",
			slash == NULL || slash == path ? 1 : (int)(slash - path),
			slash == NULL ? "." : path);
		find_files(folder, slash == NULL ? path : slash + 1, ret_source);
		return CTL_OK;
	}
	result = backup_folder_states(ctl, path, &states);
	if (result == CTL_OK && states.count == 0)
		result = ctl_fail(ctl, CTL_NOT_FOUND, "there is no backup in %s", path);
	if (result == CTL_OK) {
		const char *newest = newest_of(path, &states);
		snprintf(ret_source->path, sizeof ret_source->path, "%.3071s/%.255s", path, newest);
		find_files(path, newest, ret_source);
	}
	backup_states_fini(&states);
	return result;
}

/* ---- the key */

static int fail_write(const struct backup_folder *folder, const char *name, int error)
{
	return ctl_fail(folder->ctl,
		error == EACCES || error == EPERM || error == EROFS ? CTL_NOT_ALLOWED : CTL_REFUSED,
		"cannot write %s/%s: %s", folder->path, name, strerror(error));
}

static int known_key(struct backup_folder *folder, int fd, bool seal, struct passphrase *passphrase)
{
	struct seal_reader *reader;
	char name[BACKUP_FOLDER_BYTES + 16];
	int result;

	if (!seal) {
		return ctl_fail(folder->ctl, CTL_USAGE,
			"the backups in %s are encrypted: add --encrypt, or use another directory",
			folder->path);
	}
	snprintf(name, sizeof name, "%s/" FOLDER_SEALED, folder->path);
	result = passphrase_open(passphrase, fd, name, &reader, &folder->key);
	if (result == CTL_OK)
		seal_reader_close(reader);
	if (result == CTL_OK && folder->key == NULL)
		result = ctl_fail(folder->ctl, CTL_CONFLICT, "%s is corrupt", name);
	return result;
}

static int new_key(struct backup_folder *folder, int directory, struct passphrase *passphrase)
{
	struct seal_writer *writer = NULL;
	int result = passphrase_new_key(passphrase, &folder->key), fd;

	if (result != CTL_OK)
		return result;
	fd = openat(
		directory, FOLDER_SEALED ".part", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return fail_write(folder, FOLDER_SEALED, errno);
	result = seal_writer_open(fd, folder->key, &writer);
	result = result == 0 ? seal_writer_end(writer) : result;
	if (result == 0 && (fsync(fd) != 0 || renameat(directory, FOLDER_SEALED ".part", directory,
						      FOLDER_SEALED) != 0))
		result = -errno;
	close(fd);
	return result == 0 ? CTL_OK : fail_write(folder, FOLDER_SEALED, -result);
}

static int find_key(
	struct backup_folder *folder, int directory, bool seal, struct passphrase *passphrase)
{
	int fd = openat(directory, FOLDER_SEALED, O_RDONLY | O_CLOEXEC), result;

	if (fd < 0 && errno != ENOENT)
		return fail_write(folder, FOLDER_SEALED, errno);
	if (fd < 0)
		return seal ? new_key(folder, directory, passphrase) : CTL_OK;
	result = known_key(folder, fd, seal, passphrase);
	close(fd);
	return result;
}

/* ---- begin and end */

/* One backup at a time, for each counts on the files that are there. Where the file system knows no
 * locks, nobody waits. */
static int lock(struct backup_folder *folder, int directory)
{
	folder->lock_fd = openat(directory, FOLDER_LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (folder->lock_fd < 0)
		return fail_write(folder, FOLDER_LOCK, errno);
	if (flock(folder->lock_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
		ctl_note(folder->ctl, "waiting for another backup that is being written to %s",
			folder->path);
		while (flock(folder->lock_fd, LOCK_EX) != 0 && errno == EINTR) {
		}
	}
	return CTL_OK;
}

int backup_folder_begin(const struct ctl *ctl, const char *path, bool seal,
	struct passphrase *passphrase, struct backup_folder *ret_folder)
{
	int directory, result;

	*ret_folder = (struct backup_folder){.ctl = ctl, .lock_fd = -1};
	if (snprintf(ret_folder->path, sizeof ret_folder->path, "%s", path) >=
		(int)sizeof ret_folder->path)
		return ctl_fail(ctl, CTL_USAGE, "the directory's path is too long");
	result = directory_make(ctl, path, 0755, 0700);
	if (result != CTL_OK)
		return result;
	directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (directory < 0)
		return ctl_fail(ctl, CTL_USAGE, "cannot read %s: %s", path, strerror(errno));
	result = lock(ret_folder, directory);
	if (result == CTL_OK)
		result = find_key(ret_folder, directory, seal, passphrase);
	close(directory);
	return result;
}

void backup_folder_end(struct backup_folder *folder)
{
	if (folder->lock_fd >= 0)
		close(folder->lock_fd);
	folder->lock_fd = -1;
}

int backup_folder_sync(const struct backup_folder *folder)
{
	if (syncfs(folder->lock_fd) == 0)
		return CTL_OK;
	return ctl_fail(
		folder->ctl, CTL_REFUSED, "cannot write %s: %s", folder->path, strerror(errno));
}
