/* The generated parts of an initramfs with named files; node/boot/script/boot_initrd.h explains how they
 * fit together. The format is cpio's "newc", as in Linux's "initramfs buffer format". */
#include "node/files/request/boot/content_made.h"

#include "node/boot/installed/vendor_data.h"
#include "node/files/request/machine/content_answers.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/security.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/initrd.h"
#include "proto/template/template_names.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CPIO_ALIGN          4u
#define CPIO_HEAD_ALIGN     4096u /* iPXE starts each initrd at such a boundary */
#define CPIO_ENTRY_BYTES    120u  /* the header and all padding, without the name and the data */
#define CPIO_MODE_FILE      0100644u
#define CPIO_MODE_PROGRAM   0100755u
#define CPIO_MODE_DIRECTORY 040755u

struct content_cpio_file {
	const char *name;
	char *text;
};

static size_t gap(uint64_t bytes, size_t align)
{
	return (size_t)((align - bytes % align) % align);
}

static void put_zeros(struct strbuf *out, size_t count)
{
	static const char zeros[CPIO_HEAD_ALIGN];

	assert(count <= sizeof zeros);
	strbuf_add_bytes(out, zeros, count);
}

/* Owned by root, with one link and a time of 0, so that all nodes write the same bytes. */
static void put_entry(
	struct strbuf *out, const char *name, size_t name_bytes, unsigned mode, uint32_t bytes)
{
	strbuf_printf(out, "070701%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%.*s", 0u,
		mode, 0u, 0u, 1u, 0u, (unsigned)bytes, 0u, 0u, 0u, 0u, (unsigned)name_bytes + 1, 0u,
		(int)name_bytes, name);
	strbuf_add_char(out, 0);
	put_zeros(out, gap(out->bytes, CPIO_ALIGN));
}

/* The kernel creates no missing directories, and it replaces a symbolic link such as /lib by a
 * directory of the same name. A name that ends in '/' makes it follow the link instead. */
static void put_head(struct strbuf *out, const char *name, unsigned mode, uint32_t bytes)
{
	for (const char *at = strchr(name, '/'); at != NULL; at = strchr(at + 1, '/'))
		put_entry(out, name, (size_t)(at + 1 - name), CPIO_MODE_DIRECTORY, 0);
	put_entry(out, name, strlen(name), mode, bytes);
}

/* The kernel skips zeros between archives, so the padding goes in front. */
static void put_padded_head(struct strbuf *out, const char *name, uint32_t bytes)
{
	struct strbuf head = {0};

	put_head(&head, name, CPIO_MODE_FILE, bytes);
	put_zeros(out, gap(head.bytes, CPIO_HEAD_ALIGN));
	strbuf_add_bytes(out, head.text, head.bytes);
	free(head.text);
}

/* The content takes over the archive's bytes. */
static void set_archive(struct content *content, const struct strbuf *archive)
{
	free(content->text);
	content->kind = CONTENT_TEXT;
	content->text = archive->text;
	content->bytes = archive->bytes;
	content->media_type = "application/octet-stream";
	content->stage = PXE__BOOT_STAGE__STAGE_INITRD;
}

static void put_file(struct strbuf *out, const struct content_cpio_file *file, bool is_private)
{
	size_t bytes = strlen(file->text);
	unsigned mode = initrd_is_program(file->text) ? CPIO_MODE_PROGRAM : CPIO_MODE_FILE;

	put_head(out, file->name, is_private ? mode & ~077u : mode, (uint32_t)bytes);
	strbuf_add_bytes(out, file->text, bytes);
	put_zeros(out, gap(bytes, CPIO_ALIGN));
}

/* Makes the content an archive of the files. `is_private`: only root may read them.
 * The buffer has its final size from the start, so that no secret stays behind in freed memory. */
static void content_set_cpio(struct content *content, const struct content_cpio_file *files,
	size_t count, bool is_private)
{
	static const char trailer[] = "TRAILER!!!";
	struct strbuf archive;
	size_t bytes = CPIO_ENTRY_BYTES + sizeof trailer;

	for (size_t i = 0; i < count; i++) {
		size_t name_bytes = strlen(files[i].name); /* a directory takes at least two */
		bytes += (name_bytes / 2 + 1) * (CPIO_ENTRY_BYTES + name_bytes) +
			 strlen(files[i].text);
	}
	archive = strbuf_over(mem_alloc(bytes), bytes);
	for (size_t i = 0; i < count; i++)
		put_file(&archive, &files[i], is_private);
	put_entry(&archive, trailer, sizeof trailer - 1, 0, 0);
	assert(!archive.overflowed);
	set_archive(content, &archive);
}

