/* store/transport/transport_flush.h: the last messages of a process that is about to exit. */
#ifndef STORE_TRANSPORT_TRANSPORT_FLUSH_H
#define STORE_TRANSPORT_TRANSPORT_FLUSH_H

struct transport;

/* Blocks until the kernel has the queued messages of all connected peers, but at most for limit_ms.
 * It closes the connections, so neither the transport nor its loop may run afterwards. */
void transport_flush(struct transport *t, unsigned limit_ms);

#endif
