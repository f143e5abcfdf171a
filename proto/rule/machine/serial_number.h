/* proto/rule/machine/serial_number.h: serial numbers in a machine's SMBIOS tables. Pure. */
#ifndef PROTO_RULE_SERIAL_NUMBER_H
#define PROTO_RULE_SERIAL_NUMBER_H

#include <stdbool.h>

/* Whether the text is empty or one that firmware has until a manufacturer sets the field, such as
 * "To Be Filled By O.E.M." or "0123456789". */
bool serial_number_is_placeholder(const char *text);

/* The first that is not a placeholder, or else `system`. The board precedes the chassis, which several
 * machines may share. */
const char *serial_number_choose(const char *system, const char *board, const char *chassis);

#endif
