/* {{permit_url}}: an installer asks whether it may erase a disk [P10].
 *
 * The request is a report with status=permit. It therefore carries the ticket of a boot with secrets,
 * and appears in the boot's history. It is opened twice: the second time has the log's verdict.
 */
#include "node/files/request/report/content_report.h"

#include "node/files/request/machine/content_answers.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/hardware.h"
#include "proto/wording/event_text.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_once.h"

#include <stdio.h>
#include <string.h>

#define VALUE_BYTES 64

/* The message borrows from the other fields. */
struct permit_request {
	Pxe__BootPermit permit;
	Pxe__Disk disk;
	char boot_id[VALUE_BYTES], profile[VALUE_BYTES];
	char name[VALUE_BYTES], model[VALUE_BYTES], serial[VALUE_BYTES];
	uint8_t ip[IP_BYTES_MAX];
	uint8_t macs[MODEL_OWN_MACS_MAX][16];
	ProtobufCBinaryData own_mac[MODEL_OWN_MACS_MAX];
	char path[HARDWARE_TEXT_BYTES], type[VALUE_BYTES], list[CONTENT_BODY_MAX + 1];
	Pxe__Disk disks[HARDWARE_PARTS_MAX], *present[HARDWARE_PARTS_MAX];
};

static char *read_text(
	const struct content_boot *boot, const char *name, char ret_text[VALUE_BYTES])
{
	char value[CONTENT_BODY_MAX + 1];

	content_report_value(boot->query, name, value, sizeof value);
	event_text_clean(value, ret_text, VALUE_BYTES);
	return ret_text;
}

static uint64_t read_number(const struct content_boot *boot, const char *name)
{
	char text[VALUE_BYTES];
	uint64_t number;

	return text_u64_parse(read_text(boot, name, text), UINT64_MAX, &number) == 0 ? number : 0;
}

/* Separated by commas or spaces. Tunnels have no usable address, so other words are skipped. */
static void read_macs(const struct content_boot *boot, struct permit_request *asked)
{
	char list[CONTENT_BODY_MAX + 1], *rest = NULL;
	size_t count = 0;

	content_report_value(boot->query, "macs", list, sizeof list);
	for (char *word = strtok_r(list, ", ", &rest); word != NULL && count < MODEL_OWN_MACS_MAX;
		word = strtok_r(NULL, ", ", &rest)) {
		asked->own_mac[count].data = asked->macs[count];
		count += text_hwaddr_parse(word, asked->macs[count], &asked->own_mac[count].len) ==
			 0;
	}
	asked->permit.own_mac = asked->own_mac;
	asked->permit.n_own_mac = count;
}

/* Each word is BYTES:SERIAL. Any other word, such as "more", stands for disks that are not listed. */
static void read_disks(const struct content_boot *boot, struct permit_request *asked)
{
	Pxe__BootPermit *permit = &asked->permit;
	char *rest = NULL;

	content_report_value(boot->query, "disks", asked->list, sizeof asked->list);
	permit->present = asked->present;
	for (char *word = strtok_r(asked->list, ",", &rest); word != NULL;
		word = strtok_r(NULL, ",", &rest)) {
		const char *size = strsep(&word, ":");
		Pxe__Disk disk = PXE__DISK__INIT;

		if (word == NULL || permit->n_present == HARDWARE_PARTS_MAX ||
			text_u64_parse(size, UINT64_MAX, &disk.bytes) != 0) {
			permit->has_more_disks = true;
			continue;
		}
		hardware_clean_text(word);
		disk.serial = word;
		asked->disks[permit->n_present] = disk;
		asked->present[permit->n_present] = &asked->disks[permit->n_present];
		permit->n_present++;
	}
}

static void read_request(
	const struct content_boot *boot, struct content *content, struct permit_request *ret_asked)
{
	Pxe__BootPermit *permit = &ret_asked->permit;
	Pxe__Disk *disk = &ret_asked->disk;

	pxe__boot_permit__init(permit);
	pxe__disk__init(disk);
	disk->name = read_text(boot, "disk", ret_asked->name);
	disk->model = read_text(boot, "model", ret_asked->model);
	disk->serial = read_text(boot, "serial", ret_asked->serial);
	disk->bytes = read_number(boot, "bytes");
	permit->disk = disk;
	permit->host = content->host;
	permit->mac = (ProtobufCBinaryData){content->mac_bytes, content->mac};
	permit->boot_id = read_text(boot, "boot_id", ret_asked->boot_id);
	permit->profile = read_text(boot, "for", ret_asked->profile);
	permit->once_ms = boot->once_ms;
	permit->armed_ms = content->ticket.armed_ms;
	permit->boot = content->ticket.boot;
	if (boot->client.subnet_ip != 0)
		permit->ip = msg_ip_field(boot->client.subnet_ip, ret_asked->ip);
	read_macs(boot, ret_asked);
	content_report_value(boot->query, "link", ret_asked->path, sizeof ret_asked->path);
	hardware_clean_text(ret_asked->path);
	disk->path = ret_asked->path;
	disk->type = read_text(boot, "type", ret_asked->type);
	disk->removable = read_number(boot, "removable") != 0;
	read_disks(boot, ret_asked);
}

/* wget does not show the body of an error, so a script may ask for a refusal with status 200. */
static void refuse(const struct content_boot *boot, const char *code, const char *reason,
	struct content *content)
{
	content->code = code != NULL ? code : CODE_NAME(permit_refused);
	content_set_text(content, mem_printf("refused: %s\n", reason), PXE__BOOT_STAGE__STAGE_NONE);
	content->http_status = read_number(boot, "refusal") == 200 ? 0 : 403;
	snprintf(content->report, sizeof content->report, "no permit to erase: %.170s", reason);
}

static void answer(const struct content_boot *boot, const Pxe__Disk *disk, struct content *content)
{
	const struct content_outcome *outcome = boot->request->outcome;
	enum content_verdict verdict = outcome != NULL ? outcome->verdict : CONTENT_UNDECIDED;
	char text[ONCE_TEXT_DISK_BYTES];

	if (verdict == CONTENT_GRANTED) {
		content_set_text(content, mem_strdup("granted\n"), PXE__BOOT_STAGE__STAGE_NONE);
		snprintf(content->report, sizeof content->report, "erasing %.180s",
			once_text_disk(disk, text));
	} else if (verdict == CONTENT_DENIED) {
		refuse(boot, outcome->code, outcome->reason, content);
	} else {
		content_set_text(content,
			mem_strdup("no quorum: repeat the request, or try another node\n"),
			PXE__BOOT_STAGE__STAGE_NONE);
		content->http_status = 503;
		content->code = CODE_NAME(no_quorum);
		snprintf(content->report, sizeof content->report,
			"waiting for a permit to erase: no quorum");
	}
}

void content_permit_open(const struct content_boot *boot, struct content *content)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	struct permit_request asked;
	struct diag reason;

	read_request(boot, content, &asked);
	command.op_case = PXE__COMMAND__OP_BOOT_PERMIT;
	command.boot_permit = &asked.permit;
	if (boot->request->claim_tried)
		answer(boot, &asked.disk, content);
	else if (content_answers_bar_permit(boot, content, &reason))
		refuse(boot, reason.code, reason.text, content);
	else
		content_boot_propose(&command, content);
}
