/* A change of a plan as a command for the cluster. */
#include "ctl/site/plan/site_plan.h"

bool site_step_chooses_ip(const struct site_step *step)
{
	const Pxe__Host *host = site_step_host(step);

	return host != NULL && step->object != NULL && step->object->ip_auto && host->ip.len == 0;
}

void site_plan_command(const struct site_step *step, struct site_command *ret_command)
{
	pxe__command__init(&ret_command->command);
	pxe__put__init(&ret_command->put);
	pxe__delete__init(&ret_command->remove);
	pxe__boot_once__init(&ret_command->once);
	if (step->step == SITE_ARM) {
		ret_command->once.host = (char *)(uintptr_t)step->name;
		ret_command->once.profile = (char *)(uintptr_t)step->object->once_profile;
		ret_command->once.serial = step->object->once_serial;
		ret_command->once.within_s = step->object->once_within_s;
		ret_command->once.serial_is_new = step->serial_is_new;
		ret_command->once.file = (char *)(uintptr_t)step->file;
		ret_command->once.revision = step->revision;
		ret_command->command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
		ret_command->command.boot_once = &ret_command->once;
	} else if (step->step == SITE_DISARM) {
		pxe__boot_cancel__init(&ret_command->cancel);
		ret_command->cancel.host = (char *)(uintptr_t)step->name;
		ret_command->cancel.serial = step->armed->serial;
		ret_command->cancel.file = (char *)(uintptr_t)step->file;
		ret_command->command.op_case = PXE__COMMAND__OP_BOOT_CANCEL;
		ret_command->command.boot_cancel = &ret_command->cancel;
	} else if (step->after == NULL) {
		ret_command->remove.kind = step->kind;
		ret_command->remove.name = (char *)(uintptr_t)step->name;
		ret_command->command.op_case = PXE__COMMAND__OP_REMOVE;
		ret_command->command.remove = &ret_command->remove;
	} else {
		kind_put_set(&ret_command->put, step->after);
		ret_command->put.choose_ip = site_step_chooses_ip(step);
		if (ret_command->put.choose_ip)
			ret_command->put.choose_subnet = (char *)(uintptr_t)step->object->ip_subnet;
		ret_command->command.op_case = PXE__COMMAND__OP_PUT;
		ret_command->command.put = &ret_command->put;
	}
}
