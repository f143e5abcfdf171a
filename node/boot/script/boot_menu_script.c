/* iPXE scripts that ask for another script: the first script, menus, and those that wait. They name all nodes, and
 * replace themselves by the answer, so that waiting for days takes no memory. */
#include "node/boot/script/boot_script.h"

#include "node/boot/boot_erases.h"
#include "node/boot/boot_https.h"
#include "node/boot/boot_iso.h"
#include "node/boot/script/boot_config.h"
#include "node/boot/script/boot_detour.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/download/download_queue.h"
#include "proto/rule/profile/menu.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Reporting the choice of the local disk must not delay it for long. */
#define DISK_REPORT_MS    2000
#define DISK_REPORT_NODES 2u
/* Over all nodes, where a request by HTTP would fail the boot: they outlast a failover. */
#define FIRST_HTTPS_PASSES 4u

/* "/boot/MAC.ipxe?arch=7": this machine's script, with `first` in front of what tells who it is. */
static void put_self(const struct boot_script_work *script, const char *first, struct strbuf *out)
{
	const struct boot_client *client = script->client;
	char mac[TEXT_HWADDR_BYTES], uuid[TEXT_UUID_BYTES];
	char next = '?';

	strbuf_add(out, "/boot");
	if (client->mac_bytes > 0)
		strbuf_printf(out, "/%s", boot_url_mac(client, mac));
	strbuf_add(out, ".ipxe");
	if (first[0] != '\0') {
		strbuf_printf(out, "%c%s", next, first);
		next = '&';
	}
	if (client->has_uuid) {
		strbuf_printf(out, "%cuuid=%s", next, text_uuid_format(client->uuid, uuid));
		next = '&';
	}
	if (client->arch != UINT16_MAX) {
		strbuf_printf(out, "%carch=%u", next, client->arch);
		next = '&';
	}
	if (client->is_chainloaded) {
		strbuf_printf(out, "%cchained=1", next);
		next = '&';
	}
	if (client->boot[0] != '\0') {
		strbuf_printf(out, "%cboot=", next);
		boot_url_path(out, client->boot);
	}
}

/* Ask each node in turn for the script of what was chosen. It replaces this one, so its exit status
 * goes to the firmware and is not mistaken for a failed download. */
static void put_tries(const struct boot_script_work *script, const char *first, struct strbuf *out)
{
	for (size_t i = 0; i < script->base_url_count; i++) {
		boot_script_try(script, i, "chain --autofree --replace", out);
		put_self(script, first, out);
		if (script->client->profile[0] != '\0' && strncmp(first, "item", 4) == 0) {
			strbuf_add(out, "&profile=");
			boot_url_path(out, script->client->profile);
		}
		boot_script_next(script, i, out);
	}
}

static void put_chosen(const struct boot_script_work *script, const char *first, struct strbuf *out)
{
	boot_script_rounds_begin(script, out);
	put_tries(script, first, out);
	boot_script_rounds_end(script, "", out);
}

/* Every node in turn. */
static void put_ask_again(
	const struct boot_script_work *script, const char *first, bool secure, struct strbuf *out)
{
	for (size_t i = 0; i < script->base_url_count; i++) {
		if (secure &&
			!boot_https_is_ready(script->source, boot_url_ip(script->base_urls[i])))
			continue;
		strbuf_printf(
			out, "chain --timeout %d --autofree --replace ", BOOT_SCRIPT_STALL_MS);
		boot_script_node_url(script, i, secure, out);
		put_self(script, first, out);
		strbuf_add(out, " ||\n");
	}
}

/* An iPXE that does not trust a certificate looks for a cross-signed one on the Internet. A source
 * with an unknown scheme makes it fail at once instead. */
void boot_menu_script_first(const struct boot_script_work *script, struct strbuf *out)
{
	char text[16 + 3 * sizeof script->client->profile];
	struct strbuf first = strbuf_over(text, sizeof text);
	const Pxe__Profile *profile = script->choice.profile;
	bool needs_https =
		profile != NULL && profile->secrets_by == PXE__SECRETS_BY__SECRETS_BY_HTTPS;

	if (script->client->profile[0] != '\0') {
		strbuf_add(&first, "profile=");
		boot_url_path(&first, script->client->profile);
	}
	boot_script_rounds_begin(script, out);
	strbuf_add(out, "set crosscert none: ||\n");
	for (unsigned i = 0; i < (needs_https ? FIRST_HTTPS_PASSES : 1); i++) {
		if (i > 0)
			strbuf_printf(out, "sleep %d\n", BOOT_CLAIM_PAUSE_S);
		put_ask_again(script, text, true, out);
	}
	strbuf_add(out, "clear crosscert ||\necho HTTPS failed: trying HTTP\n");
	put_tries(script, text, out);
	boot_script_rounds_end(script, "", out);
}

