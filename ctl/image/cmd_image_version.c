/* image tag, diff, gc, verify: what is done with the versions of images. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/image/transfer/image_archive.h"
#include "ctl/image/transfer/image_diff.h"
#include "ctl/image/transfer/image_guard.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/image/transfer/image_needs.h"
#include "ctl/object/edit.h"
#include "ctl/object/image_ref.h"
#include "ctl/object/objects.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_oneof.h"
#include "proto/msg/once_phase.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#define VERIFY_IDLE_MS  600000u /* a node reads all its blobs again */
#define VERIFY_TOLD_MAX 20u     /* paths of one image on one node */

/* ---- tag */

static int cmd_image_tag(struct ctl *ctl, const struct invocation *in)
{
	Pxe__ImageTag tag = PXE__IMAGE_TAG__INIT;
	Pxe__Command command = msg_command(&tag.base);
	const Pxe__ImageVersion *version = NULL;
	struct image_lists lists = {0};
	struct client_done done;
	char name[80], text[SHOW_BYTES], what[2 * SHOW_BYTES];
	int result = image_list_find(ctl, &lists, in->args[0], &version);

	if (result == CTL_OK && in->arg_count > 1)
		result = edit_check_name(ctl, "image", in->args[1]);
	if (result == CTL_OK) {
		snprintf(name, sizeof name, "%s", in->arg_count > 1 ? in->args[1] : version->image);
		tag.name = name;
		tag.image = version->image;
		tag.digest = version->digest;
		result = client_change(ctl, &command, &done);
	}
	if (result == CTL_OK) {
		snprintf(what, sizeof what, "is now %.63s@%.12s", version->image,
			show_digest(&version->digest, text));
		result = objects_print_done(ctl, "image", name, what, done.revision, done.detail);
		image_needs_warn(ctl, name);
	}
	return result;
}

/* ---- diff */

struct side {
	Pxe__ImageVersion *version; /* of the lists, or of files */
	struct image_files files;
};

static int read_side(struct ctl *ctl, struct image_lists *lists, const char *text, bool is_path,
	struct side *side)
{
	const Pxe__ImageVersion *version;
	struct image_source source;
	int result;

	if (!is_path) {
		result = image_list_find(ctl, lists, text, &version);
		result = result == CTL_OK ? image_list_fill(ctl, lists->members, version) : result;
		side->version = result == CTL_OK ? (Pxe__ImageVersion *)(uintptr_t)version : NULL;
		return result;
	}
	result = image_source_open(ctl, text, IMAGE_UNPACK_BY_NAME, &source);
	if (result == CTL_OK) {
		result = image_files_read(ctl, "diff", source.path, &side->files);
		side->version = side->files.version;
		image_source_close(&source);
	}
	return result;
}

static void print_diff(const struct ctl *ctl, const struct image_diff_line *lines, size_t count)
{
	char before[SHOW_BYTES], after[SHOW_BYTES];

	for (size_t i = 0; i < count; i++) {
		const Pxe__ImageFile *old = lines[i].before, *new = lines[i].after;
		if (old == NULL)
			fprintf(ctl->out, "+ %s  %s\n", new->path, show_size(new->bytes, after));
		else if (new == NULL)
			fprintf(ctl->out, "- %s  %s\n", old->path, show_size(old->bytes, before));
		else
			fprintf(ctl->out, "~ %s  %s -> %s\n", new->path,
				show_size(old->bytes, before), show_size(new->bytes, after));
	}
}

static json_t *bytes_json(const Pxe__ImageFile *file)
{
	return file != NULL ? json_integer((json_int_t)file->bytes) : NULL;
}

static void record_diff(const struct ctl *ctl, const struct image_diff_line *lines, size_t count)
{
	json_t *files = json_array();

	for (size_t i = 0; i < count; i++) {
		const Pxe__ImageFile *old = lines[i].before, *new = lines[i].after;
		const char *action = new == NULL ? "remove" : "change";

		json_array_append_new(files,
			json_pack("{s:s, s:o, s:o*, s:o*}", "action", old == NULL ? "add" : action,
				"path", msg_json_text(new != NULL ? new->path : old->path),
				"bytes_before", bytes_json(old), "bytes_after", bytes_json(new)));
	}
	ctl_record(ctl, json_pack("{s:o}", "files", files));
}

