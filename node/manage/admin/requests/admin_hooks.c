/* Webhooks: made, removed, tried, and how they fare. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/outbound/webhook/hook_kind.h"
#include "node/outbound/webhook/hook_service.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "store/model/state/secret_map.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

/* ---- what is so */

struct rows {
	struct admin *admin;
	const char *name; /* "": all */
	Pxe__WebhookList list;
	Pxe__Webhook *pointer[HOOK_BOX_HOOKS], row[HOOK_BOX_HOOKS];
	struct hook_target target[HOOK_BOX_HOOKS];
};

/* Of the loop's clock, as cluster time. */
static uint64_t cluster_ms(const struct rows *rows, uint64_t loop_ms)
{
	return rows->list.now_ms + loop_ms - uv_now(rows->admin->config.loop);
}

static void fill_in(struct rows *rows, Pxe__Webhook *row)
{
	const struct hook *hook = hook_service_get(rows->admin->config.hooks, row->name);

	if (hook == NULL)
		return;
	row->waiting = hook->waiting;
	row->delivered = hook->delivered;
	row->dropped = hook->dropped;
	row->problem = (char *)(uintptr_t)hook->problem;
	if (hook->problem[0] != '\0')
		row->problem_ms = cluster_ms(rows, hook->failing_ms);
	row->disabled = hook->is_gone;
	if (hook->is_gone)
		row->problem = (char *)(uintptr_t) "disabled: " HOOK_GONE_TEXT;
	else if (hook->next_ms > uv_now(rows->admin->config.loop))
		row->next_ms = cluster_ms(rows, hook->next_ms);
}

static bool add_row(void *ctx, const Pxe__Secret *secret)
{
	struct rows *rows = ctx;
	const char *name = secret->name + strlen(HOOK_SECRET_KIND);
	struct hook_target *target = &rows->target[rows->list.n_webhooks];
	Pxe__Webhook *row = &rows->row[rows->list.n_webhooks];
	int rc;

	if (rows->name[0] != '\0' && strcmp(rows->name, name) != 0)
		return true;
	pxe__webhook__init(row);
	row->name = (char *)(uintptr_t)name;
	rc = hook_text_open(rows->admin->config.vault, name, target);
	if (rc == 0) {
		row->url = target->url;
		row->events = target->events;
		fill_in(rows, row);
	} else {
		row->problem = (char *)(uintptr_t)vault_error(rc);
	}
	rows->pointer[rows->list.n_webhooks++] = row;
	return rows->list.n_webhooks < HOOK_BOX_HOOKS;
}

/* False: another node leads, or none; the client has been told. */
static bool is_leader(struct admin *admin, const struct admin_client *client)
{
	Pxe__WebhookList list = PXE__WEBHOOK_LIST__INIT;
	const struct replica_view view = admin_view(admin);
	const Pxe__Member *leader;

	if (view.is_leader && view.has_quorum)
		return true;
	leader = model_member(admin_model(admin), view.leader);
	if (leader == NULL || view.leader == view.self) {
		admin_reply_no_quorum(client);
		return false;
	}
	list.leader = leader->name;
	admin_reply_body(client, &list.base);
	return false;
}

static void reply_unknown(const struct admin_client *client, const char *name)
{
	admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND, CODE_ONLY(object_not_found),
		"there is no webhook '%.63s': see pxectl webhook list",
		rule_is_name(name) ? name : "?");
}

void admin_on_webhooks(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__WebhookQuery *query = request->webhooks;
	struct rows rows = {.admin = admin, .name = query->name};

	if (!is_leader(admin, client))
		return;
	pxe__webhook_list__init(&rows.list);
	rows.list.webhooks = rows.pointer;
	rows.list.now_ms = replica_now_ms(admin->config.replica);
	secret_map_each(admin_model(admin), HOOK_SECRET_KIND, add_row, &rows);
	if (query->name[0] != '\0' && rows.list.n_webhooks == 0)
		reply_unknown(client, query->name);
	else
		admin_reply_body(client, &rows.list.base);
	sodium_memzero(rows.target, sizeof rows.target);
}

/* ---- changes */

static bool has_webhook(struct admin *admin, const char *name)
{
	char secret_name[HOOK_NAME_BYTES];

	if (!rule_is_name(name))
		return false;
	hook_text_secret_name(name, secret_name);
	return model_secret(admin_model(admin), secret_name) != NULL;
}

