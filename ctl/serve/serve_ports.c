#include "ctl/serve/serve_ports.h"

#include "proto/cred/node_conf.h"
#include "proto/host/port_holder.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define TFTP_PORT 69
#define BACKLOG   1024 /* connections are never accepted */

/* The claim is an abstract socket, which belongs to the network namespace and ends with its process.
 * Returns the pid of the `pxectl serve` that has it, or 0. Any user can bind such a name, so only a
 * socket of root counts. */
static pid_t claim_interface(const char *interface)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct ucred peer = {0};
	socklen_t peer_bytes = sizeof peer;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return 0;
	snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "pxectl-serve/%s", interface);
	if (bind(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
		listen(fd, BACKLOG) == 0)
		return 0;
	if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
		(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &peer_bytes);
	close(fd);
	return peer.uid == 0 ? peer.pid : 0;
}

int serve_ports_claim(const struct ctl *ctl, const struct serve_network *network)
{
	const char *interface = network->interface;
	pid_t other = claim_interface(interface);
	struct port_holder holder;

	if (other != 0)
		return ctl_fail(ctl, CTL_REFUSED,
			"pxectl serve is already running on %s (pid %d). Stop it, and name all files in one command",
			interface, (int)other);
	if (!port_holder_find(interface, network->ip, IPPROTO_UDP, TFTP_PORT, &holder) &&
		!port_holder_find(
			interface, network->ip, IPPROTO_TCP, NODE_CONF_PEER_PORT, &holder))
		return CTL_OK;
	if (strcmp(holder.process, "pxed") == 0)
		return ctl_fail(ctl, CTL_REFUSED,
			"a boot server is already running on %s: %s. If it is the service, stop it: systemctl stop pxecluster",
			interface, holder.text);
	return ctl_fail(ctl, CTL_REFUSED,
		"%s holds a port that pxed needs on %s (UDP %d for TFTP, or TCP %d). Stop it, or choose another --interface",
		holder.text, interface, TFTP_PORT, NODE_CONF_PEER_PORT);
}
