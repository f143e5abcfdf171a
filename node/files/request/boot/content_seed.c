/* The seed: the templates that a machine receives as its last initrd (node/boot/script/boot_seed.h).
 *
 * A seed with secrets is opened twice [P9]. The first time verifies the ticket and requests BootGive;
 * the second time has the log's verdict and the secrets. Nothing is kept between two requests.
 */
#include "node/files/request/boot/content_made.h"

#include "node/boot/installed/vendor_data.h"
#include "node/files/request/machine/content_answers.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/security.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/initrd.h"
#include "proto/template/template_names.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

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
