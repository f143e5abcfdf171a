/* proto/wording/power_text.h: how RolloutHost.power_text begins if a successful command had no confirmed
 * effect. Rollouts store these texts. */
#ifndef PROTO_WORDING_POWER_TEXT_H
#define PROTO_WORDING_POWER_TEXT_H

#define POWER_TEXT_ALREADY_ON "is already on"
#define POWER_TEXT_WOKEN      "Wake-on-LAN sent"
#define POWER_TEXT_NOT_NEEDED "not sent: no longer needed"

#define POWER_TEXT_LOST "the node did not report the result; see: pxectl host power status"

#endif
