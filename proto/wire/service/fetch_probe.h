/* proto/wire/service/fetch_probe.h: the file that nodes request from each other to test their file
 * servers (node/failover/reach/reach_prober.h). It causes no event and is not counted.
 *
 * By HTTP, it has several full segments. By TFTP, the reply is a single full-size DATA packet that
 * needs no ACK. The request must have a minimum size, so that it is of no use for amplification.
 */
#ifndef PROTO_WIRE_FETCH_PROBE_H
#define PROTO_WIRE_FETCH_PROBE_H

#define FETCH_PROBE_PATH       "/@probe"
#define FETCH_PROBE_HTTP_BYTES 4096u
#define FETCH_PROBE_NAME_BYTES 480u /* by TFTP, the path is padded with slashes */
#define FETCH_PROBE_BLKSIZE    1468u
/* The source port of the DATA packet, unless the server uses a single port. It is in the range of
 * other transfers, and is fixed so that the client can open its own stateful firewall for it. */
#define FETCH_PROBE_DATA_PORT 57439

#endif
