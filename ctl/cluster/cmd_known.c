/* cluster known: an operator ends the time, after a recovery, in which new machines wait. */
#include "ctl/cli/cmd.h"
#include "ctl/client/client.h"
#include "ctl/object/objects.h"

#include "proto/base/text.h"

static int end_wait(struct ctl *ctl, const Pxe__Status *status)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__LeasesKnown known = PXE__LEASES_KNOWN__INIT;
	struct client_done done;
	int result;

	known.until_ms = status->unknown_until_ms;
	command.op_case = PXE__COMMAND__OP_LEASES_KNOWN;
	command.leases_known = &known;
	result = client_change(ctl, &command, &done);
	return result != CTL_OK ? result
				: objects_print_done(ctl, "cluster", status->cluster,
					  "gives addresses to new machines again", done.revision,
					  done.detail);
}

static int ask(struct ctl *ctl, const Pxe__Status *status)
{
	char question[640], left[TEXT_DURATION_BYTES];
	int answer;

	if (status->unknown_until_ms <= status->cluster_ms) {
		return objects_print_done(ctl, "cluster", status->cluster, "knows all leases",
			status->revision, "nothing to do");
	}
	snprintf(question, sizeof question,
		"For %s more leases may run that cluster %s does not know: those given by nodes "
		"that are lost.\n"
		"Go on only if you know that none does: every machine is off, or has its address "
		"in: pxectl lease list\n"
		"One that runs all the same will share its address with another machine.",
		text_duration_short(
			(status->unknown_until_ms - status->cluster_ms + 999) / 1000 * 1000, left),
		status->cluster);
	answer = (int)ctl_confirm(ctl, question);
	return answer == CTL_OK ? end_wait(ctl, status) : answer;
}

int cmd_cluster_known(struct ctl *ctl, const struct invocation *in)
{
	Pxe__AdminReply *reply;
	int result = cmd_status_get(ctl, &reply);

	(void)in;
	if (result != CTL_OK)
		return result;
	result = ask(ctl, reply->state);
	pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}