static bool is_url(const char *url)
{
	size_t scheme = strncmp(url, "https://", 8) == 0  ? 8
			: strncmp(url, "http://", 7) == 0 ? 7
							  : 0;

	for (const char *at = url; *at != '\0'; at++)
		if (*at <= ' ' || *at > '~')
			return false;
	return scheme > 0 && strcspn(url + scheme, "/?#") > 0;
}

/* Whether there is one of that name, or too many, the log decides. */
static const char *refuse_webhook(const Pxe__Webhook *webhook)
{
	if (webhook == NULL || !rule_is_name(webhook->name)) {
		return "a webhook's name may contain letters, digits, '-', '_' and '.', and must begin with a letter or digit";
	}
	if (!is_url(webhook->url)) {
		return "the URL must begin with https:// or http:// and a host; write non-ASCII characters as %XX";
	}
	if (strlen(webhook->url) > HOOK_URL_MAX)
		return "the URL is longer than 2000 characters";
	if (hook_kind_parse(webhook->events) == 0 || strlen(webhook->events) > 99)
		return "events must be one or more of " HOOK_GROUPS_TEXT ", separated by commas";
	if (webhook->secret.len != HOOK_SECRET_BYTES)
		return "the secret must be 32 bytes long";
	return NULL;
}

void admin_on_webhook_add(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__WebhookAdd *add = request->webhook_add;
	const char *refusal = refuse_webhook(add->webhook);
	struct hook_target target = {.url = ""};
	Pxe__Command *sealed;
	char what[128];
	int rc;

	if (admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID, refusal))
		return;
	snprintf(target.url, sizeof target.url, "%s", add->webhook->url);
	snprintf(target.events, sizeof target.events, "%s", add->webhook->events);
	memcpy(target.secret, add->webhook->secret.data, sizeof target.secret);
	sodium_memzero(add->webhook->secret.data, add->webhook->secret.len);
	sodium_memzero(add->webhook->url, strlen(add->webhook->url));
	rc = hook_text_seal(admin->config.vault, add->webhook->name, &target, &sealed);
	sodium_memzero(&target, sizeof target);
	if (rc != 0) {
		admin_reply_unsealed(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, rc);
		return;
	}
	sealed->secret_put->only_new = !add->replace;
	sealed->secret_put->kind_max = HOOK_BOX_HOOKS;
	snprintf(what, sizeof what, "webhook %s set", add->webhook->name);
	admin_propose(admin, client, sealed, &request->request_id, what);
	pxe__command__free_unpacked(sealed, NULL);
}

void admin_on_webhook_remove(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const char *name = request->webhook_remove->name;
	char secret_name[HOOK_NAME_BYTES], what[128];

	if (request->request_id.len == 16 && admin_answer_known(client, request->request_id.data))
		return;
	if (!has_webhook(admin, name)) {
		reply_unknown(client, name);
		return;
	}
	hook_text_secret_name(name, secret_name);
	snprintf(what, sizeof what, "webhook %s removed", name);
	admin_remove_secret(admin, client, secret_name, &request->request_id, what);
}

/* ---- a test */

static void on_tested(void *ctx, const char *problem)
{
	struct admin_pending *pending = ctx;
	const struct hook *hook = hook_service_get(pending->admin->config.hooks, pending->text);

	if (problem == NULL && hook != NULL && hook->is_gone) {
		admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_NO,
			CODE(webhook_disabled),
			"the receiver accepted the test, but the webhook is disabled because of an earlier HTTP 410 (Gone); to enable it: pxectl webhook add %.63s URL --replace",
			hook->name);
	} else if (problem == NULL) {
		admin_reply_text(&pending->client, PXE__ADMIN_STATUS__ADMIN_OK,
			"the receiver accepted the test");
	} else {
		admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_NO, CODE(webhook_failing),
			"the test failed: %s", problem);
	}
	admin_pending_free(pending);
}

void admin_on_webhook_test(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__WebhookTest *test = request->webhook_test;
	struct admin_pending *pending;

	if (!is_leader(admin, client))
		return;
	if (!has_webhook(admin, test->name)) {
		reply_unknown(client, test->name);
		return;
	}
	pending = admin_pending_new(client, ADMIN_PENDING_HOOK);
	if (pending == NULL)
		return;
	snprintf(pending->text, sizeof pending->text, "%s", test->name);
	if (hook_service_test(admin->config.hooks, test->name, on_tested, pending) == 0)
		return;
	admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
		"this node cannot read the webhook: see pxectl webhook list");
	admin_pending_free(pending);
}
