/* proto/finding/upgrade_hold.h: how a Status says what holds up the end of an upgrade, apart from nodes. */
#ifndef PROTO_FINDING_UPGRADE_HOLD_H
#define PROTO_FINDING_UPGRADE_HOLD_H

/* In Status.level_held_by. The second is followed by names of hosts. pxectl before 0.6.0 recognises
 * them by their wording. */
#define UPGRADE_HOLD_SETTING "hold-upgrade=yes"

#endif
