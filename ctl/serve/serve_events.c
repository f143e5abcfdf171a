#include "ctl/serve/serve_events.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/codec/diagnostic.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/field.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wording/event_text.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#define EVENT(name) PXE__EVENT_KIND__EVENT_##name
#define STAGE(name) PXE__BOOT_STAGE__STAGE_##name

#define FILES_SHOWN 2      /* an installer may fetch thousands of packages */
#define PROGRESS_MS 180000 /* between two lines about the progress of an installation */
#define SILENCE_MS  60000  /* after which a DISCOVER is not a retransmission */

/* ---- machines */

static struct serve_events_boot *find_boot(struct serve_events *events, const Pxe__Event *event)
{
	const ipaddr ip = msg_ip_get(event->ip);

	for (size_t i = 0; i < events->boot_count && i < SERVE_EVENTS_MACHINES; i++) {
		struct serve_events_boot *boot = &events->boot[i];

		if (event->mac.len == sizeof boot->mac
				? memcmp(boot->mac, event->mac.data, sizeof boot->mac) == 0
				: ip != 0 && ip == boot->ip)
			return boot;
	}
	return NULL;
}

static bool is_boot_request(const Pxe__Event *event)
{
	return event->kind == EVENT(DHCP_DISCOVER) && event->stage != STAGE(SYSTEM);
}

/* Returns NULL for a device that does not boot from this server. */
static struct serve_events_boot *boot_of(struct serve_events *events, const Pxe__Event *event)
{
	struct serve_events_boot *boot = find_boot(events, event);
	bool begins =
		boot == NULL
			? is_boot_request(event) ||
				  (event->stage != STAGE(NONE) && event->stage != STAGE(SYSTEM))
			: is_boot_request(event) &&
				  (boot->has_script || event->at_ms > boot->newest_ms + SILENCE_MS);

	if (begins && event->mac.len == sizeof boot->mac) {
		if (boot == NULL)
			boot = &events->boot[events->boot_count++ % SERVE_EVENTS_MACHINES];
		*boot = (struct serve_events_boot){.ip = 0};
		memcpy(boot->mac, event->mac.data, sizeof boot->mac);
	}
	if (boot != NULL)
		boot->newest_ms = event->at_ms;
	return boot;
}

/* Remembers the line. */
static bool is_repeated(struct serve_events_boot *boot, const char *line)
{
	uint32_t hash = hash_fnv32(HASH_FNV32_START, line, strlen(line));

	for (size_t i = 0; i < boot->printed_count && i < ARRAY_COUNT(boot->printed); i++)
		if (boot->printed[i] == hash)
			return true;
	boot->printed[boot->printed_count++ % ARRAY_COUNT(boot->printed)] = hash;
	return false;
}

/* ---- the steps of a boot */

static void describe_start(
	const struct serve_events_boot *boot, const Pxe__Event *event, struct strbuf *out)
{
	const char *arch = event->arch != 0 ? dhcp4_arch_name((uint16_t)(event->arch - 1)) : NULL;

	if (is_boot_request(event) && boot->printed_count == 0)
		strbuf_printf(out, "starts from the network (%s)",
			arch != NULL ? arch : "unknown firmware");
}

static void describe_script(const struct serve_events *events, struct serve_events_boot *boot,
	const Pxe__Event *event, struct strbuf *out)
{
	const Pxe__Profile *profile = ARRAY_FIND_POINTER(
		events->profiles->profiles, events->profiles->n_profiles, name, event->profile);
	const char *name =
		profile != NULL && profile->title[0] != '\0' ? profile->title : event->profile;

	boot->has_script = true;
	boot->installs = profile_job_of(profile)->installs;
	if (strcmp(event->profile, "menu") == 0)
		strbuf_add(out, "shows the menu");
	else if (strcmp(event->profile, "local") == 0)
		strbuf_add(out, "continues with its local disk");
	else if (name[0] != '\0')
		strbuf_printf(out, "boots %s%s", name, boot->installs ? ", unattended" : "");
}

static void describe_transfer(
	struct serve_events_boot *boot, const Pxe__Event *event, struct strbuf *out)
{
	const char *stage = event_text_stage(event->stage), *file = basename(event->text);
	char size[TEXT_SIZE_BYTES];

	if (event->stage == STAGE(KERNEL) && event->facts != NULL &&
		fnmatch("*.iso", event->facts->file, FNM_CASEFOLD) == 0)
		strbuf_add(out, "reads the disc");
	else if ((event->stage != STAGE(FILE) && event->stage != STAGE(TEMPLATE)) ||
		 boot->file_count++ < FILES_SHOWN)
		strbuf_printf(out, "loaded the %s %s (%s)", stage[0] != '\0' ? stage : "file", file,
			text_size_format(event->bytes, size));
	else
		strbuf_add(out, "loads further files");
}

static void describe_report(
	struct serve_events_boot *boot, const Pxe__Event *event, struct strbuf *out)
{
	if (event->interim && !event->failed) {
		if (event->at_ms < boot->next_progress_ms)
			return;
		boot->next_progress_ms = event->at_ms + PROGRESS_MS;
	}
	strbuf_add(out, event->failed    ? "reports a FAILURE"
			: event->interim ? "reports progress"
					 : "reports success");
	if (event->text[0] != '\0')
		strbuf_printf(out, ": %s", event->text);
}

