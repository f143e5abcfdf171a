/* proto/diag/codes/review.h: changes that do not fit the rest of the configuration. */
#ifndef PROTO_DIAG_CODES_REVIEW_H
#define PROTO_DIAG_CODES_REVIEW_H

#include "proto/diag/diag.h"

DIAG_HARM(gateway_reserved, "A host reserves the address of the subnet's gateway.",
	": reserve it only for the router itself", "");
DIAG_CODE(variable_lacking, "Machines lack a variable that their profile needs.",
	". Set it with --var %s=VALUE", "Add it under Variables.");
DIAG_CODE(variable_of_some_hosts,
	"Unknown machines get a profile whose variable is set only for other machines.", "", "");
DIAG_CODE(host_cannot_boot, "The script or a template of a host's profile cannot be made.",
	". See pxectl boot explain %s", "Open the host to see what it would boot.");
DIAG_HARM(boot_broken, "Hosts that could boot will no longer be able to.", "", "");
DIAG_HARM(boot_file_lost, "A profile that machines boot will lack one of its files.",
	". Compare the name with pxectl image show. To rename a file without a gap, first push an image that has both names",
	"Check the names of the files.");
DIAG_HARM(root_in_use, "Running machines will lose the files that they read by NFS.",
	". First restart them with another profile, or switch them off",
	"First restart them with another profile, or switch them off.");
DIAG_VARIANT(root_in_use, address,
	". Machines keep the address that they have mounted, so first switch them off");
DIAG_CODE(group_tie, "Two groups of the same order give a machine different values.",
	". Raise the order of the group that is to win, for example: pxectl group set %s --order %u",
	"Raise the order of the group that is to win.");
DIAG_HARM(card_taken, "A host takes a card that another host had from its inventory.",
	". Check the MAC address", "Check the MAC address.");
DIAG_CODE(warnings_omitted, "The change has more warnings than are listed.", "", "");

#endif
