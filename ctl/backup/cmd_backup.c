/* backup create: all that the cluster holds, in one file; or into a directory of backups, with the files
 * of images that are not there yet. */
#include "ctl/backup/backup_fetch.h"
#include "ctl/backup/backup_file.h"
#include "ctl/backup/backup_folder.h"
#include "ctl/backup/backup_images.h"
#include "ctl/backup/passphrase.h"
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/directory.h"
#include "ctl/cli/show.h"

#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/cluster.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Old backups go, and with them the files of images that no other one needs.
 * Blocks on the disk. */

struct backup_pruned {
	size_t states, files;
	uint64_t bytes; /* of the files */
};

/* A name in files/: hash or seal_name(). One that is both is nobody's luck. */
struct name {
	uint8_t digits[32];
};

struct names {
	struct name *at;
	size_t count;
};

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct name));
}

/* ---- what stays */

static void add_needs(
	struct names *names, const struct backup_needs *needs, const struct seal_key *key)
{
	size_t used = 0;

	names->at = mem_realloc(names->at, names->count + needs->count + 1, sizeof *names->at);
	for (size_t i = 0; i < needs->count; i++) {
		struct name *name = &names->at[names->count++];
		if (key != NULL)
			seal_name(key, needs->at[i].blob.sha256, name->digits);
		else
			memcpy(name->digits, needs->at[i].blob.sha256, sizeof name->digits);
	}
	qsort(names->at, names->count, sizeof *names->at, compare);
	for (size_t i = 0; i < names->count; i++)
		if (used == 0 || compare(&names->at[used - 1], &names->at[i]) != 0)
			names->at[used++] = names->at[i];
	names->count = used;
}

static int add_state(const struct backup_folder *folder, struct passphrase *passphrase,
	const char *state, struct names *names)
{
	char path[PATH_MAX + NAME_MAX];
	struct backup_content content = {.header = NULL};
	struct backup_needs needs;
	const struct seal_key *key;
	int result;

	snprintf(path, sizeof path, "%s/%s", folder->path, state);
	result = backup_file_load(passphrase, path, &content, &key);
	if (result == CTL_OK) {
		backup_needs_begin(&content, &needs);
		backup_needs_lists(folder->path, key, &content, false, &needs);
		result = needs.lists_damaged == 0
				 ? CTL_OK
				 : ctl_fail(folder->ctl, CTL_CONFLICT,
					   "a file list that %s needs is corrupt", path);
		add_needs(names, &needs, key);
		backup_needs_fini(&needs);
	}
	backup_content_fini(&content);
	return result;
}

/* ---- what goes */

/* Is it ours, and needed by nobody? What is left over of a broken backup (.part) is, too. */
static bool goes(const struct names *names, const char *file)
{
	char digits[65] = "";
	struct name name;
	size_t bytes;

	if (strlen(file) < 64)
		return false;
	memcpy(digits, file, 64);
	if (text_hex_parse(digits, name.digits, sizeof name.digits, &bytes) != 0 ||
		bytes != sizeof name.digits)
		return false;
	if (strcmp(file + 64, ".part") == 0 || strcmp(file + 64, ".sealed.part") == 0)
		return true;
	return (file[64] == '\0' || strcmp(file + 64, ".sealed") == 0) &&
	       bsearch(&name, names->at, names->count, sizeof name, compare) == NULL;
}

