/* Watchers: `pxectl watch`. Each gets the events that fit its filter, as replies with more = true,
 * and every few seconds an empty one: by it the client knows that we live, and we find out that the
 * client has gone. A client that reads too slowly loses events (its queue is bounded) and is told
 * how many. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/diag/codes/general.h"
#include "store/model/lookup/lookup_binding.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define WATCH_KEEPALIVE_MS 2000

static bool same_client(const struct admin_client *a, const struct admin_client *b)
{
	return a->door == b->door && a->identity_bytes == b->identity_bytes &&
	       memcmp(a->identity, b->identity, a->identity_bytes) == 0;
}

static struct admin_watcher *find_slot(struct admin *admin, const struct admin_client *client)
{
	struct admin_watcher *slot = NULL;

	for (size_t i = 0; i < ADMIN_WATCHERS_MAX; i++) {
		struct admin_watcher *watcher = &admin->watchers[i];
		if (watcher->used && same_client(&watcher->client, client))
			return watcher; /* asks again: the new filter replaces the old one */
		if (!watcher->used && slot == NULL)
			slot = watcher;
	}
	return slot;
}

static void tell(struct admin *admin, struct admin_watcher *watcher, const Pxe__Event *event)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	char text[96];
	int result;

	reply.more = true;
	if (event != NULL) {
		reply.body_case = PXE__ADMIN_REPLY__BODY_EVENT;
		reply.event = (Pxe__Event *)(uintptr_t)event; /* only read while packing */
	}
	if (watcher->dropped > 0) {
		snprintf(text, sizeof text,
			"%" PRIu64 " events were dropped, because this client reads too slowly",
			watcher->dropped);
		reply.message = text;
	}
	result = admin_reply(&watcher->client, &reply);
	watcher->told_ms = uv_now(admin->config.loop);
	if (result == 0)
		watcher->dropped = 0;
	else if (result == -EAGAIN)
		watcher->dropped += event != NULL;
	else
		watcher->used = false; /* it has gone */
}

void admin_watch_start(
	struct admin *admin, const struct admin_client *client, struct timeline_filter *filter)
{
	struct admin_watcher *watcher = find_slot(admin, client);

	if (watcher == NULL) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE_ONLY(busy),
			"this node already has %d watchers; end one, or use another node: pxectl "
			"--node NAME watch",
			ADMIN_WATCHERS_MAX);
		timeline_filter_free(filter);
		return;
	}
	timeline_filter_free(watcher->filter);
	*watcher = (struct admin_watcher){.used = true, .client = *client, .filter = filter};
	if (watcher == &admin->watchers[admin->watchers_end])
		admin->watchers_end++;
	tell(admin, watcher, NULL);
}

void admin_on_watch(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__WatchQuery *query = request->watch;

	admin_watch_start(admin, client,
		timeline_filter_new(NULL, query->filter, query->hosts, query->n_hosts));
}

static bool wants(
	const struct admin *admin, const struct admin_watcher *watcher, const Pxe__Event *event)
{
	if (timeline_filter_takes(watcher->filter, event->mac, event->host))
		return true;
	const Pxe__Host *host = event->mac.len == 0 || event->mac.len > 16
					? NULL
					: model_bound_host_of_mac(admin_model(admin),
						  event->mac.data, event->mac.len);

	return host != NULL && timeline_filter_takes(watcher->filter, event->mac, host->name);
}

void admin_watch_event(void *ctx, const Pxe__Event *event)
{
	struct admin *admin = ctx;

	for (size_t i = 0; i < admin->watchers_end; i++)
		if (admin->watchers[i].used && wants(admin, &admin->watchers[i], event))
			tell(admin, &admin->watchers[i], event);
}

void admin_watch_tick(struct admin *admin, uint64_t now_ms)
{
	for (size_t i = 0; i < ADMIN_WATCHERS_MAX; i++) {
		struct admin_watcher *watcher = &admin->watchers[i];
		if (!watcher->used)
			continue;
		const char *refusal = admin_refuse_client(admin, &watcher->client);
		if (refusal != NULL) {
			watcher->used = false;
			admin_reply_text(&watcher->client, PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED,
				"%s", refusal);
		} else if (now_ms - watcher->told_ms >= WATCH_KEEPALIVE_MS) {
			tell(admin, watcher, NULL);
		}
	}
}
