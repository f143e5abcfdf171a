/* store/model/update/check_installer.h: refuses a change that makes an unattended installer a usual
 * profile [P10]; see proto/rule/profile/erases.h. Pure, but uses the heap.
 *
 * These checks only tell the operator early. The nodes withhold such a profile however it has come
 * about, and one that is withheld already does not block other changes. */
#ifndef STORE_MODEL_UPDATE_CHECK_INSTALLER_H
#define STORE_MODEL_UPDATE_CHECK_INSTALLER_H

#include "store/model/state/internal.h"

/* For the settings, a subnet, a group or a host, before it is stored. `old` may be NULL. */
bool check_installer_scope(
	struct apply *a, const ProtobufCMessage *old, const ProtobufCMessage *next);
/* Does the stored profile of this name need an arming, whichever machine boots it? One with
 * Profile.every_boot counts too, because turning that off must never be refused. */
bool check_installer_is_stored(const struct model *model, const char *name);
/* For a profile of which that was not true before the change. */
bool check_installer_profile(struct apply *a, const Pxe__Profile *profile);

#endif
