/* proto/wording/power_report.h: the stored result of a power command, as a client gets it. Pure. */
#ifndef PROTO_WORDING_POWER_REPORT_H
#define PROTO_WORDING_POWER_REPORT_H

#include "proto/msg/admin.pb-c.h"

/* The report borrows from both arguments. */
Pxe__PowerReport power_report_of(char *host, const Pxe__PowerResult *result);

/* How RolloutHost.power_text begins if a successful command had no confirmed effect. Rollouts store these
 * texts. */
#define POWER_TEXT_ALREADY_ON "is already on"
#define POWER_TEXT_WOKEN      "Wake-on-LAN sent"
#define POWER_TEXT_NOT_NEEDED "not sent: no longer needed"

#define POWER_TEXT_LOST "the node did not report the result; see: pxectl host power status"

#endif
