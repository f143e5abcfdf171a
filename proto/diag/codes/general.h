/* proto/diag/codes/general.h: general codes. */
#ifndef PROTO_DIAG_CODES_GENERAL_H
#define PROTO_DIAG_CODES_GENERAL_H

#include "proto/diag/diag.h"

DIAG_CODE(ok, "A check has passed.", "", "");
DIAG_CODE(
	other, "There is no code: the message is a plain note, or its node has sent none.", "", "");
DIAG_CODE(next_step, "The message only suggests the next command.", "", "");
DIAG_CODE(omitted, "Further messages were left out.", "", "");
DIAG_CODE(no, "The answer is no (exit code 1).", "", "");
DIAG_CODE(usage, "The command or request is wrong (exit code 2).", "", "");
DIAG_CODE(unreachable, "No node answers (exit code 3).", "", "");
DIAG_CODE(no_quorum, "A majority of the voters is not available (exit code 4).",
	"; see: pxectl status", "");
DIAG_CODE(not_allowed, "The key or the user lacks the permission (exit code 5).", "", "");
DIAG_CODE(not_found, "Something does not exist (exit code 6).", "", "");
DIAG_CODE(conflict, "The request conflicts with the state of the cluster (exit code 7).", "", "");
DIAG_CODE(unknown, "The change may or may not have been applied (exit code 8).", "", "");
DIAG_CODE(refused, "The request was refused for another reason (exit code 9).", "", "");
DIAG_CODE(confirmation_required,
	"The command needs a terminal or `--yes`; an API request needs `yes`.", "", "");
DIAG_CODE(busy, "Nothing was done, and the same request may succeed in a moment.",
	"; run it again in a moment", "");
DIAG_CODE(stale, "The answer is one node's copy, which may be out of date.", "", "");
DIAG_CODE(not_checked, "A check or a query could not be made.", "", "");
DIAG_CODE(unsupported,
	"The node does not know the request, so it is probably older than the client.", "", "");
DIAG_CODE(conversion_refused,
	"A command that an old release had logged was refused when its data was converted.",
	". Check the result, and repeat the change if it is still needed", "");
DIAG_CODE(level_too_low, "The request needs a higher feature level.", "", "");
DIAG_CODE(
	limit_reached, "A limit of the cluster or of a node is reached.", ": remove one first", "");
DIAG_VARIANT(limit_reached, interfaces, ": serve subnet %s through a relay");
DIAG_VARIANT(
	limit_reached, rollouts, ": wait for one to end, or cancel one (see pxectl rollout list)");
DIAG_CODE(limit_near, "A limit is nearly reached.", "", "");

#endif
