/* backup list and inspect: the backups in a directory, and the contents of one. */
#include "ctl/backup/backup_images.h"
#include "ctl/backup/passphrase.h"
#include "ctl/cli/command.h"
#include "ctl/cli/progress.h"
#include "ctl/cli/show.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/value/edit_message.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LIST_FOLDER "/var/backups/pxecluster" /* where the nightly ones go */

/* A version of an image; most backups of a directory have the same ones. */
struct known {
	uint8_t digest[32];
	bool is_complete; /* all its files are in the directory */
};

struct listing {
	const struct ctl *ctl;
	const char *folder;
	struct passphrase passphrase;
	struct known *known;
	size_t known_count;
	size_t unread, locked; /* backups: damaged or with another passphrase; without any */
};

/* ---- images */

static bool look_for_files(
	const char *folder, const struct seal_key *key, Pxe__ImageVersion *version)
{
	struct backup_content only = {.version = &version, .version_count = 1};
	struct backup_needs needs;
	bool is_complete;

	backup_needs_begin(&only, &needs);
	backup_needs_lists(folder, key, &only, false, &needs);
	is_complete = needs.lists_damaged == 0;
	for (size_t i = 0; i < needs.count && is_complete; i++)
		is_complete = backup_folder_has(folder, key, &needs.at[i].blob);
	backup_needs_fini(&needs);
	return is_complete;
}

static bool is_complete(struct listing *listing, const char *folder, const struct seal_key *key,
	Pxe__ImageVersion *version)
{
	struct known *known;

	for (size_t i = 0; i < listing->known_count; i++)
		if (memcmp(listing->known[i].digest, version->digest.data, 32) == 0)
			return listing->known[i].is_complete;
	known = ARRAY_APPEND(listing->known, listing->known_count);
	memcpy(known->digest, version->digest.data, 32);
	known->is_complete = look_for_files(folder, key, version);
	return known->is_complete;
}

/* Images whose versions are all there, but for those that no node had. These are in order of the
 * images' names. */
static uint32_t count_complete(struct listing *listing, const char *folder,
	const struct seal_key *key, const struct backup_content *content)
{
	uint32_t count = 0;
	size_t i = 0;

	while (i < content->version_count) {
		const char *image = content->version[i]->image;
		bool any = false, all = true;
		for (; i < content->version_count && strcmp(content->version[i]->image, image) == 0;
			i++) {
			if (!backup_is_held(content->version[i]))
				continue;
			any = true;
			all = all && is_complete(listing, folder, key, content->version[i]);
		}
		count += any && all;
	}
	return count;
}

/* ---- a backup */

static int look_inside(struct listing *listing, const char *path, Pxe__BackupItem *item)
{
	struct backup_content content = {.header = NULL};
	struct backup_source source;
	const struct seal_key *key;
	int result = backup_file_load(&listing->passphrase, path, &content, &key);

	if (result == CTL_OK)
		result = backup_source_find(listing->ctl, path, &source);
	if (result == CTL_OK) {
		item->images = (uint32_t)content.images;
		if (source.folder[0] != '\0')
			item->images_complete =
				count_complete(listing, source.folder, key, &content);
		item->header = content.header;
		content.header = NULL;
		item->taken_ms = item->header->created_ms;
	}
	backup_content_fini(&content);
	return result;
}

static bool is_sealed(const char *path)
{
	struct seal_reader *reader;
	struct seal_salt salt;
	bool sealed = false;
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return false;
	if (seal_reader_open(fd, &reader, &salt, &sealed) == 0)
		seal_reader_close(reader);
	close(fd);
	return sealed;
}

static Pxe__BackupItem *new_item(struct listing *listing, const char *name)
{
	Pxe__BackupItem *item = edit_new(&pxe__backup_item__descriptor);
	struct stat st;

	item->file = mem_printf("%s/%s", listing->folder, name);
	item->taken_ms = backup_taken_ms(item->file);
	if (stat(item->file, &st) == 0)
		item->bytes = (uint64_t)st.st_size;
	item->sealed = is_sealed(item->file);
	if (item->sealed && !passphrase_is_given(&listing->passphrase))
		listing->locked++;
	else if (look_inside(listing, item->file, item) != CTL_OK)
		listing->unread++;
	return item;
}

/* ---- all of them */

static int compare_items(const void *a, const void *b)
{
	const Pxe__BackupItem *x = *(Pxe__BackupItem *const *)a, *y = *(Pxe__BackupItem *const *)b;

	return x->taken_ms != y->taken_ms
		       ? (x->taken_ms < y->taken_ms) - (x->taken_ms > y->taken_ms)
		       : strcmp(y->file, x->file);
}