static void sweep_one(int directory, const struct names *names, struct backup_pruned *pruned)
{
	DIR *files = fdopendir(directory);
	const struct dirent *entry;
	struct stat st;

	while (files != NULL && (entry = readdir(files)) != NULL) {
		if (!goes(names, entry->d_name) ||
			fstatat(directory, entry->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
			!S_ISREG(st.st_mode) || unlinkat(directory, entry->d_name, 0) != 0)
			continue;
		pruned->files++;
		pruned->bytes += (uint64_t)st.st_size;
	}
	if (files != NULL)
		closedir(files);
	else
		close(directory);
}

static void sweep(
	const struct backup_folder *folder, const struct names *names, struct backup_pruned *pruned)
{
	char path[PATH_MAX];

	for (unsigned i = 0; i < 256; i++) {
		int directory;
		snprintf(path, sizeof path, "%s/files/%02x", folder->path, i);
		directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (directory >= 0)
			sweep_one(directory, names, pruned);
		(void)rmdir(path); /* if nothing is left in it */
	}
}

/* A cluster that was created again has the name of its predecessor, but another identifier. */
static bool is_of_cluster(
	const struct backup_folder *folder, const char *path, const Pxe__BackupHeader *cluster)
{
	if (!backup_state_is_of(strrchr(path, '/') + 1, cluster->cluster))
		return false;
	Pxe__BackupHeader *header = backup_read_header(path, folder->key);
	const bool is_same = header != NULL && header->cluster_id.len == cluster->cluster_id.len &&
			     memcmp(header->cluster_id.data, cluster->cluster_id.data,
				     cluster->cluster_id.len) == 0;

	pxe__backup_header__free_unpacked(header, NULL);
	return is_same;
}

/* Deletes the cluster's oldest backups, and sets their names to NULL. */
static int drop_states(const struct backup_folder *folder, const Pxe__BackupHeader *cluster,
	const char *newest, size_t keep, struct backup_states *states, struct backup_pruned *pruned)
{
	char path[PATH_MAX + NAME_MAX];
	size_t own = 1;

	for (size_t i = states->count; i-- > 0;) {
		snprintf(path, sizeof path, "%s/%s", folder->path, states->name[i]);
		if (strcmp(states->name[i], newest) == 0 || !is_of_cluster(folder, path, cluster) ||
			++own <= keep)
			continue;
		if (unlink(path) != 0)
			return ctl_fail(folder->ctl, CTL_REFUSED, "cannot remove %s: %s", path,
				strerror(errno));
		(void)unlink(backup_folder_no_images(folder->path, states->name[i], path));
		pruned->states++;
		free(states->name[i]);
		states->name[i] = NULL;
	}
	return CTL_OK;
}

/* Keeps `keep` backups of the cluster: `newest`, whatever date its name has, and the newest of the others.
 * Backups of other clusters and with other names always stay. If one that stays cannot be read, no image
 * file is deleted. Returns an exit code, and has printed any error. */
static int backup_prune(const struct backup_folder *folder, struct passphrase *passphrase,
	const Pxe__BackupHeader *cluster, const char *newest, size_t keep,
	struct backup_pruned *ret_pruned)
{
	struct names names = {.count = 0};
	struct backup_states states;
	int result = backup_folder_states(folder->ctl, folder->path, &states);

	assert(keep > 0);
	*ret_pruned = (struct backup_pruned){.states = 0};
	if (result == CTL_OK)
		result = drop_states(folder, cluster, newest, keep, &states, ret_pruned);
	for (size_t i = 0; i < states.count && result == CTL_OK; i++) {
		if (states.name[i] != NULL)
			result = add_state(folder, passphrase, states.name[i], &names);
		if (result != CTL_OK) {
			ctl_note(folder->ctl,
				"  the image files that it needs are therefore unknown, so none "
				"are removed until you delete that backup");
		}
	}
	if (result == CTL_OK)
		sweep(folder, &names, ret_pruned);
	free(names.at);
	backup_states_fini(&states);
	return result;
}

#define CREATE_KEEP_MAX  10000
#define CREATE_VERIFY_MS (UINT64_C(10) * 60 * 1000)
#define CREATE_TRIES     2 /* an image may be removed while its files are fetched */

struct creating {
	struct ctl *ctl;
	struct passphrase passphrase;
	struct backup_content content;
	bool has_images, is_sealed; /* as was asked for */
	uint64_t keep;              /* 0: all */
	uint64_t verify_ms;
	struct backup_verified verified;
	char part[PATH_MAX]; /* the file while it is written; "": stdout */
	int fd;
};

static const char *plural(uint64_t count)
{
	return count == 1 ? "" : "s";
}

/* ---- the file of the state */

static int open_part(struct creating *creating, const char *path)
{
	if (snprintf(creating->part, sizeof creating->part, "%s.part", path) >=
		(int)sizeof creating->part)
		return ctl_fail(creating->ctl, CTL_USAGE, "the path is too long");
	(void)unlink(creating->part);
	creating->fd = open(creating->part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return creating->fd >= 0
		       ? CTL_OK
		       : ctl_fail(creating->ctl, errno == EACCES ? CTL_NOT_ALLOWED : CTL_REFUSED,
				 "cannot write %s: %s", creating->part, strerror(errno));
}

/* Nothing half is left behind. */
static void drop_part(struct creating *creating)
{
	if (creating->part[0] == '\0' || creating->fd < 0)
		return;
	close(creating->fd);
	(void)unlink(creating->part);
	creating->fd = -1;
}

/* Reads the file as a restore would, from the disk instead of the cache. */
static int read_back(struct creating *creating)
{
	struct backup_content content;
	const struct seal_key *key;

	(void)posix_fadvise(creating->fd, 0, 0, POSIX_FADV_DONTNEED);
	const int result = backup_file_load(&creating->passphrase, creating->part, &content, &key);

	backup_content_fini(&content);
	return result == CTL_OK
		       ? CTL_OK
		       : ctl_fail(creating->ctl, CTL_REFUSED,
				 "the backup was discarded, because it cannot be read back. "
				 "Check that disk, or use another one");
}

static int close_part(struct creating *creating, const char *path)
{
	bool bad = fsync(creating->fd) != 0;

	if (!bad && read_back(creating) != CTL_OK) {
		drop_part(creating);
		return CTL_REFUSED;
	}
	bad = close(creating->fd) != 0 || bad || rename(creating->part, path) != 0;
	creating->fd = -1;
	if (bad) {
		int error = errno;
		(void)unlink(creating->part);
		return ctl_fail(
			creating->ctl, CTL_REFUSED, "cannot write %s: %s", path, strerror(error));
	}
	return CTL_OK;
}

static void tell_taken(const struct creating *creating, const char *path)
{
	const struct backup_content *content = &creating->content;

	ctl_note(creating->ctl,
		"backup of %s in %s: %" PRIu64 " lease%s, %" PRIu64
		" host%s, %s, as of revision %" PRIu64 " (from %s)",
		content->header->cluster, path, content->leases, plural(content->leases),
		content->hosts, plural(content->hosts), TEXT_SIZE(content->bytes),
		content->header->revision, content->header->node);
	ctl_record(creating->ctl,
		json_pack("{s:o, s:o, s:o, s:I, s:I, s:I, s:I, s:b, s:b}", "file",
			msg_json_text(path), "cluster", msg_json_text(content->header->cluster),
			"node", msg_json_text(content->header->node), "revision",
			(json_int_t)content->header->revision, "leases",
			(json_int_t)content->leases, "hosts", (json_int_t)content->hosts, "bytes",
			(json_int_t)content->bytes, "encrypted", creating->is_sealed, "stale",
			content->is_stale));
	if (content->is_stale) {
		fprintf(creating->ctl->err,
			"  %s has no quorum or is catching up: the newest leases and changes may "
			"be missing%s.\n"
			"  If another node is running: pxectl --node NAME backup create ...\n",
			content->header->node,
			creating->keep > 0 ? ", so nothing older was removed" : "");
	}
}

static void tell_lacking(const struct creating *creating)
{
	ctl_note(creating->ctl, "  Not included: %s%snode.yaml.%s",
		creating->has_images ? "" : "image files, ",
		creating->content.header->vault_box.len > 0 ? ""
		: creating->is_sealed ? "secrets (only an admin's backup has them), "
				      : "secrets (add --encrypt), ",
		creating->is_sealed
			? " The backup cannot be read without the passphrase: store that "
			  "separately."
			: " Passwords in profiles and variables are included: keep the "
			  "backup safe.");
}

/* ---- one file, or stdout */

/* "lab-2026-11-22.pxb": where no name was given; found out when the cluster's name is known. */
static void default_name(const struct creating *creating, char *ret_path, size_t bytes)
{
	char now[SHOW_BYTES];

	snprintf(ret_path, bytes, "%.63s-%.10s" BACKUP_SUFFIX, creating->content.header->cluster,
		show_clock(clock_wall_ms(), now));
}

static int open_file(struct creating *creating, const char *path)
{
	const char *slash = strrchr(path, '/');
	char parent[PATH_MAX];
	int result = CTL_OK;

	if (slash != NULL && slash != path) {
		snprintf(parent, sizeof parent, "%.*s", (int)(slash - path), path);
		result = directory_make(creating->ctl, parent, 0755, 0700);
	}
	return result == CTL_OK ? open_part(creating, path) : result;
}

static int open_output(struct creating *creating, const char *path)
{
	if (path == NULL || strcmp(path, "-") != 0)
		return open_file(creating, path != NULL ? path : "backup" BACKUP_SUFFIX);
	creating->fd = STDOUT_FILENO;
	if (isatty(creating->fd)) {
		return ctl_fail(creating->ctl, CTL_USAGE,
			"cannot write a backup to a terminal; write it to a file or a pipe");
	}
	return CTL_OK;
}

static int create_file(struct creating *creating, const char *given)
{
	const struct seal_key *key = NULL;
	char path[PATH_MAX];
	int result = creating->is_sealed ? passphrase_new_key(&creating->passphrase, &key) : CTL_OK;

	if (result == CTL_OK)
		result = open_output(creating, given);
	if (result == CTL_OK)
		result = backup_take(creating->ctl, creating->fd, key, &creating->content);
	if (result != CTL_OK) {
		drop_part(creating);
		return result;
	}
	snprintf(path, sizeof path, "%s", given != NULL ? given : "");
	if (given == NULL)
		default_name(creating, path, sizeof path);
	if (creating->part[0] != '\0')
		result = close_part(creating, path);
	if (result == CTL_OK) {
		tell_taken(creating, path);
		tell_lacking(creating);
	}
	return result;
}

/* ---- a directory */

static int take_into(struct creating *creating, const struct backup_folder *folder)
{
	char path[PATH_MAX];
	int result;

	snprintf(path, sizeof path, "%s/new" BACKUP_SUFFIX, folder->path);
	drop_part(creating);
	backup_content_fini(&creating->content);
	result = open_part(creating, path);
	return result == CTL_OK
		       ? backup_take(creating->ctl, creating->fd, folder->key, &creating->content)
		       : result;
}

/* The counts of the files that came add up over several calls. */
static int fetch(struct creating *creating, const struct backup_folder *folder,
	struct backup_fetched *fetched)
{
	const struct backup_fetched before = *fetched;
	const int result = backup_fetch(creating->ctl, folder, &creating->content, fetched);

	fetched->came += before.came;
	fetched->came_bytes += before.came_bytes;
	return result;
}

/* The state and the files that it needs, until both are of the same time. */
static int take_whole(struct creating *creating, const struct backup_folder *folder,
	struct backup_fetched *fetched)
{
	int result = CTL_OK;

	for (unsigned tries = 0; tries < CREATE_TRIES && result == CTL_OK; tries++) {
		result = take_into(creating, folder);
		if (result != CTL_OK || !creating->has_images)
			break;
		result = fetch(creating, folder, fetched);
		if (fetched->missed == 0)
			break;
		if (tries + 1 < CREATE_TRIES)
			ctl_note(creating->ctl,
				"the image may have been removed in the meantime; retrying");
	}
	return result;
}

static int verify_and_repair(struct creating *creating, const struct backup_folder *folder,
	struct backup_fetched *fetched)
{
	int result = backup_folder_sync(folder);

	if (result == CTL_OK)
		result = backup_verify(
			folder, &creating->content, creating->verify_ms, &creating->verified);
	if (result == CTL_OK && creating->verified.damaged > 0)
		result = fetch(creating, folder, fetched);
	return result;
}

static void tell_fetched(const struct creating *creating, const struct backup_fetched *fetched)
{
	const struct backup_verified *verified = &creating->verified;

	ctl_note(creating->ctl, "  images: %zu file%s, %s; %zu of them new, %s", fetched->files,
		plural(fetched->files), TEXT_SIZE(fetched->files_bytes), fetched->came,
		TEXT_SIZE(fetched->came_bytes));
	if (verified->left > 0)
		ctl_note(creating->ctl,
			"  %zu of them were not verified within --verify-time; the next backup "
			"continues with those",
			verified->left);
	ctl_record(creating->ctl,
		json_pack("{s:{s:I, s:I, s:I, s:I, s:I, s:I}}", "images", "files",
			(json_int_t)fetched->files, "bytes", (json_int_t)fetched->files_bytes,
			"fetched", (json_int_t)fetched->came, "missing",
			(json_int_t)fetched->missed, "verified", (json_int_t)verified->files,
			"corrupt", (json_int_t)verified->damaged));
}

/* A restore then knows that image files may be missing. A backup of the same second has the same name. */
static int mark_images(
	const struct creating *creating, const struct backup_folder *folder, const char *name)
{
	char path[PATH_MAX], error[PATH_MAX + 128];

	backup_folder_no_images(folder->path, name, path);
	if (creating->has_images)
		(void)unlink(path);
	else if (file_replace_text(path, 0600, "", error, sizeof error) != 0)
		return ctl_fail(creating->ctl, CTL_REFUSED, "%s", error);
	return CTL_OK;
}

/* Older backups stay while they may have something that the newest one lacks. */
static bool may_prune(const struct creating *creating, const struct backup_folder *folder)
{
	if (creating->keep == 0 || creating->content.is_stale)
		return false;
	if (creating->verified.is_midway) {
		ctl_warn(creating->ctl, NULL, CODE(backup_not_pruned),
			"nothing older was removed, because some image files are not verified yet. The "
			"backup that verifies the last of them does that; to get there sooner, raise --verify-time");
		return false;
	}
	const char *lost = backup_lost_image(folder->path, folder->key, &creating->content);

	if (lost != NULL)
		ctl_warn(creating->ctl, NULL, CODE(backup_not_pruned),
			"nothing older was removed, because no node has the files of image %s, and only "
			"an older backup can restore them. Push that image again, or remove it",
			lost);
	return lost == NULL;
}

static int prune(struct creating *creating, const struct backup_folder *folder, const char *newest)
{
	struct backup_pruned pruned;
	int result = backup_prune(folder, &creating->passphrase, creating->content.header, newest,
		creating->keep, &pruned);

	ctl_record(creating->ctl,
		json_pack("{s:{s:I, s:I, s:I}}", "removed", "backups", (json_int_t)pruned.states,
			"files", (json_int_t)pruned.files, "bytes", (json_int_t)pruned.bytes));
	if (pruned.states + pruned.files > 0) {
		ctl_note(creating->ctl, "  removed: %zu older backup%s, %zu image file%s, %s",
			pruned.states, plural(pruned.states), pruned.files, plural(pruned.files),
			TEXT_SIZE(pruned.bytes));
	}
	return result;
}

static int finish_folder(struct creating *creating, const struct backup_folder *folder,
	const struct backup_fetched *fetched)
{
	char path[PATH_MAX], stamp[24] = "";
	time_t now = time(NULL);
	struct tm tm;
	int result = backup_folder_sync(folder);

	if (result != CTL_OK)
		return result;
	if (gmtime_r(&now, &tm) != NULL)
		strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &tm);
	snprintf(path, sizeof path, "%s/%.63s-%s" BACKUP_SUFFIX, folder->path,
		creating->content.header->cluster, stamp);
	result = mark_images(creating, folder, strrchr(path, '/') + 1);
	if (result == CTL_OK)
		result = close_part(creating, path);
	if (result != CTL_OK)
		return result;
	tell_taken(creating, path);
	if (creating->has_images)
		tell_fetched(creating, fetched);
	tell_lacking(creating);
	if (fetched->missed > 0) {
		return ctl_fail(creating->ctl, CTL_REFUSED,
			"%zu image file%s could not be fetched from any node; everything else is "
			"in the backup, and nothing older was removed",
			fetched->missed, plural(fetched->missed));
	}
	if (!may_prune(creating, folder))
		return CTL_OK;
	/* Nothing older goes before the new one is there for good. */
	result = backup_folder_sync(folder);
	return result == CTL_OK ? prune(creating, folder, strrchr(path, '/') + 1) : result;
}

static int create_in_folder(struct creating *creating, const char *path)
{
	struct backup_fetched fetched = {.files = 0};
	struct backup_folder folder;
	int result = backup_folder_begin(
		creating->ctl, path, creating->is_sealed, &creating->passphrase, &folder);

	if (result == CTL_OK)
		result = take_whole(creating, &folder, &fetched);
	if (result == CTL_OK && creating->has_images)
		result = verify_and_repair(creating, &folder, &fetched);
	if (result == CTL_OK)
		result = finish_folder(creating, &folder, &fetched);
	drop_part(creating);
	backup_folder_end(&folder);
	return result;
}

/* ---- */

static bool has_extension(const char *path)
{
	const char *slash = strrchr(path, '/');

	return strchr(slash != NULL ? slash : path, '.') != NULL;
}

/* Of a path that does not exist. A new name in an existing directory is a file, as scripts expect. */
static bool means_folder(const char *path)
{
	const char *slash = strrchr(path, '/');
	char parent[PATH_MAX];

	if (slash == NULL)
		return false;
	snprintf(parent, sizeof parent, "%.*s/", (int)(slash - path), path);
	return slash[1] == '\0' || (!has_extension(path) && access(parent, F_OK) != 0);
}

static int read_verify_time(const struct ctl *ctl, const struct invocation *in, uint64_t *ret_ms)
{
	const char *text = command_text(in, "verify-time");

	*ret_ms = CREATE_VERIFY_MS;
	if (text != NULL && text_duration_parse(text, ret_ms) != 0)
		return ctl_fail(
			ctl, CTL_USAGE, "--verify-time '%s': write a time such as 30m or 2h", text);
	return CTL_OK;
}

static int cmd_backup_create(struct ctl *ctl, const struct invocation *in)
{
	struct creating creating = {.ctl = ctl,
		.has_images = command_flag(in, "images"),
		.is_sealed =
			command_flag(in, "encrypt") || command_text(in, "passphrase-file") != NULL,
		.fd = -1};
	const char *path = in->arg_count > 0 ? in->args[0] : NULL;
	struct stat st;
	bool is_there = path != NULL && stat(path, &st) == 0, wants_folder;
	bool is_folder = is_there ? S_ISDIR(st.st_mode) : path != NULL && means_folder(path);
	int result = command_number(ctl, in, "keep", CREATE_KEEP_MAX, &creating.keep);

	ctl->reads_old_state = true;

	if (ctl->format == CTL_JSON && path != NULL && strcmp(path, "-") == 0)
		(void)ctl_json_out(ctl); /* a report would be taken for part of the backup */
	if (result == CTL_OK)
		result = read_verify_time(ctl, in, &creating.verify_ms);
	if (result == CTL_OK)
		result = passphrase_begin(ctl, in, &creating.passphrase);
	if (result != CTL_OK)
		return result;
	wants_folder = creating.has_images || creating.keep > 0;
	if (wants_folder &&
		(path == NULL || strcmp(path, "-") == 0 || (is_there && !S_ISDIR(st.st_mode)))) {
		result = ctl_fail(ctl, CTL_USAGE,
			"--%s needs a directory to keep the backups in, such as "
			"/var/backups/pxecluster",
			creating.has_images ? "images" : "keep");
	} else if (wants_folder || is_folder) {
		result = create_in_folder(&creating, path);
	} else {
		result = create_file(&creating, path);
		if (result == CTL_OK && path != NULL && creating.part[0] != '\0' &&
			!has_extension(path)) {
			ctl_hint(ctl,
				"%s is a file, and the next backup to this path replaces it. For a "
				"directory of backups, end a new path with /",
				path);
		}
	}
	backup_content_fini(&creating.content);
	passphrase_end(&creating.passphrase);
	return result;
}

static const struct command_option backup_options[] = {
	{"images", NULL, false, "include image files; requires a directory"},
	{"keep", "N", false,
		"then delete all but the newest N backups of this cluster in that directory"},
	{"verify-time", "TIME", false,
		"how long to verify the stored image files; the next backup continues (default 10m)"},
	{"encrypt", NULL, false, "encrypt the backup with a passphrase"},
	PASSPHRASE_FILE_OPTION,
};

const struct command backup_commands[] = {
	{"backup", "create", "[FILE|DIR|-]", 0, 1,
		"save the cluster's state to a file or directory",
		"Included: settings, subnets, pools, hosts, profiles, leases, the file lists of "
		"images, and public keys. With --encrypt, an admin's backup also has the secrets, BMC logins, "
		"webhooks and the DNS key. Profiles and "
		"variables may contain passwords: keep the backup safe, or --encrypt it.\n\n"
		"With --images, image files are saved, too. The directory stores each file once "
		"for all backups that need it, so only new and corrupt files are fetched. Without FILE, the "
		"backup is CLUSTER-DATE.pxb in the current directory. Missing directories are "
		"created; a path that ends in / is a directory.",
		"  pxectl backup create lab.pxb\n"
		"  pxectl backup create - | ssh vault 'cat > lab.pxb'\n"
		"  pxectl backup create --images --keep 14 /srv/backups/lab",
		OPTIONS(backup_options), cmd_backup_create},
	{0},
};
