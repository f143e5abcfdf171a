/* proto/diag/codes/erasure.h: erasures, locks and disks. */
#ifndef PROTO_DIAG_CODES_ERASURE_H
#define PROTO_DIAG_CODES_ERASURE_H

#include "proto/diag/diag.h"

DIAG_CODE(locked, "The host or one of its groups is locked.",
	": to unlock it, run pxectl %.*s set %s --locked no", "");
DIAG_VARIANT(locked, image, ": to unlock it, run pxectl %s set %s --locked no");
DIAG_VARIANT(locked, skip, "\n  To leave the locked hosts out, add --skip-locked");
DIAG_VARIANT(locked, end, ". To end the lock, run: pxectl %s set %.63s --locked no");
DIAG_VARIANT(locked, hardware,
	". Use pxectl host replace, or first run: pxectl %s set %.63s --locked no");
DIAG_VARIANT(locked, member,
	". To unlock only this host, run pxectl host set %.63s --locked yes --remove-group %.63s, and then set --locked no");
DIAG_VARIANT(locked, matched, ". First lock the host itself: pxectl host set %.63s --locked yes");
DIAG_HARM(unlock, "A site file ends a lock, or a replaced card loses it.", "", "");
DIAG_HARM(lock_uncovered, "A lock does not cover a profile that may erase a disk.",
	". Declare that: pxectl profile set %.63s --erases yes|no",
	"Open the profile, and set Erases to yes or no.");
DIAG_VARIANT(lock_uncovered, many, "; pxectl profile list shows them as unknown");
DIAG_VARIANT(lock_uncovered, root, ". Give the machines a profile, such as local");
DIAG_HARM(erasing_profile, "A machine starts an unattended installer without an arming.",
	". To install once, use the profile local and pxectl boot once. If this is intended: pxectl profile set %.63s --every-boot yes",
	"To install once, set the profile to local, then select the hosts under Machines and "
	"choose Install.");
DIAG_VARIANT(erasing_profile, many, "; pxectl profile list shows which profiles erase");
DIAG_VARIANT(erasing_profile, left,
	". To keep a machine's disk, declare it as a host with the profile local");
DIAG_VARIANT(erasing_profile, root,
	". Change the default entry and push the image tftp again, or give the machines a profile, such as local");
DIAG_HARM(installer_needs_arming, "An unattended installer starts only on armed hosts.",
	". Use pxectl boot once, or to erase at every boot, give the profile --every-boot yes",
	"To install once, select the hosts under Machines and choose Install. To erase at every "
	"network boot, open the profile and turn Every boot on.");
DIAG_VARIANT(installer_needs_arming, guess,
	". Use pxectl boot once, or give the profile --every-boot yes, or --erases no if it is harmless");
DIAG_VARIANT(installer_needs_arming, withheld,
	". To install once, use the profile local and pxectl boot once. To erase at every network boot: pxectl profile set %.63s --every-boot yes");
DIAG_CODE(installers_held, "Only one-time boots get an erasing profile.",
	". Check the hosts' profiles and locks, then run: pxectl cluster set hold-installers=no",
	"");
DIAG_CODE(erasure_withheld, "The machine does not get its erasing profile.", "", "");
DIAG_CODE(barred, "The identifiers of the machine contradict each other, which bars an erasure.",
	"", "");
DIAG_HARM(uuid_shared, "The host has the UUID of another host.",
	". In that case, do not install it", "In that case, do not install it.");
DIAG_CODE(uuid_ambiguous, "Two machines have the UUID by which the host is declared.",
	": pxectl host set %s --mac MAC", "");
DIAG_VARIANT(uuid_ambiguous, arm, ": run pxectl host set %s --mac MAC");
DIAG_CODE(uuid_placeholder, "The host is declared by a UUID that many boards share.",
	": pxectl host set %.63s --mac MAC", "");
DIAG_CODE(permit_missing, "The profile requests no permit before it erases a disk.", "", "");
DIAG_CODE(disk_not_inspected, "The disk is not known, because the host was not inspected.",
	": pxectl boot once HOST inspect", "");
DIAG_CODE(disk_unpredictable, "The disk that will be erased is not known in advance.", "", "");
DIAG_VARIANT(disk_unpredictable, answers, ": pxectl profile show %s");
DIAG_VARIANT(disk_unpredictable, mac, ": pxectl host set HOST --mac MAC");
DIAG_VARIANT(
	disk_unpredictable, no_disk, ". If disks were added, run pxectl boot once HOST inspect");
DIAG_VARIANT(disk_unpredictable, variable, ". Run pxectl host set HOST --var disk=VALUE");
DIAG_CODE(disk_refused, "The installer would find no disk for the variable `disk`.",
	". Run pxectl host set %.63s --var disk=%s", "");
DIAG_VARIANT(disk_refused, stale,
	". Run pxectl host set %.63s --var disk=%s, or, if the disks have changed, pxectl boot "
	"once %.63s inspect");
DIAG_CODE(disk_caveat, "The disk is chosen, with a caveat.", "", "");
DIAG_CODE(disk_replanned, "The change makes an armed host erase another disk.", "", "");
DIAG_CODE(new_disk, "A retry erases another disk than was planned.", "", "");
DIAG_CODE(permit_refused,
	"An installer gets no permit to erase, for a reason without a code of its own.", "", "");
DIAG_CODE(permit_other_machine,
	"The installer's answers or one-time boot belong to another machine.", "", "");
DIAG_CODE(permit_other_boot,
	"The installer belongs to a one-time boot that has ended or was replaced.", "", "");
DIAG_CODE(permit_other_disk, "The installer chose another disk than was planned.", "", "");

#endif
