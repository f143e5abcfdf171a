/* cluster known: an operator ends the time, after a recovery, in which new machines wait. */
#include "ctl/client/client.h"
#include "ctl/object/objects.h"

#include "proto/base/text.h"

static int end_wait(struct ctl *ctl, const Pxe__Status *status)
{
	Pxe__LeasesKnown known = PXE__LEASES_KNOWN__INIT;
	Pxe__Command command = client_command(&known.base);
	struct client_done done;
	int result;

	known.until_ms = status->unknown_until_ms;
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
		"For another %s, leases that cluster %s does not know may still be active: those "
		"granted by the lost nodes.\n"
		"Continue only if none is: every machine is off, or its address is shown by: "
		"pxectl lease list\n"
		"A running machine that is not listed may end up sharing its address with "
		"another.",
		text_duration_short(
			(status->unknown_until_ms - status->cluster_ms + 999) / 1000 * 1000, left),
		status->cluster);
	answer = (int)ctl_confirm(ctl, question);
	return answer == CTL_OK ? end_wait(ctl, status) : answer;
}

static int cmd_cluster_known(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__Status *status;
	int result = client_status(ctl, &status);

	(void)in;
	return result == CTL_OK ? ask(ctl, status) : result;
}

const struct command known_commands[] = {
	{"cluster", "known", "", 0, 0,
		"after recover or restore: confirm that all active leases are listed; asks first",
		"New machines then no longer have to wait for an address (see: pxectl status). "
		"Use it when all machines are off, or when 'pxectl lease list' shows every "
		"running machine. If a machine uses an address that is not listed, another "
		"machine may be given the same address.",
		"  sudo pxectl cluster known --yes", NO_OPTIONS, cmd_cluster_known},
	{0},
};
