/* ctl/object/dhcp_note.h: warns before a change makes the cluster a second DHCP server.
 *
 * The nodes know only the servers that they have overheard, which on a quiet segment is none. */
#ifndef CTL_OBJECT_DHCP_NOTE_H
#define CTL_OBJECT_DHCP_NOTE_H

#include "ctl/cli/ctl.h"

/* If this host is a node, and the change of the settings or of a subnet turns DHCP on for its segment,
 * probes that segment for up to DHCP_ASK_WAIT_MS. A server that answers causes a warning. It asks no
 * question, because scripts also run on terminals. `before` is NULL for a new object. */
void dhcp_note_change(
	struct ctl *ctl, const ProtobufCMessage *before, const ProtobufCMessage *after);

#endif