static int open_of_file(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_boot boot;
	struct strbuf archive = {0};
	const struct content_want want = content_want_of(request, path);
	int err = content_find_file(context->config.content, state, &want, &content->file);

	content_follow_file(content);
	if (err != 0 || content->kind != CONTENT_FILE)
		return err;
	if (path->part == CONTENT_PART_HEAD && content->bytes > INITRD_FILE_MAX)
		return -ENOENT;
	content_boot_resume(&boot, context, state, request, NULL);
	content_boot_name(&boot, content);
	if (path->part == CONTENT_PART_HEAD)
		put_padded_head(&archive, path->name, (uint32_t)content->bytes);
	else /* never empty, which some loaders take for an error */
		put_zeros(&archive, CPIO_ALIGN + gap(content->bytes, CPIO_ALIGN));
	set_archive(content, &archive);
	content_hash_text(content);
	return 0;
}

int content_open_initrd(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	int err;

	if (path->part == CONTENT_PART_HEAD || path->part == CONTENT_PART_PAD)
		return open_of_file(context, state, request, path, content);
	err = content_open_template(context, state, request, path, content);
	if (err != 0 || content->kind != CONTENT_TEXT)
		return err;
	content->stage = PXE__BOOT_STAGE__STAGE_INITRD;
	if (path->part == CONTENT_PART_CPIO) {
		const struct content_cpio_file file = {path->name, content->text};

		content_set_cpio(content, &file, 1, false);
		if (content->has_sha256)
			content_hash_text(content);
	}
	return 0;
}

/* ---- the seed
 * The templates that a machine receives as its last initrd (node/boot/script/boot_seed.h).
 *
 * A seed with secrets is opened twice [P9]. The first time verifies the ticket and requests BootGive;
 * the second time has the log's verdict and the secrets. Nothing is kept between two requests. */

/* ---- rendering */

static const char *secret_of(void *ctx, const char *name)
{
	const struct content_boot *boot = ctx;
	const struct content_outcome *outcome = boot->request->outcome;

	name = template_name_secret(name);
	return name != NULL && outcome != NULL ? content_outcome_secret(outcome, name) : NULL;
}

/* The template `name`, or all if that is "". On failure ret_error is set. In any case the caller frees
 * the texts of the files that are counted. */
static size_t render_files(struct content_boot *boot, const char *name,
	struct content_cpio_file ret_files[RULE_SEED_MAX], struct diag *ret_error)
{
	const Pxe__Profile *profile = boot->choice.profile;
	const struct template_values secrets = {boot, secret_of};
	size_t count = 0;

	for (size_t i = 0; i < profile->n_seed && count < RULE_SEED_MAX; i++) {
		const Pxe__Template *template = initrd_template(profile, profile->seed[i]);

		if (template == NULL || (name[0] != '\0' && strcmp(name, template->name) != 0))
			continue;
		if (content_render(boot, template, &secrets, &ret_files[count].text, ret_error) !=
			0)
			break;
		ret_files[count++].name = template->name;
	}
	return count;
}

static void discard_text(char *text)
{
	explicit_bzero(text, strlen(text));
	free(text);
}

static void wrap_file(struct content_cpio_file *file)
{
	char *own = file->text;

	file->text = vendor_data_wrap(own);
	discard_text(own);
}

/* `files` has room for one more. Returns their new number. */
static size_t add_boot_hook(struct content_cpio_file *files, size_t count)
{
	size_t at = 0;

	while (at < count && strcmp(files[at].name, VENDOR_DATA_FILE) != 0)
		at++;
	if (at == count)
		files[count++] = (struct content_cpio_file){
			.name = VENDOR_DATA_FILE, .text = mem_strdup("")};
	wrap_file(&files[at]);
	for (size_t i = 0; i < count; i++)
		if (strcmp(files[i].name, "user-data") == 0 &&
			vendor_data_is_bypassed(files[i].text))
			wrap_file(&files[i]);
	return count;
}

static void set_failure(
	struct content_boot *boot, const struct diag *reason, struct content *content)
{
	content_set_unsound(content, reason->code, mem_printf("%s\n", reason->text),
		PXE__BOOT_STAGE__STAGE_INITRD);
	if (content->ticket.armed_ms != 0) {
		struct diag failure;

		diag_set(&failure, ADVICE_OF(reason), "no seed: %.*s", DIAG_FACT(reason));
		content_boot_fail(boot, &failure, content);
	}
}

