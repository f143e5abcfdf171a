#include "node/files/request/system/content_system.h"

#include "node/boot/vars/boot_root.h"
#include "node/files/request/machine/content_answers.h"
#include "node/files/request/system/host_files.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/image.h"
#include "proto/msg/msg_oneof.h"
#include "proto/msg/once_phase.h"
#include "proto/wording/event_text.h"
#include "store/model/lookup/lookup_system.h"

#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <sodium.h>
#include <string.h>

#define VERSION_DIGITS 12
#define TOKEN_BYTES    64
#define DIGEST_BYTES   16
#define LINE_BYTES     512 /* of the reply, at most */

struct system_poll {
	struct content_boot boot;
	struct content *content;
	char state[8], have[VERSION_DIGITS + 1], seen[TOKEN_BYTES];
	char root[BOOT_REFERENCE_BYTES], once[24], error[SYSTEM_TEXT_MAX + 1];
	char token[TOKEN_BYTES], version[VERSION_DIGITS + 1];
};

static void read_text(const char *query, const char *name, char *ret_text, size_t text_bytes)
{
	char value[512] = "";

	(void)content_query(query, name, value, sizeof value);
	for (char *plus = value; (plus = strchr(plus, '+')) != NULL;)
		*plus = ' ';
	event_text_clean(value, ret_text, text_bytes);
}

static bool is_state(const struct system_poll *poll, const char *state)
{
	return strcmp(poll->state, state) == 0;
}

/* Revisions can be compared only within one cluster and epoch. An inventory may change a machine's groups. Returns
 * false if the machine has seen a newer revision. */
static bool make_token(struct system_poll *poll)
{
	const struct model *model = poll->boot.state->model;
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Machine *machine = poll->boot.client.machine;
	const int bytes = snprintf(poll->token, sizeof poll->token, "%08x.",
		(uint32_t)hash_mixed(
			settings->cluster_id.data, settings->cluster_id.len, settings->epoch));

	snprintf(poll->token + bytes, sizeof poll->token - (size_t)bytes, "%" PRIu64 ".%" PRIu64,
		model_revision(model),
		machine != NULL && machine->hardware != NULL ? machine->hardware->reported_ms : 0);
	return strncmp(poll->seen, poll->token, (size_t)bytes) != 0 ||
	       strtoull(poll->seen + bytes, NULL, 10) <= model_revision(model);
}

/* ---- reports */

static struct event event_of(const struct system_poll *poll, const char *text, bool has_failed)
{
	struct event event = content_event(
		poll->content, PXE__EVENT_KIND__EVENT_SYSTEM_REPORT, poll->boot.request->client_ip);

	event.stage = is_state(poll, "boot") || is_state(poll, "start")
			      ? PXE__BOOT_STAGE__STAGE_SYSTEM
			      : PXE__BOOT_STAGE__STAGE_NONE;
	event.failed = has_failed;
	event_text_clean(text, event.text, SYSTEM_TEXT_MAX + 1);
	return event;
}

static void post(const struct system_poll *poll, const struct event *event)
{
	if (poll->boot.owner->config.events != NULL)
		events_post(poll->boot.owner->config.events, event);
}

/* The number ties the report to its boot, so a system that was started earlier cannot end this one. */
static bool ends_once(struct system_poll *poll, const struct event *event)
{
	const Pxe__Once *once = poll->boot.choice.once;
	Pxe__BootEnd end = PXE__BOOT_END__INIT;
	Pxe__Command command = msg_command(&end.base);
	char text[sizeof event->text + 32];

	if (event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM || poll->boot.request->claim_tried ||
		!once_is_open(once) || once_ends(once) != PXE__ENDS__ENDS_ADDRESS ||
		strtoull(poll->once, NULL, 10) != once->armed_ms)
		return false;
	snprintf(text, sizeof text, "the system %s: %s", event->failed ? "has failed" : "is up",
		event->text);
	end.kind = event->failed ? PXE__BOOT_END_KIND__BOOT_END_FAILED
				 : PXE__BOOT_END_KIND__BOOT_END_OK;
	end.host = once->host;
	end.mac = (ProtobufCBinaryData){poll->content->mac_bytes, poll->content->mac};
	end.once_ms = once->armed_ms;
	end.text = text;
	content_boot_propose(&command, poll->content);
	return true;
}

