/* proto/rule/machine/match_facts.h: the facts by which groups match a machine outside DHCP. Pure.
 *
 * A request takes precedence over the machine's record, and that over the host's declaration. The
 * model decides by these functions, so a change of their results needs a feature level. */
#ifndef PROTO_RULE_MACHINE_MATCH_FACTS_H
#define PROTO_RULE_MACHINE_MATCH_FACTS_H

#include "proto/msg/command.pb-c.h"

#include <stdbool.h>

/* Adds what `who` lacks and the record has. `machine` may be NULL, and is borrowed. `is6` prefers the
 * switch port that DHCPv6 has seen. */
void match_facts_complete(Pxe__ClientInfo *who, const Pxe__Machine *machine, bool is6);
/* The facts of a card that sends no request now. `host` and `machine` may be NULL, and are borrowed. */
Pxe__ClientInfo match_facts_of(
	const Pxe__Host *host, const Pxe__Machine *machine, ProtobufCBinaryData mac, bool is6);
/* Does the record keep all that the match needs? Each stage of a boot sends another user class and
 * client identifier, so these are not facts of the machine. `match` may be NULL. */
bool match_facts_are_stored(const Pxe__Match *match);

#endif
