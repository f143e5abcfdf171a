#include "proto/wording/event_text.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static const struct {
	Pxe__EventKind kind;
	const char *word;
} event_words[] = {
	{PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, "DISCOVER"},
	{PXE__EVENT_KIND__EVENT_DHCP_OFFER, "OFFER"},
	{PXE__EVENT_KIND__EVENT_DHCP_REQUEST, "REQUEST"},
	{PXE__EVENT_KIND__EVENT_DHCP_ACK, "ACK"},
	{PXE__EVENT_KIND__EVENT_DHCP_NAK, "NAK"},
	{PXE__EVENT_KIND__EVENT_DHCP_RELEASE, "RELEASE"},
	{PXE__EVENT_KIND__EVENT_DHCP_DECLINE, "DECLINE"},
	{PXE__EVENT_KIND__EVENT_DHCP_INFORM, "INFORM"},
	{PXE__EVENT_KIND__EVENT_DHCP_REFUSED, "DHCP refused"},
	{PXE__EVENT_KIND__EVENT_DHCP_IGNORED, "DHCP ignored"},
	{PXE__EVENT_KIND__EVENT_FILE_MISSING, "not found"},
	{PXE__EVENT_KIND__EVENT_TFTP_START, "TFTP start"},
	{PXE__EVENT_KIND__EVENT_TFTP_DONE, "TFTP done"},
	{PXE__EVENT_KIND__EVENT_TFTP_FAILED, "TFTP failed"},
	{PXE__EVENT_KIND__EVENT_HTTP_START, "HTTP start"},
	{PXE__EVENT_KIND__EVENT_HTTP_DONE, "HTTP done"},
	{PXE__EVENT_KIND__EVENT_HTTP_FAILED, "HTTP failed"},
	{PXE__EVENT_KIND__EVENT_SCRIPT, "boot script"},
	{PXE__EVENT_KIND__EVENT_PHONE_HOME, "reports"},
	{PXE__EVENT_KIND__EVENT_DHCP_PROXY, "PXE offer"},
	{PXE__EVENT_KIND__EVENT_DHCP_OBSERVED, "address"},
	{PXE__EVENT_KIND__EVENT_DHCP_FOREIGN, "other server"},
	{PXE__EVENT_KIND__EVENT_ADDRESS_TAKEN, "address in use"},
	{PXE__EVENT_KIND__EVENT_SYSLOG, "log"},
	{PXE__EVENT_KIND__EVENT_BOOT_ONCE, "one-time boot"},
	{PXE__EVENT_KIND__EVENT_MACHINE_NEW, "new machine"},
	{PXE__EVENT_KIND__EVENT_BOOT_STALLED, "boot STALLED"},
	{PXE__EVENT_KIND__EVENT_SYSTEM_UP, "system has started"},
	{PXE__EVENT_KIND__EVENT_TEMPLATE_FAILED, "template failed"},
	{PXE__EVENT_KIND__EVENT_NODE_LEADER, "leader"},
	{PXE__EVENT_KIND__EVENT_NODE_UP, "node up"},
	{PXE__EVENT_KIND__EVENT_NODE_DOWN, "node down"},
	{PXE__EVENT_KIND__EVENT_NODE_JOINED, "node joined"},
	{PXE__EVENT_KIND__EVENT_NODE_REMOVED, "node removed"},
	{PXE__EVENT_KIND__EVENT_QUORUM_LOST, "quorum lost"},
	{PXE__EVENT_KIND__EVENT_QUORUM_BACK, "quorum restored"},
	{PXE__EVENT_KIND__EVENT_ISOLATED, "isolated"},
	{PXE__EVENT_KIND__EVENT_MERGED, "merged"},
	{PXE__EVENT_KIND__EVENT_IMAGE_STAGED, "image staged"},
	{PXE__EVENT_KIND__EVENT_IMAGE_HELD, "image stored"},
	{PXE__EVENT_KIND__EVENT_IMAGE_PUBLISHED, "image published"},
	{PXE__EVENT_KIND__EVENT_CONFIG_CHANGED, "changed"},
	{PXE__EVENT_KIND__EVENT_SERVICE_HELD, "address acquired"},
	{PXE__EVENT_KIND__EVENT_SERVICE_LEFT, "address released"},
	{PXE__EVENT_KIND__EVENT_ALARM, "ALARM"},
	{PXE__EVENT_KIND__EVENT_POWER, "power"},
	{PXE__EVENT_KIND__EVENT_QUEUED, "queued"},
	{PXE__EVENT_KIND__EVENT_PROGRESS, "progress"},
	{PXE__EVENT_KIND__EVENT_NFS_READ, "NFS read"},
	{PXE__EVENT_KIND__EVENT_SYSTEM_REPORT, "system"},
};

