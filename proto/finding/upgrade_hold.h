/* proto/finding/upgrade_hold.h: how a Status says what holds up the end of an upgrade, apart from nodes. */
#ifndef PROTO_FINDING_UPGRADE_HOLD_H
#define PROTO_FINDING_UPGRADE_HOLD_H

/* In Status.level_held_by. */
#define UPGRADE_HOLD_SETTING "hold-upgrade=yes"

#endif
