/* proto/wire/service/nfs.h: the well-known ports of NFS (RFC 1813) and of the port mapper (RFC 1833). */
#ifndef PROTO_WIRE_NFS_H
#define PROTO_WIRE_NFS_H

#define NFS_PORT         2049
#define NFS_PORTMAP_PORT 111

#endif
