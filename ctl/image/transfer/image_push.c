/* image push: hash -> ask what is missing -> send it -> commit -> wait until every living node
 * holds it, or says that it has no room.
 *
 * All goes to one node, for what it was sent is there and nowhere else. If it dies, the push begins
 * anew with another: what that one holds already is not sent again. */
#include "ctl/image/transfer/image_push.h"

#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/media/key_scan.h"
#include "ctl/image/transfer/image_files.h"
#include "ctl/image/transfer/image_guard.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/image/transfer/image_needs.h"
#include "ctl/image/transfer/image_room.h"
#include "ctl/image/transfer/image_upload.h"
#include "ctl/object/edit.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/security.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/profile/root_args.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PUSH_TRIES    3
#define PUSH_IDLE_MS  30000 /* hashing and syncing a large file at the other end takes its time */
#define PUSH_TOTAL_MS 120000

struct push {
	struct ctl *ctl;
	struct image_files *files;
	struct image_live *live;   /* may be NULL */
	struct image_list *list;   /* of an image of very many files; else NULL */
	Pxe__ImageVersion *record; /* the version as the cluster is told of it */
	Pxe__PushMissing *missing; /* so far */
	uint64_t next;             /* where in the list to ask on; 0: nowhere */
	Pxe__PushState *state;     /* newest */
};

/* ---- secrets, which a push must not publish without consent */

#define SECRETS_SHOWN 30

struct secrets {
	struct ctl *ctl;
	const struct image_files *files;
	struct key_scan scan;
	size_t public_index; /* of the file for which has_public_sibling() last searched, plus one */
	bool has_public;
	bool has_current;
	const Pxe__ImageVersion *current; /* NULL: the image is new */
	struct strbuf list;
	size_t count;
};

static bool is_world_readable(const char *source)
{
	struct stat st;

	return stat(source, &st) != 0 || (st.st_mode & S_IROTH) != 0;
}

static bool have_same_source(const struct image_files *files, size_t a, size_t b)
{
	const size_t bytes = strlen(files->sources[a]) - strlen(files->version->files[a]->path);

	return bytes == strlen(files->sources[b]) - strlen(files->version->files[b]->path) &&
	       strncmp(files->sources[a], files->sources[b], bytes) == 0;
}

/* If no file of a source is world-readable, the modes only reflect the umask. */
static bool has_public_sibling(struct secrets *secrets, size_t index)
{
	const struct image_files *files = secrets->files;

	if (secrets->public_index != 0 && have_same_source(files, secrets->public_index - 1, index))
		return secrets->has_public;
	secrets->public_index = index + 1;
	secrets->has_public = false;
	for (size_t i = 0; i < files->version->n_files && !secrets->has_public; i++)
		secrets->has_public =
			have_same_source(files, i, index) && is_world_readable(files->sources[i]);
	return secrets->has_public;
}

/* Distributions make their kernels and initrds private, so the mode of a large file means nothing. */
static bool is_private(struct secrets *secrets, size_t index)
{
	const struct image_files *files = secrets->files;
	const uint64_t bytes = files->version->files[index]->bytes;

	return bytes > 0 && bytes <= KEY_SCAN_FILE_BYTES && !files->is_download[index] &&
	       !is_world_readable(files->sources[index]) && has_public_sibling(secrets, index) &&
	       image_files_look_up(files->version, ROOT_IMAGE_FACTS) == NULL;
}

static bool is_allowed(const struct ctl *ctl, const char *path)
{
	bool is_found = false;
	size_t iterator = 0;
	const char *given;

	while (!is_found && ctl->publishing != NULL &&
		(given = command_next(ctl->publishing, "publish", &iterator)) != NULL) {
		given += strncmp(given, "./", 2) == 0 ? 2 : strspn(given, "/");
		char *pattern = mem_printf("%.*s",
			(int)strlen(given) - (given[0] != '\0' && strchr(given, '\0')[-1] == '/'),
			given);

		is_found =
			strcmp(pattern, path) == 0 || fnmatch(pattern, path, FNM_LEADING_DIR) == 0;
		free(pattern);
	}
	return is_found;
}

/* `file` is the path in the image, which differs from `path` for a root. */
static int add_secret(struct secrets *secrets, const char *file, const char *path, const char *kind)
{
	struct ctl *ctl = secrets->ctl;
	int result = CTL_OK;

	if (is_allowed(ctl, path))
		return CTL_OK;
	if (!secrets->has_current)
		result =
			image_guard_current(ctl, secrets->files->version->image, &secrets->current);
	secrets->has_current = true;
	if (image_files_look_up(secrets->current, file) == NULL && secrets->count++ < SECRETS_SHOWN)
		strbuf_printf(&secrets->list, "\n    %s (%s)", path, kind);
	return result;
}

