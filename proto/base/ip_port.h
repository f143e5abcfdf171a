/* proto/base/ip_port.h: an address with a port, as text: "10.20.0.11:7440", "[2001:db8::11]:7440".
 * Pure. Parsers leave their outputs untouched on failure. */
#ifndef PROTO_BASE_IP_PORT_H
#define PROTO_BASE_IP_PORT_H

#include "proto/base/ip.h"

#define IP_PORT_BYTES 48

/* The host of a URL, in the first `bytes` of `text`: an IPv4 address, or IPv6 in brackets. */
bool ip_port_parse_host(const char *text, size_t bytes, ipaddr *ret_ip);
/* The port may be 0. */
bool ip_port_parse(const char *text, ipaddr *ret_ip, uint16_t *ret_port);
/* As a person writes it: without a port, brackets are optional and *port keeps its value. Port 0 is
 * refused. */
bool ip_port_parse_loose(const char *text, ipaddr *ret_ip, uint16_t *port);
char *ip_port_format(ipaddr ip, uint16_t port, char buffer[IP_PORT_BYTES]);

/* For printf arguments. The text lives until the end of the enclosing block. */
#define IP_PORT(ip, port) ip_port_format((ip), (port), (char[IP_PORT_BYTES]){0})

#endif