static int read_all(struct listing *listing, Pxe__BackupList *list)
{
	struct backup_states states;
	int result = backup_folder_states(listing->ctl, listing->folder, &states);

	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < states.count; i++)
		ARRAY_PUSH(list->backups, list->n_backups, new_item(listing, states.name[i]));
	ARRAY_SORT(list->backups, list->n_backups, compare_items);
	backup_states_fini(&states);
	return CTL_OK;
}

static const struct table_column columns[] = {{"BACKUP", false, false}, {"TAKEN", false, false},
	{"SIZE", true, false}, {"REVISION", true, false}, {"IMAGES", true, false},
	{"ENCRYPTED", false, false}};

static void add_row(struct table *table, const Pxe__BackupItem *item)
{
	char text[SHOW_BYTES];

	table_cell(table, strrchr(item->file, '/') + 1);
	table_cell(table, show_clock(item->taken_ms, text));
	table_cell(table, show_size(item->bytes, text));
	if (item->header == NULL) {
		table_cell(table, "");
		table_cell(table, "");
	} else {
		table_cellf(table, "%" PRIu64, item->header->revision);
		if (item->images_complete == item->images)
			table_cellf(table, "%" PRIu32, item->images);
		else
			table_cellf(table, "%" PRIu32 " of %" PRIu32, item->images_complete,
				item->images);
	}
	table_cell(table, item->sealed ? "yes" : "no");
}

static int show(const struct ctl *ctl, const Pxe__BackupList *list)
{
	struct table *table;

	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &list->base);
	if (ctl->format == CTL_NAME) {
		for (size_t i = 0; i < list->n_backups; i++)
			fprintf(ctl->out, "%s\n", list->backups[i]->file);
		return CTL_OK;
	}
	table = table_new(columns, ARRAY_COUNT(columns));
	for (size_t i = 0; i < list->n_backups; i++)
		add_row(table, list->backups[i]);
	return show_table(ctl, table);
}

static int cmd_backup_list(struct ctl *ctl, const struct invocation *in)
{
	struct listing listing = {
		.ctl = ctl, .folder = in->arg_count > 0 ? in->args[0] : LIST_FOLDER};
	Pxe__BackupList *list = edit_new(&pxe__backup_list__descriptor);
	int result = passphrase_begin(ctl, in, &listing.passphrase);

	if (result == CTL_OK)
		result = read_all(&listing, list);
	if (result == CTL_NOT_FOUND && in->arg_count == 0)
		ctl_note(ctl, "  If the backups are elsewhere, name the directory: pxectl "
			      "backup list DIR");
	if (result == CTL_OK)
		result = show(ctl, list);
	if (result == CTL_OK && listing.locked > 0)
		ctl_note(ctl,
			"to show the contents of encrypted backups, use --passphrase-file FILE");
	if (result == CTL_OK && listing.unread > 0)
		result = ctl_fail(
			ctl, CTL_NO, "%zu of these backups cannot be read", listing.unread);
	pxe__backup_list__free_unpacked(list, NULL);
	free(listing.known);
	passphrase_end(&listing.passphrase);
	return result;
}

static const struct command_option backup_list_options[] = {
	{"passphrase-file", "FILE", false,
		"file whose first line is the passphrase, to also show the contents of encrypted "
		"backups (default: $PXECTL_PASSPHRASE)"},
};

/* ---- inspect */

static void show_time(const struct ctl *ctl, const char *what, uint64_t at_ms)
{
	time_t seconds = (time_t)(at_ms / 1000);
	char text[64] = "";
	struct tm tm;

	if (localtime_r(&seconds, &tm) != NULL)
		strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S %z", &tm);
	show_pair(ctl, what, text);
}

