/* proto/wording/reach_text.h: what a node reports about its firewall, lost frames and probes, in words for
 * an operator. Pure. Each function returns ret_fault->text, and sets no code. */
#ifndef PROTO_WORDING_REACH_TEXT_H
#define PROTO_WORDING_REACH_TEXT_H

#include "proto/diag/diag.h"
#include "proto/msg/peer.pb-c.h"

/* Continues "the firewall of NODE". status->firewall_ports or ->firewall_ports6 is not 0. */
const char *reach_text_firewall(const Pxe__PeerStatus *status, struct diag *ret_fault);
/* `status` is that of `node`, and `peer` is its lost_frame_peer. */
const char *reach_text_frames(const Pxe__PeerStatus *status, const Pxe__Member *node,
	const Pxe__Member *peer, struct diag *ret_fault);
/* Continues "NODE". status->serve_fault is set, and `subnet` is its pathless_subnet, or NULL. */
const char *reach_text_serve(
	const Pxe__PeerStatus *status, const Pxe__Subnet *subnet, struct diag *ret_fault);

#endif
