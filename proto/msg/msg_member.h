/* proto/msg/msg_member.h: where a member serves files. Pure. */
#ifndef PROTO_MSG_MSG_MEMBER_H
#define PROTO_MSG_MSG_MEMBER_H

#include "proto/base/url.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/records.pb-c.h"

/* A witness does not. */
static inline bool msg_member_serves(const Pxe__Member *member)
{
	return member->role == PXE__MEMBER_ROLE__MEMBER_FULL && msg_ip_get(member->serve_ip) != 0 &&
	       member->http_port > 0 && member->http_port <= UINT16_MAX;
}

/* The base URL at its main address, which may be of either family. Returns ret_url. */
static inline char *msg_member_url(const Pxe__Member *member, char ret_url[URL_BASE_BYTES])
{
	return url_base("http", msg_ip_get(member->serve_ip), member->http_port, ret_url);
}

#endif
