/* By default an arming does not lapse, so a forgotten one erases a disk at some later restart. */
#include "ctl/doctor/doctor.h"

#include "proto/diag/codes/once.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/erases.h"

#include <stdlib.h>
#include <string.h>

void doctor_armed(const Pxe__ObjectList *boots, const Pxe__ObjectList *profiles, uint64_t now_ms,
	struct findings *list)
{
	const Pxe__Profile *profile = NULL;
	const Pxe__Once *oldest = NULL;
	bool erases = false;
	size_t count = 0;

	for (size_t i = 0; i < boots->n_once; i++) {
		const Pxe__Once *once = boots->once[i];

		if (once_phase(once) != ONCE_PHASE(ARMED) ||
			once->armed_ms + ONCE_FORGOTTEN_MS > now_ms)
			continue;
		if (profile == NULL || strcmp(profile->name, once->profile) != 0) {
			profile = (const void *)kind_find(
				profiles, PXE__OBJECT_KIND__OBJECT_PROFILE, once->profile);
			erases = profile != NULL && erases_of(profile, NULL).erases == ERASES(YES);
		}
		/* The node's verdict is missing in a boot that was armed below feature level 5. */
		if (once->erases == ERASES(UNKNOWN) ? !erases : once->erases == ERASES(NO))
			continue;
		count++;
		if (oldest == NULL || once->armed_ms < oldest->armed_ms)
			oldest = once;
	}
	if (oldest != NULL)
		finding_add(list, FINDING_WARN, "erasure", CODE(armed_long, oldest->host),
			"%zu host%s been armed for more than a day, and will be erased at the next "
			"network boot; %s for the longest time",
			count, count == 1 ? " has" : "s have", oldest->host);
}
