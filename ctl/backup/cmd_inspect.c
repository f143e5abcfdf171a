/* backup inspect: what a backup holds, and whether it is whole. */
#include "ctl/backup/backup_images.h"
#include "ctl/backup/passphrase.h"
#include "ctl/cli/command.h"
#include "ctl/cli/progress.h"
#include "ctl/cli/show.h"

#include "proto/base/text.h"

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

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
	char path[PATH_MAX], size[TEXT_SIZE_BYTES], text[64];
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
	snprintf(text, sizeof text, "%zu, %s", needs.count, text_size_format(needs.bytes, size));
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
	if (result == CTL_OK && is_folder && source->folder[0] != '\0')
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

const struct command backup_inspect_commands[] = {
	{"backup", "inspect", "FILE|DIR", 1, 1,
		"show what a backup contains, and whether it is complete",
		"For a directory, checks the newest backup and every image file that it needs.",
		NULL, OPTIONS(inspect_options), cmd_backup_inspect},
	{0},
};
