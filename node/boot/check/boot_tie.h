/* node/boot/check/boot_tie.h: finds groups of the same order that give a machine different values. Pure. */
#ifndef NODE_BOOT_CHECK_BOOT_TIE_H
#define NODE_BOOT_CHECK_BOOT_TIE_H

#include "store/model/state/levels.h"

struct boot_tie {
	const struct model_level *winner, *loser;
	char values[112]; /* "profiles", "values of vars.NAME", "values of option 66" */
};

/* Finds the strongest tie for the profile, a variable or a DHCP option that no stronger scope sets. */
bool boot_tie_find(const struct model_levels *levels, uint16_t arch, struct boot_tie *ret_tie);

#endif