/* Local paths can be compared without a cluster, so a failure is not reported. */
static bool is_image_name(struct ctl *ctl, const char *word)
{
	const Pxe__ObjectList *images;
	struct ctl silent = *ctl;
	struct image_ref ref;
	char error[400];

	if (image_ref_parse(word, &ref, error, sizeof error) != 0)
		return false;
	silent.err = mem_check(fmemopen(error, sizeof error, "w"));
	silent.report = NULL;
	const int result =
		client_try_objects(&silent, PXE__OBJECT_KIND__OBJECT_IMAGE, ref.name, &images);

	ctl->client = silent.client;
	(void)fclose(silent.err);
	return result == CTL_OK;
}

/* A word without a slash is a path if that exists, unless the path would be compared with itself. */
static void find_paths(const char *const words[2], bool ret_is_path[2])
{
	for (size_t i = 0; i < 2; i++)
		ret_is_path[i] = access(words[i], F_OK) == 0 || strchr(words[i], '/') != NULL;
	if (!file_is_same(words[0], words[1]))
		return;
	if (strchr(words[0], '/') == NULL)
		ret_is_path[0] = false;
	else if (strchr(words[1], '/') == NULL)
		ret_is_path[1] = false;
}

static int cmd_image_diff(struct ctl *ctl, const struct invocation *in)
{
	struct image_lists lists = {NULL, NULL, NULL};
	struct side sides[2] = {0};
	struct image_diff_line *lines = NULL;
	size_t count = 0;
	bool is_path[2];
	int result = CTL_OK;

	find_paths(in->args, is_path);
	for (size_t i = 0; i < 2 && result == CTL_OK; i++)
		result = read_side(ctl, &lists, in->args[i], is_path[i], &sides[i]);
	if (result == CTL_OK)
		lines = image_diff(sides[0].version, sides[1].version, &count);
	/* If a word names both a path and an image, "no difference" must hold for both. */
	for (size_t i = 0; i < 2 && result == CTL_OK && count == 0; i++) {
		if (!is_path[i] || !is_image_name(ctl, in->args[i]))
			continue;
		result = read_side(ctl, &lists, in->args[i], false, &sides[i]);
		free(lines);
		lines = result == CTL_OK ? image_diff(sides[0].version, sides[1].version, &count)
					 : NULL;
		if (count > 0)
			ctl_hint(ctl,
				"%s is both an image and a path, and only the image differs. For the path, write ./%s",
				in->args[i], in->args[i]);
	}
	if (result == CTL_OK) {
		print_diff(ctl, lines, count);
		record_diff(ctl, lines, count);
		result = count == 0 ? CTL_OK : CTL_NO;
	} else if (result == CTL_NO) {
		result = CTL_REFUSED;
	}
	free(lines);
	image_files_fini(&sides[0].files);
	image_files_fini(&sides[1].files);
	return result;
}

/* ---- gc */

/* Does the reference name this version? One without digits does only if `any_version`. */
static bool refers_to(const char *text, const Pxe__ImageVersion *version, bool any_version)
{
	char digits[65], error[200];
	struct image_ref ref;

	text_hex_format(version->digest.data, version->digest.len, digits, sizeof digits);
	return text[0] != '\0' && image_ref_parse(text, &ref, error, sizeof error) == 0 &&
	       (any_version || ref.digits[0] != '\0') && strcmp(ref.name, version->image) == 0 &&
	       strncmp(digits, ref.digits, strlen(ref.digits)) == 0;
}

struct gc {
	struct image_lists lists;
	const Pxe__ObjectList *profiles, *once;
	const Pxe__ImageVersion **versions; /* that nothing keeps */
	size_t count;
	uint64_t bytes;
	size_t used; /* versions that stay for machines that boot them or read from them */
	uint64_t used_bytes, until_ms;
};

