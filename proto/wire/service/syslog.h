/* proto/wire/service/syslog.h: the port of syslog, by UDP (RFC 5426) and by TCP (RFC 6587). */
#ifndef PROTO_WIRE_SYSLOG_H
#define PROTO_WIRE_SYSLOG_H

#define SYSLOG_PORT 514

#endif
