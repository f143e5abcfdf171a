/* /phone-home/MAC: reads and answers the report of a booted system or an installer. */
#include "node/files/request/report/content_report.h"

#include "node/files/request/machine/content_answers.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/report_status.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_oneof.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/machine/hardware.h"
#include "proto/wording/event_text.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_once.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define REPORT_VALUE_BYTES (CONTENT_BODY_MAX + 1)
#define USUAL_STATUS       "installing"
#define SEPARATOR          ", "

struct report {
	struct content *content;
	enum report_status status;
	/* The first item of the text is a status that only repeats the state of the boot. */
	size_t label_bytes;
};

static void add_status(struct report *report, enum report_status status)
{
	if (status > report->status)
		report->status = status;
}

/* Appends untrusted text, shortened and made printable. */
static void add_text(struct report *report, const char *text)
{
	char *all = report->content->report;
	struct strbuf buf = strbuf_resume(all, sizeof report->content->report);

	strbuf_item(&buf, SEPARATOR, "%.150s", text);
	for (char *c = all; *c != '\0'; c++)
		*c = *c < ' ' || *c >= 0x7f ? '?' : *c;
}

/* The value of `name` in a query or form, where '+' is a space; "" if it has none.
 * A truncated form may end inside an escape. */
static void content_report_value(
	const char *form, const char *name, char *ret_value, size_t value_bytes)
{
	char copy[REPORT_VALUE_BYTES], *escape;

	snprintf(copy, sizeof copy, "%s", form != NULL ? form : "");
	for (char *at = strchr(copy, '+'); at != NULL; at = strchr(at, '+'))
		*at = ' ';
	escape = strrchr(copy, '%');
	if (escape != NULL && strlen(escape) < 3)
		*escape = '\0';
	if (content_query(copy, name, ret_value, value_bytes) != 0)
		ret_value[0] = '\0';
}

static void read_form(struct report *report, const char *form)
{
	static const char *const names[] = {"status", "text", "marker", "os"};
	char value[REPORT_VALUE_BYTES];

	for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
		content_report_value(form, names[i], value, sizeof value);
		if (value[0] == '\0')
			continue;
		if (i == 0)
			add_status(report, report_status_of(value));
		if (i == 0 && report->content->report[0] == '\0' &&
			(strcmp(value, USUAL_STATUS) == 0 || strcmp(value, "failed") == 0))
			report->label_bytes = strlen(value) + strlen(SEPARATOR);
		add_text(report, value);
	}
}

static void read_json_status(struct report *report, const char *body)
{
	json_t *object = json_loads(body, 0, NULL);
	const char *status = json_string_value(json_object_get(object, "status"));

	if (status != NULL)
		add_status(report, report_status_of(status));
	json_decref(object);
}

/* Sets content->report, failed and interim. */
static void content_report_read(const struct content_request *request, struct content *content)
{
	struct report report = {content, REPORT_NONE, 0};
	const char *body = request->body != NULL ? request->body : "";

	body += strspn(body, " \t\r\n");
	read_form(&report, request->query != NULL ? request->query : "");
	if (body[0] == '{')
		read_json_status(&report, body);
	if (request->body_is_form && body[0] != '{')
		read_form(&report, body);
	else if (body[0] != '\0')
		add_text(&report, body);
	content->failed = report.status == REPORT_FAILED;
	/* Progress without further words is shown as its status. */
	if (content->failed || strlen(content->report) >= report.label_bytes)
		content->detail_at = (uint8_t)strnlen(content->report, report.label_bytes);
	/* A report without a readable status may be a failure, so it is no success. */
	content->interim = report.status == REPORT_INTERIM || report.status == REPORT_NONE;
}

/* Adds the machine and the token to the report. */
static void propose(const struct content_boot *boot, Pxe__BootEnd end, struct content *content)
{
	Pxe__Command command = msg_command(&end.base);

	end.host = content->host;
	end.mac = (ProtobufCBinaryData){content->mac_bytes, content->mac};
	end.armed_ms = content->ticket.armed_ms;
	end.boot = content->ticket.boot;
	end.once_ms = end.armed_ms != 0 ? end.armed_ms : boot->once_ms;
	end.attempt = boot->attempt;
	content_boot_propose(&command, content);
}

static void propose_result(const struct content_boot *boot, struct content *content)
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;
	char text[256], waiting[8];

	content_report_value(boot->request->query, "waiting", waiting, sizeof waiting);
	snprintf(text, sizeof text, "phone home: %.200s",
		content->report[0] != '\0' ? content->report
		: content->failed          ? "failed"
					   : "ok");
	end.kind = content->failed ? PXE__BOOT_END_KIND__BOOT_END_FAILED
				   : PXE__BOOT_END_KIND__BOOT_END_OK;
	end.is_waiting = content->failed && strcmp(waiting, "yes") == 0;
	end.text = text;
	propose(boot, end, content);
}

static bool is_committed(const struct content_request *request)
{
	return request->outcome != NULL && request->outcome->verdict == CONTENT_GRANTED;
}

static void ask_to_repeat(struct content *content, Pxe__BootStage stage)
{
	content_set_text(content,
		mem_strdup("the result is not committed yet: repeat it, or try another node\n"),
		stage);
	content->http_status = 503;
}

static void refuse_success(struct content *content)
{
	content_set_text(content,
		mem_strdup(
			"refused: no try has begun, so the host stays armed. If it is installed, run pxectl boot cancel\n"),
		PXE__BOOT_STAGE__STAGE_NONE);
	content->http_status = 409;
}

