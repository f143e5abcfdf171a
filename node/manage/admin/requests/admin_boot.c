/* Boots as they went: `pxectl boot history` from the timelines, `pxectl boot log` from the files
 * that a worker reads. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/tracking/timeline/timeline_message.h"
#include "node/tracking/timeline/timeline_service.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "store/model/lookup/lookup_facts.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BOOTS_DEFAULT  100
#define BOOTS_MAX      TIMELINE_BOOTS
#define BOOTS_PER_PART 16
#define PIECE_RECORDS  ((size_t)2 * ADMIN_PIECE_RECORDS) /* boots and steps, which are small */
#define LINES_DEFAULT  1000

/* The reply to one query, of which each event-loop iteration sends a piece. */
struct boot_part {
	struct admin *admin;
	struct admin_client client;
	const struct timeline *timeline;
	struct timeline_filter *filter;
	char *mac_pattern;
	uint64_t since_ms;
	uint64_t before; /* the serial of the last boot that was sent */
	size_t left;
	size_t piece_records; /* boots and steps in this iteration */
	size_t count;
	bool failed;
	struct timeline_message message[BOOTS_PER_PART];
	Pxe__Boot *boots[BOOTS_PER_PART];
};

/* A host that is not declared by this hardware address is found by the name in the events. */
static const Pxe__Host *host_of(const struct boot_part *part, const struct timeline_boot *boot)
{
	const struct model *model = admin_model(part->admin);
	const Pxe__Host *host = model_host_of_mac(model, boot->mac, boot->mac_bytes);

	if (host != NULL)
		return host;
	host = model_host(model, boot->host);
	return host != NULL && host->n_mac == 0 ? host : NULL;
}

static void name_machine(const struct model *model, Pxe__Boot *boot)
{
	const Pxe__Machine *machine = model_machine_seen(model, boot->mac.data, boot->mac.len);

	if (machine == NULL)
		return;
	const Pxe__Host *host = model_host_of_seen(model, machine);

	boot->machine_name = host != NULL ? host->name : machine->hostname;
}

static void fill(struct boot_part *part, const struct timeline_boot *boot)
{
	struct timeline_message *message = &part->message[part->count];
	const Pxe__Host *host = host_of(part, boot);

	timeline_message_fill(message, part->timeline, boot, host != NULL ? host->name : "");
	if (host == NULL)
		name_machine(admin_model(part->admin), &message->boot);
	part->boots[part->count++] = &message->boot;
	part->piece_records += 1 + message->boot.n_steps;
}

static void send_part(struct boot_part *part, bool more)
{
	Pxe__BootHistory history = PXE__BOOT_HISTORY__INIT;

	history.n_boots = part->count;
	history.boots = part->boots;
	part->failed = admin_reply_part(&part->client, &history.base, more) != 0;
	part->count = 0;
}

static bool matches(const struct boot_part *part, const struct timeline_boot *boot)
{
	const Pxe__Host *host = host_of(part, boot);
	const ProtobufCBinaryData mac = {boot->mac_bytes, (uint8_t *)(uintptr_t)boot->mac};

	return timeline_filter_takes(part->filter, mac, host != NULL ? host->name : "") ||
	       fnmatch(part->mac_pattern, TEXT_HWADDR(boot->mac, boot->mac_bytes), 0) == 0;
}

static bool on_boot(void *ctx, const struct timeline_boot *boot)
{
	struct boot_part *part = ctx;
	const uint64_t changed_ms = boot->verdict.cause == BOOT_CAUSE(FIRST_BOOT_FAILED)
					    ? boot->reported_ms
					    : boot->newest_ms;

	if (boot->serial >= part->before || changed_ms < part->since_ms || !matches(part, boot))
		return true;
	fill(part, boot);
	part->before = boot->serial;
	if (part->count == BOOTS_PER_PART)
		send_part(part, true);
	return --part->left > 0 && !part->failed && part->piece_records < PIECE_RECORDS;
}

/* Nothing that borrows from the timeline is left over. Returns false after the last reply. */
static bool send_piece(void *work)
{
	struct boot_part *part = work;

	part->piece_records = 0;
	timeline_each(part->timeline, on_boot, part);
	const bool more = part->left > 0 && part->piece_records >= PIECE_RECORDS;
	if (!part->failed)
		send_part(part, more);
	return more && !part->failed;
}

