/* proto/download/download_queue.h: how a client waits for its turn at a full node (node/files/admission). */
#ifndef PROTO_DOWNLOAD_DOWNLOAD_QUEUE_H
#define PROTO_DOWNLOAD_DOWNLOAD_QUEUE_H

/* In a request for a boot script: the cluster time, in ms, at which the machine began to wait. */
#define DOWNLOAD_QUEUE_SINCE "queued"
/* In a request for a file: the ms since the client's job began. Only such a request is ever refused. */
#define DOWNLOAD_QUEUE_AGE "job_age"
/* In either: the client was just sent to another node, and is not to be sent on at once. */
#define DOWNLOAD_QUEUE_MOVED "moved"

/* The statuses of a refusal. */
#define DOWNLOAD_QUEUE_WAIT      429 /* repeat the request here, after Retry-After */
#define DOWNLOAD_QUEUE_ELSEWHERE 421 /* another node has less to do */

#endif