/* Returns false if the request has to wait for the end of its one-time boot. */
static bool report(struct system_poll *poll, Pxe__SystemState state, const char *text)
{
	const Pxe__Machine *machine = poll->boot.client.machine;
	const Pxe__SystemReport *stored = machine != NULL ? machine->system : NULL;
	struct event event = event_of(poll, text, state == SYSTEM_STATE(FAILED));

	if (ends_once(poll, &event))
		return false;
	const bool is_of_this_boot = stored != NULL && stored->reported_ms >= machine->boot_ms;

	event.system_state = (uint8_t)state;
	event.revision = model_revision(poll->boot.state->model);
	event.is_routine =
		stored != NULL && strcmp(stored->text, event.text) == 0 &&
		(event.stage != PXE__BOOT_STAGE__STAGE_SYSTEM || (event.failed && is_of_this_boot));
	if (!event.is_routine || !is_of_this_boot || stored->state != state ||
		stored->revision < event.revision ||
		poll->boot.client.now_ms >= stored->reported_ms + SYSTEM_REFRESH_MS)
		post(poll, &event);
	return true;
}

/* A machine that is getting other files reports again when it has them. */
static bool report_result(struct system_poll *poll)
{
	char root[BOOT_REFERENCE_BYTES], text[SYSTEM_TEXT_MAX + 1];

	if (poll->error[0] != '\0')
		return report(poll, SYSTEM_STATE(FAILED), poll->error);
	if (is_state(poll, "boot") || strcmp(poll->have, poll->version) != 0)
		return true;
	boot_image_refer(&poll->boot.source, poll->boot.choice.image, root, sizeof root);
	snprintf(text, sizeof text, "files %s, root %s", poll->have, poll->root);
	return report(poll,
		strcmp(root, poll->root) == 0 ? SYSTEM_STATE(CURRENT) : SYSTEM_STATE(OLD_ROOT),
		text);
}

/* ---- replies */

static void set_reply(struct content *content, unsigned status, char *text, size_t bytes)
{
	content_set_text(content, text, PXE__BOOT_STAGE__STAGE_FILE);
	content->bytes = bytes;
	content->http_status = status;
	content->is_secret = content->is_unlogged = true;
}

static void set_error(struct content *content, unsigned status, const char *reason)
{
	set_reply(content, status, mem_printf("%s\n", reason), strlen(reason) + 1);
}

/* Viewers see the version, so the digests are keyed: they must not help to guess a secret. */
static void add_entry(const struct host_files *files, const struct host_file *file,
	crypto_generichash_state *version, struct strbuf *out)
{
	const struct file_mode *entry = &file->entry;
	char line[LINE_BYTES], digits[2 * DIGEST_BYTES + 1];
	uint8_t digest[DIGEST_BYTES];
	crypto_generichash_state hash;

	snprintf(line, sizeof line, " %c %04o %s %zu /%s\n",
		entry->is_directory        ? 'd'
		: entry->target[0] != '\0' ? 'l'
					   : 'f',
		entry->mode, entry->owner, file->bytes, entry->path);
	crypto_generichash_init(&hash, files->key, sizeof files->key, sizeof digest);
	crypto_generichash_update(&hash, (const uint8_t *)line, strlen(line));
	crypto_generichash_update(&hash, (const uint8_t *)file->data, file->bytes);
	crypto_generichash_final(&hash, digest, sizeof digest);
	crypto_generichash_update(version, digest, sizeof digest);
	strbuf_add(out, text_hex_format(digest, sizeof digest, digits, sizeof digits));
	strbuf_add(out, line);
	strbuf_add_bytes(out, file->data, file->bytes);
	strbuf_add_char(out, '\n');
}

/* Sets the version too. The buffer never grows, so that no copy of a secret stays behind. */
static struct strbuf write_reply(struct system_poll *poll, const struct host_files *files)
{
	size_t room = 2 * LINE_BYTES;
	uint8_t digest[DIGEST_BYTES];
	crypto_generichash_state version;

	for (size_t i = 0; i < files->count; i++)
		room += 2 * DIGEST_BYTES + LINE_BYTES + files->items[i].bytes;
	struct strbuf out = strbuf_over(mem_alloc(room), room);