/* Leaves out the advice about pxectl commands, which would address the host's own cluster. */
static void add_fact(const Pxe__Event *event, struct strbuf *out)
{
	const struct diag diag = diagnostic_read(event->code, event->text, event->fact);

	strbuf_add_bytes(out, diag.text, diag.fact_bytes);
}

/* The local disk and the firmware's menu need no boot file. */
static bool lacks_boot_file(const Pxe__Event *offer)
{
	return offer->cause != PXE__BOOT_CAUSE__BOOT_CAUSE_NONE &&
	       offer->cause != PXE__BOOT_CAUSE__BOOT_CAUSE_LOCAL_DISK &&
	       offer->cause != PXE__BOOT_CAUSE__BOOT_CAUSE_MENU;
}

static void describe_step(const struct serve_events *events, struct serve_events_boot *boot,
	const Pxe__Event *event, struct strbuf *out)
{
	const bool is_transfer = event->kind == EVENT(TFTP_DONE) || event->kind == EVENT(HTTP_DONE);
	const ipaddr ip = msg_ip_get(event->ip);

	if (event->kind == EVENT(SCRIPT) || (is_transfer && event->stage == STAGE(SCRIPT))) {
		describe_script(events, boot, event, out);
	} else if (is_transfer) {
		describe_transfer(boot, event, out);
	} else if (event->kind == EVENT(DHCP_DISCOVER)) {
		describe_start(boot, event, out);
	} else if ((event->kind == EVENT(DHCP_ACK) || event->kind == EVENT(DHCP_OBSERVED)) &&
		   ip != 0) {
		boot->ip = ip;
		strbuf_printf(out, "has the address %s", TEXT_IP(ip));
	} else if (event->kind == EVENT(DHCP_OFFER) && event->stage != STAGE(SYSTEM) &&
		   lacks_boot_file(event)) {
		strbuf_add(out, "gets no boot file: ");
		add_fact(event, out);
	} else if (event->kind == EVENT(SYSTEM_UP)) {
		strbuf_add(
			out, boot->installs ? "the installer has started" : "system has started");
	} else if (event->kind == EVENT(PHONE_HOME)) {
		describe_report(boot, event, out);
	}
}

/* ---- faults */

/* These are shown for any device, not only for one that boots. */
static bool needs_attention(const Pxe__Event *event)
{
	static const Pxe__EventKind kinds[] = {EVENT(DHCP_REFUSED), EVENT(DHCP_DECLINE),
		EVENT(DHCP_FOREIGN), EVENT(ADDRESS_TAKEN), EVENT(TFTP_FAILED), EVENT(HTTP_FAILED),
		EVENT(TEMPLATE_FAILED), EVENT(BOOT_STALLED), EVENT(BOOT_ONCE), EVENT(ALARM)};

	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
		if (event->kind == kinds[i])
			return true;
	return false;
}

static void describe_fault(const Pxe__Event *event, struct strbuf *out)
{
	strbuf_add(out, event_text_word(event->kind));
	if (event->kind == EVENT(DHCP_FOREIGN) || event->kind == EVENT(ADDRESS_TAKEN) ||
		event->kind == EVENT(DHCP_DECLINE))
		strbuf_printf(out, " %s", TEXT_IP(msg_ip_get(event->ip)));
	strbuf_add(out, ": ");
	add_fact(event, out);
}

void serve_events_step(struct serve_events *events, const Pxe__Event *event, struct strbuf *out)
{
	struct serve_events_boot *boot = boot_of(events, event);
	char text[EVENT_TEXT_BYTES];
	struct strbuf line = strbuf_over(text, sizeof text);

	if (needs_attention(event))
		describe_fault(event, &line);
	else if (boot != NULL)
		describe_step(events, boot, event, &line);
	else if (event->kind == EVENT(PHONE_HOME) &&
		 !event->interim) /* it booted before this run */
		describe_report(NULL, event, &line);
	if (line.bytes == 0 || (boot != NULL && is_repeated(boot, text)))
		return;
	if (boot != NULL || event->mac.len == sizeof boot->mac)
		strbuf_printf(out, "%s  ", TEXT_MAC(boot != NULL ? boot->mac : event->mac.data));
	strbuf_add(out, event_text_clean(text, text, sizeof text));
}

/* ---- the terminal */

struct watch {
	const struct ctl *ctl;
	struct serve_events events;
};

static bool print_reply(void *ctx, const Pxe__AdminReply *reply)
{
	struct watch *watch = ctx;
	struct strbuf line = {0};
	char when[SHOW_BYTES];

	if (reply->message[0] != '\0')
		ctl_note(watch->ctl, "%s", reply->message);
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_EVENT)
		serve_events_step(&watch->events, reply->event, &line);
	if (line.bytes > 0)
		fprintf(watch->ctl->out, "%s  %s\n", show_time_of_day(reply->event->at_ms, when),
			line.text);
	free(line.text);
	return fflush(watch->ctl->out) == 0;
}

int serve_events_watch(struct ctl *ctl)
{
	Pxe__WatchQuery query = PXE__WATCH_QUERY__INIT;
	struct watch *watch = mem_calloc(1, sizeof *watch);
	int result = client_objects(ctl, KIND(PROFILE), NULL, &watch->events.profiles);

	watch->ctl = ctl;
	if (result == CTL_OK)
		result = client_watch(ctl, &query.base,
			(struct client_call){.on_reply = print_reply, .ctx = watch});
	free(watch);
	return result;
}
