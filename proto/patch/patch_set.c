#include "proto/patch/patch_set.h"

#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "proto/patch/patch_host.h"
#include "proto/rule/rule_level.h"
#include "proto/value/edit_message.h"

#include <string.h>

/* The limits of one commit. */
#define HOSTS_MAX 2048
#define BYTES_MAX (900u << 10)

void patch_set_init(struct patch_set *set, const struct patch *patch, size_t host_count,
	uint64_t revision, const uint8_t request_id[16])
{
	*set = (struct patch_set){.patch = patch,
		.host_count = host_count,
		.changes = edit_new(&pxe__changes__descriptor)};
	memcpy(set->request_id, request_id, sizeof set->request_id);
	set->changes->if_revision = revision;
	set->changes->together = true;
}

void patch_set_fini(struct patch_set *set)
{
	pxe__changes__free_unpacked(set->changes, NULL);
	patch_notes_fini(&set->notes);
}

Pxe__Put *patch_set_add_copy(struct patch_set *set, const Pxe__Host *host)
{
	Pxe__Command *command = edit_new(&pxe__command__descriptor);

	edit_set_bytes(&command->request_id, set->request_id, sizeof set->request_id);
	command->op_case = PXE__COMMAND__OP_PUT;
	command->put = edit_new(&pxe__put__descriptor);
	command->put->precondition = PXE__PRECONDITION__PUT_UPDATE;
	command->put->level = rule_level_max();
	command->put->object_case = PXE__PUT__OBJECT_HOST;
	command->put->host = msg_copy(&host->base);
	ARRAY_PUSH(set->changes->commands, set->changes->n_commands, command);
	return command->put;
}

bool patch_set_add(struct patch_set *set, const Pxe__Host *host)
{
	const size_t index = set->changes->n_commands;

	if (index == 0 && !patch_host_check(set->patch, set->host_count))
		return false;
	Pxe__Put *put = patch_set_add_copy(set, host);

	if (!patch_host(set->patch, put->host))
		return false;
	const char *subnet = edit_auto_subnet(patch_text(set->patch, "ip"));

	if (subnet != NULL) {
		put->choose_ip = true;
		edit_set_text(&put->choose_subnet, subnet);
	}
	patch_notes_compare(&set->notes, set->patch, &host->base, &put->host->base);
	set->bytes += pxe__command__get_packed_size(set->changes->commands[index]);
	if (index == HOSTS_MAX || (index > 0 && set->bytes > BYTES_MAX))
		return patch_fail(&set->patch->io, NULL,
			"%zu hosts are too many for one change: select at most %zu at a time",
			set->host_count, index);
	return true;
}
