/* node/outbound/power/power_login.h: how a node logs in to a machine's management controller, as the vault has it
 * (secret "power/HOST"). Pure.
 *
 * It is good for the controller that it was set for: whoever changes the host's `bmc` gets nobody's
 * password sent to another place.
 */
#ifndef NODE_OUTBOUND_POWER_POWER_LOGIN_H
#define NODE_OUTBOUND_POWER_POWER_LOGIN_H

#include "proto/rule/machine/bmc.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct power_login {
	char bmc[BMC_URL_BYTES]; /* as Host.bmc was */
	char pin[56];            /* of its certificate's key, as outward.h has it; "": none */
	char user[128], password[256];
};

#define POWER_LOGIN_BYTES sizeof(struct power_login)

/* How many bytes it takes. */
size_t power_login_encode(const struct power_login *login, uint8_t ret_data[POWER_LOGIN_BYTES]);
/* False: these are none. */
bool power_login_decode(const uint8_t *data, size_t bytes, struct power_login *ret_login);

#endif
