/* webhook: events for other programs. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "proto/base/array.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#define SECRET_BYTES  32
#define SECRET_PREFIX "whsec_"
#define TEST_MS       15000 /* the receiver has 10 s */

/* ---- questions for the leader */

static int get_list(struct ctl *ctl, const char *name, const Pxe__WebhookList **ret_list)
{
	Pxe__WebhookQuery query = PXE__WEBHOOK_QUERY__INIT;
	const Pxe__AdminReply *reply;
	int result;

	query.name = (char *)(uintptr_t)name;
	result = client_leader_request(
		ctl, &query.base, 0, PXE__ADMIN_REPLY__BODY_WEBHOOK_LIST, &reply);
	*ret_list = result == CTL_OK ? reply->webhook_list : NULL;
	return result;
}

static const struct table_column columns[] = {{"NAME", false, false}, {"EVENTS", false, false},
	{"WAITING", true, false}, {"URL", false, false}, {"PROBLEM", false, false}};

static int cmd_webhook_list(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__WebhookList *list;
	struct table *table;
	int result = get_list(ctl, "", &list);

	(void)in;
	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &list->base);
	table = table_new(columns, ARRAY_COUNT(columns));
	for (size_t i = 0; i < list->n_webhooks; i++) {
		const Pxe__Webhook *webhook = list->webhooks[i];
		table_cell(table, webhook->name);
		table_cell(table, webhook->events);
		table_cellf(table, "%" PRIu32, webhook->waiting);
		table_cell(table, webhook->url);
		table_cell(table, webhook->problem);
	}
	return show_table(ctl, table);
}

static void print_webhook(const struct ctl *ctl, const Pxe__Webhook *webhook, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	show_pair(ctl, "name", webhook->name);
	show_pair(ctl, "url", webhook->url);
	show_pair(ctl, "events", webhook->events);
	show_count(ctl, "waiting", webhook->waiting);
	show_count(ctl, "delivered", webhook->delivered);
	if (webhook->dropped > 0)
		show_count(ctl, "dropped", webhook->dropped);
	if (webhook->problem[0] == '\0')
		return;
	show_pair(ctl, "problem", webhook->problem);
	show_pair(ctl, "since", show_when(webhook->problem_ms, now_ms, text));
	show_pair(ctl, "next try", show_when(webhook->next_ms, now_ms, text));
}

static int cmd_webhook_show(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__WebhookList *list;
	int result = get_list(ctl, in->args[0], &list);

	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &list->webhooks[0]->base);
	print_webhook(ctl, list->webhooks[0], list->now_ms);
	return CTL_OK;
}

static int cmd_webhook_test(struct ctl *ctl, const struct invocation *in)
{
	Pxe__WebhookTest test = PXE__WEBHOOK_TEST__INIT;
	const Pxe__AdminReply *reply;
	int result;

	test.name = (char *)(uintptr_t)in->args[0];
	result = client_leader_request(ctl, &test.base, TEST_MS, CLIENT_ANY_REPLY, &reply);
	if (result != CTL_OK)
		return result;
	fprintf(ctl->out, "%s: %s\n", in->args[0], reply->message);
	ctl_record(ctl, json_pack("{s:o}", "detail", msg_json_text(reply->message)));
	return CTL_OK;
}

/* ---- changes */

static int cmd_webhook_add(struct ctl *ctl, const struct invocation *in)
{
	char text[sizeof SECRET_PREFIX +
		  sodium_base64_ENCODED_LEN(SECRET_BYTES, sodium_base64_VARIANT_ORIGINAL)];
	const char *events = command_text(in, "events");
	Pxe__WebhookAdd add = PXE__WEBHOOK_ADD__INIT;
	Pxe__Webhook webhook = PXE__WEBHOOK__INIT;
	uint8_t secret[SECRET_BYTES];
	int result;

	randombytes_buf(secret, sizeof secret);
	memcpy(text, SECRET_PREFIX, sizeof SECRET_PREFIX);
	sodium_bin2base64(text + strlen(SECRET_PREFIX), sizeof text - strlen(SECRET_PREFIX), secret,
		sizeof secret, sodium_base64_VARIANT_ORIGINAL);
	webhook.name = (char *)(uintptr_t)in->args[0];
	webhook.url = (char *)(uintptr_t)in->args[1];
	webhook.events = (char *)(uintptr_t)(events != NULL ? events : "all");
	webhook.secret = (ProtobufCBinaryData){sizeof secret, secret};
	add.webhook = &webhook;
	add.replace = command_flag(in, "replace");
	result = client_request(ctl, &add.base, CLIENT_ANY_REPLY, NULL);
	if (result == CTL_OK) {
		fprintf(ctl->out, "%s\n", text);
		ctl_record(ctl, json_pack("{s:s}", "secret", text));
		ctl_note(ctl, "the receiver uses this secret to verify the sender; it is not shown "
			      "again");
	}
	sodium_memzero(secret, sizeof secret);
	sodium_memzero(text, sizeof text);
	return result;
}

static int cmd_webhook_remove(struct ctl *ctl, const struct invocation *in)
{
	Pxe__WebhookRemove removal = PXE__WEBHOOK_REMOVE__INIT;
	int result;

	removal.name = (char *)(uintptr_t)in->args[0];
	result = client_request(ctl, &removal.base, CLIENT_ANY_REPLY, NULL);
	if (result == CTL_OK)
		fprintf(ctl->out, "webhook %s removed\n", in->args[0]);
	return result;
}

static const struct command_option webhook_options[] = {
	{"events", "GROUP,...", false,
		"boots, machines, power, nodes, images, changes, alarms; default: all of them"},
	{"replace", NULL, false, "replace the webhook of that name; its queued events are kept"},
};

const struct command webhook_commands[] = {
	{"webhook", "list", "", 0, 0, "list webhooks, and how many events are queued for each",
		NULL, NULL, NO_OPTIONS, cmd_webhook_list},
	{"webhook", "show", "NAME", 1, 1, "show one webhook and its last error", NULL, NULL,
		NO_OPTIONS, cmd_webhook_show},
	{"webhook", "add", "NAME URL", 2, 2, "send events to another program, by HTTPS or HTTP",
		"Prints the secret that the receiver uses to verify the sender. It is shown only "
		"once.",
		"  pxectl webhook add ops https://ops.example.net/pxe --events nodes,alarms",
		OPTIONS(webhook_options), cmd_webhook_add},
	{"webhook", "remove", "NAME", 1, 1, "remove a webhook", NULL, NULL, NO_OPTIONS,
		cmd_webhook_remove},
	{"webhook", "test", "NAME", 1, 1, "send a test event, and show the response", NULL, NULL,
		NO_OPTIONS, cmd_webhook_test},
	{0},
};