static int check_note(struct secrets *secrets, const char *file, const char *source)
{
	char *text, error[256];

	if (file_read_text(source, KEY_SCAN_FILE_BYTES, &text, error, sizeof error) != 0)
		return ctl_fail(secrets->ctl, CTL_REFUSED, "%s", error);
	char *kind = text;
	const char *path = strsep(&kind, "\n");
	const int result =
		add_secret(secrets, file, path, kind != NULL ? strsep(&kind, "\n") : "secret");

	free(text);
	return result;
}

static int check_file(struct secrets *secrets, size_t index)
{
	const Pxe__ImageFile *file = secrets->files->version->files[index];
	const char *source = secrets->files->sources[index];
	struct key_scan *scan = &secrets->scan;
	const size_t count = scan->count;

	if (strncmp(file->path, IMAGE_SECRETS_NOTE, strlen(IMAGE_SECRETS_NOTE)) == 0)
		return check_note(secrets, file->path, source);
	key_scan_add_file(scan, file->path, source, file->bytes);
	if (scan->count > count)
		return add_secret(
			secrets, file->path, scan->found[count].path, scan->found[count].kind);
	return is_private(secrets, index)
		       ? add_secret(secrets, file->path, file->path, "not world-readable")
		       : CTL_OK;
}

/* Refuses a secret that neither the image's current version has nor --publish names. --yes does not suffice,
 * because tasks and other questions imply it. Blocks on the disk.
 * Returns CTL_OK, or an exit code after printing the reason. */
static int image_secrets_check(struct ctl *ctl, const struct image_files *files)
{
	struct secrets secrets = {.ctl = ctl, .files = files};
	int result = CTL_OK;

	/* These files are public already. */
	if (files->version->origin != NULL || files->is_derived)
		return CTL_OK;
	for (size_t i = 0; i < files->version->n_files && result == CTL_OK; i++)
		result = check_file(&secrets, i);
	key_scan_warn(ctl, &secrets.scan);
	if (secrets.count > SECRETS_SHOWN)
		strbuf_printf(&secrets.list, "\n    and %zu more", secrets.count - SECRETS_SHOWN);
	if (result == CTL_OK && secrets.count > 0)
		result = ctl_fail_as(ctl, CTL_REFUSED, CODE(secrets_published),
			"image %s was not pushed, because anyone on the network could read these files:%s",
			files->version->image, secrets.list.text);
	free(secrets.list.text);
	key_scan_fini(&secrets.scan);
	return result;
}

/* ---- what is missing */

static bool keep_missing(void *ctx, const Pxe__AdminReply *reply)
{
	struct push *push = ctx;
	const Pxe__PushMissing *more = reply->missing;
	Pxe__PushMissing *all = push->missing;

	if (reply->body_case != PXE__ADMIN_REPLY__BODY_MISSING)
		return true;
	if (all == NULL)
		all = push->missing = edit_new(&pxe__push_missing__descriptor);
	for (size_t i = 0; i < more->n_sha256; i++)
		edit_append_bytes(
			&all->sha256, &all->n_sha256, more->sha256[i].data, more->sha256[i].len);
	push->next = more->list_next;
	return true;
}

static int ask_missing(struct push *push, uint64_t list_at)
{
	Pxe__PushBegin body = PXE__PUSH_BEGIN__INIT;
	struct client_call call = {.idle_ms = PUSH_IDLE_MS,
		.total_ms = PUSH_TOTAL_MS,
		.sticky = true,
		.awaits_election = true,
		.on_reply = keep_missing,
		.ctx = push};

	body.version = push->record;
	body.list_at = list_at;
	push->next = 0;
	return client_stream(push->ctl, &body.base, &call);
}

static void forget_missing(struct push *push)
{
	pxe__push_missing__free_unpacked(push->missing, NULL);
	push->missing = NULL;
}

/* ---- sending */

static const struct image_upload_io client_io = {.post = client_send, .take = client_take};

static int send_missing(struct push *push)
{
	uint64_t there_bytes = image_upload_there_bytes(push->files->version, push->missing);
	char there[SHOW_BYTES];
	int result = image_upload(push->ctl, push->files, push->missing, &client_io);

	if (result == CTL_OK && there_bytes > 0)
		ctl_note(push->ctl, "         %s already present", show_size(there_bytes, there));
	return result;
}

