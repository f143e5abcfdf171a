/* store/transport/transport_limit.h: the length of the queue to each peer. */
#ifndef STORE_TRANSPORT_TRANSPORT_LIMIT_H
#define STORE_TRANSPORT_TRANSPORT_LIMIT_H

/* Further messages are dropped; Raft repeats its own. */
#define TRANSPORT_SEND_MESSAGES 256

#endif
