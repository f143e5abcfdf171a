/* proto/rule/machine/hardware.h: a machine's inventory: its limits, and the facts that templates ({{hw.NAME}})
 * and groups refer to by name. Pure; the nodes use it when they apply the log. */
#ifndef PROTO_RULE_HARDWARE_H
#define PROTO_RULE_HARDWARE_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

#define HARDWARE_TEXT_BYTES 128   /* of one text, with its NUL */
#define HARDWARE_PARTS_MAX  128   /* disks, and network cards */
#define HARDWARE_BYTES_MAX  16384 /* of the encoded message */
#define HARDWARE_JSON_MAX   32768 /* of a report as the agent sends it */

/* Shortens a text, and replaces by '_' every character that could end a quotation or a command. */
void hardware_clean_text(char *text);
/* The same for all texts of an unpacked message. */
void hardware_clean(Pxe__Hardware *hardware);
bool hardware_is_within_limits(const Pxe__Hardware *hardware);

/* The inventory that may influence a boot: for a declared host, only a requested one. `machine` and the
 * result may be NULL. */
const Pxe__Hardware *hardware_trusted(const Pxe__Machine *machine, bool is_declared);

/* Which of two inventories of one host its lists show: a requested one, or else the newer. Either may be
 * NULL. */
const Pxe__Hardware *hardware_preferred(const Pxe__Hardware *a, const Pxe__Hardware *b);

/* The value of a fact, which may be in `buffer`. NULL if it is unknown, or `hardware` is NULL. */
const char *hardware_fact(
	const Pxe__Hardware *hardware, const char *name, char buffer[HARDWARE_TEXT_BYTES]);

/* Serial numbers in a machine's SMBIOS tables. Pure. */

/* Whether the text is empty or one that firmware has until a manufacturer sets the field, such as
 * "To Be Filled By O.E.M." or "0123456789". */
bool serial_number_is_placeholder(const char *text);

/* The first that is not a placeholder, or else `system`. The board precedes the chassis, which several
 * machines may share. */
const char *serial_number_choose(const char *system, const char *board, const char *chassis);

#endif
