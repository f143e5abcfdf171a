/* proto/rule/profile/installer.h: which profiles only an armed machine may start [P10]. Pure, except through
 * the caller's lookups, but uses the heap.
 *
 * An unattended installer is neither a usual profile nor an item of the built-in menu, unless it has
 * Profile.every_boot. The site's own menus and boot trees are exempt, because the site decides in
 * them what each machine starts.
 *
 * The model decides by these functions, so a change of their results needs a feature level.
 */
#ifndef PROTO_RULE_PROFILE_INSTALLER_H
#define PROTO_RULE_PROFILE_INSTALLER_H

#include "proto/rule/profile/erases.h"

/* Does the profile need an arming if it erases? A tree, or a script with a menu, does so only if its job is
 * to install, and a boot loader on another server also if it is declared to erase. */
bool installer_may_need_arming(const Pxe__Profile *profile);
/* Does it, and does it erase? `context` may be NULL. Its menu items and boot trees are not consulted. */
bool installer_needs_arming(const Pxe__Profile *profile, const struct erases_context *context);
/* Can the site's own script or boot loader request other profiles by name? */
bool installer_is_chained_by(const Pxe__Profile *profile);

#endif
