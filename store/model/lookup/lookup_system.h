/* store/model/lookup/lookup_system.h: the state of a diskless system, by its reports. Pure.
 *
 * A system polls the nodes for its files. A node records the result (Machine.system) if it differs, if the
 * configuration has changed, or after SYSTEM_REFRESH_MS. Only a rendering can tell whether a change concerns
 * a machine, so every machine is behind after every change, until its next poll.
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_SYSTEM_H
#define STORE_MODEL_LOOKUP_LOOKUP_SYSTEM_H

#include "store/model/model.h"

#define SYSTEM_STATE(name) PXE__SYSTEM_STATE__SYSTEM_##name
#define SYSTEM_REFRESH_MS  600000
#define SYSTEM_SILENT_MS   900000 /* after which a system counts as down */
#define SYSTEM_TEXT_MAX    200

/* Does the profile boot a root that fetches its files and reports? `profile` may be NULL. */
bool model_profile_reports(const struct model *model, const Pxe__Profile *profile);
/* `machine` may be NULL. */
Pxe__SystemState model_system_state(const struct model *model, const Pxe__Machine *machine);

#endif