	strbuf_printf(&out, "files %*s %s ", VERSION_DIGITS, "", poll->token);
	boot_root_add_servers(&poll->boot.source, &poll->boot.client, &out);
	strbuf_add_char(&out, '\n');
	const size_t head_bytes = out.bytes;

	crypto_generichash_init(&version, NULL, 0, sizeof digest);
	for (size_t i = 0; i < files->count; i++)
		add_entry(files, &files->items[i], &version, &out);
	crypto_generichash_final(&version, digest, sizeof digest);
	if (files->count > 0)
		text_hex_format(digest, VERSION_DIGITS / 2, poll->version, sizeof poll->version);
	if (strcmp(poll->version, poll->have) == 0) {
		explicit_bzero(out.text + head_bytes, out.bytes - head_bytes);
		out.bytes = head_bytes;
	}
	memcpy(out.text + strlen("files "), poll->version, VERSION_DIGITS);
	strbuf_printf(&out, "end %s\n", poll->version);
	return out;
}

static void answer(struct system_poll *poll)
{
	struct content_boot *boot = &poll->boot;
	struct host_files *files = mem_alloc(sizeof *files);
	int err = 0;

	*files = (struct host_files){.context = boot->owner, .state = boot->state};
	if (strcmp(poll->seen, poll->token) == 0 && strlen(poll->have) == VERSION_DIGITS)
		strcpy(poll->version, poll->have);
	else
		err = host_files_make(files, &boot->source, &boot->client, &boot->choice);
	if (err == 0) {
		struct strbuf reply = write_reply(poll, files);

		if (report_result(poll)) {
			set_reply(poll->content, 200, reply.text, reply.bytes);
		} else {
			explicit_bzero(reply.text, reply.bytes);
			free(reply.text);
		}
	} else if (err == -EAGAIN || report(poll, SYSTEM_STATE(FAILED), files->problem.text)) {
		set_error(poll->content, err == -EAGAIN ? 503 : 500, files->problem.text);
	}
	host_files_fini(files);
	free(files);
}

/* A machine without files starts anyway, so the refusal of its host key is not reported at each poll. */
static bool is_refused(struct system_poll *poll)
{
	struct content_boot *boot = &poll->boot;
	const bool is_root =
		boot->request->client_port != 0 && boot->request->client_port < IPPORT_RESERVED;
	struct model_levels room;

	if (is_root && boot->client.mac_bytes > 0 && content_answers_is_from_machine(boot))
		return false;
	char *reason =
		is_root ? mem_printf(
				  "%s is not known as this machine's address. If it is, declare it with pxectl host set --ip",
				  TEXT_IP(boot->request->client_ip))
			: mem_strdup(
				  "only root on the machine itself may fetch its files, from a port below 1024");

	if (!boot_root_has_files(boot_levels(&boot->source, &boot->client, &room))) {
		set_error(poll->content, 403, reason);
	} else {
		const struct event event = event_of(poll, reason, true);

		content_boot_refuse(boot, CODE_NAME(files_undeliverable), reason, poll->content);
		if (is_root && is_state(poll, "boot"))
			post(poll, &event);
	}
	free(reason);
	return true;
}

int content_open_system(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_request plain = *request;
	struct system_poll poll = {.content = content};

	if (model_settings(state->model) == NULL)
		return -EIO;
	read_text(request->query, "state", poll.state, sizeof poll.state);
	read_text(request->query, "have", poll.have, sizeof poll.have);
	read_text(request->query, "seen", poll.seen, sizeof poll.seen);
	read_text(request->query, "root", poll.root, sizeof poll.root);
	read_text(request->query, "once", poll.once, sizeof poll.once);
	read_text(request->query, "error", poll.error, sizeof poll.error);
	plain.query = NULL; /* it could name another host's UUID, or another profile */
	content_boot_init(&poll.boot, context, state, &plain, path);
	content_choose_for_system(&poll.boot);
	content_boot_name(&poll.boot, content);
	if (is_refused(&poll))
		return 0;
	if (is_state(&poll, "stop")) {
		(void)report(&poll, SYSTEM_STATE(DOWN), "it has shut down");
		set_error(content, 200, "ok");
	} else if (!make_token(&poll)) {
		set_error(content, 503, "this node has an older configuration than the machine");
	} else {
		answer(&poll);
	}
	return 0;
}
