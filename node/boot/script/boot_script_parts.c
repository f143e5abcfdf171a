/* The parts that all iPXE scripts share: escaping, error messages, and the loop over the nodes. */
#include "node/boot/script/boot_script.h"

#include "node/boot/boot_https.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <string.h>

#define GIVE_UP_S 5

/* Would iPXE end the command at the word that begins here, or fill something in? */
static bool is_code(const char *text, bool begins_word)
{
	size_t bytes = strcspn(text, " ");

	return strncmp(text, "${", 2) == 0 ||
	       (begins_word && (text[0] == '#' || (bytes == 1 && text[0] == ';') ||
				       (bytes == 2 && (strncmp(text, "&&", 2) == 0 ||
							      strncmp(text, "||", 2) == 0))));
}

void boot_script_plain(struct strbuf *out, const char *text)
{
	bool begins_word = true;

	for (; *text != '\0'; text++) {
		unsigned char c = (unsigned char)*text;
		strbuf_add_char(out, c < ' ' || c == 0x7f         ? '?'
				     : is_code(text, begins_word) ? '_'
								  : *text);
		begins_word = c == ' ';
		if (c == '\\' && text[1] == '\0')
			strbuf_add_char(
				out, ' '); /* else the next line would be a part of this one */
	}
}

const char *boot_script_fatal(const struct boot_script_work *work, const struct diag *problem)
{
	if (work->problem != NULL)
		*work->problem = *problem;
	return problem->text;
}

void boot_script_problem(struct strbuf *out, const char *text)
{
	strbuf_add(out, "# error: ");
	boot_script_plain(out, text);
	strbuf_add(out, "\necho Network boot: ");
	boot_script_plain(out, text);
	strbuf_add(out, "\nsleep 5\n" BOOT_SCRIPT_EXIT "\n");
}

void boot_script_node_url(
	const struct boot_script_work *script, size_t index, bool secure, struct strbuf *out)
{
	char url[BOOT_URL_BASE_BYTES];

	if (secure)
		boot_https_base(script->source, boot_url_ip(script->base_urls[index]), url);
	boot_script_plain(out, secure ? url : script->base_urls[index]);
}

void boot_script_fetch_url(const struct boot_script_work *script, size_t index, struct strbuf *out)
{
	if (script->by_https)
		boot_script_node_url(script, index, true, out);
	else
		strbuf_add(out, "${base}");
}

void boot_script_rounds_begin(const struct boot_script_work *script, struct strbuf *out)
{
	strbuf_add(out, "set round:int32 0\n");
	for (size_t i = 0; i < script->base_url_count; i++) {
		strbuf_printf(out, "set node%zu ", i);
		boot_script_plain(out, script->base_urls[i]);
		strbuf_add_char(out, '\n');
	}
	strbuf_add(out, ":start\n");
}

void boot_script_announce(
	const struct boot_script_work *script, const struct boot_image *image, struct strbuf *out)
{
	strbuf_add(out, "echo Booting ");
	boot_script_plain(out, script->choice.profile_name);
	strbuf_add(out, " (");
	boot_script_plain(out, image->reference);
	strbuf_add(out, ")\n");
	boot_script_rounds_begin(script, out);
}

void boot_script_skip_first_node(const struct boot_script_work *script, struct strbuf *out)
{
	if (script->client->skips_first_node && script->base_url_count > 1)
		strbuf_add(out, "iseq ${round} 0 && goto try1 ||\n");
}

const char *boot_script_report_path(const struct boot_script_work *script)
{
	return script->choice.is_once ? strstr(script->vars.phone_home, "/phone-home/") : NULL;
}

struct boot_failure_texts boot_script_failure(
	const struct boot_script_work *script, enum boot_failure failure, const char *cause)
{
	struct boot_failure_texts texts = {"", ""};
	struct strbuf report = strbuf_over(texts.report, sizeof texts.report);

	strbuf_add(&report, failure == BOOT_FAILURE_NOT_LOADED
				    ? "the boot loader could not load the files"
				    : "the kernel did not start");
	if (cause[0] != '\0')
		strbuf_printf(&report, ": %s%s",
			failure == BOOT_FAILURE_SECURE ? "refused by Secure Boot or " : "", cause);
	else if (failure != BOOT_FAILURE_NOT_LOADED)
		strbuf_add(&report, script->client->arch == DHCP4_ARCH_BIOS
					    ? ": not bootable or too little memory"
					    : ": refused by Secure Boot or not bootable");
	memcpy(texts.console, texts.report, sizeof texts.console);
	texts.console[0] = 'T';
	for (char *at = texts.report; (at = strchr(at, ' ')) != NULL;)
		*at = '+';
	return texts;
}