/* file: its name where only a directory was named. */
static void show_content(const struct ctl *ctl, const struct backup_content *content,
	const char *file, bool is_sealed)
{
	char id[33], size[TEXT_SIZE_BYTES];

	show_pair(ctl, "file", file);
	show_pair(ctl, "cluster", content->header->cluster);
	show_pair(
		ctl, "id", text_hex_format(content->settings->cluster_id.data, 16, id, sizeof id));
	show_time(ctl, "taken", content->header->created_ms);
	show_time(ctl, "last entry", content->header->stamp_ms);
	show_pair(ctl, "by", content->header->node);
	show_pair(ctl, "version", content->header->program);
	show_count(ctl, "revision", content->header->revision);
	show_count(ctl, "entry", content->header->index);
	show_count(ctl, "epoch", content->header->epoch);
	show_count(ctl, "nodes", content->members);
	show_count(ctl, "subnets", content->subnets);
	show_count(ctl, "pools", content->pools);
	show_count(ctl, "groups", content->groups);
	show_count(ctl, "hosts", content->hosts);
	show_count(ctl, "profiles", content->profiles);
	show_count(ctl, "images", content->images);
	show_count(ctl, "leases", content->leases);
	show_count(ctl, "one-time boots", content->boots);
	show_count(ctl, "machines seen", content->machines);
	show_pair(ctl, "size", text_size_format(content->bytes, size));
	show_pair(ctl, "encrypted", is_sealed ? "with this passphrase" : "");
	show_pair(ctl, "checksum", "valid: the file is complete and unaltered");
}

/* ---- the files of images */

#define INSPECT_TOLD_MAX 10

static int look_at_images(const struct ctl *ctl, const char *folder, const struct seal_key *key,
	const struct backup_content *content)
{
	struct backup_needs needs;
	struct progress progress;
	char path[PATH_MAX], text[64];
	size_t wrong = 0;

	backup_needs_begin(content, &needs);
	backup_needs_lists(folder, key, content, false, &needs);
	progress_start(&progress, ctl, "images", needs.bytes);
	for (size_t i = 0; i < needs.count; i++) {
		const struct backup_need *need = &needs.at[i];
		bool is_right;
		int result = backup_blob_read(folder, key, &need->blob, NULL, NULL, &is_right);
		progress_add(&progress, need->blob.bytes);
		if (!is_right && wrong++ < INSPECT_TOLD_MAX) {
			ctl_note(ctl, "%s, of image %s, is %s",
				backup_folder_file(folder, key, need->blob.sha256, path),
				need->version->image, result == -ENOENT ? "missing" : "corrupt");
		}
	}
	progress_end(&progress);
	snprintf(text, sizeof text, "%zu, %s", needs.count, TEXT_SIZE(needs.bytes));
	if (ctl->format != CTL_JSON)
		show_pair(ctl, "image files", text);
	backup_needs_fini(&needs);
	return wrong == 0 ? CTL_OK
			  : ctl_fail(ctl, CTL_NO,
				    "%zu of the image files are missing or corrupt. Remove the "
				    "corrupt ones: the next backup create --images fetches them "
				    "again",
				    wrong);
}

static int inspect(struct ctl *ctl, const struct backup_source *source, bool is_folder,
	struct passphrase *passphrase)
{
	struct backup_content content = {.header = NULL};
	const struct seal_key *key;
	int result = backup_file_load(passphrase, source->path, &content, &key);

	if (result == CTL_OK && ctl->format == CTL_JSON)
		result = ctl_print_json(ctl, &content.header->base);
	else if (result == CTL_OK)
		show_content(ctl, &content, is_folder ? source->path : "", key != NULL);
	if (result == CTL_OK && source->folder[0] != '\0' && !source->omits_images)
		result = look_at_images(ctl, source->folder, key, &content);
	backup_content_fini(&content);
	return result;
}

static int cmd_backup_inspect(struct ctl *ctl, const struct invocation *in)
{
	struct passphrase passphrase;
	struct backup_source source;
	int result = backup_source_find(ctl, in->args[0], &source);

	if (result == CTL_OK)
		result = passphrase_begin(ctl, in, &passphrase);
	if (result != CTL_OK)
		return result;
	result = inspect(ctl, &source, strcmp(source.path, in->args[0]) != 0, &passphrase);
	passphrase_end(&passphrase);
	return result;
}

static const struct command_option inspect_options[] = {PASSPHRASE_FILE_OPTION};

const struct command backup_list_commands[] = {
	{"backup", "list", "[DIR]", 0, 1, "list the backups in a directory, newest first",
		"Without DIR: /var/backups/pxecluster, where the nightly backups are. \"1 of "
		"3\" under IMAGES means that files of two images are missing.",
		NULL, OPTIONS(backup_list_options), cmd_backup_list},
	{"backup", "inspect", "FILE|DIR", 1, 1,
		"show what a backup contains, and whether it is complete",
		"Checks the backup, or the newest one of a directory, and every image file that it needs.",
		NULL, OPTIONS(inspect_options), cmd_backup_inspect},
	{0},
};
