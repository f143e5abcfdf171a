#include "ctl/backup/backup_prune.h"

#include "ctl/backup/backup_images.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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

int backup_prune(const struct backup_folder *folder, struct passphrase *passphrase,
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