static bool is_pinned(const struct gc *gc, const Pxe__ImageVersion *version)
{
	for (size_t i = 0; i < gc->profiles->n_profiles; i++)
		if (refers_to(gc->profiles->profiles[i]->image, version, false) ||
			refers_to(gc->profiles->profiles[i]->disk_image, version, false))
			return true;
	for (size_t i = 0; i < gc->once->n_once; i++) {
		const Pxe__Once *boot = gc->once->once[i];
		if (once_is_open(boot) && refers_to(boot->image, version, true))
			return true;
	}
	return false;
}

/* Bytes that go with it: of files that no other version holds are not told apart here, so this is
 * the most. */
static void choose_garbage(struct gc *gc)
{
	const Pxe__ObjectList *all = gc->lists.versions;

	for (size_t i = 0; i < all->n_image_versions; i++) {
		const Pxe__ImageVersion *version = all->image_versions[i];
		uint64_t until_ms = image_lists_until_ms(&gc->lists, version);
		if (version->digest.len != 32 || is_pinned(gc, version))
			continue;
		if (until_ms != 0) {
			gc->used++;
			gc->used_bytes += version->bytes;
			gc->until_ms = until_ms > gc->until_ms ? until_ms : gc->until_ms;
		} else if (image_lists_role(&gc->lists, version)[0] == '\0') {
			ARRAY_PUSH(gc->versions, gc->count, version);
			gc->bytes += version->bytes;
		}
	}
}

static void version_name(const Pxe__ImageVersion *version, char *ret_text, size_t bytes)
{
	char digits[65];

	text_hex_format(version->digest.data, version->digest.len, digits, sizeof digits);
	snprintf(ret_text, bytes, "%s@%s", version->image, digits);
}

static void tell_used(const struct ctl *ctl, const struct gc *gc)
{
	char size[SHOW_BYTES], when[SHOW_BYTES];

	if (gc->used > 0) {
		ctl_note(ctl,
			"older versions kept because machines may still boot or read them: %zu "
			"(up to %s); the last one expires %s. To remove one now: pxectl image "
			"remove NAME@DIGEST",
			gc->used, show_size(gc->used_bytes, size),
			show_when(gc->until_ms, client_list_now_ms(gc->lists.members), when));
	}
}

static void record_garbage(const struct ctl *ctl, const struct gc *gc)
{
	json_t *versions = json_array();
	char name[160];

	for (size_t i = 0; i < gc->count; i++) {
		version_name(gc->versions[i], name, sizeof name);
		ctl_record_result(ctl, name, REPORT_NOT_STARTED, NULL);
		json_array_append_new(
			versions, json_pack("{s:o, s:I, s:I}", "name", msg_json_text(name), "bytes",
					  (json_int_t)gc->versions[i]->bytes, "files",
					  (json_int_t)manifest_file_count(gc->versions[i])));
	}
	ctl_record(ctl,
		json_pack("{s:o, s:I}", "versions", versions, "kept_in_use", (json_int_t)gc->used));
}

static int collect(struct ctl *ctl, const struct gc *gc, bool dry_run)
{
	char size[SHOW_BYTES], question[2 * SHOW_BYTES], name[160];
	int result = CTL_OK;

	for (size_t i = 0; i < gc->count; i++) {
		char digest[SHOW_BYTES];
		size_t files = manifest_file_count(gc->versions[i]);
		fprintf(ctl->out, "%s@%s  %s in %zu file%s\n", gc->versions[i]->image,
			show_digest(&gc->versions[i]->digest, digest),
			show_size(gc->versions[i]->bytes, size), files, files == 1 ? "" : "s");
	}
	record_garbage(ctl, gc);
	tell_used(ctl, gc);
	show_size(gc->bytes, size);
	if (gc->count == 0) {
		ctl_note(ctl,
			"nothing to remove: every version is current, previous, staged, pinned, "
			"recently replaced or recently read");
		return CTL_OK;
	}
	if (dry_run) {
		ctl_note(ctl, "%zu version%s of up to %s would be removed", gc->count,
			gc->count == 1 ? "" : "s", size);
		return CTL_OK;
	}
	snprintf(question, sizeof question, "%zu version%s of up to %s will be removed", gc->count,
		gc->count == 1 ? "" : "s", size);
	result = (int)ctl_confirm(ctl, question);
	for (size_t i = 0; i < gc->count && result == CTL_OK; i++) {
		version_name(gc->versions[i], name, sizeof name);
		result = objects_delete(
			ctl, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "image version", name, false);
		ctl_record_result(ctl, name, each_outcome(result), NULL);
	}
	return result;
}

