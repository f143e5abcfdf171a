/* node/files/tftp/tftp_socket.h: a transfer's socket: between one address and port of ours and one of a
 * client, and how windows leave by it. Private to node/files/tftp.
 *
 * Edge file; for one thread. Nothing here blocks.
 */
#ifndef NODE_FILES_TFTP_TFTP_SOCKET_H
#define NODE_FILES_TFTP_TFTP_SOCKET_H

#include "node/files/tftp/tftp_transfer.h"
#include "proto/base/net.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tftp_socket {
	int fd;
	bool segmenting;      /* the kernel cuts windows into packets (UDP_SEGMENT) */
	uint32_t blksize_max; /* the longest block that the route carries unfragmented */
};

/* `scope`: the interface index, which counts only for a link-local IPv6 address. */
union net_address tftp_socket_address(ipaddr ip, uint16_t port, int scope);

/* Bound and connected. `shared`: local's port is the server's, which others have, too. 0 or
 * negative errno; -EINVAL: the address is not on this machine. The caller closes the descriptor. */
int tftp_socket_open(const union net_address *local, const union net_address *client, bool shared,
	struct tftp_socket *ret_socket);

/* The blocks that `effects` names, of the file at `data`. 0, or the error that stopped it (-EFAULT:
 * the file cannot be read); -EAGAIN and its like count as packets lost on the way. *ret_bytes: of
 * the file, that were to leave. */
int tftp_socket_send_blocks(struct tftp_socket *out, const struct tftp_transfer *transfer,
	const uint8_t *data, const struct tftp_transfer_effects *effects, uint64_t *ret_bytes);
/* One packet. 0 or negative errno. */
int tftp_socket_send(const struct tftp_socket *out, const uint8_t *packet, size_t bytes);

#endif
