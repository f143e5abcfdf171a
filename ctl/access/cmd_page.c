/* cluster page: turns the web page on, and prints a link that signs in with a new key. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/url.h"
#include "proto/host/tcp_probe.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/defaults.h"
#include "store/migrate/old_key.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_KEY_PATTERN "page-[0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f]"
#define PAGE_WAIT_MS     15000u /* for the nodes to create their certificates */
#define PAGE_PROBE_MS    1000u
#define PAGE_PAUSE_MS    200u

/* Runs a command without its notes. The caller frees *ret_output, unless `ret_output` is NULL. */
static int page_run(
	struct ctl *ctl, const struct invocation *in, const char *const *words, char **ret_output)
{
	struct ctl step = *ctl;
	char *output = NULL;
	size_t bytes;

	step.out = mem_check(open_memstream(&output, &bytes));
	step.format = CTL_TABLE;
	step.quiet = true;
	const int result = command_call(&step, in, words);

	fclose(step.out);
	ctl->client = step.client;
	if (ret_output != NULL)
		*ret_output = output;
	else
		free(output);
	return result;
}

/* The number of keys is limited, and each link adds one. */
static int page_revoke_expired(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *list;
	int result =
		client_objects(ctl, PXE__OBJECT_KIND__OBJECT_OPERATOR, PAGE_KEY_PATTERN, &list);

	for (size_t i = 0; result == CTL_OK && i < list->n_operators; i++) {
		const Pxe__Operator key = old_key_read(list->operators[i]);

		if (key.expires_ms != 0 && key.expires_ms <= client_list_now_ms(list))
			result = page_run(ctl, in, COMMAND_WORDS("key", "revoke", key.name), NULL);
	}
	return result;
}

/* Returns the port. */
static int page_turn_on(struct ctl *ctl, const struct invocation *in, uint16_t *ret_port)
{
	const Pxe__ObjectList *list;
	const int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_SETTINGS, NULL, &list);

	if (result != CTL_OK)
		return result;
	if (list->settings == NULL)
		return client_malformed(ctl);
	*ret_port = list->settings->api_port != 0 ? (uint16_t)list->settings->api_port
						  : DEFAULT_API_PORT;
	if (toggle_is_on(list->settings->api, DEFAULT_API))
		return CTL_OK;
	ctl_note(ctl, "turning on the web page and the HTTP API (api=on)");
	return page_run(ctl, in, COMMAND_WORDS("cluster", "set", "api=on"), NULL);
}

/* A service address outlasts its node. Without one, it is the address of the node that answers. */
static int page_choose_address(struct ctl *ctl, ipaddr *ret_ip)
{
	const Pxe__Status *status;
	const int result = client_status(ctl, &status);

	for (size_t i = 0; result == CTL_OK && i < status->n_service; i++) {
		*ret_ip = msg_ip_get(status->service[i]->ip);
		if (status->service[i]->taken)
			return CTL_OK;
	}
	for (size_t i = 0; result == CTL_OK && i < status->n_nodes; i++)
		if (strcmp(status->nodes[i]->name, status->node) == 0 &&
			text_ip_parse(status->nodes[i]->address, ret_ip) == 0)
			return CTL_OK;
	return result == CTL_OK ? client_malformed(ctl) : result;
}

static bool page_answers(const struct tcp_probe_target *target)
{
	for (const uint64_t end_ms = clock_now_ms() + PAGE_WAIT_MS; clock_now_ms() < end_ms;
		clock_sleep_ms(PAGE_PAUSE_MS))
		if (tcp_probe(target, 1, PAGE_PROBE_MS) == 0)
			return true;
	return false;
}

static void page_print(const struct ctl *ctl, const struct tcp_probe_target *target,
	const char *key, const char *token)
{
	char base[URL_BASE_BYTES];
	char *link = mem_printf("%s/#token=%.*s", url_base("https", target->ip, target->port, base),
		(int)strcspn(token, "\n"), token);

	if (!page_answers(target))
		ctl_warn(ctl, NULL, NO_CODE,
			"%s does not answer from this host. Check that firewalls admit TCP port %u, and run pxectl doctor on a node",
			base, (unsigned)target->port);
	fprintf(ctl->out, "%s\n", link);
	fflush(ctl->out);
	ctl_record(ctl, json_pack("{s:s, s:s}", "url", link, "key", key));
	free(link);
}

static int cmd_cluster_page(struct ctl *ctl, const struct invocation *in)
{
	const char *role = command_flag(in, "role") ? command_text(in, "role") : "operator";
	const char *expires = command_flag(in, "expires") ? command_text(in, "expires") : "12h";
	struct tcp_probe_target target = {0};
	char key[16], *token = NULL;

	if (strcmp(expires, "never") == 0)
		return ctl_fail_field(ctl, "expires", CTL_USAGE,
			"a link must expire, because browsers keep it in their history. Write a time such as 30d, or use pxectl key add");
	if (sodium_init() < 0)
		return ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
	snprintf(key, sizeof key, "page-%08" PRIx32, randombytes_random());
	int result = page_revoke_expired(ctl, in);

	/* The key comes first, so that a wrong option leaves the page off. */
	if (result == CTL_OK)
		result = page_run(ctl, in,
			COMMAND_WORDS("key", "add", key, "--role", role, "--expires", expires),
			&token);
	if (result == CTL_OK)
		result = page_turn_on(ctl, in, &target.port);
	if (result == CTL_OK)
		result = page_choose_address(ctl, &target.ip);
	if (result == CTL_OK) {
		page_print(ctl, &target, key, token);
		ctl_note(ctl,
			"Anyone with this link is signed in as %s for %s. To end that: pxectl key revoke %s\n"
			"The browser warns about the cluster's own certificate until you import the output of: pxectl cluster ca",
			role, expires, key);
	}
	free(token);
	return result;
}

static const struct command_option page_options[] = {
	{"role", "ROLE", false, "viewer, operator (the default) or admin"},
	{"expires", "TIME", false, "how long the link is valid (default 12h)"},
};

const struct command page_commands[] = {
	{"cluster", "page", "", 0, 0, "turn on the web page, and print a link that signs you in",
		"Sets api=on, and adds a key with a name such as page-1a2b3c4d. It revokes those of earlier links that have expired.",
		"  sudo pxectl cluster page\n"
		"  sudo pxectl cluster page --role viewer --expires 30d",
		OPTIONS(page_options), cmd_cluster_page},
	{0},
};