static int cmd_image_gc(struct ctl *ctl, const struct invocation *in)
{
	struct gc gc = {0};
	int result = image_lists_load(ctl, &gc.lists);

	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &gc.profiles);
	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_ONCE, "", &gc.once);
	if (result == CTL_OK) {
		choose_garbage(&gc);
		result = collect(ctl, &gc, command_flag(in, "dry-run"));
	}
	free(gc.versions);
	return result;
}

static int remove_version(struct ctl *ctl, const char *text, bool force)
{
	const Pxe__ImageVersion *version;
	struct image_lists lists = {0};
	char name[160];
	int result = image_list_find(ctl, &lists, text, &version);

	if (result != CTL_OK)
		return result;
	version_name(version, name, sizeof name);
	return objects_delete(
		ctl, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "image version", name, force);
}

static int remove_image(struct ctl *ctl, const char *name, const void *in)
{
	bool force = command_flag(in, "force");

	if (strchr(name, '@') != NULL)
		return remove_version(ctl, name, force);
	int result = image_guard_loaders(ctl, name, NULL);

	return result == CTL_OK ? objects_delete(ctl, KIND(IMAGE), "image", name, force) : result;
}

static int cmd_image_remove(struct ctl *ctl, const struct invocation *in)
{
	const struct each_job job = {
		.plural = "images", .done = "removed", .step = remove_image, .ctx = in};

	return each_run(ctl, in->args, in->arg_count, &job);
}

/* ---- verify */

static const struct table_column verify_columns[] = {{"NODE", false, false},
	{"IMAGE", false, false}, {"VERSION", false, false}, {"FILES", true, false},
	{"SIZE", true, false}, {"STATE", false, false}};

struct verify {
	struct ctl *ctl;
	struct table *table;
	json_t *copies, *unchecked;
	bool bad;
};

static void tell_paths(const struct verify *verify, const Pxe__ImageVerified *found,
	const char *what, char *const *paths, size_t count)
{
	for (size_t i = 0; i < count && i < VERIFY_TOLD_MAX; i++)
		ctl_note(verify->ctl, "%s: %s: %s %s", found->node, found->image, what, paths[i]);
	if (count > VERIFY_TOLD_MAX) {
		ctl_note(verify->ctl, "%s: %s: %zu more %s", found->node, found->image,
			count - VERIFY_TOLD_MAX, what);
	}
}

static bool keep_verified(void *ctx, const Pxe__AdminReply *reply)
{
	struct verify *verify = ctx;
	const Pxe__ImageVerified *found = reply->image_verified;
	char text[SHOW_BYTES];

	if (reply->body_case != PXE__ADMIN_REPLY__BODY_IMAGE_VERIFIED ||
		found->image[0] == '\0') /* the last may tell nothing */
		return true;
	json_array_append_new(verify->copies, report_part_message(&found->base));
	table_cell(verify->table, found->node);
	table_cell(verify->table, found->image);
	table_cell(verify->table, show_digest(&found->digest, text));
	table_cellf(verify->table, "%" PRIu32, found->files);
	table_cell(verify->table, show_size(found->bytes, text));
	if (found->n_damaged > 0) {
		table_cellf(verify->table, "%zu corrupt%s", found->n_damaged,
			found->n_missing > 0 ? ", some missing" : "");
	} else if (found->n_missing > 0) {
		table_cellf(verify->table, "%zu missing", found->n_missing);
	} else {
		table_cell(verify->table, "ok");
	}
	verify->bad = verify->bad || found->n_damaged > 0 || found->n_missing > 0;
	tell_paths(verify, found, "corrupt", found->damaged, found->n_damaged);
	tell_paths(verify, found, "missing", found->missing, found->n_missing);
	return true;
}

