/* /phone-home/MAC: reads and answers the report of a booted system or an installer. */
#include "node/files/request/report/content_report.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/report_status.h"
#include "proto/msg/once_phase.h"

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

/* A truncated form may end inside an escape. */
void content_report_value(const char *form, const char *name, char *ret_value, size_t value_bytes)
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

void content_report_read(const struct content_request *request, struct content *content)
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
	Pxe__Command command = PXE__COMMAND__INIT;

	end.host = content->host;
	end.mac = (ProtobufCBinaryData){content->mac_bytes, content->mac};
	end.armed_ms = content->ticket.armed_ms;
	end.boot = content->ticket.boot;
	end.once_ms = end.armed_ms != 0 ? end.armed_ms : boot->once_ms;
	end.attempt = boot->attempt;
	command.op_case = PXE__COMMAND__OP_BOOT_END;
	command.boot_end = &end;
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

/* This node may not know of the boot, or even of its host, so the log judges every result [P10]. By
 * TFTP, only failures count. */
void content_report_answer(const struct content_boot *boot, struct content *content)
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

/* Only the boot history learns of it, so the machine does not wait for a quorum. It has no ticket,
 * and is therefore only a request for a file while a one-time boot is under way. */
void content_report_failed(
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

/* To the events, this is a request for a file. As a report it would be taken for the progress of
 * whichever try is under way. */
void content_report_first_boot(const struct content_boot *boot, struct content *content)
{
	if (!boot->request->claim_tried)
		propose_first_boot(boot, content);
	else if (is_committed(boot->request))
		content_set_text(content, mem_strdup("ok\n"), PXE__BOOT_STAGE__STAGE_FILE);
	else
		ask_to_repeat(content, PXE__BOOT_STAGE__STAGE_FILE);
}
