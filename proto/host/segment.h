/* proto/host/segment.h: asking all machines on an interface's segment. Edge file; needs CAP_NET_RAW. */
#ifndef PROTO_HOST_SEGMENT_H
#define PROTO_HOST_SEGMENT_H

#include <netpacket/packet.h>
#include <stdint.h>

/* A socket that sends and gets the bodies of Ethernet frames of one type, does not block, and is
 * the caller's to close; the interface's hardware address, and where everybody is. Or negative
 * errno; -ENODEV: it is no Ethernet. */
int segment_open(const char *interface, uint16_t ethertype, uint8_t ret_mac[6],
	struct sockaddr_ll *ret_everybody);

#endif
