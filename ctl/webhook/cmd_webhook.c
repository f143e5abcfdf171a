/* webhook: events for other programs. */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "proto/base/array.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#define SECRET_BYTES  32
#define SECRET_PREFIX "whsec_"
#define LEADER_TRIES  3
#define TEST_MS       15000 /* the receiver has 10 s */

/* ---- questions for the leader */

/* Of another node, who that is: a list without anything but its name. wait_ms 0: the usual time. */
static int ask_leader(
	struct ctl *ctl, Pxe__AdminRequest *request, unsigned wait_ms, Pxe__AdminReply **ret_reply)
{
	const char *saved = ctl->node;
	char leader[SHOW_BYTES];
	int result;

	for (int tries = 0;; tries++) {
		const Pxe__WebhookList *list;
		result = client_get_late(ctl, request, wait_ms, ret_reply);
		ctl->node = saved;
		if (result != CTL_OK)
			return result;
		list = (*ret_reply)->body_case == PXE__ADMIN_REPLY__BODY_WEBHOOK_LIST
			       ? (*ret_reply)->webhook_list
			       : NULL;
		if (list == NULL || list->leader[0] == '\0')
			return CTL_OK;
		snprintf(leader, sizeof leader, "%s", list->leader);
		pxe__admin_reply__free_unpacked(*ret_reply, NULL);
		if (tries == LEADER_TRIES)
			return ctl_fail(ctl, CTL_NO_QUORUM,
				"the leader changes just now: run it again in a moment");
		ctl->node = leader;
		request->request_id.len = 0;
	}
}

static int ask_list(struct ctl *ctl, const char *name, Pxe__AdminReply **ret_reply)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__WebhookQuery query = PXE__WEBHOOK_QUERY__INIT;
	int result;

	query.name = (char *)(uintptr_t)name;
	request.body_case = PXE__ADMIN_REQUEST__BODY_WEBHOOKS;
	request.webhooks = &query;
	result = ask_leader(ctl, &request, 0, ret_reply);
	if (result == CTL_OK && (*ret_reply)->body_case != PXE__ADMIN_REPLY__BODY_WEBHOOK_LIST) {
		pxe__admin_reply__free_unpacked(*ret_reply, NULL);
		return ctl_fail(ctl, CTL_REFUSED, "the node's answer is malformed");
	}
	return result;
}

static const struct table_column columns[] = {{"NAME", false, false}, {"EVENTS", false, false},
	{"WAITING", true, false}, {"URL", false, false}, {"PROBLEM", false, false}};

static int cmd_webhook_list(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__WebhookList *list;
	struct table *table;
	Pxe__AdminReply *reply;
	char text[SHOW_BYTES];
	int result = ask_list(ctl, "", &reply);
	(void)in;

	if (result != CTL_OK)
		return result;
	list = reply->webhook_list;
	if (ctl->format == CTL_JSON) {
		result = ctl_print_json(ctl, &list->base);
	} else {
		table = table_new(columns, ARRAY_COUNT(columns));
		for (size_t i = 0; i < list->n_webhooks; i++) {
			const Pxe__Webhook *webhook = list->webhooks[i];
			table_cell(table, webhook->name);
			table_cell(table, webhook->events);
			snprintf(text, sizeof text, "%" PRIu32, webhook->waiting);
			table_cell(table, text);
			table_cell(table, webhook->url);
			table_cell(table, webhook->problem);
		}
		result = show_table(ctl, table);
	}
	pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}

static void print_webhook(const struct ctl *ctl, const Pxe__Webhook *webhook, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	show_pair(ctl, "name", webhook->name);
	show_pair(ctl, "url", webhook->url);
	show_pair(ctl, "events", webhook->events);
	snprintf(text, sizeof text, "%" PRIu32, webhook->waiting);
	show_pair(ctl, "waiting", text);
	snprintf(text, sizeof text, "%" PRIu64, webhook->delivered);
	show_pair(ctl, "delivered", text);
	if (webhook->dropped > 0) {
		snprintf(text, sizeof text, "%" PRIu64, webhook->dropped);
		show_pair(ctl, "dropped", text);
	}
	if (webhook->problem[0] == '\0')
		return;
	show_pair(ctl, "problem", webhook->problem);
	if (webhook->problem_ms != 0)
		show_pair(ctl, "since", show_when(webhook->problem_ms, now_ms, text));
	if (webhook->next_ms != 0)
		show_pair(ctl, "next try", show_when(webhook->next_ms, now_ms, text));
}

static int cmd_webhook_show(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__WebhookList *list;
	Pxe__AdminReply *reply;
	int result = ask_list(ctl, in->args[0], &reply);

	if (result != CTL_OK)
		return result;
	list = reply->webhook_list;
	if (ctl->format == CTL_JSON)
		result = ctl_print_json(ctl, &list->webhooks[0]->base);
	else
		print_webhook(ctl, list->webhooks[0], list->now_ms);
	pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}

static int cmd_webhook_test(struct ctl *ctl, const struct invocation *in)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__WebhookTest test = PXE__WEBHOOK_TEST__INIT;
	Pxe__AdminReply *reply;
	int result;

	test.name = (char *)(uintptr_t)in->args[0];
	request.body_case = PXE__ADMIN_REQUEST__BODY_WEBHOOK_TEST;
	request.webhook_test = &test;
	result = ask_leader(ctl, &request, TEST_MS, &reply);
	if (result != CTL_OK)
		return result;
	fprintf(ctl->out, "%s: %s\n", in->args[0], reply->message);
	pxe__admin_reply__free_unpacked(reply, NULL);
	return CTL_OK;
}

/* ---- changes */

static int cmd_webhook_add(struct ctl *ctl, const struct invocation *in)
{
	char text[sizeof SECRET_PREFIX +
		  sodium_base64_ENCODED_LEN(SECRET_BYTES, sodium_base64_VARIANT_ORIGINAL)];
	const char *events = command_text(in, "events");
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__WebhookAdd add = PXE__WEBHOOK_ADD__INIT;
	Pxe__Webhook webhook = PXE__WEBHOOK__INIT;
	uint8_t secret[SECRET_BYTES];
	Pxe__AdminReply *reply;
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
	request.body_case = PXE__ADMIN_REQUEST__BODY_WEBHOOK_ADD;
	request.webhook_add = &add;
	result = client_get(ctl, &request, &reply);
	if (result == CTL_OK) {
		pxe__admin_reply__free_unpacked(reply, NULL);
		fprintf(ctl->out, ctl->format == CTL_JSON ? "{\"secret\": \"%s\"}\n" : "%s\n",
			text);
		ctl_note(ctl, "the receiver checks by this secret who sends; it is not shown "
			      "again");
	}
	sodium_memzero(secret, sizeof secret);
	sodium_memzero(text, sizeof text);
	return result;
}

static int cmd_webhook_remove(struct ctl *ctl, const struct invocation *in)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__WebhookRemove removal = PXE__WEBHOOK_REMOVE__INIT;
	Pxe__AdminReply *reply;
	int result;

	removal.name = (char *)(uintptr_t)in->args[0];
	request.body_case = PXE__ADMIN_REQUEST__BODY_WEBHOOK_REMOVE;
	request.webhook_remove = &removal;
	result = client_get(ctl, &request, &reply);
	if (result != CTL_OK)
		return result;
	pxe__admin_reply__free_unpacked(reply, NULL);
	fprintf(ctl->out, "webhook %s removed\n", in->args[0]);
	return CTL_OK;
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
