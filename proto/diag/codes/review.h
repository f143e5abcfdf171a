/* proto/diag/codes/review.h: changes that do not fit the rest of the configuration. */
#ifndef PROTO_DIAG_CODES_REVIEW_H
#define PROTO_DIAG_CODES_REVIEW_H

#include "proto/diag/diag.h"

DIAG_CODE(gateway_reserved, "A host reserves the address of the subnet's gateway.",
	": reserve it only for the router itself", "");
DIAG_CODE(variable_lacking, "Machines lack a variable that their profile needs.",
	". Set it with --var %s=VALUE", "Add it under Variables.");
DIAG_CODE(variable_of_some_hosts,
	"Unknown machines get a profile whose variable is set only for other machines.", "", "");
DIAG_CODE(host_cannot_boot, "The script or a template of a host's profile cannot be made.",
	". See pxectl boot explain %s", "Open the host to see what it would boot.");
DIAG_CODE(group_tie, "Two groups of the same order give a machine different values.",
	". Raise the order of the group that is to win, for example: pxectl group set %s --order %u",
	"Raise the order of the group that is to win.");
DIAG_CODE(card_taken, "A host takes a card that another host had from its inventory.",
	". If the MAC address is wrong, correct it, and run: pxectl host adopt %s --mac %s",
	"If the MAC address is wrong, correct it before you install the host.");
DIAG_CODE(warnings_omitted, "The change has more warnings than are listed.", "", "");

#endif
