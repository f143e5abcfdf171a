/* node/failover/takeover/takeover_socket.h: reads and rebuilds the state of TCP sockets with Linux's
 * TCP_REPAIR, which requires CAP_NET_ADMIN. Edge; nothing blocks. Any thread. */
#ifndef NODE_FAILOVER_TAKEOVER_TAKEOVER_SOCKET_H
#define NODE_FAILOVER_TAKEOVER_TAKEOVER_SOCKET_H

#include "node/failover/takeover/takeover_record.h"

#include <stddef.h>

/* The counts begin with the socket. */
struct takeover_progress {
	uint64_t acked_bytes, received_bytes;
	uint32_t segments;  /* received, including those that the kernel has rejected */
	uint32_t silent_ms; /* since the last acknowledgement that it has accepted */
	uint32_t timestamp; /* TCP's clock */
	uint32_t window;    /* the client's, in bytes; 0 before Linux 5.4 */
};

/* Does the kernel allow the repair mode? 0 or negative errno. */
int takeover_socket_test(void);
/* Returns false if the connection is closed. */
bool takeover_socket_progress(int fd, struct takeover_progress *ret_progress);
/* Fills TCP's numbers and options into the record of a response whose head has yet to be written.
 * Returns false if the kernel refuses, or if the socket holds bytes of another exchange. */
bool takeover_socket_capture(int fd, struct takeover_origin *origin, size_t head_bytes,
	struct takeover_record *record, struct takeover_progress *ret_progress);
/* The numbers at which the counts of a socket began, which must not have been given data yet. The
 * client's may be a little too low. Returns false if the kernel refuses. */
bool takeover_socket_first_numbers(int fd, struct tcp_numbers *ret_numbers);
/* The kernel of a stalled daemon still accepts connections, of which no other node learns. Those of a
 * guarded listener send keepalive probes even after their address has moved, so that its next owner
 * resets them. Remove the guard from each accepted socket. */
void takeover_socket_guard(int fd, bool is_guarded);
/* The number of the next byte that the client will send. Returns false if the kernel refuses. */
bool takeover_socket_client_sequence(int fd, uint32_t *ret_sequence);

/* A socket that absorbs the client's segments, so that the kernel does not reset the connection. The
 * address need not be local yet. Closing it sends nothing. Returns it, or a negative errno:
 * -EADDRNOTAVAIL means that another socket has the connection. */
int takeover_socket_reserve(const struct takeover_record *record);
/* A connected socket whose next byte is the one before record->position, or a negative errno. It takes
 * the connection from the reserved socket `placeholder`, which the caller closes. */
int takeover_socket_rebuild(const struct takeover_record *record, uint32_t window, int placeholder);

/* A rebuilt socket retransmits at least once a second until this call. */
void takeover_socket_back_off(int fd);
/* Lets the send buffer take at least this many bytes. */
void takeover_socket_make_room(int fd, uint32_t bytes);
/* All queued bytes count as sent, so the client may acknowledge them. */
void takeover_socket_assume_sent(int fd);
/* The FIN or RST of a marked socket does not leave this host (address_filter.h). */
void takeover_socket_mark(int fd, bool is_marked);
/* Closing the socket will discard it at once, and send nothing. */
void takeover_socket_silence(int fd);

#endif