/* With Secure Boot on, a script that has ended without an error may have ignored a refusal. */
void boot_menu_script_guard(const struct boot_script_work *script, struct strbuf *out)
{
	char first[32] = BOOT_GUARDED_NAME "=1";

	if (script->client->has_item)
		snprintf(first, sizeof first, BOOT_GUARDED_NAME "=1&item=%u", script->client->item);
	boot_script_rounds_begin(script, out);
	for (size_t i = 0; i < script->base_url_count; i++) {
		boot_script_try(script, i, "imgfetch --name script", out);
		put_self(script, first, out);
		boot_script_next(script, i, out);
		strbuf_add(out, "goto run\n");
	}
	strbuf_add(out, ":run\nimgexec --autofree script || goto refused\n" BOOT_SCRIPT_IS_SECURE
			" || exit 0\n:refused\n");
	boot_script_fail(script, BOOT_SCRIPT_RETURNED, out);
	boot_script_rounds_end(script, "", out);
}

/* Reports the choice of the local disk for the boot history. The disk boots whether or not a node
 * responds, so the reply is not run. */
static void put_disk(const struct boot_script_work *script, struct strbuf *out)
{
	strbuf_add(out, ":disk\n");
	for (size_t i = 0; i < script->base_url_count && i < DISK_REPORT_NODES; i++) {
		strbuf_printf(out, "imgfetch --timeout %d ", DISK_REPORT_MS);
		boot_script_node_url(script, i, script->by_https, out);
		put_self(script, "profile=local&item=0", out);
		strbuf_add(out, " && " BOOT_SCRIPT_EXIT " ||\n");
	}
	strbuf_add(out, BOOT_SCRIPT_EXIT "\n");
}

/* iPXE's own menu, where a PXE ROM would show that of option 43. Items of other boot servers are
 * not for it. */
void boot_menu_script_items(const struct boot_script_work *script, struct strbuf *out)
{
	const Pxe__PxeMenu *menu = script->choice.profile->menu;
	const char *prompt = menu->prompt[0] != '\0' ? menu->prompt : script->choice.profile_name;
	uint32_t hidden = boot_iso_hidden_items(script->source, menu, script->client->arch);

	assert(script->base_url_count > 0);
	/* An empty word ends the options, so that a '-' after it begins none. */
	strbuf_add(out, prompt[0] == '-' ? "menu ${nothing} " : "menu ");
	boot_script_plain(out, prompt);
	strbuf_add_char(out, '\n');
	for (size_t i = 0; i < menu->n_items; i++) {
		struct menu_shown shown = menu_item_shown(menu, hidden, i);
		if (menu->items[i]->profile[0] != '\0' && shown.text != NULL) {
			strbuf_printf(out, "item %u ", shown.type);
			boot_script_plain(out, shown.text);
			strbuf_add_char(out, '\n');
		}
	}
	strbuf_add(out, "choose ");
	if (menu->timeout_s < DHCP4_MENU_FOR_EVER)
		strbuf_printf(out, "--timeout %u ", menu->timeout_s * 1000);
	strbuf_add(out, "selected || " BOOT_SCRIPT_EXIT "\niseq ${selected} 0 && " BOOT_SCRIPT_EXIT
			" ||\n");
	put_chosen(script, "item=${selected}", out);
}

struct item_writer {
	const struct boot_script_work *script;
	struct strbuf *out;
};

static bool put_profile_item(void *ctx, const void *object)
{
	const struct item_writer *writer = ctx;
	const struct boot_script_work *script = writer->script;
	const Pxe__Profile *profile = object;
	struct strbuf *out = writer->out;
	char label[MENU_BUILTIN_LABEL_BYTES];

	if (!boot_iso_is_offered(script->source, profile, script->client->arch) ||
		boot_erases_is_omitted(script->source, script->client, &script->choice, profile))
		return true;
	strbuf_printf(out, "item %s ", profile->name);
	boot_script_plain(out, menu_builtin_label(profile, label));
	strbuf_add_char(out, '\n');
	return true;
}