static void verify_node(struct ctl *ctl, struct verify *verify, const char *node, const char *image)
{
	Pxe__ImageVerifyQuery query = PXE__IMAGE_VERIFY_QUERY__INIT;
	struct client_call call = {.idle_ms = VERIFY_IDLE_MS,
		.total_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms : UINT_MAX,
		.sticky = true,
		.on_reply = keep_verified,
		.ctx = verify};
	const char *pinned = ctl->node;

	query.image = (char *)(uintptr_t)image;
	ctl->node = node;
	int result = client_try_stream(ctl, &query.base, &call);
	ctl->node = pinned;
	if (result != CTL_OK) {
		ctl_note(ctl, "%s was not checked: %s", node, client_error(ctl));
		json_array_append_new(verify->unchecked, msg_json_text(node));
		verify->bad = true;
	}
}

static int cmd_image_verify(struct ctl *ctl, const struct invocation *in)
{
	const char *image = in->arg_count > 0 ? in->args[0] : "";
	struct verify verify = {.ctl = ctl};
	struct image_lists lists;
	int result = image_lists_load(ctl, &lists);

	if (result == CTL_OK && image[0] != '\0' && image_lists_image(&lists, image) == NULL)
		result = ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
			"there is no image '%s'", image);
	if (result != CTL_OK)
		return result;
	verify.table = table_new(verify_columns, ARRAY_COUNT(verify_columns));
	verify.copies = json_array();
	verify.unchecked = json_array();
	for (size_t i = 0; i < lists.members->n_members; i++) {
		const Pxe__Member *member = lists.members->members[i];
		if (member->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
			(ctl->node == NULL || strcmp(ctl->node, member->name) == 0))
			verify_node(ctl, &verify, member->name, image);
	}
	show_table(ctl, verify.table);
	ctl_record(ctl,
		json_pack("{s:o, s:o}", "copies", verify.copies, "unchecked", verify.unchecked));
	return verify.bad ? CTL_NO : CTL_OK;
}

static const struct command_option gc_options[] = {
	{"dry-run", NULL, false, "show what would be removed, remove nothing"},
};

const struct command image_version_commands[] = {
	{"image", "tag", "NAME[@DIGEST|@prev] [NEWNAME]", 1, 2,
		"point a name at another version, on all nodes at once", NULL,
		"  pxectl image tag debian12@prev          back to the previous version\n"
		"  pxectl image tag debian12 debian12-stable",
		NO_OPTIONS, cmd_image_tag},
	{"image", "diff", "A B", 2, 2, "show which files differ; exit code 1 if any do",
		"A, B: NAME, NAME@prev, NAME@DIGEST, or a directory or archive (a path with "
		"a '/', or one that exists). If a word names both, the image is compared too "
		"before no difference is reported.",
		"  pxectl image diff debian12@prev debian12\n"
		"  pxectl image diff debian12 ./images/debian12",
		NO_OPTIONS, cmd_image_diff},
	{"image", "verify", "[NAME]", 0, 1, "verify the copies on every node",
		"Corrupt files are set aside and fetched again. Exit code 1 if a file was "
		"corrupt or missing, or if a node was unreachable.",
		"  pxectl image verify debian12", NO_OPTIONS, cmd_image_verify},
	{"image", "gc", "", 0, 0, "remove unused versions; asks first",
		"The current, previous and staged versions are kept, and so are those that a "
		"profile names, that a one-time boot still needs, or that machines may still "
		"use: for some hours after a version was replaced, and for a week after a "
		"machine last read from it by NFS, or as long as that machine keeps its lease.",
		"  pxectl image gc --dry-run", OPTIONS(gc_options), cmd_image_gc},
	{"image", "remove", "NAME[@DIGEST] ...", 1, COMMAND_ARGS_MAX,
		"remove an image or one of its versions; asks if it is in use", NULL, NULL,
		OPTIONS(command_force_options), cmd_image_remove},
	{0},
};