const char *event_text_word(Pxe__EventKind kind)
{
	for (size_t i = 0; i < ARRAY_COUNT(event_words); i++)
		if (event_words[i].kind == kind)
			return event_words[i].word;
	return "event";
}

const char *event_text_stage(Pxe__BootStage stage)
{
	switch (stage) {
	case PXE__BOOT_STAGE__STAGE_LOADER: return "loader";
	case PXE__BOOT_STAGE__STAGE_SCRIPT: return "script";
	case PXE__BOOT_STAGE__STAGE_KERNEL: return "kernel";
	case PXE__BOOT_STAGE__STAGE_INITRD: return "initrd";
	case PXE__BOOT_STAGE__STAGE_TEMPLATE: return "template";
	case PXE__BOOT_STAGE__STAGE_FILE: return "file";
	case PXE__BOOT_STAGE__STAGE_SYSTEM: return "system";
	case PXE__BOOT_STAGE__STAGE_NONE:
	case _PXE__BOOT_STAGE_IS_INT_SIZE: break;
	}
	return "";
}

/* model_apply() stores the result, so it must never change. */
char *event_text_clean(const char *text, char *ret_text, size_t text_bytes)
{
	size_t used = 0, step;

	assert(text != NULL && ret_text != NULL && text_bytes > 0);
	for (; *text != '\0'; text += step) {
		bool is_good = !text_is_control(text);
		step = text_utf8_bytes(text);
		is_good = is_good && step != 0;
		step = step != 0 ? step : 1;
		if (used + (is_good ? step : 1) >= text_bytes)
			break;
		if (is_good) {
			memmove(ret_text + used, text, step);
			used += step;
		} else {
			ret_text[used++] = '?';
		}
	}
	ret_text[used] = '\0';
	return ret_text;
}

#define EVENT_TEXT_TOOK_MS 100 /* less is no news */

/* "[kernel of debian12]": which part of the boot it was. */
static void add_boot(struct strbuf *line, const Pxe__Event *event)
{
	const char *stage = event_text_stage(event->stage);
	char clean[80];

	if (stage[0] == '\0' && event->profile[0] == '\0')
		return;
	event_text_clean(event->profile, clean, sizeof clean);
	strbuf_printf(line, "  [%s%s%s]", stage, stage[0] != '\0' && clean[0] != '\0' ? " of " : "",
		clean);
}

/* "412 MB  3.9 s  105 MB/s"; a quick transfer shows only its size. */
static void add_transfer(struct strbuf *line, const Pxe__Event *event)
{
	char size[TEXT_SIZE_BYTES];
	uint64_t took_ms = event->took_ms;

	if (event->bytes > 0)
		strbuf_printf(line, "  %s", text_size_format(event->bytes, size));
	if (took_ms < EVENT_TEXT_TOOK_MS)
		return;
	strbuf_printf(line, "  %u.%u s", event->took_ms / 1000, event->took_ms % 1000 / 100);
	if (event->bytes > 0) {
		uint64_t rate =
			event->bytes / took_ms * 1000 + event->bytes % took_ms * 1000 / took_ms;
		strbuf_printf(line, "  %s/s", text_size_format(rate, size));
	}
}

char *event_text_line(const Pxe__Event *event, char ret_text[EVENT_TEXT_BYTES])
{
	char clean[320], mac[TEXT_HWADDR_BYTES];

	assert(event != NULL && ret_text != NULL);
	struct strbuf line = strbuf_over(ret_text, EVENT_TEXT_BYTES);
	if (event->host[0] != '\0')
		strbuf_add(&line, event_text_clean(event->host, clean, sizeof clean));
	else if (event->mac.len > 0 && event->mac.len <= 16)
		strbuf_add(&line, text_hwaddr_format(event->mac.data, event->mac.len, mac));
	strbuf_item(&line, "  ", "%s", event_text_word(event->kind));
	if (msg_ip_get(event->ip) != 0)
		strbuf_printf(&line, " %s", TEXT_IP(msg_ip_get(event->ip)));
	if (event->text[0] != '\0')
		strbuf_printf(&line, "  %s", event_text_clean(event->text, clean, sizeof clean));
	add_transfer(&line, event);
	add_boot(&line, event);
	return ret_text;
}