void boot_script_fail(const struct boot_script_work *script, const char *why, struct strbuf *out)
{
	const char *path = boot_script_report_path(script);

	for (size_t i = 0; path != NULL && i < script->base_url_count; i++) {
		strbuf_printf(out, "imgfetch --timeout %d ", BOOT_SCRIPT_STALL_MS);
		boot_script_node_url(script, i, script->by_https, out);
		strbuf_printf(out, "%s?status=failed&text=%s && goto giveup ||\n", path, why);
	}
	strbuf_add(out, "goto giveup\n");
}

bool boot_script_reports_usual(const struct boot_script_work *script)
{
	return !script->choice.is_once && script->client->mac_bytes > 0;
}

void boot_script_usual_path(
	const struct boot_script_work *script, const char *why, struct strbuf *out)
{
	char mac[TEXT_HWADDR_BYTES];

	strbuf_printf(out, "@failed/%s/%s", boot_url_mac(script->client, mac), why);
}

/* The time spent waiting for a silent node is taken from the pause before the next boot device. */
void boot_script_not_started(
	const struct boot_script_work *script, const char *why, struct strbuf *out)
{
	if (!boot_script_reports_usual(script)) {
		boot_script_fail(script, why, out);
		return;
	}
	strbuf_printf(out, "imgfetch --timeout %d ", BOOT_SCRIPT_STALL_MS);
	boot_script_fetch_url(script, 0, out);
	strbuf_add_char(out, '/');
	boot_script_usual_path(script, why, out);
	strbuf_printf(out, " && goto giveup ||\nsleep %d\n" BOOT_SCRIPT_EXIT "\n",
		GIVE_UP_S - BOOT_SCRIPT_STALL_MS / 1000);
}

void boot_script_rounds_end(
	const struct boot_script_work *script, const char *cause, struct strbuf *out)
{
	const struct boot_failure_texts texts =
		boot_script_failure(script, BOOT_FAILURE_NOT_LOADED, cause);
	bool reports = boot_script_report_path(script) != NULL;

	strbuf_add(out, ":failed\necho Could not boot from");
	for (size_t i = 0; i < script->base_url_count; i++) {
		strbuf_add_char(out, ' ');
		boot_script_node_url(script, i, script->by_https, out);
	}
	if (cause[0] != '\0')
		strbuf_printf(out, "\necho %s", texts.console);
	strbuf_printf(out, "\ninc round\niseq ${round} %d && goto %s ||\nsleep %d\ngoto start\n",
		BOOT_SCRIPT_ROUNDS, reports ? "report" : "giveup", BOOT_SCRIPT_PAUSE_S);
	if (reports) {
		strbuf_add(out, ":report\n");
		boot_script_fail(script, texts.report, out);
	}
	boot_script_giveup(out);
}

void boot_script_giveup(struct strbuf *out)
{
	strbuf_printf(out,
		":giveup\necho Giving up: trying the next boot device\nsleep %d\n" BOOT_SCRIPT_EXIT
		"\n",
		GIVE_UP_S);
}

void boot_script_try(const struct boot_script_work *script, size_t index, const char *command,
	struct strbuf *out)
{
	strbuf_printf(out, ":try%zu\nset base ${node%zu}\nimgfree\n%s --timeout %d ", index, index,
		command, BOOT_SCRIPT_STALL_MS);
	boot_script_fetch_url(script, index, out);
}

/* ":try1 ... || goto try2"; after the last node comes ":failed". */
void boot_script_next(const struct boot_script_work *script, size_t index, struct strbuf *out)
{
	if (index + 1 < script->base_url_count)
		strbuf_printf(out, " || goto try%zu\n", index + 1);
	else
		strbuf_add(out, " || goto failed\n");
}
