/* node/failover/service_ip/address_mac_file.h: that the network takes other hardware addresses from this
 * interface is remembered over a restart of the daemon: a node that must wait for its turn to try
 * could be the next holder meanwhile, and boot programs that never ask again would be lost.
 *
 * A file in the data directory, good until the machine boots anew: then it may be at another port.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_MAC_FILE_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_MAC_FILE_H

#include <stdbool.h>

/* Did it pass there, since this machine was booted? */
bool address_mac_file_read(const char *data_dir, const char *interface);
/* What cannot be written is tried again after the next start. */
void address_mac_file_write(const char *data_dir, const char *interface, bool passed);

#endif
