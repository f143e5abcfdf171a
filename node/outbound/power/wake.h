/* node/outbound/power/wake.h: wake on LAN: a frame that switches on the machine whose hardware address is in it. */
#ifndef NODE_OUTBOUND_POWER_WAKE_H
#define NODE_OUTBOUND_POWER_WAKE_H

#include <stdint.h>

#define WAKE_BYTES 102

/* Six bytes 0xff, then the address 16 times. Pure. */
void wake_packet(const uint8_t mac[6], uint8_t ret_packet[WAKE_BYTES]);
/* To everybody on the interface's segment, UDP port 9. 0 or negative errno. Edge. */
int wake_send(const char *interface, const uint8_t mac[6]);

#endif