/* Does the node lack the list itself? It is asked for alone. */
static bool lacks_list(const struct push *push)
{
	const Pxe__PushMissing *missing = push->missing;

	return push->list != NULL && missing != NULL && missing->n_sha256 == 1 &&
	       missing->sha256[0].len == 32 &&
	       memcmp(missing->sha256[0].data, push->record->digest.data, 32) == 0;
}

/* All that is missing. The list of very many files is sent first; then they are compared part by
 * part. */
static int begin(struct push *push)
{
	int result;

	forget_missing(push);
	result = ask_missing(push, 0);
	if (result == CTL_OK && lacks_list(push)) {
		result = image_upload(push->ctl, &push->list->files, push->missing, &client_io);
		forget_missing(push);
		if (result == CTL_OK)
			result = ask_missing(push, 0);
	}
	while (result == CTL_OK && push->next != 0)
		result = ask_missing(push, push->next);
	return result;
}

/* ---- commit and copies */

static void show_state(const struct push *push, const Pxe__PushState *state)
{
	bool tty = isatty(fileno(push->ctl->err));

	if (push->ctl->quiet)
		return;
	fprintf(push->ctl->err, "%sreplicas", tty ? "\r" : "");
	for (size_t i = 0; i < state->n_holder_names; i++)
		fprintf(push->ctl->err, "  %s %s", state->holder_names[i], tty ? "✓" : "ok");
	fprintf(push->ctl->err, "%s%s", state->published ? "  published" : "", tty ? "   " : "\n");
	fflush(push->ctl->err);
}

static void warn_of_wait(const struct push *push, const Pxe__PushState *state)
{
	if (!push->ctl->quiet && isatty(fileno(push->ctl->err)))
		fputc('\n', push->ctl->err);
	for (size_t i = 0; i < state->n_down_names; i++)
		ctl_warn(push->ctl, NULL, CODE(waits_for_node, state->down_names[i], ""),
			"image %s cannot be published while %s is down", push->record->image,
			state->down_names[i]);
}

static bool keep_state(void *ctx, const Pxe__AdminReply *reply)
{
	struct push *push = ctx;
	const Pxe__PushState *state = reply->push;
	bool changed;

	if (reply->body_case != PXE__ADMIN_REPLY__BODY_PUSH)
		return true;
	changed = push->state == NULL || push->state->n_holders != state->n_holders ||
		  push->state->published != state->published;
	if (changed)
		show_state(push, state);
	if (!state->published &&
		state->n_down_names > (push->state != NULL ? push->state->n_down_names : 0))
		warn_of_wait(push, state);
	pxe__push_state__free_unpacked(push->state, NULL);
	push->state = msg_copy(&state->base);
	return true;
}

static int commit(struct push *push)
{
	Pxe__PushCommit body = PXE__PUSH_COMMIT__INIT;
	struct client_call call = {.idle_ms = PUSH_IDLE_MS,
		.total_ms = push->ctl->timeout_ms != 0 ? push->ctl->timeout_ms : UINT_MAX,
		.sticky = true,
		.awaits_election = true,
		.on_reply = keep_state,
		.ctx = push};
	int result;

	body.version = push->record;
	result = client_try_stream(push->ctl, &body.base, &call);
	if (!push->ctl->quiet && isatty(fileno(push->ctl->err)) && push->state != NULL)
		fputc('\n', push->ctl->err);
	if (result == CTL_CONFLICT && push->live != NULL &&
		image_live_on_conflict(push->live, push->files))
		return result;
	return client_report(push->ctl, result);
}

static int push_once(struct push *push)
{
	int result = begin(push);

	if (result == CTL_OK && push->missing == NULL)
		return client_malformed(push->ctl);
	if (result == CTL_OK && push->missing->n_sha256 > 0)
		result = send_missing(push);
	return result == CTL_OK && !image_files_are_stale(push->files) ? commit(push) : result;
}

