/* proto/diag/codes/once.h: one-time boots and rollouts. */
#ifndef PROTO_DIAG_CODES_ONCE_H
#define PROTO_DIAG_CODES_ONCE_H

#include "proto/diag/diag.h"

#include <inttypes.h>

#define PAGE_ROLLOUT "Rollouts are paused, resumed and cancelled under Installations."

DIAG_CODE(not_armed, "The host has no one-time boot.", "", "");
DIAG_CODE(already_armed, "The host is already armed.", ". First run: pxectl boot cancel %s", "");
DIAG_CODE(already_started, "An earlier command or rollout has already started the host.",
	". Leave the host out, or add --again to start it again", "");
DIAG_VARIANT(already_started, rollout,
	". To %s it: pxectl rollout %s %" PRIu64 "%s --wait. To start the host again, %s");
DIAG_CODE(still_armed, "Hosts remain armed.", ". To stop that, run pxectl boot cancel HOST", "");
DIAG_VARIANT(still_armed, power, "\n  To undo that: pxectl boot cancel HOST ...");
DIAG_CODE(disarmed, "The change has disarmed a one-time boot.", "", "");
DIAG_CODE(installing, "The host is being installed.", "", "");
DIAG_CODE(host_writing, "The host may be writing its disk, so it is not reset.",
	". Wait for its result, or add --again to reset it anyway",
	"Wait for its result, or power the machine off and then on.");
DIAG_CODE(cancelled_late, "The host is disarmed, but its installer may be erasing a disk.", "", "");
DIAG_CODE(once_unsupported, "The profile cannot be booted once.", "", "");
DIAG_CODE(once_unfinished, "One-time boots had not ended when the wait ended.",
	". To keep waiting: pxectl boot show %s --wait", "");
DIAG_CODE(once_failed, "One-time boots did not succeed.", ". For details: pxectl boot log %s", "");
DIAG_CODE(once_unknown, "Installers have reported no result.",
	". Check the machines themselves. An installer whose answers report to {{phone_home}} gives a result",
	"");
DIAG_CODE(serial_recorded, "The first serial of a host was recorded without arming.",
	". To arm it, repeat the request with \"serial_is_new\": true, or raise the serial", "");
DIAG_CODE(serial_used, "The serial arms nothing.", ". To arm it, %suse a higher serial", "");
DIAG_CODE(serial_in_doubt, "Serials may have run before a restore or recovery.", "", "");
DIAG_CODE(
	rollout_options_conflict, "Options of the rollout exclude each other.", ": choose one", "");
DIAG_CODE(rollout_needs_report, "The profile does not report its result.",
	". If %s does, run: pxectl profile set %s --ends report", "");
DIAG_CODE(rollout_cannot_confirm, "The cluster could not see the installed system boot.",
	": run pxectl host set %s --profile local", "");
DIAG_VARIANT(
	rollout_cannot_confirm, report, ". To wait only for the installer, use --until installed");
DIAG_CODE(rollout_hosts_not_ready, "Some of the hosts cannot start, so none was armed.", "", "");
DIAG_CODE(
	rollout_not_started, "The rollout was not started in time.", ": run the command again", "");
DIAG_CODE(rollout_cancelled, "The rollout was cancelled.",
	": start a new one with pxectl boot once", "");
DIAG_CODE(rollout_lost_object, "An object that the rollout uses was removed.",
	": start a new one with pxectl boot once", "");
DIAG_CODE(rollout_host_waiting, "The host is waiting in a rollout.",
	". See: pxectl rollout show %" PRIu64, "");
DIAG_CODE(rollout_paused, "The rollout is paused.", ": see pxectl rollout show %" PRIu64,
	PAGE_ROLLOUT);
DIAG_VARIANT(rollout_paused, cancel, ". To end it, run pxectl rollout cancel %" PRIu64);
DIAG_CODE(rollout_continues, "The rollout continues with its other hosts.",
	". To stop it, run pxectl rollout cancel %" PRIu64, PAGE_ROLLOUT);
DIAG_CODE(rollout_keeps_profile, "A rollout will not see the change of its profile.",
	". To use the change, run pxectl rollout cancel %" PRIu64
	", then pxectl boot once for the hosts that have not succeeded",
	PAGE_ROLLOUT);
DIAG_VARIANT(
	rollout_keeps_profile, together, ". To use the change, repeat pxectl boot once for them");
DIAG_CODE(rollout_host_left, "The host was taken out of its rollout.",
	". To install it afterwards, run pxectl boot once %s %s", PAGE_ROLLOUT);
DIAG_HARM(rollout_erases_again, "A host that was just installed would be erased again.",
	". See pxectl rollout show %" PRIu64, PAGE_ROLLOUT);
DIAG_CODE(rollout_overlap, "Hosts are also waiting in another rollout.", "", "");
DIAG_CODE(rollout_batch_limited, "The batch is larger than the limit.", "", "");
DIAG_CODE(profile_changed, "The profile has changed since the rollout started.",
	". To continue with the old ones, add --old-profile. To use the new ones, run pxectl rollout cancel %" PRIu64
	", then pxectl boot once",
	"");

#endif
