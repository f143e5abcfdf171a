/* /@hardware/MAC: takes the agent's inventory. The reply waits until the cluster has committed it. */
#include "node/files/request/report/content_report.h"

#include "proto/base/mem.h"
#include "proto/codec/msg_json_read.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/machine/hardware.h"
#include "proto/rule/machine/match.h"
#include "proto/value/edit_message.h"
#include "store/model/lookup/lookup_at.h"

#include <errno.h>

static bool parse(const char *body, Pxe__Hardware *hardware)
{
	json_t *json = json_loads(body, 0, NULL);
	char error[200];
	bool is_valid = json_is_object(json) &&
			msg_json_read(json, &hardware->base, error, sizeof error) == 0;

	json_decref(json);
	return is_valid && hardware_is_within_limits(hardware);
}

static bool serial_fits(const Pxe__Match *match, const char *serial)
{
	Pxe__Hardware hardware = PXE__HARDWARE__INIT;

	hardware.serial = (char *)serial;
	return match_fact(match, "serial=", &hardware);
}

static bool leaves_group(const struct model *model, const char *old_serial, const char *serial)
{
	const Pxe__Group *group;

	for (size_t i = 0; (group = model_at(model, RECORD_GROUP, i)) != NULL; i++)
		if (group->match != NULL && serial_fits(group->match, old_serial) &&
			!serial_fits(group->match, serial))
			return true;
	return false;
}

/* Agents of 0.3.0 report a placeholder even if the board has a serial number. While a group selects the
 * machine by that text, it stays: the group may lock the machine or choose its disk. */
static void keep_serial_in_use(
	struct content_kv *state, const struct content *content, Pxe__Hardware *hardware)
{
	const Pxe__Machine *machine = content_kv_machine(state, content->mac, content->mac_bytes);

	if (machine != NULL && machine->hardware != NULL &&
		serial_number_is_placeholder(machine->hardware->serial) &&
		leaves_group(state->model, machine->hardware->serial, hardware->serial))
		edit_set_text(&hardware->serial, machine->hardware->serial);
}

static void propose(const struct content_boot *boot, struct content *content)
{
	Pxe__HardwareReport *report = edit_new(&pxe__hardware_report__descriptor);
	Pxe__Command command = msg_command(&report->base);

	edit_set_text(&report->host, content->host);
	edit_set_bytes(&report->mac, content->mac, content->mac_bytes);
	report->hardware = edit_new(&pxe__hardware__descriptor);
	if (parse(boot->request->body, report->hardware)) {
		keep_serial_in_use(boot->state, content, report->hardware);
		content_boot_propose(&command, content);
	} else {
		content_boot_refuse(boot, CODE_NAME(usage),
			"the hardware report is malformed or too large", content);
	}
	pxe__hardware_report__free_unpacked(report, NULL);
}

int content_open_hardware(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	enum content_verdict verdict =
		request->outcome != NULL ? request->outcome->verdict : CONTENT_UNDECIDED;
	struct content_request plain = *request;
	struct content_boot boot;

	if (request->body == NULL)
		return -ENOENT;
	plain.query = NULL; /* it could name another host's UUID */
	content_boot_resume(&boot, context, state, &plain, path);
	content_boot_name(&boot, content);
	if (!request->claim_tried)
		propose(&boot, content);
	else if (verdict == CONTENT_GRANTED)
		content_set_text(content, mem_strdup("ok\n"), PXE__BOOT_STAGE__STAGE_FILE);
	else if (verdict == CONTENT_DENIED)
		content_boot_refuse(
			&boot, request->outcome->code, request->outcome->reason, content);
	else
		return -EIO;
	return 0;
}
