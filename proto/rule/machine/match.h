/* proto/rule/machine/match.h: whether a machine fits the `match` of a group. Pure.
 *
 * The nodes decide by it when they apply the log, so a change of its result needs a feature level.
 * store/model/state/group_index.c must never rule out a match that holds. */
#ifndef PROTO_RULE_MATCH_H
#define PROTO_RULE_MATCH_H

#include "proto/msg/command.pb-c.h"

#include <stdbool.h>

#define MATCH_TEXT_BYTES (3 * 255 + 1)

/* The text that patterns are compared with: aa:bb:cc, unless `is_plain` and all of it is printable.
 * `data` is not empty. Returns ret_text. */
const char *match_text(ProtobufCBinaryData data, bool is_plain, char ret_text[MATCH_TEXT_BYTES]);

/* Whether the fact that `condition` ("NAME=...") names fits any of the match's patterns for it. */
bool match_fact(const Pxe__Match *match, const char *condition, const Pxe__Hardware *hardware);

/* `subnet`: the name of the machine's subnet, or NULL. `machine`: its record, or NULL.
 * `is_known`: a host is declared for it. */
bool match_holds(const Pxe__Match *match, const char *subnet, const Pxe__ClientInfo *who,
	const Pxe__Machine *machine, bool is_known);
/* Is `wide` certain to hold for every machine for which `match` holds? */
bool match_includes(const Pxe__Match *wide, const Pxe__Match *match);

#endif
