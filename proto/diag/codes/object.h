/* proto/diag/codes/object.h: objects. */
#ifndef PROTO_DIAG_CODES_OBJECT_H
#define PROTO_DIAG_CODES_OBJECT_H

#include "proto/diag/diag.h"

DIAG_CODE(invalid_value, "A value of the object is not valid.", "", "");
DIAG_CODE(object_exists, "An object of this kind already has the name.",
	": change it with set, or choose another name", "");
DIAG_VARIANT(object_exists, added, ". Choose another --name, or update it with --replace");
DIAG_VARIANT(object_exists, disk_image,
	". To give it another disk image: pxectl image push %s FILE --disk");
DIAG_VARIANT(
	object_exists, system, ". To update its disk image: pxectl profile set %s --disk-image %s");
DIAG_CODE(object_not_found, "The object that the request is about does not exist.",
	": see pxectl %s list", "");
DIAG_VARIANT(object_not_found, add_host, ": pxectl host add, or pxectl host list");
DIAG_VARIANT(object_not_found, host, "; see pxectl host list");
DIAG_VARIANT(object_exists, cards,
	". To give it another card or machine, run: pxectl host replace %.63s --mac MAC");
DIAG_VARIANT(object_not_found, mac, "; to declare its machine: pxectl host adopt NAME --mac %s");
DIAG_VARIANT(object_not_found, machine, ": see pxectl machine list");
DIAG_VARIANT(object_not_found, profile, ": see pxectl profile list");
DIAG_VARIANT(object_not_found, rollout, ": see pxectl rollout list");
DIAG_VARIANT(object_not_found, token, ": see pxectl cluster token list");
DIAG_VARIANT(object_not_found, version, ": see pxectl image show");
DIAG_CODE(selection_empty, "No host matches the selector.", "; see: pxectl host list", "");
DIAG_VARIANT(selection_empty, group, "; see: pxectl group list");
DIAG_CODE(reference_missing, "The object refers to another one that does not exist.",
	": add it first, or see: pxectl profile list", "");
DIAG_VARIANT(reference_missing, group, ": add it first, or see: pxectl group list");
DIAG_VARIANT(reference_missing, subnet, ": add it first, or see: pxectl subnet list");
DIAG_CODE(object_in_use, "Another object uses the one that was to be removed.",
	": change that first, or remove with --force", "");
DIAG_VARIANT(object_in_use, host, ": change the host first, or remove it with --force");
DIAG_VARIANT(object_in_use, pool, ": remove the pool first, or remove it with --force");
DIAG_VARIANT(object_in_use, profile, ": change the profile first, or remove with --force");
DIAG_VARIANT(object_in_use, rollout,
	": wait until it has ended (see pxectl rollout list), or remove with --force");
DIAG_VARIANT(object_in_use, version, ": change that first");
DIAG_CODE(revision_changed, "The configuration has changed since it was read.",
	": review the changes, then retry", "");
DIAG_VARIANT(revision_changed, diff, "; review the differences again: pxectl diff");
DIAG_CODE(request_id_reused, "The request id or idempotency key belongs to another request.",
	": send a new one", "");
DIAG_CODE(letter_case, "Two names differ only in letter case.",
	": use that spelling, or choose another name", "");
DIAG_VARIANT(letter_case, variables, ": use one spelling, or rename one");
DIAG_CODE(list_replaced, "A new list has replaced the values of the old one.", "",
	"To keep a value, list it too.");
DIAG_CODE(group_not_named, "The host does not name the group that was to be removed from it.", "",
	"");
DIAG_CODE(left_out, "The command leaves out hosts that only match a group's rules.",
	"\n  To include them (%zu host%s): $(pxectl -o name host list @%s)", "");
DIAG_CODE(mac_in_use, "Another host has the MAC address.", ": pxectl host show %s", "");
DIAG_CODE(mac_locked, "The MAC address belongs to the machine of a locked host.",
	": unlock that host first", "");
DIAG_CODE(uuid_in_use, "Another host has the UUID.", ": pxectl host show %s", "");
DIAG_CODE(circuit_in_use, "Another host has the switch port.",
	": if they are on different switches, give each its --remote-id, or reserve addresses "
	"in different subnets",
	"");
DIAG_CODE(identifier_in_use,
	"Another host has the client identifier or, during an upgrade, the switch port.",
	": pxectl host show %s", "");
DIAG_CODE(mac_pattern, "A pattern cannot match any MAC address.",
	": write a complete one, such as 52:54:00:aa:00:01%s", "");
DIAG_CODE(match_empty, "A group's match selects every machine.",
	". To select only the hosts that name the group, set \"match\" to null", "");
DIAG_CODE(match_unstored, "Only DHCP sees what the group matches.",
	". Match by something else, or run pxectl host set HOST --group %s", "");

#endif