/* Names of profiles are letters, digits and "-_.", so they may stand in commands and URLs. */
void boot_menu_script_all(const struct boot_script_work *script, struct strbuf *out)
{
	const struct boot_menu menu = boot_menu_of(script->source, script->choice.settings);

	assert(script->base_url_count > 0);
	strbuf_add(out, "menu Select what to boot\nitem local Local disk\n");
	if (script->source->each_profile != NULL)
		script->source->each_profile(
			script->source->ctx, put_profile_item, &(struct item_writer){script, out});
	strbuf_add(out, "choose ");
	if (menu.timeout_s > 0)
		strbuf_printf(out, "--timeout %u ", menu.timeout_s * 1000);
	if (strcmp(menu.preselected, "local") != 0)
		strbuf_printf(out, "--default %s ", menu.preselected);
	strbuf_add(out, "selected || goto disk\niseq ${selected} local && goto disk ||\n");
	put_chosen(script, "profile=${selected}", out);
	put_disk(script, out);
}

void boot_menu_script_wait(const struct boot_script_work *script, struct strbuf *out)
{
	char text[sizeof "profile=wait&" BOOT_HTTPS_TRY] = "";
	struct strbuf first = strbuf_over(text, sizeof text);

	assert(script->base_url_count > 0);
	/* Without the name, the next request would get the profile that the group has overridden. */
	if (script->choice.origin == BOOT_ORIGIN_MENU && !script->client->has_item)
		strbuf_add(&first, "profile=wait");
	strbuf_add(out, "echo This machine is waiting for approval.\necho MAC address: ");
	boot_script_plain(out, script->vars.mac[0] == '$' ? "" : script->vars.mac);
	if (script->vars.mac[0] == '$')
		strbuf_add(out, "${mac}");
	strbuf_add(out, "\necho To approve it: pxectl host add NAME --mac ");
	strbuf_add(out, script->vars.mac);
	strbuf_add(out, " --profile PROFILE\n");
	strbuf_printf(out, ":again\nsleep %d\n", BOOT_SCRIPT_WAIT_S);
	if (script->by_https) {
		put_ask_again(script, text, true, out);
		strbuf_item(&first, "&", BOOT_HTTPS_TRY);
	}
	/* HTTPS may be disabled while the machine waits. */
	put_ask_again(script, text, false, out);
	strbuf_add(out, "goto again\n");
}

static void put_choice(const struct boot_client *client, struct strbuf *query)
{
	if (client->has_item)
		strbuf_printf(query, "&item=%u", client->item);
	if (client->profile[0] != '\0') {
		strbuf_add(query, "&profile=");
		boot_url_path(query, client->profile);
	}
}

/* Each answer replaces this script, so only the rounds in which no node answers are counted. */
void boot_menu_script_queued(const struct boot_script_work *script, struct strbuf *out)
{
	const struct boot_queued *queued = script->queued;
	char text[80 + 3 * sizeof script->client->profile];
	struct strbuf first = strbuf_over(text, sizeof text);

	strbuf_printf(&first, DOWNLOAD_QUEUE_SINCE "=%" PRIu64 "%s", queued->since_ms,
		queued->is_moved ? "&" DOWNLOAD_QUEUE_MOVED "=1" : "");
	put_choice(script->client, &first);
	if (!queued->is_moved)
		strbuf_printf(out, "echo The boot server is busy: number %zu in the queue\n",
			queued->ahead + 1);
	if (queued->pause_s > 0)
		strbuf_printf(out, "sleep %u\n", queued->pause_s);
	strbuf_add(out, "set round:int32 0\n:again\n");
	put_ask_again(script, text, script->by_https, out);
	strbuf_printf(out, "inc round\niseq ${round} %d && goto giveup ||\nsleep %d\ngoto again\n",
		BOOT_SCRIPT_ROUNDS, BOOT_SCRIPT_PAUSE_S);
	boot_script_giveup(out);
}

void boot_menu_script_unclaimed(const struct boot_script_work *script, struct strbuf *out)
{
	const struct boot_client *client = script->client;
	char text[64 + 3 * sizeof client->profile];
	struct strbuf first = strbuf_over(text, sizeof text);

	if (script->base_url_count == 0) {
		boot_script_problem(out, "no node is serving boot files");
		return;
	}
	strbuf_add(&first, "retry=${retry}");
	put_choice(client, &first);
	strbuf_printf(out,
		"echo This boot needs the quorum of the cluster, which has none. "
		"Trying again, %u of %u.\n",
		script->retry + 1, BOOT_CLAIM_RETRIES);
	/* Rounds that nobody answers count as well. */
	strbuf_printf(out, "set retry:int32 %u\n:again\ninc retry\nsleep %d\n", script->retry,
		BOOT_CLAIM_PAUSE_S);
	put_ask_again(script, text, script->by_https, out);
	strbuf_printf(out, "iseq ${retry} %u && goto giveup ||\ngoto again\n", BOOT_CLAIM_RETRIES);
	boot_script_giveup(out);
}
