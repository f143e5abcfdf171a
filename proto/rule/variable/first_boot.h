/* proto/rule/variable/first_boot.h: the variables about an installed system's first boot. The nodes read them
 * themselves (node/boot/vars/boot_first.h), so no template names them. */
#ifndef PROTO_RULE_FIRST_BOOT_H
#define PROTO_RULE_FIRST_BOOT_H

#include "proto/diag/diag.h"

#include <stdbool.h>

#define FIRST_BOOT_SCRIPT "first_boot"        /* or "yes" for only the report, or "no" */
#define FIRST_BOOT_REPORT "first_boot_report" /* "no": the system sends none */

/* Returns the script without a leading byte order mark and white space, as the system gets it. */
const char *first_boot_start(const char *value);

/* Returns true if the value cannot run. The fact is then the rest of a sentence that begins with
 * "first_boot", and never quotes the value. `ret_flaw` may be NULL. */
bool first_boot_flaw(const char *value, struct diag *ret_flaw);

#endif