static int render(struct content_boot *boot, const char *name, struct content *content)
{
	struct content_cpio_file files[RULE_SEED_MAX + 1];
	struct diag error = {0};
	size_t count = render_files(boot, name, files, &error);

	if (count > 0 && name[0] == '\0' && boot_is_set(boot->choice.profile->disk_image))
		count = add_boot_hook(files, count);
	if (error.text[0] != '\0')
		set_failure(boot, &error, content);
	else if (count == 0)
		return -ENOENT;
	else if (name[0] != '\0')
		content_set_text(content, mem_strdup(files[0].text), PXE__BOOT_STAGE__STAGE_INITRD);
	else
		content_set_cpio(content, files, count, true);
	content->is_secret = content->ticket.armed_ms != 0;
	for (size_t i = 0; i < count; i++)
		discard_text(files[i].text);
	return 0;
}

static int open_without_secrets(
	struct content_boot *boot, const char *name, struct content *content)
{
	const Pxe__Profile *profile = boot->choice.profile;
	int err = 0;

	for (size_t i = 0; i < profile->n_templates; i++)
		if (rule_profile_seeds(profile, profile->templates[i]->name) &&
			(content_answers_withhold_private(boot, profile->templates[i], content) ||
				content_answers_wait(boot, profile->templates[i], content, &err)))
			return err;
	return render(boot, name, content);
}

/* ---- with secrets */

static void request_secrets(const struct content_boot *boot, struct content *content)
{
	const struct content_request *request = boot->request;
	struct content_claim *claim = &content->claim;

	content->kind = CONTENT_CLAIM;
	snprintf(claim->host, sizeof claim->host, "%s", boot->choice.host->name);
	snprintf(claim->boot, sizeof claim->boot, "%s", content->ticket.boot);
	claim->armed_ms = content->ticket.armed_ms;
	claim->ip = request->client_ip;
	claim->by = request->by_tftp    ? PXE__TRANSPORT__TRANSPORT_TFTP
		    : request->by_https ? PXE__TRANSPORT__TRANSPORT_HTTPS
					: PXE__TRANSPORT__TRANSPORT_HTTP;
}

/* Does this node's state show the delivery that the log has granted? */
static bool is_given(const struct content_boot *boot, const struct boot_ticket *ticket)
{
	const Pxe__Once *once = boot->choice.once;

	return boot_choice_has_secrets(&boot->choice) && boot->choice.profile != NULL &&
	       once_is_under_way(once) && once->armed_ms == ticket->armed_ms &&
	       once->given_ms != 0 && msg_ip_get(once->given_ip) == boot->request->client_ip;
}

/* If it is the booting machine that is refused, its loader gives up and starts the disk. That system
 * must not pass for the result of this boot. */
static void deny(struct content_boot *boot, const char *reason, struct content *content)
{
	const Pxe__Once *once = boot->choice.once;

	content_boot_refuse(boot, CODE_NAME(secrets_withheld), reason, content);
	if (once != NULL && msg_ip_get(once->claimed_ip) == boot->request->client_ip) {
		struct diag failure;

		diag_set(&failure, CODE(secrets_withheld), "%s", reason);
		content_boot_fail(boot, &failure, content);
	}
}

static int open_with_ticket(
	struct content_boot *boot, const struct content_path *path, struct content *content)
{
	const struct content_outcome *outcome = boot->request->outcome;
	enum content_verdict verdict = outcome != NULL ? outcome->verdict : CONTENT_UNDECIDED;
	int err = content_ticket_verify(boot, path->ticket, content);
	struct diag failure;

	if (err != 0 || content->kind == CONTENT_REFUSED)
		return err;
	/* A TFTP client that gets no answer repeats its request, but PXELINUX gives up after an error. */
	if (!boot->request->claim_tried ||
		(verdict == CONTENT_UNDECIDED && boot->request->by_tftp)) {
		request_secrets(boot, content);
		return 0;
	}
	switch (verdict) {
	case CONTENT_UNDECIDED: return -EIO;
	case CONTENT_DENIED: deny(boot, outcome->reason, content); return 0;
	case CONTENT_LOST:
		diag_set(&failure, CODE(secrets_withheld), "%s", outcome->reason);
		set_failure(boot, &failure, content);
		return 0;
	case CONTENT_GRANTED: break;
	}
	if (!is_given(boot, &content->ticket))
		return -EIO;
	memcpy(boot->client.ticket, path->ticket, sizeof boot->client.ticket);
	return render(boot, path->file, content);
}

int content_open_seed(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_boot boot;

	content_boot_init(&boot, context, state, request, path);
	content_choose_for_template(&boot, path);
	content_boot_name(&boot, content);
	if (path->ticket[0] != '\0')
		return open_with_ticket(&boot, path, content);
	if (boot.choice.profile == NULL)
		return -ENOENT;
	if (!rule_profile_uses_secrets(boot.choice.profile))
		return open_without_secrets(&boot, path->file, content);
	content_boot_refuse(&boot, CODE_NAME(ticket_invalid),
		"a seed with secrets requires the ticket of its boot", content);
	return 0;
}
