/* proto/host/port_holder.h: who holds the port that we want: for the message of a failed bind().
 *
 * Edge file; reads /proc of this network namespace. Any thread, may block for some milliseconds.
 */
#ifndef PROTO_HOST_PORT_HOLDER_H
#define PROTO_HOST_PORT_HOLDER_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct port_holder {
	char text[128];   /* as port_holder() writes it */
	char process[64]; /* "dnsmasq"; "" if /proc does not show it to this user */
	pid_t pid;        /* 0 if `process` is "" */
	uid_t user;
};

/* protocol: IPPROTO_TCP or IPPROTO_UDP. Writes "dnsmasq (pid 812)", or "a process of user dnsmasq"
 * when /proc does not tell (no permission to look), and returns 0; -ENOENT with "" when nothing is
 * bound there. IPv4 and IPv6 sockets count. */
int port_holder(int protocol, uint16_t port, char *ret_text, size_t text_bytes);
/* As port_holder(), but only for IPv4 sockets that receive what arrives on `interface` for `ip`, an IPv4
 * address or 0 for any. If the kernel cannot list sockets (sock_diag), every socket counts. */
int port_holder_on(const char *interface, ipaddr ip, int protocol, uint16_t port, char *ret_text,
	size_t text_bytes);
/* As port_holder_on(), or as port_holder() if `interface` is NULL. Returns false if the port is free. */
bool port_holder_find(const char *interface, ipaddr ip, int protocol, uint16_t port,
	struct port_holder *ret_holder);

#endif