/* Answers a report that has been read. A result is a CONTENT_CLAIM first.
 * This node may not know of the boot, or even of its host, so the log judges every result [P10]. By
 * TFTP, only failures count. */
static void content_report_answer(const struct content_boot *boot, struct content *content)
{
	const struct content_request *request = boot->request;
	bool is_result = !content->interim && (content->failed || !request->by_tftp);

	if (is_result && !request->claim_tried)
		propose_result(boot, content);
	else if (is_result && request->outcome != NULL &&
		 request->outcome->verdict == CONTENT_DENIED)
		refuse_success(content);
	else if (is_result && !is_committed(request))
		ask_to_repeat(content, PXE__BOOT_STAGE__STAGE_NONE);
	else
		content_set_text(content, mem_strdup("ok\n"), PXE__BOOT_STAGE__STAGE_NONE);
}

/* ---- a usual boot whose kernel did not start */

/* Reads and answers "@failed/MAC/WHY".
 * Only the boot history learns of it, so the machine does not wait for a quorum. It has no ticket,
 * and is therefore only a request for a file while a one-time boot is under way. */
static void content_report_failed(
	const struct content_boot *boot, const char *why, struct content *content)
{
	struct report report = {content, REPORT_FAILED, 0};

	if (once_is_under_way(boot->choice.once)) {
		content_set_text(content, mem_strdup("ignored\n"), PXE__BOOT_STAGE__STAGE_FILE);
		return;
	}
	add_text(&report, why);
	for (char *at = content->report; (at = strchr(at, '+')) != NULL;)
		*at = ' ';
	content->phone_home = content->failed = true;
	content_set_text(content, mem_strdup("ok\n"), PXE__BOOT_STAGE__STAGE_NONE);
}

/* ---- the first boot of an installed system */

static void propose_first_boot(const struct content_boot *boot, struct content *content)
{
	Pxe__FirstBoot report = PXE__FIRST_BOOT__INIT;
	Pxe__BootEnd end = PXE__BOOT_END__INIT;
	char result[8], text[REPORT_VALUE_BYTES], output[REPORT_VALUE_BYTES];

	content_report_value(boot->request->body, "result", result, sizeof result);
	content_report_value(boot->request->body, "text", text, sizeof text);
	content_report_value(boot->request->body, "output", output, sizeof output);
	if (strcmp(result, "ok") != 0 && strcmp(result, "failed") != 0) {
		content_set_text(content,
			mem_strdup("send result=ok or result=failed as a form, by POST\n"),
			PXE__BOOT_STAGE__STAGE_FILE);
		content->http_status = 400;
		return;
	}
	report.state = strcmp(result, "ok") == 0 ? FIRST_BOOT(SUCCEEDED) : FIRST_BOOT(FAILED);
	report.text = text;
	report.output = output;
	end.kind = PXE__BOOT_END_KIND__BOOT_END_FIRST_BOOT;
	end.first_boot = &report;
	propose(boot, end, content);
}

/* Answers a request with status=first-boot, which is a CONTENT_CLAIM first.
 * To the events, this is a request for a file. As a report it would be taken for the progress of
 * whichever try is under way. */
static void content_report_first_boot(const struct content_boot *boot, struct content *content)
{
	if (!boot->request->claim_tried)
		propose_first_boot(boot, content);
	else if (is_committed(boot->request))
		content_set_text(content, mem_strdup("ok\n"), PXE__BOOT_STAGE__STAGE_FILE);
	else
		ask_to_repeat(content, PXE__BOOT_STAGE__STAGE_FILE);
}

/* ---- permits
 * {{permit_url}}: an installer asks whether it may erase a disk [P10].
 *
 * The request is a report with status=permit. It therefore carries the ticket of a boot with secrets,
 * and appears in the boot's history. It is opened twice: the second time has the log's verdict. */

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

static void content_permit_open(const struct content_boot *boot, struct content *content)
{
	struct permit_request asked;
	struct diag reason;

	read_request(boot, content, &asked);
	Pxe__Command command = msg_command(&asked.permit.base);

	if (boot->request->claim_tried)
		answer(boot, &asked.disk, content);
	else if (content_answers_bar_permit(boot, content, &reason))
		refuse(boot, reason.code, reason.text, content);
	else
		content_boot_propose(&command, content);
}

/* ---- the handlers
 * Identifies the sender of a report, checks its ticket, and selects the handler by its status. */

int content_open_phone_home(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_request report = *request;
	struct content_boot boot;
	char status[24];
	int err;

	content_boot_init(&boot, context, state, request, path);
	report.query = boot.query;
	content_choose_for_system(&boot);
	content_boot_name(&boot, content);
	content_report_value(boot.query, "once", status, sizeof status);
	if (text_u64_parse(status, UINT64_MAX, &boot.once_ms) != 0)
		boot.once_ms = 0;
	err = content_ticket_guard_report(&boot, path->ticket, content);
	if (err != 0 || content->kind == CONTENT_REFUSED)
		return err;
	content_report_value(boot.query, "status", status, sizeof status);
	if (strcmp(status, "first-boot") == 0 && !request->by_tftp) {
		content_report_first_boot(&boot, content);
		return 0;
	}
	content->phone_home = true;
	content_report_read(&report, content);
	if (strcmp(status, "permit") == 0 && !request->by_tftp)
		content_permit_open(&boot, content);
	else
		content_report_answer(&boot, content);
	return 0;
}

int content_open_failed(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_boot boot;

	content_boot_init(&boot, context, state, request, path);
	content_choose_for_system(&boot);
	content_boot_name(&boot, content);
	content_report_failed(&boot, path->file, content);
	return 0;
}
