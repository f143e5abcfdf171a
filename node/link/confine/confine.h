/* node/link/confine/confine.h: keeps boot content on the boot interface and the additional interfaces
 * (Settings.boot_interface_only).
 *
 * The interface that a request arrives on decides, not the address that it is sent to: Linux accepts
 * each of a host's addresses on every interface. The sockets stay unbound, so that metrics remain
 * reachable and a refusal can be explained. The node itself and the cluster's members are served on
 * any interface.
 *
 * Edge. Any thread, unless stated otherwise. Addresses are in host order.
 */
#ifndef NODE_LINK_CONFINE_CONFINE_H
#define NODE_LINK_CONFINE_CONFINE_H

#include "proto/wire/packet/tcp_segment.h"
#include "proto/wording/confine_text.h"
#include "store/model/model.h"
#include <stdbool.h>
#include <stdint.h>

enum confine_protocol {
	CONFINE_HTTP,
	CONFINE_TFTP,
	CONFINE_NFS,
	CONFINE_SYSLOG, /* by TCP */
	CONFINE_PROTOCOLS
};

struct confine;

/* Confines until confine_follow() finds settings that say otherwise. */
struct confine *confine_new(const char *interface);
/* After the servers that use it are closed. NULL is allowed. */
void confine_free(struct confine *confine);
/* Takes the setting, the interfaces and the members' addresses from the state. The loop's thread. */
void confine_follow(struct confine *confine, const struct model *model);

/* May this request be served? A refusal is counted, and logged at most every ten seconds for each
 * protocol. `confine` may be NULL, which admits all. */
bool confine_admits(struct confine *confine, enum confine_protocol protocol, int interface_index,
	ipaddr client_ip, ipaddr local_ip);
/* The interface on which a TCP connection's handshake arrived; 0 if the kernel does not say. */
int confine_interface_of_connection(int fd, bool is6);
/* As confine_admits(), for an accepted TCP connection. */
bool confine_admits_connection(struct confine *confine, enum confine_protocol protocol, int fd,
	const struct tcp_connection *ends);
/* Of the service address's interface; 0 if it does not exist, or `confine` is NULL. */
int confine_interface_index(struct confine *confine, ipaddr service_ip);
uint64_t confine_refused(struct confine *confine, enum confine_protocol protocol);

#endif
