/* proto/rule/variable/own_network.h: the variable that leaves an installed system's network to its profile. */
#ifndef PROTO_RULE_OWN_NETWORK_H
#define PROTO_RULE_OWN_NETWORK_H

/* If it is true, the settings are neither written nor demanded of the profile. */
#define BOOT_NETWORK_OWN "own_network"

#endif