/* `members` are added to the result in the report; NULL: the push is not the command's result. */
static int print_result(const struct push *push, const char *image, json_t *members)
{
	char digest[SHOW_BYTES];

	if (push->state == NULL)
		return client_malformed(push->ctl);
	if (members != NULL) {
		json_t *json = report_part_message(&push->state->base);
		json_object_set_new(json, "image", msg_json_text(image));
		json_object_update(json, members);
		ctl_record_done(push->ctl, json);
	}
	fprintf(push->ctl->out, "image %s -> sha256:%s, on %zu node%s (revision %" PRIu64 ")\n",
		image, show_digest(&push->files->version->digest, digest), push->state->n_holders,
		push->state->n_holders == 1 ? "" : "s", push->state->revision);
	for (size_t i = 0; i < push->state->n_no_room_names; i++) {
		ctl_note(push->ctl,
			"%s has no copy, because its disk is full or fails; it reads the files from "
			"the other nodes",
			push->state->no_room_names[i]);
	}
	for (size_t i = 0; i < push->state->n_down_names; i++)
		ctl_note(push->ctl, "%s is down; it copies the image when it returns",
			push->state->down_names[i]);
	if (push->state->sole_copy)
		ctl_warn(push->ctl, NULL, ABOUT("image", image, CODE(sole_copy__push)),
			"only one running node has this version of image %s", image);
	return CTL_OK;
}

/* Commits nothing if a file turns out to be stale. */
static int push_version(
	struct ctl *ctl, struct image_files *files, struct image_live *live, json_t *members)
{
	struct push push = {.ctl = ctl, .files = files, .live = live, .record = files->version};
	struct image_list list;
	int result;

	if (manifest_is_many(files->version)) {
		result = image_list_make(ctl, files, &list);
		if (result != CTL_OK)
			return result;
		push.list = &list;
		push.record = &list.record;
	}
	for (unsigned tries = 1;; tries++) {
		result = push_once(&push);
		if (result == CTL_OK || tries == PUSH_TRIES || ctl->client == NULL ||
			(result != CTL_UNREACHABLE && result != CTL_UNKNOWN &&
				result != CTL_NOT_FOUND))
			break;
		ctl_note(ctl, "trying again with another node");
	}
	if (result == CTL_OK && !image_files_are_stale(files))
		result = print_result(&push, files->version->image, members);
	forget_missing(&push);
	if (push.list != NULL)
		image_list_fini(&list);
	pxe__push_state__free_unpacked(push.state, NULL);
	return result;
}

static int push_files(
	struct ctl *ctl, struct image_files *files, struct image_live *live, json_t *members)
{
	for (bool is_first = true; is_first || image_files_are_stale(files); is_first = false) {
		int result = live != NULL ? image_live_settle(ctl, live, files) : CTL_OK;

		if (result == CTL_OK)
			result = image_guard_confirm(ctl, files);
		if (result == CTL_OK)
			result = image_secrets_check(ctl, files);
		if (result == CTL_OK)
			result = push_version(ctl, files, live, members);
		if (result != CTL_OK)
			return result;
	}
	return CTL_OK;
}

int image_push(struct ctl *ctl, struct image_files *files)
{
	return push_files(ctl, files, NULL, NULL);
}

/* Pushes the files as the command's result, and frees them. */
static int push_and_report(struct ctl *ctl, struct image_files *files, const char *system_json,
	const Pxe__ImageOrigin *origin, struct image_live *live)
{
	json_t *members = json_pack("{s:o*}", "system",
		system_json != NULL ? json_loads(system_json, JSON_DECODE_ANY, NULL) : NULL);

	if (origin != NULL) {
		json_object_set_new(members, "origin", report_part_message(&origin->base));
		files->version->origin = msg_copy(&origin->base);
	}
	const int result = push_files(ctl, files, live, members);

	if (result == CTL_OK)
		image_needs_warn(ctl, files->version->image);
	json_decref(members);
	image_files_fini(files);
	return result;
}

int image_push_list(struct ctl *ctl, const char *image, struct image_file_at *list, size_t count,
	const char *system_json, const Pxe__ImageOrigin *origin)
{
	struct image_files files;
	int result = image_room_check(ctl, list, count);

	if (result == CTL_OK)
		result = image_files_of(ctl, image, list, count, &files);
	return result == CTL_OK ? push_and_report(ctl, &files, system_json, origin, NULL) : result;
}

int image_push_live(struct ctl *ctl, const char *image, struct image_file_at *list, size_t count,
	const char *system_json, struct image_live *live)
{
	struct image_files files;
	int result = live->result == CTL_OK ? image_room_check(ctl, list, count) : CTL_OK;

	if (result == CTL_OK)
		result = image_files_of_live(ctl, image, list, count, &files);
	return result == CTL_OK ? push_and_report(ctl, &files, system_json, NULL, live) : result;
}
