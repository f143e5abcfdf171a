#include "store/plan/plan_set.h"

#include "proto/base/mem.h"

#include <stdlib.h>

static void part_of(const Pxe__Command *command, Pxe__ChangeSet__Part *ret_part)
{
	pxe__change_set__part__init(ret_part);
	if (command->op_case == PXE__COMMAND__OP_PUT) {
		ret_part->change_case = PXE__CHANGE_SET__PART__CHANGE_PUT;
		ret_part->put = command->put;
	} else if (command->op_case == PXE__COMMAND__OP_REMOVE) {
		ret_part->change_case = PXE__CHANGE_SET__PART__CHANGE_REMOVE;
		ret_part->remove = command->remove;
	} else if (command->op_case == PXE__COMMAND__OP_BOOT_ONCE) {
		ret_part->change_case = PXE__CHANGE_SET__PART__CHANGE_BOOT_ONCE;
		ret_part->boot_once = command->boot_once;
	} else if (command->op_case == PXE__COMMAND__OP_BOOT_CANCEL) {
		ret_part->change_case = PXE__CHANGE_SET__PART__CHANGE_BOOT_CANCEL;
		ret_part->boot_cancel = command->boot_cancel;
	}
}

struct plan_set *plan_set_new(const Pxe__Changes *request)
{
	struct plan_set *set = mem_calloc(1, sizeof *set);
	size_t count = request->n_commands;

	set->list = mem_calloc(count, sizeof *set->list);
	set->parts = mem_calloc(count, sizeof *set->parts);

	for (size_t i = 0; i < count; i++) {
		part_of(request->commands[i], &set->parts[i]);
		set->list[i] = &set->parts[i];
	}
	pxe__change_set__init(&set->body);
	set->body.parts = set->list;
	set->body.n_parts = count;
	set->body.if_revision = request->if_revision;
	pxe__command__init(&set->command);
	set->command.op_case = PXE__COMMAND__OP_CHANGE_SET;
	set->command.change_set = &set->body;
	set->command.request_id = request->commands[0]->request_id;
	set->commands[0] = &set->command;
	return set;
}

void plan_set_free(struct plan_set *set)
{
	if (set == NULL)
		return;
	free(set->parts);
	free(set->list);
	free(set);
}