static void free_part(void *work)
{
	struct boot_part *part = work;

	timeline_filter_free(part->filter);
	free(part->mac_pattern);
	free(part);
}

static bool has_timelines(struct admin *admin, const struct admin_client *client)
{
	if (admin->config.timelines == NULL)
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE(node_not_serving),
			"this node serves no machines and keeps no boot history; use another node: "
			"pxectl --node NAME boot history");
	return admin->config.timelines != NULL;
}

/* Returns the filter, or the MAC address of the machine whose IP address it is. */
static const char *resolve_ip(
	const struct admin *admin, const char *filter, char buffer[TEXT_HWADDR_BYTES])
{
	uint8_t mac[16], mac_bytes;
	ipaddr ip;

	if (text_ip_parse(filter, &ip) != 0 ||
		!timeline_service_mac_of_ip(admin->config.timelines, ip, mac, &mac_bytes))
		return filter;
	return text_hwaddr_format(mac, mac_bytes, buffer);
}

void admin_on_boot_history(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	static const struct admin_maker maker = {.next = send_piece, .free = free_part};
	const Pxe__BootHistoryQuery *query = request->boot_history;
	char mac[TEXT_HWADDR_BYTES];

	if (!has_timelines(admin, client))
		return;
	struct boot_part *part = mem_calloc(1, sizeof *part);

	part->admin = admin;
	part->client = *client;
	part->timeline = timeline_service_timeline(admin->config.timelines);
	part->mac_pattern = mem_strdup(resolve_ip(admin, query->filter, mac));
	part->filter = timeline_filter_new(NULL, part->mac_pattern, query->hosts, query->n_hosts);
	part->since_ms = query->since_ms;
	part->before = UINT64_MAX;
	part->left = query->limit == 0          ? BOOTS_DEFAULT
		     : query->limit > BOOTS_MAX ? BOOTS_MAX
						: query->limit;
	/* A short history does not wait for the long lists of other clients. */
	if (send_piece(part))
		admin_long_continue(client, &maker, part);
	else
		free_part(part);
}

/* ---- log lines */

static void on_log(void *ctx, Pxe__Event *const *events, size_t count, uint64_t earlier)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;
	const bool follows = pending->number != 0;
	Pxe__BootLogRest rest = PXE__BOOT_LOG_REST__INIT;
	bool is_sent = admin != NULL;

	for (size_t i = 0; is_sent && i < count; i++)
		is_sent = admin_reply_part(&pending->client, &events[i]->base, true) == 0;
	rest.earlier = earlier;
	if (is_sent)
		(void)admin_reply_part(&pending->client, &rest.base, follows);
	else if (admin != NULL)
		admin_reply_text(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"the lines were not read quickly enough; request fewer at a time");
	if (is_sent && follows) {
		admin_watch_start(admin, &pending->client, pending->filter);
		pending->filter = NULL;
	}
	admin_pending_free(pending);
}

void admin_on_boot_log(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__BootLogQuery *query = request->boot_log;
	struct admin_pending *pending;
	char mac[TEXT_HWADDR_BYTES];
	size_t limit = query->limit == 0 ? LINES_DEFAULT : query->limit;

	if (!has_timelines(admin, client))
		return;
	if (limit > ADMIN_LOG_LINES_MAX) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"at most %d lines can be requested at a time; for the preceding ones, set `before` to "
			"the reply's `earlier`",
			ADMIN_LOG_LINES_MAX);
		return;
	}
	pending = admin_pending_new(client, ADMIN_PENDING_LOG);
	if (pending == NULL)
		return;
	pending->filter = timeline_filter_new(admin_model(admin),
		resolve_ip(admin, query->filter, mac), query->hosts, query->n_hosts);
	pending->number = query->follow ? 1 : 0;
	if (timeline_service_log(admin->config.timelines, pending->filter, limit, query->before,
		    on_log, pending) != 0) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE_ONLY(busy),
			"this node is busy with other searches; run it again in a moment");
		admin_pending_free(pending);
	}
}
